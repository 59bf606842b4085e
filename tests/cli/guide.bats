#!/usr/bin/env bats
# The commands of the tutorials in man/guide print what the tutorials show, and draw the diagrams that the tutorials include.

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	top=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	FAULTLINE_BIN=$(cd "${FAULTLINE_BIN:-$top/build/bin}" && pwd)
	cd "$BATS_TEST_TMPDIR" || return
}

# as_page GUIDE: prints the guide in the form that man-examples runs, line for line, so that its messages have the right numbers.
#
# Commands stand in `console` blocks, after "$ ".  Further lines of a command have no prompt, so that readers can paste them:
# a command continues after a backslash, from <<EOF to a line "EOF", and from a final "{" to a line "}".
# An image must equal the file of the same name that the commands above it have written.
# At the end, no job, file or temporary directory may be left.
as_page() {
	awk -v directory="${1%/*}" '
		NR == 1 { print ".Bd -literal"; next }
		/^```/ { block = block ? "" : $0; print "."; next }
		block == "```console" {
			prefix = continued ? "\\&" : last ? "> " : /^\$ / ? "" : "\\&"
			if (prefix == "")
				last = /<<\047?EOF/ ? "EOF" : /\{$/ ? "}" : ""
			else if ($0 == last)
				last = ""
			continued = /\\$/
			gsub(/\\/, "\\e")
			print prefix $0
			next
		}
		/^ *\$ / { print "$ echo a command outside of a console block"; next }
		!block && /^!\[.*\]\(.*\)$/ { gsub(/^.*\(|\)$/, ""); print "$ cmp " $0 " \"" directory "/" $0 "\""; next }
		{ print "." }
		END { print "$ jobs -r; find \"$HOME\" \"$TMPDIR\" -mindepth 1 -maxdepth 1 ! -path \"${HOME%/*/*}\"" }' "$1"
}

# follow GUIDE: a guide may run bats, so its commands get neither the variables nor the internal programs of this bats.
follow() {
	mkdir -p tmp
	as_page "$1" >"${1##*/}.page"
	env -i PATH="${PATH//"$BATS_LIBEXEC:"/}" TMPDIR="$PWD/tmp" FAULTLINE_BIN="$FAULTLINE_BIN" MAN_EXAMPLES_SECONDS=600 \
		"$BATS_TEST_DIRNAME/man-examples" "${1##*/}.page"
}

@test "every command of every guide prints what the guide shows" {
	for guide in "$top"/man/guide/*.md; do
		run follow "$guide"
		assert_success
		assert_output "${guide##*/}.page: $(($(grep -c '^\$ \|^!\[' "$guide") + 1)) examples"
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
