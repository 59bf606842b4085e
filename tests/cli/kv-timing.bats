#!/usr/bin/env bats
# kv and whole clusters with slow readers, late replies and slow disks.  Each test is a script in virtual time.

# shellcheck disable=SC2154     # set by node.bash
load node.bash

setup() {
	[ -z "${SAN:-}" ] || skip "simtime cannot trace programs with sanitizers"
	node_setup
	command -v simtime >/dev/null || skip "this machine has no simtime"
	export FAULTLINE_SERVER=unix:net
}

# with_cluster [NETFAULT-ARGUMENT...] <SCRIPT: the script stops at the first command that fails.
with_cluster() {
	(($#)) || set -- -n 3 -- "$NODE" --volatile
	{
		echo 'netfault --listen unix:net "$@" 2>log </dev/null &'
		echo 'kv -t 60s wait leader'
		cat
	} >script
	timeout 300 simtime --seed 1 -- bash -e script "$@" </dev/null 3>&-
}

@test "list and get print everything for a reader that pauses for longer than the timeout" {
	seq 5000 | sed "s/.*/[\"key&\",\"$(printf '%080d' 0)\"]/" >lines
	with_cluster <<-'END'
		kv import lines
		kv list | { sleep 6; wc -l; } >counts
		kv get $(seq -f key%g 1500) | { sleep 6; wc -l; } >>counts
	END
	assert_equal "$(xargs <counts)" '5000 1500'
}

@test "lock and elect report a command that ended in time, although its release is late" {
	with_cluster <<-'END'
		kv lock a -- sh -c 'echo run >>runs; sleep 7.1' &
		lock=$!
		timeout 30 kv elect b -- sh -c 'echo run >>runs; sleep 7.1' &
		elect=$!
		until [ "$(cat runs 2>/dev/null | wc -l)" = 2 ]; do sleep 0.05; done
		kv net link 'client>*' loss=100% for 9.5s
		wait $lock
		wait $elect
	END
	assert_equal "$(wc -l <runs)" 2
}

@test "elect --wait exits 4 when the cluster has no majority" {
	with_cluster <<-'END'
		kv net partition n1 n2 n3
		for limit in 0s 3s; do timeout 10 kv -t 1s elect --wait $limit x -- true || echo $? >>statuses; done
	END
	assert_equal "$(xargs <statuses)" '4 4'
}

@test "lock --wait and elect --wait exit 4 when they get the lock but cannot renew it" {
	with_cluster <<-'END'
		for command in lock elect; do
			kv lock --ttl 5s $command -- sleep 100 2>/dev/null &
			sleep 0.3
			{ timeout -s KILL 60 kv $command --wait 8s $command -- true || echo $? >>statuses; } &
		done
		sleep 0.3
		kv net link 'client>*' loss=100% for 200s
		sleep 70
	END
	assert_equal "$(xargs <statuses)" '4 4'
}

@test "get, list and txn wait for a long reply that arrives slowly" {
	head -c 2000000 /dev/zero | tr '\0' x >value
	with_cluster -n 1 --listen tcp:127.0.0.1:47311 -- "$NODE" --volatile <<-'END'
		netfault --listen unix:proxy --tcp db=47312=127.0.0.1:47311 2>proxy.log &
		kv put big --from value
		kv -s unix:proxy net link 'db>client' rate=10mbit
		export FAULTLINE_SERVER=tcp:127.0.0.1:47312
		kv -t 20s get big >got
		kv -t 20s list >listed
		kv -t 20s txn '["r","big",null]' >read
	END
	assert_equal "$(cat got listed read | tr -cd x | wc -c)" 6000000
}

@test "a watch that the node has forgotten continues without fetching its earlier events again" {
	seq 100 | sed "s/.*/[\"key&\",\"$(printf '%010000d' 0)\"]/" >lines
	with_cluster -n 1 -- "$NODE" --volatile <<-'END'
		kv watch --from 1 >events &
		watch=$!
		kv import lines
		kv put first 1
		sleep 3
		before=$(kv status | jq .counters.bytes_out)
		kill -STOP $watch
		sleep 12
		kill -CONT $watch
		kv put second 1
		sleep 3
		echo $(($(kv status | jq .counters.bytes_out) - before)) >bytes
	END
	assert_equal "$(wc -l <events)" 102
	assert [ "$(<bytes)" -lt 300000 ]
}

@test "watch prints all changes of a large entry although lines are lost and repeated" {
	seq 1000 | sed 's/.*/["key&",&]/' >lines
	with_cluster <<-'END'
		kv import lines
		kv net link '*>client' loss=1% duplicate=1% delay=10ms
		kv watch --from 1 | timeout 120 head -n 1000 >events
	END
	assert_equal "$(jq -c '[.key, .value]' events | sort)" "$(sort lines)"
}

@test "watch --exec runs every command when SIGCHLD is ignored" {
	with_cluster <<-'END'
		for value in 1 2 3; do kv put a $value; done
		env --ignore-signal=CHLD kv watch --from 1 --exec 'echo $FAULTLINE_VALUE' >values &
		sleep 2
	END
	assert_equal "$(xargs <values)" '1 2 3'
}

@test "a joiner whose flushes take a second catches up under load and frequent snapshots" {
	find_fault
	with_cluster -n 3 -n n4="env LD_PRELOAD=$fault FAULTLINE_FAULT=slow: $NODE --join --data n4" --members n1,n2,n3 \
		-- "$NODE" --volatile --snapshot-every 40 <<-'END'
		sleep 10
		kvload --rate 200 --time 60s --keys 10 --mix write=100 >/dev/null 2>&1 &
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
