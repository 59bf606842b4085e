#!/usr/bin/env bats
# The example `database`: one store over groups of nodes.  What clients see, what is refused, and that no key is lost when groups come
# and go; tests/long/database does that under load and faults.
# shellcheck disable=SC2016 # other shells expand the quoted commands
# bats file_tags=tool:faultline,tool:raft-node,tool:paxos-node,tier:rest,each-protocol,unsanitized,second-long,slow
# inputs: $NODE faultline hashring kv kvload lincheck netfault build/share/faultline/examples tests/long/database

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/sample.bash

# The first tests share one database.  It is stopped when a test starts its own, because idle nodes use CPU time.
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

teardown() {
	[ -z "${own-}" ] || faultline database stop
}

# start_own [DIR]: starts a database for this test alone.  Its nodes get `timing`, which defaults to rare heartbeats.
start_own() {
	faultline database stop
	own=yes
	printf '#!/bin/sh\nexec %s %s "$@"\n' "$NODE" "${timing:---election-timeout 900ms-1200ms}" >own-node
	chmod +x own-node
	export DIR=${1:-$BATS_TEST_TMPDIR/db}
	FAULTLINE_SERVER=$(NODE=$PWD/own-node faultline database start)
	export FAULTLINE_SERVER
}

# Starts a database whose leaders outlast the time that a value of megabytes takes on a busy machine.
start_own_for_large_values() {
	timing='--election-timeout 5s-6s --heartbeat 300ms --request-timeout 1m' start_own
}

# The default time limit of kv is too short for a busy machine.
kv() {
	command kv -t 60s "$@"
}

# key_of GROUP [NUMBER]: prints a key that the ring assigns to the group.
key_of() {
	kv --to meta get ring >places
	seq -f 'key%g' 100 | hashring --state places --only "$1" | sed -n "${2:-1}p"
}

# Stores small keys in all groups.  assert_served reads them through the router.
put_small_keys() {
	for i in {1..20}; do kv put "small$i" "$i"; done
}

assert_served() {
	assert_equal "$(kv get small{1..20})" "$(seq 20)"
}

# timers_in GROUP: prints the number of timers.
timers_in() {
	kv --to "$1" status | jq -s 'max_by(.last_applied).timers'
}

# remaining_ms JSON-KEY: prints null for a key without a timer.
remaining_ms() {
	kv txn "[\"get\",$1]" | jq '.[4]'
}

uptime_ms() {
	awk '{ printf "%.0f", $1 * 1000 }' /proc/uptime
}

# expire GROUP KEY: lets the key expire now, even while it is frozen.
expire() {
	local kv=("$BUILD/bin/kv" -t 60s -s "unix:$DIR/groups/$1/net")

	"${kv[@]}" txn "[\"ttl\",\"$2\",1]" >/dev/null
	while "${kv[@]}" get "$2" &>/dev/null; do sleep 0.02; done
}

# repeat TEXT COUNT
repeat() {
	yes "$1" | head -n "$2" | tr -d '\n'
}

# repeat_between PREFIX TEXT COUNT SUFFIX: prints a line that is too long for bash to expand quickly.
repeat_between() {
	printf %s "$1"
	repeat "$2" "$3"
	printf '%s\n' "$4"
}

# intercept PATTERN ACTION ARGUMENT...: runs `database ARGUMENT...`.  Before the mover's first kv command that matches
# the pattern, a shell runs the action.
intercept() {
	mkdir -p bin
	cat >bin/kv <<-'.'
		#!/bin/bash
		if [[ ${FAULTLINE_TOKEN-} && $* == $PATTERN ]] && rm "$ARMED" 2>/dev/null; then
			eval "$ACTION"
		fi
		exec "$BUILD/bin/kv" "$@"
	.
	chmod +x bin/kv
	touch armed
	PATTERN=$1 ACTION=$2 ARMED=$PWD/armed PATH=$PWD/bin:$PATH "$BUILD/share/faultline/examples/database" "${@:3}"
}

# Patterns for intercept: the end of step 1, the copy of the keys, the end of step 3, and the end of step 4.
step_1='*missing*ring/last*' copy='*import --if*[0-9]]' step_3='*"w","ring/copied"*' step_4='*"d","ring/last"*'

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
	run -2 kv -s "$front" watch x
	assert_output --partial '--to'
	run -1 kv -s "$front" txn '["absent","nothing",1]'
	assert_output --partial 'use "missing"'
	run -0 kv -s "$front" --to a wait leader
	run -0 kv -s "$front" --to meta lock job echo alone
	assert_output alone
}

