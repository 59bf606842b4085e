#!/usr/bin/env bats
# Earlier releases accept the entry that compares the replicas, and a manifest with a snapshot's checksum.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:peers,each-protocol
# inputs: .git $NODE netfault kv simtime
# shellcheck disable=SC2154 # releases.bash sets older

load ../lib/setup
load releases.bash
load start.bash

NODE=${NODE:-raft-node}

# upgrade_from COMMIT [VERDICT]: n3 runs that release at first, and gets this verdict. n2 is downgraded to it for a while.
upgrade_from() {
	from "$1"
	OLD=$older/bin/$NODE script <<-'.'
		echo "if [ -e old.\$1 ]; then exec $OLD --data \$1; else exec $NODE --data \$1; fi" >run
		restart() { kv net crash $1 && kv net restart $1 && kv wait caught-up; }
		touch old.n3
		start -n 3 -- sh run {id}
		kv put a 1; kv cas a 5 6 2>/dev/null; kv transfer n1
		kv scrub; kv wait caught-up && kv --to n2 snapshot
		touch old.n2; restart n2; kv put a 2; kv wait caught-up && kv --to n2 snapshot
		rm old.*; restart n2; restart n3
		kv scrub
	.
	assert_output - <<-.
		n1: intact
		n2: intact
		n3: ${2:-not checked: no such request}
		n1: intact
		n2: intact
		n3: intact
	.
	refute_regex "$(cat log)" 'differ|damaged'
}

@test "replicas agree during and after an upgrade from 0.1.0" {
	upgrade_from 47ae399
}

@test "replicas agree during and after an upgrade from 0.4.0" {
	upgrade_from bef8e5e5
}

@test "replicas agree during and after an upgrade from 0.5.0" {
	upgrade_from 964e10be
}

@test "replicas agree during and after an upgrade from 0.6.0" {
	upgrade_from c5b20c4e \
		'files intact; state not compared: it needs a leader and a follower of one release that are not taking snapshots'
}
