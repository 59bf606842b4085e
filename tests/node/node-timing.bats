#!/usr/bin/env bats
# Clusters with slow disks, slow links and long lines.  Each test is a script in virtual time.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,unsanitized
# inputs: $NODE kv kvload netfault simtime tests/fixtures/kill/fault.c

# shellcheck disable=SC2154     # set by node.bash
load timing.bash

@test "a joiner whose flushes take a second catches up under load and frequent snapshots" {
	find_fault
	with_cluster -n 3 -n n4="env LD_PRELOAD=$fault FAULTLINE_FAULT=slow: $NODE --join --data n4" --members n1,n2,n3 \
		-- "$NODE" --volatile --snapshot-every 8 <<-'END'
		sleep 10
		kvload --rate 40 --time 60s --keys 10 --mix write=100 >/dev/null 2>&1 &
		sleep 2
		kv -t 30s join n4
	END
}

@test "a leader replaces a snapshot that is removed while two followers receive it" {
	head -c 3000000 /dev/zero | tr '\0' x >value
	with_cluster -n 5 --delay 20ms -- "$NODE" --data '{id}' <<-'END'
		kv transfer n1
		kv net crash n4
		kv net crash n5
		kv put big --from value
		for value in 1 2; do
			kv put x $value
			for node in n1 n2 n3; do kv --to $node snapshot; done
		done
		kv net restart n4
		until [ -s n4/*.part ]; do sleep 0.03; done
		kv net restart n5
		until [ -s n5/*.part ]; do sleep 0.03; done
		sleep 0.1
		rm n1/*.snapshot
		kv -t 30s wait caught-up n4
		kv -t 30s wait caught-up n5
	END
}

@test "a joiner catches up when the newest entry is a long line" {
	head -c 1500000 /dev/zero | tr '\0' x >value
	with_cluster -n 3 -n n4="$NODE --join --volatile" --members n1,n2,n3 -- "$NODE" --volatile <<-'END'
		kv transfer n2
		kv put a 1
		kv transfer n1
		kv put big --from value
		sleep 1
		kv -t 4s join n4
	END
}

@test "a joiner on a slow link gets a long entry only a few times" {
	head -c 4000000 /dev/zero | tr '\0' x >value
	with_cluster -n 3 -n n4="$NODE --join --volatile" --members n1,n2,n3 --rate 100mbit,64M --delay 2ms \
		-- "$NODE" --volatile <<-'END'
		kv transfer n1
		kv put a 1
		kv put big --from value
		kv put a 2
		sleep 1
		kv -t 20s join n4
		kv -t 20s wait caught-up
		kv --to n4 status | jq .counters.bytes_in >bytes
	END
	assert [ "$(<bytes)" -lt 25000000 ]
}

@test "a command that exceeds the limit while no node leads is skipped" {
	# shellcheck disable=SC2016     # Perl's variables
	printf %s '$| = 1; while (<STDIN>) { sleep 6 if /slow/; print /^\{"snapshot"/ ? "null" : ++$count, "\n" }' >program
	with_cluster -n 3 -- "$NODE" --volatile --machine 'exec perl program' <<-'END'
		kv apply first >counts
		kv apply slow || echo "status $?" >>counts &
		sleep 4
		kv net partition n1 n2 n3
		sleep 2.5
		kv net heal
		wait $!
		kv apply second >>counts
	END
	assert_equal "$(xargs <counts)" '1 status 1 2'
}

@test "a deposed leader does not repeat a leave that its successor has committed" {
	[ "$NODE" = raft-node ] || skip "a Paxos leader cannot recognize its own entry under another ballot"
	# With this seed the old leader learns of both changes in one message.
	seed=9 with_cluster -n 5 -- "$NODE" --volatile <<-'END'
		sleep 2
		kv put a 1
		kv transfer n1
		sleep 1
		for node in n2 n3 n4 n5; do kv net link "$node>n1" loss=100% for 10s; done
		{ echo '{"src":"c1","dest":"n1","body":{"type":"leave","msg_id":1,"node":"n5"}}'; sleep 16; } |
			socat - UNIX-CONNECT:net >reply &
		sleep 0.1
		for node in n2 n3 n4 n5; do kv net link "n1>$node" loss=100% for 9s; done
		sleep 4
		kv --to n2 status | jq '.voters | length' >voters
		kv --to n2 join n5
		sleep 12
		kv --to n2 status | jq '.voters | length' >>voters
	END
	assert_equal "$(xargs <voters)" '4 5'
}
