#!/usr/bin/env bats
# The commands of the tutorials in man/guide print what the tutorials show, and draw the diagrams that the tutorials include.
#
# After a change to spacetime, this command replaces the pictures in man/guide with those that the tutorials now draw:
#
#     REDRAW=. bats -f 'every command' tests/project/guide.bats
#
# REDRAW is a regular expression that selects the guides by name, such as 'consensus|store'.
# bats file_tags=tool:project,tier:rest,unsanitized
# inputs: faultline hashring kv lincheck netfault paxos-node raft-node simtime spacetime build/share/faultline/examples/pipes-*
# inputs: man/guide tests/tools/man-examples lib/core/raft/rules lib/core/paxos/rules lib/core/paxos/registers

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load guide

setup() {
	top=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	FAULTLINE_BIN=$(cd "${FAULTLINE_BIN:-$top/build/bin}" && pwd)
	cd "$BATS_TEST_TMPDIR" || return
}

# redraw GUIDE: follows a copy of the guide that saves each picture instead of comparing it.  Skips a guide without pictures.
redraw() {
	local fence='```'
	sed -E "s|^!\[.*\]\((.*)\)$|${fence}console\n$ cp \1 '${1%/*}'\n$fence|" "$1" >redraw.md
	cmp -s "$1" redraw.md || follow "$PWD/redraw.md"
}

@test "every command of every guide prints what the guide shows" {
	for guide in "$top"/man/guide/*.md; do
		# These guides need Redis, so tests/netfault/recipes-redis.bats and guide-clients.bats run them.
		[[ $guide != */real-servers.md && $guide != */clients.md ]] || continue
		if [ -n "${REDRAW-}" ]; then
			[[ ! ${guide##*/} =~ $REDRAW ]] || redraw "$guide"
			continue
		fi
		run follow "$guide"
		assert_success
		assert_output "${guide##*/}.page: $(($(grep -c '^\$ \|^!\[' "$guide") + 1)) examples"
	done
}

@test "every link from a guide to lib/core names a function that the file defines" {
	run -0 grep -ohE '\[[^][]*\]\(\.\./\.\./lib/core/[^)]*\)' "$top"/man/guide/*.md
	for link in "${lines[@]}"; do
		read -r name file <<<"${link//[][\`()]/ }"
		grep -qE "^[a-z].*[ *]$name\([^;]*$" "$top/man/guide/$file" || fail "$file does not define $name"
	done
}

# write_guide LINE...: a guide with one block, whose first line is line 3.
write_guide() {
	printf '%s\n' '# Title' '```console' "$@" '```' >guide.md
}

@test "a guide passes with backslashes, dots and empty lines in its output" {
	write_guide "\$ printf '%s\\n' \\" ".a '' 'b\\c'" .a '' 'b\c'
	run -0 follow "$PWD/guide.md"
	assert_output 'guide.md.page: 2 examples'
}

@test "a guide with wrong output fails and names the line" {
	write_guide '$ true' '$ echo right' wrong
	run -1 follow "$PWD/guide.md"
	assert_line 'guide.md.page:4: $ echo right'
}

@test "a guide fails if it leaves a file, a temporary directory or a job" {
	for command in 'touch file' 'mktemp -d >/dev/null' 'sleep 600 &'; do
		rm -rf tmp
		write_guide "\$ $command"
		run -1 follow "$PWD/guide.md"
		assert_line --partial '$ jobs -r'
	done
}

@test "a guide fails if its diagram is outdated or a command is outside a console block" {
	echo old >a.svg
	write_guide '$ echo new >a.svg'
	printf '%s\n' '![A diagram](a.svg)' '    $ true' >>guide.md
	run -1 follow "$PWD/guide.md"
	assert_line --regexp '^guide.md.page:5: \$ cmp a.svg '
	assert_line 'guide.md.page:6: $ echo a command outside of a console block'
}

@test "redrawing replaces an outdated diagram" {
	echo old >a.svg
	write_guide '$ echo new >a.svg'
	printf '%s\n' '![A diagram (new)](a.svg)' '```console' '$ rm a.svg' '```' >>guide.md
	redraw "$PWD/guide.md"
	assert_equal "$(cat a.svg)" new
}
