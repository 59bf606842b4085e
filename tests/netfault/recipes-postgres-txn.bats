#!/usr/bin/env bats
# The recipe hosts-postgres-txn with a real PostgreSQL.
# shellcheck disable=SC2154 # bats sets stderr
# bats file_tags=tool:netfault,tool:kvload,tool:lincheck,tier:peers
# inputs: faultline kvload lincheck netfault simtime spacetime build/share/faultline/examples/hosts-postgres
# inputs: build/share/faultline/examples/hosts-postgres-txn

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	export PATH="${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}:$PATH" TMPDIR=$BATS_FILE_TMPDIR # for the result of initdb
	cd "$BATS_TEST_TMPDIR" || return
}

# bats test_tags=long
@test "hosts-postgres-txn unsafe names and draws a write skew, in a history that is snapshot isolated" {
	run -1 --separate-stderr faultline hosts-postgres-txn unsafe --jobs 1 --shrink 0s --keep found
	assert_line --regexp '^seed [0-9]+ fails: lincheck: .*\(G2, write skew\)'
	assert_line --regexp '^  failure       write skew at '
	grep -q '<title>Not strictly serializable: write skew</title>' found/why.svg
	assert_equal "$(grep -c "class='edgename'.*>rw: " found/why.svg)" 2
	grep -q "href='node-logs/n1.log'" found/index.html
	lincheck --level snapshot-isolation found/history
}

# bats test_tags=long
@test "hosts-postgres-txn safe passes a search" {
	run -0 --separate-stderr faultline hosts-postgres-txn safe --seeds 1-2 --jobs 1 --shrink 0s
	assert_line '2 seeds, none fails'
}

# bats test_tags=long
@test "hosts-postgres-txn safe records commits, aborts and the unknown outcomes of a power failure" {
	echo '{"at":"1s","type":"crash","node":"n1","for":"1s"}' >plan
	run -0 faultline hosts-postgres-txn safe --seed 1 --plan plan --keep kept
	assert_line --regexp '^strictly serializable: [0-9]{2,} transactions'
	assert_equal "$(jq -r .type kept/history | sort -u | paste -sd ' ')" 'fail info invoke ok'
}

@test "hosts-postgres-txn reports a wrong argument in one line, and faultline lists it" {
	run -2 faultline hosts-postgres-txn serializable
	assert_output 'usage: hosts-postgres-txn safe|unsafe [NETFAULT-OPTION...]'
	run -0 faultline --help
	assert_output --partial hosts-postgres-txn
}
