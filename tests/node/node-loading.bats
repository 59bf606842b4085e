#!/usr/bin/env bats
# While a node reads its directory: what it says to those who ask, and who else may have it.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE netfault tests/fixtures/kill/clock.c

# shellcheck disable=SC2154     # node.bash and bats set them
load node.bash

setup() {
	node_setup
}

teardown() {
	node_teardown
}

alone=(--id n1 --nodes n1 --data d --snapshot-every 1T)

# large COUNT: so many megabytes of requests.
large() {
	requests 1 "$1" '{"type":"write","key":"k@","value":"PAD"}' |
		awk 'BEGIN { for (pad = "0"; length(pad) < 1000000;) pad = pad pad } { sub(/PAD/, pad); print }'
}

@test "who has much to read says so to those who ask, reads it to its end, and answers then" {
	large 90 | "$NODE" "${alone[@]}" >/dev/null
	for what in log snapshot; do
		# The question is there before the node is.
		requests 1 1 '{"type":"read","key":"k1"}' | "$NODE" "${alone[@]}" >out
		assert_regex "$(cat out)" "\"code\":11,\"text\":\"loading: [0-9]+ % of the $what is read\",\"reason\":\"loading\""
		start_node "${alone[@]}"
		# A key that is there has another value.
		last='{"type":"cas","key":"k90","from":0,"to":0}'
		ask "$last"
		while is_error "0|11"; do
			ask "$last"
		done
		assert_error 22
		ask '{"type":"snapshot"}'
		end_node
		assert_equal "$status" 0
	done
	start_node "${alone[@]}"
	ask '{"type":"status"}'
	kill -TERM "$pid"
	reap "$pid"
	assert_equal "$status" 143
}

@test "an init that comes while much is read is judged by all of it" {
	init='{"src":"net","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}}'
	{ echo "$init"; large 60; } | "$NODE" --data d --snapshot-every 1T >/dev/null
	"$NODE" --data d <<<"$init" >out
	grep '"type":"init_ok"' out
	run -2 --separate-stderr "$NODE" --data d <<<"${init/'["n1"]'/'["n1","n2"]'}"
	# A slow machine tells of the loading before.
	assert_equal "${stderr##*$'\n'}" "$NODE: init: the cluster of node 'n1' was created with the members [\"n1\"], not [\"n1\",\"n2\"];\
 to grow it, restart netfault with \`--members n1\` as its first option, and run \`kv join n2\`"
}

@test "a node that is loading replies to a hello that its cluster exists" {
	large 60 | "$NODE" "${alone[@]}" >/dev/null
	run -0 --separate-stderr "$NODE" "${alone[@]}" <<<'{"src":"n2","dest":"n1","body":{"type":"hello","cluster_id":1}}'
	assert_output '{"src":"n1","dest":"n2","body":{"type":"cluster_exists"}}'
}

@test "a directory that a process of another machine has is in use, too" {
	"$NODE" "${alone[@]}" </dev/null
	# All that NFS tells of that process is its lock.
	coproc python3 -c 'import fcntl, sys
f = open("d/lock", "w")
fcntl.lockf(f, fcntl.LOCK_EX)
print("locked", flush=True)
sys.stdin.read()'
	read -r _ <&"${COPROC[0]}"
	run --separate-stderr "$NODE" "${alone[@]}" </dev/null
	eval "exec ${COPROC[1]}>&-"
	assert_failure 4
	assert_regex "$stderr" "'d' is in use by another process"
}

# hear_notices ADDRESS: what is sent there goes to `notices`.  For socat.
hear_notices() {
	: >notices
	socat -u "$1" OPEN:notices,append 3>&- &
	children+=($!)
}

@test "who started it as systemd does hears how far it has read, and when it takes requests" {
	large 60 | "$NODE" "${alone[@]}" >/dev/null
	clock=$BATS_TEST_TMPDIR/clock.so
	"${CC:-cc}" -shared -fPIC -D_GNU_SOURCE -o "$clock" "$top/tests/fixtures/kill/clock.c"
	hear_notices UNIX-RECV:notify
	eventually test -S notify
	# A minute between any two looks at the clock: it has much to say.
	NOTIFY_SOCKET=$PWD/notify LD_PRELOAD=$clock ASAN_OPTIONS=verify_asan_link_order=0 FAULTLINE_CLOCK_STEP=60 \
		"$NODE" "${alone[@]}" </dev/null 2>err
	eventually grep -q "^STATUS=node 'n1' is ready$" notices
	# One datagram after the other, and no newline between them.
	sed -i 's/EXTEND_TIMEOUT_USEC=60000000$/\n&/; s/READY=1$/\n&/' notices
	assert_regex "$(sort -u notices)" "^
EXTEND_TIMEOUT_USEC=60000000
READY=1
(STATUS=node 'n1' is loading: [0-9]+ % of the log is read
)+STATUS=node 'n1' is ready$"
}

@test "the socket of who started it may have a name and no path; in lockstep nothing is sent; a wrong one is told" {
	hear_notices "ABSTRACT-RECV:$BATS_TEST_TMPDIR"
	listens() { grep -q "@$BATS_TEST_TMPDIR" /proc/net/unix; }
	eventually listens
	export NOTIFY_SOCKET=@$BATS_TEST_TMPDIR
	"$NODE" "${alone[@]}" --lockstep --seed 1 </dev/null
	netfault -n 1 -- "$NODE" </dev/null
	eventually test -s notices
	assert_equal "$(cat notices)" $'READY=1\nSTATUS=node \'n1\' is ready'
	for wrong in notify "/$(printf '%0200d' 0)" "$PWD/nobody"; do
		NOTIFY_SOCKET=$wrong run --separate-stderr "$NODE" "${alone[@]}" </dev/null
		assert_success
		assert_regex "$stderr" "^$NODE: .*NOTIFY_SOCKET.*'$wrong'"
	done
}

@test "what a node makes is its owner's alone, whatever the umask; what is there keeps its mode" {
	for mask in 000 022; do
		(umask $mask && requests 1 300 '{"type":"write","key":"k@","value":"PAD"}' | sed "s/PAD/$(printf '%01000d' 0)/" |
			"$NODE" --id n1 --nodes n1 --data "d$mask" --segment-size 64K --snapshot-every 100 >/dev/null)
		# Two segments with records and one made ahead, a snapshot, the lock.
		[ "$(find "d$mask"/*.log | wc -l)" -gt 1 ]
		ls "d$mask"/*.snapshot "d$mask/lock"
		assert_equal "$(find "d$mask" -printf '%y%m\n' | sort -u | xargs)" "d700 f600"
	done
	chmod 750 d022
	chmod 640 d022/*
	ls -d d022 d022/*.log d022/lock >there
	"$NODE" --id n1 --nodes n1 --data d022 </dev/null
	assert_equal "$(xargs stat -c %a <there | sort -u | xargs)" "640 750"
}
