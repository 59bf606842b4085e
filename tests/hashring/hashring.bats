#!/usr/bin/env bats
# hashring beside the programs whose layouts it has: a small part of what tests/hashring/compare does, with those whose packages
# are small.
# bats file_tags=tool:hashring,tier:peers
# inputs: hashring tests/hashring/compare

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/sample.bash

setup() {
	top=$BATS_TEST_DIRNAME/../..
	HASHRING=$(cd "${FAULTLINE_BIN:-$top/build/bin}" && pwd)/hashring
	export HASHRING
}

@test "hashring names the owners that the programs name" {
	fleets=$(scaled 8 3)
	layouts=(libmemcached libmemcached-plain libmemcached-spy uhashring uhashring-default pymemcache rendezvous-hash
		nginx haproxy twemproxy libmemcached-modula libmemcached-modula/pylibmc libmemcached-plain/pylibmc libmemcached/pylibmc
		nginx-modula librdkafka kafka/librdkafka)
	run "$top/tests/hashring/compare" -f "$fleets" -k 300 "${layouts[@]}"
	assert_success
	assert_equal "$(grep -c "^ok .*: 0 of $((fleets * 300)) keys differ" <<<"$output")" "${#layouts[@]}"
}
