#!/usr/bin/env bats
# raft-node and paxos-node at a hub.
# bats file_tags=tool:netfault,tool:raft-node,tool:paxos-node,tier:rest,each-protocol
# inputs: $NODE kv kvload lincheck netfault spacetime tests/fixtures/nodes/echo.c tests/fixtures/kill/clock.c
# shellcheck disable=SC2030,SC2031,SC2154 # each test has its own variables; netfault.bash sets pid and patience

load compose.bash

export FAULTLINE_SERVER=unix:bus

# attach NAME [OPTION...]: connects a node, whose pid is then in the variable NAME.
attach() {
	local options=${*:2}
	back socat UNIX-CONNECT:bus,retry=600,interval=0.1 EXEC:"$store --id $1 ${options:---nodes n1\\,n2\\,n3}",nofork 2>>"$1.log"
	printf -v "$1" %s $!
}

start_three() {
	start --listen unix:bus "$@"
	for id in n1 n2 n3; do attach $id; done
	k wait caught-up
}

@test "nodes that start before the hub serve watches and locks" {
	for id in n1 n2 n3; do attach $id; done
	start --listen unix:bus
	k put x 1
	back kv watch --initial x >events
	eventually grep -q 1 events
	run -0 k lock job -- kv put x 2
	eventually grep -q 2 events
	eventually k health
}

@test "a dead leader is replaced under load and faults, and the history is linearizable" {
	start_three --trace trace --nemesis partition,loss --every 1s --calm 2s
	back kvload --clients 4 --think 5ms --keys 5 --time 10m --sessions --resend 200ms --history history --output speed
	loader=$!
	eventually test -s history
	dead=$(eventually k health --json | jq -rs 'last.leader')
	kill -KILL "${!dead}"
	attach n4 --join
	k leave "$dead"
	k join n4
	k net forget "$dead"
	k put x 1
	assert_equal "$(k --to n4 get x)" 1
	eventually k health
	assert_equal "$(k status | wc -l)" 3
	kill -INT "$loader"
	wait "$loader" || true
	run -0 lincheck history
	kill -TERM "$pid"
	end
	run -0 spacetime --text trace
	assert_output --partial n4
}

@test "a silent single node is found, through a FIFO, and exits with the hub" {
	start --listen unix:bus
	eventually test -S bus
	mkfifo input
	group "$store --id n1 --nodes n1 <input | socat - UNIX-CONNECT:bus >input"
	k put x "$(head -c 100000 /dev/zero | tr '\0' v)"
	assert_equal "$(k get x | wc -c)" 100001
	kill -TERM "$pid"
	end
	reap "${groups[0]}"
}

@test "a second node under one name logs why it is refused, and the first keeps serving" {
	start_three
	k put x 1
	first=$n1
	attach n1 --nodes 'n1\,n2\,n3' --data other
	reap "$n1"
	assert_equal "$status" 2
	grep 'already connected' n1.log
	refute gone "$first"
	assert_equal "$(k --to n1 get x)" 1
}

reports_other_members() {
	[[ $(k health) == 'unhealthy: '*'disagree on whether m2 is a member'* ]]
}

@test "kv health fails if a volatile node was started with another list of members" {
	[ "$store" = raft-node ] || skip 'paxos-node founds no cluster without a reply from m2'
	start --listen unix:bus
	for id in n1 n2; do attach $id --volatile --nodes 'n1\,n2\,n3'; done
	k put x 1
	attach n3 --volatile --nodes 'n1\,m2\,n3'
	eventually reports_other_members
}

@test "a diagram shows a node that got messages before it connected as a node" {
	start --listen unix:bus --trace trace
	for id in n1 n2; do attach $id; done
	eventually grep -q '"dest":"n3"' trace
	attach n3
	k put x 1
	k wait caught-up
	kill -TERM "$pid"
	end
	# Each of the three nodes has a box above and below its line.
	assert_equal "$(spacetime trace | grep -o "<rect class='box'" | wc -l)" 6
}

@test "a request for any node avoids a node that has not joined" {
	start_three
	k put x 1
	k wait caught-up
	attach n4 --join
	eventually grep "'n4' has connected" err
	for _ in {1..8}; do assert_equal "$(k get --stale x)" 1; done
}

@test "a hub serves as the remote group of another netfault, which stays a client" {
	start_three
	far --listen unix:front --group g=unix:bus
	sleep 0.3 # sleep: the probe is due, and has no visible effect
	k -s unix:front --to g put x 1
	assert_equal "$(<far-err)" ''
	assert_equal "$(k net nodes | xargs)" 'n1 n2 n3'
}

@test "a node behind a terminal applies a request once" {
	start_three
	kill "$n1"
	reap "$n1"
	back socat UNIX-CONNECT:bus,retry=600,interval=0.1 EXEC:"$store --id n1 --nodes n1\\,n2\\,n3",pty 2>n1.log
	eventually grep -q 'echoes its input' err
	assert_equal "$(k --to n2 add x 1)" 1
	assert_equal "$(k --to n2 get x)" 1
}

@test "a leader whose followers have disconnected exits on SIGTERM without waiting for a timer" {
	"${CC:-cc}" -shared -fPIC -D_GNU_SOURCE -o clock.so "$BATS_TEST_DIRNAME/../fixtures/kill/clock.c"
	store="env LD_PRELOAD=$PWD/clock.so ASAN_OPTIONS=verify_asan_link_order=0 FAULTLINE_CLOCK_STOP=stop $store"
	start_three
	k put x 1
	touch stop
	leader=$(k status | jq -r 'select(.role == "leader").id')
	for id in n1 n2 n3; do
		[ $id = "$leader" ] || { kill -KILL "${!id}" && eventually grep "'$id' has disconnected" err; }
	done
	kill -TERM "${!leader}"
	reap "${!leader}"
}

@test "a node on a socket replies to a request that an incomplete line follows" {
	mkfifo requests
	group "socat - EXEC:'$store --id n1 --nodes n1 --volatile' <>requests >replies"
	printf '%s\n{"src":' "$(message c1 n1 status '"msg_id":1')" >requests
	eventually grep status_ok replies
}
