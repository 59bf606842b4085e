#!/usr/bin/env bats
# netfault --hosts --ready: the probe, the times that count from it, and a cluster that never gets ready.
# shellcheck disable=SC2016,SC2154
# bats file_tags=tool:netfault,tier:rest,sanitized-long
# inputs: netfault simtime spacetime tests/fixtures/nodes/echo.c

load netfault

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
	# This server needs 5 s to start.
	slow=(-n 'n1=sleep 5; exec socat TCP-LISTEN:7,fork,reuseaddr PIPE')
	probe='echo up | socat - TCP:n1:7'
}

hosts() {
	timeout 300 netfault --hosts "$@"
}

# Prints stderr without the notice of a system that forbids namespaces.
messages() {
	grep -v -i namespace <<<"$stderr" || true
}

# ready_ms TRACE
ready_ms() {
	jq 'select(.event == "ready").at / 1e6 | floor' "$1"
}

# since_ready TRACE: prints each fault and the end, with its nanoseconds since readiness.
since_ready() {
	jq -rs 'first(.[] | select(.event == "ready").at) as $ready
		| .[] | select(.event == "fault" or .event == "end") | "\(.fault.type // "end") \(.at - $ready)"' "$1"
}

@test "clients start once the command has succeeded, and it does not run again" {
	printf '#!/bin/sh\necho attempt >&2\n%s\n' "$probe" >probe && chmod +x probe
	run -0 --separate-stderr hosts --seed 1 "${slow[@]}" --keep kept --ready './probe && echo once >>setup' \
		--client 'c1=cat setup; echo hello | socat - TCP:n1:7; sleep 20'
	assert_equal "$(messages | grep '^c1' | xargs)" 'c1: once c1: hello'
	assert_equal "$(cat kept/setup)" once
	assert [ "$(ready_ms kept/trace)" -ge 5000 ]
	assert [ "$(ready_ms kept/trace)" -le 6100 ]
	assert_equal "$(grep -c attempt kept/node-logs/ready.log)" 9
	run -0 spacetime --text kept/trace
	assert_line --regexp 'ready +\+\+\+ +succeeds'
}

@test "a plan, --calm and --until count from readiness" {
	echo '{"at":"1s","type":"pause","node":"n1"}' >plan
	run -0 hosts --seed 1 "${slow[@]}" --ready "$probe" --plan plan --calm 2s --until 3s --trace trace
	assert_equal "$(since_ready trace | xargs)" 'pause 1000000000 calm 2000000000 resume 2000000000 end 3000000000'
}

@test "the nemesis starts the same faults, however late the cluster is ready" {
	for seconds in 1 7; do
		run -0 hosts --seed 1 -n 3 --ready "sleep $seconds" --nemesis all --every 1s --until 9s \
			--trace "trace$seconds" -- sleep 99
	done
	assert [ "$(since_ready trace1 | wc -l)" -gt 5 ]
	diff <(since_ready trace1) <(since_ready trace7)
}

@test "link faults start at readiness" {
	run -0 --separate-stderr hosts --seed 1 "${slow[@]}" --ready "$probe" --loss 100% \
		--client 'c1=socat - TCP:n1:7,connect-timeout=2 2>/dev/null || echo lost'
	assert_equal "$(messages | grep '^c1')" 'c1: lost'
}

@test "a client that outlasts --until is reported with the given time" {
	run -1 hosts --seed 1 -n 'n1=sleep 99' --ready 'sleep 3' --client 'c1=sleep 99' --until 2s
	assert_line "netfault: client 'c1' has not finished at --until 2s"
}

@test "an attempt that hangs is killed after 10 s, and the server sees its connection close" {
	local server='n1=socat -u TCP-LISTEN:7 - && touch closed; sleep 99'
	run -0 hosts --seed 1 --scratch -n "$server" --ready '[ -e closed ] || socat -u TCP:n1:7 -' --until 1s --trace trace
	assert [ "$(ready_ms trace)" -ge 10000 ]
	assert [ "$(ready_ms trace)" -le 11500 ]
}

@test "a setup that needs more than 10 s gets more time in the next attempt" {
	run -0 hosts --seed 1 -n 'n1=sleep 99' --ready 'sleep 15' --client c1=true
}

