#!/usr/bin/env bats
# The usual mistakes in a start script. Each either works, or gives its cause within the client's default timeout.
# bats file_tags=tool:raft-node,tool:paxos-node,tool:netfault,tool:kv,tier:rest,each-protocol,sanitized-long
# inputs: raft-node paxos-node netfault kv simtime
# shellcheck disable=SC2016     # the messages have backquotes

load ../lib/setup
load start.bash

NODE=${NODE:-raft-node}

# client_reports REGEX...: the client's output has each of them, and neither a value nor a missing key.
client_reports() {
	local regex
	for regex; do assert_output --regexp "$regex"; done
	refute_output --regexp 'does not exist|^healthy'
}

log_reports() {
	assert_regex "$(cat log)" "$1"
}

# --- netfault: options and programs ---

@test "netfault: a mistyped option of the node" {
	script <<-'.'
		start -n 3 -- $NODE --dta {id}
		kv put a b
	.
	client_reports 'n1, n2, n3 exited with status 2' "in $PWD/log" "n1: $NODE: .*'--dta'"
}

@test "netfault: a mistyped program" {
	script <<-'.'
		start -n 3 -- $NODE-x --data {id}
		kv put a b
	.
	client_reports "no server listens there.*standard error"
	log_reports "cannot start node 'n1': '$NODE-x'"
}

@test "netfault: a mistyped program in a shell command" {
	script <<-'.'
		start -n n1="$NODE-x --data n1"
		kv put a b
	.
	client_reports 'n1 exited with status 127' "sh: .*$NODE-x: "
}

@test "netfault: its own option after the node's" {
	script <<-'.'
		netfault -n 3 -- $NODE --data {id} --listen unix:net 2>log
		kv put a b
	.
	client_reports 'no server listens there'
	log_reports 'run it under netfault --listen'
}

@test "netfault: no node count" {
	script <<-'.'
		start -- $NODE --data {id}
		kv put a b
	.
	client_reports 'no server listens there'
	log_reports 'needs nodes: give -n COUNT'
}

@test "netfault: a --machine program that does not exist" {
	script <<-'.'
		start -n 3 -- $NODE --data {id} --machine ./missing
		kv apply 1
	.
	client_reports 'exited with status' 'missing'
}

@test "netfault: every start fails under --restart" {
	script <<-'.'
		start -n 3 --restart -- $NODE --dta {id}
		kv put a b
	.
	client_reports 'exited with status 2 and will be restarted' "'--dta'"
}

@test "netfault: the messages are discarded" {
	script <<-'.'
		netfault -n 3 --listen unix:net -- $NODE --dta {id} 2>/dev/null &
		kv put a b
	.
	client_reports '/dev/null' "'--dta'"
}

@test "netfault: the nodes' standard output goes to files" {
	script <<-'.'
		start -n 3 -- sh -c "$NODE --data {id} >{id}.out"
		kv put a b
	.
	client_reports 'n1, n2, n3 wrote no message to standard output'
}

@test "netfault: a filter changes the nodes' standard output" {
	script <<-'.'
		start -n 3 -- sh -c "$NODE --data {id} | cat -n"
		kv put a b
	.
	client_reports 'n1, n2, n3 wrote no message to standard output'
}

@test "netfault: the directory is an operand" {
	script <<-'.'
		start -n 3 -- $NODE {id}
		kv put a b
	.
	client_reports "unexpected operand 'n1'"
}

# --- netfault: names ---

@test "netfault: one --id for all nodes" {
	script <<-'.'
		start -n 3 -- $NODE --id n1 --data {id}
		kv put a b
	.
	client_reports 'n2, n3 exited with status 2' 'omit --id or write --id \{id\}'
}

@test "netfault: --nodes has other names than netfault" {
	script <<-'.'
		start -n 3 -- $NODE --id {id} --nodes a,b,c --data {id}
		kv put a b
	.
	client_reports 'n1, n2, n3 exited with status 2' 'not one of the initial members'
}

@test "netfault: --nodes has fewer names than -n" {
	script <<-'.'
		start -n 3 -- $NODE --id {id} --nodes n1,n2 --data {id}
		kv put a b
	.
	client_reports 'exited with status 2' 'omit --nodes'
}

@test "netfault: the nodes are renamed, and keep their directories" {
	script <<-'.'
		seed 3
		start -n a="$NODE --data n1" -n b="$NODE --data n2" -n c="$NODE --data n3"
		kv get a
	.
	client_reports 'a, b, c exited with status 2' 'belongs to (raft|paxos) node n1'
}

@test "netfault: all nodes have --join" {
	script <<-'.'
		start -n 3 -- $NODE --join --data {id}
		kv put a b
	.
	client_reports 'not a member of a cluster'
}

@test "netfault: --to names no node" {
	script <<-'.'
		start -n 3 -- $NODE --data {id}
		kv --to node1 put a b
	.
	client_reports "no node 'node1', only n1, n2 and n3"
}

