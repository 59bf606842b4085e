#!/usr/bin/env bats
# Keys that expire, through the protocol and in virtual time.  tests/node/unit/kv_expiry.c covers the operations themselves.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE kv netfault

# shellcheck disable=SC2154       # node.bash sets them
load node.bash
load timeline.bash

setup() {
	node_setup
}

teardown() {
	node_teardown
}

# Prints the number of entries between each status reply of the timeline and the next.
log_growth() {
	jq -s 'map(.body | select(.type == "status_ok").last_index) | range(1; length) as $i | .[$i] - .[$i - 1]' said
}

# crash_all MS DURATION: prints the lines of a timeline.
crash_all() {
	echo "$1 net {\"type\":\"crash\",\"node\":\"*\",\"for\":\"$2\"} -> {\"type\":\"crash_ok\"}"
}

@test "a key expires within 50 ms after its time, whether write, cas or txn has set the timer" {
	timeline <<-'EOF'
		2000 n2 {"type":"write","key":"a","value":1,"ttl":1000} -> {"type":"write_ok"}
		2100 n1 {"type":"cas","key":"b","from":0,"to":2,"create_if_not_exists":true,"ttl":900} -> {"type":"cas_ok"}
		2200 n3 {"type":"txn","txn":[["w","c",3],["ttl","c",800]]} -> {"type":"txn_ok"}
		2999 n1 {"type":"status"} -> {"keys":3,"timers":3}
		3050 n1 {"type":"status"} -> {"keys":0,"timers":0}
		3050 n3 {"type":"read","key":"a"} -> {"code":20}
	EOF
}

@test "a timer that is set long after the last tick gets its full time" {
	timeline <<-'EOF'
		2000 n1 {"type":"write","key":"first","value":1,"ttl":1} -> {"type":"write_ok"}
		30000 n1 {"type":"write","key":"a","value":1,"ttl":500} -> {"type":"write_ok"}
		30000 n1 {"type":"write","key":"far","value":1,"ttl":3155760000000} -> {"type":"write_ok"}
		30499 n1 {"type":"read","key":"a"} -> {"value":1}
		30550 n1 {"type":"read","key":"a"} -> {"code":20}
		39000 n1 {"type":"write","key":"a","value":2,"ttl":500} -> {"type":"write_ok"}
		39499 n1 {"type":"read","key":"a"} -> {"value":2}
		39550 n1 {"type":"read","key":"a"} -> {"code":20}
	EOF
}

@test "two failovers do not restart a timer" {
	timeline <<-'EOF'
		2000 n1 {"type":"write","key":"a","value":1,"ttl":6000} -> {"type":"write_ok"}
		3400 net {"type":"crash","node":"n1","for":"1s"}
		5500 n2 {"type":"transfer","to":"n2"} -> {"type":"transfer_ok"}
		6400 net {"type":"isolate","node":"n2"}
		7999 n3 {"type":"read","key":"a"} -> {"value":1}
		8150 n3 {"type":"read","key":"a"} -> {"code":20}
	EOF
}

@test "a follower that was cut off counts a timer correctly once it has caught up" {
	timeline <<-'EOF'
		1500 n1 {"type":"write","key":"first","value":1,"ttl":1} -> {"type":"write_ok"}
		1900 net {"type":"isolate","node":"n3"}
		2000 n1 {"type":"write","key":"a","value":1,"ttl":60000} -> {"type":"write_ok"}
		6000 net {"type":"heal"}
		7000 n3 {"type":"transfer","to":"n3"} -> {"type":"transfer_ok"}
		61999 n3 {"type":"read","key":"a"} -> {"value":1}
		62150 n3 {"type":"read","key":"a"} -> {"code":20}
	EOF
}

