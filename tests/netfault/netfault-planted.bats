#!/usr/bin/env bats
# netfault --strict: planted bugs that a checker of safety alone can miss, each with its correct twin.
# With --strict the bug fails and the twin passes.  Without it, the bug causes a warning, which only the long tier checks.
# shellcheck disable=SC2154
# bats file_tags=tool:netfault,tier:rest,sanitized-long
# inputs: kvload lincheck netfault simtime spacetime tests/fixtures/nodes/planted.py

load ../lib/setup

setup() {
	common_setup
	cp "$top/tests/fixtures/nodes/planted.py" .
	: >plan
}

restart() {
	echo "{\"at\":\"1s\",\"type\":\"kill\",\"node\":\"$1\",\"for\":\"${2:-300ms}\"}" >plan
}

isolate() {
	echo "{\"at\":\"1s\",\"type\":\"isolate\",\"node\":\"$1\",\"for\":\"1s\"}" >plan
}

# These functions run the system with the bug in $1, and with the options after it.

nodes() {
	timeout 300 netfault --virtual --seed 1 --plan plan --delay 1ms -n 3 "${@:2}" --judge 'lincheck history' \
		--client "c1=kvload -s - --clients 3 --keys 2 --think 100ms --timeout 1s --time 7s --history history \
		${load:---mix read,write --nodes n1,n2,n3}" -- ./planted.py node "$1" </dev/null
}

workload() {
	timeout 300 netfault --virtual --seed 1 --plan plan --delay 1ms -n 3 "${@:2}" --keep /dev/null \
		--workload "$workload${workload:+,}rate=30,time=7s,rest=1s,timeout=1s" -- ./planted.py node "$1" </dev/null
}

hosts() {
	timeout 300 netfault --hosts --seed 1 --plan plan -n "${count:-1}" --ready 'sleep 1' --until 90s "${@:2}" \
		--client "c1=kvload --exec './planted.py adapter ${adapter:-careful}' --stay --clients ${count:-1} --keys ${keys:-1} \
		--mix ${mix:-read,write} --rate 15 --timeout 1s --time 7s --history history" \
		--judge "lincheck --model ${model:-register} history" -- ./planted.py host "$1"
}

# broken SYSTEM BUG FAILURE [WARNING]: the patterns match the strict run's failure and the other run's warning.
broken() {
	run -1 "$1" "$2" --strict
	assert_output --regexp "$3"
	((!CHECK_QUICK)) || return 0
	run -0 "$1" "$2"
	assert_output --regexp "${4:-${3#--strict: }}"
	refute_output --partial 'no gaps'
}

twin() {
	run -0 "$1" none --strict
	assert_output --partial '; no gaps'
	refute_output --partial warning
}

pair() {
	broken "$@"
	twin "$1"
}

@test "a primary that is read-only after its restart" {
	restart n1
	pair nodes read-only '--strict: writes did not recover: '
}

@test "a primary that never replies to a write after its restart" {
	restart n1
	pair nodes writes-hang '--strict: writes did not recover: '
}

@test "a primary that accepts only a few writes after its restart" {
	restart n1
	pair nodes relapses '--strict: writes did not recover: '
}

@test "a primary that leaks until it refuses writes, without any fault" {
	pair nodes leaks '--strict: writes did not recover: '
}

@test "a primary whose existing keys are read-only after its restart" {
	restart n1
	pair nodes old-keys-read-only '--strict: writes did not recover: '
}

@test "a primary with one key that is read-only after its restart" {
	restart n1
	load='--mix read,write --keys 6 --think 20ms --timeout 200ms --nodes n1,n2,n3' pair nodes one-key-read-only \
		'--strict: "write" on key "0*1" did not recover'
}

@test "a follower that hangs after its restart" {
	restart n3
	pair nodes follower-hangs '--strict: reads at n3 kept failing'
}

@test "a follower that refuses all requests after its restart" {
	restart n2
	pair nodes follower-refuses '--strict: reads at n2 kept failing' 'no read succeeded at n2 after'
}

@test "a follower that refuses only writes after its restart" {
	restart n2
	pair nodes follower-read-only '--strict: writes did not recover at n2,' 'no write succeeded at n2 after'
}

@test "a follower that refuses only reads after its restart" {
	restart n3
	pair nodes follower-write-only '--strict: reads at n3 kept failing' 'no read succeeded at n3 after'
}

@test "a follower that never reconnects after a partition" {
	isolate n3
	pair nodes never-reconnects '--strict: reads at n3 kept failing' 'no read succeeded at n3 after'
}

