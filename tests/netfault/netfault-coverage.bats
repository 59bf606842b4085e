#!/usr/bin/env bats
# The coverage account of a passing run, its gaps, and what --strict does with them.  netfault-planted.bats has whole systems.
# shellcheck disable=SC2154
# bats file_tags=tool:netfault,tier:rest,sanitized-long
# inputs: kvload lincheck netfault raft-node simtime spacetime tests/fixtures/nodes/planted.py

load ../lib/setup

setup() {
	common_setup
	cp "$top/tests/fixtures/nodes/planted.py" .
	echo '{"at":"1s","type":"pause","node":"n1","for":"1s"}' >plan
	: >operations
	process=0
}

# op MS NODE F OUTCOME [VALUE [RESULT [FIELDS]]]: adds an operation that takes 10 ms to the history.
op() {
	local line='{"process":%d,"type":"%s","f":"%s","key":0,"value":%s,"node":"%s","time":%d000000%s}\n'
	# shellcheck disable=SC2059
	printf "$line" $((++process)) invoke "$3" "${5:-null}" "$2" $((1000000 + $1)) '' \
		$process "$4" "$3" "${6:-${5:-null}}" "$2" $((1000010 + $1)) "${7:+,$7}" >>operations
}

# serve MS: both nodes serve a write and a read.
serve() {
	for node in n1 n2; do
		op "$1" $node write ok 1
		op "$1" $node read ok
	done
}

# account [OPTION...]: a run of two nodes, whose client writes that history.
account() {
	timeout 120 netfault --virtual --seed 1 --plan plan -n 2 --judge true "$@" \
		--client "c1=sleep 9; cp $PWD/operations history" -- ./planted.py node none </dev/null
}

@test "a run that has covered everything prints one line, which its report repeats" {
	local line='9 operations succeeded: 4 before, 1 during and 4 after 1 fault; reads/writes: n1 2/2, n2 4/2; '
	line+='after the last fault, writes succeeded and each node served; 1 unknown outcome; no gaps'
	serve 500
	op 1500 n2 read ok
	op 1500 n1 write info 2
	op 1500 n1 read info
	op 2500 n2 cas fail '[1,2]' '' '"code":22'
	serve 3000
	run -0 account --strict --keep kept
	assert_output "netfault: $line"
	grep -qF "$line" kept/index.html
}

@test "a gap is a warning in the output and in the report, and a failure only with --strict" {
	local gap='no read succeeded at n2, so not every replica was checked: spread the clients over the nodes'
	for at in 500 3000; do
		op $at n1 write ok 1
		op $at n1 read ok
	done
	run -0 account --keep kept
	assert_line --partial "netfault: warning: $gap"
	refute_output --partial 'no gaps'
	grep -qF "$gap" kept/index.html
	run -1 account --strict
	assert_line --partial "netfault: --strict: $gap"
	run -0 account --strict --members n1
}

@test "a standby may refuse writes, but a node that accepted them with all others may not" {
	local before
	for before in fail ok; do
		: >operations
		op 500 n1 write ok 1
		op 500 n2 write $before 1
		op 3000 n1 write ok 1
		for at in 3000 5000 7000; do
			op $at n2 write fail 1
			op $at n1 read ok
			op $at n2 read ok
		done
		run account --strict
		[ $before = ok ] || assert_success
	done
	assert_failure 1
	assert_line --partial 'writes did not recover at n2'
}

@test "the only node that must serve may become a standby" {
	op 500 n1 write ok 1
	for at in 3000 5000 7000; do
		op $at n1 write fail 1
		op $at n2 write ok 1
		op $at n1 read ok
	done
	run -0 account --strict --members n1
}

@test "followers may refuse all requests if one node serves at a time, but must reply" {
	local outcome
	for outcome in '"code":11' ''; do
		: >operations
		for at in 500 3000 5000 7000; do
			op $at n1 write ok 1
			op $at n1 read ok
			op $at n2 read fail null null "$outcome"
		done
		run account --strict
		[ -z "$outcome" ] || assert_output --partial 'each node served or refused as a follower; 0 unknown outcomes; no gaps'
	done
	assert_line --partial -- '--strict: reads at n2 kept failing'
}

@test "one kind of write that is refused among successes is a gap, but a few timeouts or an outage are not" {
	serve 500
	serve 2500
	for at in 3000 4000 5000 6000; do op $at n1 cas fail '[1,2]' '' '"code":11'; done
	serve 7000
	run -0 account --strict
	for outcome in info fail; do
		: >operations
		serve 500
		for at in 3000 4000 5000 6000; do
			serve $at
			op $((at + 20)) n1 cas $outcome '[1,2]' '' '"code":11'
		done
		run account --strict
		[ $outcome = fail ] || assert_success
	done
	assert_line --partial -- '--strict: "cas" did not recover'
}

