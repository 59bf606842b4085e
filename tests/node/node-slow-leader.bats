#!/usr/bin/env bats
# A leader whose links cannot carry the load, in virtual time: its backlog, its transfers, and when it gives way.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE netfault kv simtime
# shellcheck disable=SC2034 # links.bash reads node_options

load links.bash
load start.bash

SLOW_UPLINK=(--delay 1ms --link 'n1>n*:rate=1mbit')
ALL_SLOW=(--delay 1ms --rate 1mbit)

# overload START END NODE: 1.6 Mbit/s of writes.
overload() {
	writes "$1" 100 $((($2 - $1) / 100)) "$3" 20000
}

# in_order: sorts the requests by their time.
in_order() {
	sort -s -t : -k 2,2n
}

small_write() {
	request "$1" "$2" '"type":"write","key":"small","value":1'
}

# reply TIME: prints the text of the error, or else the type, of the reply to the client `admin`.
reply() {
	jq -r --argjson id "$1" 'select(.dest == "admin").body | select(.in_reply_to == $id) | .text // .type' replies
}

# elections: since n1 has become the leader.
elections() {
	jq -s 'map(select(.src == "n2").body | .term // .ballot[0]) | last - first' statuses
}

count_replies() {
	grep '"dest":"writer"' replies | grep -c "$1"
}

@test "a leader with a slow uplink gives way, and each write succeeds or is refused" {
	{ overload 5000 12000 n2; small_write 11001 n2; } | in_order | simulate 12000 "${SLOW_UPLINK[@]}"
	assert_equal "$(reply 11001)" write_ok
	assert_equal "$(($(count_replies '"busy"') + $(count_replies write_ok)))" 70
	assert_equal "$(elections)" 1
	assert grep -q "'n1' is transferring leadership: its links cannot carry the load" log
	assert grep -q "stepped down: leadership was transferred to a node with faster links" log
}

@test "a leader with a slow downlink gives way after a follower's complaint" {
	{ overload 5000 13000 n2; small_write 12001 n2; } | in_order | simulate 13000 --delay 1ms --link 'n*>n1:rate=1mbit'
	assert_equal "$(reply 12001)" write_ok
	assert_equal "$(elections)" 1
}

@test "a leader gives way if its uplink cannot carry the replies to a follower's clients" {
	{
		writes 4500 0 1 n1 100000
		for ((at = 6000; at < 13000; at += 500)); do
			request $at n2 "\"type\":\"read\",\"key\":4500,\"session\":\"s$at\",\"seq\":1"
		done
	} >load
	simulate 13000 "${SLOW_UPLINK[@]}" <load
	assert_equal "$(elections)" 1
	simulate 13000 --delay 1ms --link 'n*>n2:rate=1mbit' <load
	assert_no_election n1 n2 n3
}

@test "a follower with a slow uplink causes no handover, and limits what it forwards" {
	{ overload 5000 17000 n3; small_write 16001 n2; } | in_order | simulate 17000 --delay 1ms --link 'n3>n*:rate=1mbit'
	assert_equal "$(reply 16001)" write_ok
	assert_no_election n1 n2
	assert grep -q "link of node 'n3' to the leader" replies
}

@test "the successor is the voter with fast links, not the most up-to-date one" {
	overload 5000 15000 n1 | simulate 15000 --delay 1ms --link 'n1>n2:rate=1100kbit' --link 'n1>n3:rate=1mbit' --link 'n2>n*:rate=1mbit'
	assert_equal "$(last_status n2 .leader) $(elections)" '"n3" 1'
}

@test "followers that were too slow in one survey take part in the next" {
	printf '{"at":"4.5s","type":"link","link":"%s>n*","rate":"200kbit","for":"4.5s"}\n' n2 n3 >faults
	overload 5000 16000 n1 | simulate 16000 "${SLOW_UPLINK[@]}" --plan faults
	assert grep -q "'n1' is transferring leadership: its links cannot carry the load" log
}

