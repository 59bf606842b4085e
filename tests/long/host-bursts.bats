#!/usr/bin/env bats
# Thousands of connections open and close at the leader without an election.
# bats file_tags=tool:faultline-host,tier:long,slow,unsanitized
# inputs: faultline-certs faultline-host kv kv-redis netfault raft-node tests/host
# shellcheck disable=SC2016,SC2030,SC2031,SC2154  # host.bash sets the ports and `started`

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../host/pool.bash

# burst PORT
burst() {
	[ "$(ulimit -Hn)" -ge 14000 ] || skip 'ulimit -Hn is too low'
	make_redis_cluster n1 n2 n3
	for name in n1 n2 n3; do echo 'allow alice write *' >>$name/host; done
	start_redis_host n1 n2 n3
	start_pool
	# A busy machine can cause an election by itself, but a stalled event loop causes one in every attempt.
	for _ in 1 2 3; do
		eventually kv -s unix:n1/run/control transfer n1
		term=$(on_host n1 --to n1 status | jq -e .term)
		assert_pool 4000 open crowd alice "$1" 4000
		pool close crowd
		as_client alice put a 1
		sleep 2
		[ "$(on_host n1 status | jq -s 'map(.term) | max')" != "$term" ] || return 0
	done
	fail 'each burst caused an election'
}

@test "4000 connections open and close at the port for clients" {
	burst "$clients_port"
}

@test "4000 connections open and close at the Redis port" {
	burst "$redis_port"
}
