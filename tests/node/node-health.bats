#!/usr/bin/env bats
# kv health: degraded clusters, nodes of another cluster, and --machine replicas that differ. All scripts run in virtual time.
# bats file_tags=tool:kv,tool:raft-node,tool:paxos-node,tier:rest,each-protocol,unsanitized,second-long
# inputs: $NODE netfault kv simtime

load ../lib/setup
load start.bash

NODE=${NODE:-raft-node}

@test "a voter that is unreachable or down makes the cluster degraded, which fails only with the option" {
	script <<-'.'
		start -n 3 -- $NODE --data {id}
		kv transfer n1 && kv wait caught-up
		check() { kv health --json "$@" | jq -c '[.healthy, .degraded, .down, .unreachable, .lagging]'; echo "${PIPESTATUS[0]}"; }
		check --fail-if-degraded
		kv net isolate n2
		check
		kv health | cut -d ';' -f 1,2
		kv net heal && kv net crash n3 && kv wait caught-up n2
		check --fail-if-degraded
	.
	assert_output - <<-.
		[true,false,[],[],[]]
		0
		[true,true,[],["n2"],[]]
		0
		degraded: leader n1; unreachable: n2
		[true,true,["n3"],[],[]]
		1
	.
}

@test "a follower that hears its leader but is not heard is unreachable" {
	script <<-'.'
		start -n 3 -- $NODE --data {id}
		kv transfer n1 && kv wait caught-up && kv net one-way n3 n1,n2
		kv health | cut -d ';' -f 1,2
	.
	assert_output 'degraded: leader n1; unreachable: n3'
}

@test "health fails for a member of another cluster, whichever node it reaches first" {
	script <<-'.'
		seed 3; mv n3 foreign; rm -r n?
		seed 3; rm -r n3; mv foreign n3
		start -n 3 -- $NODE --data {id}
		sleep 1
		for _ in 1 2 3; do kv health | cut -d : -f 1,2; done | uniq
	.
	assert_output 'unhealthy: nodes belong to different clusters'
}

@test "health fails for a node of another cluster that is not a member" {
	script <<-'.'
		netfault --listen unix:other -n n4="$NODE --volatile" 2>>log &
		start -n 3 --members n1,n2,n3 --peer n4=unix:other -- $NODE --volatile
		kv put a 1 && kv -s unix:other put a 2 && sleep 1
		kv health --json | jq -c '[.healthy, (.other_clusters | keys)]'
	.
	assert_output '[false,["n4"]]'
}

@test "health fails at the clients' socket of a hub that has barred a node of another cluster" {
	script <<-'.'
		start --listen-clients unix:clients
		for id in n1 n2 n3; do hub_node "--id $id --nodes n1,n2,n3"; done
		kv put a 1 && hub_node '--id n4 --nodes n4' && sleep 2
		kv -s unix:clients health --json | jq -c '[.healthy, (.other_clusters | keys?)]'
	.
	assert_output '[false,["n4"]]'
}

@test "health fails if its addresses lead to different clusters with the same names" {
	script <<-'.'
		start -n 1 -- $NODE --volatile
		netfault --listen-clients unix:other -n 1 -- $NODE --volatile 2>>log &
		kv put a 1 && kv -s unix:other put a 2
		kv -s unix:net,unix:other health --json | jq -c '[.healthy, (.other_clusters | keys)]'
	.
	assert_output '[false,["n1"]]'
}

@test "health fails for a --machine replica with other replies, also after a snapshot and a restart" {
	script <<-'.'
		echo 'while read -r line; do case $line in *random*) echo "$1" ;; *restore*) echo {\"restored\":true} ;; *) echo "$line" ;; esac; done' >program
		start -n 2 -n n3="$NODE --data n3 --machine 'sh program 2'" -- $NODE --data {id} --machine 'sh program 1'
		kv transfer n1 && kv apply '"random"' >/dev/null && sleep 0.5
		kv health --json | jq -c '[.healthy, .answers_differed]'
		kv apply 1 >/dev/null && kv wait caught-up && kv --to n3 snapshot && kv net restart n3 && kv wait caught-up
		field n3 .answers_differ
		kv health | grep -o '^unhealthy: replicas differ: the --machine program on n3'
		kv net crash n3 && rm n3/mismatches && kv net restart n3 && kv wait caught-up
		kv health | cut -d : -f 1
	.
	assert_output $'[false,["n3"]]\n0\nunhealthy: replicas differ: the --machine program on n3\nhealthy'
}