@test "a leader with a slow downlink gives way although the load comes in bursts" {
	for at in 5000 10000; do
		writes $at 100 25 n2 15000
	done | simulate 15000 --delay 10ms --link 'n*>n1:rate=1mbit'
	assert_equal "$(last_status n2 .leader) $(elections)" '"n2" 1'
}

@test "a slow leader gives way although the third voter is down" {
	echo '{"at":"4.5s","type":"crash","node":"n3"}' >faults
	overload 5000 13000 n2 | simulate 13000 "${SLOW_UPLINK[@]}" --plan faults
	assert_equal "$(last_status n2 .leader) $(elections)" '"n2" 1'
}

@test "a leader that has lost its quorum still returns the forwarded writes that waited for a slow link" {
	script <<-'.'
		start -n 5 --delay 5ms --seed 1 -- $NODE --data {id}
		kv transfer n1 && sleep 1
		kv net link 'n2>n1' rate=400kbit >/dev/null && kv net partition n1,n2 n3,n4,n5 >/dev/null
		{
			for i in {1..20}; do
				printf '{"src":"c9","dest":"n2","body":{"type":"write","msg_id":%d,"key":1,"value":"%04000d"}}\n' $i 0
				sleep 0.02
			done
			sleep 15
		} | socat - UNIX-CONNECT:net | grep -c '"code":11'
	.
	assert [ "$output" -ge 15 ]
}

@test "with equally slow links the leader stays, and refuses what it cannot replicate within the request timeout" {
	{ overload 5000 20000 n1; small_write 20001 n1; } | in_order | simulate 25000 "${ALL_SLOW[@]}"
	assert_no_election n1 n2 n3
	assert_equal "$(reply 20001)" write_ok
	assert [ "$(count_replies '"code":11,.*"reason":"busy"')" -gt 20 ]
	assert_equal "$(($(count_replies '"busy"') + $(count_replies write_ok)))" 150
	assert_equal "$(last_status n1 .keys)" "$(($(count_replies write_ok) + 1))"
}

@test "a follower refuses most of a flood itself, and still forwards a small write" {
	{ writes 5000 20 600 n2 3000; writes 5001 20 600 n1 3000; small_write 15002 n2; } | in_order | simulate 25000 "${ALL_SLOW[@]}"
	assert [ "$(count_replies 'links of the leader')" -gt "$(count_replies '^{"src":"n2".*links of node')" ]
	assert_equal "$(last_status n1 .keys)" "$(($(count_replies write_ok) + 1))"
	assert_equal "$(reply 15002)" write_ok
	assert_no_election n1 n2 n3
}

@test "a flood at one follower starves neither the short writes there nor the rare ones at another" {
	{
		writes 5000 20 600 n2 1800
		writes 5003 10 1200 n1 1800
		writes 12001 400 10 n2 900
		writes 12002 400 10 n3 1800
	} | in_order | simulate 25000 "${ALL_SLOW[@]}"
	assert [ "$(count_replies 'links of the leader')" -gt 100 ]
	assert_equal "$(count_replies 'links of the leader.*"in_reply_to":[0-9]*0[12]}')" 0
}

@test "with equally slow links and load at all nodes, the target of a transfer stays the leader" {
	{
		request 4500 n1 '"type":"transfer","to":"n3"'
		writes 6000 150 120 n1 20000
		writes 6050 150 120 n2 20000
		writes 6100 150 120 n3 20000
		writes 5007 500 36 n1 1
		request 12001 n2 '"type":"transfer","to":"n1"'
	} | in_order | simulate 24000 "${ALL_SLOW[@]}"
	assert_equal "$(reply 12001) $(elections)" 'transfer_ok 2'
}

