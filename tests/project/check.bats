#!/usr/bin/env bats
# tests/tools/check, on a small tree with suites of its own: what each tier runs, and which suites get a second run.
# shellcheck disable=SC2016,SC2030,SC2031,SC2317 # the fake suites expand and call these; `run` sets output
# bats file_tags=tool:project,tier:quick,unsanitized

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	top=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	mkdir -p "$BATS_TEST_TMPDIR"/{build/{bin,search,tests/{unit,node/sim/walk,fuzz}},tests/{cli,fuzz,long,peers,tools,unit}}
	cd "$BATS_TEST_TMPDIR" || return
	cp -r "$top"/tests/tools/{check,suites,bats} tests/tools/
	echo '/* tags=tool:base,tier:quick */' | tee tests/unit/{a..f}.c >tests/fuzz/lines.c
	fake node/sim/sim 'echo 1..1; echo "ok 1 - a seed"'
	for i in raft paxos; do fake node/sim/walk/$i 'echo 1..1; echo "ok 1 - a walk"'; done
	fake ../search/search 'echo 1..1; echo "ok 1 - a plan"'
	fake fuzz/lines 'echo 1..1; echo "ok 1 - lines"'
	tag cli/options tool:kv,tier:quick
	printf '@test "an option" {\n\ttrue\n}\n' >>tests/cli/options.bats
}

# tag SUITE TAGS: creates a suite without tests.
tag() {
	echo "# bats file_tags=$2" >"tests/$1.bats"
}

# fake SUITE SCRIPT: a suite, which notes that it begins and ends.
fake() {
	printf '%s\n' '#!/bin/bash' "echo 'begin $1' >>log" "trap \"echo 'end $1' >>log\" EXIT" "$2" >"build/tests/$1"
	chmod +x "build/tests/$1"
}

# check TIER UNIT...: without the variables of the run that this is a part of.
check() {
	local units=("${@:2}")
	run env -u BATS_LIB_PATH -u NODE SAN="${san:-}" TOOL="${tool:-}" BUILD=build CHECK_JOBS=2 tests/tools/check "$1" "${units[@]/#/unit/}"
}

# Replaces timeout(1), so that the time limit expires exactly when a suite calls `hang`, whatever the machine's speed.
fake_timeout() {
	mkdir bin
	printf '%s\n' '#!/bin/bash' 'exec "${@:5}"' >bin/timeout
	chmod +x bin/timeout
	PATH=$PWD/bin:$PATH
	hang() { echo "timeout: sending signal TERM to command 'suite'" && echo 'not ok 9 - interrupted' && exit 124; }
	export -f hang
}

@test "suites that pass run once; the count is the last line" {
	fake unit/a 'echo 1..2; echo "ok 1 - one"; echo "ok 2 - two # skip no such disk"'
	check quick a
	assert_success
	assert_line 'ok 1 an option'
	assert_equal "${lines[-2]}" '# 1 skipped'
	assert_equal "${lines[-1]}" '7 passed, 0 failed'
	assert_equal "$(grep -c 'begin unit/a' log)" 1
}

@test "each suite's first failure is repeated before the count" {
	fake unit/a 'printf "%s\n" 1..3 "not ok 1 - one" "# expected 2" "ok 2 - two" "not ok 3 - three"; exit 1'
	check quick a
	assert_failure 1
	assert_equal "$(tail -n 3 <<<"$output" | head -n 2)" $'# failed: unit/a: not ok 1 - one\n# failed: unit/a: # expected 2'
}

@test "a suite that times out runs again alone, and is listed as flaky if it passes" {
	fake_timeout
	fake unit/a 'echo 1..2; echo "ok 1 - one"; [ -e again ] || { touch again; hang; }; echo "ok 2 - two"'
	fake unit/b 'until grep -q "end unit/a" log; do sleep 0.01; done; echo 1..1; echo "ok 1 - three"'
	check quick a b
	assert_success
	refute_line --regexp '^not ok'
	assert_equal "${lines[-2]}" '# flaky: unit/a timed out once'
	assert_equal "${lines[-1]}" '9 passed, 0 failed'
	assert_equal "$(tail -n 2 log)" $'begin unit/a\nend unit/a'
}

@test "the time limit stops a suite, and a second timeout is a failure" {
	fake unit/a 'echo 1..1; sleep 1000'
	rm tests/cli/options.bats
	echo '/* tags=tool:base,tier:rest */' >tests/unit/a.c
	CHECK_TIMEOUT=0.2 check rest a
	assert_failure 1
	assert_line '# unit/a timed out, and runs again when the others have ended:'
	assert_line --regexp '^not ok - unit/a ended with status 124 '
}

@test "a failed test, a crash, an incomplete plan and a sanitizer report get no second run" {
	fake_timeout
	fake unit/a 'echo 1..2; echo "ok 1 - one"; echo "not ok 2 - two"; exit 1'
	fake unit/b 'echo 1..2; echo "ok 1 - three"; kill -SEGV $$'
	fake unit/c 'echo 1..1'
	fake unit/d 'echo 1..2; echo "not ok 1 - replicas differ"; hang'
	fake unit/e 'echo 1..1; echo "==1==ERROR: AddressSanitizer: heap-use-after-free"; hang'
	fake unit/f 'echo 1..1; exit 124'
	check quick a b c d e f
	assert_failure 1
	assert_line 'not ok 2 - two'
	assert_line 'not ok - unit/b ended with status 139 after 1 of 2 tests'
	assert_line 'not ok - unit/c ended with status 0 after 0 of 1 tests'
	refute_line --partial flaky
	assert_equal "${lines[-1]}" '8 passed, 7 failed'
	assert_equal "$(grep -c 'begin unit/' log)" 6
}

