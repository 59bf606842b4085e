#!/usr/bin/env bats
# What makes a workload find bugs: random arrivals, the retry phase, --fault-chain, and the options that --seeds chooses.
# bats file_tags=tool:netfault,tier:rest,sanitized-long
# inputs: lincheck netfault paxos-node raft-node simtime spacetime tests/fixtures/nodes/quirks.py tests/fixtures/nodes/raft.py

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	export PATH="${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}:$PATH" LC_ALL=C
	python=$(python3 -I -c 'import sys; print(sys.executable)')
	quirks=("$python" -BSE "$BATS_TEST_DIRNAME/../fixtures/nodes/quirks.py")
	cd "$BATS_TEST_TMPDIR" || return
}

# cluster OPTION...: three raft-nodes in virtual time.
cluster() {
	netfault --lockstep "$@" -n 3 -- raft-node --quiet --data '{id}' </dev/null
}

# requests DIRECTORY: the time and the content of each request of the load in a history.
requests() {
	jq -c 'select(.type == "invoke" and (.final | not)) | [.time, .f, .key, .value]' "$1/history"
}

@test "requests arrive at the mean rate, at random times, and some at the same instant" {
	for seed in 1 2; do
		run -0 netfault --virtual --seed $seed --workload echo:rate=100,time=3s,clients=10 --keep $seed -n 1 \
			-- "${quirks[@]}" echo </dev/null
		requests $seed | jq -s '[range(1; length) as $i | .[$i][0] - .[$i - 1][0]]' >$seed.gaps
		assert_equal "$(jq length $seed.gaps)" 299
		jq -e 'map(select(. == 0)) | length | . > 50 and . < 150' $seed.gaps
		jq -e 'max > 30e6 and (unique | length) > 100' $seed.gaps
	done
	run ! cmp -s 1.gaps 2.gaps
}

@test "ids that are the clock's milliseconds are found to collide" {
	run -1 netfault --virtual --seed 1 --workload unique-ids:rate=100,time=1s --keep /dev/null -n 3 \
		-- "${quirks[@]}" unique-ids 'import time; r["id"] = time.time_ns() // 10**6' </dev/null
	assert_output --partial "unique-ids fails: duplicate"
}

@test "only= sends the listed operations with their times, keys and values" {
	for only in 1-20 2+5-7+19; do
		netfault --virtual --seed 1 --workload "txn-list-append:clients=10,only=$only" --keep $only -n 1 \
			-- "${quirks[@]}" txn-list-append </dev/null
	done
	assert_equal "$(requests 2+5-7+19)" "$(requests 1-20 | sed -n '2p; 5,7p; 19p')"
	for only in '' 0 3-2 2+2 1+ 1-x 99999999999999999999; do
		run -2 cluster --workload "lin-kv:only=$only"
		assert_output --partial "only '$only': must be rising numbers"
	done
}

@test "topology=tree is Maelstrom's name for tree2" {
	for topology in tree tree2; do
		netfault --virtual --seed 1 --workload broadcast:ops=20,rest=10ms,topology=$topology --keep /dev/null \
			--trace $topology -n 1 -- "${quirks[@]}" broadcast </dev/null
	done
	assert_equal "$(grep -c '"topology":{' tree)" 1
	assert_equal "$(sed 1d tree)" "$(sed 1d tree2)"
}

@test "a store that faults block throughout the load is retried without them" {
	echo '{"at":"0s","type":"isolate","node":"*"}' >plan
	run -0 cluster --seed 1 --workload lin-kv:time=1s,timeout=200ms --plan plan --keep run
	jq -se 'map(select(.type == "ok").time) | min > 1e9' run/history
}

@test "the load continues after its time until a slow node has served each type of request" {
	run -0 netfault --virtual --seed 1 --workload lin-kv:time=1s --keep run -n 1 \
		-- "${quirks[@]}" lin-kv 'if n <= 150: store.clear(); r.update(type="error", code=11)' </dev/null
	jq -se 'map(select(.type == "invoke")) | length | . > 150 and . < 250' run/history
}

