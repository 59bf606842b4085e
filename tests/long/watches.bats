#!/usr/bin/env bats
# The long searches of the recipes that check watches.
# bats file_tags=tool:netfault,tool:kv,tier:long,unsanitized
# inputs: faultline-host kv kvload lincheck netfault paxos-node raft-node simtime spacetime
# inputs: cmd/faultline/examples/hosts-etcd cmd/faultline/examples/*-watch* tests/bench/published/releases

# shellcheck disable=SC2154 # setup.bash sets top
load ../lib/setup

@test "hosts-kv-watch passes with both protocols" {
	for node in raft-node paxos-node; do
		run -0 "$top/cmd/faultline/examples/hosts-kv-watch" "$node" --seeds 1-20 --jobs 1 --shrink 0s
		refute_output --partial warning
	done
}

@test "hosts-etcd-watch passes with a release that has the fixes" {
	etcd=$("$top/tests/bench/published/releases" directory)/etcd-sid/bin/etcd
	[ -x "$etcd" ] || skip "needs Debian unstable's etcd: run tests/bench/published/releases install"
	run -0 --separate-stderr "$top/cmd/faultline/examples/hosts-etcd-watch" "$etcd" --shrink 0s
	assert_output '40 seeds, none fails'
}
