#!/usr/bin/env bats
# netfault --rights: each named socket has the rights of one client.
# bats file_tags=tool:netfault,tool:raft-node,tool:paxos-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE kv kvload netfault man/man7/faultline-protocol.7 man/man7/faultline-admin.7 tests/netfault/rights-requests.txt
# shellcheck disable=SC2016,SC2154  # child shells expand their variables; setup.bash sets top and patience

load ../lib/setup

table=$BATS_TEST_DIRNAME/rights-requests.txt
long=$(printf 'l%063d' 0)

start_store() {
	local client listeners=()
	printf 'allow %s\n' 'shop write shop/' 'shop read config/' 'shop write shared/' 'billing write billing/' \
		'billing write shared/' 'admin write *' 'reader read config/' "$long write shared/" >rules
	for client in shop billing admin reader stranger "$long"; do listeners+=(--listen-clients "$client=unix:$client"); done
	netfault -n 1 --listen unix:root --rights rules "${listeners[@]}" -- "${NODE:-raft-node}" --metrics metrics </dev/null 2>log 3>&- &
	network=$!
	as root put billing/card secret
}

teardown() {
	touch finished
	[ -n "${network-}" ] || return 0
	cat log
	kill "$network"
	wait "$network" || [ $? = 143 ]
}

as() { kv -s "unix:$1" -t "${patience}s" "${@:2}" 3>&-; }

# lines BODY...: prints the requests of c1, numbered from 1.
lines() {
	local body id=0
	for body; do
		[[ $body =~ ^([^,\}]*)(.*) ]]
		printf '{"src":"c1","dest":"n1","body":%s,"msg_id":%d%s}\n' "${BASH_REMATCH[1]}" $((++id)) "${BASH_REMATCH[2]}"
	done
}

# send CLIENT BODY...: prints the replies' bodies in the order of the requests.
send() {
	lines "${@:2}" | socat -t "$patience" - "UNIX-CONNECT:$1" |
		jq -sc 'map(select(.dest == "c1").body | select(.in_reply_to)) | sort_by(.in_reply_to)[]'
}

# assert_table CLIENT KEY NEED...: the client may send exactly the requests with these needs.
assert_table() {
	local need body bodies=()
	while read -r need body; do
		bodies+=("${body//KEY/$2}")
		if [[ " ${*:3} " == *" $need "* ]]; then echo "allowed ${bodies[-1]}"; else echo "refused ${bodies[-1]}"; fi
	done < <(grep -v '^#' "$table") >expected
	send "$1" "${bodies[@]}" | jq -r 'if .code == 40 then "refused" elif .code == 12 then .text else "allowed" end' |
		paste -d ' ' - <(printf '%s\n' "${bodies[@]}") | diff expected -
}

