#!/usr/bin/env bats
# A running netfault starts further nodes, and -n takes names.
# bats file_tags=tool:netfault,tool:raft-node,tool:paxos-node,tier:quick,each-protocol,sanitized-long
# inputs: $NODE kv netfault spacetime tests/fixtures/nodes/echo.c
# shellcheck disable=SC2030,SC2031,SC2154 # each test has its own variables; netfault.bash sets keeper, node, pid and patience

load compose.bash

export FAULTLINE_SERVER=unix:net

stop() {
	kill -TERM "$pid"
	end
}

@test "a started node joins, replaces a member, and is started by name the next time" {
	start -n 3 --listen unix:net --trace trace -- "$store" --data '{id}'
	k wait caught-up
	k put x 1
	k net start n4
	k join n4
	k leave n3
	stop
	assert_equal "$(jq -r 'select(.event == "start").node' trace | xargs)" 'n1 n2 n3 n4'
	run -0 spacetime --text trace
	assert_output --partial n4
	start -n n1,n2,n4 --listen unix:net -- "$store" --data '{id}'
	assert_equal "$(k --to n4 get x)" 1
}

@test "a request for any node reaches the started nodes when the initial one is cut off" {
	start -n 1 --listen unix:net -- "$store" --data '{id}'
	k put x 1
	for id in n2 n3; do k net start $id && k join $id; done
	k net isolate n1
	k put x 2
}

@test "a new client's request for any node avoids a started node, also after it has joined and left" {
	start -n 1 --listen unix:net -- "$store" --data '{id}'
	k net start n2
	k join n2
	k leave n2
	k put x 1
	for _ in 1 2 3 4; do assert_equal "$(k get --stale x)" 1; done
}

@test "a started node joins a cluster whose command restores a backup" {
	start -n 1 --listen unix:net -- "$store" --data old
	k put x 1
	k backup saved
	stop
	for _ in 1 2; do
		start -n 1 --listen unix:net -- "$store" --data '{id}' --restore saved
		k net start n2
		k join n2
		assert_equal "$(k --to n2 get x)" 1
		stop
	done
}

@test "a started node is not an initial member, and has the faults of a local node, also beside a peer" {
	start -n 1 --peer p=unix:absent --listen unix:net -- sh -c "$keeper"
	k net start n2
	eventually grep '"type":"init".*"node_id":"n2","node_ids":\["n1","p"\]' seen-n2
	k net isolate n2
	k net crash n2
	eventually grep '"peer_down","node":"n2"' seen-n1
	run -0 k net nodes
	assert_output $'n1\nn2\tdown\np\tdown'
	k net restart n2
	run -2 k net crash p
	assert_output --partial 'runs elsewhere'
}

@test "start refuses a name that is invalid or in use, or that would change the command" {
	start -n 1 --listen unix:net --service lin-kv -- sh -c "$keeper"
	for name in .. . .hidden -rf a/b 'a b' net client; do
		run -2 k net start -- "$name"
	done
	run -1 k net start n1
	assert_output --partial 'use restart'
	run -1 k net start lin-kv
	run -0 k net nodes
	assert_output n1
}

@test "only an address that accepts faults accepts start" {
	start -n 1 --listen-control unix:net --listen-clients unix:clients --listen-peers unix:peers -- sh -c "$keeper"
	for address in clients peers; do
		run -2 k -s unix:$address net start n2
		assert_output --partial 'listen-control'
	done
	k net start n3
	run -0 k net nodes
	assert_output $'n1\nn3'
}

# refuses TEXT OPTION...: a netfault with these options refuses start with that text.
refuses() {
	start --listen unix:net "${@:2}"
	run -2 k net start n9
	assert_output --partial "$1"
	stop
}

@test "start is refused without a common command, by a hub, and beside groups" {
	refuses 'no common command' --supervise -n n1="$keeper"
	refuses 'a hub starts no nodes'
	refuses 'nodes of --group' -n 1 --group g=1 -- sh -c "$keeper"
}

@test "a node whose program cannot be started is an error, and netfault continues" {
	cp "$node" program-n1
	start -n 1 --listen unix:net -- './program-{id}'
	run -1 k net start n2
	assert_output --partial 'No such file'
	cp "$node" program-n2
	k net restart n2
	run -0 k net nodes
	assert_output $'n1\nn2'
}

@test "-n takes one name or several, but not a mistyped count" {
	run -0 netfault -n b,a -n c -- sh -c "$keeper" </dev/null
	grep '"node_id":"a","node_ids":\["b","a","c"\]' seen-a
	for nodes in 3x -1 a,a a,,b a,net a,.. a,-b; do
		run -2 netfault -n "$nodes" -- true
	done
}
