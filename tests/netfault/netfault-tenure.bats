#!/usr/bin/env bats
# netfault gives the requests for any node to one cluster.  The tests run in virtual time.
# bats file_tags=tool:netfault,tool:raft-node,tool:paxos-node,tier:rest,each-protocol,unsanitized,second-long
# inputs: $NODE kv netfault simtime tests/node/node.bash tests/node/timing.bash

load ../node/timing.bash

export NODE

# at_hub <SCRIPT: runs the script with a hub, and with these functions.
at_hub() {
	cat <<'END' >functions
declare -A pid
hub() {
	netfault --listen unix:net --listen-clients unix:clients 2>>log &
	pid[hub]=$!
}
# attach NAME OPTION...
attach() {
	local command="$NODE --data $1 --id $*"
	socat UNIX-CONNECT:net,retry=50,interval=0.1 EXEC:"${command//,/\\,}",nofork 2>>"$1.log" &
	pid[$1]=$!
}
attach_three() { for n in n1 n2 n3; do attach $n --nodes n1,n2,n3 "$@"; done; }
stop() {
	for name; do
		kill "${pid[$name]}" 2>/dev/null || true
		wait "${pid[$name]}" || true
	done
}
# counts NODE FIRST: four connections each add 1 to the counter, in the cluster of that node.
counts() {
	for expected in $(seq "$2" $(($2 + 3))); do
		[ "$(kv add counter)" = "$expected" ] || fail "add did not return $expected"
	done
	[ "$(kv --to "$1" get counter)" = "$expected" ] || fail "$1 lacks the writes"
}
# refuses TEXT
refuses() {
	! kv -t 1s add counter 2>error || fail 'a cluster has served'
	grep -F "$1" error || fail "$(<error)"
}
hub
END
	cat functions - | in_virtual_time
}

@test "a node that has --nodes in place of --join gets only the requests that name it, even while the cluster is down" {
	at_hub <<'END'
attach_three
kv put counter 0
attach n4 --nodes n4
sleep 1
kv -t 1s join n4 && fail 'it has joined'
kv --to n4 put counter 100
counts n1 1
grep "'n4' belongs to another cluster" log
kv health >verdict && fail 'it is healthy'
grep 'different clusters.*n4' verdict
echo '{"src":"c1","dest":"net","body":{"type":"exits","msg_id":1}}' | socat - UNIX-CONNECT:clients | grep '"other_clusters":{"n4":'
stop n1 n2 n3
refuses 'is down, and another cluster (n4)'
for n in n1 n2 n3; do kv net forget $n; done
counts n4 101
END
}

@test "neither a stray node nor an emptied majority takes the hub of a cluster that is down" {
	at_hub <<'END'
attach_three
kv put counter 0
kv wait caught-up
sleep 2
stop n1 n2 n3
attach n4 --nodes n4
refuses "is down, and another cluster (n4) does not replace it"
stop n4
rm -r n1 n2
for n in n1 n2; do attach $n --nodes n1,n2; done
refuses "the cluster of 'n3' is down"
END
}

@test "a cluster with data that has got no request keeps its hub against a node that was restored earlier" {
	at_hub <<'END'
attach_three
kv put counter 0
kv backup saved
stop hub n1 n2 n3
hub
attach m1 --nodes m1 --restore saved
counts m1 1
stop hub m1
hub
attach_three
sleep 1
stop n1 n2 n3
attach m1
refuses "is down, and another cluster (m1) does not replace it"
stop m1
rm -r m1
attach m1 --nodes m1 --restore saved
counts m1 1
END
}

@test "writes that are only in the log after a restart count as data" {
	at_hub <<'END'
for n in m1 m2 m3; do attach $n --nodes m1,m2,m3; done
kv put counter 100
sleep 1
stop hub m1 m2 m3
hub
attach_three
kv put counter 0
stop hub n1 n2 n3
hub
attach_three
for n in m1 m2 m3; do attach $n; done
sleep 1
refuses 'belong to 2 clusters'
END
}

@test "a hub does not wait for a node that has left its cluster" {
	at_hub <<'END'
attach_three
kv put counter 100
stop n3
attach n4 --join
kv join n4
kv leave n3
sleep 2
stop n1 n2 n4
rm -r n?
for n in n1 n2 n4; do attach $n --nodes n1,n2,n4; done
counts n1 1
END
}

@test "a stray node that connects first gives way to the cluster" {
	at_hub <<'END'
attach n4 --nodes n4
sleep 1
attach_three
sleep 1
counts n1 1
END
}

@test "a single node keeps its hub beside an empty one, and a new hub refuses both once both have data" {
	at_hub <<'END'
attach n1 --nodes n1
kv put counter 0
attach n2 --nodes n2
sleep 1
counts n1 1
kv --to n2 put counter 100
stop hub n1 n2
hub
attach n2 --nodes n2
sleep 0.1
attach n1 --nodes n1
refuses 'belong to 2 clusters'
stop n2
counts n1 5
END
}

# bats test_tags=long
@test "a hub serves a restored cluster, a forced one and a new one in turn" {
	at_hub <<'END'
attach_three
kv put counter 0
kv backup saved
kv put counter 100
stop n1 n2 n3
rm -r n1 n2 n3
attach_three --restore saved
counts n1 1
kv wait caught-up
stop n1 n3
$NODE --id n1 --data n1 --new-cluster-may-lose-writes
attach n1
sleep 1
counts n1 5
stop n1 n2
attach m1 --nodes m1
refuses "the cluster of 'n1' is down"
kv net forget n1
counts m1 1
END
}

@test "a local node with the directory of another cluster gets no request for its group" {
	in_virtual_time <<'END'
run() {
	netfault --listen unix:net --group g=3 -- "$NODE" --data "$1/{id}" 2>>log &
	kv put k "$1"
	kv wait caught-up
}
mkdir other ours
run other
kill $!
wait
run ours
for n in 1 2 3; do
	kv net crash g.$n
	[ $n != 3 ] || { rm -r ours/g.3 && mv other/g.3 ours; }
	kv net restart g.$n
	sleep 1
done
kv net crash g.1
kv net crash g.2
kv -t 1s get --stale k 2>error && fail 'the other cluster has served'
grep 'another cluster (g.3)' error
END
}
