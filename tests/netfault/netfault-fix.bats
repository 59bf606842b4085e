#!/usr/bin/env bats
# netfault --seeds: the commands that debug a failure and test its fix.
# shellcheck disable=SC2016,SC2154
# bats file_tags=tool:netfault,tier:rest,sanitized-long
# inputs: lincheck netfault raft-node simtime spacetime

load search
load ../lib/eventually.bash

teardown() {
	[ -z "${pid-}" ] || { kill "$pid" && wait "$pid"; } || true
}

# A server that fails some time after a restart.
stale_lock() {
	script server "[ -e lock ] && ${1-true} && { sleep 0.2; echo 'error: stale lock'; exit 1; } # BUG" ': >lock' 'exec sleep 99'
}

assert_commands_follow_the_fix() {
	run -1 sh -c "$(tail -n 1 report)"
	run -1 sh -c "$(row regression)"
	sed -i /BUG/d server
	run -0 sh -c "$(tail -n 1 report)"
	run -0 sh -c "$(row regression)"
	assert_line --regexp '^[0-9]{2} seeds, none fails'
}

# bats test_tags=long
@test "the printed commands pass with a fixed server, whose client and judge need the whole run" {
	stale_lock
	failing_search --hosts -n 1 --nemesis kill --every 1s --calm 4s --until 30s --seeds 1-3 \
		--client 'c1=sleep 6' --client 'c2=sleep 5; : >done' --judge 'test -e done' -- ./server
	assert_commands_follow_the_fix
}

# bats test_tags=long
@test "the regression test still fails if the failure comes later, and a judge gets time for the recovery" {
	for judge in '' 'test -e up'; do
		script server 'rm -f up' '[ -e lock ] && { sleep 0.2; exit 1; } # BUG' ': >lock; sleep 0.5; : >up; exec cat 3>&1 >/dev/null'
		failing_search --virtual -n 1 --nemesis kill --every 1s --calm 4s --until 6s --seeds 1-3 ${judge:+--judge "$judge"} -- ./server
		sed -i s/0.2/0.21/ server
		run -1 sh -c "$(row regression)"
		sed -i s/0.21/0.2/ server
		assert_commands_follow_the_fix
	done
}

@test "--stop does not change the faults that the nemesis aims" {
	script server "while sleep $(scaled 0.1 0.4); do echo >new; mv new data; done"
	options=(--hosts --scratch -n 1 --seed 3 --nemesis kill --every 1s --until 9s --client 'c1=sleep 8')
	netfault "${options[@]}" --trace plain -- ./server
	netfault "${options[@]}" --trace stopped --stop -- ./server
	netfault "${options[@]}" --trace earlier --stop --until 8500ms -- ./server
	grep -q trigger plain
	diff <(sed 1d plain) <(sed 1d stopped)
	diff <(sed 1d plain) <(sed 1d earlier)
}

# bats test_tags=long
@test "a shrunk plan keeps the line that ends its fault" {
	script server 'while sleep 0.1; do date +%s >alive; done'
	script client 'sleep 3' '[ $(($(date +%s) - $(cat alive))) -lt 2 ] || exit 1 # BUG' 'sleep 3; rm alive; sleep 1; test -e alive'
	printf '{"at":"%s","type":"%s","node":"n1"}\n' 0.5s pause 4s resume >plan
	failing_search --hosts -n 1 --plan plan --seeds 1 --client c1=./client -- ./server
	sed -i /BUG/d client
	run -0 sh -c "$(tail -n 1 report)"
}

# bats test_tags=long
@test "the shrunk workload of a node that died passes with the fixed node, despite limits" {
	script server '[ -e "started-$1" ] && exit 1 # BUG' ': >"started-$1"' 'exec raft-node --quiet'
	failing_search --lockstep --workload lin-kv:time=4s,availability=30% --nemesis crash --every 1s --seeds 1-3 -n 3 -- ./server '{id}'
	assert_commands_follow_the_fix
}