@test "the refusals of a former leader do not count against a key" {
	op 500 n1 write ok 1
	op 2500 n1 write ok 1
	for at in {2600..8000..200}; do
		op "$at" n1 cas fail '[1,2]' '' '"code":11'
		op $((at + 20)) n2 write ok 1
	done
	for node in n1 n2; do op 8500 $node read ok; done
	run -0 account --strict
}

@test "a kind of write that is refused briefly at the end is a warning" {
	serve 500
	serve 2900
	for at in 3000 3100 3200 3300; do
		op $at n1 cas fail '[1,2]' '' '"code":11'
		serve $((at + 20))
	done
	run -0 account
	assert_line --partial 'warning: "cas" was still failing when the run ended: let the load continue'
	run -1 account --strict
}

@test "a node without writes after the last fault is suspicious for its reads in the load, but not for final reads" {
	local field
	for field in final other; do
		: >operations
		serve 500
		for at in {3000..3900..100}; do
			op "$at" n1 write ok 1
			op "$at" n1 write ok 1
			op "$at" n2 read ok
		done
		sed -i '/"read".*"n2"/s/^{/{"'$field'":true,/' operations
		op 4000 n1 read ok
		run account --strict
		[ $field = other ] || assert_success
	done
	assert_line --partial -- '--strict: no write succeeded at n2 after the last fault, although reads did'
}

@test "a search warns of one seed in which writes failed after the last fault" {
	serve 500
	cp operations bad
	serve 3000
	mv operations good
	mv bad operations
	for node in n1 n2; do op 3000 $node write fail 1; done
	run -0 --separate-stderr netfault --virtual --seeds 1-3 --plan plan -n 2 --client \
		"c1=sleep 4; if [ \$FAULTLINE_SEED = 2 ]; then cp $PWD/operations history; else cp $PWD/good history; fi" \
		-- ./planted.py node none </dev/null
	assert_line --index 0 '3 seeds, none fails; 1 passed with a warning, first seed 2'
	assert_line --index 1 --partial 'no write succeeded after the last fault'
	refute_regex "$stderr" 'no gaps'
}

@test "failures during a fault, or before a later success, are not a gap" {
	echo '{"at":"1s","type":"pause","node":"n1","for":"4s"}' >plan
	serve 500
	for at in 1100 2000 3000 4900 5100 6000 7000 8000; do op $at n1 read fail; done
	serve 8500
	run -0 account --strict
}

@test "a run whose fault outlasts its load is told to end the faults" {
	echo '{"at":"1s","type":"isolate","node":"n1"}' >plan
	serve 500
	serve 3000
	run -0 account
	assert_line --regexp 'warning: no write succeeded after the last fault, .*--calm'
}

@test "a verdict that rests almost only on unknown outcomes is a gap" {
	serve 500
	for value in {1..40}; do op 600 n1 write info "$value"; done
	serve 3000
	run -1 account --strict
	assert_line --partial 'almost all writes have an unknown outcome (40 of 44)'
}

@test "only elements that were acknowledged before their queue was empty count as unreturned" {
	serve 500
	for value in 1 2; do op 600 n1 enqueue ok $value; done
	op 600 n1 enqueue info 3
	op 700 n1 dequeue ok null 1
	serve 3000
	run -0 account --strict
	op 4000 n1 dequeue ok
	op 4100 n1 enqueue ok 4
	run -1 account --strict
	assert_line --partial 'acknowledged elements were never dequeued (1)'
}

@test "compacted events are counted, and are a gap unless an operator action has followed them" {
	serve 500
	for position in 1 2 3; do op 600 n1 publish ok 1$position $position; done
	op 700 n1 admin ok '"trim"'
	for position in 4 5; do op 800 n1 publish ok 1$position $position; done
	op 900 n1 poll ok 0 '"compacted"' '"oldest":4'
	serve 3000
	run -0 account --strict
	assert_output --partial ', 3 compacted events; no gaps'
	op 4000 n1 poll ok 4 '"compacted"'
	run -1 account --strict
	assert_line --partial 'acknowledged events were reported as compacted (1)'
}

@test "a run with a client but no history fails only with --strict" {
	run -0 account
	assert_output ''
	run -1 account --strict
	assert_line --partial "let the clients write them to the file 'history'"
}

@test "a judge's failure has priority over a gap" {
	run -1 account --strict --judge 'exit 7'
	assert_line --partial 'the judge ended with status 7'
	refute_output --partial -- --strict
}

@test "a chance gap counts against a search only if half of its seeds have it" {
	# shellcheck disable=SC2016
	local search=(netfault --lockstep -n 1 --until 2s --draw 'echo {\"at\":\"${FAULTLINE_SEED}s\",\"type\":\"pause\",\"node\":\"n1\"}')
	run -0 --separate-stderr "${search[@]}" --strict --seeds 0-1,9 -- raft-node </dev/null
	assert_output '3 seeds, none fails'
	run -0 --separate-stderr "${search[@]}" --seeds 1,9 -- raft-node </dev/null
	assert_line --index 0 '2 seeds, none fails; the search has gaps'
	assert_line --index 1 --regexp '^  warning +1 of 2 seeds: no fault of the plan started: '
	run -1 --separate-stderr "${search[@]}" --strict --seeds 1,9 -- raft-node </dev/null
	assert_line --index 0 '2 seeds ran, but --strict fails the search for its gaps'
	assert_line --index 1 --partial 'no fault of the plan started'
}

