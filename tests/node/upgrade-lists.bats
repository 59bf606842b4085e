#!/usr/bin/env bats
# kv list --keys and kv leases in a cluster with a node of 0.6.0.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:peers,each-protocol,unsanitized
# inputs: .git $NODE netfault kv simtime
# shellcheck disable=SC2154 # releases.bash sets older

load timing.bash
load releases.bash

@test "an older node serves list --keys, and leases names it as too old" {
	from c5b20c4e
	with_cluster -n "n1=$older/bin/$NODE" -n "n2=$NODE" -n "n3=$NODE" <<-'END'
		kv transfer n1
		kv put a 12345
		kv lease worker --ttl 1h
		for node in n1 n2; do
			[ "$(kv --to $node list --keys --json)" = '{"key":"a","size":5}' ]
			kv --to $node leases 2>&1 | grep "node '$node' or its leader is older than version 0.7.0"
		done
		kv transfer n2
		kv --to n3 leases | grep ^worker
	END
}
