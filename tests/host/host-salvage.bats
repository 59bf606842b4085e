#!/usr/bin/env bats
# Hosts with a damaged majority return by --salvage and faultline-host restore.
# bats file_tags=tool:faultline-host,tool:raft-node,tool:paxos-node,tier:rest,each-protocol,unsanitized,second-long
# inputs: $NODE faultline-certs faultline-host kv netfault

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load host.bash

export FAULTLINE_SETTING_NODE=${NODE:-raft-node}

@test "three damaged hosts keep every key by following the printed advice" {
	make_cluster n1 n2 n3
	start_host n1 n2 n3
	for name in n1 n2 n3; do on_host n1 put "key-$name" "$name"; done
	on_host n1 put last intact
	on_host n1 wait caught-up
	for name in n1 n2 n3; do stop_host $name; done
	for name in n1 n2 n3; do sed -i "s/\"key-$name\"/\"kex-$name\"/" $name/data/$name/*.log; done
	run -3 faultline-host -f n1/host check
	assert_output --partial "node --salvage"

	"$FAULTLINE_SETTING_NODE" --salvage n?/data/n? >salvaged 2>messages
	assert_regex "$(<messages)" 'faultline-host restore'
	for name in n1 n2 n3; do faultline-host -f $name/host restore salvaged; done
	start_host n1 n2 n3
	for name in n1 n2 n3; do assert_equal "$(on_host n2 get "key-$name")" $name; done
}
