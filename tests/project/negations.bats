#!/usr/bin/env bats
# tests/tools/negations refuses `! command` where bats would ignore its status.
# bats file_tags=tool:project,tier:quick,unsanitized
# inputs: all

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

# check_body TEXT: checks a function whose body starts on line 2. The text may contain \n.
check_body() {
	echo "$1"
	printf 'f() {\n\t%b\n}\n' "$1" >"$BATS_TEST_TMPDIR/a.bats"
	run "$BATS_TEST_DIRNAME/../tools/negations" "$BATS_TEST_TMPDIR/a.bats"
}

@test "a negation whose status is ignored is reported with its line" {
	for body in '! a\nb' '! a; b' 'a; ! b\nc' 'a && ! b\nc' 'a || ! b\nc' '! a && b\nc' '! a |\nb\nc' '! a "x || y"\nb' \
		'for i in 1 2; do ! a; done' 'if a; then ! b; fi; c' 'g() { ! a; b; }' '! X=1 a # || b\nc' \
		'{ ! a; }\nb' 'a || { ! b; }\nc' '! { a || b; }\nc' '!(a)\nb' 'time ! a\nb' '! a # b |\nc' \
		'{ a; ! b\n\t}\nc'; do
		check_body "$body"
		assert_failure 1
		assert_output --regexp '^[^ ]*/a.bats:2:1: bats ignores this '
	done
}

@test "a negation that has an effect is accepted" {
	for body in '! a' '! a\n# comment' '! a || false\nb' '! a ||\nfail\nb' 'run ! a\nb' 'if ! a; then b; fi' \
		'while a && ! b; do c; done' '[ ! -e a ]\nb' '[[ a && ! -s b ]]\nc' 'g() { ! a; }\nb' 'echo "; ! a"\nb'; do
		check_body "$body"
		assert_success
	done
}

@test "no suite or helper has a negation without effect" {
	cd "$BATS_TEST_DIRNAME/../.."
	run -0 find cmd lib tests \( -name '*.bats' -o -name '*.bash' \) -exec tests/tools/negations {} +
}
