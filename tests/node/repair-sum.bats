#!/usr/bin/env bats
# A snapshot in which a whole record was replaced is damaged, although each record has a valid checksum.
# bats file_tags=tool:raft-node,tool:paxos-node,tool:kv,tier:rest,each-protocol,sanitized-long
# inputs: $NODE netfault kv simtime

load ../lib/setup
load start.bash

NODE=${NODE:-raft-node}

# with_stale_record <SCRIPT: runs it once n1 leads, and its snapshot has the balance 250. `make_stale` changes that to 100.
with_stale_record() {
	script < <(
		cat <<-'.'
			cluster=(-n 3 -- $NODE --data {id})
			start "${cluster[@]}"
			kv transfer n1 && kv put balance 100 && kv --to n1 snapshot
			old=$(grep -h '"balance"' n1/*.snapshot)
			kv put balance 250 && kv --to n1 snapshot && kv --to n1 put other 1 && kv --to n1 snapshot && kv wait caught-up
			make_stale() { sed -i "s/.*\"${1:-balance}\".*/$old/" "$(ls n1/*.snapshot | tail -n 1)"; }
		.
		cat
	)
}

@test "a node that starts from a snapshot with a stale record rejoins" {
	with_stale_record <<-'.'
		stop; make_stale; start "${cluster[@]}"
		sleep 10
		kv --to n1 get --stale balance; field n1 .counters.damaged_files
	.
	assert_output $'250\n1'
	assert_regex "$(cat log)" 'do not match the checksum in the manifest'
}

@test "a node rejoins if the stale record repeats a key" {
	with_stale_record <<-'.'
		stop; make_stale other; start "${cluster[@]}"
		sleep 10
		kv --to n1 get --stale other; field n1 .counters.damaged_files
	.
	assert_output $'1\n1'
}

@test "the scrubber finds a stale record, and the node writes the snapshot again" {
	with_stale_record <<-'.'
		make_stale
		sleep 65
		field n1 .counters.repairs
		stop; start "${cluster[@]}"
		kv wait caught-up && kv --to n1 get --stale balance; field n1 .counters.damaged_files
	.
	assert_output $'1\n250\n0'
}

@test "a backup has no stale record" {
	with_stale_record <<-'.'
		make_stale
		kv --to n1 backup - 2>/dev/null | grep -o '"balance","value":[0-9]*'
	.
	assert_output '"balance","value":250'
}

@test "a leader sends no stale record to an empty node" {
	with_stale_record <<-'.'
		kv net crash n3 && rm -r n3
		kv put other 2 && kv --to n1 snapshot && make_stale
		kv net restart n3
		kv wait caught-up && kv --to n3 get --stale balance; field n3 .counters.snapshots_installed
	.
	assert_output $'250\n1'
}

@test "the snapshot of a restored node has a checksum" {
	with_stale_record <<-'.'
		kv backup saved 2>/dev/null; stop; rm -r n?
		start -n 1 -- $NODE --data {id} --restore saved
		kv get balance; stop; make_stale
		$NODE --id n1 --data n1 </dev/null 2>&1 | grep -o 'do not match the checksum in the manifest'
	.
	assert_output $'250\ndo not match the checksum in the manifest'
}
