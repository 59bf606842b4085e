#!/usr/bin/env bats
# Transfers of the leadership to a node that cannot vote yet.  Each test is a script in virtual time.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,unsanitized
# inputs: $NODE kv netfault simtime

load timing.bash

@test "a transfer waits for an initial member that still awaits the replies to its hello" {
	# Paxos elects no leader until n1 has had replies, so it gets the ones that are not final.
	cat >filter <<-'END'
		while read -r line; do
			if [[ $line != *hello_ok* || -e hears ]]; then
				echo "$line"
			elif [[ $1 == paxos-node ]]; then
				jq -c '.body += {fresh: true, unsure: true}' <<<"$line"
			fi
		done
	END
	with_cluster -n "n1=bash filter $NODE | $NODE --data n1" -n "n2=$NODE --data n2" -n "n3=$NODE --data n3" <<-'END'
		kv --to n2 transfer n1 &
		sleep 0.3
		touch hears
		wait $!
		kv --to n1 status | grep '"role":"leader"'
	END
}

@test "a transfer to a voter that lost its directory and cannot be readmitted fails" {
	[ "$NODE" = raft-node ] || skip "with Paxos, the request times out when the leader loses its quorum"
	with_cluster -n 2 -- "$NODE" --data '{id}' --election-timeout 2s-4s <<-'END'
		kv transfer n1
		kv put a 1
		kv net crash n2
		rm -r n2
		kv net restart n2
		sleep 1
		kv --to n1 transfer n2 2>&1 | grep 'the named node cannot lead'
	END
}
