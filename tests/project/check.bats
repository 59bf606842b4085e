#!/usr/bin/env bats
# tests/tools/check and tests/tools/suites: which suites each tier runs, and how results are reported.
# shellcheck disable=SC2016,SC2154 # the generated suites expand these; check.bash sets `log`
# bats file_tags=tool:project,tier:rest,unsanitized
# inputs: tests/tools/check tests/tools/suites tests/tools/runner tests/tools/terminal

load check

@test "a passing suite takes one line, and the count is the last line" {
	unit a 'echo 1..2; echo "ok 1 - one"; echo "ok 2 - two # skip no such disk"'
	suite kv/options tool:kv,tier:rest
	check
	assert_success
	assert_line --regexp '^ok   base/unit/a \(1 test, 1 skipped, [0-9.]+ s, CPU [0-9.]+ s\)$'
	assert_line --regexp '^ok   kv/options.bats \(1 test, '
	refute_line --regexp '^ok [0-9]'
	assert_equal "$(tail -n 3 <<<"$output")" $'# 1 skipped\n# reused 0 of 2 suites from the cache\n2 passed, 0 failed'
	assert_ran a kv/options
}

@test "V=1 shows the tests of a suite, also of a cached one" {
	passing_unit a
	for _ in fresh cached; do
		check V=1
		assert_line 'ok 1 - a'
	done
	assert_ran
}

@test "a suite is reported when it ends, while an earlier one still runs" {
	passing_unit a '' "until grep -q '^ok   base/unit/b ' '$PWD/../report'; do sleep 0.01; done"
	passing_unit b
	runner CHECK_TIMEOUT="$patience" rest >../report
	assert_equal "$(grep -o '^ok   [^ ]*' ../report)" $'ok   base/unit/b\nok   base/unit/a'
}

@test "on a terminal, each line has a count, and a status line names the running suites" {
	passing_unit a
	passing_unit b '' "until grep -q 'running b' '$PWD/../report'; do sleep 0.01; done"
	export -f runner
	CHECK_TIMEOUT=$patience "$top/tests/tools/terminal" "bash -c 'runner rest'" >../report
	grep -F '[1/2] ok   base/unit/a' ../report
	grep -F '[2/2] ok   base/unit/b' ../report
}

@test "each suite's first failure is repeated before the count" {
	unit a 'printf "%s\n" 1..3 "not ok 1 - one" "# expected 2" "ok 2 - two" "not ok 3 - three"; exit 1'
	check
	assert_failure 1
	assert_line --regexp '^FAIL base/unit/a \(2 failed, '
	assert_line 'not ok 3 - three'
	assert_equal "$(grep '^# failed' <<<"$output")" $'# failed: base/unit/a: not ok 1 - one\n# failed: base/unit/a: # expected 2'
	assert_equal "${lines[-1]}" '1 passed, 2 failed'
}

@test "ONLY selects suites by a regular expression" {
	for name in ab b c; do passing_unit $name; done
	check ONLY='/(b|c)$'
	assert_ran b c
	check ONLY=d
	assert_failure 2
	assert_output "check: no suite of rest matches ONLY='d'"
}

@test "a failed test, a crash and an incomplete plan fail, and are not retried" {
	unit a 'echo 1..2; echo "ok 1 - one"; echo "not ok 2 - two"; exit 1'
	unit b 'echo 1..2; echo "ok 1 - three"; kill -SEGV $$'
	unit c 'echo 1..1'
	unit d 'echo 1..1; echo "ok 1 - four"; exit 23'
	unit e 'echo "ok 1 - five"'
	check
	assert_failure 1
	assert_line 'not ok 2 - two'
	assert_line 'not ok - the suite ended with status 139 after 1 of 2 tests'
	assert_line 'not ok - the suite ended with status 0 after 0 of 1 tests'
	assert_line 'not ok - the suite ended with status 23 after 1 of 1 tests'
	assert_line 'not ok - the suite ended with status 0 after 1 of no tests'
	assert_equal "${lines[-1]}" '4 passed, 5 failed'
	assert_ran a b c d e
}

