#!/usr/bin/env bats
# File systems that write or delete slowly, copy on write, or lose the pages of a failed flush.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE kv kvload netfault simtime tests/fixtures/kill/blocks.c

# shellcheck disable=SC2154     # set by node.bash
load node.bash

setup() {
	node_setup
	export FAULTLINE_SERVER=unix:net
	preload=(env "ASAN_OPTIONS=${ASAN_OPTIONS:+$ASAN_OPTIONS:}verify_asan_link_order=0"
		"LD_PRELOAD=$(helper fixtures/kill/blocks.so -shared -fPIC)")
	printf '%0100000d' 0 >value
}

teardown() {
	rm -f hold-deletions
	[ -z "${network:-}" ] || { kill "$network" && wait "$network"; } || true
	node_teardown
}

kv() {
	command kv -t "${patience}s" "$@"
}

# start_preloaded COUNT OPTION...: that many nodes, with tests/fixtures/kill/blocks.c.
start_preloaded() {
	netfault -n "$1" --listen unix:net -- "${preload[@]}" "$NODE" --data '{id}' "${@:2}" 2>err </dev/null 3>&- &
	network=$!
	kv wait caught-up
}

# Writes 2 MB, and has each of three nodes take a snapshot.
write_and_snapshot() {
	for i in {1..20}; do
		kv put "k$i" --from value
	done
	kv wait caught-up
	for n in n1 n2 n3; do
		kv --to "$n" snapshot
	done
}

# Prints the nodes' descriptors of deleted files.
deleted_files() {
	local pid
	for pid in $(pgrep -P "$network"); do
		find "/proc/$pid/fd" -lname '*/n?/* (deleted)'
	done
}

holds_no_deleted_file() {
	[ -z "$(deleted_files)" ]
}

# The padding and the reserve are complete.
is_prepared() {
	[ -s "$1/disk-reserve" ] && [ "$(stat -c %s "$1/00000002.log")" = 1048576 ]
}

# delete_long_key NUMBER: logs 60 kB.
delete_long_key() {
	kv txn "[\"d\",\"$1$(head -c 60000 value)\"]"
}

assert_serves_deletes_and_restarts() {
	for i in {1..6}; do
		delete_long_key "$i"
	done
	kv net restart n1
	assert_equal "$(kv get large | wc -c)" 100001
	kv delete large
	run ! grep 'No space left' err
}

@test "writes and snapshots continue on all nodes while the deletion of old snapshots and segments hangs" {
	start_preloaded 3 --segment-size 512K --snapshot-every 1T
	touch hold-deletions
	for _ in 1 2 3; do
		write_and_snapshot
	done
	eventually test -e deletion-held
	kv put last 1
	run ! holds_no_deleted_file
	rm hold-deletions
	eventually holds_no_deleted_file
	[ ! -e n1/00000001.log ]
}

@test "a node continues while it drops the backup that holds the last descriptor of a deleted snapshot" {
	start_preloaded 3 --snapshot-every 1T
	write_and_snapshot
	kv --to n1 backup first
	write_and_snapshot
	holds_only_that_snapshot() { [ "$(deleted_files | wc -l)" = 1 ]; }
	eventually holds_only_that_snapshot
	rm -f deletion-held
	touch hold-deletions
	# A node keeps four backups.
	for i in {1..4}; do
		kv --to n1 backup "later$i"
	done
	eventually test -e deletion-held
	kv --to n1 put last 1
	rm hold-deletions
	eventually holds_no_deleted_file
}

@test "snapshot and backup requests succeed under load although a snapshot takes longer than the request timeout" {
	start_preloaded 1 --request-timeout 1s
	for i in {1..30}; do
		kv put "k$i" --from value
	done
	kvload --think 20ms --mix write=1 --keys 1 --time 1h >/dev/null 3>&- &
	children+=($!)
	touch slow-snapshots
	kv --to n1 snapshot
	kv --to n1 backup saved
	assert_equal "$(grep -c '{"key":"k' saved)" 30
}

@test "a full volume that copies on write serves deletes from the reserve, also after a restart" {
	start_preloaded 1 --segment-size 1M
	kv put large --from value
	eventually is_prepared n1
	touch copy-on-write
	assert_serves_deletes_and_restarts
	[ "$(stat -c %s n1/disk-reserve)" -lt 4000000 ]
}

# bats test_tags=long
@test "a full btrfs volume serves deletes until the reserve is spent, and the node still restarts" {
	mkdir volume
	truncate -s 300M image
	{ mkfs.btrfs -q image && unshare -m mount -o loop image volume; } || skip "btrfs cannot be mounted here"
	unshare -m sh -c 'mount -o loop image volume && exec "$@"' sh \
		netfault -n 1 --listen unix:net -- "$NODE" --data volume/n1 --segment-size 1M 2>err </dev/null 3>&- &
	network=$!
	volume=/proc/$network/cwd/volume
	kv put large --from value
	eventually is_prepared "$volume/n1"
	fallocate -l 150M "$volume/ballast"
	fill_volume() {
		for _ in 1 2; do
			cat /dev/zero >>"$volume/filler" || sync -f "$volume"
		done
	}
	fill_volume
	assert_serves_deletes_and_restarts
	for i in {1..200}; do
		fill_volume
		run command kv -t 2s txn "[\"d\",\"$i$(head -c 60000 value)\"]"
		[[ $output != *'disk full: '* ]] || break
	done
	assert_output --partial 'disk full: '
	kv net restart n1
	run -1 kv get large
	run ! grep 'No space left' err
}

@test "a node opens its directory after a failed flush of padding, an acknowledged write and a kill" {
	sanitized && skip "simtime cannot run a sanitized node"
	# The write is longer than the first padding.  It arrives three seconds after each start.
	printf '{"src":"c","dest":"n1","body":{"type":"write","msg_id":1,"key":"x","value":"%070000d"}}\n' 0 >request
	cat >plan <<-'.'
		{"at":"2.9s","type":"disk","node":"n1","error":"EIO","only":"flush","for":"150ms"}
		{"at":"8s","type":"kill","node":"n1","for":"100ms"}
	.
	# The seed decides whether the pages leave the cache.
	for seed in 1 2 3 4; do
		netfault --hosts --scratch --seed "$seed" --plan plan --until 12s -n 1 -- bash -c \
			"exec $NODE --quiet --id n1 --nodes n1 --data n1 >&2 < <(sleep 3; cat '$PWD/request'; sleep 100)" </dev/null 2>err
		grep -q 'cannot flush.*Input/output error' err
		assert_equal "$(grep -c write_ok err)" 2
	done
}