@test "unconnected stores, of which the load reaches only one" {
	isolate n3
	load='--mix read,write --to n1' pair nodes unconnected 'not linearizable' 'no read succeeded at n2, n3, so'
}

@test "a store that loses a key, under a load that only writes" {
	echo '{"at":"6900ms","type":"kill","node":"n1","for":"1s"}' >plan
	load='--mix write --to n1' pair nodes loses-key 'not linearizable' 'no client tried to read'
}

@test "lin-kv: a store that is read-only after a restart at the end of the load" {
	restart n0 1h
	workload=lin-kv:mix=read,write pair workload read-only '--strict: writes did not recover: ' \
		'no write succeeded after the last fault'
}

@test "lin-kv: a follower that refuses all requests after a partition" {
	isolate n1
	workload=lin-kv:mix=read,write pair workload never-reconnects '--strict: .*n1' 'reads at n1 kept failing'
}

@test "g-set: a set that accepts no element after its restart" {
	restart n0
	workload=g-set:clients=2 pair workload read-only '--strict: writes did not recover: '
}

@test "kafka: a log that refuses all commits after its restart" {
	restart n0
	workload=kafka:clients=2 pair workload never-commits 'no commit: the last'
}

@test "kafka: a log that lists no commits after a restart at the end of the load" {
	restart n0 1h
	workload=kafka:clients=2 pair workload never-lists "--strict: no recovery: .* 'list_committed_offsets'" 'after the last fault'
}

@test "lin-kv: a store whose existing keys are read-only after a restart at the end of the load" {
	restart n0 1h
	workload=lin-kv:mix=read,write,keys=100 pair workload old-keys-read-only '--strict: (no recovery|writes did not recover)' \
		'no write succeeded after the last fault'
}

@test "txn-list-append: a store may always abort some transactions, but may not leave their outcome unknown" {
	restart n0 1h
	workload=txn-list-append:clients=2 pair workload crashes-across-shards "--strict: no recovery: .* 'txn'" 'after the last fault'
}

@test "unique-ids: a node that hangs after its restart" {
	restart n2
	workload=unique-ids:clients=2 pair workload follower-hangs '--strict: reads at n2 kept failing'
}

@test "hosts: a queue whose losses are hidden by dequeues of unknown outcome" {
	restart n1 1s
	adapter=careless mix=enqueue=3,dequeue=2 model=queue pair hosts loses-head \
		'--strict: acknowledged elements were never dequeued \([1-3]\)'
}

@test "hosts: a queue that can only be drained after its restart" {
	restart n1
	mix=enqueue,dequeue model=queue pair hosts read-only '--strict: writes did not recover: '
}

@test "hosts: one of two queues is read-only after a restart at the end of the load" {
	echo '{"at":"6900ms","type":"kill","node":"n1","for":"1s"}' >plan
	keys=2 mix=enqueue,dequeue model=queue pair hosts one-key-read-only '--strict: writes did not recover' \
		'no write succeeded after the last fault'
}

@test "hosts: a stream that reports all events as compacted after its restart" {
	restart n1
	mix=publish,poll model=stream pair hosts compacts-all '--strict: acknowledged events were reported as compacted'
}

@test "hosts: a stream that accepts no event after its restart" {
	restart n1
	mix=publish,poll model=stream pair hosts read-only '--strict: writes did not recover: '
}

@test "hosts: a lock that is never granted after a restart" {
	restart n1
	mix=lock model=lock pair hosts keeps-locks '--strict: "acquire" did not recover' 'no write succeeded after the last fault'
}

@test "hosts: a dead replica, which the adapter hides by a failover" {
	restart n3
	count=3 adapter=failover pair hosts never-listens '--strict: reads at n3 kept failing'
}

@test "hosts: a replica that refuses all requests, which the adapter hides by a failover" {
	restart n3
	count=3 adapter=failover pair hosts follower-refuses "--strict: reads or writes at n3 succeeded only with another"
}

@test "hosts: a replica that refuses writes, which the adapter hides by a failover" {
	restart n2
	count=3 adapter=failover pair hosts follower-read-only "--strict: reads or writes at n2 succeeded only with another"
}

@test "hosts: replicas that nobody reads" {
	local count=3
	restart n3
	broken hosts unconnected '--strict: .*never exchanged data|--strict: no read succeeded at n2, n3' 'no read succeeded at n2, n3, so'
	adapter=spread twin hosts
}
