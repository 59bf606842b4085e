#!/usr/bin/env bats
# A node returns the memory of deleted keys to the kernel, without any further request.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,unsanitized,second-long
# inputs: $NODE kv netfault

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/eventually.bash

NODE=${NODE:-raft-node}
KEYS=100000

setup() {
	[ -z "${SAN:-}" ] || skip "a sanitizer's resident size is meaningless"
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" FAULTLINE_SERVER=unix:net
	cd "$BATS_TEST_TMPDIR" || return
	children=()
}

teardown() {
	local pid
	for pid in "${children[@]}"; do
		kill "$pid" || true
		wait "$pid" || true
	done
}

resident_kib() {
	awk '/^VmRSS/ { print $2 }' "/proc/$(cat "$1.pid")/status"
}

# has_grown_less_than MIB NODE: compared with the empty node.
has_grown_less_than() {
	(($(resident_kib "$2") - empty_kib < $1 * 1024))
}

# assert_shrinks_to MIB NODE...
assert_shrinks_to() {
	local name
	for name in "${@:2}"; do
		eventually has_grown_less_than "$1" "$name" ||
			fail "$name has $(resident_kib "$name") KiB, and had $empty_kib KiB when it was empty"
	done
}

# start_full COUNT: starts a cluster, and stores 50 MB.
start_full() {
	# shellcheck disable=SC2016
	netfault -n "$1" --listen unix:net -- sh -c 'echo $$ >{id}.pid; exec "$0"' "$NODE" </dev/null >/dev/null 3>&- &
	children+=($!)
	kv -t 60s wait caught-up
	empty_kib=$(resident_kib n1)
	seq "$KEYS" | awk '{ printf "[\"key/%d\",\"%0500d\"]\n", $1, $1 }' | kv -t 60s import
	kv -t 60s wait caught-up
	run ! has_grown_less_than 50 n1
}

has_replayed_all() {
	[ "$(wc -l <events)" = "$KEYS" ]
}

# bats test_tags=long
@test "the leader and the followers return the memory of all keys, and a watch can still replay their deletion" {
	start_full 3
	kv -t 60s put marker 1
	from=$(kv -t 60s status | jq -s 'map(.last_applied) | max')
	kv -t 60s delete --prefix key/
	assert_shrinks_to 25 n1 n2 n3
	kv -t 60s watch key/ --from "$from" >events 3>&- &
	children+=($!)
	eventually has_replayed_all
}

@test "a single idle node returns most of its memory after nine keys in ten are deleted" {
	start_full 1
	seq "$KEYS" | awk '$1 % 10 { printf "[\"d\",\"key/%d\"]\n", $1 }' | kv -t 60s import --operations
	assert_shrinks_to 35 n1
	assert_equal "$(kv -t 60s list key/ | wc -l)" $((KEYS / 10))
}
