#!/usr/bin/env bats
# kv net with `leader` in place of a node's name.  Each test is a script in virtual time.
# bats file_tags=tool:kv,tool:raft-node,tool:paxos-node,tier:rest,each-protocol,unsanitized,second-long
# inputs: $NODE hashring kv netfault simtime tests/node/node.bash tests/node/timing.bash

# shellcheck disable=SC2154     # set by node.bash
load ../node/timing.bash

export NODE=${NODE:-raft-node}

@test "each fault takes leader wherever it takes a node" {
	with_cluster -n 3 -- "$NODE" --data '{id}' <<-'END'
		kv transfer n2
		for fault in 'crash leader' 'kill leader,n1' 'pause n3 leader' 'isolate leader' 'partition leader' \
			'partition n1 | leader n3' 'one-way leader n1' 'link leader>n1 delay=1ms' 'link client<>leader delay=1ms'; do
			for words in "$fault" "${fault/leader/n2}"; do
				kv wait caught-up
				kv transfer n2
				kv net $words
				kv net faults | sed 's/"id":[0-9]*,//' >>"faults.$([ "$words" = "$fault" ] && echo role || echo name)"
				kv net calm
			done
		done
		kv --complete zsh net crash l >offered
	END
	assert_equal "$(<faults.role)" "$(<faults.name)"
	assert_equal "$(grep -c n2 faults.role)" 9
	assert_equal "$(<offered)" leader
}

@test "a fault waits for the next leader, and starts nothing if there is none" {
	with_cluster <<-'END'
		kv transfer n1
		kv net pause leader
		kv net crash leader
		kv net faults >before
		kv -t 2s net isolate leader 2>errors || echo $? >status
		kv net faults >after
	END
	assert_regex "$(<before)" '"pause".*"n1".*"crash".*"n[23]"'
	assert_equal "$(<after)" "$(<before)"
	assert_equal "$(<status)" 4
	assert_regex "$(<errors)" '^kv: cannot isolate: no leader within 2s'
}

@test "restart and resume take the only node that is crashed or paused, and otherwise the leader" {
	with_cluster -n 3 -- "$NODE" --data '{id}' <<-'END'
		kv net crash leader
		kv net pause leader
		kv net restart leader
		kv net resume leader
		kv net faults >faults
		kv transfer n2
		sleep 60
		before=$(kv --to n2 status | jq .counters.lines)
		kv net restart leader
		kv wait caught-up
		kv --to n2 status | jq -e ".counters.lines < $before"
		kv net kill n1,n3
		kv net restart leader 2>>errors || echo $? >>statuses
	END
	assert_equal "$(<faults)" ''
	assert_equal "$(<statuses)" 2
	assert_equal "$(<errors)" "kv: cannot restart 'leader': several nodes are crashed; name one of n1,n3"
}

@test "a node that is named leader takes precedence over the leader" {
	with_cluster -n "leader=$NODE --volatile" -n "b=$NODE --volatile" -n "c=$NODE --volatile" <<-'END'
		kv transfer b
		kv net crash leader
		kv net nodes | grep down >down
	END
	assert_equal "$(<down)" $'leader\tdown'
}

@test "leader is refused for several groups, and at a router whose groups are remote" {
	in_virtual_time <<-'END'
		netfault --listen unix:net -n ring='hashring -n a,b --requests' --group a=1 --group b=1 -- "$NODE" --volatile 2>log &
		netfault --listen unix:a -n 1 -- "$NODE" --volatile 2>>log &
		netfault --listen unix:front -n 1 --group a=unix:a -- hashring -n a --requests --else a 2>>log &
		for server in net front; do
			kv -s unix:$server health >/dev/null
			kv -s unix:$server net crash leader 2>>errors || echo $? >>statuses
			kv -s unix:$server net faults >>faults
		done
	END
	assert_equal "$(xargs <statuses)" '2 2'
	assert_regex "$(<errors)" 'a.1 and b.1 are in different groups.*address of a group'
	assert_equal "$(<faults)" ''
}

@test "at the control socket of another host, the leader can be isolated but not crashed" {
	in_virtual_time <<-'END'
		for host in n1:n2 n2:n1; do
			netfault --listen "unix:${host%:*}" --listen-control "unix:${host%:*}.control" -n "${host%:*}=$NODE --volatile" \
				--peer "${host#*:}=unix:${host#*:}" 2>>log &
		done
		kv -s unix:n1 wait leader
		kv -s unix:n1 transfer n2
		kv -s unix:n1.control net crash leader 2>errors || echo $? >status
		kv -s unix:n1.control net isolate leader for 10ms
		kv -s unix:n2.control net crash leader
	END
	assert_equal "$(<status)" 2
	assert_equal "$(<errors)" "kv: 'leader' is n2
kv: cannot crash: the node 'n2' runs elsewhere"
}
