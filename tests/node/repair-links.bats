#!/usr/bin/env bats
# A node's files as symbolic links to regular files.
# bats file_tags=tool:raft-node,tool:paxos-node,tool:kv,tier:rest,each-protocol,sanitized-long
# inputs: $NODE netfault kv simtime

load ../lib/setup
load start.bash
load repair.bash

NODE=${NODE:-raft-node}

# Leaves three directories.  Each file of n2 is a relative link into the directory `elsewhere`.
linked_cluster() {
	script <<-'.'
		start -n 3 -- $NODE --data {id}
		fill 1 5 && kv --to n2 snapshot && fill 6 9
	.
	mv n2 elsewhere && mkdir n2 && ln -sr elsewhere/* n2
}

@test "--new-cluster-may-lose-writes copies the contents of linked files, and skips other links" {
	linked_cluster
	cp -r elsewhere before
	ln -s missing n2/dangling
	echo mine >notes && ln -s ../notes n2/notes
	run -0 "$NODE" --id n2 --data n2 --new-cluster-may-lose-writes
	diff -r -x lock -x 'disk-reserve*' before n2.old
	assert_equal "$(find n2.old -type l)" ''
}

@test "--new-cluster-may-lose-writes copies a linked record of mismatches" {
	script <<-'.'
		seed 3
		echo damaged >n2/mismatches
		start -n 3 -- $NODE --data {id}
		kv wait caught-up && sleep 5
	.
	mv n2/mismatches record && ln -s ../record n2/mismatches && cp record before
	run -0 "$NODE" --id n2 --data n2 --new-cluster-may-lose-writes
	cmp before n2.old/mismatches
}

@test "relative links still lead to their files after a rejoin has set them aside" {
	linked_cluster
	flip "$(grep -l '"k7"' elsewhere/*.log)" '"k7"'
	cp -r elsewhere before
	script <<-'.'
		start -n 3 -- $NODE --data {id}
		sleep 10
		field n2 '[.counters.repairs, .repairing]'
	.
	assert_output '[1,null]'
	diff -r -x lock -x disk-reserve -x rejoined before n2/before-rejoin
}

@test "a node replaces a link in place of its reserve, and leaves the target unchanged" {
	linked_cluster
	cp elsewhere/disk-reserve before
	script <<-'.'
		start -n 3 -- $NODE --data {id}
		fill 10 12
	.
	assert [ ! -L n2/disk-reserve ]
	assert [ -s n2/disk-reserve ]
	cmp before elsewhere/disk-reserve
}
