#!/usr/bin/env bats
# Clusters in which disks are rolled back to older copies.  Each test is a script in virtual time.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,unsanitized
# inputs: $NODE kv netfault simtime tests/fixtures/kill/fault.c

# shellcheck disable=SC2154     # set by node.bash
load timing.bash

# with_rollback [NETFAULT-ARGUMENT...] <SCRIPT: as with_cluster.  The script can call the functions below.
with_rollback() {
	(($#)) || set -- -n 3 -- "$NODE" --data '{id}'
	cat >steps <<-'END'
		copy_disks() {
			kv wait caught-up
			kv net pause "$@"
			for node; do cp -a $node $node.copy; done
			kv net resume "$@"
		}
		write() {
			for i in 1 2 3 4 5 6; do kv --to ${2:-n1} put owner $1; done
		}
		# n1 and n2 return to their copies, and elect a leader without n3.
		roll_back() {
			kv net isolate n3
			kv net crash n1 n2
			for node in n1 n2; do rm -r $node; mv $node.copy $node; done
			kv net restart n1 n2
			kv --to n1 wait leader
		}
		compact() {
			for round in 1 2; do
				write $1
				for node in "${@:2}"; do kv --to $node snapshot; done
			done
		}
		# n3 has exited so many times, and the other two still serve.
		n3_stopped() {
			sleep 3
			[ "$(grep -c "node 'n3' stops: its committed entries contradict" log)" = $1 ]
			[ "$(grep -c "' stops: " log)" = $1 ]
			[ "$(grep -c "n3.*status 3" log)" = $1 ]
			kv --to n1 put last 1
		}
		all_read() {
			kv -t 30s wait caught-up
			for node in n1 n2 n3; do [ "$(kv --to $node get owner)" = $1 ]; done
		}
		kv put owner old
	END
	cat steps - >scenario
	with_cluster "$@" <scenario || {
		cat log
		false
	}
}

@test "a follower stops when a rolled-back majority leads, stops again at its next start, and rejoins as advised" {
	with_rollback <<-'END'
		kv transfer n1
		copy_disks n1 n2
		write lost
		kv wait caught-up
		roll_back
		kv net heal
		n3_stopped 1
		cat n3/*.log | cksum >before
		compact new n1 n2
		kv net restart n3
		n3_stopped 2
		cat n3/*.log | cksum | cmp - before
		eval "$(sed -n "s/.*to keep the leader's data: run .\(.*\). and start.*/\1/p" log | tail -n 1)"
		kv net restart n3
		all_read new
	END
	grep -q lost n3.diverged/*.log
}

@test "the advice to keep a stopped node's data recovers the lost writes" {
	with_rollback <<-'END'
		copy_disks n1 n2
		write kept
		kv wait caught-up
		roll_back
		write dropped
		kv net heal
		n3_stopped 1
		kv net crash n1 n2
		eval "$(sed -n "s/.*to keep this node's data: .* run .\(.*lose-writes\).*/\1/p" log)"
		kv net restart n3
		[ "$(kv --to n3 get owner)" = kept ]
	END
}

@test "the old leader stops, and does not stop the rolled-back majority" {
	with_rollback <<-'END'
		kv transfer n3
		copy_disks n1 n2
		write lost
		kv net pause n3
		roll_back
		write new
		kv net heal
		kv net resume n3
		n3_stopped 1
	END
}

@test "a node stops when the rolled-back majority uses the same term and indexes again" {
	local patient="$NODE --data {id} --election-timeout 100s"
	with_rollback -n n1="$NODE --data n1" -n n2="$patient" -n n3="$patient" <<-'END'
		kv wait caught-up
		kv net crash n1 n2
		for node in n1 n2; do cp -a $node $node.copy; done
		kv net isolate n3
		kv net restart n1 n2
		kv --to n1 wait leader
		kv net heal
		kv wait caught-up
		compact lost n3
		term() { kv --to n1 status | jq '.term // .ballot[0]'; }
		before=$(term)
		roll_back
		compact new n1 n2
		write new
		[ "$(term)" = "$before" ]
		kv net heal
		n3_stopped 1
	END
}

@test "a node stops when the rolled-back majority has a lower term" {
	with_rollback <<-'END'
		copy_disks n1 n2
		for round in 1 2 3; do
			kv net restart n1 n2
			for node in n1 n2; do kv -t 10s transfer $node; done
		done
		write lost
		kv wait caught-up
		roll_back
		write new
		kv net heal
		n3_stopped 1
	END
}

@test "a node that was down during the rollback stops instead of installing a later leader's snapshot" {
	with_rollback <<-'END'
		copy_disks n1 n2
		write lost
		sleep 1
		kv net crash n3
		roll_back
		for node in n1 n2 n1; do
			compact new n1 n2
			kv -t 10s --to n1 transfer $node
		done
		kv net heal
		kv net restart n3
		n3_stopped 1
	END
	grep -q lost n3/*.log
}

@test "a node compares the entries of a leader that sends no lineage" {
	local older="sh -c '$NODE --data {id} | sed -u \"s/,.lineage.:[^}]*\\]\\]//\"'"
	with_rollback -n n1="$older" -n n2="$older" -n n3="$NODE --data n3" <<-'END'
		copy_disks n1 n2
		write lost
		kv wait caught-up
		roll_back
		kv net heal
		kv --to n1 put owner new
		n3_stopped 1
	END
}

@test "one rolled-back node catches up, whether it followed or led" {
	with_rollback -n 3 --delay uniform:1ms,30ms --duplicate 0.2 -- "$NODE" --data '{id}' <<-'END'
		for leader in n1 n2; do
			kv transfer $leader
			copy_disks n2
			write $leader
			kv transfer n3
			write $leader
			kv net crash n2
			rm -r n2
			mv n2.copy n2
			kv net restart n2
			all_read $leader
		done
	END
	run ! grep -E 'stops|diverged' log
}

@test "the leader reports a follower that has lost an entry or a register, but not one that crashed or has an empty directory" {
	with_rollback -n 3 --delay uniform:1ms,30ms --duplicate 0.2 -- "$NODE" --data '{id}' <<-'END'
		reports() { sleep 3; grep -c "node 'n2' has lost entries that it acknowledged" log || true; }
		kv transfer n1
		write crash && kv net crash n2 && kv net restart n2
		write empty && kv net crash n2 && rm -r n2 && kv net restart n2
		[ "$(reports)" = 0 ]
		copy_disks n2
		if [ "$NODE" = paxos-node ]; then kv propose boss alice; else write lost; fi
		sleep 1
		kv net crash n2 && rm -r n2 && mv n2.copy n2 && kv net restart n2
		[ "$(reports)" = 1 ]
		kv net crash n2 && kv net restart n2
		[ "$(reports)" = 1 ]
	END
}

@test "a cluster continues when all of its disks are rolled back, each to another time" {
	with_rollback <<-'END'
		for node in n1 n2 n3; do
			write $node
			kv transfer $node
			copy_disks $node
		done
		kv net crash n1 n2 n3
		for node in n1 n2 n3; do rm -r $node; mv $node.copy $node; done
		kv net restart n2 n3
		kv --to n2 put owner new
		kv net restart n1
		all_read new
	END
}
@test "a node stops after it has loaded a snapshot that it received before the rollback" {
	find_fault
	with_rollback -n 3 -- env "LD_PRELOAD=$fault" 'FAULTLINE_FAULT=hang:hung-{id}' "$NODE" --data '{id}' <<-'END'
		kv transfer n1
		copy_disks n1 n2
		kv net isolate n3
		compact lost n1 n2
		touch hung-n3
		kv net heal
		sleep 2
		ls n3/*.part
		roll_back
		write new
		kv net heal
		sleep 2
		rm hung-n3
		n3_stopped 1
	END
}
