#!/usr/bin/env bats
# The fault stall: lines of a plan, the nemesis, replays, shrinking and the report.
# shellcheck disable=SC2154 # setup.bash sets top, and run sets stderr
# bats file_tags=tool:netfault,tool:simtime,tier:rest,sanitized-long
# inputs: lincheck netfault simtime spacetime tests/fixtures/stalls.py

load ../lib/setup

setup() {
	common_setup
	cp "$top/tests/fixtures/stalls.py" .
}

# client MODE PROGRAM OPTION...: runs a program of stalls.py as the client c1.
client() {
	timeout 300 netfault "$1" --scratch -n 'n1=sleep 99' --client "c1=exec /usr/bin/python3 -IS $PWD/stalls.py $2" "${@:3}" </dev/null
}

# stall FIELDS: adds a stall of c1 to the plan.
stall() {
	echo "{\"type\":\"stall\",\"node\":\"c1\",$1}" >>plan
}

# planned PROGRAM [MODE]: runs the plan, and prints the program's results in one line.
planned() {
	client "${2:---hosts}" "$1" --seed 1 --plan plan --trace trace 2>&1 | sed -n 's/^c1: //p' | xargs
}

# stalls FILTER: applies a jq filter to each stall of the trace.
stalls() {
	jq -rS "select(.event == \"trigger\") | $1" trace
}

# ---- plans ----

@test "a stall before a call delays its effect, while other threads run" {
	stall '"before":"write","file":"data","delay":"1s"'
	assert_equal "$(planned observe)" 'size=0 2 written 10'
}

@test "a stall after a call delays only its return" {
	stall '"after":"write","file":"data","delay":"1s"'
	assert_equal "$(planned observe)" 'size=1 2 written 10'
	assert_regex "$(stalls .point)" '^after write data, in thread [0-9]+ \(python3\) of process [0-9]+$'
}

@test "a stall works under --virtual" {
	stall '"before":"write","file":"data","delay":"1s"'
	run client --virtual observe --seed 1 --plan plan --until 5s
	assert_equal "$(sed -n 's/^c1: //p' <<<"$output" | xargs)" 'size=0 2 written 10'
}

@test "a thread can stall before and after each type of call" {
	local moment type
	for moment in before after; do
		for type in create write flush seek read lock map unmap stat truncate close open chmod rename unlink; do
			stall "\"$moment\":\"$type\",\"file\":\"data*\",\"delay\":\"100ms\""
		done
		stall "\"$moment\":\"send\",\"file\":\"<socket>\",\"delay\":\"100ms\""
		for type in spawn wait wake; do
			stall "\"$moment\":\"$type\",\"at\":\"3s\",\"delay\":\"100ms\""
		done
	done
	assert_regex "$(planned each-type)" '^received=x 3[5-8]$'
	assert_equal "$(stalls '.fault | del(.at)' | jq -c . | sort)" "$(jq -cS 'del(.at)' plan | sort)"
}

@test "a signal waits for the end of a stall, and then interrupts the call" {
	stall '"before":"read","file":"<pipe>","delay":"1s"'
	assert_equal "$(planned signalled)" 'interrupted 10'
}

@test "a call that has stalled wakes the thread that waits for it" {
	stall '"before":"open","file":"fifo","delay":"1s"'
	run -0 netfault --hosts --scratch --seed 1 --plan plan --until 9s -n 'n1=sleep 99' --client 'c1=mkfifo fifo; echo sent >fifo & cat fifo >&2'
	assert_line 'c1: sent'
}

@test "nth selects one call, and a stall that never happens gets a warning" {
	stall '"after":"read","file":"count","nth":7,"delay":"8ms"'
	stall '"after":"read","file":"other","delay":"8ms"'
	run -1 client --hosts racy --seed 1 --plan plan --trace trace
	assert_line 'c1: an increment is lost'
	assert_line --partial "plan:2: the trigger 'after read other' never fired"
	assert_equal "$(stalls '.at / 1e7 | floor')" 3
}

