#!/usr/bin/env bats
# faultline crash-test passes the correct program of each pair, and fails the incorrect one.  tests/long/crash-ext4.bats has real ext4.
# bats file_tags=tool:netfault,tool:faultline,tier:peers,unsanitized
# inputs: faultline netfault simtime tests/fixtures/crash-pairs
# shellcheck disable=SC2154 # setup.bash sets top

load ../lib/setup

pairs() {
	timeout 800 /usr/bin/python3 -B "$top/tests/fixtures/crash-pairs/pairs.py" "$1"
}

# bats test_tags=long
@test "the shell's pairs" { pairs shell; }
# bats test_tags=long
@test "the shell's pairs, without namespaces" { NETFAULT_ISOLATION=0 pairs shell; }
@test "C's pairs" { pairs c; }
# bats test_tags=long
@test "Python's pairs" { pairs python; }
# bats test_tags=long
@test "Node's pairs" { pairs node; }
# bats test_tags=long
@test "Go's pairs" { pairs go; }
