#!/usr/bin/env bats
# The example `database`: one store over groups of nodes.  What clients see, what is refused, and that no key is lost when groups come
# and go; tests/long/database does that under load and faults.

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load sample.bash

# One start serves all tests but those that say otherwise.
setup_file() {
	local bin
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd) || return
	export NODE=${NODE:-raft-node} DIR="$BATS_FILE_TMPDIR/it's here" BUILD=${bin%/bin} PATH="$bin:$PATH"
	export front="unix:$DIR/front" second="unix:$BATS_FILE_TMPDIR/second"
	cd "$BATS_FILE_TMPDIR" || return
	faultline database start >told
	faultline database front unix:second >>told
}

teardown_file() {
	faultline database stop
}

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

@test "start and front print the address; what one front takes, the other one gives" {
	run -0 cat "$BATS_FILE_TMPDIR/told"
	assert_output "$front
$second"
	for key in x 'a b' "it's" ü 17; do
		kv -s "$front" put "$key" "of $key"
		assert_equal "$(kv -s "$second" get "$key")" "of $key"
	done
	kv -s "$second" --json-keys put 17 number
	assert_equal "$(kv -s "$front" --json-keys get 17)" number
	run -0 faultline database list
	assert_line --index 0 "[\"17\",\"of 17\"]"
	assert_line "[17,\"number\"]"
	assert_equal "${#lines[@]}" 6
}

@test "a transaction is for keys of one group: a tag keeps them together, and others are refused by name" {
	run -0 kv -s "$front" txn '["w","{cart7}/items",["tea"]]' '["add","{cart7}/sum",3]'
	assert_line '["add","{cart7}/sum",3,3]'
	ops=()
	for key in a b c d e f g h i j; do ops+=("[\"w\",\"$key\",1]"); done
	run -1 kv -s "$front" txn "${ops[@]}"
	assert_output --regexp "belongs to [ab], .* to [ab]"
	run -1 kv -s "$front" get a
}

@test "what a ring cannot do is refused with the way to do it" {
	run -2 kv -s "$front" list
	assert_output --partial '--to'
	run -0 kv -s "$front" --to a wait leader
	run -0 kv -s "$front" --to meta lock job echo alone
	assert_output alone
}

# Under /usr/include, which every machine has that builds this, are names of all kinds.
@test "the sizes of real files: a group comes, one goes and comes again, and no key is lost or left behind" {
	find -L /usr/include -type f -printf '%p\t%s\n' | LC_ALL=C sort | head -n "$(scaled 20000 4000)" |
		jq -Rc 'split("\t") | [.[0], (.[1] | tonumber)]' >files
	kv -s "unix:$DIR/groups/meta/net" get ring >places
	hashring --hash-tag --state places --json-key 0 --split parts <files
	for group in a b; do kv -s "$front" --to "$group" import "parts/$group"; done
	jq -nc '["long", "x" * 2000000]' | kv -s "$front" import
	faultline database list | grep '^\["/usr' | cmp - files
	faultline database add c
	faultline database list | grep '^\["/usr' | cmp - files
	faultline database remove a
	faultline database list | grep '^\["/usr' | cmp - files
	assert_equal "$(kv -s "$second" get "$(jq -r '.[0]' files | tail -n 1)")" "$(jq '.[1]' files | tail -n 1)"
	faultline database add a
	assert_equal "$(kv -s "$front" get long | wc -c)" 2000001
	# Each key is in one group alone.
	assert_equal "$(for group in a b c; do kv -s "$front" --to "$group" list /usr; done | wc -l)" "$(wc -l <files)"
}

@test "after a power failure start brings all groups back; what was asked twice is done once" {
	kv -s "$front" put before 1
	for at in "$DIR"/{groups,fronts}/*/pid; do kill -KILL "$(<"$at")"; flock "$at" true; done
	faultline database start
	kill -KILL "$(<"$DIR/groups/a/pid")"
	flock "$DIR/groups/a/pid" true
	run -4 faultline database list
	assert_output "database: the group 'a' does not run: database start"
	NODE=another faultline database start
	faultline database add c
	assert_equal "$(kv -s "$front" get before)" 1
	assert_equal "$(faultline database status | grep -c '"id"')" 12
}

@test "wrong words and names are refused with status 2, and nothing is touched" {
	cd "$BATS_TEST_TMPDIR"
	DIR=/dev/null/x run -1 faultline database start
	assert_equal "$(ls)" ''
	DIR=$(printf 'x%.0s' {1..100}) run -2 faultline database start
	assert_output --partial 'choose another folder as DIR'
	run -0 faultline database --help
	assert_output --partial 'database start'
	run -2 faultline database
	run -2 faultline database start now
	run -2 faultline database add
	for name in '' . .. a/b 'a b' meta; do
		run -2 faultline database add "$name"
		run -2 faultline database remove "$name"
		assert_output "database: '$name' cannot be the name of a group"
	done
	run -2 faultline database remove nobody
	assert_output "database: there is no group 'nobody'"
	long=$(printf 'x%.0s' {1..100})
	run -2 faultline database front "unix:$long/$long"
	assert_output --partial 'at most 107 bytes'
	run -4 faultline database front tcp:256.1.1.1:7000
	run -4 faultline database front nowhere
	assert_output "database: netfault: --listen 'nowhere': must be unix:PATH or tcp:HOST:PORT"
	DIR=$PWD/empty run -4 faultline database list
	assert_output "database: the group 'meta' does not run: database start"
}

@test "2000 operations a second go on while groups come and go; a key that stays does not wait" {
	run -0 "$BATS_TEST_DIRNAME/../long/database" -q -t 5 -s 1 "$NODE"
	echo "# $output" >&3
}

@test "nodes crash, links are cut, and whoever moves keys is killed at every step: all operations are possible ones" {
	run -0 "$BATS_TEST_DIRNAME/../long/database" -t 6 -r 300 "$NODE"
	echo "# $output" >&3
}
