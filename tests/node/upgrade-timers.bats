#!/usr/bin/env bats
# Timers during and after an upgrade from 0.3.0.  They are refused until all members support them.  The first one logs the
# mark of version 4, after which 0.3.0 cannot return.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:peers,slow
# inputs: .git faultline hashring kv kv-redis kvload lincheck netfault paxos-node raft-node
# inputs: build/share/faultline/examples/database*
# shellcheck disable=SC2154 # releases.bash and upgrade.bash set older, today and pids

load upgrade.bash

write_with_ttl='"type":"write","key":"timed","value":1,"ttl":3600000'

# --- A rolling upgrade in real time ---

# put_is_refused NODE MEMBERS: succeeds if the error names one of the members.  A busy machine can cause other errors.
put_is_refused() {
	run kv -s unix:clients --timeout 500ms --to "$1" put --ttl 1h timed 1
	echo "$output"
	((status != 0)) && [[ $output =~ node\ \'($2)\'.*upgrade ]]
}

# refuses_timers MEMBERS NODE...
refuses_timers() {
	local at
	for at in "${@:2}"; do
		eventually put_is_refused "$at" "$1"
	done
	run -1 ask get timed
}

is_missing() {
	run ask get "$1"
	((status == 1))
}

roll() {
	from aa330d5f
	begin "$1"
	refuses_timers n1 n1

	echo "# 0.3.0 leads"
	restart n2
	leads n1
	refuses_timers 'n1|n3' n2 n3
	works

	echo "# the current release leads, and one follower is left"
	leads n2
	restart n3
	refuses_timers n1 n1 n2 n3
	works

	echo "# all members are upgraded"
	restart n1
	for at in n1 n2 n3; do
		ask --to $at put --ttl 1h "long-$at" 1
		ask --to $at put --ttl 10ms "short-$at" 1
		eventually is_missing "short-$at"
	done
	judge
	for at in n1 n2 n3; do
		eventually is $at '.timers == 3'
	done
	ask health
}

@test "raft-node: a cluster upgrades from 0.3.0 under load, and refuses timers until the last member is upgraded" {
	roll raft-node
}

@test "paxos-node: a cluster upgrades from 0.3.0 under load, and refuses timers until the last member is upgraded" {
	roll paxos-node
}

# --- kv-redis ---

# redis COMMAND...: sends the commands on one connection, and prints the replies on one line.
redis() {
	printf '%s\n' "$@" | redis-cli -s redis | paste -s -d ' '
}

# serves_redis PREFIX: the commands that need no timer.
serves_redis() {
	assert_equal "$(redis "SET $1 1" "INCR $1" "MGET $1 missing $1")" 'OK 2 2  2'
	assert_equal "$(redis "WATCH $1" MULTI "INCR $1" EXEC)" 'OK OK QUEUED 3'
	assert_equal "$(redis "WATCH $1-new" MULTI "INCR $1-new" EXEC)" 'OK OK QUEUED 1'
	assert_equal "$(redis "WATCH $1" "SET $1 7" MULTI "INCR $1" EXEC "GET $1")" 'OK OK OK QUEUED  7'
}

# redis_replies COMMAND PATTERN
redis_replies() {
	local text
	text=$(redis "$1")
	echo "$text"
	[[ $text =~ $2 ]]
}

# redis_refuses_timers MEMBERS
redis_refuses_timers() {
	eventually redis_replies 'SET timed 1 EX 3600' "^ERR .*node '($1)'"
	assert_equal "$(redis 'EXISTS timed')" 0
}

roll_under_kv_redis() {
	command -v redis-cli >/dev/null || skip "redis-cli is not installed"
	from aa330d5f
	begin "$1"
	stop load
	spawn redis kv-redis -s unix:clients --timeout 60s --listen unix:redis
	eventually listening redis
	serves_redis all-old
	redis_refuses_timers 'n1|n2|n3'

	restart n2
	leads n1
	serves_redis old-leader
	redis_refuses_timers 'n1|n3'

	leads n2
	restart n3
	serves_redis new-leader
	redis_refuses_timers n1

	restart n1
	eventually redis_replies 'SET timed 1 EX 3600' '^OK$'
	assert_regex "$(redis 'INCR timed' 'TTL timed' 'SET short 1 PX 10')" '^2 [0-9]+ OK$'
	eventually redis_replies 'EXISTS short' '^0$'
	serves_redis all-new
}

@test "raft-node: one kv-redis serves throughout an upgrade from 0.3.0, and accepts timers after it" {
	roll_under_kv_redis raft-node
}

@test "paxos-node: one kv-redis serves throughout an upgrade from 0.3.0, and accepts timers after it" {
	roll_under_kv_redis paxos-node
}

# --- Single steps in virtual time, where the leader is certain ---

# assert_names SECOND MEMBER
assert_names() {
	assert_equal "$(reply "$1" '"\(.code) \(.text)"')" "11 'ttl' is not supported by node '$2': upgrade that node"
	assert_equal "$(reply "$1" '"\(.reason) \(.needs_version)"')" "node_outdated 4"
}

@test "a write with a ttl gets an error that names the old member, through the leader and both kinds of follower" {
	from aa330d5f
	for node in raft-node paxos-node; do
		mixed old old old </dev/null
		{
			request 2 n2 "$write_with_ttl"
			request 3 n1 '"type":"read","key":"timed"'
		} | mixed old new new
		assert_names 2 n1
		assert_equal "$(reply 3 .code)" 20
		{
			request 2 n1 "$write_with_ttl"
			request 3 n2 "$write_with_ttl"
			request 4 n3 "$write_with_ttl"
			request 9 n1 '"type":"read","key":"timed"'
		} | mixed new new old
		for second in 2 3 4; do
			assert_names $second n3
		done
		assert_equal "$(reply 9 .code)" 20
	done
}

@test "a member that is downgraded before the first timer blocks the mark" {
	from aa330d5f
	for node in raft-node paxos-node; do
		mixed old old old </dev/null
		{
			request 2 n3 '"type":"status"'
			request 3 net '"type":"crash","node":"n3"'
			request 4 net '"type":"restart","node":"n3"'
			request 5 n1 "$write_with_ttl"
			request 6 n3 '"type":"write","key":"plain","value":1'
			request 7 n1 '"type":"status"'
		} | mixed new new downgraded
		assert_equal "$(reply 2 .understands)" 6
		assert_names 5 n3
		assert_equal "$(reply 6 .type) $(reply 7 '[.keys, .timers]')" 'write_ok [1,null]'
	done
}

@test "before the mark, 0.3.0 joins, opens the directories and restores a backup" {
	from aa330d5f
	for node in raft-node paxos-node; do
		mixed old old old </dev/null
		{
			request 2 n1 '"type":"write","key":"plain","value":1'
			request 3 n1 '"type":"txn","txn":[["get","plain"]]'
			request 4 n1 '"type":"snapshot"'
			request 5 n1 '"type":"join","node":"n4"'
			request 8 n1 "$write_with_ttl"
			request 9 n1 '"type":"backup"'
		} | mixed new new new old
		assert_equal "$(reply 3 .type) $(reply 4 .type) $(reply 5 .type)" 'txn_ok snapshot_ok join_ok'
		assert_names 8 n4
		jq -j '.body.data // empty' replies >backup
		run -0 "$older/bin/$node" --id n1 --nodes n1 --data "restored-$node" --restore backup --lockstep </dev/null
		request 2 n4 '"type":"read","key":"plain"' | mixed old old old old
		assert_equal "$(reply 2 .value)" 1
	done
}

@test "after the mark, 0.3.0 cannot join, open a directory or restore a backup" {
	from aa330d5f
	for node in raft-node paxos-node; do
		mixed old old old </dev/null
		{
			request 2 n1 "$write_with_ttl"
			request 3 n2 '"type":"snapshot"'
			request 4 n1 '"type":"join","node":"n4"'
			request 9 n1 '"type":"backup"'
		} | mixed new new new old
		assert_regex "$(reply 4 .text)" "'n4'.*upgrade"
		jq -j '.body.data // empty' replies >backup
		kv backup --check backup
		run -3 "$older/bin/$node" --id n1 --nodes n1 --data "restored-$node" --restore backup --lockstep </dev/null
		for id in n1 n2 n3; do
			run -3 "$older/bin/$node" --id $id --data "$node-$id" --lockstep </dev/null
		done
		request 2 n1 '"type":"txn","txn":[["get","timed"]]' | mixed new new new
		assert_equal "$(reply 2 '.txn[0][4] > 0')" true
	done
}

@test "a ttl field that 0.3.0 has ignored sets no timer when its log is replayed, before or after the mark" {
	from aa330d5f
	for node in raft-node paxos-node; do
		{
			request 2 n1 '"type":"write","key":"a","value":1,"ttl":1'
			request 3 n2 '"type":"write","key":"b","value":2,"ttl":"invalid"'
			request 4 n1 '"type":"cas","key":"b","from":2,"to":3,"ttl":1'
			request 5 n1 '"type":"txn","txn":[["w","c",4]],"ttl":1'
		} | mixed old old old
		grep -rqa '"ttl":1' "$node-n1"
		for _ in before after; do
			{
				request 2 n1 "$write_with_ttl"
				request 4 n1 '"type":"txn","txn":[["get","a"],["get","b"],["get","c"]]'
			} | mixed new new new
			assert_equal "$(reply 2 .type) $(reply 4 '.txn | map(.[3:])')" 'write_ok [[1],[3],[4]]'
		done
	done
}

# --- Timers that 0.4.0 or a later release has set ---

# assert_remaining SECOND POSITION MS: that `get` of the transaction reports MS milliseconds, or up to 500 more.
assert_remaining() {
	local remaining
	remaining=$(reply "$1" ".txn[$2][4]")
	assert [ "$remaining" -ge "$3" ]
	assert [ "$remaining" -le $(($3 + 500)) ]
}

# keeps_timers NODE COMMIT: the timers start at second 2.  n2 loads them from a snapshot, and the others from their logs.
keeps_timers() {
	local get='"type":"txn","txn":[["get","long"],["get","short"]]' id second=4
	node=$1
	from "$2"
	{
		request 2 n1 '"type":"txn","txn":[["w","long",1],["ttl","long",3600000],["w","short",2],["ttl","short",10000]]'
		request 3 n2 '"type":"snapshot"'
		for id in n2 n3 n1; do
			request $((second++)) net "\"type\":\"crash\",\"node\":\"$id\""
			request $((second++)) net "\"type\":\"restart\",\"node\":\"$id\""
		done
		request 10 n1 '"type":"transfer","to":"n2"'
		request 11 n2 "$get"
		request 13 n1 "$get"
		request 14 n3 '"type":"status"'
	} | mixed upgraded upgraded upgraded
	assert_equal "$(reply 2 .type) $(reply 3 .type) $(reply 10 .type)" 'txn_ok snapshot_ok transfer_ok'
	assert_equal "$(jq -r 'select(.src == "net").body.type' replies | paste -s -d ' ')" \
		'crash_ok restart_ok crash_ok restart_ok crash_ok restart_ok'
	assert_remaining 11 0 3590990
	assert_remaining 11 1 990
	assert_remaining 13 0 3588990
	assert_equal "$(reply 13 '.txn | map(.[3])') $(reply 14 '[.keys, .timers]')" '[1,null] [1,1]'

	echo "# the older release opens the directories again, with the remaining timer"
	request 2 n1 "$get" | mixed old old old
	assert_equal "$(reply 2 '.txn | [map(.[3]), .[0][4] > 3580000 and .[0][4] < 3591000]')" '[[1,null],true]'
}

@test "raft-node: timers of 0.4.0 keep their time and expire after a rolling upgrade, and survive a downgrade" {
	keeps_timers raft-node bef8e5e5
}

@test "paxos-node: timers of 0.4.0 keep their time and expire after a rolling upgrade, and survive a downgrade" {
	keeps_timers paxos-node bef8e5e5
}

@test "timers of 0.5.0 keep their time and expire after a rolling upgrade, and survive a downgrade" {
	keeps_timers raft-node 964e10be
	keeps_timers paxos-node 964e10be
}

@test "timers of 0.6.0 keep their time and expire after a rolling upgrade, and survive a downgrade" {
	keeps_timers raft-node c5b20c4e
	keeps_timers paxos-node c5b20c4e
}

# --- The example `database` ---

@test "database refuses to move a key with a timer to a group of 0.3.0, and moves other keys there" {
	from aa330d5f
	cat >node <<-END
		#!/bin/sh
		case "\$*" in *groups/b/*) exec '$older/bin/raft-node' "\$@" ;; esac
		exec raft-node "\$@"
	END
	chmod +x node
	export DIR=$PWD/database
	FAULTLINE_SERVER=$(NODE=$PWD/node faultline database start)
	export FAULTLINE_SERVER
	kv -t 60s --to meta get ring >places
	key=$(seq -f key%g 100 | hashring --state places --only a | sed -n 1p)
	kv -t 60s put --ttl 1h "$key" 1
	run -1 faultline database remove a
	assert_line "database: cannot move: the group 'a' has keys that have a timer (1 in all), such as [\"$key\"]"
	assert_line "database: upgrade and start all nodes of the group 'b'"
	refute_line --partial 'moving '
	kv -t 60s put "$key" 2
	faultline database remove a
	assert_equal "$(kv -t 60s get "$key")" 2
}