@test "a chain has the given number of faults, hits the leader, and repeats with its seed" {
	for name in a b; do
		run -0 cluster --seed 4 --workload lin-kv:clients=10 --nemesis isolate --fault-chain 4 --delay 1ms --keep $name
	done
	assert_equal "$(sed 1d a/trace | cksum)" "$(sed 1d b/trace | cksum)"
	# Prints, for each isolation, whether its node was the last to send log entries.
	# shellcheck disable=SC2016
	run -0 jq -nr 'foreach inputs as $e (null; if $e.message.body.type == "append_entries" then $e.src else . end;
		select($e.fault.type == "isolate") | [$e.fault.node] == [.])' a/trace
	assert_equal "${lines[*]}" "true true true true"
}

# bats test_tags=long
@test "a message that coincides with a fault does not shorten the steps of a chain" {
	run -0 timeout 300 netfault --lockstep --seed 8 --workload lin-kv:time=3s --nemesis all --fault-chain 3 --delay 2ms \
		--keep run -n 5 -- paxos-node </dev/null
	assert [ "$(jq -s 'map(select(.fault)) | length' run/trace)" -lt 1000 ]
}

# bats test_tags=long
@test "a chain waits for a new leader, also if followers forward requests" {
	sed 's/^\( *\)self.send(src, type="error", code=11/\1self.leader and self.send(self.leader, type="forward")\n&/
		s/^PATIENCE = 0.3, 0.6/PATIENCE = 1, 2/' "$BATS_TEST_DIRNAME/../fixtures/nodes/raft.py" >node.py
	run -0 netfault --virtual --seed 4 --workload lin-kv:clients=10,rate=20 --nemesis isolate --fault-chain 3 --delay 1ms \
		--keep run -n 3 -- "$python" -BSE "$PWD/node.py" </dev/null
	grep -q '"forward"' run/trace
	assert_equal "$(jq -r 'select(.fault.type == "isolate").fault.node' run/trace | uniq | wc -l)" 3
}

@test "with slow, a chain delivers a leader's messages after those of its successor" {
	run -0 cluster --seed 3 --workload lin-kv:clients=10 --nemesis isolate,slow --fault-chain 3 --delay 1ms --keep run
	# Prints the link of each append_entries that arrives after one of a later term.
	# shellcheck disable=SC2016
	run -0 jq -nr 'foreach inputs as $e ({}; "\($e.src) \($e.dest) \($e.seq)" as $id | .late = null |
		if $e.message.body.type == "append_entries" then .sent[$id] = $e.message.body.term
		elif $e.event != "deliver" or .sent[$id] == null then .
		elif .sent[$id] < .seen[$e.dest] then .late = "\($e.src)>\($e.dest)" else .seen[$e.dest] = .sent[$id] end;
		.late // empty)' run/trace
	assert_line "n1>n2"
	assert_equal "$(jq -r '.fault.link // empty' run/trace | xargs)" "n1<>* n0<>*"
}

@test "1000 messages per node end the period before the first fault" {
	# shellcheck disable=SC2016
	netfault --virtual --seed 4 --nemesis isolate --every 1h --fault-chain 1 --until 2s --delay 1ms --trace trace -n 2 \
		-- sh -c 'seq 1001 | sed "s/.*/{\"src\":\"$0\",\"dest\":\"n1\",\"body\":{\"type\":\"x\"}}/"; cat >/dev/null' '{id}' \
		</dev/null
	grep -q '"type":"isolate"' trace
}

@test "a correct store passes a chain that ends at once, or that no rest follows" {
	run -0 cluster --seed 1 --workload lin-kv --nemesis all --fault-chain 3 --calm 0s --keep /dev/null
	run -0 cluster --seeds 1-15 --workload lin-kv:rest=0s --nemesis all
}

# bats test_tags=long
@test "the replay of a chain ends with the same history, and one without its calm ends after time=" {
	cluster --seed 5 --workload lin-kv:rate=20 --nemesis all --fault-chain 3 --delay 1ms --keep run
	cluster --replay run/trace --workload lin-kv:rate=20 --keep again
	cmp run/history again/history
	grep -v '"type":"calm"' run/trace >edited
	cluster --replay edited --workload lin-kv:rate=20 --keep longer
	assert_equal "$(requests longer | wc -l)" 400
}

