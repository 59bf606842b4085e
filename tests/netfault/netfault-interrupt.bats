#!/usr/bin/env bats
# netfault --seeds: a search or a shrinking that is cut short reports how far it has come.
# bats file_tags=tool:netfault,tier:rest
# inputs: lincheck netfault raft-node spacetime tests/fixtures/nodes/echo.c

# shellcheck disable=SC2016     # the judges' shells expand their dollars
load netfault.bash

# search CASES OPTION...: starts a search, whose judge logs each seed to `judged` and then runs the CASES for that seed.
search() {
	mkdir -p tmp
	: >judged
	TMPDIR=$PWD/tmp env --default-signal setsid netfault --lockstep --until 10ms -n 1 "${@:2}" \
		--judge 'cd "$FAULTLINE_HOME"; echo $FAULTLINE_SEED >>judged; case $FAULTLINE_SEED in '"$1 esac" \
		-- raft-node --quiet --volatile </dev/null >out 2>err 3>&- &
	pid=$!
	pids+=("$pid")
}

# interrupt SIGNAL RUNS [-]: signals the search, or with "-" its process group, when RUNS runs have reached the judge.
interrupt() {
	eventually have "$2" judged
	kill -s "$1" -- "$3$pid"
	reap "$pid"
	assert_equal "$status" $((128 + $(kill -l "$1")))
	assert_equal "$(ls tmp)" ""
}

hang='exec tail -f /dev/null'

@test "each stop signal makes a search print the seeds that have passed and those that remain" {
	for signal in TERM INT HUP; do
		for group in '' -; do
			search "12) $hang;;" --seeds 7,10-20,3 --jobs 1 --shrink 0s
			interrupt "$signal" 4 "$group"
			assert_equal "$(cat out err)" "netfault: interrupted by SIG$signal: 3 of 13 seeds passed: 7,10-11
netfault: to continue, run the same command with --seeds 12-20,3"
		done
	done
}

@test "with several jobs, the unfinished seeds between passed ones remain" {
	search "2|5|8) $hang;;" --seeds 1-100 --jobs 3
	interrupt TERM 8
	assert_equal "$(cat err)" "netfault: interrupted by SIGTERM: 5 of 100 seeds passed: 1,3-4,6-7
netfault: to continue, run the same command with --seeds 2,5,8-100"
}

@test "the seeds that remain fit into --seeds" {
	search "2|4) $hang;;" --seeds "1-5,$(seq -s , 100 162)" --jobs 2
	interrupt TERM 4
	assert_equal "$(tail -n 1 err)" "netfault: to continue, run the same command with --seeds 2-5,$(seq -s , 100 162)"
}

@test "a search that is interrupted while it shrinks names the failing seed" {
	search "3) mkdir once || $hang; exit 1;;" --seeds 1-9 --jobs 1
	interrupt TERM 4
	assert_equal "$(cat err)" "netfault: interrupted by SIGTERM: 2 of 9 seeds passed: 1-2
netfault: seed 3 fails, but its report was not written
netfault: to continue, run the same command with --seeds 3-9"
}

@test "a shrinking that runs out of time is incomplete, in the text and on the page" {
	# The fourth run is the first after the seed has failed again as a plan.  It outlasts the shrinking.
	for workload in '' --workload=lin-kv:time=100ms; do
		mkdir "search${#pids[@]}"
		env -C "search${#pids[@]}" netfault --lockstep --seeds 1 --jobs 1 --shrink "${patience:?}s" --until 200ms -n 1 $workload \
			--keep found --judge 'cd "$FAULTLINE_HOME"; echo >>runs; [ $(wc -l <runs) != 4 ] || '"sleep $patience; false" \
			-- raft-node --quiet --volatile </dev/null >"out${#pids[@]}" 2>&1 3>&- &
		pids+=($!)
	done
	for i in 0 1; do
		wait "${pids[i]}" && status=0 || status=$?
		assert_equal "$status" 1
		grep -qE '^  shrunk in .*\); incomplete: the time ran out; raise --shrink$' "out$i"
		grep -q 'incomplete: the time ran out; raise --shrink' "search$i/found/index.html"
	done
}

@test "without shrinking, a failing seed runs once, and its files are kept" {
	for workload in '' --workload=lin-kv:time=5ms,rate=5000,rest=0s; do
		rm -rf found
		search '3) exit 1;;' --seeds 1-9 --jobs 1 --shrink 0s --keep found --until 1s $workload
		reap "$pid"
		assert_equal "$status" 1
		assert_equal "$(paste -s -d , judged)" 1,2,3
		assert_equal "$(head -n 1 found/trace | jq .seed)" 3
		grep -q 'seed 3 fails' found/index.html
		assert_equal "$(ls tmp)" ""
	done
}
