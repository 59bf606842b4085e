#!/usr/bin/env bats
# An outvoted replica stays outvoted after restarts, does not lead, and serves its state only by name. All scripts run in virtual time.
# bats file_tags=tool:raft-node,tool:paxos-node,tool:kv,tier:rest,each-protocol,sanitized-long
# inputs: $NODE netfault kv simtime

load ../lib/setup
load start.bash
load wrong_replica.bash

NODE=${NODE:-raft-node}

# with_outvoted_replica <SCRIPT: runs it once n2 is outvoted.
with_outvoted_replica() {
	with_wrong_replica < <(echo 'kv scrub >/dev/null; sleep 0.5' && cat)
}

@test "a replica stays outvoted after a restart of all nodes, whatever its priority, until it agrees" {
	with_outvoted_replica <<-'.'
		kv net crash n1,n2,n3; stop; : >log
		start -n n1="$NODE --data n1" -n n2="$NODE --data n2 --priority 9" -n n3="$NODE --data n3"
		kv --to n2 get balance
		kv health --json | jq -c '[.healthy, .outvoted]'
		sleep 3; grep -c "'n2' won" log
		kv put balance 300; kv scrub >/dev/null; sleep 0.5; stop
		start -n n2="$NODE --data n2" --peer n1=unix:none --peer n3=unix:none
		field n2 .outvoted
	.
	assert_output $'250\n[false,["n2"]]\n0\nnull'
}

@test "neither a leave nor a salvage makes an outvoted replica's state the store's" {
	with_outvoted_replica <<-'.'
		kv leave n3
		kv leave n1 2>&1 | grep -o 'all remaining voters would be outvoted'
		stop
		$NODE --salvage n2 n1 n3 2>error | grep -o '"balance".*' | grep -o '"value":[0-9]*'
		grep -o "node 'n2' is outvoted" error
	.
	assert_output $'all remaining voters would be outvoted\n"value":250\nnode \'n2\' is outvoted'
}

@test "a remote group whose first address has the outvoted node is backed up from the leader, and is unhealthy" {
	with_outvoted_replica <<-'.'
		stop
		netfault --listen unix:first --peer n1=unix:net --peer n3=unix:net -n n2="$NODE --data n2" 2>>log &
		start --peer n2=unix:first -n n1="$NODE --data n1" -n n3="$NODE --data n3"
		kv wait caught-up
		netfault --listen unix:router --group shop=unix:first,unix:net 2>>log &
		kv -s unix:router -t 5s --to shop backup - | grep -o '"balance".*' | grep -o '"value":[0-9]*'
		kv -s unix:router --to shop health --json | jq -c '[.healthy, .outvoted]'
	.
	assert_output $'"value":250\n[false,["n2"]]'
}

@test "stale reads and backups for any node come from the majority, or fail with the cause" {
	with_outvoted_replica <<-'.'
		for _ in 1 2 3; do kv get --stale balance; kv backup --stale - | grep -o '"balance".*' | grep -o '100\|250'; done | uniq
		kv --to n2 txn '["get","balance"]' | grep -o '100\|250'
		stop
		start -n n2="$NODE --data n2" --peer n1=unix:others --peer n3=unix:others
		kv -t 500ms get --stale balance 2>&1 | grep -o 'node is outvoted'
		kv -t 2s backup --stale saved 2>&1 | grep -o 'node is outvoted'
		netfault --listen unix:others --peer n2=unix:net -n n1="$NODE --data n1" -n n3="$NODE --data n3" 2>>log &
		kv wait caught-up
		kv list --stale | grep -o '100\|250'
		kv backup - | grep -o '"balance".*' | grep -o '100\|250'
		echo '{"src":"c","dest":"n2","body":{"type":"txn","msg_id":1,"stale":true,"txn":[["get","balance"]]}}' >request
		{ cat request; sleep 0.2; } | socat - UNIX-CONNECT:net | grep -o ',100\]\|,250\]'
	.
	assert_output $'250\n250\nnode is outvoted\nnode is outvoted\n250\n250\n,250]'
}

@test "an outvoted node with the longest log passes on its entries and the leadership" {
	with_outvoted_replica <<-'.'
		kv net crash n3 && kv put later 1 && kv net crash n1 && kv net restart n3
		kv --to n2 get balance; kv get later; field n3 .role
	.
	assert_output $'250\n1\n"leader"'
}

@test "an outvoted node sends no snapshot, and requests fail with the cause until another node can lead" {
	with_outvoted_replica <<-'.'
		kv net crash n3
		for i in 1 2 3; do kv put later $i && kv --to n2 snapshot; done
		kv net crash n1 && kv net restart n3
		sleep 2
		kv -t 3s --to n2 put other 1 2>&1 | grep -c "'n2' is outvoted"
		field n3 .counters.snapshots_installed
		kv net restart n1 && kv wait caught-up && kv --to n3 get --stale balance
	.
	assert_output $'1\n0\n250'
}

@test "requests fail with the cause if only the outvoted node has the role to lead" {
	[ "$NODE" = paxos-node ] || skip "every Raft voter can lead"
	with_outvoted_replica <<-'.'
		stop
		start -n n2="$NODE --data n2" -n n1="$NODE --data n1 --roles acceptor" -n n3="$NODE --data n3 --roles acceptor"
		sleep 4
		kv -t 1s --to n1 cas balance 100 0 2>&1 | grep -o "'n2' is outvoted"
		kv -t 1s --to n2 get balance 2>&1 | grep -o "'n2' is outvoted"
	.
	assert_output $'\'n2\' is outvoted\n\'n2\' is outvoted'
}

@test "a transfer without a name passes over the outvoted node, which stays outvoted among two voters" {
	with_outvoted_replica <<-'.'
		kv transfer && field n3 .role
		kv leave n1 && kv scrub >/dev/null; sleep 0.5; field n2 .outvoted
		kv transfer 2>&1 | grep -o 'except one that is outvoted'
	.
	assert_output $'"leader"\ntrue\nexcept one that is outvoted'
	refute_regex "$(<log)" 'transferred because this node is outvoted'
}

@test "a node with a damaged list of mismatches counts as outvoted until it is compared" {
	script <<-'.'
		seed 3
		echo damaged >n3/mismatches
		start -n 3 -- $NODE --data {id}
		kv wait caught-up; sleep 3; kv health | cut -d : -f 1
	.
	assert_output healthy
	assert_regex "$(<log)" "'n3/mismatches' is damaged.*'n3' is no longer outvoted"
}

@test "an outvoted node that leaves and joins again stays outvoted" {
	with_outvoted_replica <<-'.'
		kv leave n2; sleep 3; stop
		start "${cluster[@]}"
		kv join n2; sleep 3
		kv transfer n2 2>&1 | grep -o outvoted
		for _ in 1 2 3; do kv get --stale balance; done | uniq
	.
	assert_output $'outvoted\n250'
}

# bats test_tags=long
@test "an outvoted node starts a new cluster only without its record of the mismatch" {
	with_outvoted_replica <<-'.'
		stop
		$NODE --id n2 --data n2 --new-cluster-may-lose-writes 2>&1 | grep -o "delete 'n2/mismatches'"
		rm n2/mismatches
		$NODE --id n2 --data n2 --new-cluster-may-lose-writes 2>>log
		start -n n2="$NODE --data n2"
		kv get balance
	.
	assert_output $'delete \'n2/mismatches\'\n100'
}
