#!/usr/bin/env bats
# tests/tools/check reuses a pass only while the suite's inputs are the same, and also runs a suspect suite under stress.
# shellcheck disable=SC2016,SC2154 # the generated suites expand these; check.bash sets `log` and `passes`
# bats file_tags=tool:project,tier:rest,unsanitized
# inputs: tests/tools/check tests/tools/suites tests/tools/runner

load check

# unsteady_unit NAME: creates a unit that fails in each run whose number is a line of ../fails.
unsteady_unit() {
	unit "$1" "echo 1..1; grep -qx \$(grep -c $1 '$log') '$PWD/../fails' && printf 'not '; echo 'ok 1 - $1'"
}

@test "a pass is reused and counted, also in a copy of the project with other times" {
	passing_unit a
	check
	assert_ran a
	cp -r . '../other place'
	cd '../other place'
	check
	assert_success
	assert_ran
	assert_line 'ok   base/unit/a (1 test, cached)'
	assert_equal "$(tail -n 2 <<<"$output")" $'# reused 1 of 1 suite from the cache\n1 passed, 0 failed'
}

@test "a changed program, helper, fixture or page reruns exactly its dependents" {
	script build/bin/kv true
	mkdir man
	touch man/{kv,hashring}.1 tests/fixtures/data tests/kv/own.bash
	suite kv/client tool:kv,tier:rest kv
	passing_unit fixtures tests/fixtures
	passing_unit page man/kv.1
	check
	for change in build/bin/kv:kv/client tests/kv/own.bash:kv/client tests/lib/new.bash:kv/client tests/fixtures/data:fixtures \
		tests/fixtures/new:fixtures man/kv.1:page man/hashring.1: build/tests/base/unit/page:page; do
		echo '# changed' >>"${change%:*}"
		check
		assert_ran "${change#*:}"
	done
	chmod +x tests/fixtures/data
	check
	assert_ran fixtures
}

@test "another runner, setting or jq reruns every suite" {
	passing_unit a
	check
	check SAN=address
	assert_ran a
	script ../other/jq true
	check PATH="$PWD/../other:$PATH"
	assert_ran a
	echo '# changed' >>tests/tools/runner/tree.py
	check
	assert_ran a
}

# install_package NAME VERSION [DEPENDS [PROVIDES]]: adds a package to those that dpkg-query lists.
install_package() {
	printf 'installed\t%s\t%s\t%s\tno\t%s\t\t%s\n' "$1" "$1" "$2" "${4:-}" "${3:-}" >"../packages/$1"
}

with_packages() {
	mkdir ../packages
	script ../other/dpkg-query "cat '$PWD'/../packages/*"
	PATH=$PWD/../other:$PATH
	printf 'list-packages:\n\t@echo bats gdb\n' >Makefile
	install_package bats 1 'shell (>= 4) | other:any, libc'
	install_package bash 1 libtinfo shell
	install_package libtinfo 1 bash
}

@test "only the packages that the tests use, and their dependencies, void a pass" {
	with_packages
	passing_unit a
	check
	install_package cowsay 1 bats
	check
	assert_ran
	install_package libtinfo 2 bash
	check
	assert_ran a
	install_package gdb 1
	check
	assert_ran a
}

@test "a pass with a skipped test is not reused after any package or program is installed" {
	with_packages
	passing_unit whole
	unit skips 'echo 1..1; echo "ok 1 - one # skip cowsay is missing"'
	check
	check
	assert_ran
	install_package cowsay 1
	check
	assert_ran skips
	script ../other/cowthink true
	check
	assert_ran skips
}

@test "debug information and the build id do not count, and code does" {
	passing_unit a tool
	echo 'int main(void) { return 0; }' >tool.c
	${CC:-cc} -g -Wl,--build-id=0x1111111111111111 -o build/bin/tool tool.c
	check
	sed -i '1i /* a comment */' tool.c
	${CC:-cc} -g1 -Wl,--build-id=0x2222222222222222 -o build/bin/tool tool.c
	check
	assert_ran
	sed -i 's/return 0/return 1/' tool.c
	${CC:-cc} -g -Wl,--build-id=0x1111111111111111 -o build/bin/tool tool.c
	check
	assert_ran a
}

@test "an input that is a link counts with its target's contents" {
	echo old >../target
	ln -s "$PWD/../target" tests/fixtures/link
	passing_unit a tests/fixtures
	check
	echo new >../target
	check
	assert_ran a
}

