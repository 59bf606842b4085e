#!/usr/bin/env bats
# Under rights, a client that exhausts the leases, the sessions or the waiting requests leaves room for the others.
# bats file_tags=tool:netfault,tool:raft-node,tool:paxos-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE kv netfault
# shellcheck disable=SC2154  # setup.bash sets patience

load ../lib/setup

# start_store NODES [NODE_OPTION...]
start_store() {
	local client listeners=()
	for client in shop mail billing; do listeners+=(--listen-clients "$client=unix:$client"); done
	[ -e rules ] || printf 'allow %s write *\n' shop mail billing >rules
	netfault -n "$1" --drain "${patience}s" --listen unix:root --rights rules "${listeners[@]}" -- \
		"${NODE:-raft-node}" "${STORAGE:---volatile}" --metrics '{id}.prom' --request-timeout "${patience}s" "${@:2}" </dev/null 2>log 3>&- &
	network=$!
	as billing put small "$(printf '%02000d' 0)"
}

stop_store() {
	[ -n "$network" ] || return 0
	kill "$network"
	wait "$network" || [ $? = 143 ]
	network=
}

teardown() {
	cat log
	stop_store
}

as() { kv -s "unix:$1" -t "${patience}s" "${@:2}" 3>&-; }

has_status() { as root --to n1 status | jq -e "$1" >/dev/null; }

# requests FIRST LAST FIELDS: prints one request per number, which replaces each & in FIELDS.
requests() {
	seq "$1" "$2" | sed 's|.*|{"src":"c","dest":"n1","body":{"msg_id":&,'"$3"'}}|'
}

exchange() { socat -t "$patience" - "UNIX-CONNECT:$1"; }

# flood CLIENT THOUSANDS FIELDS: prints the replies.  So few requests are in flight that none is refused.
flood() {
	local first
	for ((first = 0; first < $2 * 1000; first += 11000)); do
		requests $((first + 1)) $((first + 11000)) "$3" | exchange "$1"
	done
}

leak() { flood "$1" "$2" '"type":"lease","lease":"leak&","ttl":86400000' | grep -c lease_ok; }

# read_once KEY: billing's one request in its session.
read_once() {
	requests 1 1 '"type":"read","key":"'"$1"'","session":"s","seq":1,"stamp":1' | exchange billing | jq -r .body.type
}

@test "three clients that leak leases leave room for another client's lock" {
	start_store 1
	assert_equal "$(leak shop 66) $(leak root 33) $(leak mail 22)" '65536 32768 16384'
	as billing lock job true
	run ! as mail lock job true
	assert_output --partial 'this client has used up its share'
	grep -q 'refuses new leases to the clients that hold the most: 65536 of .* "@shop/"$' log
	has_status '.lease_limited_clients == 3 and .leases_exhausted == false'
	run -0 as billing health
	assert_output --regexp '^healthy: .*; clients at their limit of leases: 3'
	eventually grep -qx 'faultline_lease_limited_clients{id="n1"} 3' n1.prom
}

@test "without rights, the leases are one total" {
	touch rules
	start_store 1
	assert_equal "$(leak shop 66)" 65536
	run ! as billing lock job true
	assert_output --partial 'there are too many leases: the limit is 65536'
	grep -q 'refuses new leases to all clients' log
	has_status '.leases_exhausted'
	run -1 as billing health
	assert_output --partial 'unhealthy: no client can get a lock, because there are too many leases'
	eventually grep -qx 'faultline_leases_exhausted{id="n1"} 1' n1.prom
	as root release leak1
	as billing health
}

@test "many sessions and large replies of other clients evict no stored reply" {
	start_store 1
	assert_equal "$(read_once small)" read_ok
	requests 1 1 '"type":"write","key":"large","value":"'"$(printf '%0100000d' 0)"'"' | exchange shop
	requests 1 700 '"type":"read","key":"large","session":"large&","seq":1' | exchange shop >/dev/null
	flood mail 66 '"type":"delete","key":"none","session":"s&","seq":1,"stamp":&' >/dev/null
	has_status '.sessions == 65536'
	assert_equal "$(read_once none)" read_ok
	run exchange billing < <(requests 1 1 '"type":"write","key":"late","value":1,"session":"late","seq":1,"stamp":2')
	assert_output --partial write_ok
}

@test "a client that fills the queue of a node without a quorum gets no other client's request refused" {
	start_store 2
	as root net crash n2
	requests 1 66000 '"type":"read","key":"none"' | exchange shop >flooded 3>&- &
	eventually grep -q 'too many requests are pending' flooded
	requests 1 100 '"type":"read","key":"none"' | exchange billing >modest 3>&- &
	eventually has_status '.waiting == 65536 + 100'
	assert [ ! -s modest ]
}

# assert_restores FILE: the backup has the clients' records, passes the check, and starts a new store.
assert_restores() {
	assert_equal "$(grep -c '{"client":[0-9]*,"forgotten":' "$1")" 2
	assert_equal "$(kv backup --check --json "$1" | jq .keys)" 1
	STORAGE=--data=$1.restored start_store 1 --restore "$1"
	has_status '.store_version == 6 and .leases == 1'
	stop_store
}

# bats test_tags=long
@test "a backup and a salvage of version 6 pass the check, and can be restored" {
	STORAGE=--data=data start_store 1
	requests 1 1 '"type":"lease","lease":"kept","ttl":86400000' | exchange shop | grep -q lease_ok
	for client in shop mail; do
		flood $client 44 '"type":"delete","key":"none","session":"s&","seq":1,"stamp":&' >/dev/null
	done
	as root backup saved
	stop_store
	"${NODE:-raft-node}" --salvage data >salvaged
	assert_restores saved
	assert_restores salvaged
}
