#!/usr/bin/env bats
# A node that was removed serves stale reads and backups only to clients that name it. All scripts run in virtual time.
# bats file_tags=tool:raft-node,tool:paxos-node,tool:kv,tier:rest,each-protocol,sanitized-long
# inputs: $NODE netfault kv simtime

load ../lib/setup
load start.bash

NODE=${NODE:-raft-node}

# after_removal COMMANDS: they remove n3 and change the value.  netfault then gives its connections to the nodes in turn.
after_removal() {
	REMOVAL=$1 script <<-'.'
		start -n 3 -- $NODE --data {id}
		kv put a old && kv transfer n1 && kv wait caught-up && sleep 1
		eval "$REMOVAL"
		for _ in 1 2 3; do kv get --stale a; done | uniq
		for _ in 1 2 3; do kv backup --stale - | grep -o '"old"\|"new"'; done | uniq
		kv --to n3 get --stale a >/dev/null; echo $?
	.
	assert_output $'new\n"new"\n0'
}

@test "a node that has just been removed serves no request for any node" {
	after_removal 'kv leave n3 && kv put a new && kv wait caught-up'
}

@test "a node that was removed while it was down learns that from its peers" {
	after_removal 'kv net crash n3 && kv leave n3 && kv put a new && kv transfer n2 && kv net restart n3'
}

# bats test_tags=long
@test "a removed node serves no request for any node after a restart of all nodes" {
	after_removal 'kv leave n3 && kv put a new && sleep 1 && stop && start_named "n1 n2 n3"'
}

@test "a member that is cut off serves stale reads for any node" {
	script <<-'.'
		start -n 3 -- $NODE --data {id}
		kv put a precious && kv wait caught-up
		kv net isolate n1 && kv net isolate n2 && sleep 1
		kv -t 1s get --stale a
	.
	assert_output precious
}

@test "a remote group moves on from the address of a removed node" {
	script <<-'.'
		netfault --listen unix:first --peer n1=unix:net --peer n2=unix:net -n n3="$NODE --data n3" 2>>log &
		start --peer n3=unix:first -n n1="$NODE --data n1" -n n2="$NODE --data n2"
		kv put a new && kv transfer n1 && kv wait caught-up && kv leave n3 && sleep 1
		netfault --listen unix:router --group shop=unix:first,unix:net 2>>log &
		kv -s unix:router --to shop get a
	.
	assert_output new
}

@test "health does not claim that no voter is missing if it cannot reach the members of a remote group" {
	script <<-'.'
		netfault --listen unix:first --peer n1=unix:net --peer n2=unix:net -n n3="$NODE --data n3" 2>>log &
		start --peer n3=unix:first -n n1="$NODE --data n1" -n n2="$NODE --data n2"
		kv wait caught-up && kv transfer n1 && kv net crash n2 && sleep 1
		netfault --listen unix:router --group shop=unix:first 2>>log &
		kv -s unix:router health --json | jq -c '[.healthy, .degraded]'
		kv -s unix:router health --fail-if-degraded 2>/dev/null || echo $?
		kv -s unix:router --to shop health | cut -d : -f 1
	.
	assert_output $'[true,null]\n2\ndegraded'
}