@test "frequent transfers do not restart a timer" {
	{
		echo '2000 n1 {"type":"write","key":"a","value":1,"ttl":3000} -> {"type":"write_ok"}'
		for ((at = 2100; at < 6000; at += 450)); do
			echo "$at n1 {\"type\":\"transfer\",\"to\":\"n$((at / 450 % 3 + 1))\"} -> {\"type\":\"transfer_ok\"}"
		done
		echo '4999 n3 {"type":"read","key":"a"} -> {"value":1}'
		echo '5200 n3 {"type":"read","key":"a"} -> {"code":20}'
	} | sort -n -s >events
	timeline <events
}

@test "a key expires while all nodes restart every second" {
	{
		echo '2000 n1 {"type":"write","key":"a","value":1,"ttl":3000} -> {"type":"write_ok"}'
		for ((at = 2100; at < 10000; at += 1000)); do
			crash_all $at 100ms
		done
		echo '4999 n2 {"type":"read","key":"a"} -> {"value":1}'
		echo '9999 n2 {"type":"read","key":"a"} -> {"code":20}'
	} | sort -n -s >events
	timeline <events
}

@test "a timer pauses while all nodes are down, and resumes from the log or from a snapshot" {
	for request in status snapshot; do
		timeline <<-EOF
			2000 n1 {"type":"write","key":"a","value":1,"ttl":4000} -> {"type":"write_ok"}
			$(printf "4050 %s {\"type\":\"$request\"} -> {\"type\":\"${request}_ok\"}\n" n1 n2 n3)
			$(crash_all 4100 10s)
			15999 n2 {"type":"read","key":"a"} -> {"value":1}
			17100 n2 {"type":"read","key":"a"} -> {"code":20}
		EOF
	done
}

@test "a follower that gets a timer in a snapshot expires the key as the leader" {
	timeline -- --snapshot-every 50 --segment-size 64K <<-EOF
		1900 net {"type":"crash","node":"n3"}
		2000 n1 {"type":"write","key":"a","value":1,"ttl":4000} -> {"type":"write_ok"}
		$(seq 200 | awk '{ print 2500 + $1, "n1 {\"type\":\"write\",\"key\":\"filler\",\"value\":1}" }')
		3000 net {"type":"restart","node":"n3"}
		4000 n3 {"type":"status"} -> {"timers":1,"counters":{"snapshots_installed":1}}
		4000 n3 {"type":"transfer","to":"n3"} -> {"type":"transfer_ok"}
		5999 n3 {"type":"read","key":"a"} -> {"value":1}
		6500 n3 {"type":"read","key":"a"} -> {"code":20}
	EOF
}

@test "a backup with timers is valid, and a restore resumes them and fails an earlier absent" {
	timeline <<-'EOF'
		2000 n1 {"type":"write","key":"a","value":1,"ttl":5000} -> {"type":"write_ok"}
		2000 n1 {"type":"write","key":"expired","value":1,"ttl":1} -> {"type":"write_ok"}
		4000 n1 {"type":"txn","txn":[["absent","never",6]]} -> {"type":"txn_ok"}
		4100 n1 {"type":"backup"} -> {"done":true}
	EOF
	jq -j '.body.data // empty' said >backup
	grep -q '{"deleted":' backup
	run -0 kv backup --check backup
	assert_output --regexp '^valid: index [0-9]+, 1 key$'
	timeline -- --restore "$PWD/backup" <<-'EOF'
		2000 n1 {"type":"txn","txn":[["absent","never",6]]} -> {"code":22}
		2899 n2 {"type":"read","key":"a"} -> {"value":1}
		3500 n2 {"type":"read","key":"a"} -> {"code":20}
	EOF
}

@test "a watch sees an expiry as a deletion, and no event for other ticks" {
	timeline <<-'EOF'
		1900 n3 {"type":"watch"} -> {"type":"watch_ok"}
		2000 n1 {"type":"write","key":"a","value":1,"ttl":1000} -> {"type":"write_ok"}
		3200 n3 {"type":"read","key":"a"} -> {"code":20}
	EOF
	run jq -sc 'map(.body | select(.type == "event") | del(.type, .watch, .index))' said
	assert_output '[{"key":"a","value":1},{"key":"a","deleted":true,"before":1}]'
}

