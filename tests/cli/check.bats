#!/usr/bin/env bats
# tests/tools/check, on a small tree with suites of its own: a suite that fails runs again alone, and what passes then is told as flaky.

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	top=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	mkdir -p "$BATS_TEST_TMPDIR"/{build/{bin,search,tests/{unit,sim/walk,fuzz}},tests/{cli,fuzz,tools}}
	cd "$BATS_TEST_TMPDIR" || return
	cp "$top/tests/tools/check" tests/tools/
	touch tests/fuzz/lines.c
	fake sim/sim 'echo 1..1; echo "ok 1 - a seed"'
	for i in raft paxos; do fake sim/walk/$i 'echo 1..1; echo "ok 1 - a walk"'; done
	fake ../search/search 'echo 1..1; echo "ok 1 - a plan"'
	fake fuzz/lines 'echo 1..1; echo "ok 1 - lines"'
	printf '@test "an option" {\n\ttrue\n}\n' >tests/cli/options.bats
}

# fake SUITE SCRIPT: a suite, which notes that it begins and ends.
fake() {
	printf '%s\n' '#!/bin/bash' "echo 'begin $1' >>log" "trap \"echo 'end $1' >>log\" EXIT" "$2" >"build/tests/$1"
	chmod +x "build/tests/$1"
}

# check UNIT...: without the variables of the run that this is a part of.
check() {
	run env -u SAN BUILD=build CHECK_JOBS=2 tests/tools/check "$@"
}

@test "suites that pass run once; the count is the last line" {
	fake unit/a 'echo 1..2; echo "ok 1 - one"; echo "ok 2 - two # skip no such disk"'
	check a
	assert_success
	assert_line 'ok 1 an option'
	assert_equal "${lines[-2]}" '# 1 skipped'
	assert_equal "${lines[-1]}" '7 passed, 0 failed'
	assert_equal "$(grep -c 'begin unit/a' log)" 1
}

@test "what fails once runs again, alone, when the others have ended; it counts as passed and is named as flaky" {
	fake unit/a 'echo 1..2; echo "ok 1 - one"
		if [ -e again ]; then echo "ok 2 - two"; else touch again; echo "not ok 2 - two"; echo "# too slow"; exit 1; fi'
	fake unit/b 'until grep -q "end unit/a" log; do sleep 0.01; done; echo 1..1; echo "ok 1 - three"'
	fake unit/c '[ -e once ] || { touch once; printf "1..1\nok"; exit; }; echo 1..1; echo "ok 1 - four"'
	check a b c
	assert_success
	assert_line '#   # too slow'
	refute_line --regexp '^not ok'
	assert_equal "${lines[-3]}" '# flaky: unit/a: two'
	assert_equal "${lines[-2]}" '# flaky: unit/c: unit/c ended with status 0 after 0 of 1 tests'
	assert_equal "${lines[-1]}" '10 passed, 0 failed'
	assert_equal "$(tail -n 4 log)" "$(printf '%s\n' 'begin unit/a' 'end unit/a' 'begin unit/c' 'end unit/c')"
}

@test "what fails twice is a failure, and is told once" {
	fake unit/a 'echo 1..2; echo "ok 1 - one"; echo "not ok 2 - two"; exit 1'
	fake unit/b 'echo 1..2; echo "ok 1 - three"; kill -SEGV $$'
	check a b
	assert_failure 1
	assert_equal "$(grep '^not ok' <<<"$output")" "not ok 2 - two
not ok - unit/b ended with status 139 after 1 of 2 tests"
	refute_line --partial flaky
	assert_equal "${lines[-1]}" '8 passed, 2 failed'
	assert_equal "$(grep -c 'begin unit/a' log)" 2
}
