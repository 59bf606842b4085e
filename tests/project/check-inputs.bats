#!/usr/bin/env bats
# tests/tools/check runs each suite with its declared inputs alone, and fails a suite that uses any other.
# shellcheck disable=SC2016,SC2154 # the generated suites expand these; check.bash sets `log`
# bats file_tags=tool:project,tier:rest,unsanitized
# inputs: tests/tools/check tests/tools/suites tests/tools/runner

load check

# assert_undeclared SUITE PATH
assert_undeclared() {
	assert_line "# failed: $1: not ok - the suite used inputs that it does not declare: $2"
}

@test "a suite sees its programs, files, directories, patterns and helpers" {
	script build/bin/kv 'echo from kv'
	mkdir -p man/man1 tests/fixtures/data
	touch man/man1/kv.1 tests/fixtures/{data/one,a.txt,b.txt} tests/kv/own.bash tests/lib/shared.bash
	suite kv/a tool:kv,tier:rest 'kv man/man1/kv.1 tests/fixtures/data tests/fixtures/*.txt' \
		'load own; load ../lib/shared; [ "$(kv)" = "from kv" ]; cat man/man1/kv.1 tests/fixtures/{data/one,a.txt,b.txt}'
	check
	assert_success
}

@test "a suite that reads an undeclared file fails" {
	echo data >tests/fixtures/data
	suite kv/a tool:kv,tier:rest '' 'cat "$BATS_TEST_DIRNAME/../fixtures/data"'
	check
	assert_failure 1
	assert_line 'not ok 1 kv/a'
}

@test "an undeclared file fails a suite that would skip, expect an error or loop over nothing" {
	mkdir -p man/man1
	touch man/man1/page tests/fixtures/{declared,data}
	suite kv/skips tool:kv,tier:rest tests/fixtures/declared '[ -e tests/fixtures/data ] || skip'
	passing_unit greps tests/fixtures/declared 'grep -r wrong tests/fixtures'
	passing_unit finds '' 'find man -type f'
	passing_unit loops '' 'for page in man/man1/*; do :; done'
	check
	assert_failure 1
	assert_undeclared kv/skips.bats tests/fixtures/data
	assert_undeclared base/unit/greps tests/fixtures/
	assert_undeclared base/unit/finds man/
	assert_undeclared base/unit/loops man/man1
}

@test "a scan of the whole file system does not fail a suite" {
	touch tests/fixtures/data
	passing_unit scanned '' 'find ..'
	check
	assert_success
}

@test "npm's files are neither inputs nor traps, so Node.js may look for them" {
	mkdir tests/node_modules
	touch tests/package.json tests/node_modules/index.js
	suite kv/a tool:kv,tier:rest '' '[ ! -e tests/package.json ]; [ ! -e tests/node_modules ]'
	suite kv/b tool:kv,tier:rest tests '[ ! -e tests/node_modules ]'
	check
	assert_success
}

@test "a Python script does not need the other files of its directory" {
	echo 'import json' | tee tests/fixtures/{node,other}.py
	suite kv/a tool:kv,tier:rest tests/fixtures/node.py 'python3 tests/fixtures/node.py'
	check
	assert_success
}

@test "without access times, the runner warns and does not use the cache" {
	mkdir ../noatime
	chattr +A ../noatime || skip 'the file system has no attribute for that'
	passing_unit a
	check
	check TMPDIR="$PWD/../noatime"
	assert_line --partial "records no access times"
	assert_success
	assert_ran a
}

@test "an undeclared program fails the suite, and its installed copy does not run" {
	script build/bin/simtime true
	script ../installed/simtime "echo installed >>'$log'"
	passing_unit a '' 'command -v simtime && simtime'
	check PATH="$PWD/../installed:$PATH"
	assert_failure 1
	assert_undeclared base/unit/a build/bin/simtime
	assert_ran a
}

@test "a suite may list the programs and test their modes without declaring them" {
	script build/bin/hashring true
	suite kv/a tool:kv,tier:rest '' 'ls build/bin; [ -x build/bin/hashring ]'
	check
	assert_success
}

@test "an input that matches nothing fails the suite" {
	passing_unit a 'simtime tests/fixtures/*.txt ../log /etc/passwd'
	check
	assert_failure 1
	assert_line 'not ok - no file or program matches these inputs: simtime tests/fixtures/*.txt ../log /etc/passwd'
	assert_ran
}

@test "a bats suite without a line of inputs stops the run" {
	suite kv/a tool:kv,tier:rest
	sed -i /inputs:/d tests/kv/a.bats
	check
	assert_failure 2
	assert_output --partial "check: tests/kv/a.bats: a line '# inputs:' must name the programs and files"
}

@test "the word \$NODE is the program of the protocol under test" {
	script build/bin/raft-node true
	script build/bin/paxos-node true
	suite node/a tool:paxos-node,tool:raft-node,tier:rest,each-protocol '$NODE' '"$NODE"; raft-node || true'
	check
	assert_undeclared 'node/a.bats paxos-node' build/bin/raft-node
}

@test "a fixture's source brings its program, without sanitizers if that is up to date" {
	touch -d '1 hour ago' tests/fixtures/echo.c
	script build/tests/fixtures/echo "echo plain >>'$log'"
	script build/san/tests/fixtures/echo "echo sanitized >>'$log'"
	suite kv/a tool:kv,tier:rest tests/fixtures/echo.c '"$BUILD/tests/fixtures/echo"'
	mkdir build/san/bin
	check BUILD=build/san
	assert_ran kv/a plain
	touch -d '2 hours ago' build/tests/fixtures/echo
	check BUILD=build/san
	assert_ran kv/a sanitized
}

@test "a suite that writes to an input fails, and the project's file is unchanged" {
	echo data >tests/fixtures/data
	touch -d '1 hour ago' tests/fixtures/{data,mode}
	passing_unit a tests/fixtures 'echo more >>tests/fixtures/data; chmod +x tests/fixtures/mode'
	check
	assert_failure 1
	assert_line 'not ok - this or another suite has modified these inputs: tests/fixtures/data tests/fixtures/mode'
	assert_equal "$(cat tests/fixtures/data)" data
}

@test "a suite does not inherit the caller's variables" {
	passing_unit a '' "echo \"server:\${FAULTLINE_SERVER:-}\" >>'$log'"
	check FAULTLINE_SERVER=unix:mine
	assert_ran a server:
}

@test "the evidence in build/failures outlives the tree, and messages name its real path" {
	unit a 'echo 1..1; echo plan >build/failures/plan; echo "not ok 1 - see $PWD/build/failures/plan"'
	mkdir ../tmp
	check TMPDIR="$PWD/../tmp"
	assert_line "not ok 1 - see $(pwd -P)/build/failures/plan"
	assert [ -s build/failures/plan ]
	assert_equal "$(ls ../tmp)" ''
}
