#!/usr/bin/env bats
# Leases and locks through the protocol, by each node: what the time of a lease is, whoever leads, and that nobody ends one early.
# In virtual time, where minutes pass in a moment and every moment is exact.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:quick,each-protocol,sanitized-long
# inputs: $NODE netfault

# shellcheck disable=SC2154       # node.bash sets them
load node.bash
load timeline.bash

setup() {
	node_setup
}

teardown() {
	node_teardown
}

@test "lease, keep, release; a queue of two; a lease that nobody keeps ends with what is bound to it, and in its time" {
	timeline <<-'EOF'
		2000 n1 {"type":"lease","lease":"a","ttl":1000,"lock":"L"} -> {"type":"lease_ok"}
		2050 n2 {"type":"lease","lease":"b","ttl":5000,"lock":"L"} -> {"type":"lease_ok","token":null}
		2100 n3 {"type":"read","key":"L"} -> {"value":"a"}
		2200 n3 {"type":"txn","txn":[["w","x",1],["bind","x","a"]]} -> {"type":"txn_ok"}
		2900 n2 {"type":"keep","lease":"a"} -> {"type":"keep_ok"}
		3850 n1 {"type":"read","key":"L"} -> {"value":"a"}
		3850 n1 {"type":"read","key":"x"} -> {"value":1}
		3950 n1 {"type":"read","key":"L"} -> {"value":"b"}
		3950 n1 {"type":"read","key":"x"} -> {"code":20}
		3960 n1 {"type":"keep","lease":"a"} -> {"code":20}
		3970 n3 {"type":"keep","lease":"b"} -> {"type":"keep_ok"}
		3980 n1 {"type":"expire","lease":"b","index":4} -> {"code":10}
		3980 n2 {"type":"expire"} -> {"code":10}
		4000 n3 {"type":"release","lease":"b"} -> {"type":"release_ok"}
		4100 n2 {"type":"read","key":"L"} -> {"code":20}
		4100 n2 {"type":"release","lease":"b"} -> {"code":20}
		4200 n2 {"type":"status"} -> {"leases":0}
		# Nothing is due any more, and time goes on.
		9000 n1 {"type":"status"} -> {"role":"leader","leases":0}
	EOF
}

@test "the leader dies: the next one gives each lease its full time anew, and then it ends" {
	timeline <<-'EOF'
		2000 n1 {"type":"lease","lease":"a","ttl":3000,"lock":"L"} -> {"type":"lease_ok"}
		2000 n1 {"type":"lease","lease":"b","ttl":60000,"lock":"L"} -> {"type":"lease_ok"}
		4900 net {"type":"crash","node":"n1"}
		5001 n2 {"type":"keep","lease":"b"} -> {"type":"keep_ok"}
		7890 n2 {"type":"read","key":"L"} -> {"value":"a"}
		9500 n3 {"type":"read","key":"L"} -> {"value":"b"}
	EOF
}

@test "a leader that is cut off promises nothing, and ends no lease that the next one keeps, also when it leads again" {
	timeline -- --request-timeout 400ms <<-'EOF'
		2000 n1 {"type":"lease","lease":"a","ttl":1000,"lock":"L"} -> {"type":"lease_ok"}
		2050 n1 {"type":"lease","lease":"b","ttl":60000,"lock":"L"} -> {"type":"lease_ok"}
		2950 net {"type":"isolate","node":"n1"}
		2960 n1 {"type":"keep","lease":"b"} -> {"type":"error"}
		# Both are in the log of n1 alone: this, and behind it the end of the lease.
		2970 n1 {"type":"write","key":"x","value":1}
		3900 n2 {"type":"keep","lease":"a"} -> {"type":"keep_ok"}
		4000 net {"type":"heal"}
		4500 n3 {"type":"keep","lease":"a"} -> {"type":"keep_ok"}
		4510 n2 {"type":"transfer","to":"n1"} -> {"type":"transfer_ok"}
		4700 n1 {"type":"keep","lease":"a"} -> {"type":"keep_ok"}
		5650 n2 {"type":"read","key":"L"} -> {"value":"a"}
		5750 n2 {"type":"read","key":"L"} -> {"value":"b"}
	EOF
}

