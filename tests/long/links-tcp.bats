#!/usr/bin/env bats
# Three hosts whose TCP connections pass through `netfault --tcp`, in real time.  A busy machine can cause an election.
# bats file_tags=tool:raft-node,tool:paxos-node,tool:netfault,tool:kv,tier:long,each-protocol
# inputs: $NODE kv netfault tests/node/node.bash

load ../node/node.bash

setup() {
	node_setup
}

teardown() {
	node_teardown
}

# spawn LOG COMMAND...
spawn() {
	"${@:2}" </dev/null >>"$1" 2>&1 3>&- &
	children+=("$!")
}

# start_cluster FAULT...: each host reaches each other host through a proxy of its own.
start_cluster() {
	local from to peers
	for from in n1 n2 n3; do
		peers=()
		for to in n1 n2 n3; do
			[ $to != $from ] || continue
			spawn "proxy-$from-$to" netfault --tcp "server=0=unix:$to" "$@"
			eventually grep -qs '127.0.0.1:[0-9]*.' "proxy-$from-$to"
			peers+=(--peer "$to=tcp:$(grep -om 1 '127.0.0.1:[0-9]*' "proxy-$from-$to")")
		done
		spawn log netfault --listen "unix:$from" "${peers[@]}" -n "$from=exec $NODE --data $from.data"
	done
	eventually kv -s unix:n1 transfer n1
	kv -s unix:n1 -t 60s wait caught-up
}

# put_and_get BYTES: writes through the leader and through a follower, and reads at the third node.
put_and_get() {
	local host events
	seq "$1" | tr '\n' ' ' | head -c "$1" >value
	events=$(wc -l <log)
	for host in n1 n2; do
		kv -s unix:$host -t 60s put $host --from value
		kv -s unix:n3 -t 60s get $host | tr -d "\n" | cmp - value
	done
	assert_equal "$(tail -n +$((events + 1)) log)" ''
}

@test "a put of 5 MB at 50 Mbit/s causes no election" {
	start_cluster --rate 50mbit --delay 10ms
	put_and_get 5000000
}

@test "a put of 2 MB at 2 Mbit/s causes no election, and no connection is lost" {
	start_cluster --rate 2mbit --delay 10ms
	put_and_get 2000000
}