# Under /usr/include, which every machine has that builds this, are names of all kinds.
@test "the sizes of real files: a group comes, one goes and comes again, and no key is lost or left behind" {
	find -L /usr/include -type f -printf '%p\t%s\n' | LC_ALL=C sort | head -n "$(scaled 20000 1000)" |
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
	assert_output "database: the group 'a' is not running: run 'faultline database start'"
	NODE=another faultline database start
	faultline database add c
	assert_equal "$(kv -s "$front" get before)" 1
	assert_equal "$(faultline database status | grep -c '"id"')" 12
}

@test "wrong words and names are refused with status 2, and nothing is touched" {
	cd "$BATS_TEST_TMPDIR"
	DIR=/dev/null/x run -2 faultline database start
	assert_equal "$(ls)" ''
	DIR=$(printf 'x%.0s' {1..100}) run -2 faultline database start
	assert_output --partial 'as DIR: the path of a socket has at most 107 bytes'
	run -0 faultline database --help
	assert_output --partial 'database start'
	run -2 faultline database
	run -2 faultline database start now
	run -2 faultline database add
	for name in '' . .. a/b 'a b' meta; do
		run -2 faultline database add "$name"
		run -2 faultline database remove "$name"
		assert_output --partial "database: '$name' cannot be the name of a group: "
	done
	run -2 faultline database remove nobody
	assert_output "database: there is no group 'nobody'"
	long=$(printf 'x%.0s' {1..100})
	run -2 faultline database front "unix:$long/$long"
	assert_output --partial 'at most 107 bytes'
	run -4 faultline database front tcp:256.1.1.1:7000
	run -2 faultline database front nowhere
	assert_output "database: cannot listen at 'nowhere': expected unix:PATH or tcp:HOST:PORT"
	DIR=$PWD/empty run -4 faultline database list
	assert_output "database: the group 'meta' is not running: run 'faultline database start'"
}

@test "names that a router cannot reach are refused before a group starts" {
	before=$(ls "$DIR/groups" && kv -s "$front" --to meta get --index ring)
	ln -s b "$DIR/groups/B" # as on a file system that ignores case
	for name in client net n1 -x --help - B a,b a=2 '*' '{id}' ü $'a\nb' "$(repeat x 61)"; do
		run -2 faultline database add "$name"
		assert_output --partial 'cannot be the name of a group: '
	done
	rm "$DIR/groups/B"
	assert_equal "$(ls "$DIR/groups" && kv -s "$front" --to meta get --index ring)" "$before"
}

@test "start and front refuse a DIR, NODE or address that cannot work, and record nothing" {
	for name in a,b '{id}'; do
		DIR=$PWD/$name run -2 faultline database start
		assert_output --partial "cannot use '$PWD/$name' as DIR"
		run -2 faultline database front "unix:$name"
	done
	assert_equal "$(ls)" ''
	DIR=new NODE=raft run -2 faultline database start
	assert_output --partial "cannot find the program 'raft'"
	assert_equal "$(ls new)" ''
}

# bats test_tags=long
@test "unusual names work in the longest DIR: a node's name, a number, 60 bytes" {
	start_own "$PWD/$(repeat d $((100 - ${#PWD})))"
	put_small_keys
	for name in n2 0 "$(repeat x 60)"; do
		faultline database add "$name"
	done
	assert_served
	run -0 faultline database add n2
	assert_output ''
	faultline database remove 0
	assert_equal "$(timers_in n2)" 0
	assert_served
}

# bats test_tags=long
@test "start moves the keys out of groups with unreachable names, and serves a group named like an option" {
	start_own
	put_small_keys
	cp "$BUILD"/share/faultline/examples/database* .
	sed -i 's/check_new_name "$2"/:/' database
	./database add -n
	assert_served
	./database add client
	./database add n1
	for name in a b -n; do faultline database remove "$name"; done
	faultline database stop
	run -0 faultline database start
	assert_line --partial "removing the group 'client'"
	assert_served
	assert_equal "$(faultline database status | grep ':$')" $'meta:\na:'
}

