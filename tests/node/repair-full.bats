#!/usr/bin/env bats
# A damaged node whose volume is full rejoins its cluster.
# bats file_tags=tool:raft-node,tool:paxos-node,tool:kv,tier:rest,each-protocol
# inputs: $NODE netfault kv
# shellcheck disable=SC2154 # volumes.bash sets network

load repair.bash
load volumes.bash

# Leaves n3 with a log of 1 MB and a state of 100 kB.
setup() {
	volumes_setup
	start_on 64m 64m 8m -- --snapshot-every 100G
	for _ in $(seq 10); do kv put precious --from value; done
	kv wait caught-up
	data=/proc/$network/cwd/n3/d
}

teardown() {
	volumes_teardown
}

stop_and_damage() {
	kv net crash n3
	flip "$data/00000001.log" precious
}

rejoins() {
	fill_quietly n3
	kv net restart n3
	eventually grep -q "'n3' has repaired its files from its peers" log
	assert_equal "$(kv --to n3 get --stale precious)" "$(<value)"
	eventually grep -q 'needs the room$' log
	assert [ ! -e "$data/damaged" ]
	assert_no_exit
}

@test "a damaged node on a full volume uses its reserve to rejoin" {
	stop_and_damage
	rejoins
}

# bats test_tags=long
@test "a damaged node whose log has used up the reserve deletes old files to rejoin" {
	stop_and_damage
	: >"$data/disk-reserve"
	rejoins
}

# bats test_tags=long
@test "a damaged node on a full volume deletes no link to a segment, because that frees nothing" {
	stop_and_damage
	: >"$data/disk-reserve"
	mkdir elsewhere && mv "$data"/*.log elsewhere && ln -s "$PWD"/elsewhere/* "$data"
	fill_quietly n3
	kv net restart n3
	eventually grep -q 'No space left on device' log
	assert [ -f "$data/00000001.log" ]
}

# bats test_tags=long
@test "a running node without room for a snapshot reports its pending repair, and rejoins after a restart" {
	kv net pause n3
	flip "$data/00000001.log" precious
	: >"$data/disk-reserve"
	fill_quietly n3
	kv net resume n3
	request_has '"type":"scrub"' scrub_ok n3
	eventually health_is 1 'n3 has not completed a repair'
	kv net crash n3
	rejoins
}