@test "a series of large writes with breaks counts as an overload, but a few rare ones do not" {
	writes 5000 5000 4 n1 400000 | simulate 25000 "${SLOW_UPLINK[@]}"
	assert_equal "$(elections)" 1
	writes 5000 10000 4 n1 400000 | simulate 40000 "${SLOW_UPLINK[@]}"
	assert_no_election n1 n2 n3
}

@test "a burst on idle slow links is limited too" {
	writes 5000 1 200 n1 20000 | simulate 11000 "${ALL_SLOW[@]}"
	assert_equal "$(($(count_replies '"busy"') + $(count_replies write_ok)))" 200
	assert [ "$(count_replies write_ok)" -ge 15 ]
}

@test "a large write is admitted under overload" {
	{ overload 5000 15000 n1; writes 13001 0 1 n1 30000; writes 14001 0 1 n1 800000; } | in_order | simulate 26000 "${ALL_SLOW[@]}"
	assert_equal "$(count_replies '"write_ok","in_reply_to":1[34]001')" 2
}

@test "one large write beside a moderate load causes no handover" {
	{ writes 5000 100 150 n2 8000; writes 5001 0 1 n2 500000; } | in_order | simulate 22000 "${SLOW_UPLINK[@]}"
	assert_all_writes_succeed
	assert_no_election n1 n2 n3
}

@test "a large write does not hide an overload" {
	{ overload 5000 12000 n2; writes 5001 0 1 n2 3000000; small_write 11001 n2; } | in_order | simulate 12000 "${SLOW_UPLINK[@]}"
	assert_equal "$(reply 11001) $(elections)" 'write_ok 1'
}

@test "a transfer completes under overload, and reads continue meanwhile" {
	{
		overload 5000 16000 n1
		request 12001 n3 '"type":"transfer","to":"n2"'
		request 13001 n3 '"type":"read","key":5000'
	} | in_order | simulate 17000 "${ALL_SLOW[@]}"
	assert_equal "$(reply 12001) $(elections)" 'transfer_ok 1'
	assert_equal "$(grep -o -E '"(read|transfer)_ok"' replies | tail -n 2 | xargs)" 'read_ok transfer_ok'
	assert grep -q "stepped down: leadership was transferred on request" <(tail -n 8 log)
}

@test "a transfer abandons a backlog that takes much longer than the request timeout" {
	{
		writes 5000 1 2 n1 1500000
		request 5100 n1 '"type":"transfer","to":"n3"'
	} | simulate 9000 "${ALL_SLOW[@]}"
	assert_equal "$(reply 5100) $(last_status n2 .leader)" 'transfer_ok "n3"'
	assert grep -q "its links are too slow to deliver the waiting writes" log
}

@test "small writes that overload equal links of 500 kbit/s cause no election" {
	{ writes 5000 20 400 n1 1000; writes 5010 20 400 n2 1000; } | in_order | simulate 13000 --delay 1ms --rate 500kbit
	assert_no_election n1 n2 n3
}

@test "equal links that lose packets, or have a short queue, cause no handover" {
	{
		writes 5000 100 100 n2 100000
		writes 5007 250 40 n2 1
	} | in_order | simulate 15000 --delay 30ms --loss 10%
	refute grep "cannot carry" log
	overload 5000 20000 n1 | simulate 20000 --delay 1ms --rate 1mbit,8K
	refute grep "cannot carry" log
}

@test "surveys do not keep the slow uplinks of followers full while the leader needs their acknowledgments" {
	writes 5000 50 200 n1 60000 | simulate 20000 --delay 10ms --link 'n2>n*:rate=300kbit' --link 'n3>n*:rate=300kbit'
	assert [ "$(count_replies write_ok)" -ge 140 ]
	assert_no_election n1 n2 n3
}