@test "a leader that was stopped, or could not hand over, has not heard who kept a lease, and gives each its time anew" {
	timeline -- --election-timeout 2s-3s <<-'EOF'
		5000 n1 {"type":"lease","lease":"a","ttl":1000,"lock":"L"} -> {"type":"lease_ok"}
		5000 n1 {"type":"lease","lease":"b","ttl":60000,"lock":"L"} -> {"type":"lease_ok"}
		5900 net {"type":"pause","node":"n1","for":"900ms"}
		5950 n2 {"type":"keep","lease":"a"} -> {"type":"keep_ok"}
		7700 n1 {"type":"read","key":"L"} -> {"value":"a"}
		7900 n1 {"type":"read","key":"L"} -> {"value":"b"}
	EOF
}

@test "frequent transfers: a lease that nobody renews expires, and a renewed one lasts its full time" {
	{
		cat <<-'EOF'
			2000 n1 {"type":"lease","lease":"dead","ttl":3000,"lock":"D"} -> {"type":"lease_ok"}
			2000 n1 {"type":"lease","lease":"live","ttl":3000,"lock":"L"} -> {"type":"lease_ok"}
		EOF
		for ((at = 2100; at < 12000; at += 450)); do
			echo "$at n1 {\"type\":\"transfer\",\"to\":\"n$((at / 450 % 3 + 1))\"} -> {\"type\":\"transfer_ok\"}"
		done
		cat <<-'EOF'
			4500 n2 {"type":"keep","lease":"live"} -> {"type":"keep_ok"}
			4990 n3 {"type":"read","key":"D"} -> {"value":"dead"}
			6000 n3 {"type":"read","key":"D"} -> {"code":20}
			7490 n3 {"type":"read","key":"L"} -> {"value":"live"}
			8900 n3 {"type":"read","key":"L"} -> {"code":20}
		EOF
	} | sort -n -s >events
	timeline <events
}

@test "a lease that nobody renews expires although no leader lasts 50 ms" {
	{
		echo '2000 n1 {"type":"lease","lease":"dead","ttl":300,"lock":"D"} -> {"type":"lease_ok"}'
		for ((at = 2040; at < 3400; at += 40)); do
			echo "$at n1 {\"type\":\"transfer\",\"to\":\"n$((at / 40 % 3 + 1))\"}"
		done
		echo '2290 n3 {"type":"read","key":"D"} -> {"value":"dead"}'
		echo '3380 n3 {"type":"read","key":"D"} -> {"code":20}'
	} | sort -n -s >events
	timeline <events
}

@test "repeated restarts of all nodes: a lease that nobody renews expires" {
	{
		echo '2000 n1 {"type":"lease","lease":"a","ttl":4000,"lock":"L"} -> {"type":"lease_ok"}'
		for at in 3000 6000 9000 12000; do
			printf '%d net {"type":"crash","node":"%s","for":"100ms"}\n' $at n1 $at n2 $at n3
			((at != 3000)) || echo '5900 n2 {"type":"read","key":"L"} -> {"value":"a"}'
		done
		echo '14500 n2 {"type":"read","key":"L"} -> {"code":20}'
	} >events
	timeline <events
}

@test "after a change of leader only the first renewal of a lease writes to the log" {
	timeline <<-'EOF'
		2000 n1 {"type":"lease","lease":"a","ttl":3000} -> {"type":"lease_ok"}
		2100 n1 {"type":"transfer","to":"n2"} -> {"type":"transfer_ok"}
		2500 n1 {"type":"keep","lease":"a"} -> {"type":"keep_ok"}
		2600 n2 {"type":"status"}
		3500 n1 {"type":"keep","lease":"a"} -> {"type":"keep_ok"}
		5500 n3 {"type":"keep","leases":["a"]} -> {"type":"keep_ok"}
		8000 n2 {"type":"status"}
	EOF
	run jq -sc 'map(.body | select(.type == "status_ok").last_index | numbers) | [length, .[1] - .[0]]' said
	assert_output "[2,0]"
}