@test "the ten slowest suites are listed before the count" {
	for name in {a..k}; do passing_unit "$name"; done
	check
	assert_success
	assert_equal "${lines[-14]}" '# The slowest suites:'
	assert_regex "${lines[-4]}" '^# +[0-9]+ s, CPU +[0-9.]+ s  base/unit/[a-k]$'
	assert_regex "${lines[-3]}" ' in total$'
}

# runs TIERS: prints the bats suites that the tiers run, each with its variables.
runs() {
	SAN=${san:-} TOOL=${tool:-} tests/tools/suites "$1" | cut -f 2 | sed -n 's/^env \(.*\)bats .* tests.\([^ ]*\).bats $/\1\2/p' |
		sed 's/CHECK_QUICK=1/sample/; s/LC_ALL=POSIX //; s/NODE=//' | paste -sd ,
}

@test "each tier runs its own suites, and the tiers of CI together cover both protocols" {
	suite kv/a tool:kv,tier:peers
	suite long/b tool:kv,tier:long
	suite node/kill tool:raft-node,tool:paxos-node,tier:quick,each-protocol
	suite node/timing tool:raft-node,tool:paxos-node,tier:quick,each-protocol,unsanitized
	suite node/wire tool:raft-node,tool:paxos-node,tier:rest,each-protocol
	assert_equal "$(runs quick)" 'sample raft-node node/kill,sample raft-node node/timing'
	assert_equal "$(san=address runs quick)" 'sample paxos-node node/kill,sample paxos-node node/wire'
	assert_equal "$(runs rest)" 'sample paxos-node node/timing,sample raft-node node/wire'
	assert_equal "$(runs peers)" 'sample kv/a'
	assert_equal "$(runs rest,peers)" 'sample kv/a,sample paxos-node node/timing,sample raft-node node/wire'
	assert_equal "$(runs long)" "kv/a,long/b$(printf ',%s' {raft,paxos}-node\ node/kill {raft,paxos}-node\ node/timing {raft,paxos}-node\ node/wire)"
}

@test "sanitizers run a sanitized-long suite only in the long tier or for its tool" {
	suite hashring/zones tool:hashring,tier:quick,sanitized-long
	suite kv/options tool:kv,tier:quick
	assert_equal "$(runs quick)" 'sample hashring/zones,sample kv/options'
	assert_equal "$(san=address runs quick)" 'sample kv/options'
	assert_equal "$(san=address runs long)" 'hashring/zones,kv/options'
	assert_equal "$(san=address tool=hashring runs quick,rest)" 'sample hashring/zones'
}

@test "sanitizers defer a sanitized-long unit too" {
	passing_unit a
	passing_unit b
	sed -i 's/tier:[a-z]*/&,sanitized-long/' tests/base/unit/a.c
	assert_equal "$(tests/tools/suites quick,rest base/unit/{a,b} | grep -c ^base/unit/)" 2
	assert_equal "$(SAN=address tests/tools/suites quick,rest base/unit/{a,b} | grep -o '^base/unit/.')" base/unit/b
	assert_equal "$(SAN=address TOOL=base tests/tools/suites quick,rest base/unit/{a,b} | grep -c ^base/unit/)" 2
}

@test "only the long tier runs a test that has the tag long" {
	suite kv/options tool:kv,tier:rest
	printf '%s\n' '# bats test_tags=long' "@test 'search' { echo search >>'$log'; }" >>tests/kv/options.bats
	check
	assert_success
	assert_ran kv/options
	run -0 runner TOOL=kv long
	assert_ran kv/options kv/options search
}

@test "slow suites start first" {
	suite kv/options tool:kv,tier:quick
	suite kv/zones tool:kv,tier:quick,slow
	assert_equal "$(runs quick)" 'sample kv/zones,sample kv/options'
}

@test "TOOL selects one tool's suites and units, and for a node its protocol" {
	suite hashring/keys tool:hashring,tier:rest
	suite node/kill tool:raft-node,tool:paxos-node,tier:quick,each-protocol
	passing_unit a
	passing_unit b
	sed -i s/tool:base/tool:hashring/ tests/base/unit/a.c
	check TOOL=hashring
	assert_success
	assert_ran a hashring/keys
	assert_equal "$(tool=paxos-node runs quick)" 'sample paxos-node node/kill'
	check TOOL=hashing
	assert_failure 2
	assert_output 'check: no suite of rest has the tag tool:hashing. The tools are: base hashring paxos-node raft-node'
}