# bats test_tags=long
@test "the largest values and keys move intact, also when the mover is killed" {
	start_own_for_large_values
	put_small_keys
	# All keys with this tag are in one slot.
	tag="{$(key_of a)}" limit=$((12 << 20))
	longest=\"$tag$(repeat '\",' 21000)$(repeat k $((65536 - 63002 - ${#tag})))\"
	{
		repeat_between "[$longest,\"" '\u0001' $((limit / 6 - 1)) '1234"]'
		repeat_between "[\"${tag}list\",[\"" x $((limit - 7)) '"]]'
		for i in 1 2 3; do repeat_between "[\"$tag$i\",\"" ü 800000 '"]'; done
		echo "[\"${tag}deep\",$(repeat '[' 96)$(repeat ']' 96)]"
		printf '["%s%s",[[1,2],[1e999,12345678901234567890123]]]\n' "$tag" '\u0000\n],'
	} | kv import
	kv txn "[\"append\",\"${tag}list\",1]"
	run -1 kv txn "[\"append\",\"${tag}list\",1]"
	printf '["ttl",%s,3600000]\n' "$longest" "\"$tag"{1,2,3}\" | kv txn >/dev/null
	for key in '""' 0 -7 9007199254740993 "$(repeat 9 400)"; do kv --json-keys put -- "$key" null; done
	faultline database list >before
	assert_equal "$(wc -l <before)" 32

	run intercept "$copy" 'head -c 13000000 | "$BUILD/bin/kv" "$@"; kill -KILL 0' remove a
	assert_failure 137
	run intercept "$step_4" 'kill -KILL 0' remove a
	assert_failure 137
	faultline database remove a
	faultline database list | cmp - before
	assert_served
	assert_equal "$(kv get "${tag}list" | wc -c)" $limit
	assert_equal "$(timers_in b)" 4
}

# bats test_tags=long
@test "start completes an interrupted removal, and does not depend on the size of any value" {
	start_own_for_large_values
	put_small_keys
	repeat x 5000000 | kv put x --from -
	run intercept "$step_3" 'kill -KILL 0' remove a
	assert_failure 137
	faultline database stop
	run -0 faultline database start
	assert_output "$FAULTLINE_SERVER"
	assert_served
	assert_equal "$(faultline database status | grep ':$')" $'meta:\nb:'
	flock -n "$DIR/groups/a/pid" true
}

# bats test_tags=long
@test "a move of locks or leased keys is refused before the ring changes" {
	start_own
	key=$(key_of a) ring=$(kv --to meta get --index ring)
	kv --to a lease mine --ttl 1h
	kv put --lease mine "$key" 1
	kv put "$(key_of a 2)" '{"index":1,"lease":"mine"}'
	run -1 faultline database remove a
	assert_line "database: cannot move: the group 'a' has keys that are locks or have a lease (1 in all), such as [\"$key\"]"
	kv --to a release mine
	kv --to a lease mine --ttl 1h
	kv put --lease mine --ttl 1h "$key" 1
	run -1 faultline database remove a
	assert_line --partial 'are locks or have a lease (1 in all)'
	kv --to a release mine
	run -1 kv --to a lock "$key" -- faultline database remove a
	assert_line --partial 'are locks or have a lease (1 in all)'
	assert_equal "$(kv --to meta get --index ring)" "$ring"
	faultline database remove a
}

# bats test_tags=long
@test "keys keep their timers in a move, and in a cancelled move" {
	start_own
	tag="{$(key_of a)}" hour=3600000 start=$(uptime_ms)
	number=$(seq 100 | hashring --state places --only a | sed -n 1p)
	keys=("\"$tag\"" "\"$tag\\\",7],\\\\\"" "$number")
	kv --json-keys put --ttl 1h "${keys[0]}" 5
	kv --json-keys put --ttl 1h "${keys[1]}" '[1,2]'
	echo '{"src":"c","dest":"n1","body":{"type":"write","msg_id":1,"key":'"$number"',"value":null,"ttl":'$hour'}}' |
		socat -t 60 - "UNIX-CONNECT:$DIR/front" | grep write_ok
	kv put --ttl 315619200s "${tag}longest" 1
	kv put "${tag}plain" '{"index":1,"deadline":2}'
	seq 3000 | sed "s/.*/[\"w\",\"$tag&\",&]\n[\"ttl\",\"$tag&\",$hour]/" | kv import --operations
	faultline database list >before

	# The move fails when it has copied the first batch of timers.
	run -1 intercept '*groups/a/net txn' '"$BUILD/bin/kv" "$@" | sed "\$a [\"get\",\"none\",1,1,1]"; exit' remove a
	assert_line --partial 'the move is cancelled'
	assert_equal "$(timers_in a) $(timers_in b)" '3004 0'

	faultline database remove a
	faultline database list | cmp - before
	assert_equal "$(timers_in b) $(remaining_ms "\"${tag}plain\"")" '3004 null'
	for key in "${keys[@]}"; do
		left=$(remaining_ms "$key")
		assert [ "$left" -le $hour ]
		assert [ "$left" -ge $((start + hour - $(uptime_ms) - 10)) ]
	done
}

