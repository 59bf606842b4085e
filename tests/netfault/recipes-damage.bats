#!/usr/bin/env bats
# The recipes hosts-damage and hosts-nats.  tests/long/findings.bats has their long searches.
# bats file_tags=tool:netfault,tier:peers,unsanitized
# inputs: faultline-host kv kv-redis kvload lincheck netfault paxos-node raft-node simtime spacetime
# inputs: cmd/faultline/examples/hosts-damage cmd/faultline/examples/hosts-etcd cmd/faultline/examples/hosts-kv-redis cmd/faultline/examples/*nats*

# shellcheck disable=SC2154 # setup.bash sets top
load ../lib/setup

# bats test_tags=long
@test "hosts-damage finds wrong data in etcd, and names the byte" {
	run -1 "$top/cmd/faultline/examples/hosts-damage" etcd --seeds 1-60 --jobs 1 --shrink 0s
	assert_line --regexp '^seed [0-9]+ fails: lincheck: '
	assert_line --regexp "n. 'n./member/snap/db': .* byte [0-9]+"
}

# bats test_tags=long
@test "hosts-damage passes with both protocols, and every node serves again" {
	for node in raft-node paxos-node; do
		run -0 --separate-stderr "$top/cmd/faultline/examples/hosts-damage" "$node" --seeds 2 --shrink 0s
		assert_output '1 seed, none fails'
	done
}

# bats test_tags=long
@test "hosts-nats passes without faults" {
	run -0 "$top/cmd/faultline/examples/hosts-nats" nats-server --seed 1 --calm 0s
	assert_line --regexp '^ordered: [0-9]{3}'
}

@test "hosts-damage reports an unknown server in one line" {
	run -2 "$top/cmd/faultline/examples/hosts-damage" redis
	assert_output 'usage: hosts-damage etcd|nats-server|raft-node|paxos-node [NETFAULT-OPTION...]'
}
