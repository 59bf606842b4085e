#!/usr/bin/env bats
# spacetime --key, and the labels of long keys.
# bats file_tags=tool:spacetime,tier:rest,sanitized-only
# inputs: netfault paxos-node raft-node spacetime

load ../lib/setup
load player

# selected OPTION...: prints the times in milliseconds of the messages that are shown.
selected() {
	spacetime --text "$@" trace | awk '$3 == ">--" { printf "%s%d", separator, $1; separator = " " }'
}

# writes KEY...: one write per key, with a reply.
writes() {
	local key ms=10
	header n1
	for key; do
		message "$ms" c1 n1 "{\"type\":\"write\",\"msg_id\":$ms,\"key\":\"$key\",\"value\":\"a value that is rather long\"}"
		message $((ms + 5)) n1 c1 "{\"type\":\"write_ok\",\"in_reply_to\":$ms}"
		ms=$((ms + 10))
	done
}

@test "--key selects the requests for a key and their replies, as string or number" {
	{
		header n1 n2
		message 10 c1 n1 '{"type":"write","msg_id":1,"key":3,"value":4}'
		message 12 c2 n1 '{"type":"write","msg_id":1,"key":"4","value":{"3":3}}'
		message 14 n2 c1 '{"type":"write_ok","in_reply_to":1}'
		message 16 n1 c2 '{"type":"write_ok","in_reply_to":1}'
		message 18 c1 n1 '{"type":"read","msg_id":1,"key":33}'
		message 20 n1 c1 '{"type":"read_ok","in_reply_to":1,"value":3}'
		message 22 c1 n1 '{"type":"read","msg_id":3,"key":"3"}'
	} >trace
	assert_equal "$(selected --key 3)" '10 14 22'
	assert_equal "$(selected --key 4 --key 33)" '12 16 18 20'
	run -0 spacetime --text --key value trace
	assert_output "spacetime: --key 'value': no message in 'trace' is about this key"
}

@test "--key finds a key at any depth, but not an equal value" {
	{
		header n1 n2
		message 10 n1 n2 '{"type":"replicate","updates":[{"key":"x","value":"y"}]}'
		message 12 n1 n2 '{"type":"gossip","state":{"data":{"x":["y",1]}}}'
		message 14 n1 n2 '{"type":"sync","items":[["z","y"],["x","y"]]}'
		message 16 n1 n2 '{"type":"txn","txn":[["w","z","y"],["r","x",null]]}'
		message 18 n1 n2 '{"type":"accept","values":[{"type":"batch","of":["z","y","x","y"],"count":2}]}'
		message 20 n1 n2 '{"type":"accept","values":[{"type":"batch","of":[["y",1,0,"x","y"]],"count":1}]}'
		message 22 n1 n2 '{"type":"mget","keys":["z","x"]}'
		message 24 n1 n2 '{"type":"forward","requests":[{"id":1,"body":{"key":"x"}},{"id":2,"body":{"key":"z"}}]}'
		message 26 n2 n1 '{"type":"forward_ok","answers":[{"id":1,"body":{"type":"read_ok","value":"y"}}]}'
		message 28 n2 n1 '{"type":"forward_ok","answers":[{"id":2,"body":{"type":"read_ok","value":"x"}}]}'
	} >trace
	assert_equal "$(selected --key x)" '10 12 14 16 18 20 22 24 26'
	assert_equal "$(selected --key y)" ''
}

@test "--key keeps faults and the key's lost messages in every output" {
	{
		header n1 n2
		fault 5 '{"type":"isolate","node":"n2"}'
		message 10 n1 n2 '{"type":"wanted","key":"x"}' | sed 's/"deliver"/"drop","why":"partition"/'
		message 20 n1 n2 '{"type":"unrelated","key":"y"}'
	} >trace
	for output in --text --linear --play --animate; do
		run -0 spacetime "$output" --key x trace
		assert_output --partial wanted
		assert_output --regexp "partition|class='cross'"
		assert_output --partial isolate
		refute_output --partial unrelated
	done
}

@test "--key shows the log entries of raft-node and paxos-node" {
	for node in raft-node paxos-node; do
		partition_run "$node"
		run -0 spacetime --text --key x trace
		assert_output --regexp '(entries|values)=1'
		refute_output --regexp '(entries|values)=0|vote'
	done
}

@test "the labels of a diagram keep the start, middle or end in which keys differ" {
	local long=0123456789abcdefghijklmnopqrstuvwxyz pattern
	for pattern in "%$long" "$long%$long" "$long%"; do
		writes "${pattern/\%/red}" "${pattern/\%/blue}" "${pattern/\%/grün}" >trace
		spacetime trace | grep "class='asked'" >labels
		for part in red blue grün; do
			grep ">write [^ ]*$part.*→ ok<" labels
		done
	done
}

@test "the text and the player give different labels to keys that differ only in the middle" {
	local long=0123456789abcdefghijklmnopqrstuvwxyz
	writes "$long"{1,2,3}"$long" >trace
	assert_equal "$(spacetime --text trace | grep -o 'key=[^ ]*' | sort -u | wc -l)" 3
	assert_equal "$(spacetime --animate trace | grep -o '>write [^ <]*' | sort -u | wc -l)" 3
}
