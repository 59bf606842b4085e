#!/usr/bin/env bats
# Clusters on small volumes in virtual time, in which one node is slow or has no room.  NODE names the tool that the nodes are.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,unsanitized,second-long
# inputs: $NODE netfault

# shellcheck disable=SC2016,SC2034     # links.bash uses launcher and node_options
load links.bash

# volumes SIZE SIZE SIZE: `simulate` runs the nodes on file systems of these sizes.
volumes() {
	local mounts='' n=0 size
	for size; do
		mkdir "n$((++n))"
		mounts+="mount -t tmpfs -o size=$size none n$n && "
	done
	unshare -rm sh -c "$mounts true" || skip "no file system can be mounted here"
	launcher=(unshare -rm sh -c "$mounts"' exec "$@"' sh)
	node_options=(--data "$PWD/{id}/d")
}

# wipe_at_start NODE: that node loses its directory whenever it starts.
wipe_at_start() {
	printf '#!/bin/sh\n[ "$2" != "%s" ] || rm -rf "$2"\nexec %s "$@"\n' "$PWD/$1/d" "$NODE" >wiping
	chmod +x wiping
	NODE=$PWD/wiping
}

# overwrites START INTERVAL COUNT KEYS BYTES: writes to that many keys in turn.
overwrites() {
	writes "$1" "$2" "$3" n1 "$5" | awk -v keys="$4" '{ sub(/"key":[0-9]+/, "\"key\":" NR % keys) } 1'
}

# deletes START COUNT: deletes the keys from 0 on.
deletes() {
	local i
	for ((i = 0; i < $2; i++)); do
		request $(($1 + 5 * i)) n1 '"type":"delete","key":'$i
	done
}

# outgrow KEYS BYTES DELETED: the state grows and shrinks again, n3 restarts, and small writes follow.
outgrow() {
	echo '{"at":"9s","type":"restart","node":"n3"}' >plan
	{
		overwrites 4100 20 "$1" "$1" "$2"
		deletes 7000 "$3"
		writes 10000 1000 10 n1 10
	} | simulate 21000 --delay 1ms --plan plan
	assert_all_writes_succeed
	grep -q "node 'n3' is low on disk space" log
}

assert_n3_has_returned() {
	assert_equal "$(last_status n3 .last_applied)" "$(last_status n1 .last_applied)"
	assert_equal "$(last_status n3 '[.role, .awaits_vote, .disk_low]' | tr -d ' \n')" '["follower",null,null]'
}

@test "volumes of three times the state are enough for any number of overwrites" {
	# In lockstep a node has no reserve, so these are 6 MiB less that file.
	volumes 5952k 5952k 5952k
	node_options+=(--segment-size 256K --snapshot-every 512K)
	overwrites 4100 5 120 20 100000 | simulate 6000 --delay 1ms
	assert_all_writes_succeed
	run ! grep 'low on disk space\|abandoned' log
	assert_no_node_exits
}

@test "a leader that is short of space drops its old log although a slow follower needs it, which catches up later" {
	volumes 8m 8m 8m
	echo '{"at":"5s","type":"link","link":"n1>n3","rate":"1mbit,0","for":"12s"}' >plan
	overwrites 4100 50 250 50 50000 | simulate 22000 --delay 1ms --plan plan
	assert_all_writes_succeed
	assert_n3_has_returned
	assert [ "$(last_status n3 .counters.snapshots_installed)" -gt 0 ]
}

@test "a leader that is short of space sends no snapshot to a follower that lags by less than an election timeout" {
	volumes 8m 8m 8m
	echo '{"at":"4s","type":"link","link":"n1>n3","delay":"40ms"}' >plan
	overwrites 4100 50 250 50 50000 | simulate 18000 --delay 1ms --plan plan
	assert_all_writes_succeed
	assert [ "$(last_status n1 .counters.snapshots)" -gt 2 ]
	assert_equal "$(last_status n3 .counters.snapshots_installed)" 0
}

@test "a follower that the state has outgrown returns when the state is a third of its volume" {
	volumes 512m 512m 4m
	outgrow 60 100000 47
	assert_n3_has_returned
}

@test "a follower that the state has outgrown returns with an empty directory" {
	volumes 512m 512m 4m
	wipe_at_start n3
	outgrow 60 100000 47
	assert_n3_has_returned
}

@test "a follower returns after a value that is larger than its volume was deleted" {
	volumes 512m 512m 2m
	outgrow 1 3000000 1
	assert_n3_has_returned
}

@test "a follower returns although the leader's last snapshot is larger than its volume" {
	volumes 512m 512m 4m
	wipe_at_start n3
	echo '{"at":"6500ms","type":"restart","node":"n3"}' >plan
	{
		overwrites 4100 20 60 60 100000
		request 5500 n1 '"type":"snapshot"'
		writes 5800 1 1 n1 10
		request 6000 n1 '"type":"snapshot"'
		deletes 9000 55
	} | simulate 16000 --delay 1ms --plan plan
	grep -q "node 'n3' has abandoned snapshot" log
	assert_n3_has_returned
}

@test "a leader takes no snapshot for a follower whose volume the state still exceeds" {
	volumes 512m 512m 4m
	outgrow 60 100000 10
	assert_equal "$(last_status n1 .counters.snapshots)" 0
	assert_equal "$(last_status n3 .disk_low)" true
}

