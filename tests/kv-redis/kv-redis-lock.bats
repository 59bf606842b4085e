#!/usr/bin/env bats
# The recipe hosts-lock: redis-py's Lock gets two holders on Redis with Sentinel, and never on kv-redis.
# bats file_tags=tool:kv-redis,tool:netfault,tool:simtime,tier:peers
# inputs: faultline faultline-host kv kv-redis lincheck netfault paxos-node raft-node simtime spacetime
# inputs: build/share/faultline/examples/hosts-kv-redis build/share/faultline/examples/hosts-lock
# inputs: build/share/faultline/examples/hosts-sentinel build/share/faultline/examples/lock-client cmd/faultline/examples/hosts-lock

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

# Finds the first seed that has partitions and crashes, and two holders with Sentinel. Its report is in the directory `sentinel`.
# Only the long tests need the seed.
setup_file() {
	FAULTLINE_BIN=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH=$FAULTLINE_BIN:$PATH sentinel=$BATS_FILE_TMPDIR/sentinel seed
	((!CHECK_QUICK)) || return 0
	cd "$BATS_FILE_TMPDIR" || return
	for seed in {1..20}; do
		rm -rf "$sentinel"
		faultline hosts-lock sentinel --seeds "$seed" --shrink 0s --keep "$sentinel" >report || [ $? = 1 ]
		if grep -q 'fails: lincheck: two holders of a lock' report && has_partition_and_crash "$sentinel/trace"; then
			return
		fi
	done
	fail "no seed has two holders; the last report: $(cat report)"
}

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

# schedule TRACE: prints the network's faults with their times since readiness.  Aimed crashes depend on the server's file calls.
schedule() {
	jq -cs 'first(.[] | select(.event == "ready").at) as $ready | .[] | select(.event == "fault")
		| select(.fault.type | IN("crash", "restart") | not) | del(.fault.id) | .at -= $ready' "$1"
}

# faults TRACE
faults() {
	grep '"event":"fault"' "$1"
}

# has_partition_and_crash TRACE
has_partition_and_crash() {
	faults "$1" | jq -es 'map(.fault.type) | index("partition") and index("crash")' >/dev/null
}

# Prints a line for each time that the lock passed to another client: the type of a fault that was in force, or "calm" after
# the last fault. The clock of the history is 1000 s ahead of that of the trace.
handovers() {
	faults trace | jq -rn --slurpfile history history '
		[inputs] as $faults
		| [$faults[] | select(.ends) as $last | first($faults[] | select(.fault.id == $last.fault.id))
			| {type: .fault.type, from: .at, to: $last.at}] as $spans
		| [$history[] | select(.f == "acquire" and .type == "ok")] as $turns
		| range(1; $turns | length) | select($turns[.].process != $turns[. - 1].process)
		| ($turns[.].time - 1e12) as $at
		| ($spans[], {type: "calm", from: $faults[-1].at, to: infinite})
		| select(.from < $at and $at < .to).type'
}

# run_seed NODE SEED.  A search keeps no files of a seed that passes, so the judge copies them.
run_seed() {
	# shellcheck disable=SC2016 # netfault sets the variable
	run -0 faultline hosts-lock "$1" --seeds "$2" --judge 'lincheck --model lock history && cp history trace "$FAULTLINE_HOME"'
	assert_line '1 seed, none fails'
	refute_output --partial warning
	handovers >"handovers-$2"
	assert [ "$(grep -c calm "handovers-$2")" -ge 5 ]
}

has_one_holder() {
	run_seed "$1" "$seed"
	diff <(schedule "$sentinel/trace") <(schedule trace)
	has_partition_and_crash trace

	# A client waits a second at an unreachable host, which is as long as many faults.  So one run may have few handovers in them.
	run_seed "$1" $((seed + 1))
	run_seed "$1" $((seed + 2))
	assert [ "$(grep -chv calm handovers-* | sort -n | tail -n 1)" -ge 5 ]
}

# bats test_tags=long
@test "hosts-lock with raft-node has one holder at a time with the seed at which Sentinel has two" {
	has_one_holder raft-node
}

# bats test_tags=long
@test "hosts-lock with paxos-node has one holder at a time with the seed at which Sentinel has two" {
	has_one_holder paxos-node
}

# Without the fourth client, the run ends after about 19 seconds.
# bats test_tags=long
@test "hosts-lock fails a run in which the lock stays taken" {
	run -1 faultline hosts-lock sentinel --seeds 1 --shrink 0s --calm 1ms --until 25s \
		--client 'c4=until redis-cli -h n1 set lock forever nx | grep -q OK; do sleep 0.1; done'
	assert_output --partial 'not finished'
}

@test "hosts-lock reports a missing program or a wrong argument in one line" {
	mkdir bin
	ln -s "$(command -v netfault)" "$(command -v dirname)" "$(command -v realpath)" bin
	run -2 env PATH="$PWD/bin" "$BATS_TEST_DIRNAME/../../cmd/faultline/examples/hosts-lock" sentinel
	assert_output "hosts-lock: cannot run 'redis-server --version': install redis-server"
	run -2 faultline hosts-lock safe
	assert_output 'usage: hosts-lock sentinel|raft-node|paxos-node [NETFAULT-OPTION...]'
}
