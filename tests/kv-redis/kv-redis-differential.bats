#!/usr/bin/env bats
# kv-redis and a real Redis get the same random commands.  SEEDS='1 5000' runs more seeds, and SEEDS=7 repeats one.
# shellcheck disable=SC2154 # servers.bash sets `socket`
# bats file_tags=tool:kv-redis,tier:peers
# inputs: kv kv-redis netfault raft-node tests/kv-redis/clients

load clients/servers
load ../lib/sample.bash

setup_file() {
	start_kv_redis
	start_redis redis
	start_redis small --databases 15
}

# start_redis SOCKET [OPTION...]
start_redis() {
	spawn "$1" redis-server --port 0 --unixsocket "$PWD/$1" --save '' "${@:2}"
	eventually listening "$PWD/$1"
}

setup() {
	cd "$BATS_FILE_TMPDIR" || return
}

differential() {
	/usr/bin/python3 -B "$BATS_TEST_DIRNAME/clients/differential.py" "$@"
}

@test "kv-redis replies to random commands as Redis does" {
	read -ra seeds <<<"${SEEDS:-1 $(scaled 30 8)}"
	run differential "$socket" redis "${seeds[@]}"
	assert_output "seeds ${seeds[0]} to ${seeds[-1]}: no difference"
	assert_success
}

@test "kv-redis handles random pub/sub commands and FLUSHALL as Redis does, in RESP2 and RESP3" {
	read -ra seeds <<<"${SEEDS:-1 $(scaled 10 2)}"
	run /usr/bin/python3 -B "$BATS_TEST_DIRNAME/clients/differential_pubsub.py" "$socket" redis "${seeds[@]}"
	assert_output "seeds ${seeds[0]} to ${seeds[-1]}: no difference"
	assert_success
}

@test "the differential test reports a difference with its seed and both replies" {
	run -1 differential small redis 3
	assert_line 'seed 3 fails:'
	assert_line 'command:  SELECT 15'
	assert_line "Redis:    '+OK\r\n'"
	assert_line "kv-redis: '-ERR DB index is out of range\r\n'"
}
