#!/usr/bin/env bats
# netfault --seeds: a search or a shrinking that is cut short reports how far it has come.
# bats file_tags=tool:netfault,tier:rest,sanitized-long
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

@test "a search that is interrupted while it shrinks writes its report" {
	for group in '' -; do
		rm -rf found
		search "3) [ \$(wc -l <judged) != 4 ] || $hang; exit 1;;" --seeds 1-9 --jobs 1 --keep found
		interrupt INT 4 "$group"
		assert_equal "$(head -n 1 err)" 'netfault: interrupted by SIGINT: 2 of 9 seeds passed: 1-2'
		assert_regex "$(cat out)" $'^seed 3 fails: [^\n]*\n  not shrunk: a signal has stopped the search\n'
		grep -q 'seed 3 fails' found/index.html
	done
}

@test "an interrupted search reports each cause, and a failure after an unfinished seed" {
	for shrink in 0s 1m; do
		rm -rf found
		search "1) $hang;; 2) exit 1;; 3) exit 3;; 5) $hang;;" --seeds 1-9 --jobs 2 --keep-going --keep found --shrink $shrink
		interrupt TERM 5
		assert_equal "$(head -n 1 out)" '2 of 3 seeds fail, with 2 causes:'
		grep -qx 'netfault: to continue, run the same command with --seeds 1,5-9' err
		grep -q 'status 1' found/seed-2/index.html
		grep -q 'status 3' found/seed-3/index.html
	done
}

@test "a report does not wait for ever for a run that hangs when it is repeated" {
	search "3) mkdir once || $hang; exit 1;;" --seeds 1-9 --jobs 1
	interrupt TERM 4
	grep -q 'the report is incomplete: the failing run did not finish again in time' err
	assert_regex "$(cat out)" '^seed 3 fails: '
}

@test "a second signal ends a search without its report" {
	search "3) mkdir once && sleep 1 || $hang; exit 1;;" --seeds 1-9 --jobs 1 # sleep: lengthens the wait for the report
	eventually have 4 judged
	kill "$pid"
	eventually have 5 judged
	sleep 0.6 # sleep: a quicker signal counts as a copy of the first
	interrupt TERM 5
	assert_equal "$(tail -n 1 err)" 'netfault: seed 3 fails, but its report was not written'
}

@test "the end of --budget gives the verdict of the finished seeds, and names the others" {
	search "4) $hang;;" --seeds 1-9 --jobs 1 --budget 5s
	reap "$pid"
	assert_equal "$status" 0
	assert_regex "$(cat out)" '^[1-3] seeds?, none fails; [6-8] did not run within --budget$'
	assert_regex "$(cat err)" 'the end of --budget: .*--seeds [2-4]-9$'
	search "2) exit 1;; 4) $hang;;" --seeds 2-9 --jobs 1 --budget 5s --keep-going --keep found
	reap "$pid"
	assert_equal "$status" 1
	grep -q 'not shrunk: the budget has ended' found/seed-2/index.html
}

@test "a search in which no seed finishes within --budget does not pass" {
	search "1) $hang;;" --seeds 1-9 --jobs 1 --budget 100ms
	reap "$pid"
	assert_equal "$status" 4
	assert_equal "$(cat out)" ''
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
