#!/usr/bin/env bats
# lincheck against the brute-force search of tests/lincheck/oracle, and the wrong verdicts on objects that this search has found.
# bats file_tags=tool:lincheck,tier:rest,unsanitized
# inputs: lincheck tests/lincheck/oracle

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/sample.bash

setup() {
	PATH=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd):$PATH
	compare=$BATS_TEST_DIRNAME/oracle/compare
	cd "$BATS_TEST_TMPDIR" || return
}

# line PROCESS TYPE F [VALUE [CODE]]
line() {
	echo "{\"process\":$1,\"type\":\"$2\",\"f\":\"$3\",\"value\":${4:-null}${5:+,\"code\":$5}}"
}

# did PROCESS F VALUE RESULT
did() {
	line "$1" invoke "$2" "$3"
	line "$1" ok "$2" "$4"
}

# is yes|no OPTION...: asserts the verdict on standard input.
is() {
	assert_equal "$(lincheck --json "${@:2}" 2>/dev/null | jq -r .verdict)" "$1"
}

# liar FILTER: makes ./liar, a lincheck whose reports pass through a jq filter.
liar() {
	printf '#!/bin/sh\nlincheck "$@" | jq -c %s\n' "'$1'" >liar
	chmod +x liar
}

@test "every model and level agrees with brute force, and each anomaly's name is proved" {
	run "$compare" --lincheck "$(command -v lincheck)" "$(scaled 30000 1200)"
	assert_success
	assert_line --regexp '^[0-9]+ histories, 0 wrong$'
}

@test "the comparison reports a wrong verdict, with the command that shows it" {
	liar '.verdict = "yes"'
	run "$compare" --lincheck liar --only '^log$' 20
	assert_failure 1
	assert_line --regexp '^# log, seed [0-9]+: yes, but no is right$'
	assert_line 'lincheck --model log <<.'
}

@test "the comparison reports a name that the history does not prove" {
	liar '.contradictions[] |= (.anomaly = "G0" | .why = "")'
	run "$compare" --lincheck liar --only txn-register/snapshot 20
	assert_failure 1
	assert_line --regexp 'the history does not prove G0$'
}

@test "the comparison reports a wrong name for a register and for a set" {
	liar '.contradictions[].anomaly = "non-monotonic read"'
	for subject in register set; do
		run "$compare" --lincheck liar --only "^$subject\$" 20
		assert_failure 1
		assert_line --regexp 'the history does not prove non-monotonic read$'
	done
}

@test "log: an append without a known position needs a free one" {
	between() {
		did 1 append 10 '[0,10]'
		line 2 invoke append 20
		line 2 "$1" append 20
		did 1 append 30 "[$2,30]"
		did 1 read null '[10,20,30]'
	}
	for outcome in info ok; do
		between "$outcome" 1 | is no --model log
		between "$outcome" 2 | is yes --model log
	done
}

@test "log: positions start at 0, unless the history has a negative one" {
	before() {
		line 2 invoke append 20
		did 1 append 10 "[$1,10]"
		did 1 read null '[20,10]'
	}
	before 0 | is no --model log
	before 1 | is yes --model log
	before -5 | is yes --model log
}

@test "log: an initial element does not prove that an append of the same element happened" {
	{ line 2 invoke append 1; did 1 append 2 '[0,2]'; did 1 read null '[1,2]'; } | is yes --model log --initial '[1]'
}

@test "only code 20 of a dequeue, pop, remove or release is an observation" {
	refused() {
		did 1 "$1" 7 7
		line 1 invoke "$2" 7
		line 1 fail "$2" 7 "$3"
	}
	while read -r model put take; do
		refused "$put" "$take" 20 | is no --model "$model"
		refused "$put" "$take" 22 | is yes --model "$model"
	done <<-.
		queue enqueue dequeue
		stack push pop
		set add remove
		lock acquire release
	.
	refused enqueue drain 20 | is yes --model queue
}

@test "queue: a drain may take an element before a dequeue of an equal element that returns sooner" {
	{
		line 1 invoke enqueue 1
		line 2 invoke drain
		did 3 dequeue null 1
		line 2 ok drain '[1,2]'
		line 1 ok enqueue 1
	} | is yes --model queue --initial '[1,2]'
}

@test "lock: the lease of an acquire of unknown outcome can expire, but not with an old token" {
	expires() {
		did 1 acquire null 5
		did 1 release null null
		line 2 invoke acquire
		did 3 expire "$1" "$1"
	}
	expires 6 | is yes --model lock
	expires 5 | is no --model lock
	{ expires 6; did 1 acquire null 6; } | is no --model lock
}
