#!/usr/bin/env bats
# tests/long/campaign: it passes where nothing is lost, finds what loses, and says how to see it again.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:long,slow
# inputs: build/bin build/share tests/fixtures/kill tests/fixtures/nodes tests/long/campaign

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	top=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	export ASAN_OPTIONS=verify_asan_link_order=0:detect_leaks=0     # nodes have libraries loaded before
}

@test "raft-node loses nothing, whatever the network, the disk, the clocks and the members do" {
	run --separate-stderr "$top/tests/long/campaign" 6
	assert_success
	assert_line --index 0 --regexp '^6 seeds, none fails'
}

@test "nor does paxos-node, and its registers keep what was decided" {
	run --separate-stderr "$top/tests/long/campaign" -c paxos-node 6
	assert_success
	assert_line --index 0 --regexp '^6 seeds, none fails'
}

@test "a store that keeps all in memory is found out, and the command that is told shows it again" {
	cd "$BATS_TEST_TMPDIR"
	run --separate-stderr "$top/tests/long/campaign" -c 'raft-node --volatile' 2,5 --shrink 0s
	assert_failure 1
	assert_line --regexp '^seed 5 fails: c1: at [0-9]+ ms: (key [0-9]+: [0-9]+ was acknowledged and is not there|client [0-9]+: error 13: the session has expired, or never was); '
	why=${lines[0]#seed 5 fails: }
	again=$(grep '^  netfault --seed 5 --lockstep ' <<<"$output")
	export PATH=${FAULTLINE_BIN:-$top/build/bin}:$PATH
	run --separate-stderr bash -c "$again"
	assert_failure 1
	assert_regex "$stderr" "${why%; *}"
	run bash -c 'head -n 1 seed-5/trace | jq .seed'
	assert_output 5
	run lincheck seed-5/history
	assert [ "$status" -le 1 ]
}

@test "what a seed draws has a plan that netfault takes: single links are cut for longer than an election, one way too" {
	for seed in 1 2 3; do
		FAULTLINE_SEED=$seed "$top/tests/long/campaign" draw | grep '^{' >"$BATS_TEST_TMPDIR/plan"
		run "${FAULTLINE_BIN:-$top/build/bin}/netfault" --check-plan "$BATS_TEST_TMPDIR/plan"
		assert_success
		cat "$BATS_TEST_TMPDIR/plan" >>"$BATS_TEST_TMPDIR/plans"
	done
	run jq -rs 'map(select(.type == "link")) | any(.link | test("[0-9]>")), any(.link | test("<>")),
		all(.for | rtrimstr("ms") | tonumber > 300)' "$BATS_TEST_TMPDIR/plans"
	assert_output $'true\ntrue\ntrue'
}

# sent FROM TO BODY: a line of a trace.
sent() {
	local ends="\"src\":\"$1\",\"dest\":\"$2\""
	echo "{\"at\":7000000,\"event\":\"send\",$ends,\"seq\":1,\"message\":{$ends,\"body\":$3}}"
}

# What the judge of promises says of a trace.
promises() {
	run awk -f "$top/tests/fixtures/nodes/promises.awk"
}

@test "two votes in a term are told; the same one twice, a pre-vote and another term are none" {
	first=$(sent n1 n2 '{"type":"request_vote_ok","term":3,"vote_granted":true}')
	promises < <(
		echo "$first"
		echo "$first"
		sent n1 n3 '{"type":"request_vote_ok","term":3,"vote_granted":false}'
		sent n1 n3 '{"type":"request_vote_ok","term":3,"vote_granted":true,"pre_vote":true}'
		sent n1 n3 '{"type":"request_vote_ok","term":4,"vote_granted":true}'
		sent n2 n3 '{"type":"request_vote_ok","term":3,"vote_granted":true}'
	)
	assert_success
	assert_output ""
	promises < <(echo "$first" && sent n1 n3 '{"type":"request_vote_ok","term":3,"vote_granted":true}')
	assert_failure 1
	assert_output "trace: at 7 ms: n1 voted for n2 and then for n3 in term 3"
}

@test "a log that is shorter than what was acknowledged in the term is told; one that parts, and another term's, is not" {
	first=$(sent n1 n2 '{"type":"append_entries_ok","term":3,"success":true,"match_index":9}')
	promises < <(
		echo "$first"
		sent n1 n2 '{"type":"append_entries_ok","term":3,"success":true,"match_index":4}'
		sent n1 n2 '{"type":"append_entries_ok","term":3,"success":false,"match_index":0,"conflict_index":10}'
		sent n1 n2 '{"type":"append_entries_ok","term":3,"success":false,"match_index":0,"conflict_index":5,"conflict_term":2}'
		sent n1 n2 '{"type":"append_entries_ok","term":3,"success":false,"match_index":0}'
		sent n1 n2 '{"type":"append_entries_ok","term":3,"success":false,"match_index":0,"conflict_index":1,"incarnation":7}'
		sent n1 n3 '{"type":"append_entries_ok","term":4,"success":false,"match_index":0,"conflict_index":5}'
		sent n2 n3 '{"type":"append_entries_ok","term":3,"success":false,"match_index":0,"conflict_index":5}'
	)
	assert_success
	assert_output ""
	promises < <(echo "$first" &&
		sent n1 n2 '{"type":"append_entries_ok","term":3,"success":false,"match_index":0,"conflict_index":9}')
	assert_failure 1
	assert_output "trace: at 7 ms: n1 acknowledged 9 in term 3, and then has 8"
}

@test "an acceptor that answers below what it promised is told; a question in advance and a register are not" {
	first=$(sent n1 n2 '{"type":"promise","ballot":[10,"n2"],"from":1,"accepted":[],"chosen":0}')
	promises < <(
		echo "$first"
		sent n1 n3 '{"type":"promise","ballot":[9,"n3"],"from":1,"pre":true,"accepted":[],"chosen":0}'
		sent n1 n3 '{"type":"promise","ballot":[9,"n3"],"instance":"x","accepted":null}'
		sent n1 n3 '{"type":"nack","ballot":[9,"n3"],"promised":[10,"n2"],"from":1}'
		sent n3 n2 '{"type":"accepted","ballot":[9,"n3"],"slot":1,"count":1}'
		sent n1 n2 '{"type":"accepted","ballot":[10,"n2"],"slot":1,"count":1}'
		sent n1 n3 '{"type":"promise","ballot":[10,"n3"],"from":1,"accepted":[],"chosen":0}'
	)
	assert_success
	assert_output ""
	promises < <(echo "$first" && sent n1 n3 '{"type":"accepted","ballot":[9,"n3"],"slot":1,"count":1}')
	assert_failure 1
	assert_output "trace: at 7 ms: n1 promised 10,n2, and then answers to 9,n3"
}

@test "an acceptor that knows what a later ballot chose, and accepts in the one before, is told" {
	chosen=$(sent n3 n2 '{"type":"chosen","ballot":[3,"n3"],"upto":5}')
	promises < <(
		sent n1 n2 '{"type":"chosen","ballot":[2,"n1"],"upto":4}'
		echo "$chosen"
		sent n2 n1 '{"type":"accepted","ballot":[3,"n3"],"chosen":5}'
		sent n4 n1 '{"type":"accepted","ballot":[2,"n1"],"slot":6,"count":1,"chosen":4}'
		sent n1 n4 '{"type":"accept","ballot":[2,"n1"],"slot":7,"upto":5,"values":[]}'
		sent n4 n1 '{"type":"accepted","ballot":[2,"n1"],"slot":7,"count":1,"chosen":5}'
	)
	assert_success
	promises < <(echo "$chosen" && sent n4 n1 '{"type":"accepted","ballot":[2,"n1"],"slot":6,"count":1,"chosen":5}')
	assert_failure 1
	assert_output "trace: at 7 ms: n4 accepts in 2,n1, and knows that 5 was chosen in 3,n3"
}

@test "power fails in every other of a node's first twelve lives, in the midst of a call on its disk, and then no more" {
	fault=$(cd "${BUILD:-$top/build}/tests/fixtures/kill" && pwd)/fault.so
	cd "$BATS_TEST_TMPDIR"
	for life in {1..14}; do
		FAULTLINE_SEED=7 "$top/tests/fixtures/nodes/life" -f "$fault" n1 sh -c 'for i in $(seq 300); do echo >file; done; echo lives' ||
			echo "$?"
	done >lives
	assert_equal "$(head -n 12 lives | grep -c '^137$')" 6
	assert_equal "$(tail -n 2 lives)" $'lives\nlives'
}

@test "a disk is lost once, before the second life, and it is that of the node that is named" {
	cd "$BATS_TEST_TMPDIR"
	for node in n1 n2; do
		for life in 1 2 3; do
			"$top/tests/fixtures/nodes/life" -d n2 "$node" sh -c 'mkdir -p "$0.paxos"; echo "$1" >>"$0.paxos/log"' "$node" "$life"
		done
	done
	assert_equal "$(paste -sd ' ' n1.paxos/log)" "1 2 3"
	assert_equal "$(paste -sd ' ' n2.paxos/log)" "2 3"
}

@test "seeds are a count, or ranges and numbers; anything else is a usage error" {
	for wrong in '' 1- -5 x 1-2-3 3-2; do
		run --separate-stderr "$top/tests/long/campaign" -- "$wrong"
		assert_failure 2
		assert_output ""
		assert_regex "$stderr" "^netfault: --seeds '$wrong': "
	done
	run --separate-stderr "$top/tests/long/campaign"
	assert_failure 2
	assert_regex "$stderr" "^campaign: SEEDS is missing
usage: tests/long/campaign "
}
