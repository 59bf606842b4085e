#!/usr/bin/env bats
# netfault in real time: the senders of lines for a node whose queue is full.
# bats file_tags=tool:netfault,tier:quick
# inputs: lincheck netfault spacetime

load ../lib/setup

# The workload's end is smaller than a connection's, by more than the sanitizer's usual red zone.
@test "a workload that fills a node's queue is not treated as a connection" {
	ASAN_OPTIONS=${ASAN_OPTIONS:+$ASAN_OPTIONS:}redzone=1024 run timeout 600 netfault --seed 1 --queue 100 --workload echo:ops=5 --keep run -n 1 -- \
		jq -c --unbuffered '{src: .dest, dest: .src, body: (.body + {type: (.body.type + "_ok"), in_reply_to: .body.msg_id})}' </dev/null
	refute_output --partial Sanitizer
	assert [ "$status" -le 1 ]
	assert [ -s run/history ]
}

# refusals OPTION...: sends one burst to a group whose only node has a short queue, and prints how many requests get error 11.
refusals() {
	timeout 600 netfault --seed 1 --queue 4K --drain 500s --group a=1 "$@" -- \
		jq -c --unbuffered '{src: "{id}", dest: .src, body: {type: (.body.type + "_ok"), in_reply_to: .body.msg_id}}' <requests >replies
	assert_equal "$(wc -l <replies)" 10
	grep -c '"code":11' replies
}

@test "a request that a group's full queue loses gets error 11, with and without a trace" {
	jq -nc 'range(10) | {src: "c1", dest: "a", body: {type: "echo", msg_id: ., pad: ("x" * 1000)}}' >requests
	plain=$(refusals)
	assert [ "$plain" -gt 0 ]
	assert_equal "$(refusals --trace trace)" "$plain"
}
