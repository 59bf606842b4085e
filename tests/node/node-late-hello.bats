#!/usr/bin/env bats
# A node loses its directory, and the first messages of that directory arrive after those of the next one.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE netfault

load node.bash

setup() {
	node_setup
}

# request MILLISECOND NODE FIELDS
request() {
	echo "{\"at\":${1}000000,\"src\":\"c1\",\"dest\":\"$2\",\"body\":{\"msg_id\":$((++msg_id)),$3}}"
}

# run_until TIME NETFAULT-ARGUMENT...
run_until() {
	netfault --lockstep --scratch --seed 1 --delay 5ms --plan plan --trace trace --until "$@" <requests >replies 2>log
}

@test "a join completes although the first messages of the joiner's lost directory arrive 3 s late" {
	local cluster=(--members 'n1,n2,n3' -n 3 -n "n4=rm -rf n4; exec $NODE --join --data n4" -- "$NODE") at value
	value=$(printf '%020000d' 0)
	{
		request 1000 n1 '"type":"transfer","to":"n1"'
		request 2000 n1 '"type":"join","node":"n4"'
		for key in {1..60}; do request 2150 n1 "\"type\":\"write\",\"key\":$key,\"value\":\"$value\""; done
		request 19000 n4 '"type":"status"'
	} >requests
	echo '{"at":"0s","type":"link","link":"n1>n4","rate":"2mbit,0"}' >plan
	run_until 3s "${cluster[@]}"
	# A Raft joiner sends no hello, but its replies name the directory.
	at=$(grep '"event":"send","src":"n4","dest":"n1"' trace >sent && { grep '"hello"' sent || cat sent; } | jq -s '.[0].at')
	cat >>plan <<-END
		{"at":$((at - 1000)),"type":"link","link":"n4>n1","delay":"3s","for":"2ms"}
		{"at":$((at + 3000000)),"type":"crash","node":"n4","for":"150ms"}
	END
	run_until 20s "${cluster[@]}"
	grep -q join_ok replies
	assert_equal "$(tail -n 1 replies | jq -c '.body.voters')" '["n1","n2","n3","n4"]'
}
