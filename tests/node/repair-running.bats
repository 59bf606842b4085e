#!/usr/bin/env bats
# Running nodes find damage to their files, and repair it from memory. All scripts run in virtual time.
# bats file_tags=tool:raft-node,tool:paxos-node,tool:kv,tier:rest,each-protocol,sanitized-long
# inputs: $NODE paxos-node netfault kv simtime
# shellcheck disable=SC2016 # the commands are for the scripts

load ../lib/setup
load start.bash

NODE=${NODE:-raft-node}

# repairs COMMAND: the command damages the directory $dir of each node. No election may follow, and no key may be lost.
# Heartbeats are most of the cost of the minute until the next scrub, so they are rare here.
repairs() {
	DAMAGE=$1 script <<-'.'
		cluster=(-n 3 -- $NODE --data {id} --segment-size 64K --heartbeat 140ms)
		start "${cluster[@]}"
		fill 1 30
		for id in n1 n2 n3; do kv --to $id snapshot; done
		fill 31 90
		sleep 1
		: >log
		for dir in n1 n2 n3; do eval "$DAMAGE"; done
		sleep 65
		for id in n1 n2 n3; do field $id '[.counters.repairs > 0, .repairing]'; done | sort -u
		kv put k0 0
		cp log during
		restart_and_count "${cluster[@]}"
	.
	assert_output $'[true,null]\n91\nintact'
	refute_regex "$(cat during)" 'elect|ended'
	assert_equal "$(grep -c 'has repaired its files from memory' during)" 3
}

# bats test_tags=long
@test "a flipped bit in a closed segment of every node is repaired" {
	repairs 'flip $(grep -l \"k35\" $dir/*.log) k35'
}

@test "a flipped bit in the current segment of every node is repaired" {
	repairs 'flip $(grep -l \"k90\" $dir/*.log) k90'
}

# bats test_tags=long
@test "a flipped bit in a segment that the snapshot covers is repaired" {
	repairs 'flip $dir/00000001.log \"log\"'
}

# bats test_tags=long
@test "a flipped bit in the snapshot of every node is repaired" {
	repairs 'flip $dir/*.snapshot k17'
}

