#!/usr/bin/env bats
# lincheck --model string: put, get and append, in the format of Porcupine's key-value tests.
# bats file_tags=tool:lincheck,tier:quick,sanitized-only
# inputs: lincheck

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	PATH="${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}:$PATH"
	cd "$BATS_TEST_TMPDIR" || return
}

# events PROCESS TYPE F VALUE...: prints one line per four arguments.
events() {
	printf '{:process %s, :type :%s, :f :%s, :key "k", :value %s}\n' "$@"
}

# concurrent RESULT: a put of "p" ends, then a get that returns RESULT overlaps appends of "a" and "ab".
concurrent() {
	events 0 invoke put '"p"' 0 ok put '"p"' 1 invoke append '"a"' 2 invoke append '"ab"' 0 invoke get nil \
		0 ok get "\"$1\"" 1 ok append '"a"' 2 ok append '"ab"'
}

@test "a get returns the last put and any order of the concurrent appends, and nothing else" {
	for result in p pa pab paab paba; do
		run -0 lincheck --model string <(concurrent $result)
	done
	for result in '' a paa pb pabab; do
		run -1 lincheck --model string <(concurrent "$result")
		assert_output --partial "got \"$result\""
	done
}

@test "a string starts empty or as --initial, and an append of unknown outcome may be lost" {
	events 0 invoke get nil 0 ok get nil 1 invoke append '"a"' 1 info append '"a"' 0 invoke get nil 0 ok get '""' >history
	run -0 lincheck --model string history
	run -1 lincheck --model string --initial '"x"' history
	run -0 lincheck --model string --initial '"x"' <(events 0 invoke get nil 0 ok get '"x"')
}

@test "escapes in --initial equal the characters that they encode" {
	run -0 lincheck --model string --initial '"\u00e9\/"' <(events 0 invoke get nil 0 ok get '"é/"')
}

@test "put, get and append without --model name the model, and a value must be a string" {
	for f in put get append; do
		run -3 lincheck <(events 0 invoke $f '"a"')
		assert_output --partial 'a string: use --model'
	done
	run -3 lincheck --model string <(events 0 invoke put 1 0 ok put 1)
	assert_output --partial 'the value of the put is not a string'
}

@test "a model program named string takes precedence, but a directory does not" {
	mkdir -p programs other/string
	printf '%s\n' '#!/bin/sh' 'touch started' >programs/string
	chmod +x programs/string
	concurrent p >history
	PATH=$PWD/other:$PATH run -0 lincheck --model string history
	PATH=$PWD/programs:$PATH run ! lincheck --model string history
	[ -e started ]
}