@test "a workload whose nemesis starts no fault warns, also in results.json" {
	local workload=(netfault --lockstep --seed 1 --workload lin-kv:time=2s --nemesis crash --every 1h -n 3)
	run -0 "${workload[@]}" --keep kept -- raft-node </dev/null
	assert_line --regexp '^  warning +the nemesis started no fault: lower --every'
	run -0 jq -c '[.valid, (.warnings | length), (.coverage | .faults, .complete, .nodes.n2.writes > 0)]' kept/results.json
	assert_output '[true,1,0,false,true]'
	run -1 "${workload[@]}" --strict --keep strict -- raft-node </dev/null
	run -0 jq -r '.valid, .why' strict/results.json
	assert_output --regexp '^false.*the nemesis started no fault'
}

@test "the probes of a store follow its final reads, and leave the load and its metrics unchanged" {
	local workload=(netfault --lockstep --seed 1 --workload lin-kv:time=2s --nemesis crash --every 500ms -n 3)
	"${workload[@]}" --keep lax -- raft-node </dev/null
	"${workload[@]}" --strict --keep strict -- raft-node </dev/null
	cmp -n "$(stat -c %s lax/history)" lax/history strict/history
	assert_equal "$(jq .ops strict/results.json)" "$(jq .ops lax/results.json)"
	tail -n +"$(($(wc -l <lax/history) + 1))" strict/history >probes
	run -0 jq -rs '[.[] | select(.type == "ok" and .f != "read").node] | unique | join(" ")' probes
	assert_output 'n0 n1 n2'
}

@test "a workload in real time gets the same account" {
	echo '{"at":"0s","type":"link","link":"n0>n1","delay":"1ms"}' >plan
	run -0 netfault --strict --keep /dev/null --workload g-set:ops=20,rest=1ms,timeout=10m -n 2 -- ./planted.py node none
	assert_line --regexp '^  coverage .* 0 faults; .*writes succeeded and each node served; 0 unknown outcomes; no gaps$'
	run -0 netfault --plan plan --keep /dev/null --workload g-set:ops=20,rest=1ms,timeout=10m -n 2 -- ./planted.py node none
	assert_line --regexp '^  coverage .* after 1 fault; .* each node served'
}

# bats test_tags=long
@test "a system that does not recover is shrunk to its fault, and the command passes after the fix" {
	printf '{"at":"%s","type":"%s","node":"%s","for":"100ms"}\n' 0s kill n2 300ms pause n1 600ms kill n2 900ms isolate n1 >plan
	run -1 netfault --strict --virtual --seeds 1 --shrink 1h --plan plan -n 2 --judge 'lincheck history' --client \
		'c1=kvload -s - --clients 2 --keys 1 --think 100ms --timeout 1s --time 1500ms --mix read,write --nodes n1,n2 --history history' \
		-- ./planted.py node follower-hangs </dev/null
	assert_line --index 0 --regexp '^seed 1 fails: --strict: reads at n2 kept failing'
	assert_line --regexp '^  shrunk in [0-9]+ runs to 1 fault,'
	grep -qF 'reads at n2 kept failing' seed-1/index.html
	local command=${lines[-1]}
	run -1 sh -c "$command"
	run -0 sh -c "${command/follower-hangs/none}"
}

@test "the shrunk commands of another failure omit --strict, unless its final reads find the bug" {
	run -1 netfault --strict --lockstep --seeds 1-20 --shrink 1h --workload lin-kv --nemesis crash-all -n 1 -- raft-node --volatile </dev/null
	assert_line --regexp '^  regression '
	refute_output --partial -- --strict
	run -1 netfault --strict --virtual --seeds 1 --shrink 1h -n 2 --judge 'lincheck history' \
		--client 'c1=kvload -s - --mix write --keys 2 --ops 5 --to n1 --history history' -- ./planted.py node unconnected </dev/null
	local command=${lines[-1]}
	run -1 sh -c "$command"
	run -0 sh -c "${command/unconnected/none}"
}

@test "--hosts counts each operation for the node of its own adapter" {
	run -0 netfault --hosts --seed 1 -n 3 --ready 'sleep 1' --keep kept --client \
		"c1=kvload --exec './planted.py adapter spread' --stay --clients 3 --keys 1 --ops 60 --history history" \
		-- ./planted.py host none
	local counts
	counts=$(jq -rs '(map(select(.type == "invoke") | {(.process | tostring): .adapter}) | add) as $adapter
		| map(select(.type == "ok")) | group_by($adapter[.process | tostring])
		| to_entries | map("n\(.key + 1) \(.value | map(select(.f == "read")) | length)/\(.value | map(select(.f != "read")) | length)")
		| join(", ")' kept/history)
	assert_output --partial "reads/writes: $counts;"
}