@test "the table has every request type and operation of the manual" {
	local page=$top/man/man7/faultline-protocol.7 name
	mapfile -t types < <(grep -ohP 'Cm "\K\w+(?=[^"]*->)' "$page" "$top/man/man7/faultline-admin.7")
	mapfile -t operations < <(sed -n '/^.Sh CLIENTS/,/^.Sh WRITING A NODE/p' "$page" | grep -oP '^\.It Li "?\[(\\\(dq|")\K[a-z]+')
	((${#types[@]} > 25 && ${#operations[@]} > 12))
	for name in "${types[@]}"; do grep -qF "{\"type\":\"$name\"" "$table" || fail "no entry for $name"; done
	for name in "${operations[@]}"; do grep -qF "[[\"$name\"" "$table" || fail "no entry for $name"; done
}

@test "every request is allowed with its right, and refused without it" {
	start_store
	assert_table shop '"shop/k"' nothing any read write
	assert_table shop '"sh\u006fp\/k"' nothing any read write
	assert_table shop '"config/k"' nothing any read
	assert_table shop '"billing/card"' nothing any
	assert_table stranger '"billing/card"' nothing
	assert_equal "$(as root get billing/card)" secret
	assert_table admin '"billing/card"' nothing any read write all
}

@test "a refusal names the client, the right and the key, and has no effect" {
	start_store
	run -2 as shop txn '[["w","shop/a",1],["d","billing/card"]]'
	assert_output --partial "client 'shop' may not write the key \"billing/card\""
	run -1 as shop get shop/a
	assert_equal "$(grep -c refused: log)" 1
	run -2 as shop import <<<'["billing/a",1]'
	run -2 as shop list
	assert_output --partial 'may not list all keys: it may read "config/", "shared/", "shop/"'
	for command in 'delete --all' 'delete --prefix config/' 'get billing/card' 'watch billing/' 'watch --initial' \
		'wait-for billing/card' 'lock billing/l -- true' 'elect config/l -- true' 'leader billing/l' 'list --sessions' 'backup -'; do
		# shellcheck disable=SC2086  # the words of a command
		run -2 as shop $command
		assert_output --partial "client 'shop' may not"
	done
}

@test "kv's commands cause no refusal within the client's rights" {
	start_store
	as reader health
	as reader wait leader
	as shop wait caught-up
	seq -f '["shop/%g",1]' 3000 | as shop import
	assert_equal "$(as shop list shop/ | wc -l)" 3000
	as shop delete --prefix shop/
	as shop lock shop/nightly --min-hold 1h -- true
	run ! as shop lock shop/nightly --wait 0s -- true
	assert_equal "$(as shop status | jq -c '[.keys, .state_bytes, .timers, .sessions, .leases, .registers] | unique')" '[null]'
	kvload -s unix:admin --mix lock=1 --keys 1 --clients 3 --ops 30 --sessions
	run -1 grep refused log
}

@test "repeated and escaped fields cannot hide a key" {
	start_store
	run send shop '{"type":"read","key":"shop/a","key":"billing/card"}' '{"type":"read","key":"shop/a","k\u0065y":"billing/card"}' \
		'{"type":"re\u0061d","k\u0065y":"billing/card"}' '{"type":"read","key":"billing/card","probe":true}'
	assert_equal "$(jq -r .code <<<"$output" | paste -s -d ' ')" '12 12 40 20'
}

@test "another client's session and lease are out of reach" {
	start_store
	send billing '{"type":"read","key":"billing/card","session":"s","seq":1}' \
		'{"type":"lease","lease":"l","ttl":3600000,"lock":"shared/lock"}' | grep secret
	for name in s @billing/s; do
		run send shop '{"type":"read","key":"shop/a","session":"'$name'","seq":1}'
		assert_output --partial '"code":20'
	done
	run send admin '{"type":"write","key":"a","value":1,"session":"@billing/s","seq":1}'
	assert_output --partial write_ok
	for name in l "$(as shop leader shared/lock)"; do
		run -1 as shop release "$name"
		run -1 as shop keep "$name"
	done
	assert_equal "$(send billing '{"type":"keep","leases":["l","gone","'"$long"'"]}' | jq -c .ended)" "[\"gone\",\"$long\"]"
	as billing release "$(as billing leader shared/lock)"
}

has_leases() { [ "$(as root status | jq .leases)" = "$1" ]; }

@test "a lock passes to a waiting client by its watch, also with a long name" {
	start_store
	send shop '{"type":"lease","lease":"l","ttl":3600000,"lock":"shared/lock"}'
	as "$long" lock shared/lock --ttl 24h -- touch locked &
	eventually has_leases 2
	as shop release l
	eventually test -e locked
	wait $!
}

@test "two connections of a client can use the same long sender name" {
	start_store
	for key in a b; do
		{ lines '{"type":"watch","key":"shop/'$key'"}' | sed "s/c1/$long/" && eventually test -e finished; } 3>&- |
			socat - UNIX-CONNECT:shop >$key.out 3>&- &
		eventually grep -q watch_ok $key.out
	done
	for key in a b; do
		as root put shop/$key 1
		eventually grep -q event $key.out
		assert_equal "$(jq -r 'select(.body.key) | "\(.dest) \(.body.key)"' $key.out)" "$long shop/$key"
	done
}

@test "a reload ends an open watch, and another client cannot receive it" {
	start_store
	for client in shop billing; do
		{ lines '{"type":"watch","prefix":"'$client'/"}' && eventually test -e finished; } 3>&- |
			socat - UNIX-CONNECT:$client >$client.out 3>&- &
		eventually grep -q watch_ok $client.out
	done
	as root put shop/before 1
	eventually grep -q shop/before shop.out
	sed -i '/write shop/d' rules
	as root net rights
	as root put shop/after 1
	eventually grep -q '"code":40' shop.out
	run -1 grep shop/after shop.out
	run -1 grep shop/ billing.out
}

@test "an invalid reload keeps the rules, and an empty file lifts them" {
	start_store
	echo 'allow shop write' >rules
	run -2 as root net rights
	assert_output --partial 'rules:1: the keys are missing'
	run -2 as shop get billing/card
	: >rules
	as root net rights
	assert_equal "$(as shop get billing/card)" secret
}

@test "the log is limited per client, and a metric counts all refusals" {
	start_store
	mapfile -t reads < <(seq -f '{"type":"read","key":%g}' 100)
	send shop "${reads[@]}" >/dev/null
	run -2 as billing get shop/a
	assert_equal "$(grep -c "refused: client 'shop'" log)" 10
	grep "client 'billing' connected" log
	grep "refused: client 'billing'" log
	eventually grep -x 'faultline_rights_refusals_total{id="n1"} 101' metrics
	as root net crash n1
	as root net restart n1
	as root wait leader
	as root status | jq -e .rights_checksum
}

@test "a malformed line is refused with its number" {
	for line in allow 'allow a' 'allow a write' 'allow a write # b' 'allow a write ""' "allow a write ''" 'allow a write "b' \
		'allow a write b/*' 'allow a write * b' 'allow a all *' 'allow * write b' 'allow a write database' \
		'allow a write database 16' 'deny a write b' $'allow a write \xe2\x80\x9cb' $'allow a write \xff'; do
		printf '%s\n' '# rules' 'allow a read "b \" c" # valid' "$line" >rules
		run -2 netfault --rights rules
		assert_output --partial 'netfault: rules:3: '
	done
}

@test "a name needs rules, and rules need a name" {
	run -2 netfault --listen-clients a=unix:a -n 1 -- cat
	assert_output --partial 'needs --rights'
	run -2 netfault --rights /dev/null --listen-clients unix:a -n 1 -- cat
	assert_output --partial 'restricts nobody'
}

@test "a client without a rule cannot start a session or a watch" {
	start_store
	run send stranger '{"type":"read","key":1,"probe":true,"session":"s","seq":1}'
	assert_output --partial '"code":40'
	lines '{"type":"watch","key":["redis",1]}' | sed s/c1/kv-redis-1/ | socat -t "$patience" - UNIX-CONNECT:stranger | grep '"code":40'
}

@test "a future stamp is refused, unless the cluster's stamps are ahead already" {
	start_store
	write='{"type":"write","key":"shop/a","value":1,"session":"s","seq":1,"stamp":'$((EPOCHSECONDS + 86400))'000000}'
	send shop "$write" | grep 'an hour ahead'
	send root "$write" | grep write_ok
	as shop put shop/a 2
}

@test "only its owner can use the hashed name of a lease" {
	start_store
	send "$long" '{"type":"lease","lease":"l","ttl":3600000,"lock":"shared/lock"}'
	run -1 as shop release "$(as root get shared/lock)"
	as "$long" release "$(as root get shared/lock)"
}