@test "a cluster that never gets ready is an error of the setup, with the last log lines" {
	run -2 --separate-stderr hosts --seeds 1-3 -n 2 --ready 'echo no leader; exit 3' --client c1=true \
		-- sh -c '[ {id} = n2 ] || seq 9; sleep 999'
	assert_output ''
	assert_equal "$(messages)" "netfault: seed 1: the cluster is not ready after 1m of virtual time: \
--ready 'echo no leader; exit 3' exits with status 3
  ready: no leader
$(printf '  n1: %s\n' {5..9})
  n2 has logged nothing"
	assert [ ! -e seed-1 ]
}

@test "a setup that needs longer than any attempt is reported with the longest attempt" {
	run -2 hosts --seed 1 -n 'n1=sleep 999' --ready 'sleep 35' --client c1=true
	assert_line --partial "--ready 'sleep 35' does not exit within 29 s; a longer --until allows longer attempts"
	run -0 hosts --seed 1 -n 'n1=sleep 999' --ready 'sleep 35' --client c1=true --until 2m
}

@test "a longer --until raises the limit" {
	run -2 hosts --seed 1 -n 'n1=sleep 999' --ready 'sleep 999' --until 90s --judge 'echo judged'
	assert_line --partial "not ready after 90s of virtual time: --ready 'sleep 999' does not exit"
	refute_line judged
}

@test "a server that exits before readiness is an error of the setup" {
	run -2 --separate-stderr hosts --seeds 1-3 -n 'n1=sleep 1; echo bad option; exit 1' --ready false --until 5s
	assert_output ''
	assert_equal "$(messages)" "netfault: seed 1: the cluster did not get ready: node 'n1' ended with status 1
  ready has logged nothing
  n1: bad option"
}

@test "with --restart, a server may exit before readiness" {
	run -0 hosts --seed 1 --scratch --restart -n 'n1=mkdir first && exit 1; touch up; sleep 99' \
		--ready 'test -e up' --until 1s
}

@test "a command that cannot be found is not retried" {
	for command in ./missing 'missing | grep -q up'; do
		run -2 hosts --seeds 1-3 -n 'n1=sleep 99' --ready "$command" --until 5s
		assert_line --regexp '^netfault: seed 1: cannot run the command of --ready: .*missing'
	done
}

@test "--ready needs --hosts, a command, and the name of its host" {
	run -2 netfault --virtual -n 1 --ready true -- cat
	assert_line 'netfault: --ready needs --hosts'
	run -2 hosts -n 1 --ready '' -- cat
	assert_line "netfault: --ready '': the command is empty"
	run -2 hosts -n 1 --ready true --client ready=true -- cat
	assert_line "netfault: --ready runs on a host named 'ready': give the client another name"
}

# bats test_tags=long
@test "--twice and --replay repeat the run" {
	local options=("${slow[@]}" --ready "$probe" --client "c1=for i in 1 2 3 4; do $probe; sleep 1; done" --until 99s)
	run -0 hosts --seed 1 --twice "${options[@]}" --nemesis pause --every 1s --delay uniform:1ms,9ms --trace first
	grep -q '"pause"' first
	run -0 hosts --replay first --scratch "${options[@]}" --trace second
	diff <(tail -n +2 first) <(tail -n +2 second)
	run -2 hosts --replay first "${slow[@]}" --until 1s
	assert_line "netfault: 'first' was recorded with --ready: give the same --ready"
}

@test "--replay refuses --ready if the trace's faults count from the start" {
	echo '{"at":"1s","type":"pause","node":"n1"}' >plan
	run -0 hosts --seed 1 -n 'n1=sleep 9' --plan plan --until 2s --trace first
	run -2 hosts --replay first -n 'n1=sleep 9' --until 2s --ready true
	assert_line "netfault: 'first' was recorded without --ready: omit that option"
}

# bats test_tags=long
@test "a shrunk plan and --until count from readiness, and the printed command fails again" {
	printf '{"at":"%s","type":"%s","node":"n1","for":"100ms"}\n' 1s pause 2s crash 3s pause >plan
	run -1 --separate-stderr hosts --seeds 1 -n 'n1=mkdir data && exec sleep 99' --ready 'sleep 7' --plan plan --until 9s
	assert_line --regexp '^  shrunk in [0-9]+ runs to 1 fault, 9 s '
	assert_line --regexp '^  ready +at 7\.00[0-9] s'
	assert_line --regexp '^  failure +detected at 9\.1[0-9]+ s'
	assert_line --regexp '^  debug .* --stop --until 2101[0-9]*[mun]s '
	assert_equal "$(jq -r '.at + " " + .type' seed-1/plan)" '2s crash'
	run -1 sh -c "${lines[-1]}"
	assert_line "netfault: node 'n1' ended with status 1"
}
