#!/usr/bin/env bats
# kv-redis with redis-cli, redis-benchmark and Debian's clients for Python and node.js, all with their default settings.
# shellcheck disable=SC2154,SC2030,SC2031 # servers.bash sets `socket` and `port`, and `run` sets `output`
# bats file_tags=tool:kv-redis,tier:peers
# inputs: kv kv-redis netfault raft-node tests/kv-redis/clients

load clients/servers

setup_file() {
	start_kv_redis
}

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	export HOME=$PWD
	printf '%s\n' flushdb 'select 1' flushdb | cli >/dev/null
}

cli() {
	redis-cli -p "$port" "$@"
}

@test "redis-cli shares keys with kv, over TCP and over a Unix socket" {
	run -0 cli set greeting 'good morning'
	assert_output OK
	run -0 redis-cli -s "$socket" get greeting
	assert_output 'good morning'
	run -0 kv -t 60s get greeting
	assert_output 'good morning'
	cli incrby visits 40
	kv -t 60s add visits 1
	run -0 redis-cli -s "$socket" incr visits
	assert_output 42
}

@test "redis-cli -n selects a database, and -x stores binary input" {
	printf '\0\377\r\n\303' >bytes
	cli -n 1 -x set blob <bytes
	cli -n 1 get blob | head -c -1 | cmp - bytes
	run -0 cli exists blob
	assert_output 0
}

@test "redis-cli -e fails with an error that names an unsupported command or option" {
	run -1 cli -e lpush list 1
	assert_output --partial "ERR unknown command 'lpush'"
	run -1 cli -e expire key 10 SOON
	assert_output --regexp '^ERR .*\bSOON\b'
}

@test "redis-cli -3 receives the maps and nulls of RESP3" {
	cli set a 1
	run -0 cli -3 --json mget a b
	assert_output '["1",null]'
	run -0 cli -3 --json config get databases
	assert_output '{"databases":"16"}'
	run -0 cli -3 --json hello
	jq -e '.proto == 3 and .mode == "standalone" and .role == "master"' <<<"$output"
}

@test "redis-cli --pipe loads keys, and --scan lists each of them once" {
	run -0 cli --pipe < <(seq -f 'SET user:%.0f x' 1500)
	assert_line 'errors: 0, replies: 1500'
	run -0 redis-cli -s "$socket" --pipe < <(printf '%s\r\n' '*3' \$3 SET \$5 other \$1 x)
	assert_line 'errors: 0, replies: 1'
	diff <(cli --scan | sort) <({ echo other && seq -f user:%.0f 1500; } | sort)
	diff <(redis-cli -s "$socket" --scan --pattern 'user:1?' | sort) <(seq -f user:%.0f 10 19)
}

@test "redis-cli starts on a terminal without an error, and its prompt follows SELECT and MULTI" {
	local protocol prompt="127.0.0.1:$port"
	for protocol in -2 -3; do
		printf '%s\n' 'select 1' multi 'set n 6' 'incr n' exec quit >typed
		TERM=dumb SHELL=/bin/sh timeout 60 script --echo never -qec "redis-cli $protocol -p $port" /dev/null <typed >screen
		run -0 tr -d '\r' <screen
		assert_output "$prompt> OK
${prompt}[1]> OK
${prompt}[1](TX)> QUEUED
${prompt}[1](TX)> QUEUED
${prompt}[1](TX)> 1) OK
2) (integer) 7
${prompt}[1]> "
	done
}

# benchmark OPTION...: runs the six tests of redis-benchmark whose commands kv-redis has.
benchmark() {
	run -0 --separate-stderr timeout 300 redis-benchmark --csv -t ping,set,get,incr,mset "$@"
	assert_equal "$stderr" ''
	assert_equal "$(cut -d '"' -f 2 <<<"$output" | paste -s -d ,)" 'test,PING_INLINE,PING_MBULK,SET,GET,INCR,MSET (10 keys)'
}

@test "redis-benchmark runs without warnings over TCP, and each INCR counts once" {
	benchmark -p "$port" -n 500
	run -0 cli get counter:__rand_int__
	assert_output 500
}

@test "redis-benchmark runs without warnings over a Unix socket, with pipelines and random keys" {
	benchmark -s "$socket" -n 2000 -c 50 -P 20 -r 100
}

@test "Python's redis works over TCP" {
	/usr/bin/python3 -B "$BATS_TEST_DIRNAME/clients/client.py" "redis://127.0.0.1:$port"
}

# bats test_tags=long
@test "Python's redis works over a Unix socket" {
	/usr/bin/python3 -B "$BATS_TEST_DIRNAME/clients/client.py" "unix://$socket"
}

@test "node-redis works over TCP" {
	NODE_PATH=/usr/share/nodejs node "$BATS_TEST_DIRNAME/clients/client.cjs" "redis://127.0.0.1:$port"
}

# bats test_tags=long
@test "node-redis works over a Unix socket" {
	NODE_PATH=/usr/share/nodejs node "$BATS_TEST_DIRNAME/clients/client.cjs" "$socket"
}

@test "Django keeps its cache and sessions in the store" {
	timeout 300 /usr/bin/python3 -B "$BATS_TEST_DIRNAME/clients/django_cache.py" "redis://127.0.0.1:$port/1"
}
