#!/usr/bin/env bats
# Pub/sub on simulated hosts with partitions and crashes.  SEEDS=1-100 runs more seeds.
# bats file_tags=tool:kv-redis,tool:raft-node,tool:paxos-node,tier:rest,each-protocol,unsanitized
# inputs: $NODE kv kv-redis netfault simtime spacetime
# inputs: tests/kv-redis/clients/pubsub-host tests/kv-redis/clients/pubsub_hosts.py tests/kv-redis/clients/resp.py

load ../lib/setup

@test "under partitions and crashes, all subscribers stay connected and receive each message once, in commit order" {
	local host=$BATS_TEST_DIRNAME/clients/pubsub-host
	run netfault --hosts -n 3 --nemesis crash,kill,partition,isolate --every 2s --calm 12s --until 120s \
		--seeds "${SEEDS:-1}" --shrink 0s --ready 'kv -s tcp:n1:6000 put ready 1' --client "c1=${host@Q} 14" \
		--judge "test -s checked && grep -qE '\"fault\":.\"type\":\"(crash|kill|partition|isolate)' trace" \
		-- "$host" "${NODE:-raft-node}"
	assert_success
	assert_line --regexp '^[0-9]+ seeds?, none fails$'
}