@test "the report counts the other seeds, and its test omits those with another failure" {
	stale_lock '[ $((FAULTLINE_SEED % 2)) = 1 ]'
	sed -i '2i [ $FAULTLINE_SEED != 4 ] || exit 7' server
	echo '{"at":"1s","type":"restart","node":"n1"}' >plan
	failing_search --hosts -n 1 --plan plan --until 2s --seeds 1 --keep found -- ./server
	assert_equal "$(row 'other seeds')" '5 of 10 seeds fail in this way with the shrunk faults; the test below omits 1 with another failure'
	assert_regex "$(row regression)" 'netfault --seeds 1-3,5-10 '
	grep -q -e '--seeds 1-3,5-10' found/index.html
}

# bats test_tags=long
@test "the debug command stops the server at its death, with --ready, shrunk or not" {
	local -A death=([1h]='exit 1' [0s]='kill -ABRT $$')
	for time in 1h 0s; do
		script server "[ -e lock ] && { echo dying; ${death[$time]}; }" ': >lock; exec sleep 99'
		failing_search --hosts -n 1 --ready 'sleep 3' --nemesis kill --every 1s --until 4s --seeds 1-3 --shrink "$time" -- ./server
		sh -c "$(row debug | sed 's/&& /&exec /')" 2>"log-$time" 3>&- &
		pid=$!
		eventually grep 'gdb ' "log-$time"
		eventually grep 'State:.T' "/proc/$(sed -n 's/.*gdb -p //p' "log-$time")/status"
		teardown
		grep dying "log-$time"
	done
}

@test "the debug command of a workload prints its gdb commands, although the nodes' logs go to a file" {
	script server '[ -e started ] && exit 1' ': >started; exec raft-node --quiet'
	echo '{"at":"100ms","type":"restart","node":"n0"}' >plan
	failing_search --virtual --workload lin-kv:time=1s --plan plan --seeds 1 --shrink 0s -n 1 -- ./server
	sh -c "exec $(row debug)" >/dev/null 2>stopped 3>&- &
	pid=$!
	eventually grep 'n0: .*gdb -p' stopped
}

@test "a node that exits with unacknowledged data fails the run, even if a kill or a crash follows soon" {
	script server '[ -e lock ] && exec sleep 99' ': >lock; sleep 1 | socat -t 0 - TCP-LISTEN:7; exit 1'
	for fault in kill crash; do
		echo '{"at":"500ms","type":"partition","groups":[["n1"],["c1"]]}' >plan
		echo "{\"at\":\"2s\",\"type\":\"$fault\",\"node\":\"n1\",\"for\":\"100ms\"}" >>plan
		run -1 netfault --hosts --scratch --seed 1 -n 1 --plan plan --client 'c1=sleep 0.1; sleep 2.4 | socat -t 0 - TCP:n1:7; true' -- ./server
		assert_line "netfault: node 'n1' ended with status 1"
	done
}

@test "a segmentation fault with unacknowledged data also fails the run after a disk fault or damage" {
	script server '[ -e lock ] || { echo 1 >lock; sleep 0.1; }' 'sleep 1 | socat -t 0 - TCP-LISTEN:7; kill -SEGV $$'
	for fault in '"type":"damage"' '"type":"disk","delay":"1ms","for":"1ms"'; do
		printf '%s\n' "{\"at\":\"50ms\",$fault,\"node\":\"n1\"}" '{"at":"500ms","type":"partition","groups":[["n1"],["c1"]]}' \
			'{"at":"2s","type":"kill","node":"n1","for":"100ms"}' >plan
		run -1 netfault --hosts --scratch --seed 1 -n 1 --plan plan --client 'c1=sleep 0.2; sleep 2.2 | socat -t 0 - TCP:n1:7; true' -- ./server
		assert_line "netfault: node 'n1' was killed by signal 11"
	done
}
