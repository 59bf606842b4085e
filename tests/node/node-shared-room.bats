#!/usr/bin/env bats
# Under rights, a client that fills the memory, the disks or the registers leaves room for the others.
# bats file_tags=tool:netfault,tool:raft-node,tool:paxos-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE paxos-node kv netfault simtime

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
	netfault -n $# --listen unix:s --drain 60s "${net_options[@]}" -- sh -c 'exec "$@" --memory "$(cat "$0.budget")"' '{id}' \
		"$NODE" --data '{id}' --request-timeout 60s --election-timeout 1s </dev/null 2>log 3>&- &
	# shellcheck disable=SC2034 # volumes_teardown stops it
	network=$!
	kv wait caught-up
}

# requests CLIENT FIRST LAST FIELDS: sends one request per number without waiting, and prints the replies.  & is the number.
requests() {
	seq "$2" "$3" | sed 's|.*|{"src":"c","dest":"n1","body":{"msg_id":&,'"$4"'}}|' | socat -t 60 - "UNIX-CONNECT:$1"
}

# writes CLIENT FIRST LAST: writes BYTES or 1,000 bytes to each key.
writes() {
	requests "$@" '"type":"write","key":"'"$1"'/&","value":"'"$(head -c "${BYTES:-1000}" value)"'"'
}

# fill_as CLIENT: writes until a whole burst is refused.  Leaves those replies in the file `replies`.
fill_as() {
	local first burst=${BURST:-500}
	for ((first = 1; first < 500000; first += burst)); do
		writes "$1" $first $((first + burst - 1)) >replies
		grep -q write_ok replies || ! grep -q 'no room for this write' replies || return 0
	done
	fail "the nodes accept everything"
}

# assert_nearly_full [BYTES]: health fails until the longest refused write would fit.  On a disk, a node may still free a few
# blocks, which is enough for a write of fill_as.  There, shop first sends a longer write.
assert_nearly_full() {
	[ -z "$1" ] || BYTES=$1 writes shop 1000000 1000000 | grep -q 'no room for this write'
	run -1 kv health
	assert_output --regexp '^unhealthy: the store is nearly full, and refuses the clients that have added the most'
}

keys_of() {
	kv list "$1/" | wc -l
}

# assert_others_continue ERROR [BYTES]: n1 forwards the clients' writes.
assert_others_continue() {
	kv transfer n2
	fill_as shop
	grep -q "\"code\":11,\"text\":\"$1: no room for this write on 'n.*; the rest is kept for other clients; " replies
	assert_nearly_full "$2"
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

# bats test_tags=long
@test "two clients that fill the memory leave room for another client's writes and locks" {
	simulated <<-'.'
		start_with 32M 32M 32M
		assert_others_continue 'out of memory'
	.
}

@test "two clients that fill the disks leave room for another client's writes and locks" {
	start_on 16m 16m 16m -- --request-timeout 60s
	assert_others_continue 'disk full' 20000
}

# bats test_tags=long
@test "a client that fills the memory of both followers leaves room for another client" {
	simulated <<-'.'
		start_with 256M 32M 32M
		kv transfer n1
		fill_as shop
		assert_equal "$(writes mail 1 20 | grep -c write_ok)" 20
		assert_nearly_full
	.
}

# bats test_tags=long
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

# bats test_tags=long
@test "a client that has filled the store cannot use up the rest with timers" {
	start_with 32M
	fill_as shop
	requests shop 1 15000 '"type":"txn","brief":true,"txn":[["ttl","shop/&",600000]]' >replies
	grep -q 'the rest is kept for other clients' replies
	assert_equal "$(writes mail 1 100 | grep -c write_ok)" 100
}

# bats test_tags=long
@test "the retries of a client that has filled the store cost no other client its stored replies" {
	start_with 32M
	fill_as shop
	stamp=$(date +%s)000000
	for first in {1..1000..50}; do
		requests mail "$first" $((first + 49)) '"type":"write","key":"k","value":1,"session":"s&","seq":1,"stamp":'"$stamp" >replies
		assert_equal "$(grep -c write_ok replies)" 50
		writes shop 1 1 | grep -q 'no room for this write'
	done
	run ! grep 'dropping stored replies' log
}

# bats test_tags=long
@test "the log of a steady writer does not use up the disk space that two other clients have left" {
	start_on 192m -- --request-timeout 60s --snapshot-every 1G
	BYTES=100000 BURST=20 fill_as shop
	BYTES=100000 BURST=20 fill_as mail
	assert_equal "$(requests billing 1 600 '"type":"write","key":"k","value":"'"$(head -c 20000 value)"'"' | grep -c write_ok)" 600
}

@test "kv health passes as soon as a few deletes let the refused client write to the disk again" {
	start_on 32m -- --request-timeout 60s
	fill_as shop
	assert_nearly_full 20000
	# The last snapshot decides how far the 13,000 keys have passed the limit.  The refused write fits after 50 to 300 deletes.
	assert_equal "$(requests shop 1 800 '"type":"delete","key":"shop/&"' | grep -c delete_ok)" 800
	writes shop 1 1 | grep -q write_ok
	eventually health_is 0 '^healthy'
}

@test "a reload that leaves one writer gives it the rest of the room" {
	start_with 32M
	fill_as shop
	allow shop
	kv net rights
	eventually health_is 0 '^healthy'
	assert_equal "$(writes shop 1000001 1000300 | grep -c write_ok)" 300
}

# bats test_tags=long
@test "the only client with a right to write fills the whole budget" {
	simulated <<-'.'
		allow shop
		start_with 32M
		fill_as shop
		run ! grep 'kept for other clients' replies
		request_has '"type":"write","key":"local","value":1' '"text":"out of memory: '
		health_is 1 '^unhealthy: .*out of memory: '
	.
}

# create_registers CLIENT FIRST LAST: prints how many were accepted.
create_registers() {
	local first
	for ((first = $2; first <= $3; first += 3000)); do
		requests "$1" $first $((first + 2999)) '"type":"propose","instance":"'"$1"'&","value":1'
	done | tee replies | grep -c propose_ok
}

# bats test_tags=long
@test "a client that creates 65,536 registers leaves some for the others" {
	NODE=paxos-node
	start_with 1G
	assert_equal "$(create_registers shop 1 66000)" 65536
	grep -q '"code":11,"text":"there are too many registers: the limit is 65536"' replies
	assert_equal "$(create_registers mail 1 9000) $(create_registers billing 1 3000)" '8192 3000'
	assert_equal "$(create_registers shop 1 3000)" 3000
}
