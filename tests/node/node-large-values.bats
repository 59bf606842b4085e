#!/usr/bin/env bats
# Large values: when a node postpones its snapshots, and what it keeps on the disk and in memory.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE kv kvload netfault
# shellcheck disable=SC2154  # setup.bash sets patience

load ../lib/setup

kv() { command kv -s unix:net -t "${patience}s" "$@"; }

# start_store NODE-OPTION...
start_store() {
	netfault -n 1 --listen unix:net --drain "${patience}s" -- \
		"${NODE:-raft-node}" --data d --request-timeout "${patience}s" "$@" </dev/null 2>>log 3>&- &
	network=$!
	kv wait leader
}

stop_store() {
	kill "$network"
	wait "$network" || true
}

teardown() {
	stop_store
	cat log
}

# write COUNT KEYS: 16 values are one MiB.
write() {
	kvload -s unix:net --timeout "${patience}s" --clients 8 --mix write --ops "$1" --keys "$2" --value-bytes 65536 -o result
	jq -e '.failed + .unknown == 0' result
}

add_mib() { write $((16 * $1)) 268435456; }

has_snapshot() { compgen -G 'd/*.snapshot'; }

has_begun_snapshot() { compgen -G 'd/*.snapshot*'; }

log_is_below_mib() { (($(kv status | jq -e .log_bytes) < $1 << 20)); }

# bats test_tags=long
@test "a growing store takes no snapshot until it is requested, and restarts from its log" {
	start_store
	add_mib 40
	kv list | cksum >before
	refute has_begun_snapshot
	stop_store
	start_store
	kv list | cksum | diff before -
	kv snapshot
	assert has_snapshot
}

@test "an explicit --snapshot-every is not postponed, even if it has the default's value" {
	start_store --snapshot-every 16M
	add_mib 20
	eventually has_snapshot
}

@test "many small commands end the postponement" {
	start_store
	add_mib 17
	kvload -s unix:net --timeout "${patience}s" --clients 1000 --mix write --ops 45000 --value-bytes 8
	eventually has_snapshot
}

@test "a repair is not postponed" {
	start_store
	add_mib 24
	rm d/00000001.log
	eventually has_snapshot
}

@test "overwrites end the postponement, and the log stays below twice the state" {
	start_store
	add_mib 40
	write $((16 * 24)) 1
	eventually has_snapshot
	write $((16 * 24)) 1
	eventually log_is_below_mib 80
	assert_equal "$(kv status | jq .counters.snapshots)" 1
}

@test "the log from before a restart counts towards the next snapshot" {
	start_store
	add_mib 30
	stop_store
	start_store
	kv put replayed yes
	refute has_begun_snapshot
	write $((16 * 24)) 1
	eventually has_snapshot
}

@test "a node that starts with a log of twice the state drops the part before its snapshot" {
	start_store --snapshot-every 1G
	add_mib 17
	write $((16 * 20)) 1
	stop_store
	start_store --snapshot-every 600
	kvload -s unix:net --timeout "${patience}s" --mix write --ops 20
	eventually has_snapshot
	stop_store
	start_store
	kv put replayed yes
	eventually log_is_below_mib 34
}

@test "deletes end the postponement" {
	start_store
	add_mib 24
	kv delete --all
	eventually has_snapshot
}

resident_is_below_mib() { (($(awk '/^RssAnon/ { print $2 }' "/proc/$(pgrep -P "$network")/status") < $1 << 10)); }

@test "an idle node returns the buffers that it kept while it was busy" {
	[ -z "${SAN:-}" ] || skip "a sanitizer's resident size is meaningless"
	start_store --memory 4G
	# A cas that fails adds nothing to the history of changes.
	printf '{"src":"c","dest":"n1","body":{"type":"cas","msg_id":1,"key":"k","from":"%06000000d","to":1}}\n' {1..8} |
		socat -t "$patience" - UNIX-CONNECT:net >replies
	assert_equal "$(grep -c '"code":20' replies)" 8
	eventually resident_is_below_mib 20
}
