#!/usr/bin/env bats
# The positions of watches: the start of a watch, indexes from the future, and indexes from before a restore.
# bats file_tags=tool:paxos-node,tool:raft-node,tier:quick,each-protocol
# inputs: $NODE kv netfault

# shellcheck disable=SC2154       # node.bash sets them
load node.bash

setup() {
	node_setup
}

teardown() {
	node_teardown
}

# in_cluster: runs the lines `MS DEST BODY` against three nodes in virtual time.  The msg_id is the line number, unless
# the body has one.  The bodies that the client receives are in `said`.
in_cluster() {
	jq -Rc 'capture("(?<at>[0-9]+) (?<dest>[^ ]+) (?<body>.*)")
		| {src: "w", dest, at: (.at | tonumber * 1000000), body: ({msg_id: input_line_number} + (.body | fromjson))}' >input
	timeout 60 netfault --lockstep --scratch --seed 7 --delay 1ms -n 3 -- "$NODE" <input 2>err | jq -c .body >said
}

@test "watch: a node that starts a forgotten watch again reports another start" {
	in_cluster <<-'EOF'
		3000 n2 {"type":"watch","msg_id":50,"for":500}
		3100 n1 {"type":"write","key":"k","value":1}
		3200 n2 {"type":"watch","msg_id":50,"for":500}
		4000 n2 {"type":"watch","msg_id":50,"for":500}
		4100 n1 {"type":"write","key":"k","value":2}
		4200 n1 {"type":"status"}
	EOF
	run jq -sc 'map(select(.start)) | .[0].index as $first | map([.type, .start - $first])' said
	assert_output '[["watch_ok",0],["event",0],["watch_ok",0],["watch_ok",1],["event",1]]'
}

@test "watch: an index from the future is refused, but not one that a follower has yet to apply" {
	in_cluster <<<'3000 n1 {"type":"watch"}'
	next=$(jq .index said)
	in_cluster <<-EOF
		3000 n1 {"type":"watch","from":$((next + 1))}
		3010 n1 {"type":"watch","from":$next}
	EOF
	run jq -sc 'map([.code, .next // .index])' said
	assert_output "[[14,$next],[null,$next]]"

	in_cluster <<-EOF
		2000 n1 {"type":"transfer","to":"n1"}
		3000 net {"type":"isolate","node":"n3","for":"60ms"}
		$(printf '3010 n1 {"type":"write","key":"k","value":%d}\n' {1..9})
		3050 n3 {"type":"watch","msg_id":50,"from":$((next + 9))}
		5000 n1 {"type":"status"}
	EOF
	run jq -r 'select(.in_reply_to == 50).type' said
	assert_output watch_ok
}

@test "watch: after a restore, a position of the former cluster is refused" {
	netfault -n 1 --listen unix:s -- "$NODE" --data old </dev/null >/dev/null 2>err 3>&- &
	children+=($!)
	kv -s unix:s -t 30s wait leader
	kv -s unix:s put k 1
	kv -s unix:s backup copy
	old=$(kv -s unix:s get --index k | cut -f1)
	kill $!
	reap $!
	start_node "${alone[@]}" --data new --restore copy
	# The log of the new cluster grows beyond the old position, and the node remembers these changes.
	for value in {1..9}; do
		ask "{\"type\":\"write\",\"key\":\"k\",\"value\":$value}"
	done
	ask "{\"type\":\"watch\",\"from\":$((old + 5))}"
	assert_error 14
	first=$(jq .index <<<"$answer")
	((first > 1000000))
	ask "{\"type\":\"watch\",\"from\":$first}"
	hear
	run jq -c --argjson first "$first" '.body | [.value, .index >= $first]' <<<"$heard"
	assert_output '[1,true]'
}
