#!/usr/bin/env bats
# Clusters on small volumes, which their own data or another program fills.  NODE names the tool that the nodes are.
# bats file_tags=tool:kv,tool:raft-node,tool:paxos-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE kv netfault tests/fixtures/kill/fault.c

load volumes.bash
load ../lib/sample.bash

setup() {
	volumes_setup
}

teardown() {
	rm -f hung-*
	volumes_teardown
}

# Writes one more key of 100 kB.  True if that is refused and kv health reports it.  A node may still free space later.
stays_full() {
	request_has "\"type\":\"write\",\"key\":\"k$((++keys))\",\"value\":\"$(<value)\"" '"code":11,"text":"disk full: ' &&
		health_is 1 '^unhealthy: .*disk full: .*; low on disk: n., n.*; least free disk: [0-9.]+ MiB on n.$'
}

# overwrite COUNT KEYS: writes 100 kB that many times, to that many keys in turn.
overwrite() {
	local i
	for ((i = 0; i < $1; i++)); do
		kv put "k$((i % $2))" --from value
	done
}

@test "a state that outgrows the volumes is refused; reads, deletes and backups continue, and writes resume" {
	start_on 8m 8m 8m
	overwrite 34 34
	keys=34
	eventually stays_full
	run -1 kv get "k$keys"
	assert_equal "$(kv get k1 | wc -c)" 100001
	eventually grep -qx 'faultline_disk_low{id="n."} 1' n1.prom n2.prom n3.prom
	grep -q '^faultline_disk_free_bytes{id="n1"} [1-9]' n1.prom
	kv backup saved
	assert_equal "$(grep -c '{"key":' saved)" "$(kv list | wc -l)"
	kv net restart '*'
	for i in {1..15}; do
		kv delete "k$i"
	done
	kv put one-more --from value
	eventually health_is 0 '^healthy: leader n.; least free disk: '
	assert_no_exit
}

@test "small keys, whose snapshot is larger than their log, can be deleted after they have filled the volumes" {
	start_on 2m 2m 2m -- --quiet
	for ((keys = 0; keys < 100000; keys += 1000)); do
		txn=$(seq $keys $((keys + 999)) | sed 's/.*/["w","key&",&]/' | paste -sd,)
		! request_has "\"type\":\"txn\",\"txn\":[$txn]" 'disk full: ' || break
	done
	[ $keys -lt 100000 ]
	kv delete --all
	kv put a 1
	assert_no_exit
}

# A follower that pauses for an election timeout gets a snapshot, and is low on space while it receives that.
# So node-minority-disk.bats has this test for three nodes, in virtual time.
@test "a volume of three times the state is enough for any number of overwrites" {
	start_on 6m
	overwrite 120 20
	run ! grep 'low on disk space\|abandoned' log
	assert_no_exit
}

@test "a follower whose disk hangs does not keep the leader from freeing its log, and catches up afterwards" {
	# shellcheck disable=SC2154 # volumes.bash sets bin
	fault=$(built_fixture "${bin%/bin}" fixtures/kill/fault.so) || skip "tests/fixtures/kill/fault.c is not built"
	cat >hanging <<-END
		#!/bin/sh
		ASAN_OPTIONS=verify_asan_link_order=0 LD_PRELOAD=$fault FAULTLINE_FAULT=hang:hung-\${2%/d} exec $NODE "\$@"
	END
	chmod +x hanging
	echo ./hanging >program
	start_on 6m 6m 6m
	kv transfer n1
	overwrite 20 20
	touch hung-n3
	overwrite 60 20
	rm hung-n3
	kv wait caught-up
	grep -q "node 'n3'.*snapshot installed" log
	assert_no_exit
}

@test "volumes that another program fills keep serving reads, deletes, leases and backups, also after a restart" {
	start_on 16m 16m 16m
	seq 1000 | sed "s/.*/[\"k&\",\"$(printf '%01000d' 0)\"]/" | kv import
	kv lease --ttl 10m held
	kv wait caught-up
	fill n1 n2 n3
	assert_refused put new 1
	kv net restart '*'
	kv delete k1
	kv txn '[["d","k2"],["d","k3"]]'
	eventually request_has '"type":"keep","lease":"held"' keep_ok
	eventually request_has '"type":"lease","lease":"held","ttl":600000' lease_ok
	eventually request_has '"type":"lease","lease":"new","ttl":600000' '"code":11,"text":"disk full: '
	kv backup saved
	assert_equal "$(grep -c '{"key":"k' saved)" 997
	empty n1 n2 n3
	kv put new 1
	assert_no_exit
}

