#!/usr/bin/env bats
# Pub/sub on simulated hosts with partitions and crashes.  SEEDS=1-100 runs more seeds.
# bats file_tags=tool:kv-redis,tool:raft-node,tool:paxos-node,tier:rest,unsanitized
# inputs: kv kv-redis netfault paxos-node raft-node simtime spacetime
# inputs: tests/kv-redis/clients/pubsub-host tests/kv-redis/clients/pubsub_hosts.py tests/kv-redis/clients/resp.py

load ../lib/setup

# delivers_in_order NODE
delivers_in_order() {
	local host=$BATS_TEST_DIRNAME/clients/pubsub-host seconds
	seconds=$(scaled 14 8)
	run netfault --hosts -n 3 --nemesis crash,kill,partition,isolate --every 2s --calm "$((seconds - 2))s" --until 120s \
		--seeds "${SEEDS:-1}" --shrink 0s --ready 'kv -s tcp:n1:6000 put ready 1' --client "c1=${host@Q} $seconds" \
		--judge "test -s checked && grep -qE '\"fault\":.\"type\":\"(crash|kill|partition|isolate)' trace" \
		-- "$host" "$1"
	assert_success
	assert_line --regexp '^[0-9]+ seeds?, none fails$'
}

@test "under partitions and crashes, all subscribers stay connected and receive each message once, in commit order" {
	delivers_in_order raft-node
}

# bats test_tags=long
@test "subscribers receive each message once and in order with paxos-node too" {
	delivers_in_order paxos-node
}
