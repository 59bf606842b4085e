#!/usr/bin/env bats
# A cluster with an outvoted replica returns to the previous release, and kv health checks that release. All scripts run in virtual time.
# bats file_tags=tool:raft-node,tool:paxos-node,tool:kv,tier:peers,each-protocol,unsanitized,second-long
# inputs: .git $NODE netfault kv simtime

load ../lib/setup
load releases.bash
load start.bash
load wrong_replica.bash

NODE=${NODE:-raft-node}

@test "the previous release opens the directory of an outvoted node, and health finds a member that is cut off there" {
	require_previous_release
	with_wrong_replica <<-'.'
		kv scrub >/dev/null; sleep 0.5; stop; ls n?/mismatches | wc -l
		start -n 3 -- "$older/$NODE" --data {id}
		kv put balance 300 && kv transfer n1 && kv wait caught-up && kv net isolate n3
		kv health | cut -d ';' -f 1,2
		kv net heal && kv wait caught-up && stop
		start "${cluster[@]}"
		kv wait caught-up; sleep 3; kv health | cut -d : -f 1
	.
	assert_output $'3\ndegraded: leader n1; unreachable: n3\nhealthy'
}