@test "a lasting stall chooses among its calls, only within its time" {
	stall '"at":"100ms","before":"write","file":"count","delay":"2ms","for":"200ms"'
	client --hosts locked --seed 1 --plan plan --trace trace
	assert_equal "$(stalls '.fault | [.before, .file, .delay] | join(" ")' | sort -u)" 'write count 2ms'
	assert_equal "$(stalls '.at / 1e8 | floor' | sort -u | xargs)" '1 2'
}

@test "a heal with its id ends a lasting stall" {
	stall '"id":7,"before":"write","delay":"2ms","for":"9s"'
	echo '{"at":"200ms","type":"heal","id":7}' >>plan
	client --hosts locked --seed 1 --plan plan --trace trace
	assert_equal "$(stalls '.at / 2e8 | floor' | sort -u)" 0
}

@test "a heal does not end a stall that follows it at the same instant" {
	echo '{"at":"200ms","type":"heal","id":7}' >plan
	stall '"at":"200ms","id":7,"before":"write","delay":"2ms","for":"200ms"'
	client --hosts locked --seed 1 --plan plan --trace trace
	assert_equal "$(stalls '.at / 1e8 | floor' | sort -u | xargs)" '2 3'
}

@test "a lasting stall reaches the reads of a file outside the run's directory" {
	stall '"after":"read","file":"/etc/passwd","delay":"2ms","for":"9s"'
	netfault --hosts --seed 1 --plan plan --trace trace -n 'n1=sleep 9' --client 'c1=seq 30 | while read -r n; do read -r n </etc/passwd; done'
	assert_equal "$(stalls .fault.file | sort -u)" /etc/passwd
}

@test "a stall knows the types and files of the calls that shell commands make" {
	local type_and_file
	for type_and_file in 'create fifo' 'write copy' 'truncate copy' 'stat missing/file'; do
		stall "\"before\":\"${type_and_file% *}\",\"file\":\"${type_and_file#* }\",\"delay\":\"1ms\""
	done
	stall '"before":"flush","delay":"1ms"'
	netfault --hosts --scratch --seed 1 --plan plan --trace trace -n 'n1=sleep 9' \
		--client 'c1=mkfifo fifo; echo 1 >file; cp file copy; : >copy; test -e missing/file; sync'
	assert_equal "$(stalls .fault.before | xargs)" 'create write truncate stat flush'
}

@test "a lasting stall needs no call, and applies only to its node" {
	echo '{"at":"0s","type":"stall","node":"n2"}' >plan
	netfault --hosts --scratch --seed 2 --plan plan --until 1s --trace trace -n 2 -- sh -c 'while echo >>log; do sleep 0.1; done'
	assert_equal "$(stalls .node | sort -u)" n2
}

@test "a wrong stall is refused with its line and the reason" {
	local fields why
	while IFS='|' read -r fields why; do
		rm -f plan
		stall "$fields"
		run -2 client --hosts observe --plan plan
		assert_line --partial "plan:1: $why"
	done <<-'EOF'
		"before":"write","for":"1s"|delay is missing
		"before":"write","delay":"0s"|delay '0s': must be longer than 0s
		"before":"pwrite64","delay":"1s"|before 'pwrite64': must be read, write,
		"during":"write","delay":"1s"|'during' is not a field of 'stall'
		"before":"write","nth":2,"delay":"1s","for":"1s"|nth selects a single call
		"delay":"1s"|at is missing
	EOF
	echo '{"type":"crash","node":"n1","before":"read"}' >plan
	run -2 client --hosts observe --plan plan
	assert_line --partial "plan:1: before 'read': must be write, flush,"
}

@test "stalls need simtime, and cannot be requested by message" {
	echo '{"at":"0s","type":"stall","node":"n1"}' >plan
	run -2 netfault --lockstep --plan plan -n 1 -- true
	assert_line --partial 'plan:1: stall needs --hosts or --virtual'
	run -2 netfault --nemesis stall -n 1 -- true
	assert_line --partial '--nemesis stall needs --hosts or --virtual'
	run netfault --virtual --seed 1 -n 'n1=sleep 9' <<<'{"src":"c","dest":"net","body":{"type":"stall","node":"n1","msg_id":1}}'
	assert_output --partial 'stall is valid only in a plan'
}