# --- netfault: counts ---

@test "netfault: -n 1, and later -n 3" {
	script <<-'.'
		seed 1
		start -n 3 -- $NODE --data {id}
		kv get a; kv get --stale a; kv health
	.
	client_reports "while 'n1' holds data" 'n1 exited with status 2' '--members n1.*kv join n2 && kv join n3'
}

@test "netfault: -n 3, and later -n 5" {
	script <<-'.'
		seed 3
		start -n 5 -- $NODE --data {id}
		kv get a; kv health; kv -t 5s --to n4 wait caught-up
	.
	assert_line precious
	assert_line --regexp '^healthy: .*; not members until `kv join`: n4, n5;'
	assert_line --partial "'n4' is not a member of the cluster"
}

@test "netfault: -n 3, and later -n 1" {
	script <<-'.'
		seed 3
		start -n 1 -- $NODE --data {id}
		kv get a
	.
	client_reports 'start it with its members n1,n2,n3'
}

@test "netfault: -n 3, and later -n 2" {
	script <<-'.'
		seed 3
		start -n 2 -- $NODE --data {id}
		kv get a; kv health
	.
	assert_line precious
	assert_line --partial 'down: n3'
}

# --- netfault: directories and permissions ---

@test "netfault: one directory for all nodes" {
	script <<-'.'
		start -n 3 -- $NODE --data data
		kv put a b
	.
	client_reports 'exited with status 4' "'data' is in use"
}

@test "netfault: the parent of the directories is missing" {
	script <<-'.'
		start -n 3 -- $NODE --data var/lib/{id}
		kv put a b
	.
	client_reports 'n1, n2, n3 exited with status 4' 'var/lib/n1.*No such file or directory'
}

@test "netfault: two directories are swapped" {
	script <<-'.'
		seed 3
		mv n1 first && mv n2 n1 && mv first n2
		start -n 3 -- $NODE --data {id}
		kv get a
	.
	client_reports 'n1, n2 exited with status 2' "'n1' belongs to (raft|paxos) node n2"
}

@test "netfault: a file is in place of a directory" {
	touch n1 n2
	script <<-'.'
		start -n 3 -- $NODE --data {id}
		kv put a b
	.
	client_reports 'n1, n2 exited with status 4' 'Not a directory'
}

@test "netfault: the directories cannot be written" {
	mkdir -m 555 data
	touch data/probe 2>/dev/null && skip "this user can write any directory"
	script <<-'.'
		start -n 3 -- $NODE --data data/{id}
		kv put a b
	.
	client_reports 'n1, n2, n3 exited with status 4' 'Permission denied'
}

@test "netfault: the program is not executable" {
	touch node
	script <<-'.'
		start -n 3 -- ./node
		kv put a b
	.
	client_reports 'no server listens there'
	log_reports "'./node': Permission denied"
}

@test "netfault: the directories have the other protocol's data" {
	script <<-'.'
		seed 3 "$(printf '%s\n' raft-node paxos-node | grep -v $NODE)"
		start -n 3 -- $NODE --data {id}
		kv get a; kv health
	.
	client_reports 'unhealthy: .*n1, n2, n3 exited with status 2' 'belongs to (raft|paxos) node n1'
}

@test "netfault: one node runs the other protocol" {
	script <<-'.'
		start -n 2 -n n3="$(printf '%s\n' raft-node paxos-node | grep -v $NODE) --data n3" -- $NODE --data {id}
		kv --to n1 put a b && echo stored
	.
	assert_output --regexp "stored|waits for a reply from 'n3'"
}

# --- netfault: addresses, order, and a second start ---

@test "netfault: the address lacks unix:" {
	script <<-'.'
		netfault -n 3 --listen net -- $NODE --data {id} 2>log
		kv -s net put a b
	.
	client_reports 'unix:PATH'
	log_reports 'must be unix:PATH or tcp:HOST:PORT'
}

@test "netfault: the socket's directory is missing" {
	script <<-'.'
		netfault -n 3 --listen unix:run/net -- $NODE --data {id} 2>log
		kv -s unix:run/net put a b
	.
	client_reports 'no server listens there'
	log_reports "cannot listen at 'unix:run/net': No such file or directory"
}

@test "netfault: the client runs in another directory" {
	script <<-'.'
		start -n 3 -- $NODE --data {id}
		mkdir other && cd other && kv put a b
	.
	client_reports 'unix:net .*no server listens there: check the address'
}

@test "netfault: the client starts before the server" {
	script <<-'.'
		{ sleep 1; exec netfault -n 3 --listen unix:net -- $NODE --data {id} 2>log; } &
		kv put a b && echo stored
	.
	assert_output stored
}

@test "netfault: the socket of a killed server remains" {
	script <<-'.'
		start -n 3 -- $NODE --data {id}
		kv put a precious
		{ kill -KILL $!; sleep 1; } 2>/dev/null
		start -n 3 -- $NODE --data {id}
		kv get a
	.
	assert_output precious
}

