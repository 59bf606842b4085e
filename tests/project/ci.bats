#!/usr/bin/env bats
# .ci/run, with scripts in place of make, clang and the linters: what it counts, and which files clang checks.
# bats file_tags=tool:project,tier:peers
# inputs: .ci/run

# shellcheck disable=SC2016,SC2154 # the scripts expand these; ../lib/setup sets `top`
load ../lib/setup

# script FILE COMMAND...
script() {
	printf '%s\n' '#!/bin/bash' "${@:2}" >"$1"
	chmod +x "$1"
}

setup() {
	common_setup
	mkdir -p bin project/{.ci,build/clang,cmd,lib,tests/{kv,tools}}
	PATH=$PWD/bin:$PATH
	script bin/make '[ "$1" != check ] || echo "3 passed, 0 failed"'
	script bin/git
	script bin/jq
	script bin/clang-22 'printf "%s\n" "$@" | grep "\.[ch]$" >>checked' '[ ! -e warning ]'
	cd project || return
	cp "$top/.ci/run" .ci/
	echo clang-22 -Wall >build/clang/flags
	touch lib/{old,new}.{c,h} tests/kv/kv.bats
	script tests/tools/lint 'printf "ok - %s\n" lib/new.{c,h}' 'echo "files: 2 passed, 0 failed"'
}

@test "the count has the tests of both passes, and no linted file" {
	run -0 .ci/run
	assert_equal "${lines[-1]}" '6 passed, 0 failed'
}

@test "clang checks the files that the linters have not passed, or all files without the history" {
	run -0 .ci/run
	assert_equal "$(sort checked | paste -sd ' ')" 'lib/old.c lib/old.h'
	rm checked
	script ../bin/git '[ "$1" != cat-file ]'
	run -0 .ci/run
	assert_equal "$(sort checked | paste -sd ' ')" 'lib/new.c lib/new.h lib/old.c lib/old.h'
}

@test "a finding of the linters and a warning of clang each count as a failure" {
	script tests/tools/lint 'echo "files: 1 passed, 1 failed"' 'exit 1'
	run -1 .ci/run
	assert_line --partial 'linters: FAILED'
	assert_equal "${lines[-1]}" '6 passed, 1 failed'
	touch warning
	run -1 .ci/run
	assert_line --partial "clang's warnings: FAILED"
	assert_equal "${lines[-1]}" '6 passed, 2 failed'
}
