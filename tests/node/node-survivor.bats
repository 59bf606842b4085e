#!/usr/bin/env bats
# What a node reports and serves after other nodes or its own disk are lost.  Each test is a script in virtual time.
# bats file_tags=tool:kv,tool:raft-node,tool:paxos-node,tier:rest,each-protocol,unsanitized,second-long
# inputs: $NODE kv netfault simtime

# shellcheck disable=SC2154     # set by node.bash
load timing.bash

@test "a survivor that restarts alone serves what it had applied a second before, as a leader or a follower" {
	with_cluster -n 3 -- "$NODE" --data '{id}' <<-'END'
		kv transfer n1
		seq 300 | sed 's/.*/["k&",&]/' | kv import
		kv put last 1
		sleep 1
		kv net crash n1 n2 n3
		for node in n1 n2 n1; do
			kv net restart $node
			[ "$(kv --to $node get --stale last)" = 1 ]
			[ "$(kv --to $node list --stale k | wc -l)" = 300 ]
			kv --to $node backup --stale file
			[ "$(grep -c '{"key":"k' file)" = 300 ]
			kv net crash $node
		done
	END
}

@test "a survivor does not serve an entry that it never saw committed" {
	with_cluster -n 3 -- "$NODE" --data '{id}' <<-'END'
		kv transfer n1
		kv put x committed
		kv net crash n2 n3
		kv -t 1s --to n1 put x uncommitted && exit 1
		grep -q uncommitted n1/*.log
		kv net restart n1
		[ "$(kv --to n1 get --stale x)" = committed ]
	END
}

@test "a busy cluster stores its commit index without more flushes, and an idle one with a single flush" {
	with_cluster -n 3 -- "$NODE" --data '{id}' <<-'END'
		flushes() { kv --to n1 status | jq .counters.flushes; }
		kv transfer n1
		kv put x 0
		before=$(flushes)
		for i in $(seq 20); do
			sleep 0.1
			kv put x $i
		done
		[ "$(flushes)" = $((before + 20)) ]
		[ "$(grep -c '{"commit":' n1/*.log)" -ge 20 ]
		sleep 5
		[ "$(flushes)" = $((before + 21)) ]
	END
}

@test "a node with a new directory refuses stale backups until it has caught up" {
	with_cluster -n 3 -- "$NODE" --data '{id}' <<-'END'
		kv put x 1
		kv net crash n1 n2 n3
		rm -r n1
		for start in 1 2; do
			kv net restart n1
			kv -t 1s --to n1 backup --stale file 2>error && exit 1
			grep -q 'has not caught up with a leader: use another node' error
		done
		[ ! -e file ]
		kv net restart n2 n3
		kv -t 30s wait caught-up
		kv net crash n2 n3
		[ "$(kv --to n1 get --stale x)" = 1 ]
	END
}

@test "kv wait caught-up returns only when the cluster survives the loss of another disk" {
	with_cluster -n 3 --delay 100ms -- "$NODE" --data '{id}' --election-timeout 2s-3s <<-'END'
		kv -t 30s put x 0
		kv -t 30s transfer n1
		for node in n2 n3 n1 n2; do
			kv net crash $node
			rm -r $node
			kv net restart $node
			kv -t 60s wait caught-up $node
		done
		kv -t 30s put x 1
	END
}

@test "kv wait caught-up fails for a replaced node that no quorum can admit" {
	with_cluster -n 3 -- "$NODE" --data '{id}' --election-timeout 20s <<-'END'
		kv -t 60s transfer n1
		kv put x 1
		kv wait caught-up
		kv net crash n2 n3
		rm -r n2
		kv net restart n2
		kv --to n1 -t 15s wait caught-up n2 2>error && exit 1
		grep -q "'n2' has caught up, but cannot vote" error
	END
}

@test "a restarted node of a restored cluster reports its indexes with the jump" {
	printf '%s\n' 'kv put a 1' 'kv backup file' | with_cluster -n 1 -- "$NODE" --data first
	rm -f net
	with_cluster -n 3 -- "$NODE" --data '{id}' --restore file <<-'END'
		index() { kv --to $1 status | jq .last_index; }
		kv put a 2
		kv wait caught-up
		before=$(index n1)
		[ "$before" -gt 1000000 ]
		kv net crash n1 n2 n3
		for node in n1 n2 n3; do
			kv net restart $node
			[ "$(index $node)" = "$before" ]
			kv net crash $node
		done
	END
}
