#!/usr/bin/env bats
# kv leases: the remaining time.  Each test is a script in virtual time.
# bats file_tags=tool:kv,tool:raft-node,tool:paxos-node,tier:rest,each-protocol,unsanitized
# inputs: $NODE kv netfault simtime tests/node/node.bash tests/node/timing.bash

load ../node/timing.bash

@test "the remaining time counts down at every node, and starts again with a renewal or a new leader" {
	with_cluster <<-'END'
		remains() {
			for node in "${@:2}"; do
				[ "$(kv --to "$node" leases --json | jq '.remaining_ms / 1000 | round')" = "$1" ] || fail "$(kv leases)"
			done
		}
		kv transfer n1
		kv lease worker --ttl 60s
		sleep 20
		remains 40 n1 n2 n3
		kv keep worker
		sleep 5
		remains 55 n1 n2 n3
		kv transfer n2
		sleep 10
		remains 50 n1 n2 n3
		kv net crash n2
		kv leases --json | jq -e '.remaining_ms | 49000 < . and . < 53000'
		sleep 53
		[ -z "$(kv leases)" ]
	END
}
