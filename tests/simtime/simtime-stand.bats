#!/usr/bin/env bats
# simtime --until and netfault --stop: processes are left standing at a moment, to be looked into.
# shellcheck disable=SC2154 # stand.bash sets these variables
# bats file_tags=tool:simtime,tier:quick,unsanitized
# inputs: netfault raft-node simtime

load stand.bash

@test "nothing is left standing where simtime is killed" {
	standing 2 simtime --until 1h -- sh -c 'sleep 2h; :'
	kill -KILL "$child"
	eventually gone
}

@test "simtime ends when all that stand have been killed" {
	standing 3 simtime --until 1h -- sh -c 'sleep 2h & sleep 3h; :'
	kill -KILL "${pids[@]}"
	wait "$child"
}

@test "a program that ends before that moment just ends" {
	run timeout -k 2 20 simtime --until 1h -- sh -c 'sleep 59m; echo over; exit 7'
	assert_failure 7
	assert_output over
}

@test "netfault --stop: so do nodes that speak lockstep themselves" {
	standing 3 netfault --lockstep --scratch --seed 1 --until 2s --stop -n 3 -- raft-node
	assert_equal "$(grep -c "^netfault: node 'n[123]' stands, to be looked into: gdb -p [0-9]*$" said)" 3
	for pid in "${pids[@]}"; do
		assert grep -q '^State:.T (stopped)' "/proc/$pid/status"
	done
	kill "$child"
	wait "$child" || assert_equal $? 143
	eventually gone
}
