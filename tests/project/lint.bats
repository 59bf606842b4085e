#!/usr/bin/env bats
# tests/tools/lint, on a small tree and with linters that find the word "bad": which files it takes, and what it says of them.
# bats file_tags=tool:project,tier:peers
# inputs: .gitignore tests/tools/lint tests/tools/lint-files tests/tools/negations tests/tools/sleeps

# shellcheck disable=SC2016 # make and the fake linters expand their dollars
bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	top=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	cd "$BATS_TEST_TMPDIR" || return
	mkdir -p bin lib tests/tools
	printf 'lint-deps:\nbuild/lint/flags:\n\tmkdir -p build/lint; echo clang -I. \\"-DTOP=\\$$PWD\\" >$@\n' >Makefile
	for tool in clang-tidy-22 flake8 mypy shellcheck; do
		cat >bin/$tool <<-'.'
		#!/bin/bash
		for file; do
			[ ! -f "$file" ] || ! grep -Hn bad "$file" | sed 's/bad/ error: &/' | grep . || exit 1
		done
		.
	done
	chmod +x bin/*
	PATH=$PWD/bin:$PATH
	export XDG_CACHE_HOME=$PWD/.git/cache
	touch .clang-tidy
	echo bad >lib/old.c
	seq 20 | sed 's/$/ bad/' >lib/moved.c
	cp "$top"/tests/tools/{lint-files,negations,sleeps} tests/tools/
	echo true >tests/old.bats
	git init -q .
	commit
	sed -E "s/^(since|follow)=.*/\1=$(git rev-parse HEAD)/" "$top/tests/tools/lint" >tests/tools/lint
	chmod +x tests/tools/lint
	echo /tests/tools/lint >.git/info/exclude
}

commit() {
	git add .
	git -c user.name=x -c user.email=x@localhost commit -q -m change
}

@test "new files are taken, committed or not, each by its kind; the files from before are not" {
	echo '#include "lib/new.h"' >lib/new.c
	echo fine >lib/new.h
	printf '#!/usr/bin/env python3\nbad\n' >tests/script
	printf '#!/bin/sh\nbad\n' >'two words'
	echo bad >notes.txt
	git add lib/new.c
	run tests/tools/lint
	assert_failure 1
	assert_line 'tests/script:2: error: bad'
	assert_line 'not ok - tests/script'
	assert_line 'two words:2: error: bad'
	refute_line --partial old.c
	refute_line --partial notes.txt
	assert_equal "${lines[-1]}" 'files: 2 passed, 2 failed'
	run tests/tools/lint lib/old.c
	assert_failure 1
	assert_line 'lib/old.c:1: error: bad'
	assert_equal "${lines[-1]}" 'files: 0 passed, 1 failed'
}

@test "a header is checked where it is included; one that nobody includes is a finding" {
	echo fine >lib/new.h
	run tests/tools/lint
	assert_failure 1
	assert_line 'lib/new.h:1:1: no file includes it'
	echo '#include "lib/new.h"' >lib/between.h
	# What is wrong with the file that includes it is not its own.
	printf '#include "lib/between.h"\nbad\n' >lib/old.c
	run tests/tools/lint
	assert_success
	refute_line --partial old.c
	assert_equal "${lines[-1]}" 'files: 2 passed, 0 failed'
}

@test "a file that was moved and edited is no new one; what was split off from it is" {
	mkdir lib/part
	git mv lib/moved.c lib/part/moved.c
	sed -n '16,$p' lib/part/moved.c >lib/part/split.c
	sed -i '16,$d; 1s/.*/edited/' lib/part/moved.c
	git add .
	run tests/tools/lint
	assert_failure 1
	refute_line --partial moved.c
	assert_line 'not ok - lib/part/split.c'
	assert_equal "${lines[-1]}" 'files: 0 passed, 1 failed'
}

@test "a file keeps its age when one commit rewrites it and another moves it" {
	seq 100 130 | sed 's/$/ bad/' >lib/moved.c
	echo 'new and bad' >lib/new.c
	echo 'bad and deleted' >lib/deleted.c
	commit
	mkdir lib/part
	git mv lib/moved.c lib/new.c lib/part/
	git rm -q lib/deleted.c
	commit
	run -1 tests/tools/lint
	assert_line 'not ok - lib/part/new.c'
	assert_equal "${lines[-1]}" 'files: 0 passed, 1 failed'
}

@test "a file whose rename git cannot detect is old if the linter lists it" {
	mkdir -p lib/node/raft
	echo bad | tee lib/node/raft/driver.c >lib/node/raft/other.c
	commit
	git mv lib/node/raft lib/raft
	run -1 tests/tools/lint
	assert_line 'not ok - lib/raft/other.c'
	assert_equal "${lines[-1]}" 'files: 0 passed, 1 failed'
}