# ---- the nemesis ----

@test "the nemesis all has no stalls" {
	client --hosts racy --seed 1 --nemesis all --every 100ms --trace trace
	run -1 grep '"stalls\?"' trace
}

@test "a correct program passes under the nemesis, and the account counts the stalls" {
	run -0 --separate-stderr client --hosts locked --nemesis stall --seeds 1-12
	assert_output '12 seeds, none fails'
	assert_regex "$stderr" '0 faults, with [0-9]{2,} stalls'
}

# bats test_tags=long
@test "each seed keeps stalling a program that makes only two kinds of call" {
	local seed program='import os, time
f = os.open("f", os.O_WRONLY | os.O_CREAT)
while os.write(f, b"x"): time.sleep(0.05)'
	for seed in {1..12}; do
		netfault --hosts --scratch --seed "$seed" --nemesis stall --until 20s --trace trace -n 1 -- /usr/bin/python3 -IS -c "$program"
		stalls 'select(.at > 2e9) | .node' | grep -q n1 || fail "seed $seed has no later stall"
	done
}

@test "a host keeps its own files in a run with stalls" {
	run -0 netfault --hosts --seed 1 --nemesis stall -n 'n1=sleep 9' --client 'c1=getent hosts n1 >&2'
	assert_line --regexp '^c1: (10.0.0.1|fd00::1) +n1'
}

@test "stalls start after --ready, and stop at --calm" {
	client --hosts locked --seed 6 --nemesis stall --ready 'echo >ready; sleep 1' --calm 200ms --trace trace
	assert_equal "$(stalls '.at / 2e8 | floor' | sort -u)" 5
}

@test "--twice and --replay repeat a run with stalls" {
	client --hosts locked --seed 6 --nemesis stall --twice --trace trace
	(($(stalls .node | wc -l) > 9))
	client --hosts locked --replay trace --trace again
	assert_equal "$(tail -n +2 again)" "$(tail -n +2 trace)"
}

@test "a replay without any stall still intercepts the same calls" {
	stall '"at":"9s","before":"write","delay":"1s"'
	local command=(netfault --hosts -n 'n1=sleep 9' --client 'c1=date +%N')
	run -0 "${command[@]}" --seed 1 --plan plan --trace trace
	assert_equal "$("${command[@]}" --replay trace 2>&1 | grep ^c1)" "$(grep ^c1 <<<"$output")"
}

@test "a node that makes calls after SIGTERM ends without SIGKILL" {
	# shellcheck disable=SC2016
	local node='trap "echo >stopped; exit" TERM; read -r init; echo "{\"src\":\"n1\",\"dest\":\"net\",\"body\":{\"type\":\"init_ok\",\"in_reply_to\":1}}"
		while :; do sleep 0.1; done'
	run netfault --virtual --seed 1 --nemesis stall --until 1s -n 1 -- sh -c "$node" </dev/null
	refute_output --partial SIGKILL
	[ -e stopped ]
}

# ---- the search ----

@test "a search shrinks a race to one stall, names it, and prints a regression test" {
	run -0 --separate-stderr client --hosts racy --seeds 1-4
	run -1 --separate-stderr client --hosts racy --nemesis stall --seeds 1-40 --shrink 10m --keep found
	assert_line --regexp '^  shrunk in [0-9]+ runs to 1 fault'
	assert_line --regexp '^  stalls +stall of [0-9.]+ ms on c1 (after pread64|before pwrite64) count, in thread [0-9]+ \(python3\) of process'
	assert_line --regexp '^  other seeds +([4-9]|10) of 10 seeds fail'
	local repeat=${lines[-1]} regression
	regression=$(sed -n 's/^  regression *//p' <<<"$output")
	assert_regex "$regression" ' --plan found/regression-plan$'
	run -1 sh -c "$repeat"
	run -1 sh -c "$regression"
	sed -i 's/count(False)/count(True)/' stalls.py
	run -0 sh -c "$regression"
}