@test "the log gets no tick without timers, and one per 10 s with a distant deadline" {
	timeline <<-'EOF'
		2000 n1 {"type":"status"}
		13000 n1 {"type":"status"}
		13000 n1 {"type":"write","key":"a","value":1,"ttl":3600000} -> {"type":"write_ok"}
		14000 n1 {"type":"status"}
		34000 n1 {"type":"status"}
		34000 n1 {"type":"txn","txn":[["ttl","a",null]]} -> {"type":"txn_ok"}
		45000 n1 {"type":"status"} -> {"keys":1,"timers":0}
	EOF
	# The three entries are the write, the tick that starts the timer, and one that the followers request.
	# The last entry is the txn.
	assert_equal "$(log_growth | xargs)" "0 3 2 1"
}

@test "a client's tick is refused and not logged" {
	timeline <<-'EOF'
		2000 n1 {"type":"write","key":"a","value":1,"ttl":3600000} -> {"type":"write_ok"}
		2100 n1 {"type":"status"}
		2200 n1 {"type":"tick","after":5,"elapsed":9000000000,"upto":5} -> {"code":10}
		2200 n2 {"type":"tick","after":5,"elapsed":9000000000,"upto":5,"session":"s","seq":1} -> {"code":10}
		2300 n1 {"type":"status"} -> {"keys":1}
	EOF
	assert_equal "$(log_growth)" 0
}

@test "an invalid ttl is refused and not logged" {
	local ttl
	{
		echo '1900 n1 {"type":"status"}'
		for ttl in -1 0.5 1.5 3155760000001 18446744073709551617 '"5"' true '[5]'; do
			cat <<-EOF
				2000 n1 {"type":"write","key":"a","value":1,"ttl":$ttl} -> {"code":12}
				2000 n2 {"type":"cas","key":"a","from":0,"to":1,"ttl":$ttl} -> {"code":12}
				2000 n3 {"type":"txn","txn":[["w","a",1],["ttl","a",$ttl]]} -> {"code":12}
			EOF
		done
		cat <<-EOF
			2000 n1 {"type":"write","key":"a","value":1,"ttl":"keep"} -> {"code":12}
			2000 n1 {"type":"txn","txn":[["w","a",1],["ttl","a",0]]} -> {"code":12}
			2100 n1 {"type":"status"}
		EOF
	} >events
	timeline <events
	assert_equal "$(log_growth)" 0
}

@test "a ttl field with a zero value sets no timer, and txn and registers ignore any ttl field" {
	local ttl
	for ttl in 0 0.0 -0 0e0 '""' false null; do
		cat <<-EOF
			2000 n1 {"type":"write","key":"a","value":1,"ttl":$ttl} -> {"type":"write_ok"}
			2000 n2 {"type":"cas","key":"b","from":1,"to":1,"create_if_not_exists":true,"ttl":$ttl} -> {"type":"cas_ok"}
		EOF
	done >events
	for ttl in 0 5 '"soon"'; do
		echo '2000 n3 {"type":"txn","txn":[["w","c",1]],"ttl":'"$ttl"'} -> {"type":"txn_ok"}'
		[ "$protocol" = raft ] || cat <<-EOF
			2000 n1 {"type":"propose","instance":"p","value":1,"ttl":$ttl} -> {"type":"propose_ok"}
			2000 n1 {"type":"change","instance":"c","ttl":$ttl} -> {"type":"change_ok"}
		EOF
	done >>events
	cat >>events <<-EOF
		4000 n1 {"type":"txn","txn":[["r","a",null],["r","b",null],["r","c",null]]} -> {"txn":[["r","a",1],["r","b",1],["r","c",1]]}
		4000 n1 {"type":"status"} -> {"timers":0}
	EOF
	timeline <events
}

