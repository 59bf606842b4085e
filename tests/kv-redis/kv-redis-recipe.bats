#!/usr/bin/env bats
# The recipe hosts-kv-redis: the faults under which Redis with Sentinel loses writes lose none with kv-redis.
# bats file_tags=tool:kv-redis,tool:netfault,tool:simtime,tier:peers
# inputs: faultline faultline-host kv kv-redis kvload lincheck netfault paxos-node raft-node simtime spacetime
# inputs: build/share/faultline/examples/hosts-kv-redis build/share/faultline/examples/hosts-sentinel
# inputs: cmd/faultline/examples/hosts-kv-redis cmd/faultline/examples/hosts-sentinel

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

# Finds the first seed at which Sentinel loses a write. The report is in the directory `sentinel`.
# Only the long tests need the seed.
setup_file() {
	FAULTLINE_BIN=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH=$FAULTLINE_BIN:$PATH sentinel=$BATS_FILE_TMPDIR/sentinel seed
	((!CHECK_QUICK)) || return 0
	cd "$BATS_FILE_TMPDIR" || return
	faultline hosts-sentinel unsafe --shrink 0s --jobs 1 --keep "$sentinel" >report || [ $? = 1 ]
	seed=$(sed -n 's/^seed \([0-9]*\) fails: lincheck: lost write.*/\1/p' report)
	[ -n "$seed" ] || fail "$(cat report)"
}

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

# schedule TRACE: prints the faults with their times since readiness.
schedule() {
	jq -cs 'first(.[] | select(.event == "ready").at) as $ready | .[] | select(.event == "fault") | .at -= $ready' "$1"
}

# faults TRACE
faults() {
	grep '"event":"fault"' "$1"
}

# Prints each completed add with its outcome, and the phase in which it both started and completed.
# The clock of the history is 1000 s ahead of that of the trace.
adds() {
	faults trace | jq -rn --slurpfile history history '
		[inputs] as $faults
		| [$faults[] | select(.ends) as $heal | first($faults[] | select(.fault.id == $heal.fault.id))
			| {phase: "during", from: .at, to: $heal.at}] as $partitions
		| [{phase: "before", from: 0, to: $faults[0].at}, $partitions[], {phase: "after", from: $faults[-1].at, to: infinite}]
		| .[] as $span
		| $history | group_by(.value)[] | select(length == 2 and .[0].f == "add")
		| select(.[0].time - 1e12 >= $span.from and .[1].time - 1e12 <= $span.to)
		| "\(.[1].type) \($span.phase)"' | sort -u
}

# loses_no_write NODE SEED.  A search keeps no files of a seed that passes, so the judge copies them.
loses_no_write() {
	install -m 755 /dev/null adapter && cp adapter node && cp adapter "$1" # must not be taken for the recipe's arguments
	# shellcheck disable=SC2016 # netfault sets the variable
	run -0 faultline hosts-kv-redis "$1" --seeds "$2" \
		--judge 'lincheck --model set history && cp history trace "$FAULTLINE_HOME"'
	assert_line '1 seed, none fails'
	refute_output --partial warning
	faults trace | grep -q '"partition"'

	run -0 adds
	assert_line 'ok before'
	assert_line 'ok during'
	assert_line --regexp '^(fail|info) during$'
	assert_line 'ok after'
	jq -es 'map(select(.type == "ok")) | map(select(.f == "add").value) - last(.[] | select(.f == "read")).value == []' history
}

# bats test_tags=long
@test "hosts-kv-redis loses no write under partitions" {
	loses_no_write raft-node 1
}

# bats test_tags=long
@test "hosts-kv-redis with raft-node loses no write under the faults at which Sentinel loses one" {
	loses_no_write raft-node "$seed"
	diff <(schedule "$sentinel/trace") <(schedule trace)
}

# bats test_tags=long
@test "hosts-kv-redis with paxos-node loses no write under the faults at which Sentinel loses one" {
	loses_no_write paxos-node "$seed"
	diff <(schedule "$sentinel/trace") <(schedule trace)
}

@test "hosts-kv-redis has the workload, the faults and the checker of hosts-sentinel" {
	options() { grep -E -e '--(clients|nemesis|judge) ' "$BATS_TEST_DIRNAME/../../cmd/faultline/examples/$1" | sed 's/ -- .*//'; }
	run -0 options hosts-sentinel
	assert_equal "${#lines[@]}" 3
	assert_output "$(options hosts-kv-redis)"
}

@test "hosts-kv-redis reports a wrong argument in one line" {
	run -2 faultline hosts-kv-redis safe
	assert_output 'usage: hosts-kv-redis raft-node|paxos-node [NETFAULT-OPTION...]'
}