# bats test_tags=long
@test "a key that expires during the copy, or while the mover is dead, does not stay in the new group" {
	start_own
	export -f expire
	first=$(key_of a 1) other=$(key_of a 2)
	kv put --ttl 1h "$first" 1
	kv put --ttl 1h "$other" 2
	intercept '*groups/a/net txn' "expire a $first" remove a
	assert_equal "$(faultline database list)" "[\"$other\",2]"

	# The mover dies between a value and its timer.  The source has no timer left when the move resumes.
	faultline database add a
	source=$(kv --to meta get ring >places && hashring --state places <<<"$other" | cut -f 2)
	run intercept "*groups/$source/net txn" 'kill -KILL 0' remove "$source"
	assert_failure 137
	assert_equal "$(kv --to a get "$other") $(kv --to b get "$other")" '2 2'
	expire "$source" "$other"
	run -0 faultline database list
	assert_output ''
}

@test "keys outside a group's slots stay in it, and are never dropped or overwritten" {
	start_own
	put_small_keys
	for key in '{"a":1}' '[1,2]' '[[1,2],[3,4]]' 1.5 null; do kv --to a --json-keys put "$key" 1; done
	stray=$(key_of b)
	kv put "$stray" right
	kv --to a put "$stray" wrong
	faultline database list >before
	assert_equal "$(wc -l <before)" 27
	ring=$(kv --to meta get --index ring)
	run -1 faultline database remove a
	assert_line --partial "the group 'a' has keys that are outside its slots (6 in all)"
	run -1 faultline database remove b
	assert_line --partial "the group 'a' has keys that are outside its slots (1 in all)"
	assert_equal "$(kv --to meta get --index ring)" "$ring"
	faultline database add c
	faultline database list | cmp - before
	assert_equal "$(kv get "$stray")" right
	assert_equal "$(kv --to a --json-keys get '[1,2]')" 1
}

# bats test_tags=long
@test "a move that fails after its check is cancelled, and all keys are served from their old groups" {
	start_own
	put_small_keys
	faultline database list >before
	ring=$(kv --to meta get ring)
	# The copy from group a succeeds, and the copy from group b fails.
	run -1 intercept '*groups/b/net list --sessions' 'exit 4' add c
	assert_line 'database: the move is cancelled, and the keys stay in their groups'
	assert_equal "$(kv --to meta get ring)" "$ring"
	flock -n "$DIR/groups/c/pid" true
	assert_served

	# A client binds a key to a lease just after the check.
	kv --to a lease mine --ttl 1h
	run -1 intercept "$step_1" "kv -s $FAULTLINE_SERVER put --lease mine $(key_of a) 1" remove a
	assert_line --partial 'are locks or have a lease'
	assert_served
	kv --to a release mine
	faultline database list | cmp - before

	# No partial copy is left in group c to bring a deleted key back.
	kv delete small{1..20}
	faultline database add c
	assert_equal "$(faultline database list)" ''
}

# bats test_tags=long
@test "start recovers from a stuck move: it cancels one that cannot finish, and leaves a late lock to its holder" {
	start_own
	put_small_keys
	key=$(key_of a)
	run intercept "$copy" 'kill -KILL 0' remove a
	assert_failure 137
	kv --to a --json-keys put true 1
	faultline database stop
	run -0 faultline database start
	assert_line --partial 'the move is cancelled'
	assert_served

	kv --to a --json-keys delete true
	run intercept "$step_3" '"$BUILD/bin/kv" "$@"; kill -KILL 0' remove a
	assert_failure 137
	kv --to a lock "$key" -- faultline database list >listed
	assert_equal "$(wc -l <listed)" 20
	assert_served
}

# bats test_tags=long
@test "2000 operations a second go on while groups come and go; a key that stays does not wait" {
	faultline database stop
	run -0 "$BATS_TEST_DIRNAME/../long/database" -q -t 5 -s 1 -w "$(scaled 5 30)" "$NODE"
	echo "# $output" >&3
}

# bats test_tags=long
@test "nodes crash, links are cut, and whoever moves keys is killed at every step: all operations are possible ones" {
	faultline database stop
	run -0 "$BATS_TEST_DIRNAME/../long/database" -t 6 -r 300 "$NODE"
	echo "# $output" >&3
}
