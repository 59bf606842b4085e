#!/usr/bin/env bats
# The manual says the truth: what its examples print is what the tools print.
# bats file_tags=tool:project,tier:rest,unsanitized,slow
# inputs: man build/bin build/share tests/tools/man-examples
# shellcheck disable=SC1111,SC2016,SC2030,SC2031 # quoted text belongs to pages, and setup sets page for each test

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	top=$BATS_TEST_DIRNAME/../..
	examples=$BATS_TEST_DIRNAME/../tools/man-examples
	page=$BATS_TEST_TMPDIR/page.1
	export FAULTLINE_BIN=${FAULTLINE_BIN:-$top/build/bin} MAN_EXAMPLES_SECONDS=600
}

# Examples between the lines of a page; the first of them is on line 3.
write_page() {
	printf '.Sh EXAMPLES\n.Bd -literal -offset indent\n%s\n.Ed\n' "$1" >"$page"
}

# Each group of pages has a test.  The values are regular expressions for the names of the pages.
declare -gA groups=(
	[kvload]='kvload'
	[workloads]='faultline-(workloads|coverage)'
	[netfault]='netfault'
	[search]='netfault-search'
	[simulation]='faultline-(plan|trace|crash-test)|simtime|spacetime'
	[nodes]='(raft|paxos)-node|faultline-(cluster|log|machine|messages|protocol|recovery)'
	[kv]='kv(-.*)?'
	[peers]='faultline-(cache|database|filestore|sql)' # man-peers.bats runs these pages, which need other programs
)

