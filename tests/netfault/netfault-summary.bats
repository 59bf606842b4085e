#!/usr/bin/env bats
# netfault --hosts --seeds: the summary of what a passing search has tested, and its warnings.
# shellcheck disable=SC2016,SC2154
# bats file_tags=tool:netfault,tier:rest,sanitized-long
# inputs: kvload lincheck netfault simtime spacetime tests/fixtures/nodes/echo.c

load netfault

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
	# record FIELDS...: completes one operation per second, from 0.5 s on.
	cat >record <<-'END'
		#!/bin/sh
		for fields; do
			sleep 0.5
			echo "{\"process\":1,\"type\":\"ok\",$fields}" >>history
			sleep 0.5
		done
	END
	chmod +x record
	printf '{"at":"%s","type":"crash","node":"n1","for":"1s"}\n' 2s 4s >plan
	read='"f":"read"' write='"f":"write","value":1' no_write='no write was acknowledged before a fault'
}

# search [OPTION...]: searches two seeds.  `summary` gets the counts on stderr, without the notice of a system that forbids namespaces.
search() {
	run -0 --separate-stderr timeout 300 netfault --hosts --seeds 1-2 "$@"
	assert_line --index 0 --regexp '^2 seeds, none fails'
	summary=$(sed '/namespace/Id; s|; reads/writes: .*||' <<<"$stderr")
}

# search_with FIELDS...: searches with a client that completes these operations, and crashes at 2 s and 4 s.
search_with() {
	search -n 'n1=sleep 99' --plan plan --client "c1=./record ${*@Q}" "${more[@]}"
}

@test "operations are counted before, during and after the faults, also with --ready and --twice" {
	local more=() expected='netfault: 14 operations succeeded: 4 before, 4 during and 6 after 4 faults'
	search_with "$write"{,,,,,,}
	assert_equal "$summary" "$expected"
	more=(--ready 'sleep 3' --twice)
	search_with "$write"{,,,,,,}
	assert_equal "$summary" "$expected"
}

@test "the verdict stays the last line if both streams are merged" {
	local both='"f":"echo"'
	run -0 netfault --hosts --seeds 1-2 -n 'n1=sleep 99' --plan plan --client "c1=./record $(printf '%q ' "$both"{,,,,,})"
	assert_equal "${lines[-1]}" '2 seeds, none fails'
}

@test "a history that is written at the end is dated by its monotonic times" {
	printf '{"process":1,"type":"%s","f":"write","time":%s000000}\n' \
		invoke 1000100 ok 1001000 ok 1002500 fail 1002600 info 1002700 ok 1005500 >lines
	search -n 'n1=sleep 99' --plan plan --client 'c1=sleep 6; cp ./lines history'
	assert_equal "$summary" 'netfault: 6 operations succeeded: 2 before, 2 during and 2 after 4 faults'
}

@test "the times of a skewed wall clock do not affect the counts" {
	echo '{"at":"1s","type":"skew","node":"n1","offset":"-1h","for":"1s"}' >plan
	cat >node <<-'END'
		#!/bin/sh
		sleep 0.5
		while echo "{\"type\":\"ok\",\"f\":\"add\",\"time\":$(date +%s%N)}" >>history; do sleep 1; done
	END
	chmod +x node
	search -n n1=./node --plan plan --until 3s
	assert_equal "$summary" 'netfault: 6 operations succeeded: 2 before, 2 during and 2 after 2 faults'
}

@test "a crash lasts until its restart, and the restart of a running node is a fault" {
	printf '{"at":"%s","type":"%s","node":"n1"}\n' 1s crash 3s restart 4s restart >plan
	search_with "$write"{,,,,}
	assert_equal "$summary" 'netfault: 10 operations succeeded: 2 before, 4 during and 4 after 4 faults'
}

@test "a restart of running nodes is one fault, also during another fault" {
	local more=(-n 'n2=sleep 99')
	printf '{"at":"%s","type":"%s","node":"%s"}\n' 1s pause n1 2s restart n2 3s resume n1 3s restart '*' >plan
	search_with "$write"{,,,}
	assert_regex "$summary" 'succeeded: 2 before, 4 during and 2 after 6 faults'
}

@test "the restart of a paused node ends its pause" {
	printf '{"at":"%s","type":"%s","node":"n1"}\n' 1s pause 2s restart >plan
	search_with "$write"{,,,}
	assert_equal "$summary" 'netfault: 8 operations succeeded: 2 before, 2 during and 4 after 4 faults'
}

@test "the correction of a clock is not a fault" {
	printf '{"at":"%s","type":"skew","node":"n1","offset":"%s"}\n' 1s 1s 2s 0s >plan
	search_with "$read" "$write" "$read"
	assert_regex "$summary" 'succeeded: 2 before, 2 during and 2 after 2 faults'
	assert_output --partial "$no_write"
}