@test "a follower that has stopped early uses its remaining room for deletes once the quorum needs it" {
	volumes 512m 512m 4m
	echo '{"at":"6s","type":"crash","node":"n2"}' >plan
	{
		overwrites 4100 20 24 24 100000
		deletes 10000 24
		writes 12000 100 5 n1 10
	} | simulate 14000 --delay 1ms --plan plan
	grep -q "node 'n3' is low on disk space" log
	assert_all_writes_succeed
	assert_n3_has_returned
}

@test "a follower keeps its room for a snapshot during an outage of another, if the backlog does not fit anyway" {
	volumes 512m 512m 3m
	echo '{"at":"7s","type":"pause","node":"n2","for":"5s"}' >plan
	{
		overwrites 4100 20 60 60 100000
		writes 7100 500 9 n1 10 | sed 's/"writer"/"refused"/'
		deletes 14000 55
	} | simulate 20000 --delay 1ms --plan plan
	assert_n3_has_returned
}

@test "a follower that stays outgrown for a long time returns" {
	volumes 512m 512m 4m
	{
		overwrites 4100 200 60 60 100000
		deletes 25000 47
	} | simulate 31000 --delay 1ms
	assert_n3_has_returned
}

@test "a follower that was down returns although the log that it has missed exceeds its volume" {
	volumes 512m 512m 4m
	echo '{"at":"4050ms","type":"crash","node":"n3","for":"4s"}' >plan
	{
		overwrites 4100 20 60 60 100000
		deletes 7000 50
	} | simulate 14000 --delay 1ms --plan plan
	assert_n3_has_returned
}

# --- Registers ---

# register TIME NAME BYTES
register() {
	request "$1" n1 "\"type\":\"change\",\"instance\":\"$2\",\"from\":null,\"to\":\"$(head -c "$3" /dev/zero | tr '\0' x)\""
}

# register_reads START INTERVAL COUNT NODE NAME
register_reads() {
	local i
	for ((i = 0; i < $3; i++)); do
		request $(($1 + $2 * i)) "$4" "\"type\":\"change\",\"instance\":\"$5\""
	done
}

assert_no_node_exits() {
	assert_equal "$(grep 'No space' log)" ''
	assert_equal "$(tail -n 3 statuses | jq -r .src | sort | xargs)" 'n1 n2 n3'
}

@test "reads of a large register on full disks end no node, and deleting the keys frees the cluster" {
	[ "$NODE" = paxos-node ] || skip "only paxos-node has registers"
	volumes 16m 16m 16m
	{
		register 4100 r 1000000
		overwrites 4500 50 40 40 250000 | sed 's/"writer"/"filler"/'
		register_reads 7000 0 20 n1 r
		register_reads 7100 100 20 n2 r
		deletes 15000 40
		writes 17000 100 5 n1 250000
		register_reads 18000 0 1 n3 r
	} | simulate 19000 --delay 1ms
	grep -q '"filler".*disk full' replies
	assert_no_node_exits
	assert_all_writes_succeed
	grep -q '"change_ok".*"in_reply_to":18000' replies
}

# bats test_tags=long
@test "an acceptor with a small volume survives reads of a large register at the other nodes" {
	[ "$NODE" = paxos-node ] || skip "only paxos-node has registers"
	volumes 512m 512m 4m
	{
		register 4100 r 900000
		register_reads 4500 50 40 n1 r
		writes 7000 100 5 n3 10
	} | simulate 9000 --delay 1ms
	assert_equal "$(grep -c change_ok replies)" 41
	assert_all_writes_succeed
	assert_no_node_exits
	assert_n3_has_returned
}

@test "a cluster that registers have filled is freed by changing them to smaller values" {
	[ "$NODE" = paxos-node ] || skip "only paxos-node has registers"
	volumes 8m 8m 8m
	value=$(head -c 300000 /dev/zero | tr '\0' x)
	{
		for i in {1..20}; do register $((4000 + 50 * i)) "r$i" 300000; done
		for i in {1..8}; do request $((6000 + 100 * i)) n1 '"type":"change","instance":"r'"$i"'","from":"'"$value"'","to":0'; done
		writes 8000 100 5 n1 250000
	} | simulate 9000 --delay 1ms
	grep -q 'disk full' replies
	assert_equal "$(grep -c '"change_ok".*"value":0,' replies)" 8
	assert_all_writes_succeed
}

@test "a follower with registers returns after the keys have outgrown its volume" {
	[ "$NODE" = paxos-node ] || skip "only paxos-node has registers"
	volumes 512m 512m 4m
	{
		for i in {1..10}; do register $((4000 + 5 * i)) "r$i" 50000; done
		overwrites 4100 20 60 60 100000
		deletes 7000 57
	} | simulate 14000 --delay 1ms
	assert_n3_has_returned
}

# bats test_tags=long
@test "concurrent reads of registers never fill a volume for good" {
	[ "$NODE" = paxos-node ] || skip "only paxos-node has registers"
	volumes 16m 16m 16m
	{
		for i in 1 2 3; do register $((4000 + 100 * i)) r$i 1000000; done
		for i in 1 2 3; do register_reads 5000 0 30 n$i r$i; done
		for i in 1 2 3; do register_reads 6000 10 30 n$i r1; done
		writes 15000 100 5 n1 250000
		register_reads 16000 0 1 n2 r3
	} | simulate 17000 --delay 1ms
	assert_no_node_exits
	assert_all_writes_succeed
	grep -q '"change_ok".*"in_reply_to":16000' replies
}
