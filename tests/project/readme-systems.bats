#!/usr/bin/env bats
# The README's examples of the cache, the database and the file store.
# bats file_tags=tool:project,tier:peers,unsanitized
# inputs: README.md faultline hashring kv netfault raft-node build/share/faultline
# shellcheck disable=SC2154 # setup.bash sets top

load ../lib/setup

teardown() { faultline "$system" stop; }

# check_example SYSTEM: its three lines must print what their comment states.
check_example() {
	system=$1
	export HOME=$PWD XDG_DATA_HOME=$PWD
	grep -A 2 "^    .*faultline $system start" "$top/README.md" >example
	bash -e example >printed 3>&-
	assert_equal "$(<printed)" "$(sed -n 's/.*# prints //p' example)"
}

@test "the README's cache returns its value" {
	check_example cache
}

@test "the README's database returns its value after a crash" {
	check_example database
}

@test "the README's file store returns its file after a crash" {
	check_example filestore
}
