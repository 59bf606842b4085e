#!/usr/bin/env bats
# The running checksum by which replicas compare their applied entries.  Each test is a script in virtual time.
# bats file_tags=tool:kv,tool:raft-node,tool:paxos-node,tier:rest,each-protocol,unsanitized,second-long
# inputs: $NODE kv kvload netfault simtime tests/node/edit-log

load timing.bash

# with_nodes <SCRIPT: as with_cluster, with directories and metrics.  `damage NODE` changes one entry of a node.
with_nodes() {
	export EDIT_LOG=$BATS_TEST_DIRNAME/edit-log
	cat - >steps
	with_cluster -n 3 -- "$NODE" --data '{id}' --metrics '{id}.prom' --metrics-every 500ms <<-'END'
		damage() {
			kv wait caught-up
			sleep 1
			kv net crash $1
			"$EDIT_LOG" '"original"' '"modified"' $1/*.log
			kv net restart $1
		}
		differ() {
			sleep 4
			kv health >verdict && exit 1
			grep -q "^unhealthy: replicas differ: $1 at or before index [0-9]" verdict
		}
		. ./steps
	END
}

@test "an entry that differs fails kv health until that node is replaced, also after snapshots and restarts" {
	with_nodes <<-'END'
		kv put x original
		kv transfer n1
		damage n3
		differ 'n1 and n3'
		[ "$(kv --to n3 get --stale x)" = modified ]
		grep -qx 'faultline_checksum_mismatch{id="n3"} 1' n3.prom
		grep -qx 'faultline_checksum_mismatch{id="n2"} 0' n2.prom
		[ "$(grep -c "node 'n3' differs from 'n1'" log)" = 1 ]
		for node in n1 n2 n3; do kv put y $node; kv wait caught-up; kv --to $node snapshot; done
		sleep 1
		kv net restart '*'
		kv -t 30s transfer n2
		differ 'n2 and n3'
		kv net crash n3
		rm -r n3
		kv net restart n3
		kv -t 30s wait caught-up
		sleep 4
		kv health
		[ "$(cat n?.prom | grep -c '^faultline_checksum_mismatch.* 0$')" = 3 ]
	END
}

@test "the index of a difference stays the same after the batches around it are compacted" {
	with_nodes <<-'END'
		burst() { kvload --leader --clients 100 --mix write=1 --ops 300 >/dev/null; }
		differences() { kv status | grep -o '"differs":{[^}]*}'; }
		kv put x original
		kv transfer n1
		burst
		grep -q '"batch"' n1/*.log
		damage n3
		differ 'n1 and n3'
		differences >before
		for _ in 1 2 3; do burst; kv --to n1 snapshot; sleep 1; done
		differences | diff before -
	END
}

@test "a node with another entry does not get or keep the leadership, and forwards reads" {
	with_nodes <<-'END'
		kv put x original
		kv transfer n1
		damage n3
		kv -t 30s transfer n3 2>error || grep outvoted error
		differ 'n[12] and n3'
		[ "$(kv wait leader)" != n3 ]
		[ "$(kv --to n3 get x)" = original ]
	END
}

@test "a restored cluster raises no alarm, and still detects a later difference" {
	with_nodes <<-'END'
		kv put before 1
		kv backup saved
		kill $!
		wait
		rm -r n1 n2 n3
		netfault --listen unix:net -n 3 -- "$4" --data {id} --restore saved 2>log </dev/null &
		kv -t 30s put x original
		kv transfer n1
		sleep 4
		kv health
		grep differs log && exit 1
		damage n2
		differ 'n1 and n2'
	END
}
