#!/usr/bin/env bats
# A minority of the nodes is dead or slow, and the others must keep serving.  NODE names the tool that the nodes are.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,unsanitized,second-long
# inputs: $NODE netfault

load links.bash

# large_replies TIME COUNT NODE: that many short requests, each of which returns the value of the key 4100.
large_replies() {
	local i
	for ((i = 0; i < $2; i++)); do
		request "$1" "$3" '"type":"txn","txn":[["r",4100,null],["w","seen",1]]'
	done
}

# bats test_tags=long
@test "more than 256 MiB of replies for a dead follower displace nothing that is meant for the live one" {
	echo '{"at":"5001500us","type":"crash","node":"n2"}' >plan
	{
		writes 4100 1 1 n1 3500000
		large_replies 5000 90 n2
		writes 5500 500 5 n3 10
		writes 8000 500 5 n1 10000
	} | simulate 11000 --delay 1ms --plan plan
	assert_all_writes_succeed
	assert [ "$(last_status n1 .counters.dropped_bytes)" -gt 3500000 ]
}

@test "a restarted follower does not wait behind the replies to its former process" {
	cat >plan <<-END
		{"at":"0s","type":"link","link":"n1>n2","rate":"10mbit,0"}
		{"at":"5100ms","type":"crash","node":"n2","for":"1s"}
	END
	{
		writes 4100 1 1 n1 1000000
		large_replies 5000 30 n2
		writes 7000 100 5 n2 10
	} | simulate 8000 --delay 1ms --plan plan
	assert_all_writes_succeed
}

@test "a deposed leader that still sends replies over a slow link does not keep a follower from voting" {
	# The replies take 24 s.  After the partition, n1 reaches only n2 and steps down.  n2, n3 and n4 are a quorum.
	cat >plan <<-END
		{"at":"0s","type":"link","link":"n1>n2","rate":"10mbit,0"}
		{"at":"2s","type":"crash","node":"n5"}
		{"at":"5200ms","type":"partition","groups":[["n1"],["n3","n4"]]}
	END
	{
		request 3000 n1 '"type":"transfer","to":"n1"'
		writes 4100 1 1 n1 500000
		large_replies 5000 60 n2
		writes 7000 500 4 n3 10
	} >requests
	timeout 600 netfault --lockstep --scratch --seed 1 --until 9s --delay 1ms --plan plan -n 5 -- "$NODE" <requests >replies 2>log
	grep -q transfer_ok replies
	assert_all_writes_succeed
}