@test "netfault: a second start at the same address" {
	script <<-'.'
		start -n 3 -- $NODE --data {id}
		kv put a precious
		netfault -n 3 --listen unix:net -- $NODE --data {id}
		kv get a
	.
	assert_line --partial "cannot listen at 'unix:net': Address already in use"
	assert_line precious
}

@test "netfault: a second, larger start at another address" {
	script <<-'.'
		start -n 1 -- $NODE --data {id}
		kv put a precious
		netfault -n 3 --listen unix:second -- $NODE --data {id} 2>>log &
		kv -s unix:second get a
	.
	client_reports "while 'n1' holds data" 'n1 exited with status 4' "'n1' is in use"
}

# --- FIFOs ---

@test "FIFOs: only one node of three is started" {
	script <<-'.'
		fifos '--id n1 --nodes n1,n2,n3'
		fifo_kv put a b
	.
	client_reports "waits for a reply from 'n2', 'n3'"
}

@test "FIFOs: the nodes have no --id" {
	script <<-'.'
		fifos '--data n1' '--data n2' '--data n3'
		fifo_kv put a b
	.
	assert_regex "$output $(cat log)" '--id.*--nodes'
}

@test "FIFOs: two nodes have one name" {
	script <<-'.'
		fifos '--id n1 --nodes n1,n2,n3' '--id n1 --nodes n1,n2,n3'
		fifo_kv put a b
	.
	client_reports "waits for a reply from 'n2', 'n3'"
	log_reports 'in use'
}

@test "FIFOs: --nodes n1, and later --nodes n1,n2,n3" {
	script <<-'.'
		seed 1
		fifos '--id n1 --nodes n1,n2,n3 --data n1' '--id n2 --nodes n1,n2,n3 --data n2' '--id n3 --nodes n1,n2,n3 --data n3'
		fifo_kv get a
	.
	client_reports "while 'n1' holds data"
	log_reports 'kv join'
}

@test "FIFOs: a fourth node lists itself in --nodes" {
	script <<-'.'
		seed 3
		fifos '--id n1 --data n1' '--id n2 --data n2' '--id n3 --data n3' '--id n4 --nodes n1,n2,n3,n4'
		fifo_kv --to n4 get a; fifo_kv --to n1 join n4; fifo_kv --to n4 get a
	.
	assert_line --index 0 --partial 'run `kv join n4`'
	assert_line --index 1 precious
}

@test "FIFOs: new nodes have different member lists" {
	script <<-'.'
		fifos '--id n1 --nodes n1,n2,n3' '--id n2 --nodes n1,n2,n3' '--id n3 --nodes n1,n2,n3,n4'
		fifo_kv --to n1 put a b && echo stored
	.
	assert_regex "$output $(cat log)" 'stored|other initial members'
	refute_regex "$(cat log)" 'quorum options'
}

# --- socat ---

@test "socat: the router starts before the nodes" {
	script <<-'.'
		sockets
		sleep 1
		for id in n1 n2 n3; do socket_node $id "--id $id --nodes n1,n2,n3"; done
		kv put a b && echo stored
	.
	assert_output stored
}

@test "socat: the commas of --nodes are not escaped" {
	script <<-'.'
		for id in n1 n2 n3; do socat UNIX-LISTEN:$id.sock "EXEC:$NODE --id $id --nodes n1,n2,n3" 2>>log & done
		sockets
		kv put a b
	.
	client_reports 'n1, n2, n3 cannot be reached'
	log_reports 'unknown option "n2"'
}

# bats test_tags=long
@test "socat: two nodes are at each other's addresses" {
	script <<-'.'
		socket_node n1 '--id n2 --nodes n1,n2,n3'
		socket_node n2 '--id n1 --nodes n1,n2,n3'
		socket_node n3 '--id n3 --nodes n1,n2,n3'
		sockets
		kv put a b
	.
	log_reports "peer 'n1' sends as 'n2'"
}

@test "socat: the nodes have no --id" {
	script <<-'.'
		for id in n1 n2 n3; do socket_node $id "--data $id"; done
		sockets
		kv put a b
	.
	assert_regex "$output $(cat log)" '--id.*--nodes'
}

@test "socat: --nodes n1, and later --nodes n1,n2,n3" {
	script <<-'.'
		seed 1
		for id in n1 n2 n3; do socket_node $id "--id $id --nodes n1,n2,n3 --data $id"; done
		sleep 0.1
		sockets
		kv get a
	.
	client_reports "while 'n1' holds data"
}

@test "socat: a node is started a second time" {
	script <<-'.'
		for id in n1 n2 n3; do socket_node $id "--id $id --nodes n1,n2,n3"; done
		sockets
		kv put a precious
		socat -u /dev/null "EXEC:$NODE --id n1"
		kv get a
	.
	assert_line --partial 'in use'
	assert_line precious
}
