#!/usr/bin/env bats
# --machine: a command that crashes the program is skipped on all nodes, unless a client may have its reply.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE netfault tests/fixtures/machines

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	top=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	PATH=$(cd "${FAULTLINE_BIN:-$top/build/bin}" && pwd):$PATH
	NODE=${NODE:-raft-node}
	awk="awk"
	! command -v mawk >/dev/null || awk="mawk -W interactive"
	# Both count their commands. The second does not crash.
	bad="$awk -f $top/tests/fixtures/machines/bad.awk"
	good="sed -u s/crash/work/ | $bad"
	cd "$BATS_TEST_TMPDIR" || return
}

# request MS NODE FIELDS: its msg_id is its time.
request() {
	echo "{\"at\":${1}000000,\"src\":\"c\",\"dest\":\"$2\",\"body\":{\"msg_id\":$1,$3}}"
}

# apply MS NODE WORD [FIELDS]
apply() {
	request "$1" "$2" "\"type\":\"apply\",\"command\":\"$3\"${4:+,$4}"
}

# The results and error codes, in the order of the requests.
replies() {
	jq -rs 'map(.body | select(.type == "apply_ok" or .type == "error")) | sort_by(.in_reply_to) |
		map(.result // "error\(.code)") | join(" ")' out
}

# cluster PROGRAM1 PROGRAM2 PROGRAM3 <REQUESTS: n1 becomes the leader after two seconds.
cluster() {
	local node="exec $NODE --data {id} --machine"
	{ request 2000 n1 '"type":"transfer","to":"n1"' && cat; } >requests
	timeout 100 netfault --lockstep --seed 1 --until 9s -n "n1=$node '$1'" -n "n2=$node '$2'" -n "n3=$node '$3'" \
		<requests >out 2>err || true
}

# single PROGRAM [OPTION...] <REQUESTS
single() {
	timeout 100 "$NODE" --id n1 --nodes n1 --data n1 --quiet --machine "$@" >out 2>err
}

# old_logs NODES WORD...: logs as release 0.1.0 wrote them, which do not say whether a client has the reply to a command.
old_logs() {
	python3 - "${NODE%-node}" "$@" <<-'END'
		import json, os, sys
		def line(record):
		    text, crc = json.dumps(record, separators=(",", ":")), 0xffffffff
		    for byte in text.encode():
		        crc ^= byte
		        for _ in range(8):
		            crc = crc >> 1 ^ (0x82f63b78 if crc & 1 else 0)
		    return "%08x %s\n" % (crc ^ 0xffffffff, text)
		kind, nodes = sys.argv[1], sys.argv[2].split(",")
		for node in nodes:
		    records = [dict(log=kind, version=1, id=node, segment=1, flush=1, chain="00000000", cluster=nodes)]
		    records += [dict(term=1, voted_for="n1")] if kind == "raft" else [dict(reserved=1000)]
		    for i, word in enumerate(sys.argv[3:], 1):
		        c = dict(type="apply", command=word)
		        records.append(dict(index=i, term=1, command=c) if kind == "raft" else dict(slot=i, ballot=[1, "n1"], value=c))
		    os.mkdir(node)
		    with open(node + "/00000001.log", "w") as file:
		        file.write("".join(map(line, records)) + "\n")
	END
}

@test "commands that crash the program or make it print garbage are skipped on all nodes" {
	cluster "$bad" "$bad" "$bad" < <(
		apply 3000 n1 work
		apply 4000 n1 crash '"session":"s","seq":1'
		apply 4001 n2 kill
		apply 4002 n3 garbage
		apply 5000 n1 work
		request 6000 n1 '"type":"transfer","to":"n2"'
		apply 7000 n2 crash '"session":"s","seq":1'
		apply 8000 n2 work
	)
	assert_equal "$(replies)" "1 error14 error14 error14 2 error14 3"
	run -1 grep "^netfault: node .* ended\|differs from the reply" err
}

@test "in real time crashing commands are skipped, and are not tried again after a restart" {
	for word in work crash garbage work long kill work; do
		apply $((++count)) n1 $word
	done | single "$bad"
	assert_equal "$(replies)" "1 error14 error14 2 error14 error14 3"
	apply 1 n1 work | single "$bad"
	assert_equal "$(replies)" 4
	assert_equal "$(cat err)" ""
}

@test "a program that reads ahead and crashes is not blamed for an earlier command or for its restore" {
	cat >ahead.py <<-'END'
		import os, time
		while time.sleep(0.1) or (text := os.read(0, 65536).decode()):
		    if "crash" in text:
		        os._exit(3)
		    for line in text.splitlines():
		        print({"s": '{"snapshot":0}', "r": '{"restored":true}', "i": 1}[line[2]], flush=True)
	END
	for every in 1000 1; do
		rm -rf n1
		apply 1 n1 work | single "python3 ahead.py" --snapshot-every $every
		apply 2 n1 crash | single "python3 ahead.py"
		assert_equal "$(replies)" error14
	done
}

@test "a command whose reply comes with an extra line is skipped" {
	for mode in --lockstep --machine-timeout=60s; do
		rm -rf n1
		apply 1 n1 work | single 'while read -r line; do printf "1\n2\n"; done' $mode
		assert_equal "$(replies)" error14
	done
}

@test "a partial line before a crash is not a reply, and the next command is not blamed" {
	cat >half.py <<-'END'
		import sys
		for count, line in enumerate(sys.stdin, 1):
		    if "half" in line:
		        sys.exit(print(12, end=""))
		    print(count, flush=True)
	END
	{ apply 1 n1 work && apply 2 n1 half && apply 3 n1 work && apply 4 n1 work; } | single "python3 half.py"
	assert_equal "$(replies)" "1 error14 2 3"
}

@test "a command that crashes only the leader's program is undone on the followers" {
	cluster "$bad" "$good" "$good" < <(
		apply 3000 n1 crash
		request 4000 n1 '"type":"transfer","to":"n2"'
		apply 5000 n2 work
	)
	assert_equal "$(replies)" "error14 1"
}

@test "a command that crashes only a follower's program stays, and that follower exits" {
	cluster "$good" "$good" "$bad" < <(apply 3000 n1 crash && apply 4000 n2 work)
	assert_equal "$(replies)" "1 2"
	run -0 grep "^netfault: node 'n3' ended with status 4" err
}

@test "the sessions of a program keep their stamps in a snapshot" {
	{ apply 1 n1 work '"session":"s","seq":1,"stamp":77' && apply 2 n1 work '"session":"t","seq":1,"stamp":"x"'; } |
		single 'sed -u "s/^{.snapshot.*/{\"snapshot\":0}/; s/^{.index.*/1/"' --lockstep --snapshot-every 1
	assert_equal "$(replies)" "1 error12"
	run -0 grep -F '{"forgotten":0,"stamp":77}' n1/*.snapshot
	request 1 n1 '"type":"status"' | single "sed -u 's/.*/{\"restored\":true}/'" --lockstep
	assert_equal "$(jq 'select(.dest == "c").body.stamp' out)" 77
}

@test "a snapshot of keys that is opened with --machine gets no advice to move the directory" {
	request 1 n1 '"type":"write","key":"k","value":1' |
		"$NODE" --id n1 --nodes n1 --data n1 --lockstep --snapshot-every 1 >out 2>err
	run -3 single cat </dev/null
	assert_regex "$(tail -n 1 err)" "check --machine and the release\)$"
}

@test "a command with a reply is not skipped when the program crashes on it later" {
	apply 1 n1 crash | single "$good"
	run -4 single "$bad" </dev/null
	apply 2 n1 work | single "$good"
	assert_equal "$(replies)" 2
}

@test "a command after whose reply the program exits is named, and a filter lets the node start again" {
	quits="sed -u /quit/q | $bad"
	{ apply 1 n1 work && apply 2 n1 quit && apply 3 n1 work; } | single "$bad"
	run -4 single "$quits" </dev/null
	index=$(sed -n 's/.*failed at or after command \([0-9]*\),.*/\1/p' err)
	run -0 grep -E "\"(index|slot)\":$index,.*\"apply\"" n1/00000001.log
	apply 4 n1 work | single "sed -u s/quit/work/ | $quits"
	assert_equal "$(replies)" 4
}

@test "an old log's command that crashes every program is skipped" {
	old_logs n1,n2,n3 crash work crash work
	cluster "$bad" "$bad" "$bad" < <(apply 8000 n1 work)
	assert_equal "$(replies)" 3
}

@test "an old log's command that crashes only the leader's program stays" {
	# Each node has the bad program in turn, so one run has it on the first leader.
	for run in 1 2 3; do
		mkdir "$BATS_TEST_TMPDIR/$run" && cd "$BATS_TEST_TMPDIR/$run"
		old_logs n1,n2,n3 work crash
		programs=("$good" "$good" "$good")
		programs[run - 1]=$bad
		cluster "${programs[@]}" < <(apply 8000 n$((run % 3 + 1)) work)
		assert_equal "$(replies)" 3
	done
	run -0 grep -r '"type":"stuck","index":2' "$BATS_TEST_TMPDIR"
}

@test "an old log's commands stay when the program cannot start or is killed once" {
	old_logs n1 work work
	for program in "exec 2>&-; no-such-program" "read -r line; exit 1"; do
		run -4 single "$program" </dev/null
	done
	apply 1 n1 work | single "mkdir once 2>&- && read -r line && kill -KILL \$\$; $bad"
	assert_equal "$(replies)" 3
}

@test "an 'answered' entry that names a later index does not make the node apply uncommitted commands" {
	[ "$NODE" = raft-node ] || skip "the leader is scripted in Raft's messages"
	for upto in 2 9; do
		jq -nc --argjson upto "$upto" '
			{src: "n1", dest: "n2", at: 1000000, body: {type: "append_entries", term: 1, leader_id: "n1",
				prev_log_index: 0, prev_log_term: 0, leader_commit: 1, round: 0,
				entries: [{term: 1, command: {type: "answered", upto: $upto}},
					{term: 1, command: {type: "apply", command: "work"}}]}},
			{src: "c", dest: "n2", at: 2000000, body: {type: "status", msg_id: 1}}' >input
		timeout 100 "$NODE" --id n2 --nodes n1,n2,n3 --lockstep --seed 1 --data "d$upto" --machine "$bad" <input >out 2>err
		run -0 jq -c '.body | select(.type == "status_ok") | [.last_index, .commit_index, .last_applied]' out
		assert_output '[2,1,1]'
	done
}
