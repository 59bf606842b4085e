#!/usr/bin/env bats
# Replicas compare their states hourly and on request, and report a difference until it ends. All scripts run in virtual time.
# bats file_tags=tool:raft-node,tool:paxos-node,tool:kv,tier:rest,each-protocol,sanitized-long
# inputs: $NODE netfault kv simtime

load ../lib/setup
load start.bash
load wrong_replica.bash

NODE=${NODE:-raft-node}

@test "kv scrub, kv health and the metrics report a replica with another value" {
	with_wrong_replica --metrics '{id}.prom' <<-'.'
		kv scrub; echo $?
		kv health 2>&1 | grep -o 'replicas differ: n1 and n2 at'
		sleep 7
		grep -h '^faultline_checksum_mismatch' n?.prom | awk '{ print $NF }' | xargs
		kv --to n2 get --stale balance
	.
	assert_output - <<-.
		n1: its state differs from n2; see faultline-recovery(7)
		n2: its state differs from n1; see faultline-recovery(7)
		n3: intact
		1
		replicas differ: n1 and n2 at
		1 1 0
		100
	.
	assert_equal "$(grep -c 'their states differ' log)" 2
}

# bats test_tags=long
@test "kv scrub --to finds the difference at the leader and at the follower" {
	for id in n1 n2; do
		with_wrong_replica <<<"kv scrub --to $id >/dev/null; echo \$?; stop; rm -r n?"
		assert_output 1
	done
}

# bats test_tags=long
@test "the hourly round finds the difference" {
	with_wrong_replica --election-timeout 10s-20s <<-'.'
		before=$(field n1 .last_index)
		sleep 3400; field n1 "[.last_index - $before, .differs]"
		sleep 300
		field n1 ".differs.n2 - $before"
	.
	assert_output $'[0,null]\n1'
}

# bats test_tags=long
@test "the report ends when the wrong replica has an empty directory" {
	with_wrong_replica <<-'.'
		kv scrub >/dev/null
		kv net crash n2 && rm -r n2 && kv net restart n2
		sleep 10
		kv health >/dev/null; echo $?
		before=$(field n1 .last_index); sleep 20; field n1 ".last_index - $before"
	.
	assert_output $'0\n0'
}

@test "the report ends when a write makes the states equal" {
	with_wrong_replica <<-'.'
		kv scrub >/dev/null; kv put balance 300
		sleep 10
		kv health >/dev/null; echo $?
	.
	assert_output 0
}

@test "the report survives a restart of the wrong replica and a change of leader" {
	with_wrong_replica <<-'.'
		kv scrub >/dev/null
		kv net crash n2 && kv net restart n2 && kv wait caught-up && kv transfer n3
		sleep 10
		kv health 2>&1 | grep -o 'replicas differ: n2 and n3 at'
	.
	assert_output 'replicas differ: n2 and n3 at'
}

@test "an outvoted follower forwards reads, also after its restart, and keeps its state for requests that name it" {
	with_wrong_replica <<-'.'
		kv scrub >/dev/null
		kv --to n2 get balance; kv --to n2 list | grep -o '[0-9]*$'
		field n2 .outvoted
		kv net crash n2 && kv transfer n3 && kv net restart n2 && kv --to n2 get balance
		kv net crash n3 && kv -t 4s --to n2 get balance
		kv --to n2 get --stale balance
		kv --to n2 backup saved && kv --to n2 backup --stale stale && cat saved stale | grep -c '"balance".*100'
	.
	assert_output $'250\n250\ntrue\n250\n250\n100\n2'
}

@test "an outvoted leader hands over when it is compared, and does not get the leadership back" {
	with_wrong_replica <<-'.'
		kv transfer n2 && kv scrub >/dev/null
		kv --to n2 get balance
		for _ in {1..40}; do kv --to n2 get balance; kv --to n2 cas balance 250 250 || echo refused; sleep 0.01; done >replies &
		kv transfer n2 2>&1 | grep -o 'cannot lead, because it is outvoted'
		wait $!; sort -u replies
		field n2 .role
	.
	assert_output $'250\ncannot lead, because it is outvoted\n250\n"follower"'
	assert_equal "$(grep -c 'transferred because this node is outvoted' log)" 1
}

@test "an outvoted node ends its watches, and serves them again once it agrees" {
	with_wrong_replica <<-'.'
		timeout 2 kv --to n2 watch balance 2>/dev/null &
		sleep 0.5; field n2 .watches
		kv scrub >/dev/null; sleep 0.2; field n2 .watches
		wait $!
		timeout 2 kv -t 300ms --to n2 watch balance 2>&1 | grep -o 'differs from that of a majority'
		kv put balance 300; kv scrub >/dev/null; sleep 0.2; field n2 .outvoted
		{ sleep 0.5; kv put balance 400; } &
		timeout 1 kv --to n2 watch balance | grep -o 400
	.
	assert_output $'1\n0\ndiffers from that of a majority\nnull\n400'
}

@test "no replica is outvoted while the others are not known to agree" {
	with_wrong_replica <<-'.'
		kv net crash n3 && kv transfer n2 && kv scrub >/dev/null 2>&1
		sleep 3; kv --to n1 get balance; kv --to n2 get balance; field n2 .role
	.
	assert_output $'250\n100\n"leader"'
}

@test "an outvoted leader serves no read while its transfers fail" {
	with_wrong_replica <<-'.'
		stop
		start -n 1 -n n2="$NODE --data n2 | grep --line-buffered -v '_now\"'" -n n3="$NODE --data n3" -- $NODE --data {id}
		kv transfer n2 && kv wait caught-up && kv scrub >/dev/null
		kv -t 4s --to n2 get balance 2>/dev/null; echo $?
		field n2 .role
	.
	assert_output $'4\n"leader"'
}

# bats test_tags=long
@test "replicas agree under load, with locks, timers, snapshots and a restarted node" {
	script <<-'.'
		start -n 3 -- $NODE --data {id} --snapshot-every 50
		fill 1 400
		for i in 1 2 3; do kv lock job sleep 30 & done 2>/dev/null
		for i in {1..150}; do kv put --ttl 1s "t$i" "$i"; done &
		load=$!
		kv scrub; kv net crash n3; sleep 0.2; kv net restart n3; wait $load; kv wait caught-up
		kv scrub
	.
	assert_equal "$(grep -c '^n.: intact$' <<<"$output")" 6
	refute_regex "$(cat log)" 'differ'
}

@test "kv scrub reports that a node without a leader was not compared" {
	script <<-'.'
		start -n 3 -- $NODE --data {id}
		kv put a 1 && kv net crash n2 && kv net crash n3
		kv scrub --to n1; echo $?
	.
	assert_output --regexp $'^n1: files intact; state not compared: .*\n4$'
}

# bats test_tags=long
@test "a single node logs no entry for a comparison" {
	script <<-'.'
		start -n 1 -- $NODE --data {id} --election-timeout 10s-20s
		kv -t 60s put a 1; before=$(field n1 .last_index)
		kv scrub; sleep 4000; kv get a; field n1 ".last_index - $before"
	.
	assert_output $'n1: intact\n1\n0'
}

@test "kv scrub reports that the state of a program is not compared" {
	script <<-'.'
		start -n 3 -- $NODE --data {id} --machine cat
		kv wait leader >/dev/null; kv scrub --to n2; echo $?
	.
	assert_output $'n2: files intact; the state of a --machine program is not compared\n0'
}
