#!/usr/bin/env bats
# The commands of the tutorials in man/guide print what the tutorials show, and draw the diagrams that the tutorials include.
#
# After a change to spacetime, this command replaces the pictures in man/guide with those that the tutorials now draw:
#
#     REDRAW=. bats -f 'every command' tests/project/guide.bats
#
# REDRAW is a regular expression that selects the guides by name, such as 'consensus|store'.
# bats file_tags=tool:project,tier:rest,unsanitized
# inputs: faultline hashring kv lincheck netfault paxos-node raft-node simtime spacetime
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

# commands_work NAME
commands_work() {
	local guide=$top/man/guide/$1.md
	if [ -n "${REDRAW-}" ]; then
		[[ ! $1.md =~ $REDRAW ]] || redraw "$guide"
		return
	fi
	run follow "$guide"
	assert_success
	assert_output "$1.md.page: $(($(grep -c '^\$ \|^!\[' "$guide") + 1)) examples"
}

@test "every command of consensus.md prints what the guide shows" {
	commands_work consensus
}

@test "every command of crash-safety.md prints what the guide shows" {
	commands_work crash-safety
}

@test "every command of hashing.md prints what the guide shows" {
	commands_work hashing
}

# bats test_tags=long
@test "every command of own-server.md prints what the guide shows" {
	commands_work own-server
}

@test "every command of pipes.md prints what the guide shows" {
	commands_work pipes
}

@test "every command of store.md prints what the guide shows" {
	commands_work store
}

# bats test_tags=long
@test "every command of testing.md prints what the guide shows" {
	commands_work testing
}

@test "the commands of testing.md, except its searches, print what the guide shows" {
	cp "$top"/man/guide/testing*.svg .
	sed -e '/^## Search for a failure$/,/^## /s/.*//' -e '/^## Keep the failure as a test$/,/^## /s/.*//' \
		-e '/^\$ .* --duplicate 5% /,/^10 seeds, none fails$/d' "$top/man/guide/testing.md" >testing.md
	run -0 follow "$PWD/testing.md"
	assert_output "testing.md.page: $(($(grep -c '^\$ \|^!\[' testing.md) + 1)) examples"
}

@test "every command of the other guides prints what they show" {
	for guide in "$top"/man/guide/*.md; do
		name=$(basename "$guide" .md)
		# These guides need Redis, so tests/netfault/recipes-redis.bats and guide-clients.bats run them.
		[[ $name != real-servers && $name != clients ]] || continue
		grep -qx "	commands_work $name" "$BATS_TEST_FILENAME" || commands_work "$name"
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