# examples_work GREP-ARGUMENT...: runs the examples of the pages whose names match.
examples_work() {
	local name pages=()
	for name in $(find "$top"/man/man[157] -type f -printf '%f\n' | sed 's/\..$//' | sort -u | grep -xE "$@"); do
		pages+=("$top"/man/man[157]/"$name".?)
	done
	((${#pages[@]})) || fail "no pages"
	run "$examples" "${pages[@]}"
	assert_success
}

@test "the examples of faultline-workloads(7) print what the manual shows" {
	examples_work "${groups[workloads]}"
}

@test "the examples of kvload(1) print what the manual shows" {
	examples_work "${groups[kvload]}"
}

@test "the examples of netfault(1) print what the manual shows" {
	examples_work "${groups[netfault]}"
}

# bats test_tags=long
@test "the examples of netfault-search(7) print what the manual shows" {
	examples_work "${groups[search]}"
}

@test "the examples of netfault-search(7) before its searches print what the manual shows" {
	sed '/^\$ cat >options/,$d' "$top/man/man7/netfault-search.7" >"$page"
	run -0 "$examples" "$page"
	assert_output --regexp ': [1-9][0-9]* examples$'
}

@test "the examples of the pages about plans, traces and simulation print what the manual shows" {
	examples_work "${groups[simulation]}"
}

@test "the examples of the pages about the nodes print what the manual shows" {
	examples_work "${groups[nodes]}"
}

@test "the examples of the pages about kv print what the manual shows" {
	examples_work "${groups[kv]}"
}

@test "the examples of all other pages print what the manual shows" {
	examples_work -v "$(IFS='|' && echo "${groups[*]}")"
}

@test "no page about the nodes or kv is longer than 5,500 words" {
	for page in man1/{kv,raft-node,paxos-node}.1 man5/faultline-machine.5 man7/faultline-{cluster,recovery}.7; do
		words=$(mandoc -T ascii "$top/man/$page" | wc -w)
		((words > 0 && words <= 5500)) || fail "$page has $words words"
	done
}

# handwritten_messages FILE...: prints the lines with a message between nodes that are not the output of an example.
handwritten_messages() {
	local types
	types=$(grep -oP '^\.It Cm "\K\w+(?= \{)' "$top/man/man7/faultline-messages.7" | grep -vxE 'status|init_ok' | paste -sd '|')
	awk -v message="type\"?: ?\"($types)\"" '
		{ gsub(/\\\(dq|\\e?"/, "\"") }
		/^(\.Ed|```)/ { example = 0 }
		/^\$ / { example = 1 }
		$0 ~ message && !/"dest":"net"/ && (!example || heredoc || /^[$> ]/) { print FILENAME ":" FNR ": " $0 }
		/^\$ .*<<.?EOF/ { heredoc = 1 }
		/^(> )?EOF$/ { heredoc = 0 }' "$@"
}

@test "every message between nodes in the manual and the guides is the output of a run" {
	run -0 handwritten_messages "$top"/man/man*/*.[1-9] "$top"/man/guide/*.md
	assert_output ''
}

@test "a message between nodes counts as handwritten in text, in a command and in a here-document" {
	write_page '{"type":"forward"}
$ echo {\(dqtype\(dq:\(dqpromise\(dq}
{"type":"promise"}
$ cat <<EOF
{"type":"request_vote"}
EOF
{"type":"request_vote"}'
	assert_equal "$(handwritten_messages "$page" | cut -d : -f 2 | xargs)" '3 4 7'
}

# In the words of a page: what its examples, headings and diagnostics have to show, a line each.
displayed() {
	sed -n '/^\.\(Dl\|Ss\) /p; /^\.Bl .*-diag/,/^\.El/{/^\.It /p}; /^\.Bd .*-literal/,/^\.Ed/{/^\.\(Bd\|Ed\|\\"\)/!p}' "$1" |
		sed '/^\.[A-Z][a-z] /s///; s/\\&//g; s/\\-/-/g; s/\\(aq/'"'"'/g; s/\\(dq/"/g; s/\\(ga/`/g; s/\\(ti/~/g; s/\\~/ /g; s/\\e/\\/g'
}

# One space for several, ASCII for the quotes and dashes that a renderer may choose, and no double quotes: macros take them.
plainly() {
	sed "s/\x1b\[[0-9;]*m//g; s/.\x08//g; s/[‘’]/'/g; s/[−‐]/-/g; s/˜/~/g; s/ˆ/^/g; s/\xc2\xa0/ /g; s/[\"“”]//g" | tr -s ' \t' ' ' | sed 's/^ //; s/ $//'
}

# shows_all PAGE RENDERED: a line that begins with a dot, or a word that is the name of a macro, would vanish.
shows_all() {
	run awk 'FNR == NR { text = text $0 "\n"; next } !index(text, $0)' <(plainly <"$2") <(displayed "$1" | plainly)
	assert_output ''
}

@test "mandoc renders every page without a warning, and no word of an example or a heading is lost" {
	export LC_ALL=C.UTF-8
	for page in "$top"/man/man*/*.[1-9]; do
		echo "$page"
		run mandoc -T lint -W warning "$page"
		assert_output ''
		mandoc -T utf8 -O width=250 "$page" >"$BATS_TEST_TMPDIR/rendered"
		shows_all "$page" "$BATS_TEST_TMPDIR/rendered"
	done
}

# bats test_tags=long
@test "groff renders every page without a warning, and no word of an example or a heading is lost" {
	export LC_ALL=C.UTF-8
	for page in "$top"/man/man*/*.[1-9]; do
		echo "$page"
		# As man(1) calls it.
		assert_equal "$(groff -K utf8 -t -mandoc -T utf8 -ww -rLL=78n -rLT=78n "$page" 2>&1 >/dev/null)" ''
		assert_equal "$(groff -mandoc -T utf8 -ww -rLL=250n "$page" 2>&1 >"$BATS_TEST_TMPDIR/rendered")" ''
		shows_all "$page" "$BATS_TEST_TMPDIR/rendered"
	done
}

@test "man-examples: a page that is right passes" {
	write_page '$ printf '"'a\\en%s\\en'"' b
a
b
$ true

This is not output.
$ echo one \e
    two
one two
$ for n in 1 2; do
>     echo \(dq$n\(dq
> done
1
2'
	run "$examples" "$page"
	assert_success
	assert_output "$page: 4 examples"
}

@test "man-examples: a page that is wrong fails with its line and the difference" {
	write_page '$ echo right
right
$ echo wrong
wrnog'
	run "$examples" "$page"
	assert_failure 1
	assert_output "$page:5: \$ echo wrong
--- page
+++ run
@@ -1 +1 @@
-wrnog
+wrong"
}

@test "man-examples: output too much, too little or without its newline is wrong" {
	for example in '$ echo a' $'$ true\na' $'$ printf a\na' $'$ echo "a "\na'; do
		write_page "$example"
		run "$examples" "$page"
		assert_failure 1
		assert_line "$page:3: ${example%%$'\n'*}"
	done
}

@test "man-examples: escapes are undone in commands and output" {
	write_page '$ echo \(dq\-\-a\e\eb\(dq \(aq\(ti\(aq
\-\-a\eb ~
$ echo .dot
\&.dot'
	run "$examples" "$page"
	assert_success
	assert_output "$page: 2 examples"
}

@test "man-examples: an unknown escape and an example outside of a display are errors" {
	write_page '$ echo \fBa\fP'
	run "$examples" "$page"
	assert_failure 2
	assert_line "$page:3: an escape that man-examples does not know: f"
	printf '.Sh EXAMPLES\n$ echo a\na\n' >"$page"
	run "$examples" "$page"
	assert_failure 2
	assert_line "$page:2: an example outside of .Bd -literal"
}

@test "man-examples: files, variables and the exit status last to the next example" {
	write_page '$ echo text >file; name=file; (exit 3)
$ echo $?
3
$ cat $name missing
text
cat: missing: No such file or directory
$ [ "$PWD" = "$HOME" ] && ls
file'
	run "$examples" "$page"
	assert_success
	assert_output "$page: 4 examples"
}

@test "man-examples: the tools are those of FAULTLINE_BIN" {
	mkdir "$BATS_TEST_TMPDIR/bin"
	printf '#!/bin/sh\necho mine\n' >"$BATS_TEST_TMPDIR/bin/hashring"
	chmod +x "$BATS_TEST_TMPDIR/bin/hashring"
	write_page $'$ hashring\nmine'
	FAULTLINE_BIN=$BATS_TEST_TMPDIR/bin run "$examples" "$page"
	assert_success
}

# A killed process may take a moment.
assert_no_process() {
	for ((tries = 0; tries < 600; tries++)); do
		pgrep -x -f "$1" || return 0
		sleep 0.1
	done
	fail "still runs: $1"
}

@test "man-examples: an example that ends the shell or never ends is wrong, and leaves nothing running" {
	nap="sleep 7$$"
	write_page "\$ $nap &"$'\n$ exit\n$ echo a\na'
	run "$examples" "$page"
	assert_failure 1
	assert_line "$page:5: not reached: \$ echo a"
	assert_no_process "$nap"
	write_page "\$ $nap &"$'\n'"\$ $nap"$'\n$ echo a\na'
	MAN_EXAMPLES_SECONDS=1 run timeout 120 "$examples" "$page"
	assert_failure 1
	assert_line "$page: stopped after 1 seconds"
	assert_no_process "$nap"
}
