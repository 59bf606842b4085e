#!/usr/bin/env bats
# What an administrator does with the packages on a bare Debian.  tests/long/deb/run has put them beside this file.
# shellcheck disable=SC2154 # load faultline sets leader

bats_require_minimum_version 1.5.0

@test "the packages install" {
	run ! command -v kv
	apt-get install -q -y --no-install-recommends "$BATS_TEST_DIRNAME"/*.deb
	[ "$(installed faultline)" = "$(installed libfaultline-dev)" ]
	[ "$(stat -c '%U:%G %a' /etc/faultline /var/lib/faultline)" = $'root:faultline 750\nfaultline:faultline 711' ]
	# Nothing starts at the next boot before there are settings.
	[ -z "$(find /etc/systemd -name 'faultline*')" ]
}

@test "three nodes keep a key while their leader dies" {
	load faultline
	cluster_start 3 raft-node
	cluster_wait_leader
	kv put greeting 'hello, world'
	node_crash "$leader"
	[ "$(kv --timeout 60s get greeting)" = 'hello, world' ]
}

@test "an hour passes in a moment" {
	[ "$(timeout 60 simtime -- sh -c 'sleep 3600; echo rested')" = rested ]
	netfault --virtual --seed 1 --until 2h -n 1 -- sh -c 'sleep 3600; echo rested >&2' </dev/null 2>&1 | grep -x 'n1: rested'
}

@test "keys have owners, and commands have pages" {
	[ "$(printf '%s\n' alice bob carol | hashring -n n1,n2,n3)" = $'alice\tn1\nbob\tn3\ncarol\tn2' ]
	man kv | grep -q 'kv put'
	man 3 raft | grep -q raft_step
}