@test "a transfer to a follower that lags far behind throttles large writes, and small ones continue" {
	{
		writes 5000 100 200 n1 25000
		request 11001 n1 '"type":"transfer","to":"n3"'
		small_write 13001 n1
		request 13101 n1 '"type":"status"'
	} | in_order | simulate 23000 --delay 1ms --link 'n1>n3:rate=1mbit'
	assert_equal "$(grep -o -E '"in_reply_to":(13001|13101|11001)' replies | cut -d : -f 2 | xargs)" '13001 13101 11001'
	assert_equal "$(reply 11001) $(reply 13001)" 'transfer_ok write_ok'
	assert grep -q "limits writes until the target of a transfer has caught up" replies
	assert [ "$(count_replies '"write_ok","in_reply_to":1[345].00')" -gt 0 ]
}

@test "a transfer to a follower that needs a snapshot waits for that snapshot" {
	echo '{"at":"4.5s","type":"crash","node":"n3","for":"7.5s"}' >faults
	{
		writes 5000 50 30 n1 100000
		request 7001 n1 '"type":"snapshot"'
		writes 8000 100 150 n1 5000
		request 9001 n1 '"type":"snapshot"'
		request 13001 n1 '"type":"transfer","to":"n3"'
	} | in_order | simulate 55000 --delay 1ms --link 'n1>n3:rate=1mbit' --plan faults
	assert_equal "$(reply 13001)" transfer_ok
	assert [ "$(last_status n3 .counters.snapshots_installed)" -ge 1 ]
}

@test "a transfer to a follower that needs minutes to catch up fails soon" {
	{
		writes 5000 100 10 n1 500000
		request 7001 n1 '"type":"transfer","to":"n3"'
	} | simulate 9000 --delay 1ms --link 'n1>n3:rate=500kbit'
	assert_regex "$(reply 7001)" 'timed out: the target lags too far behind'
}

@test "a leader gives way to a voter that is only a little faster" {
	writes 5000 100 150 n1 14000 | simulate 20000 --delay 1ms --rate 1400kbit --link 'n1>n*:rate=1mbit'
	assert_equal "$(elections)" 1
}

@test "a slow leader gives way although the request timeout is no longer than the election timeout" {
	node_options=(--election-timeout 500ms-1s --request-timeout 1s)
	overload 5000 12000 n2 | simulate 12000 "${SLOW_UPLINK[@]}"
	assert_equal "$(elections)" 1
}

@test "a successor whose own uplink becomes slow later gives way too" {
	echo '{"at":"17s","type":"link","link":"n2>n*","rate":"1mbit"}' >faults
	{ overload 5000 10000 n2; overload 18000 25000 n2; } | simulate 25000 --rate 5mbit "${SLOW_UPLINK[@]}" --plan faults
	assert_equal "$(last_status n2 .leader) $(elections)" '"n3" 2'
}

@test "a node that has given way is not elected when its successor crashes" {
	for seed in 1 2 3; do
		echo '{"at":"10s","type":"crash","node":"n2"}' >faults
		{ overload 5000 7500 n2; request 9500 n3 '"type":"transfer","to":"n2"'; } |
			simulate 13000 "${SLOW_UPLINK[@]}" --plan faults --seed $seed
		assert grep -q "transferred to a node with faster links" log
		assert_equal "$(last_status n3 .leader)" '"n3"'
	done
}

@test "a preferred node that is too slow stays away during the load, and returns after it" {
	# shellcheck disable=SC2016 # the node's shell expands it
	printf '#!/bin/sh\nexec %s --priority "$([ "$1" = n1 ] && echo 5 || echo 0)"\n' "$NODE" >preferred
	chmod +x preferred
	node_options=('{id}')
	{ overload 5000 25000 n2; statuses 25001; } | NODE=$PWD/preferred simulate 40000 "${SLOW_UPLINK[@]}"
	assert_equal "$(grep '"in_reply_to":25001' statuses | jq -r '.body.followers.n1.obstacle // empty')" not_ready
	assert_equal "$(last_status n2 .leader) $(elections)" '"n1" 2'
}