# repairs_snapshots COUNT: damages that many of the two snapshots of n2, starting with the previous one.
repairs_snapshots() {
	COUNT=$1 script <<-'.'
		start -n 3 -- $NODE --data {id}
		for keys in '1 5' '6 9'; do fill $keys && kv --to n2 snapshot; done
		for file in $(ls n2/*.snapshot | head -n $COUNT); do flip $file k3; done
		kv scrub --to n2; echo $?
		ls n2/*.snapshot | wc -l
		field n2 .counters.damaged_files
		restart_and_count -n 3 -- $NODE --data {id}
	.
	assert_output $'n2: damaged, and repaired; see the node\'s log\n1\n1\n'"$1"$'\n9\nintact'
}

@test "a damaged previous snapshot is found and deleted" {
	repairs_snapshots 1
}

@test "damage to both snapshots is repaired in one pass" {
	repairs_snapshots 2
}

@test "a flipped bit in the manifest of every node is repaired" {
	repairs 'flip $dir/manifest first'
}

# Not even root can open a symbolic link to itself.
# bats test_tags=long
@test "a manifest that cannot be opened is replaced" {
	repairs 'rm $dir/manifest; ln -s manifest $dir/manifest'
}

# bats test_tags=long
@test "a removed record is repaired" {
	repairs 'perl -i -ne "print unless /\"k35\"/" $dir/*.log'
}

# bats test_tags=long
@test "truncated segments are repaired" {
	repairs 'truncate -s 1000 $dir/*.log'
}

# bats test_tags=long
@test "the deletion of every file is repaired" {
	repairs 'rm $dir/*.log $dir/*.snapshot $dir/manifest'
}

# bats test_tags=long
@test "zeros directly after the last record are repaired" {
	repairs 'last=$(grep -l \"log\" $dir/*.log | tail -n 1)
		head -c 100 /dev/zero | dd of=$last bs=1 seek=$(grep . $last | wc -c) conv=notrunc status=none'
}

@test "damaged padding stays harmless when the log grows into it" {
	script <<-'.'
		start -n 3 -- $NODE --data {id}
		fill 1 2
		head -c 16384 /dev/zero >n1.block; tr '\0' x <n1.block >n2.block; seq 3000 >n3.block
		for id in n1 n2 n3; do dd if=$id.block of=$id/00000001.log bs=4096 seek=3 conv=notrunc status=none; done
		fill 3 6
		restart_and_count -n 3 -- $NODE --data {id}
	.
	assert_output $'6\nintact'
	refute_regex "$(cat log)" 'rejoin'
}

@test "kv scrub exits with 0 for intact files, 1 after damage, and 4 if a node is down" {
	script <<-'.'
		start -n 3 -- $NODE --data {id}
		fill 1 10
		kv scrub; echo $?
		flip n2/00000001.log k5
		kv scrub; echo $?
		kv net crash n3
		kv scrub; echo $?
		kv scrub --to n2; echo $?
	.
	assert_output - <<-.
		n1: intact
		n2: intact
		n3: intact
		0
		n1: intact
		n2: damaged, and repaired; see the node's log
		n3: intact
		1
		n1: intact
		n2: intact
		n3: not checked: no reply
		4
		n2: intact
		0
	.
}

# catches_up_despite COMMAND: the command damages the entries of the leader n1 that n3 lacks.
catches_up_despite() {
	DAMAGE=$1 script <<-'.'
		start -n 3 -- $NODE --data {id}
		kv transfer n1 && fill 1 3 && kv net crash n3
		for i in $(seq 40); do printf '["big%d","%0100000d"]\n' $i $i; done | kv import >/dev/null
		eval "$DAMAGE"
		kv net restart n3
		kv -t 20s wait caught-up && kv --to n3 list --stale | wc -l
		field n1 '[.role, .counters.repairs]'
	.
	assert_output $'43\n["leader",1]'
}

@test "kv scrub stops waiting for a node that has exited during its check" {
	script <<-'.'
		start -n 3 -- $NODE --data {id}
		fill 1 10
		# The comparison of the states needs a follower, and so stays pending.
		kv net partition n1 n2 n3
		timeout 300 kv scrub --to n3 &
		sleep 0.05 && kv net crash n3
		wait $!
		echo $?
	.
	assert_output $'n3: not checked: no reply\n4'
}

@test "a leader sends a snapshot instead of an entry that it cannot read" {
	catches_up_despite 'flip n1/00000001.log big1'
}

@test "a leader sends a snapshot instead of a segment that it cannot open" {
	catches_up_despite 'rm n1/00000001.log; ln -s 00000001.log n1/00000001.log'
}

@test "a single node repairs itself" {
	script <<-'.'
		start -n 1 -- $NODE --data {id}
		fill 1 10
		flip n1/00000001.log k5
		kv scrub >/dev/null
		restart_and_count -n 1 -- $NODE --data {id}
	.
	assert_output $'10\nintact'
}

@test "registers in a damaged segment survive its repair" {
	NODE=paxos-node
	script <<-'.'
		start -n 3 -- $NODE --data {id}
		kv propose color crimson >/dev/null
		sleep 1
		for id in n1 n2 n3; do flip $id/00000001.log crimson; done
		kv scrub >/dev/null
		restart_and_count -n 3 -- $NODE --data {id}
		kv propose color blue
	.
	assert_output $'0\nintact\ncrimson'
}

@test "a node whose program gives no snapshots keeps serving, fails kv health, and rejoins after a restart" {
	cat >count <<-'.'
		#!/bin/sh
		n=0
		while read -r line; do
			case $line in *'"command"'*) n=$((n + 1)); echo $n ;; *) echo null ;; esac
		done
	.
	chmod +x count
	script <<-'.'
		start -n 3 -- $NODE --data {id} --machine ./count
		kv apply precious && kv wait caught-up
		flip n2/00000001.log precious
		kv -t 5s scrub --to n2 | cut -d : -f 1,2
		kv health | cut -d : -f 1,2
		kv --to n2 apply again
		kv net restart n2
		sleep 10
		kv health | cut -d : -f 1
		kv --to n2 apply again
	.
	assert_output $'1\nn2: damaged, and not repaired yet\nunhealthy: n2 has not completed a repair\n2\nhealthy\n3'
}
