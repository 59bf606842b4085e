#!/usr/bin/env bats
# Clusters with small memory budgets.  NODE names the tool that the nodes are.  tests/long/memory.bats has real limits.
# bats file_tags=tool:kv,tool:raft-node,tool:paxos-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE paxos-node kv netfault simtime
# shellcheck disable=SC2030,SC2031 # each test counts its own keys

load volumes.bash

setup() {
	volumes_setup
	keys=0
}

teardown() {
	volumes_teardown
}

# start_with BUDGET...: one node per budget.  A node reads the file ID.budget when it starts.  STORAGE replaces --data.
# On a busy machine, a long transaction or a transfer of leadership would exceed the default timeouts.
start_with() {
	local i
	for ((i = 1; i <= $#; i++)); do
		echo "${!i}" >"n$i.budget"
	done
	# shellcheck disable=SC2016,SC2154 # volumes.bash sets net_options
	netfault -n $# --listen unix:s --drain 60s "${net_options[@]}" -- \
		sh -c 'exec "$@" --memory "$(cat "$0.budget")"' '{id}' \
		"$NODE" "${STORAGE:---data={id\}}" --metrics '{id}.prom' --metrics-every 200ms --election-timeout 1s \
		--request-timeout 60s </dev/null 2>log 3>&- &
	# shellcheck disable=SC2034 # volumes_teardown stops it
	network=$!
	kv wait caught-up
}

# write COUNT: adds that many keys of 100 kB.
write() {
	seq $((keys + 1)) $((keys + $1)) | awk -v value="$(<value)" '{ print "[\"k" $1 "\",\"" value "\"]" }' | kv import
	keys=$((keys + $1))
}

# True if one more key is refused, and if kv health fails for that reason.
stays_full() {
	request_has "\"type\":\"write\",\"key\":\"k$((++keys))\",\"value\":\"$(<value)\"" '"code":11,"text":"out of memory: ' &&
		health_is 1 '^unhealthy: .*out of memory: .*; low on memory: n.'
}

fill_up() {
	while request_has "\"type\":\"write\",\"key\":\"k$((++keys))\",\"value\":\"$(<value)\"" write_ok; do
		((keys < 200)) || fail "the nodes accept more than their budget"
	done
	eventually stays_full
}

status_is() {
	[ "$(kv --to "$1" status | jq -c "$2")" = "$3" ]
}

@test "a full store refuses growth; reads, deletes, expiry, renewals, backups and restarts work, and deletes make room" {
	simulated <<-'.'
		start_with 16M 16M 16M
		request_has '"type":"lease","lease":"held","ttl":600000' lease_ok
		kv put small 1
		write 80
		fill_up
		run -4 command kv -t 2s put new 1
		assert_output --regexp "did not happen: out of memory: no room for this write on 'n.*; the budget is 16 MiB, set by --memory; \
		delete keys or raise the limit$"
		assert_equal "$(kv get k1 | wc -c)" 100001
		eventually request_has '"type":"keep","lease":"held"' keep_ok
		request_has '"type":"lease","lease":"new","ttl":600000' '"code":11,"text":"out of memory: '
		kv backup saved
		assert_equal "$(grep -c '{"key":' saved)" "$(kv list | wc -l)"
		kv net restart '*'
		kv wait caught-up
		eventually stays_full
		# A node that has loaded a snapshot can stay just below its limit while the others refuse.
		[[ $output =~ low\ on\ memory:\ ([n0-9,\ ]+) ]]
		low=${BASH_REMATCH[1]//,/}
		for n in $low; do
			eventually grep -qx "faultline_memory_low{id=\"$n\"} 1" "$n.prom"
			grep -q "node '$n' is low on memory: its budget is 16 MiB, set by --memory; delete keys or raise the limit" log
		done
		for n in n1 n2 n3; do
			grep -qx "faultline_memory_budget_bytes{id=\"$n\"} 16777216" "$n.prom"
			status_is "$n" '.memory_used_bytes / .memory_budget_bytes | . > 0.99 and . < 1.03' true
		done
		kv txn '["ttl","small",50]'
		eventually request_has '"type":"read","key":"small"' '"code":20'
		kv delete k{1..10}
		kv put one-more --from value
		eventually health_is 0 '^healthy: leader n.; least free disk: '
		for n in $low; do
			eventually status_is "$n" .memory_low false
			eventually grep -q "node '$n' has enough memory again" log
		done
		run ! grep 'low on disk\|disk is full' log
		assert_no_exit
	.
}

# bats test_tags=long
@test "kv import names the first line that a full store has refused" {
	start_with 16M 16M 16M
	write 80
	fill_up
	kv delete k1 k2 k3 k4 k5 k6 k7 k8 k9 k10
	kv put small --from value
	seq 5000 | sed "s|.*|[\"new/&\",\"$(head -c 1000 value)\"]|" >lines
	run -4 command kv -t 5s import lines
	assert_line --regexp "^kv: lines: no line from $(($(kv list new/ | wc -l) + 1)) on is stored: out of memory: "
	refute_output --partial unknown
}

# bats test_tags=long
@test "many concurrent writes do not overshoot the budget" {
	start_with 16M 16M 16M
	for key in $(seq 0 2000 400000); do
		printf '{"src":"c","dest":"n1","body":{"msg_id":%s,"type":"txn","txn":[%s]}}\n' "$key" \
			"$(seq "$key" $((key + 1999)) | sed 's/.*/["w",&,1]/' | paste -sd,)"
	done | timeout 120 socat -t 120 - unix-connect:s >replies
	grep -q txn_ok replies
	grep -q 'out of memory' replies
	kv wait caught-up
	status_is n2 '.memory_used_bytes / .memory_budget_bytes < 1.06' true
}

# bats test_tags=long
@test "a follower refuses long writes that its link to a full leader cannot hold, and still forwards short ones" {
	simulated <<-'.'
		start_with 16M 16M 16M
		write 80
		fill_up
		kv transfer n1
		kv net link 'n2>n1' delay=50ms
		{
			printf '{"src":"c","dest":"n2","body":{"msg_id":%d,"type":"write","key":"long","value":"%0400000d"}}\n' 1 0 2 0
			echo '{"src":"d","dest":"n2","body":{"msg_id":3,"type":"delete","key":"k1"}}'
		} >requests
		socat -t 30 - unix-connect:s <requests >replies
		assert_equal "$(grep -c '"code":11' replies) $(grep -c delete_ok replies)" '2 1'
	.
}

@test "a follower with a small budget stalls, does not stop the others, and returns when the state fits again" {
	start_with 64M 64M 12M
	kv transfer n1
	# The stored replies of an import would keep the values for five minutes.
	for key in {1..250}; do
		kv put "k$key" --from value
	done
	eventually health_is 0 '^healthy: leader n.; lagging: n3; low on memory: n3; '
	status_is n3 '.keys < 150' true
	assert_equal "$(kv --to n3 get k250 | wc -c)" 100001
	kv delete k{20..250}
	kv wait caught-up
	status_is n3 '[.keys, .memory_low]' '[19,false]'
	run ! grep 'low on disk\|disk is full' log
	assert_no_exit
}

@test "a wiped follower refuses a snapshot that it could not load, and installs a smaller one" {
	start_with 64M 64M 64M
	kv transfer n1
	write 250
	# Either node may lead later, and each drops its log only at its second snapshot.
	for n in n1 n2 n1 n2; do
		kv --to $n put after 1
		kv --to $n get after
		kv --to $n snapshot
	done
	kv net crash n3
	rm -r n3
	echo 12M >n3.budget
	kv net restart n3
	eventually grep -q "node 'n3' has abandoned snapshot [0-9]*, and will retry: its memory is full" log
	status_is n3 '[.keys, .memory_low]' '[0,true]'
	kv delete k{20..250}
	eventually status_is n3 '[.keys, .memory_low]' '[20,false]'
	run ! grep 'low on disk\|disk is full' log
	assert_no_exit
}

@test "a leader with a small budget hands over, and no write fails" {
	simulated <<-'.'
		start_with 12M 64M 64M
		kv transfer n1
		write 200
		grep -q "node 'n1' is transferring leadership: its memory is full" log
		assert_equal "$(kv list | wc -l)" 200
	.
}

# bats test_tags=long
@test "a leader with a large budget refuses growth before its followers exceed theirs" {
	simulated <<-'.'
		start_with 1G 16M 16M
		kv transfer n1
		fill_up
		run request "\"type\":\"write\",\"key\":\"new\",\"value\":\"$(<value)\""
		assert_output --regexp "no room for this write on 'n[23]', 'n[23]'; the budget is 16 MiB; "
		kv delete k{1..10}
		kv put new --from value
	.
}

# bats test_tags=long
@test "directories above the budget open, refuse growth, and accept deletes until they fit" {
	start_with 64M 64M 64M
	write 200
	kv snapshot
	write 50
	echo 12M | tee n{1,2,3}.budget
	kv net restart '*'
	kv wait caught-up
	assert_equal "$(kv list | wc -l)" 250
	eventually stays_full
	for key in {20..250}; do
		echo "[\"d\",\"k$key\"]"
	done | kv import --operations
	kv put new --from value
	kv wait caught-up
	assert_no_exit
}

# bats test_tags=long
@test "the stored replies of reads give way, and do not fill a store" {
	start_with 16M 16M 16M
	write 50
	for session in {1..100}; do
		eventually request_has "\"type\":\"read\",\"key\":\"k1\",\"session\":\"s$session\",\"seq\":1" read_ok
	done
	grep -q 'is dropping stored replies to free memory' log
	kv put new --from value
	status_is n1 '.memory_used_bytes / .memory_budget_bytes < 1.03' true
}

# pipeline COUNT FIELDS: sends that many requests to n1 concurrently, and prints the start of each reply.  & is the request's number.
pipeline() {
	seq "$1" | sed "s/.*/{\"src\":\"c\",\"dest\":\"n1\",\"body\":{\"msg_id\":&,$2}}/" | timeout 120 socat -t 120 - unix-connect:s | cut -c -300
}

# long_txn FIRST LAST OPERATION: prints the reply of n1 to one transaction.  & is the key.
long_txn() {
	printf '{"src":"c","dest":"n1","body":{"msg_id":1,"type":"txn","brief":true,"txn":[%s]}}\n' \
		"$(seq "$1" "$2" | sed "s/.*/$3/" | paste -sd,)" | timeout 120 socat -t 120 - unix-connect:s | cut -c -400
}

@test "concurrent reads with sessions do not overshoot the budget by their stored replies" {
	start_with 16M
	write 80
	pipeline 600 '"type":"read","key":"k1","session":"s&","seq":1' >replies
	assert_equal "$(grep -v -m 3 read_ok replies)" ''
	assert_equal "$(wc -l <replies)" 600
	bytes=$(sed -n 's/.*dropping stored replies to free memory: they take \([0-9]*\) bytes/\1/p' log | head -n 1)
	assert [ "$bytes" -lt 5000000 ]
}

@test "the long replies of one session count with their copies in a snapshot" {
	start_with 64M
	write 1
	for seq in {1..16}; do
		request_has "\"type\":\"txn\",\"txn\":[$(yes '["r","k1",null]' | head -n 10 | paste -sd,)],\"session\":\"s\",\"seq\":$seq" txn_ok
	done
	status_is n1 '.memory_used_bytes > 50e6' true
}

@test "stale reads and transactions with long replies wait for the output, and none is dropped" {
	start_with 16M
	write 1
	assert_equal "$(pipeline 600 '"type":"read","key":"k1","stale":true' | grep -c read_ok)" 600
	assert_equal "$(pipeline 600 '"type":"txn","txn":[["r","k1",null],["d",&]]' | grep -c txn_ok)" 600
}

@test "a request that is too large for the budget is refused, even a read or a delete, and its parts fit" {
	start_with 24M
	for operation in '["w",&,1]' '["get",&]' '["d",&]'; do
		run long_txn 1 100000 "$operation"
		assert_output --partial "out of memory: no room for a request of this size on 'n1'; the budget is 24 MiB, set by --memory; split"
		long_txn 1 20000 "$operation" | grep -q txn_ok
	done
}

@test "a small follower stalls at a transaction that is too large for it, and returns by a snapshot" {
	[ -z "${SAN:-}" ] || skip "under the sanitizers, the transaction takes longer than its timeout"
	start_with 1G 1G 24M
	kv transfer n1
	long_txn 1 100000 '["w",&,1]' | grep -q txn_ok
	eventually status_is n3 '[.keys, .memory_low]' '[0,true]'
	long_txn 2 100000 '["d",&]' | grep -q txn_ok
	eventually status_is n3 '[.keys, .memory_low]' '[1,false]'
	assert_no_exit
}

# bats test_tags=long
@test "a small follower stores a transaction that is too large for it if the quorum needs it" {
	[ -z "${SAN:-}" ] || skip "under the sanitizers, the transaction takes longer than its timeout"
	start_with 1G 32M 32M
	kv transfer n1
	long_txn 1 100000 '["d",&]' | grep -q txn_ok
}

@test "a full store accepts new timers only up to a limit, and still changes and removes timers" {
	start_with 16M
	while long_txn $((keys + 1)) $((keys + 2000)) '["w",&,1]' | grep -q txn_ok; do
		keys=$((keys + 2000))
	done
	for ((first = 1; first < keys; first += 10000)); do
		long_txn $first $((first + 9999 < keys ? first + 9999 : keys)) '["ttl",&,600000]'
	done >replies
	grep -q txn_ok replies
	grep -q 'out of memory: [^"]*","reason":"memory_full"' replies
	long_txn 1 1000 '["ttl",&,700000]' | grep -q txn_ok
	long_txn 1 1000 '["ttl",&,null]' | grep -q txn_ok
}

@test "the history of changes shrinks before a write is refused" {
	start_with 64M
	write 100
	request_has '"type":"watch","key":"k1","from":1' watch_ok
	write 250
	request_has '"type":"watch","key":"k1","from":1' '"type":"error"'
}

# bats test_tags=long
@test "volatile nodes count their log and their snapshots, and survive any number of overwrites" {
	STORAGE=--volatile start_with 24M 24M 24M
	for _ in {1..10}; do
		keys=0
		write 30
	done
	fill_up
	((keys < 80))
	kv backup saved
	kv delete k{1..20}
	kv put new --from value
	status_is n1 .disk_low null
	run ! grep 'low on disk\|disk is full' log
	assert_no_exit
}

@test "Paxos registers count, and a smaller value makes room" {
	NODE=paxos-node
	start_with 16M 16M 16M
	until request_has "\"type\":\"change\",\"instance\":\"r$((++keys))\",\"from\":null,\"to\":\"$(<value)\"" 'out of memory: '; do
		((keys < 60)) || fail "the nodes accept more than their budget"
	done
	eventually request_has '"type":"change","instance":"r1"' xxxxx
	kv backup saved
	kv backup again
	assert_equal "$(grep -c '{"instance":' again)" "$(grep -c '{"instance":' saved)"
	for key in {1..5}; do
		eventually request_has "\"type\":\"change\",\"instance\":\"r$key\",\"from\":\"$(<value)\",\"to\":0" change_ok
	done
	eventually request_has "\"type\":\"change\",\"instance\":\"new\",\"from\":null,\"to\":\"$(<value)\"" change_ok
}

# budget OPTION...: prints the budget of a node with these options.
budget() {
	echo '{"src":"c","dest":"n1","body":{"type":"status","msg_id":1}}' |
		"$NODE" --id n1 --nodes n1 --volatile --seed 1 "$@" 2>/dev/null | jq 'select(.dest == "c").body.memory_budget_bytes'
}

@test "the budget follows from the limits and the share, and in lockstep only from the option" {
	whole=$(budget)
	((whole > 0))
	assert_equal "$(FAULTLINE_MEMORY_SHARE=10 budget --memory 1G)" $((1 << 30))
	assert_equal "$(FAULTLINE_MEMORY_PART=50000000 budget)" 50000000
	assert_equal "$(budget --lockstep)" null
	assert_equal "$(budget --lockstep --memory 20M)" $((20 << 20))
	[ "$(ulimit -d)$(ulimit -v)" = unlimitedunlimited ] || skip "the tests run under a resource limit"
	assert_equal "$(FAULTLINE_MEMORY_SHARE=10 budget)" $((whole / 10))
	[ -z "${SAN:-}" ] || skip "the sanitizers map more than any resource limit allows"
	assert_equal "$(ulimit -d 102400 && budget)" $((96 << 20))
	(($(ulimit -v 102400 && budget) < $(ulimit -d 102400 && budget)))
}

@test "under ulimit -v 100000, a node stores a value of 6 MB, and refuses more of them before its memory runs out" {
	[ -z "${SAN:-}" ] || skip "the sanitizers map more than any resource limit allows"
	head -c 6000000 /dev/zero | tr '\0' x >value
	netfault -n 1 --listen unix:s -- sh -c 'ulimit -v 100000; exec "$@"' sh "$NODE" --data n1 </dev/null 2>log 3>&- &
	# shellcheck disable=SC2034 # volumes_teardown stops it
	network=$!
	kv put large --from value
	refuses_another() { keys=$((keys + 1)); command kv -t 1s put "k$keys" --from value 2>&1 | grep -q 'out of memory'; }
	eventually refuses_another
	kv snapshot
	kv net restart n1
	(($(kv get large | tr -cd x | wc -c) == 6000000))
}

# assert_import_is_refused KIB: under that ulimit -d.
assert_import_is_refused() {
	[ -z "${SAN:-}" ] || skip "the sanitizers map more than any resource limit allows"
	awk 'BEGIN { for (i = 0; i < 10000; i++) printf "[\"k%d\",\"%2000s\"]\n", i, "" }' >pairs
	netfault -n 1 --listen unix:s -- sh -c "ulimit -d $1"'; exec "$@"' sh "$NODE" --data n1 </dev/null 2>log 3>&- &
	# shellcheck disable=SC2034 # volumes_teardown stops it
	network=$!
	refuses_import() { command kv -t 1s import pairs 2>&1 | grep -q 'out of memory'; }
	eventually refuses_import
	kv get k0 >/dev/null
}

@test "under ulimit -d 32768 and with 32 threads for libuv, a node refuses an import before its memory runs out" {
	UV_THREADPOOL_SIZE=32 assert_import_is_refused 32768
}

@test "under ulimit -d 16384, a node refuses an import before its memory runs out" {
	assert_import_is_refused 16384
}

@test "kv shows a refusal for lack of memory although its last attempt cannot be sent" {
	simulated <<-'END'
		refuse_once() {
			client=$(head -n 1 | cut -d '"' -f 4)
			echo '{"src":"n1","dest":"'$client'","body":{"type":"error","in_reply_to":1,"code":11,"text":"out of memory: full","reason":"memory_full"}}'
			sleep 5
		}
		mkfifo replies
		command kv -s - -t 2s put large --from value <>replies 2>error | refuse_once >replies
		grep -x 'kv: put did not succeed within 2s: out of memory: full' error
	END
}

@test "a wrong budget or share is a usage error" {
	run -2 "$NODE" --memory 1M
	assert_output --partial "--memory '1M'"
	FAULTLINE_MEMORY_SHARE=0.5 run -2 "$NODE" --volatile
	assert_output --partial "FAULTLINE_MEMORY_SHARE '0.5': must be a whole percentage from 1 to 100"
}
