#!/usr/bin/env bats
# kvload --exec --mix append: transactions through an adapter, checked by lincheck.  The time is simtime's.
# bats file_tags=tool:kvload,tool:lincheck,tier:rest,sanitized-long
# inputs: kvload lincheck simtime tests/fixtures/list-adapter

# shellcheck disable=SC2016 # adapters expand their own variables
bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/sample.bash

setup() {
	PATH=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd):$PATH
	cd "$BATS_TEST_TMPDIR" || return
	cp "$BATS_TEST_DIRNAME/../fixtures/list-adapter" store
	export LC_ALL=C
}

# adapter LINE...: writes ./op.
adapter() {
	printf '%s\n' '#!/bin/sh' "$@" >op
	chmod +x op
}

# load_with ADAPTER OPTION...
load_with() {
	rm -f list*
	ASAN_OPTIONS=${ASAN_OPTIONS:-}:detect_leaks=0 timeout 300 simtime --seed 1 -- \
		kvload --exec "$1" --mix append --seed 1 --history history -o results "${@:2}"
}

# Prints lincheck's exit status at each level, from the strongest to the weakest.
statuses() {
	for level in strict-serializable serializable snapshot-isolation read-committed read-uncommitted; do
		lincheck --level "$level" history >/dev/null 2>&1 && echo 0 || echo $?
	done | paste -sd ' '
}

# bats test_tags=long
@test "a correct adapter passes all five levels, with and without --stay" {
	for stay in --stay --keys=3; do
		load_with './store none' "$stay" --clients 4 --think 5ms --ops "$(scaled 100 60)"
		assert_equal "$(jq -c '[.append.ops > 20, .failed > 0, .unknown]' results)" '[true,true,0]'
		assert_equal "$(statuses)" '0 0 0 0 0'
	done
}

@test "each flaw of an adapter fails exactly the levels that forbid it" {
	while read -r flaw expected; do
		load_with "./store $flaw" --stay --clients 4 --think 5ms --ops "$(scaled 150 60)" </dev/null
		assert_equal "$flaw $(statuses)" "$flaw $expected"
	done <<-'.'
		skew 1 1 0 0 0
		update 1 1 1 0 0
		dirty 1 1 1 1 0
		garbage 1 1 1 1 1
	.
}

@test "the adapter gets the steps as words, and the history has the same keys" {
	adapter 'echo "$*" >>asked' 'exec ./store none "$@"'
	load_with ./op --ops 10 --txn-ops 64 --keys 12
	assert_equal "$(jq -r 'select(.type == "invoke") | [.f, .value[][] // empty | if . == "r" then "read" else . end] | join(" ")' \
		history)" "$(<asked)"
	lincheck history
}

# bats test_tags=long
@test "a list gets at most 32 appends, and the final reads cover every list" {
	load_with './store none' --stay --keys 2 --ops 120
	assert_equal "$(jq -s '[.[].value[] | select(.[0] == "r") | .[2] | length] | max' history)" 32
	local lists=(list*)
	assert [ "${#lists[@]}" -gt 3 ]
	assert_equal "$(tail -n $((2 * ${#lists[@]})) history | jq -r 'select(.type == "ok") | "list" + .value[][1]' | sort)" \
		"$(printf '%s\n' "${lists[@]}")"
}

# bats test_tags=long
@test "the final reads reveal an append that is lost from a list which the load no longer uses" {
	adapter '[ ! -e list2 ] || sed -i "s/\(\(,[0-9]*\)\{29\}\).*/\1/" list0' 'exec ./store none "$@"'
	load_with ./op --keys 1 --ops 70
	run -1 lincheck --json history
	assert_output --regexp '"lost_writes":\{"count":3,'
}

@test "fail is an abort, and an error or a timeout leaves a transaction with appends unknown" {
	adapter 'case $2$4 in append1) echo fail ;; append2) echo unknown ;; append3) exit 1 ;; append4) sleep 100 ;;' \
		'*) exec ./store none "$@" ;; esac'
	load_with ./op --txn-ops 1 --ops 20
	assert_equal "$(jq -r 'select(.type != "invoke" and .value[0][0] == "append").type' history | head -n 5 | paste -sd ' ')" \
		'fail info info info ok'
	lincheck history
}

@test "a list may be null, contain white space, and be on a line of its own" {
	adapter './store none "$@" | sed "s/^ok//; s/\[\]/null/g; s/ /\n/g; s/,/ , /; s/,\([0-9]\)/ \1/g"'
	load_with ./op --ops 20
	lincheck history
}

@test "an adapter that reads stdin without --stay gets a hint" {
	adapter 'while read -r line; do echo ok; done'
	run -3 load_with ./op --keys 1 --txn-ops 1
	assert_output --regexp "^kvload: adapter './op' printed '' for txn read 0: .* needs --stay$"
}

@test "a malformed transaction result ends the run with one line, and is not recorded" {
	while IFS='|' read -r reply message; do
		adapter 'while read -r line; do' "case \$line in *read*) echo '$reply' ;; *) echo ok ;; esac" 'done'
		run -3 load_with ./op --stay --keys 1 --txn-ops 1 </dev/null
		assert_output "kvload: adapter './op' printed '$reply' for txn read 0: $message"
		assert_equal "$(tail -n 1 history | jq -r .type)" invoke
	done <<-'.'
		ok|expected 1 list, one per read, but got 0
		ok [] []|expected 1 list, one per read, but got 2
		ok 1 2|expected lists of whole numbers, such as [1,2] []
		ok [1,x]|expected lists of whole numbers, such as [1,2] []
		ok [1,]|expected lists of whole numbers, such as [1,2] []
		ok [,1]|expected lists of whole numbers, such as [1,2] []
		ok [1.5]|expected lists of whole numbers, such as [1,2] []
		ok [-1]|expected lists of whole numbers, such as [1,2] []
		ok [1|expected lists of whole numbers, such as [1,2] []
		ok [[1]]|expected lists of whole numbers, such as [1,2] []
		ok [99999999999999999999]|expected lists of whole numbers, such as [1,2] []
		ok [] ROLLBACK|expected lists of whole numbers, such as [1,2] []
		[1]|expected ok, fail or unknown
		mismatch|expected ok, fail or unknown
	.
}

@test "a run in which only read-only transactions commit fails" {
	adapter 'case $* in *append*) echo fail ;; *) exec ./store none "$@" ;; esac'
	run -1 load_with ./op --ops 20
	assert_output "kvload: './op': no write succeeded, so the run proves nothing; the adapter last replied fail"
}
