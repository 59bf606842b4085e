#!/usr/bin/env bats
# tests/tools/sleeps refuses a `sleep` with which a test waits for something to happen.
# bats file_tags=tool:project,tier:quick,unsanitized
# inputs: tests/tools/sleeps

# shellcheck disable=SC2016     # the texts are scripts
bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	sleeps=$BATS_TEST_DIRNAME/../tools/sleeps
	cd "$BATS_TEST_TMPDIR" || return
}

# check_text TEXT: the text may contain \n and \t.
check_text() {
	echo "$1"
	printf '%b\n' "$1" >a.bats
	run "$sleeps" a.bats
}

@test "a sleep that the test waits for is reported with its line" {
	for text in 'sleep 1' 'a; sleep "$b"; c' 'a && sleep 1 && b' 'a || sleep 1' 'a & sleep 1' 'sleep 1 >&2' 'X=1 sleep 1' \
		'if a; then sleep 1; fi' 'f() { sleep 1; }' 'case a in b) sleep 1 ;; esac' 'a | { sleep 1; b; }' '{ sleep 1; a; } &' \
		'a < <(b; sleep 1)' 'a "$(sleep 1)"' 'sleep \\\n1' 'a ${#b} $#; sleep 1' 'a <<<b; sleep 1'; do
		check_text "first\n$text"
		assert_failure 1
		assert_output --regexp '^a.bats:2:1: bare `sleep`[^:]*: REASON`$'
	done
}

@test "a sleep in a loop is accepted only if the loop polls" {
	for text in 'until a; do sleep 1; done' 'while ! a; do\nsleep 1\ndone' 'while sleep 1; do a; done' 'until read -r a; do sleep 1; done' \
		'for i in 1 2; do sleep 1; a && break; done' 'while :; do a || return; sleep 1; done' \
		'until a; do for i in 1 2; do sleep 1; done; done'; do
		check_text "$text"
		assert_success
	done
	for text in 'for i in 1 2; do a; sleep 1; done' 'for ((i = 0; i < 2; i++)); do sleep 1; done' 'while true; do sleep 1; done' \
		'while IFS= read -r a; do sleep 1; done' 'until a; do b; done; sleep 1' 'for i in 1; do until a; do break; done; sleep 1; done'; do
		check_text "$text"
		assert_failure 1
	done
}

@test "placeholders, arguments, comments and the scripts of other programs are accepted" {
	for text in 'sleep 1000 &' 'sleep 1000 3>&- &' 'a < <(exec sleep 60)' 'a -- sleep 1' 'a \\\nsleep 1' 'a $(b) sleep 1' '# a; sleep 1' \
		"a 'b\nsleep 1'" 'a "b \\" $(c "d")\nsleep 1"' "a \$'\\\\'; sleep 1'" 'a <<END\nsleep 1\nEND' "a <<-'.'\n\tsleep 1\n\t." \
		'a <<A 3<<B\nsleep 1\nA\nsleep 1\nB'; do
		check_text "$text"
		assert_success
	done
}

@test "a sleep after a quote, a here-document or a shift is reported" {
	for text in "a '\"\n\\\\'\nb" "a <<-'END'\n\tit's\n\tEND" "a # it's\nb\nc" 'a $((1 << b))\n((c <<= 1))\nd' 'a "$(b <<END\nEND\n)"'; do
		check_text "$text\nsleep 1"
		assert_failure 1
		assert_output --regexp '^a.bats:4:1: bare '
	done
}

@test "a comment of the fixed form with a reason allows the sleeps of its own line" {
	check_text 'a | { sleep 1; b; }     # sleep: a slow reader'
	assert_success
	for text in 'sleep 1 # a reason' 'sleep 1 # sleep:' '# sleep: a reason\nsleep 1' 'sleep 1; a "# sleep: a reason"'; do
		check_text "$text"
		assert_failure 1
	done
}

@test "an unterminated quote is reported, and does not hide the next file" {
	printf 'a\nb "c\n' >a.bats
	echo 'sleep 1' >b.bats
	run -1 "$sleeps" a.bats b.bats
	assert_line --index 0 --regexp '^a.bats:2:1: cannot find the end '
	assert_line --index 1 --regexp '^b.bats:1:1: bare '
}
