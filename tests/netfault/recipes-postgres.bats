#!/usr/bin/env bats
# The recipe hosts-postgres with a real PostgreSQL primary and replica.  RUNS=20 compares 20 runs of a seed instead of 2.
# shellcheck disable=SC2154 # bats sets stderr
# bats file_tags=tool:netfault,tool:simtime,tier:peers
# inputs: kvload lincheck netfault simtime spacetime cmd/faultline/examples/hosts-postgres

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	export PATH="${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}:$PATH" TMPDIR=$BATS_FILE_TMPDIR # for the result of initdb
	recipe=$BATS_TEST_DIRNAME/../../cmd/faultline/examples/hosts-postgres
	cd "$BATS_TEST_TMPDIR" || return
}

@test "hosts-postgres unsafe finds a stale read" {
	run --separate-stderr "$recipe" unsafe --jobs 1 --shrink 0s
	assert_failure 1
	assert_line --regexp '^seed [0-9]+ fails: lincheck: .*(stale read|lost write)'
}

# bats test_tags=long
@test "hosts-postgres safe passes a search" {
	run --separate-stderr "$recipe" safe --seeds 2-3 --jobs 1 --shrink 0s
	assert_success
	assert_output '2 seeds, none fails'
	assert_regex "$stderr" '[1-9][0-9]* operations succeeded'
	refute_regex "$stderr" warning
}

# bats test_tags=long
@test "hosts-postgres gives the same trace and history for a seed, in any directory and environment" {
	for n in $(seq "${RUNS:-2}"); do
		mkdir "run$n" && cd "run$n"
		run env "UNRELATED$n=1" "$recipe" safe --seed 1 --keep kept
		assert_success
		assert_line --regexp '^linearizable: [0-9]{2,} operations'
		assert [ -s kept/trace ]
		cat kept/trace kept/history | cksum >>../sums
		cd .. && rm -r "run$n"
	done
	assert_equal "$(sort -u sums | wc -l)" 1
}

@test "hosts-postgres names a missing program in one line" {
	mkdir few && ln -s "$(command -v sort)" "$(command -v tail)" few
	run --separate-stderr env PATH="$PWD/few" "$recipe" safe
	assert_failure 2
	assert_equal "$stderr" "hosts-postgres: cannot find 'netfault': install faultline, or add it to PATH"
}