@test "the first timer works with a follower or the former leader down" {
	for id in n3 n1; do
		timeline <<-EOF
			1500 net {"type":"crash","node":"$id"}
			3000 n2 {"type":"write","key":"a","value":1,"ttl":1000} -> {"type":"write_ok"}
			3999 n2 {"type":"read","key":"a"} -> {"value":1}
			4500 n2 {"type":"read","key":"a"} -> {"code":20}
		EOF
	done
}

@test "a transaction can have 100,000 operations, but not 100,001" {
	seq 50000 | sed 's/.*/["w",&,1],["ttl",&,1000]/' | paste -sd, >operations
	{
		at 1000 c '{"type":"txn","msg_id":1,"brief":true,"txn":['"$(<operations)"',["d",0]]}'
		at 1000 c '{"type":"txn","msg_id":2,"brief":true,"txn":['"$(<operations)"']}'
		at 1999 c '{"type":"status","msg_id":3}'
		at 2050 c '{"type":"status","msg_id":4}'
	} >input
	timeout 300 netfault --lockstep --seed 1 -n 1 -- "$NODE" --volatile <input >said
	run jq -sc 'map(.body | .code // .txn // .keys)' said
	assert_output '[12,[],50000,0]'
}

@test "a follower that restarts and then leads does not set the timers back" {
	timeline <<-'EOF'
		2000 n1 {"type":"write","key":"a","value":1,"ttl":30000} -> {"type":"write_ok"}
		3500 net {"type":"crash","node":"n2"}
		4000 net {"type":"restart","node":"n2"}
		4700 n1 {"type":"transfer","to":"n2"} -> {"type":"transfer_ok"}
		31990 n1 {"type":"read","key":"a"} -> {"value":1}
		32050 n1 {"type":"read","key":"a"} -> {"code":20}
	EOF
}

@test "a pause delays expiry by up to a second, and ends with its key" {
	timeline <<-'EOF'
		2000 n1 {"type":"txn","txn":[["w","a",1],["ttl","a",200],["w","b",1],["ttl","b",1200]]} -> {"type":"txn_ok"}
		2100 n1 {"type":"write","key":["expiry","pause"],"value":true,"ttl":2000}
		2900 n1 {"type":"read","key":"a"} -> {"value":1}
		3100 n1 {"type":"read","key":"a"} -> {"code":20}
		3400 n1 {"type":"read","key":"b"} -> {"value":1}
		3500 n1 {"type":"delete","key":["expiry","pause"]} -> {"type":"delete_ok"}
		3550 n1 {"type":"read","key":"b"} -> {"code":20}
	EOF
}

@test "a pause ends with its time to live, although its timer starts only at the next tick" {
	timeline <<-'EOF'
		2000 n1 {"type":"txn","txn":[["w","a",1],["ttl","a",200],["w","b",1],["ttl","b",1400]]} -> {"type":"txn_ok"}
		2100 n1 {"type":"write","key":["expiry","pause"],"value":true,"ttl":300}
		2350 n1 {"type":"read","key":"a"} -> {"value":1}
		2450 n1 {"type":"read","key":"a"} -> {"code":20}
		2500 n1 {"type":"write","key":["expiry","pause"],"value":true,"ttl":1200}
		3650 n1 {"type":"read","key":"b"} -> {"value":1}
		3750 n1 {"type":"read","key":"b"} -> {"code":20}
	EOF
}

@test "a pause ends with its time to live, although many keys expire before its key" {
	timeline <<-EOF
		2000 n1 {"type":"txn","brief":true,"txn":[$(seq 20000 | sed 's/.*/["w",&,1],["ttl",&,1000]/' | paste -s -d ,)]}
		2900 n1 {"type":"write","key":["expiry","pause"],"value":true,"ttl":1000} -> {"type":"write_ok"}
		3400 n1 {"type":"status"} -> {"keys":20001}
		5000 n1 {"type":"status"} -> {"keys":0}
	EOF
}
