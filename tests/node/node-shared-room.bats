#!/usr/bin/env bats
# Under rights, a client that fills the memory, the disks or the registers leaves room for the others.
# bats file_tags=tool:netfault,tool:raft-node,tool:paxos-node,tier:rest,each-protocol
# inputs: $NODE kv netfault

load volumes.bash

setup() {
	volumes_setup
	allow shop mail billing
	net_options=(--rights rules --listen-clients shop=unix:shop --listen-clients mail=unix:mail
		--listen-clients billing=unix:billing)
}

teardown() {
	volumes_teardown
}

allow() {
	printf 'allow %s write *\n' "$@" >rules
}

as() {
	kv -s "unix:$1" "${@:2}" 3>&-
}

# start_with BUDGET...: one node per budget.
start_with() {
	local i
	for ((i = 1; i <= $#; i++)); do
		echo "${!i}" >"n$i.budget"
	done
	# shellcheck disable=SC2016
	netfault -n $# --listen unix:s "${net_options[@]}" -- sh -c 'exec "$@" --memory "$(cat "$0.budget")"' '{id}' \
		"$NODE" --data '{id}' --request-timeout 60s --election-timeout 1s </dev/null 2>log 3>&- &
	# shellcheck disable=SC2034 # volumes_teardown stops it
	network=$!
	kv wait caught-up
}

# writes CLIENT FIRST LAST: sends writes of 1,000 bytes to new keys without waiting, and prints the replies.
writes() {
	seq "$2" "$3" | sed 's|.*|{"src":"c","dest":"n1","body":{"msg_id":&,"type":"write","key":"'"$1"'/&","value":"'"$(head -c 1000 value)"'"}}|' |
		socat -t 60 - "UNIX-CONNECT:$1"
}

# fill_as CLIENT: writes until a whole burst is refused.  Leaves those replies in the file `replies`.
fill_as() {
	local first
	for ((first = 1; first < 100000; first += 500)); do
		writes "$1" $first $((first + 499)) >replies
		grep -q write_ok replies || ! grep -q 'no room for this write' replies || return 0
	done
	fail "the nodes accept everything"
}

keys_of() {
	kv list "$1/" | wc -l
}

# assert_others_continue ERROR: n1 forwards the clients' writes.
assert_others_continue() {
	kv transfer n2
	fill_as shop
	grep -q "\"code\":11,\"text\":\"$1: no room for this write on 'n.*; the rest is kept for other clients; " replies
	health_is 1 '^unhealthy: the store is nearly full, and refuses the clients that have added the most'
	fill_as mail
	assert [ "$(keys_of mail)" -ge 20 ]
	as billing put billing/config 1
	for _ in {1..20}; do
		as billing lock job true
	done
	as shop delete --prefix shop/
	eventually as shop put shop/again --from value
	eventually health_is 0 '^healthy'
	assert_no_exit
}

@test "two clients that fill the memory leave room for another client's writes and locks" {
	start_with 32M 32M 32M
	assert_others_continue 'out of memory'
}

@test "two clients that fill the disks leave room for another client's writes and locks" {
	start_on 16m 16m 16m -- --request-timeout 60s --election-timeout 1s
	assert_others_continue 'disk full'
}

@test "a client that fills the memory of both followers leaves room for another client" {
	start_with 256M 32M 32M
	kv transfer n1
	fill_as shop
	assert_equal "$(writes mail 1 20 | grep -c write_ok)" 20
	health_is 1 '^unhealthy: the store is nearly full'
}

@test "a client whose keys come and go continues, and makes no room for the client that has filled the store" {
	start_with 32M
	fill_as shop
	before=$(keys_of shop)
	for _ in {1..30}; do
		assert_equal "$(writes mail 1 100 | grep -c write_ok)" 100
		as mail delete --prefix mail/
	done
	fill_as shop
	assert [ "$(keys_of shop)" -le $((before + 20)) ]
}

@test "the only client with a right to write fills the whole budget" {
	allow shop
	start_with 32M
	fill_as shop
	run ! grep 'kept for other clients' replies
	request_has '"type":"write","key":"local","value":1' '"text":"out of memory: '
	health_is 1 '^unhealthy: .*out of memory: '
}

# create_registers CLIENT FIRST LAST: prints how many were accepted.
create_registers() {
	local first
	for ((first = $2; first <= $3; first += 3000)); do
		seq $first $((first + 2999)) |
			sed 's|.*|{"src":"c","dest":"n1","body":{"msg_id":&,"type":"propose","instance":"'"$1"'&","value":1}}|' |
			socat -t 60 - "UNIX-CONNECT:$1"
	done | tee replies | grep -c propose_ok
}

@test "a client that creates 65,536 registers leaves some for the others" {
	[ "$NODE" = paxos-node ] || skip "only paxos-node has registers"
	start_with 1G
	assert_equal "$(create_registers shop 1 66000)" 65536
	grep -q '"code":11,"text":"there are too many registers: the limit is 65536"' replies
	assert_equal "$(create_registers mail 1 9000) $(create_registers billing 1 3000)" '8192 3000'
	assert_equal "$(create_registers shop 1 3000)" 3000
}
