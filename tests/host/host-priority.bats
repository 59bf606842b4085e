#!/usr/bin/env bats
# faultline-host with a preferred leader.
# bats file_tags=tool:faultline-host,tier:rest,unsanitized
# inputs: faultline-certs faultline-host kv netfault raft-node

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load host.bash

@test "the host with the option --priority takes over, and a client sees the priorities" {
	make_cluster n1 n2 n3
	echo 'option --priority 5' >>n3/host
	start_host n1 n2 n3
	leads() { as_client alice status | jq -es '.[2].role == "leader" and map(.priority) == [0, 0, 5]'; }
	eventually leads
}
