#!/usr/bin/env bats
# After a wrong start, kvload and the kv commands with a long default timeout name the cause as early as the other commands.
# bats file_tags=tool:raft-node,tool:paxos-node,tool:kv,tool:kvload,tier:rest,each-protocol,sanitized-long
# inputs: raft-node paxos-node netfault kv kvload simtime

load ../lib/setup
load start.bash

NODE=${NODE:-raft-node}

# give_up_early SETUP CAUSE
give_up_early() {
	local command
	for command in 'join n2' 'leave n2' transfer 'backup saved'; do
		SETUP=$1 COMMAND=$command script <<-'.'
			rm -rf n?
			eval "$SETUP"
			SECONDS=0
			kv $COMMAND
			echo "status $? after $SECONDS s"
		.
		assert_line --index 0 --regexp "no reply from unix:net within 5s.*$2"
		assert_line --index 1 --regexp '^status 4 after [56] s$'
	done
	refute compgen -G 'saved*'
}

@test "kv gives up after 5 s if every node has exited" {
	give_up_early "start -n 3 -- $NODE --dta {id}" 'n1, n2, n3 exited with status 2'
}

@test "kv gives up after 5 s if empty nodes refuse to start a cluster" {
	give_up_early "seed 1; start -n 3 -- $NODE --data {id}" "'n1' holds data.*--members n1"
}

@test "kv wait prints the cause after 5 s, and continues" {
	for command in 'wait leader' 'wait caught-up' 'wait-for a'; do
		COMMAND=$command script <<-'.'
			rm -rf n? ready
			start -n 3 -- sh -c "[ -e ready ] || exit 7; exec $NODE --data {id}"
			kv $COMMAND 2>errors >/dev/null &
			sleep 7
			cat errors
			touch ready && kv net restart n1,n2,n3 && kv put a b && wait $! && echo finished
		.
		assert_line --index 0 --regexp '^kv: waiting up to .*n1, n2, n3 exited with status 7'
		assert_line --index 1 finished
	done
}

# bats test_tags=long
@test "kv join waits for a late server, for restarts, and for a slow majority beside a failed node" {
	for options in "sleep 9; start --members n1 -n 2 -- $NODE --data {id}" \
		"start --members n1 -n 2 --restart -- sh -c '[ -e ready ] || exit 4; exec $NODE --data {id}'; sleep 9; touch ready" \
		"seed 3; start --members n1,n2,n3 -n 2 -n n3=false -- sh -c 'sleep 9; exec $NODE --data {id}'"; do
		OPTIONS=$options script <<-'.'
			rm -rf n? ready
			{ eval "$OPTIONS"; sleep 70; stop; } &
			sleep 2
			kv join n2 && echo joined
			wait
		.
		assert_line --index 0 --partial 'waiting up to 60s'
		assert_line --index 1 joined
	done
}

@test "a long wait on a working cluster prints nothing about a failed node" {
	script <<-'.'
		seed 3
		start -n 2 -n n3=false -- $NODE --data {id}
		{ sleep 9; kv put b 1; } &
		kv wait-for b
	.
	assert_output 1
}

@test "kv join names the exit status of the new node" {
	script <<-'.'
		start --members n1 -n 1 -n n2="$NODE --dta n2" -- $NODE --data {id}
		kv join n2
		echo "status $?"
	.
	assert_line --regexp "'n2' is down; n2 exited with status 2.*'--dta'"
	assert_line 'status 1'
}

@test "kvload names the nodes that have exited" {
	script <<-'.'
		start -n 3 -- $NODE --dta {id}
		kvload --time 1s -o results
		kvload --leader -o results
	.
	assert_line --regexp "no operation completed; n1, n2, n3 exited with status 2.*$PWD/log.*'--dta'"
	assert_line --partial 'no node reports a leader; n1, n2, n3 exited with status 2'
}
