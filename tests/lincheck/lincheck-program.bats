#!/usr/bin/env bats
# lincheck --model COMMAND: the examples of the manual, what is asked, and programs that fail.
# shellcheck disable=SC2154 # `run --separate-stderr` sets stderr
# bats file_tags=tool:lincheck,tier:quick,sanitized-long
# inputs: lincheck man/man7/faultline-models.7 tests/fixtures/models

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	here=$BATS_TEST_DIRNAME
	models=$here/../fixtures/models
	PATH=$(cd "${FAULTLINE_BIN:-$here/../../build/bin}" && pwd):$PATH
	cd "$BATS_TEST_TMPDIR" || exit
}

# op PROCESS F VALUE [ANSWER]: an operation that nothing else is beside; without an answer it is of unknown outcome.
op() {
	echo "{\"process\":$1,\"type\":\"invoke\",\"f\":\"$2\",\"key\":\"${key:-k}\",\"value\":$3}"
	[ $# -lt 4 ] || echo "{\"process\":$1,\"type\":\"ok\",\"f\":\"$2\",\"key\":\"${key:-k}\",\"value\":$4}"
}

# numbers N: so many operations that set a key to a number and read it.
numbers() {
	local i
	for ((i = 1; i <= $1; i++)); do
		op 1 put "$i" "$i"
		op 2 get null "$i"
	done
}

# A register that notes its starts in `started`, and each question in `asked`.
register() {
	cat >register <<-'END'
		#!/bin/sh
		echo $$ >>started
		tee -a asked | jq --unbuffered -c 'if .f == "get" then .answer == .state else [.value] end'
	END
	chmod +x register
}

@test "the store of MIT's course: what get says is what was appended" {
	{ op 1 append '"x"' '"x"'; op 2 append '"y"'; op 3 get null '"xy"'; } >good
	{ op 1 append '"x"' '"x"'; op 2 append '"y"'; op 3 get null '"yx"'; } >bad
	run lincheck --model "$models/kv-append" good
	assert_success
	run lincheck --model "$models/kv-append" bad
	assert_failure 1
}

@test "more than one state may follow: a queue that delivers again" {
	{ op 1 enqueue '"a"' '"a"'; op 2 dequeue null '"a"'; op 3 dequeue null '"a"'; } >good
	run lincheck --model "$models/deliver-again" good
	assert_success
	run lincheck --model queue good
	assert_failure 1
	{ cat good; op 3 dequeue null '"b"'; } >bad
	run lincheck --model "$models/deliver-again" bad
	assert_failure 1
}

@test "a semaphore has three permits, or fewer if some are taken at the beginning" {
	for p in 1 2 3; do op $p acquire null null; done >good
	run lincheck --model "$models/semaphore" good
	assert_success
	run lincheck --initial 1 --model "$models/semaphore" good
	assert_failure 1
}

@test "the manual shows the programs as they are" {
	local program
	mandoc "$here/../../man/man7/faultline-models.7" | col -bx >page
	for program in semaphore kv-append; do
		sed -n "/cat >$program /,/> END/p" page | sed '1d; $d; s/^ *> *//' | tr -d ' ' >shown
		diff <(tr -d ' \t' <"$models/$program") shown
	done
}

@test "a program that fails is named, with what it did: exit 4" {
	numbers 3 >history
	while IFS='|' read -r command what; do
		# Only the program that never replies is meant to reach the timeout.
		[[ $what == 'no reply'* ]] && limit=2s || limit=60s
		run --separate-stderr lincheck --timeout "$limit" --model "$command" history
		assert_failure 4
		assert_output ""
		assert_equal "${stderr##*$'\n'}" "lincheck: --model '$command': $what"
	done <<-'END'
		exit 3|ended with status 3
		cat >/dev/null|no reply to the first query: flush standard output after each reply
		kill -SEGV $$|killed by signal 11 (Segmentation fault)
		read -r _; echo hello|a reply is not a JSON list or a boolean: hello
		yes []|wrote a line that is not a reply to a query: []
		read -r _; echo [$(seq -s, 70)]|a reply has more than 64 states
	END
}

@test "a program that goes by what it was asked before is found out" {
	numbers 40 >history
	run --separate-stderr lincheck --model "awk -W interactive '{ print \"[\" NR \"]\"; fflush() }'" history
	assert_failure 4
	assert_regex "$stderr" 'one query got two different replies'
}

@test "a program that stops answering ends with --timeout" {
	numbers 3 >history
	run --separate-stderr lincheck --timeout 2s --model 'read -r _; echo "[1]"; sleep 60' history
	assert_failure 4
	assert_regex "$stderr" 'unknown: --timeout expired'
}

@test "a word that is no model and no program names the models" {
	numbers 1 >history
	run --separate-stderr lincheck --model '' history
	assert_failure 2
	run --separate-stderr lincheck --model stak history
	assert_failure 2
	assert_regex "$stderr" "'stak'.*stack"
}

@test "each question is asked once, but for a few that are asked again" {
	register
	numbers 100 >history
	run lincheck --model ./register history
	assert_success
	run sort -u asked
	assert [ "${#lines[@]}" -ge 200 ]
	assert [ "$(wc -l <asked)" -le $((${#lines[@]} * 9 / 8)) ]
}

@test "one program answers for all keys, and -j 2 starts two at the most" {
	register
	for key in a b c d e f; do numbers 5; done >history
	run lincheck --model ./register history
	assert_success
	assert_equal "$(wc -l <started)" 1
	rm started
	run lincheck -j 2 --model ./register history
	assert_success
	assert [ "$(wc -l <started)" -le 2 ]
}

@test "the program ends with lincheck, also when that is killed" {
	numbers 1 >history
	lincheck --model 'echo $$ >pid; trap "" TERM HUP; while sleep 0.1; do :; done' history 3>&- &
	until [ -s pid ]; do sleep 0.05; done
	kill -KILL $!
	while kill -0 "$(<pid)" 2>/dev/null; do sleep 0.05; done
}
