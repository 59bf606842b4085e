#!/usr/bin/env bats
# --start sets the date of virtual clocks, and everything that reproduces a run records that date.
# shellcheck disable=SC2016,SC2154
# bats file_tags=tool:netfault,tool:simtime,tier:quick,sanitized-long
# inputs: lincheck netfault raft-node simtime spacetime tests/fixtures/nodes/echo.c

load netfault

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
	date_pattern='[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:]{8}Z'
}

# hosts OPTION...: a client prints the date, and a server that sleeps.
hosts() {
	netfault --hosts -n 'n1=exec sleep 9' --client 'c1=date -u +%FT%TZ' "$@" </dev/null
}

@test "both tools read a Unix time, a day, and a time with or without an offset" {
	while IFS='|' read -r given shown; do
		TZ=Asia/Tokyo run -0 hosts --seed 1 --start "$given"
		assert_output "c1: $shown"
		TZ=Asia/Tokyo run -0 simtime --start "$given" -- date -u +%FT%TZ
		assert_output "$shown"
	done <<-'END'
		1800000000|2027-01-15T08:00:00Z
		2028-02-29|2028-02-29T00:00:00Z
		2026-12-29T10:00:00Z|2026-12-29T10:00:00Z
		2026-12-29 10:00:00|2026-12-29T10:00:00Z
		2026-12-29T10:00:00.250+05:30|2026-12-29T04:30:00Z
		2026-12-29T23:00:00-0800|2026-12-30T07:00:00Z
		2106-02-07T06:28:15Z|2106-02-07T06:28:15Z
	END
}

@test "a malformed, impossible or out-of-range date is a usage error" {
	while IFS='|' read -r given why; do
		run -2 hosts --start "$given"
		assert_line --index 0 --partial "netfault: --start '$given': $why"
		run -2 simtime --start "$given" -- true
		assert_line --index 0 --partial "simtime: --start '$given': $why"
	done <<-'END'
		|must be now, a Unix time, or a date
		tomorrow|must be now, a Unix time, or a date
		2026-12-29T10:00:00Zx|must be now, a Unix time, or a date
		2026-12-29T10:00:00+25:00|must be now, a Unix time, or a date
		2026-02-29|there is no such day or time
		2026-12-29T24:00:00Z|there is no such day or time
		0|must be from 1 (1970-01-01T00:00:01Z) to 4294967295
		1969-12-31|must be from 1
		2106-02-08|must be from 1
		99999999999999999999999|must be from 1
	END
	run -2 netfault --lockstep --start now -n 1 -- raft-node
	assert_line --index 0 "netfault: --start needs --virtual"
}

@test "the default date is fixed" {
	run -0 hosts --seed 1
	assert_output "c1: 2023-11-14T22:13:20Z"
}

@test "now is printed and traced as a date, which a replay and its trace take over" {
	before=$(date +%s)
	run -0 hosts --seed 1 --start now --twice --trace first
	date=$(jq -rn 'input.options | .[index("--start") + 1]' first)
	assert [ "$(date -d "$date" +%s)" -ge "$before" ]
	assert_output "netfault: --start $date reproduces this run"$'\n'"c1: $date"
	run -0 hosts --replay first --trace second
	assert_output "c1: $date"
	run -0 hosts --replay second
	assert_output "c1: $date"
	run -0 hosts --replay second --start 2030-01-01
	assert_output "c1: 2030-01-01T00:00:00Z"
}

@test "the commands of a search and of a workload have the date instead of now" {
	run -1 hosts --seeds 1-2 --shrink 0s --start now --judge false --keep found
	date=$(grep -oE "$date_pattern" found/log)
	assert_regex "${lines[-1]}" " --start $date "
	grep -q -e "--start $date " found/index.html
	run -0 netfault --virtual --seed 1 --start now --workload lin-kv:ops=3 --keep kept -n 1 \
		-- raft-node --volatile --quiet </dev/null
	grep -qE -e "--start $date_pattern " kept/index.html
}

@test "a failure about a certificate's start date gets a hint, unless --start is given" {
	local failing=(--client 'c2=echo "certificate is not yet valid"; echo giving up; exit 1')
	run -1 hosts --seed 1 "${failing[@]}"
	assert_line --regexp "^netfault: hint: .*: add --start now$"
	run -1 hosts --seeds 1 --shrink 0s --keep found "${failing[@]}"
	assert_line --regexp "^  hint +.*: add --start now$"
	grep -q "add --start now" found/index.html
	run -1 hosts --seed 1 --start 2020-01-01 "${failing[@]}"
	refute_output --partial "add --start"
}
