#!/usr/bin/env bats
# Snapshots that leave a node: a transfer ends despite newer snapshots, and a damaged file is replaced.
# bats file_tags=tool:paxos-node,tool:raft-node,tier:quick,each-protocol
# inputs: $NODE netfault

# shellcheck disable=SC2154     # set by node.bash
load node.bash

setup() {
	node_setup
}

teardown() {
	node_teardown
}

# request MS FIELDS: for n1, in netfault's input.
request() {
	echo "{\"at\":${1}000000,\"src\":\"c1\",\"dest\":\"n1\",\"body\":{\"msg_id\":$1,$2}}"
}

# joins_under_load EXTRA: 1 MB of state takes 8 round trips of 40 ms.  EXTRA is requested every 50 ms.
joins_under_load() {
	local node=("$NODE" --volatile --election-timeout 400ms --snapshot-every 10) at
	{
		request 2000 '"type":"transfer","to":"n1"'
		request 2900 "\"type\":\"write\",\"key\":\"big\",\"value\":\"$(printf '%01000000d' 0)\""
		for at in $(seq 3000 10 5000); do
			request "$at" '"type":"write","key":"k","value":1'
			((at % 50)) || request $((at + 1)) "$1"
			((at != 3500)) || request 3502 '"type":"join","node":"n4"'
		done
	} >requests
	netfault --lockstep --seed 1 --delay 20ms --until 5s -n 3 -n n4="${node[*]} --join" --members n1,n2,n3 \
		-- "${node[@]}" <requests >replies 2>err
	grep -q join_ok replies
}

@test "a joiner catches up while automatic snapshots are due" {
	joins_under_load '"type":"status"'
}

@test "a joiner catches up while clients request snapshots, and they get them" {
	joins_under_load '"type":"snapshot"'
	assert [ "$(grep -c snapshot_ok replies)" -ge 40 ]
}

flip() { sed -i s/precious/specious/ "$1"; }
shorten() { truncate -s -5 "$1"; }

@test "snapshot and backup replace a file that is damaged, truncated or missing" {
	start_node "${alone[@]}" --data d --lockstep
	tell "$(at 1 net '{"type":"tick"}')"
	ask '{"type":"write","key":"x","value":"precious"}'
	ask '{"type":"snapshot"}'
	cp d/*.snapshot intact
	for damage in flip shorten rm; do
		for type in snapshot backup; do
			$damage d/*.snapshot
			ask "{\"type\":\"$type\"}"
			assert_regex "$answer" "${type}_ok"
			[ $type = snapshot ] || assert_regex "$answer" precious
			cmp intact d/*.snapshot
		done
	done
	assert_equal "$(grep -c 'is replacing a damaged snapshot' err)" 6
}

@test "a leader replaces its damaged snapshot for a joiner" {
	{
		request 1000 '"type":"transfer","to":"n1"'
		request 1300 '"type":"write","key":"y","value":1'
		request 1400 '"type":"snapshot"'
		request 1500 '"type":"write","key":"x","value":"precious"'
		request 1600 '"type":"snapshot"'
		request 1800 '"type":"join","node":"n4"'
	} >requests
	# The joiner damages the file when the leader first asks for its status.
	cat >joiner <<-END
		sed -u -e '/"type":"status"/{' \
			-e 'e [ -e x.done ] || sed -i s/precious/specious/ n1/*.snapshot; touch x.done' \
			-e '}' | $NODE --join --data n4
	END
	netfault --lockstep --seed 1 --delay 1ms --until 5s -n 3 -n n4="sh joiner" --members n1,n2,n3 \
		-- "$NODE" --data '{id}' <requests >replies 2>err
	grep -q "'n1' is replacing a damaged snapshot" err
	grep -q join_ok replies
}
