#!/usr/bin/env bats
# Logs that are long: all nodes come back, whatever there is to read, to tell each other and to propose again.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE faultline kv kvload netfault

load store.bash

@test "all are killed with a long log and no snapshot, and come back with all of it" {
	# kvload does not repeat the writes that an election would lose.
	start 3 --snapshot-every 1T --election-timeout 3s
	cluster_wait_leader
	kvload --leader --clients 500 --mix write=1 --ops 60000 --keys 60000 --timeout 60s >/dev/null
	write n1 1 2 3
	for _ in 1 2; do
		node_crash n1 n2 n3
		node_restart n1 n2 n3
		cluster_wait_leader
		for name in n1 n2 n3; do
			assert_has $name 1 2 3
			node_wait $name '.last_applied >= 60003'
		done
	done
}