@test "a suite without a tool or a tier, or with an unknown tag, stops the run" {
	for tags in '' tool:kv tier:quick tool:kv,tier:fast tool:kv,tier:quick,unsanitised; do
		suite kv/new "$tags"
		run -2 tests/tools/suites quick
		assert_output --partial 'check: tests/kv/new.bats: the tags must name a tool and a tier'
	done
}

@test "a suite that only the sanitizer pass should run must be in that pass" {
	for tags in tier:peers tier:rest,unsanitized tier:rest,sanitized-long; do
		suite kv/new "tool:kv,$tags,sanitized-only"
		run -2 tests/tools/suites quick
		assert_output --partial 'check: tests/kv/new.bats: the tag sanitized-only is for '
	done
}

@test "an invalid setting is a usage error" {
	passing_unit a
	check CACHE=0
	assert_failure 2
	assert_output "check: CACHE must be yes or no, not '0'"
	check CHECK_JOBS=none
	assert_failure 2
	assert_output "check: CHECK_JOBS must be a positive number, not 'none'"
	check STRESS=yes
	assert_failure 2
	assert_output "check: STRESS must be a positive number, not 'yes'"
	check ONLY='('
	assert_failure 2
	assert_output --partial "check: ONLY must be a regular expression, not '('"
}

@test "a suite does not inherit ignored signals" {
	unit a 'echo 1..1; [ -z "$(trap -p PIPE HUP)" ] && echo "ok 1 - none is ignored"'
	trap '' PIPE HUP
	check
	assert_success
}

@test "a process that a suite leaves behind is killed, also in another session" {
	passing_unit a '' "sleep 1000 & echo \$! >'$PWD/../pid'
		setsid sh -c 'echo \$\$ >>\"$PWD/../pid\"; exec sleep 1000' &
		until [ \$(wc -l <'$PWD/../pid') = 2 ]; do sleep 0.01; done"
	check
	assert_success
	eventually eval '! ps -o stat= -p "$(paste -sd , ../pid)" | grep -qv Z'
}

@test "a failed assertion is reported with its line and those of its callers" {
	printf '%s\n' '# bats file_tags=tool:kv,tier:rest' '# inputs:' 'bats_load_library bats-support' 'bats_load_library bats-assert' \
		'same() {' 'assert_equal 1 2' 'true' '}' '@test "differs" {' 'true' 'same' 'true' '}' >tests/kv/a.bats
	check
	assert_failure 1
	assert_line --partial "\`same' in file tests/kv/a.bats, line 6,"
	assert_line --partial 'in test file tests/kv/a.bats, line 11)'
}

@test "the second protocol of a long or second-long suite stays out of the other tiers" {
	suite kv/a tool:raft-node,tool:paxos-node,tier:rest,each-protocol,unsanitized,second-long
	suite long/b tool:raft-node,tool:paxos-node,tier:long,each-protocol,unsanitized
	assert_equal "$(runs quick,rest,peers)" 'sample raft-node kv/a'
	assert_equal "$(runs long)" 'raft-node kv/a,paxos-node kv/a,raft-node long/b,paxos-node long/b'
}

@test "bats-support gives a suite UTF-8, although bats starts in the POSIX locale" {
	suite kv/text tool:kv,tier:rest '' 'text=é; [ "${#text} $(printf é | wc -m)" = "1 1" ]'
	echo 'bats_load_library bats-support' >>tests/kv/text.bats
	check
	assert_success
	assert_ran kv/text
}

@test "a locale that setup_file exports reaches the tests" {
	suite kv/bytes tool:kv,tier:rest '' '[ "$(printf é | wc -m)" = 2 ]'
	printf '%s\n' 'bats_load_library bats-support' 'setup_file() { export LC_ALL=C; }' >>tests/kv/bytes.bats
	check
	assert_success
	assert_ran kv/bytes
}

@test "a failure in setup_file is reported with its command" {
	suite kv/start tool:kv,tier:rest
	printf '%s\n' 'bats_load_library bats-support' 'setup_file() {' 'test -e absent' '}' >>tests/kv/start.bats
	check
	assert_failure 1
	assert_line "#   \`test -e absent' failed"
}
