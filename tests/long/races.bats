#!/usr/bin/env bats
# The planted races of tests/fixtures/races, and their fixed twins.
# bats file_tags=tool:netfault,tool:simtime,tier:long,unsanitized,slow
# inputs: kvload lincheck netfault simtime spacetime tests/fixtures/races
# shellcheck disable=SC2154 # setup.bash sets top

load ../lib/setup

setup_file() {
	export RACES_BUILD=$BATS_FILE_TMPDIR
}

search=$top/tests/fixtures/races/search

# all_pass correct|incorrect SEEDS [NETFAULT-OPTION...]
all_pass() {
	local race
	for race in $("$search"); do
		echo "$race"
		run -0 --separate-stderr "$search" "$race" "$1" --seeds "1-$2" --shrink 0s "${@:3}"
		assert_output "$2 seeds, none fails"
	done
}

@test "no race shows without a slow thread" {
	all_pass incorrect 20
}

@test "every fixed twin passes under stalls" {
	all_pass correct 100 --nemesis stall
}

@test "stalls expose every race" {
	local race
	for race in $("$search"); do
		echo "$race"
		run -1 --separate-stderr "$search" "$race" incorrect --nemesis stall --seeds 1-1000 --shrink 0s --keep "$race"
		assert_line --regexp '^seed [0-9]+ fails: '
	done
}