@test "leases are there after all nodes were started again, and at one that got a snapshot" {
	{
		cat <<-'EOF'
			2000 n1 {"type":"lease","lease":"a","ttl":2000,"lock":"L"} -> {"type":"lease_ok"}
			2000 n1 {"type":"lease","lease":"b","ttl":60000,"lock":"L"} -> {"type":"lease_ok"}
			2010 net {"type":"crash","node":"n3"}
		EOF
		for i in {1..200}; do
			echo "$((2100 + i)) n1 {\"type\":\"write\",\"key\":\"k$i\",\"value\":$i}"
		done
		cat <<-'EOF'
			2500 net {"type":"restart","node":"n3"}
			3000 n3 {"type":"status"} -> {"leases":2,"counters":{"snapshots_installed":1}}
			3000 n3 {"type":"transfer","to":"n3"} -> {"type":"transfer_ok"}
			3100 n1 {"type":"keep","lease":"a"} -> {"type":"keep_ok"}
			3200 net {"type":"crash","node":"n1"}
			3200 net {"type":"crash","node":"n2"}
			3200 net {"type":"crash","node":"n3"}
			9000 net {"type":"restart","node":"n1"}
			9000 net {"type":"restart","node":"n2"}
			9000 net {"type":"restart","node":"n3"}
			10900 n1 {"type":"read","key":"L"} -> {"value":"a"}
			13000 n2 {"type":"read","key":"L"} -> {"value":"b"}
			13000 n1 {"type":"keep","lease":"b"} -> {"type":"keep_ok"}
		EOF
	} | timeline -- --snapshot-every 50 --segment-size 64K
}

@test "a new cluster has them at once, also where one that began with it has died since" {
	timeline <<-'EOF'
		1500 net {"type":"crash","node":"n1"}
		3000 n2 {"type":"lease","lease":"a","ttl":1000,"lock":"L"} -> {"type":"lease_ok"}
		3050 n3 {"type":"read","key":"L"} -> {"value":"a"}
	EOF
}

@test "after a restart with a member down, a new cluster takes its first add" {
	timeline -- --request-timeout 1s <<-'EOF'
		2000 net {"type":"crash","node":"n1"}
		2000 net {"type":"crash","node":"n2"}
		2000 net {"type":"crash","node":"n3"}
		2500 net {"type":"restart","node":"n1"}
		2500 net {"type":"restart","node":"n2"}
		4000 n2 {"type":"txn","txn":[["r","x",null],["add","x",1]]} -> {"type":"txn_ok"}
		5000 net {"type":"restart","node":"n3"}
		6000 n2 {"type":"txn","txn":[["r","x",null],["add","x",1]]} -> {"type":"txn_ok"}
	EOF
}

@test "a node that states no version cannot join" {
	cat >members <<-'EOF'
		{"src":"w","dest":"n1","at":1000000000,"body":{"type":"lease","msg_id":1,"lease":"a","ttl":100000}}
		{"src":"w","dest":"n1","at":1100000000,"body":{"type":"join","msg_id":2,"node":"n4"}}
		{"src":"n4","dest":"n1","at":1200000000,"body":{"type":"status_ok","in_reply_to":1,"voters":[],"learners":[]BALLOT}}
		{"src":"net","dest":"n1","at":1300000000,"body":{"type":"tick"}}
	EOF
	[ "$protocol" = raft ] || ballot=',"ballot":null'
	sed "s/BALLOT/${ballot:-}/" members | "$NODE" --lockstep --volatile "${alone[@]}" >out
	run jq -r 'select(.dest == "w") | .body | .text // .type' out
	assert_line --index 0 lease_ok
	assert_line --index 1 --partial "node 'n4' runs a release before 0.6.0"
}