@test "the ten slowest suites are listed before the count" {
	for unit in {a..f}; do fake "unit/$unit" 'echo 1..1; echo "ok 1 - one"'; done
	check quick {a..f}
	assert_success
	assert_equal "${lines[-13]}" '# The slowest suites:'
	assert_regex "${lines[-3]}" '^# +[0-9]+ s, CPU +[0-9.]+ s  [a-z/.]+$'
	assert_regex "${lines[-2]}" ' all 12 suites$'
}

# runs TIER: prints the bats suites that the tier runs, each with its protocol and with CHECK_QUICK.
runs() {
	check "$1"
	sed -n 's/^ok 1 - ran //p' <<<"$output" | paste -sd ,
}

# Replaces bats with a program that reports its suite.
fake_bats() {
	mkdir bin
	printf '%s\n' '#!/bin/bash' 'echo 1..1; echo ok 1 - ran ${3#tests/} $NODE $CHECK_QUICK' >bin/bats
	chmod +x bin/bats
	PATH=$PWD/bin:$PATH
}

@test "each tier runs its own suites, and the tiers of CI together cover both protocols" {
	fake_bats
	rm tests/cli/options.bats
	tag cli/kill tool:raft-node,tool:paxos-node,tier:quick,each-protocol
	tag cli/timing tool:raft-node,tool:paxos-node,tier:quick,each-protocol,unsanitized
	tag cli/wire tool:raft-node,tool:paxos-node,tier:rest,each-protocol
	tag peers/a tool:kv,tier:peers
	tag long/b tool:kv,tier:long
	assert_equal "$(runs quick)" 'cli/kill.bats raft-node 1,cli/timing.bats raft-node 1'
	assert_equal "$(san=address runs quick)" 'cli/kill.bats paxos-node 1,cli/wire.bats paxos-node 1'
	assert_equal "$(runs rest)" 'cli/timing.bats paxos-node 1,cli/wire.bats raft-node 1'
	assert_equal "$(runs peers)" 'peers/a.bats'
	assert_equal "$(runs rest,peers)" 'cli/timing.bats paxos-node 1,cli/wire.bats raft-node 1,peers/a.bats'
	assert_equal "$(runs long)" "$(printf '%s,' cli/{kill,timing,wire}.bats\ {raft,paxos}-node)long/b.bats"
}

@test "sanitizers run a sanitized-long suite only in the long tier or for its tool" {
	fake_bats
	tag cli/zones tool:hashring,tier:quick,sanitized-long
	assert_equal "$(runs quick)" 'cli/options.bats 1,cli/zones.bats 1'
	assert_equal "$(san=address runs quick)" 'cli/options.bats 1'
	assert_equal "$(san=address runs long)" 'cli/options.bats,cli/zones.bats'
	assert_equal "$(san=address tool=hashring runs quick,rest)" 'cli/zones.bats 1'
}

@test "slow suites start first" {
	fake_bats
	tag cli/zones tool:hashring,tier:quick,slow
	assert_equal "$(runs quick)" 'cli/zones.bats 1,cli/options.bats 1'
}

@test "TOOL selects one tool's suites and units, and for a node its protocol" {
	fake_bats
	tag cli/keys tool:hashring,tier:quick
	tag cli/kill tool:raft-node,tool:paxos-node,tier:quick,each-protocol
	echo '/* tags=tool:hashring,tier:quick */' >tests/unit/a.c
	fake unit/a 'echo 1..1; echo "ok 1 - a ring"'
	tool=hashring check quick a b
	assert_success
	assert_equal "$(grep '^ok' <<<"$output")" $'ok 1 - ran cli/keys.bats 1\nok 1 - a ring'
	assert_equal "$(tool=paxos-node runs quick)" 'cli/kill.bats paxos-node 1'
	tool=hashing check quick a
	assert_failure 2
	assert_output 'check: no suite of quick has the tag tool:hashing. The tools are: base hashring kv paxos-node raft-node'
}

@test "a suite without a tool or a tier, or with an unknown tag, stops the run" {
	for tags in '' tool:kv tier:quick tool:kv,tier:fast tool:kv,tier:quick,unsanitised; do
		tag cli/new "$tags"
		check quick
		assert_failure 2
		assert_output --partial 'check: tests/cli/new.bats: the tags must name a tool and a tier'
	done
}

@test "a suite does not inherit ignored signals" {
	fake unit/a 'echo 1..1; [ -z "$(trap -p PIPE HUP)" ] && echo "ok 1 - none is ignored"'
	trap '' PIPE HUP
	check quick a
	assert_success
}

@test "a failed assertion is reported with its line and those of its callers" {
	tag peers/a tool:kv,tier:peers
	printf '%s\n' 'bats_load_library bats-support' 'bats_load_library bats-assert' 'same() {' 'assert_equal 1 2' 'true' '}' \
		'@test "differs" {' 'true' 'same' 'true' '}' >>tests/peers/a.bats
	check peers
	assert_failure 1
	assert_line --partial "\`same' in file tests/peers/a.bats, line 5,"
	assert_line --partial 'in test file tests/peers/a.bats, line 10)'
}