@test "a pass is cached until the file, a header or the configuration changes; a failure is not cached" {
	sed -i '1a echo >>.git/runs' bin/clang-tidy-22
	echo '#include "lib/new.h"' >lib/new.c
	echo '#include "sibling.h"' >lib/new.h
	printf '#ifdef __clang__\n#  include <library.h>\n#endif\n' >lib/sibling.h
	mkdir system
	echo '#include <library.h>' >system/library.h
	export C_INCLUDE_PATH=$PWD/system
	runs=0
	for changed in lib/new.c lib/new.h lib/sibling.h system/library.h .clang-tidy; do
		echo >>"$changed"
		tests/tools/lint lib/new.c
		tests/tools/lint lib/new.c
		assert_equal "$(wc -l <.git/runs)" $((++runs))
	done
	echo bad >>lib/new.c
	run -1 tests/tools/lint lib/new.c
	run -1 tests/tools/lint lib/new.c
}

@test "no file passes if its headers cannot be located" {
	echo fine >lib/new.c
	sed -i 's/clang -I/clang --no-such-option -I/' Makefile
	run -1 tests/tools/lint lib/new.c
	assert_line --partial 'lint-files: clang cannot list the directories of the headers: '
}

@test "a clone in another directory reuses the passes" {
	sed -i '1a echo >>"$XDG_CACHE_HOME/../runs"' bin/clang-tidy-22
	echo fine >lib/new.c
	tests/tools/lint lib/new.c
	mkdir clone
	cp -r .clang-tidy Makefile lib tests clone
	clone/tests/tools/lint lib/new.c
	assert_equal "$(wc -l <.git/runs)" 1
}

@test "a finding in a batch fails only its own file, and only that file is checked again" {
	sed -i '1a echo >>.git/runs' bin/clang-tidy-22
	echo fine | tee lib/{a,b,c}.c
	tests/tools/lint lib/{a,b,c}.c
	assert_equal "$(wc -l <.git/runs)" 1
	echo also fine | tee lib/{a,c}.c
	echo bad >lib/b.c
	run -1 tests/tools/lint lib/{a,b,c}.c
	assert_line 'lib/b.c:1: error: bad'
	assert_equal "${lines[-1]}" 'files: 2 passed, 1 failed'
	rm .git/runs
	run -1 tests/tools/lint lib/{a,b,c}.c
	assert_equal "$(wc -l <.git/runs)" 1
}

@test "a file that does not exist and a linter that crashes are failures" {
	run -1 tests/tools/lint lib/missing.c missing
	assert_equal "${lines[-1]}" 'files: 0 passed, 2 failed'
	echo fine | tee lib/{a,b}.c
	sed -i '1a kill -SEGV $$' bin/clang-tidy-22
	run -1 tests/tools/lint lib/{a,b}.c
	assert_line 'lib/a.c:1:1: clang-tidy-22 failed'
	assert_equal "${lines[-1]}" 'files: 0 passed, 2 failed'
}

@test "ESLint checks all JavaScript in one run with the project's rules, and installed packages are not linted" {
	cp "$top/.gitignore" .
	mkdir -p tests/node_modules/.bin
	sed '1a echo "$*" >>.git/runs' bin/flake8 >tests/node_modules/.bin/eslint
	chmod +x tests/node_modules/.bin/eslint
	echo bad >tests/node_modules/index.js
	echo fine | tee lib/a.js tests/{b.cjs,c.mjs}
	run -0 tests/tools/lint
	assert_equal "${lines[-1]}" 'files: 3 passed, 0 failed'
	assert_equal "$(cat .git/runs)" '--config tests/eslint.config.mjs --max-warnings 0 lib/a.js tests/b.cjs tests/c.mjs'
	echo bad >tests/b.cjs
	run -1 tests/tools/lint
	assert_line 'not ok - tests/b.cjs'
	assert_equal "${lines[-1]}" 'files: 2 passed, 1 failed'
}

@test "a negation without effect is refused in old and new bats files" {
	printf '%s\n' '! true' true | tee tests/old.bats >tests/new.bats
	run -1 tests/tools/lint
	assert_line --regexp '^tests/old.bats:1:1: '
	assert_line --regexp '^tests/new.bats:1:1: '
	assert_equal "${lines[-1]}" 'files: 0 passed, 2 failed'
}

@test "a bare sleep is refused in new bats and bash files under tests, and nowhere else" {
	echo 'sleep 1' | tee tests/{old.bats,new.bats,new.bash} >lib/new.bash
	echo 'sleep 1 # sleep: a reason' >tests/justified.bats
	run -1 tests/tools/lint
	assert_line --regexp '^tests/new.bats:1:1: bare '
	assert_line --regexp '^tests/new.bash:1:1: bare '
	assert_equal "${lines[-1]}" 'files: 2 passed, 2 failed'
}

@test "no new files at all are a failure, and so is a history that does not reach back" {
	run tests/tools/lint
	assert_failure
	assert_equal "${lines[-1]}" 'files: 0 passed, 0 failed'
	sed -i 's/^since=.*/since=1234567/' tests/tools/lint
	run tests/tools/lint
	assert_failure
	assert_line --partial "The history here lacks 1234567"
}
