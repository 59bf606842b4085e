#!/usr/bin/env bats
# lincheck reports skipped client lines, and times that contradict the order of the lines.
# bats file_tags=tool:lincheck,tier:quick,sanitized-only
# inputs: lincheck
# shellcheck disable=SC2154 # `run` sets stderr

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	PATH=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd):$PATH
	cd "$BATS_TEST_TMPDIR" || return
}

# line PROCESS TYPE F VALUE [TIME]
line() {
	printf '{"process":%s,"type":"%s","f":"%s","key":"x","value":%s%s}\n' "${@:1:4}" "${5:+,\"time\":$5}"
}

# joined T1 T2 T3 T4: a read of nothing and then a write, with these times.
joined() {
	line 1 invoke read null "$1"
	line 1 ok read null "$2"
	line 2 invoke write 1 "$3"
	line 2 ok write 1 "$4"
}

@test "skipped lines of a named client are reported with the first line and the count" {
	{ line '"c1"' invoke write 1 && line '"c1"' ok write 1; } >history
	{ line '"c2"' invoke get null && line '"c2"' ok get null && line '"c2"' invoke CAS '[1,2]'; } >>history
	run -0 --separate-stderr lincheck history
	assert_regex "$stderr" "^lincheck: 'history', line 3: f is not read, .*\(client lines skipped: 3\): rename f, or use --model$"
}

@test "the lines of a nemesis are skipped in silence" {
	{ line '"nemesis"' invoke start null && line '"chaos"' info kill null && joined 1 2 3 4; } >history
	run -0 --separate-stderr lincheck history
	assert_equal "$stderr" ''
}

@test "times that contradict the order of the lines are reported, in each form" {
	for times in '30 40 10 20' '3.5 4.5 -1 2e0' \
		'"2026-01-01T10:00:00.3Z" "2026-01-01T10:00:00.4Z" "2026-01-01T11:00:00.1+01:00" "2026-01-01T10:00:00.25"'; do
		read -ra time <<<"$times"
		joined "${time[@]}" >history
		run -0 --separate-stderr lincheck history
		assert_regex "$stderr" "^lincheck: 'history', line 3: its time is before that of line 2, .*\(lines out of order: 2\)"
	done
}

@test "the manual's remedy reveals the stale read" {
	joined 30 40 10 20 | jq -cs 'sort_by(.time)[]' >history
	run -1 --separate-stderr lincheck history
	assert_regex "$stderr" '^lincheck: stale read: '
}

@test "equal times, swapped invocations and unreadable times get no warning" {
	{ line 1 invoke read null 2 && line 2 invoke read null 1 && line 2 ok read null 4 && line 1 ok read null 3; } >history
	joined 4 4 '"noon"' null >>history
	run -0 --separate-stderr lincheck history
	assert_equal "$stderr" ''
}

@test "the times of another clock are not compared" {
	joined 30 40 '10,"clock":1' '20,"clock":1' >history
	run -0 --separate-stderr lincheck history
	assert_equal "$stderr" ''
}
