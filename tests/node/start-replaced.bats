#!/usr/bin/env bats
# Nodes start again although the members have changed since netfault's start.
# bats file_tags=tool:raft-node,tool:paxos-node,tool:netfault,tool:kv,tier:rest,each-protocol,unsanitized,second-long
# inputs: $NODE netfault kv simtime

load ../lib/setup
load start.bash

NODE=${NODE:-raft-node}

# Leaves the members n1, n2 and n4, which differ from the initial ones.
replace_n3() {
	script <<-'.'
		start -n 3 -- $NODE --data {id}
		kv put a precious && replace n3 n4
	.
	assert_output ''
}

@test "a voter restarts after all other members of netfault's list were replaced" {
	replace_n3
	script <<-'.'
		start -n n1,n2,n4 -- $NODE --data {id}
		replace n2 n5 && replace n4 n6
		kv net restart n1,n5,n6 && kv --to n1 get a
	.
	assert_output precious
}

@test "a voter with --id restarts after the cluster has shrunk to it alone" {
	replace_n3
	script <<-'.'
		start -n n1,n2,n4 -- $NODE --id {id} --data {id}
		kv leave n2 && kv leave n4
		kv net restart n1 && kv --to n1 get a
	.
	assert_output precious
}

@test "a voter restarts in lockstep after the cluster has shrunk to it alone" {
	replace_n3
	cat >plan <<-'.'
		{"at":"4s","type":"restart","node":"n1"}
	.
	cat >requests <<-'.'
		{"at":2000000000,"src":"c","dest":"n1","body":{"type":"leave","msg_id":1,"node":"n2"}}
		{"at":3000000000,"src":"c","dest":"n1","body":{"type":"leave","msg_id":2,"node":"n4"}}
		{"at":6000000000,"src":"c","dest":"n1","body":{"type":"read","msg_id":3,"key":"a"}}
	.
	run -0 netfault --lockstep --seed 1 --plan plan --until 8s -n n1,n2,n4 -- "$NODE" --data '{id}' <requests
	assert_output --regexp 'leave_ok.*leave_ok.*precious'
}

@test "a former member starts with its old directory, and joins again" {
	replace_n3
	script <<-'.'
		start -n n1,n2,n4 -- $NODE --data {id}
		replace n1 n5 && replace n2 n6
		stop
		start -n n4,n5,n6 -- $NODE --data {id}
		replace n4 n3 && kv --to n3 get a
	.
	assert_output precious
}

@test "a node that restarts just after it has left refuses a join immediately, so that kv sends it to a member" {
	script <<-'.'
		start -n 2 -- $NODE --data {id}
		kv put a precious && kv transfer n1 && kv leave n1 && kv net restart n1
		kv -t 2s --to n1 join n1
		kv -t 5s join n1 && kv --to n1 get a
	.
	assert_output --regexp $'not a member.*\nprecious$'
}

@test "kv net start still refuses the directory of another cluster" {
	script <<-'.'
		start -n n4,n5 -- $NODE --data {id}
		kv put a foreign && kv wait caught-up
		stop
		start -n 3 -- $NODE --data {id}
		kv put a precious && kv net start n4
		sleep 31
		kv --to n4 get a
	.
	assert_output --partial 'n4 exited with status 2'
}