@test "an edit during the run does not get the pass of the earlier contents" {
	echo old >tests/fixtures/data
	passing_unit a tests/fixtures/data "echo new >'$PWD/tests/fixtures/data'; cat tests/fixtures/data >>'$log'"
	check
	assert_ran a old
	check
	assert_ran a new
}

@test "CACHE=no and the long tier run every suite once, and store no pass" {
	passing_unit a
	check CACHE=no
	check
	assert_ran a
	passing_unit new
	check CACHE=no
	assert_ran a new
	assert_line '# reused 0 of 2 suites from the cache'
	: >"$log"
	run runner TOOL=base long
	assert_ran a new
}

@test "a failure is not reused; the suite then has to pass twice more under stress, and is reported as flaky" {
	unsteady_unit a
	echo 1 >../fails
	for _ in first second; do
		check
		assert_failure 1
		assert_ran a
	done
	echo 3 >../fails
	check
	assert_failure 1
	assert_ran a a a
	: >../fails
	check
	assert_success
	assert_ran a a a
	assert_line '# flaky: base/unit/a failed before with the same inputs'
	assert_equal "${lines[-1]}" '1 passed, 0 failed'
	check
	assert_ran
}

# bats test_tags=long
@test "a failure under CACHE=no revokes the stored pass" {
	unsteady_unit a
	: >../fails
	check
	echo 1 >../fails
	check CACHE=no
	: >../fails
	check
	assert_ran a a a
}

@test "a new or edited suite must pass twice more under stress, and a changed input or tag asks for one pass" {
	touch tests/fixtures/data
	passing_unit old tests/fixtures/data
	check
	unsteady_unit new
	echo 2 >../fails
	check
	assert_failure 1
	assert_ran new new
	: >../fails
	echo '/* edited */' | tee -a tests/base/unit/old.c >>tests/base/unit/new.c
	echo '# edited' | tee -a build/tests/base/unit/old >>build/tests/base/unit/new
	check
	assert_ran new new new old old old
	assert_line --regexp '^ok   base/unit/old .*under stress: new or edited\)$'
	echo changed >tests/fixtures/data
	sed -i s/tier:rest/tier:rest,slow/ tests/base/unit/old.c
	check
	assert_ran old
}

# bats test_tags=long
@test "a new suite passes under stress once with each protocol, also in separate runs" {
	passing_unit old tests/fixtures/data
	touch tests/fixtures/data
	check
	suite kv/new tool:raft-node,tool:paxos-node,tier:rest,each-protocol tests/fixtures/data
	check TOOL=raft-node
	assert_ran kv/new kv/new kv/new
	check TOOL=paxos-node
	assert_ran kv/new kv/new kv/new
	echo changed >tests/fixtures/data
	check TOOL=paxos-node
	assert_ran kv/new
}

# bats test_tags=long
@test "a first run of some suites does not make the others suspect" {
	passing_unit a
	suite kv/b tool:kv,tier:rest
	check TOOL=base
	check
	assert_ran kv/b
}

# bats test_tags=long
@test "entries expire after 14 days" {
	passing_unit a
	check
	touch -d '13 days ago' "$passes"/*
	check
	assert_ran
	touch -d '15 days ago' "$passes"/*
	check
	assert_ran a
}

@test "a damaged or unusable cache only costs time" {
	passing_unit a
	check
	for damage in 's/ok 1 - a/ok 1 - b/' 's/.\{9\}$//' 's/o/\xff/' d; do
		sed -i "$damage" "$passes"/*.passed
		check
		assert_success
		assert_ran a
	done
	rm -r ../cache
	touch ../cache
	check
	assert_success
	assert_ran a
}

@test "an interrupted run stops its suites, keeps the results so far, and resumes" {
	local hang="[ -e '$PWD/../resumed' ] || { echo \$\$ >>'$PWD/../pids'; exec sleep 1000; }"
	passing_unit passed
	passing_unit hung '' "$hang"
	passing_unit failed '' "[ -e '$PWD/../resumed' ] || echo 'not ok 1'; $hang"
	mkdir ../tmp
	touch ../pids
	runner TMPDIR="$PWD/../tmp" rest >../report 3>&- &
	eventually grep -q '^ok   base/unit/passed' ../report
	eventually awk 'END { exit NR < 2 }' ../pids
	# A suite's parent is timeout(1), whose parent is the runner.
	kill -TERM $(($(ps -o ppid= -p $(($(ps -o ppid= -p "$(head -n 1 ../pids)"))))))
	wait $! || assert_equal $? 143
	run -1 ps -p "$(paste -sd , ../pids)"
	assert_equal "$(ls ../tmp)" ''
	touch ../resumed
	check
	assert_ran failed failed failed hung
}
