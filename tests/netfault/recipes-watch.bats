#!/usr/bin/env bats
# The recipes that check watches as ordered streams.
# bats file_tags=tool:netfault,tool:kv,tier:peers,unsanitized
# inputs: faultline-host kv kvload lincheck netfault paxos-node raft-node simtime spacetime
# inputs: cmd/faultline/examples/hosts-etcd cmd/faultline/examples/*-watch*

# shellcheck disable=SC2154 # setup.bash sets top
load ../lib/setup

# bats test_tags=long
@test "hosts-etcd-watch finds a skipped event in etcd 3.4" {
	etcd --version | grep -q ' 3\.4\.23$' || skip 'needs etcd 3.4.23'
	ADMIN=admin:compact=4 run -1 "$top/cmd/faultline/examples/hosts-etcd-watch" etcd --seeds 1-60 --jobs 1 --shrink 0s
	assert_line --regexp '^seed [0-9]+ fails: lincheck: (poll skip|lost write)'
}

# bats test_tags=long
@test "hosts-kv-watch passes with both protocols" {
	for node in raft-node paxos-node; do
		run -0 "$top/cmd/faultline/examples/hosts-kv-watch" "$node" --seeds 1 --jobs 1 --shrink 0s
		refute_output --partial warning
	done
}

@test "the watch recipes report a wrong argument in one line" {
	run -2 "$top/cmd/faultline/examples/hosts-kv-watch" safe
	assert_output 'usage: hosts-kv-watch raft-node|paxos-node [NETFAULT-OPTION...]'
	run -2 "$top/cmd/faultline/examples/hosts-etcd-watch" safe
	assert_output 'usage: hosts-etcd-watch etcd|PATH-OF-ETCD [NETFAULT-OPTION...]'
}