@test "on full volumes a key can get a timer and expires, but a new key with a timer is refused" {
	start_on 8m 8m 8m
	kv put old --from value
	kv wait caught-up
	fill n1 n2 n3
	assert_refused put new 1 --ttl 1h
	kv txn '["ttl","old",50]'
	eventually request_has '"type":"read","key":"old"' '"code":20'
	assert_no_exit
}

@test "a leader with a full volume hands over, does not stop the majority, and catches up when it has room" {
	start_on 8m 64m 64m
	kv transfer n1
	fill n1
	overwrite 30 10
	kv put last 1
	eventually health_is 0 '^healthy: leader n[23]; lagging: n1; low on disk: n1; '
	assert_equal "$(kv --to n1 get last)" 1
	empty n1
	kv wait caught-up
	assert_equal "$(kv --to n1 get --stale last)" 1
	assert_no_exit
}

@test "a leader whose volume is too small for one write hands over, and that write succeeds" {
	start_on 2m 64m 64m
	kv transfer n1
	request_has "\"type\":\"write\",\"key\":\"a\",\"value\":\"$(printf %01200000d 0)\"" write_ok
	grep -q "node 'n1' is transferring leadership: its disk is full" log
}

@test "a leader with room refuses a write for which no majority has room" {
	start_on 64m 4m 4m
	kv transfer n1
	fill n2 n3
	assert_refused put a 1
	assert_output --regexp "on 'n[23]', 'n[23]'"
	empty n2
	kv put a 1
	kv net crash n2
	assert_refused put b 1
}

@test "a snapshot that finds no room is abandoned, and is received later" {
	start_on 64m 64m 8m
	kv net crash n3
	overwrite 10 10
	for n in n1 n2 n1 n2; do
		kv put marker $n
		eventually request_has '"type":"read","key":"marker"' read_ok $n
		kv --to $n snapshot
	done
	fill n3
	kv net restart n3
	eventually grep -q "node 'n3' has abandoned snapshot [0-9]*, and will retry" log
	empty n3
	kv wait caught-up
	assert_no_exit
}

@test "a snapshot uses the blocks that the log has preallocated, and so frees that log" {
	start_on 48m -- --segment-size 4M
	overwrite 50 20
	# A node that runs might free space while the filler still grows.
	kv net crash n1
	fill_quietly n1
	kv net restart n1
	for ((i = 0; i < 15; i++)); do
		kv delete "k$i"
	done
	kv put a 1
	assert_no_exit
}

@test "a write that is too long for the volume is refused and shows in kv health, while short writes continue" {
	start_on 2m
	head -c 1200000 /dev/zero | tr '\0' x >long
	assert_refused put a --from long
	kv put a 1
	eventually is_refused_and_shown
}

is_refused_and_shown() {
	is_refused put a --from long && health_is 0 '; low on disk: n1; '
}

@test "a metrics file on a full volume does not end the node" {
	start_on 4m -- --metrics n1/metrics
	fill n1
	eventually grep -q 'the metrics file is not updated until disk space is available' log
	empty n1
	kv put a 1
	assert_no_exit
}

@test "a register that is changed often does not keep the old log on a volume of one segment" {
	[ "$NODE" = paxos-node ] || skip "only paxos-node has registers"
	start_on 4m -- --segment-size 4M
	from=null
	for ((i = 0; i < 45; i++)); do
		to="\"$i$(<value)\""
		eventually request_has "\"type\":\"change\",\"instance\":\"r\",\"from\":$from,\"to\":$to" change_ok
		from=$to
	done
	kv put a 1
}

@test "a refused register request names the disk" {
	[ "$NODE" = paxos-node ] || skip "only paxos-node has registers"
	start_on 4m 4m 4m
	eventually request_has '"type":"propose","instance":"a","value":1' propose_ok
	fill n1 n2 n3
	eventually request_has '"type":"propose","instance":"b","value":1' '"code":11,"text":"disk full: '
	empty n1 n2 n3
	eventually request_has '"type":"propose","instance":"c","value":1' propose_ok
}
