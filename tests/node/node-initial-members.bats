#!/usr/bin/env bats
# A new cluster needs all its initial members, and one list of them.  The nodes connect to a hub, in virtual time.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol
# inputs: $NODE paxos-node netfault kv simtime

load timing.bash

# at_hub <SCRIPT: the script can call `start NAME OPTION...` and `stop NAME`.  Each node logs to NAME.log.
at_hub() {
	export NODE
	{
		cat <<-'EOF'
			declare -A pid
			netfault --listen unix:net 2>hub.log </dev/null &
			start() {
				local command="$NODE --data $1 --id $*"
				socat UNIX-CONNECT:net,retry=50,interval=0.1 EXEC:"${command//,/\\,}",nofork 2>>"$1.log" &
				pid[$1]=$!
			}
			stop() {
				kill -KILL "${pid[$1]}"
				wait "${pid[$1]}" || true
			}
		EOF
		cat
	} | in_virtual_time
}

@test "a node with a shorter list names both lists, and the cluster starts once that node has the right one" {
	at_hub <<-'EOF'
		for n in n2 n3 n4 n5; do start $n --nodes n1,n2,n3,n4,n5; done
		start n1 --nodes n1,n2,n3
		kv -t 6s --to n1 put key 1 2>error && fail "the write succeeded"
		for file in error n1.log; do grep "it lists n1,n2,n3,n4,n5, and 'n1' lists n1,n2,n3;" $file; done
		grep "it lists n1,n2,n3, and 'n5' lists n1,n2,n3,n4,n5;" n5.log
		stop n1
		rm -r n1
		start n1 --nodes n5,n4,n3,n2,n1
		kv put key 2
		kv wait caught-up
	EOF
	run ! grep 're-admit' n?.log
}

@test "lists of the same length with other names form no cluster" {
	at_hub <<-'EOF'
		start n1 --nodes n1,n2,n3
		start n2 --nodes n1,n2,n4
		start n3 --nodes n1,n2,n3
		start n4 --nodes n1,n2,n4
		sleep 4
	EOF
	for n in n1 n2 n3 n4; do grep -q "'$n' does not vote: .* other initial members" $n.log; done
	run ! grep -F '["version"' n?/*.log
}

@test "a late member with a shorter list does not vote by that list in a running cluster" {
	at_hub <<-'EOF'
		all=n1,n2,n3,n4,n5
		for n in n2 n3 n4 n5; do
			if [ "$NODE" = raft-node ]; then
				start $n --nodes $all --start-with-majority
			else
				paxos-node --founding --id $n --data $n --nodes $all
				start $n --nodes $all
			fi
		done
		kv -t 10s put key 0
		kv transfer n5
		start n1 --nodes n1,n2,n3
		kv -t 15s wait caught-up
		kv transfer n1
		kv net partition n1,n2 n3,n4,n5
		kv -t 2s --to n1 put left 1 && fail "a minority has committed a write"
		kv --to n4 put right 1
	EOF
	grep -q "takes its members from the running cluster; .* lists n1,n2,n3,n4,n5, and 'n1' lists n1,n2,n3$" n1.log
}

@test "a member that loses its directory before the first start does not block the cluster" {
	at_hub <<-'EOF'
		start n1 --nodes n1,n2,n3
		start n2 --nodes n1,n2,n3
		sleep 1
		stop n1
		rm -r n1
		start n1 --nodes n1,n2,n3
		sleep 1
		start n3 --nodes n1,n2,n3
		kv put key 1
		kv wait caught-up
	EOF
}

@test "paxos-node refuses --start-with-majority, and names its own way" {
	run -2 paxos-node --id n1 --nodes n1,n2,n3 --start-with-majority
	assert_output --partial --founding
}

@test "empty nodes that wait for a member serve no stale read" {
	at_hub <<-'EOF'
		for n in n1 n2; do start $n --nodes n1,n2,n3; done
		sleep 1
		kv -t 2s get --stale key 2>error || grep 'this node is empty and has no leader' error
	EOF
}

@test "emptied initial members start no second cluster while later members hold the data" {
	at_hub <<-'EOF'
		for n in n1 n2; do start $n --nodes n1,n2; done
		for n in n3 n4; do start $n --join; done
		kv --to n1 put key 1
		kv --to n1 join n3
		kv --to n1 join n4
		for n in n1 n2; do stop $n; done
		rm -r n1 n2
		sleep 1
		for n in n1 n2; do start $n --nodes n1,n2; done
		[ "$NODE" = raft-node ] || ! kv -t 2s --to n1 propose register 2 || fail "a register was chosen"
		status=0
		kv -t 8s --to n1 get key || status=$?
		((status == 4)) || fail "kv get exits with $status"
	EOF
}

@test "a register request waits for the start of a new cluster" {
	NODE=paxos-node at_hub <<-'EOF'
		for n in n1 n2 n3; do start $n --nodes n1,n2,n3; done
		sleep 0.3
		echo '{"src":"c1","dest":"n1","body":{"type":"propose","msg_id":1,"instance":"a","value":1}}' |
			socat -t 2 - UNIX-CONNECT:net,shut-none | grep propose_ok
	EOF
}

@test "nodes that were restored from different backups serve no stale read" {
	at_hub <<-'EOF'
		start m1 --nodes m1
		for value in first second; do
			kv put key $value
			kv backup $value
		done
		stop m1
		start n1 --nodes n1,n2,n3 --restore first
		for n in n2 n3; do start $n --nodes n1,n2,n3 --restore second; done
		sleep 2
		for _ in 1 2 3; do kv -t 1s get --stale key 2>error || grep -q 'belongs to a different cluster' error; done >values
		[ ! -s values ] || fail "$(<values)"
	EOF
}

@test "an initial member that returns empty with --join is re-admitted, although no entry names the members" {
	at_hub <<-'EOF'
		for n in n1 n2 n3; do start $n --nodes n1,n2,n3; done
		kv put key 1
		kv transfer n1
		stop n3
		rm -r n3
		start n3 --join
		sleep 2
		kv transfer n3
	EOF
}
