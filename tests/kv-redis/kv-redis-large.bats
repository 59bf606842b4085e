#!/usr/bin/env bats
# kv-redis: the limits that only a store of more than 64 MiB reaches.
# bats file_tags=tool:kv-redis,tier:long
# inputs: kv kv-redis netfault raft-node tests/kv-redis/rig

load kv-redis.bash

setup_file() {
	start_cluster 1 --volatile
}

@test "a command reads at most 64 MiB of values, and beyond that changes nothing" {
	scenario <<-'END'
		client = Client()
		keys = [f'large{i}' for i in range(17)]
		for key in keys:
		    equal(client('SET', key, b'x' * 4 * MIB), OK)
		starts(client.pipeline([['MULTI'], ['MGET', *keys], ['DEL', *keys], ['EXEC']])[-1], '-ERR the command would read more than 64 MiB')
		equal(client('DEL', *keys), 17)
	END
}

@test "KEYS fails beyond 64 MiB of keys, and SCAN lists them all" {
	scenario <<-'END'
		client = Client()
		client('SELECT', 1)
		for i in range(1100):
		    equal(client('SET', str(i).ljust(63 * KIB, 'k'), 1), OK)
		starts(client('KEYS', '*'), '-ERR the reply would be longer than 64 MiB: use SCAN')
		cursor, count = 0, 0
		while cursor != b'0':
		    cursor, keys = client('SCAN', cursor, 'COUNT', 5000)
		    assert sum(map(len, keys)) <= 64 * MIB
		    count += len(keys)
		equal(count, 1100)
	END
}
