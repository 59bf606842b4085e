#!/usr/bin/env bats
# tests/long/clusters: clusters of other projects' servers form under netfault --hosts, serve a write, and repeat.
# bats file_tags=tool:netfault,tool:simtime,tier:long,unsanitized,slow
# inputs: netfault simtime tests/long/clusters tests/long/mongodb_client.py

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH:/usr/sbin"
	cd "$BATS_TEST_TMPDIR" || return
}

require() { # PROGRAM...
	for program; do
		command -v "$program" >/dev/null || skip "$program is not installed"
	done
}

# serves_and_repeats SERVER: the servers log thousands of lines, so a failure shows only the last ones.
serves_and_repeats() {
	"$BATS_TEST_DIRNAME/clusters" "$1" --seed 1 --twice >log 2>&1 </dev/null || fail "$(tail -n 30 log | cut -c 1-300)"
	run grep -E '^c1: |not repeatable' log
	assert_line 'c1: members: 3'
	assert_equal "$(grep -c '^c1: n[123] has hello$' log)" 2
	refute_output --partial 'not repeatable'
}

@test "MariaDB Galera forms a cluster through rsync, serves a write, and repeats" {
	require mariadbd mariadb rsync ss
	[ -e /usr/lib/galera/libgalera_smm.so ] || skip "Galera is not installed"
	serves_and_repeats galera
	grep -q '^n3: .*rsync SST completed on joiner' log
}

@test "dqlite forms a cluster, serves a write, and repeats" {
	require dqlite-demo dqlite curl
	serves_and_repeats dqlite
}

@test "MongoDB forms a replica set, serves a write, and repeats" {
	require mongod python3
	serves_and_repeats mongodb
}