@test "a disk fault counts from readiness, and lasts for its duration" {
	local more=(--ready 'sleep 3')
	echo '{"at":"1s","type":"disk","node":"n1","error":"EIO","for":"2s"}' >plan
	search_with "$write"{,,,}
	assert_equal "$summary" 'netfault: 8 operations succeeded: 2 before, 4 during and 2 after 2 faults'
}

@test "a search warns if the only writes follow the start of the last fault" {
	search_with "$read"{,,,} "$write"{,}
	assert_line "  warning       2 of 2 seeds: $no_write: use --ready, or raise --calm"
	search_with "$read"{,,} "$write" "$read"{,}
	refute_output --partial "$no_write"
}

@test "cas, add, acquire and a transaction that appends are writes, and one that only reads is not" {
	local writes=('"f":"txn","value":[["r",1,[]],["append",1,7]]' '"f":"'{cas,add,acquire}'"')
	for fields in "${writes[@]:0:$(scaled 4 2)}"; do
		search_with "$fields" "$read"{,}
		refute_output --partial "$no_write"
	done
	search_with '"f":"txn","value":[["r","append",[]]]' "$read"{,}
	assert_output --partial "$no_write"
}

@test "a search warns if it ends before the first fault of its plan, but not without a plan" {
	search_with "$write"
	assert_regex "$summary" 'after 0 faults'
	assert_line --partial '2 of 2 seeds: no fault of the plan started'
	search -n 'n1=sleep 99' --delay 2ms --link 'n1>c1:loss=1%' --client "c1=./record ${write@Q}"
	refute_output --partial 'no fault'
}

@test "a search without a history reports that" {
	search -n 'n1=sleep 99' --plan plan --until 9s
	assert_equal "$summary" \
		"netfault: 4 faults; no operations to count, because no client wrote JSON lines to the file 'history'"
}

# bats test_tags=long
@test "a search warns of a node that exchanges data only with clients" {
	local echo='exec socat TCP-LISTEN:7,fork PIPE' ask='sleep 1; echo hello | socat - TCP'
	search -n "n1=$echo" -n "n2=$ask:n1:7; $ask:n3:8; sleep 99" -n "n3=$echo" --client "c1=$ask:n3:7; sleep 3"
	assert_line --partial "2 of 2 seeds: a node, such as 'n3', never exchanged data with another node"
	search -n "n1=$echo" -n "n2=$ask:n1:7; $ask:n3:7; sleep 99" -n "n3=$echo" --until 5s
	refute_output --partial warning
}

# bats test_tags=long
@test "a store that starts slowly and forgets its data passes with a warning, and fails with --ready" {
	cat >server <<-'END'
		#!/bin/sh
		sleep 9
		: >numbers
		exec socat TCP-LISTEN:7,fork,reuseaddr SYSTEM:'read f key n; echo $n >>numbers; test $n || xargs <numbers'
	END
	printf '#!/bin/sh\necho "$@" | socat - TCP:n1:7,connect-timeout=0.2\n' >adapter
	chmod +x server adapter
	local options=(-n n1=./server --plan plan --judge 'lincheck --model set history' --shrink 0s --until 60s)
	options+=(--client 'c1=kvload --exec ./adapter --clients 1 --keys 1 --mix add --rate 2 --time 16s --history history')
	search "${options[@]}"
	assert_regex "$summary" 'succeeded: 0 before, 0 during and [1-9][0-9]* after 4 faults'
	assert_output --partial "$no_write"
	run -1 netfault --hosts --seeds 1-2 "${options[@]}" --ready './adapter read 0'
	assert_line --regexp '^seed 1 fails: lincheck: lost write'
}

@test "each client that does not recover gets a warning, although its process changes" {
	local format='{"process":%s,"type":"invoke","f":"read","client":"c1","adapter":%s}\n{"process":%s,"type":"%s","f":"read"}\n'
	# shellcheck disable=SC2059
	printf "$format" 0 0 0 info 3 0 3 ok 1 1 1 info 4 1 4 info 2 2 2 ok 2 2 2 info >lines
	run -0 --separate-stderr netfault --hosts --seeds 1 -n 'n1=sleep 99' --plan plan --client 'c1=sleep 6; cp ./lines history'
	assert_output --partial - <<-'END'
		1 seed, none fails; 1 passed with a warning, first seed 1
		  warning       client 1 of c1 never succeeded after the faults had ended, so its server was not checked
		  warning       client 2 of c1 did not complete its final reads, so its server was not checked
	END
}

@test "an operator's actions appear in the summary and in the report, and are not operations" {
	printf '{"process":1,"type":"%s","f":"admin","value":"compact","time":1000%s00000000}\n' invoke 1 ok 2 invoke 3 fail 4 >lines
	search -n 'n1=sleep 99' --client 'c1=sleep 1; cp ./lines history'
	assert_regex "$summary" $'^netfault: 0 operations .*\nnetfault: 2 of 4 operator actions succeeded$'
	run -1 netfault --hosts --seeds 1 --shrink 0s -n 'n1=sleep 99' --client 'c1=sleep 1; cp ./lines history' --judge false
	assert_line '  actions       client 1, history line 1, 0.100 s: compact -> ok'
}
