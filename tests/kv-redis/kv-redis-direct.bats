#!/usr/bin/env bats
# kv-redis: direct rounds of plain SETs or GETs, brief replies, and the read `mget`.
# bats file_tags=tool:kv-redis,tool:raft-node,tool:paxos-node,tier:quick,each-protocol,sanitized-long
# inputs: $NODE hashring kv kv-redis netfault tests/kv-redis/rig

load kv-redis.bash

setup_file() {
	start_cluster 3 --volatile
}

@test "a pipeline of plain SETs is one direct txn, and one of GETs is one mget" {
	scenario <<-'END'
		relay = Relay()
		client = Server('-s', relay.address).client()
		equal(client.pipeline([['SET', 'a', 1], ['set', 'b', 'x'], ['SET', 'a', 2]]), [OK] * 3)
		equal(client.pipeline([['GET', 'a'], ['get', 'b'], ['GET', 'none']]), [b'2', b'x', None])
		# A view would merge the two writes of `a`.
		equal({str(body['txn'][1:]) for body in relay.requests if 'txn' in body}, {"[['w', 'a', 1], ['w', 'b', 'x'], ['w', 'a', 2]]"})
		equal({str(body['keys']) for body in relay.requests if 'keys' in body}, {"['a', 'b', 'none']"})
		# A node parses a txn in a single pass only if its fields have this order.
		equal(list(next(filter(is_commit, relay.requests)))[:6], ['type', 'msg_id', 'session', 'seq', 'stamp', 'txn'])
	END
}

@test "seeded pipelines give the same replies and stored values in direct and in general rounds" {
	scenario <<-'END'
		import random

		WORDS = [b'', b'0', b'-0', b'12', b'007', b'9007199254740992', b'null', b'[]', b'"', b'\\', b'\r\n', b'\0' * 70, b'\xff',
		         'é'.encode(), b'x' * 17, b'y' * 10000, b'hash', b'timed', b'foreign0', b'foreign1', b'foreign2']

		def play(seed, suffix):
		    rng, client, seen = random.Random(seed), Client(), []
		    empty_databases()
		    for n, value in enumerate([None, [], {'a': [1.5]}]):
		        kv('put', f'foreign{n}', json.dumps(value))
		    client.pipeline([['HELLO', 2 + seed % 2], ['SELECT', seed // 2], ['HSET', 'hash', 'f', 1], ['SETEX', 'timed', 9999, 1]])
		    for _ in range(12):
		        gets = [['GET', word] for word in rng.sample(WORDS, 15)]
		        sets = [['SET', *rng.choices(WORDS, k=2)] for _ in range(rng.randrange(2, 7))]
		        for commands in gets, sets:
		            if rng.randrange(10) == 0:
		                commands[-1][1] = 'k' * 70 * KIB
		            seen.append(client.pipeline(commands + suffix)[:len(commands)])
		    return seen + [client('TTL', 'timed') > 0, kv('list', '--json')]

		for seed in range(4):
		    # A PING sends its whole round through the general path.
		    for direct, general in zip(play(seed, []), play(seed, [['PING']])):
		        equal([seed, direct], [seed, general])
	END
}

@test "a round of 1,000 commands is one commit with a brief reply" {
	scenario <<-'END'
		def commits_of(commands):
		    relay.requests.clear()
		    client.pipeline(commands)
		    return [(len(body['txn']), 'brief' in body) for body in relay.requests if is_commit(body)]

		relay = Relay()
		client = Server('-s', relay.address).client()
		eventually(lambda: commits_of([['SET', 'k', 1]] * 1000) == [(1001, True)])
		eventually(lambda: commits_of([['INCR', f'n{n}'] for n in range(1000)]) == [(2001, True)])
	END
}

@test "a direct round with an unknown outcome is not run again" {
	scenario <<-'END'
		relay = Relay()
		client = Server('-s', relay.address, timeout='300ms').client()
		relay.on_reply = lambda body: body['type'] != 'txn_ok'
		sets = [['SET', 'u', 1], ['SET', 'v', 1]]
		eventually(lambda: all(reply.startswith('-UNKNOWN') for reply in client.pipeline(sets)))
		equal(len({(body['session'], body['seq']) for body in relay.requests if is_commit(body)}), 1)
	END
}

@test "a direct round fails only the SET of a lock, and waits for the turn of another process" {
	scenario <<-'END'
		relay = Relay()
		client = Server('-s', relay.address).client()
		request({'type': 'lease', 'lease': 'holder', 'ttl': 600000, 'lock': 'locked'})
		before, refused, after = client.pipeline([['SET', 'before', 1], ['SET', 'locked', 1], ['SET', 'after', 1]])
		equal([before, refused[:4], after, kv('get', 'after')], [OK, '-ERR', OK, '1'])

		client = Server('-s', relay.address).client()
		request({'type': 'lease', 'lease': 'other', 'ttl': 600000, 'lock': ['redis', 'turn']})
		client.send(['SET', 'before', 2], ['SET', 'after', 2])
		eventually(lambda: any(body['type'] == 'lease' for body in relay.requests))
		equal(kv('get', 'after'), '1')
		for lease in 'holder', 'other':
		    request({'type': 'release', 'lease': lease})
		equal([client.replies(2), kv('get', 'after')], [[OK, OK], '2'])
	END
}

@test "plain SETs abort a transaction that watches their key, and are queued in MULTI" {
	scenario <<-'END'
		watcher, sets = Client(), [['SET', 'watched', 1], ['SET', 'other', 1]]
		equal([watcher('WATCH', 'watched'), watcher('MULTI')], [OK, OK])
		equal(watcher.pipeline(sets), ['+QUEUED'] * 2)
		equal(Client().pipeline(sets), [OK] * 2)
		equal(watcher('EXEC'), None)
	END
}

@test "GETs succeed when their values exceed the limit of one mget" {
	scenario <<-'END'
		client, value = Client(), b'x' * 900 * KIB
		equal(client('SET', 'large', value), OK)
		equal(client.pipeline([['GET', 'large']] * 5), [value] * 5)
	END
}

@test "the leader and the followers reply to mget with the last write" {
	scenario <<-'END'
		def mget(node):
		    message = {'src': f'reader-{os.urandom(8).hex()}', 'dest': node, 'body': {'type': 'mget', 'msg_id': 1, 'keys': ['last', 0]}}
		    with connect_to_cluster() as connection:
		        connection.sendall(json.dumps(message).encode() + b'\n')
		        return json.loads(connection.makefile('rb').readline())['body'].get('values')

		for node in 'n1', 'n2', 'n3':
		    equal(Client()('SET', 'last', node), OK)
		    equal(eventually(lambda: mget(node)), [[node], []])
	END
}

@test "a shard router refuses mget with error 10" {
	run hashring --requests -n a -n b <<<'{"src":"c","dest":"*","body":{"type":"mget","msg_id":1,"keys":["x"]}}'
	assert_output --partial '"code":10'
}