@test "a chain uses only the kinds of --nemesis" {
	cluster --seed 2 --workload lin-kv:time=5s --nemesis pause,slow --every 200ms --fault-chain 5 --keep run
	assert_equal "$(jq -r '.fault.type // empty' run/trace | grep -vx 'heal\|resume\|calm' | sort -u | xargs)" "link pause"
}

@test "a chain without traffic advances by --every" {
	netfault --virtual --seed 1 --nemesis isolate --every 1s --fault-chain 3 --until 20s --trace trace -n 3 \
		-- sh -c 'exec cat 3>&1 >/dev/null' </dev/null
	jq -se 'map(select(.fault.type == "isolate").at) | length >= 6 and all(. % 1e9 == 0)' trace
}

@test "--fault-chain needs --nemesis and virtual time" {
	run -2 cluster --fault-chain 3
	assert_output --partial -- --nemesis
	run -2 netfault --nemesis all --fault-chain 3 -n 1 -- cat </dev/null
	assert_output --partial -- --fault-chain
}

# chosen SEED WORKLOAD OPTION...: the command that --seeds prints for a run whose judge always fails.
chosen() {
	cluster --seeds "$1" --shrink 0s --workload "$2" --nemesis all --judge false --keep "$(mktemp -d -p .)" "${@:3}" |
		tail -n 1
}

@test "--seeds adds a chain to a workload, and keeps the user's settings" {
	run chosen 1 lin-kv:rate=7 --delay 3ms
	assert_output --regexp -- ' --delay 3ms .*--fault-chain 3 .*lin-kv:clients=66,rate=7 '
	run chosen 1 kafka
	assert_output --partial -- --fault-chain
	refute_output --partial clients=
}

# bats test_tags=long
@test "chains are short at the start of every thousand seeds, and grow towards its end" {
	for seed in 1001 1002 50003 50004; do
		run chosen $seed lin-kv
		assert_output --partial -- '--fault-chain 3 '
	done
	for seed in 997 998 999; do chosen $seed lin-kv; done >commands
	grep -E -- '--fault-chain ([4-9]|1[0-2]) ' commands
}

# bats test_tags=long
@test "--seeds adds no chain to every 16th seed, or to a run with limits or its own timing" {
	echo '{"at":"500ms","type":"isolate","node":"n0"}' >plan
	echo "echo --until=3s" >until
	echo "cat plan" >faults
	chmod +x until faults
	for words in "16 lin-kv:time=1s" "1 lin-kv:time=1s,median=1s" "1 lin-kv:time=1s --until 3s" \
		"1 lin-kv:time=1s --fault-chain 0" "1 lin-kv:ops=10" "1 lin-kv:time=1s --calm 1s" "1 lin-kv:time=1s --plan plan" \
		"1 lin-kv:time=1s --draw ./until" "1 lin-kv:time=1s --draw ./faults"; do
		# shellcheck disable=SC2086
		run chosen $words
		assert_output --partial -- --nemesis
		refute_output --regexp 'fault-chain [1-9]|clients='
	done
}

@test "--seeds reports the warnings of seeds that pass" {
	run -0 --separate-stderr netfault --virtual --seeds 3-5 --workload txn-rw-register:time=2s,level=read-committed -n 1 \
		-- "${quirks[@]}" txn-rw-register 'store.clear()' </dev/null
	assert_line --index 0 "3 seeds, none fails; 3 passed with a warning, first seed 3"
	assert_line --index 1 --regexp '^  warning '
}

# bats test_tags=long
@test "shrinking does not turn a store that rejects all reads into one that got no request" {
	run -1 netfault --virtual --seeds 1 --shrink 10m --workload lin-kv:time=100ms,rest=500ms -n 1 \
		-- "${quirks[@]}" lin-kv 'if b["type"] == "read": r.update(type="error", code=11)' </dev/null
	assert_line --index 0 --regexp "unavailable: 0 of [1-9][0-9]+ 'read' requests"
}
