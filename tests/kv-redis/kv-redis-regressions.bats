#!/usr/bin/env bats
# kv-redis while it is idle, collects many keys, or contends with other clients.
# bats file_tags=tool:kv-redis,tier:quick,sanitized-long
# inputs: kv kv-redis netfault raft-node tests/kv-redis/rig

load kv-redis.bash

setup_file() {
	start_cluster 1 --volatile
}

@test "an idle process discards the lines of a broadcast network, and exits when they end" {
	scenario <<-'END'
		network, link = socket.socketpair()
		process = spawn('kv-redis', '-s', '-', '--listen', 'unix:socket', stdin=link, stdout=subprocess.PIPE)
		link.close()
		eventually(lambda: accepts('socket'))
		equal(Client('socket')('PING'), '+PONG')
		line = json.dumps({'src': 'n1', 'dest': 'n2', 'body': {'type': 'other', 'value': 'x' * KIB}}) + '\n'
		network.settimeout(PATIENCE)
		network.sendall(line.encode() * 2000)
		network.close()
		equal(process.wait(PATIENCE), 4)
	END
}

@test "the keys that KEYS has collected count as buffers before it replies" {
	scenario <<-'END'
		relay = Relay()
		server = Server('-s', relay.address)
		client = server.client()
		keys = [b'listed%04d' % n for n in range(1100)]
		equal(client.pipeline([['SET', key, 1] for key in keys]), [OK] * len(keys))
		await_second_page, release = relay.hold(lambda body: str(body.get('after')).startswith('listed'))
		client.send(['KEYS', 'listed*'])
		await_second_page()
		used = int(re.search(rb'used_memory:(\d+)', server.client()('INFO', 'memory'))[1])
		assert used > KIB, used
		release()
		equal(client.reply(), keys)
	END
}

@test "WATCH and COMMAND INFO refuse more than 1,000 arguments, also repeated ones" {
	scenario <<-'END'
		client = Client()
		equal([client('WATCH', *['k'] * 1000), len(client('COMMAND', 'INFO', *['get'] * 1000))], [OK, 1000])
		starts(client('WATCH', *['k'] * 1001), '-ERR too many keys')
		starts(client('COMMAND', 'INFO', *['get'] * 1001), '-ERR')
	END
}

@test "MGET distinguishes a stored null from a missing key in one request" {
	scenario <<-'END'
		relay = Relay()
		kv('put', 'nothing', 'null')
		equal(Server('-s', relay.address).client()('MGET', 'nothing', 'nowhere'), [b'null', None])
		equal({str(body['txn']) for body in relay.requests if 'txn' in body}, {"[['get', 'nothing'], ['get', 'nowhere']]"})
	END
}

@test "a process renews its turn during a slow fetch" {
	scenario <<-'END'
		relay = Relay()
		keys = [f'slow{n}' for n in range(10)]
		# These values make the process fetch the keys in several requests.
		equal(Client().pipeline([['SET', key, b'x' * 3 * MIB] for key in keys[2:4]]), [OK, OK])

		def has_sent(kind):
		    return any(body['type'] == kind for body in relay.requests)

		def on_request(body):
		    if body['type'] == 'txn' and not has_sent('lease'):
		        request({'type': 'write', 'key': keys[1], 'value': 1})
		    if body['type'] in ('read', 'txn') and has_sent('lease') and not has_sent('keep'):
		        time.sleep(0.3)
		    return 1

		relay.on_request = on_request
		equal(Server('-s', relay.address).client()('MGET', *keys).count(None), 7)
		eventually(lambda: has_sent('keep'))
	END
}

@test "a write that another process's turn blocks waits before it queues for the turn" {
	scenario <<-'END'
		relay = Relay()
		client = Server('-s', relay.address).client()
		eventually(lambda: 'token' in request({'type': 'lease', 'lease': 'other', 'ttl': 600000, 'lock': ['redis', 'turn']}))
		try:
		    start = time.monotonic()
		    client.send(['SET', 'bystander', 1])
		    eventually(lambda: any(body['type'] == 'lease' for body in relay.requests))
		    assert time.monotonic() - start >= 0.1
		finally:
		    request({'type': 'release', 'lease': 'other'})
		equal(client.reply(), OK)
	END
}

@test "a copy of the turn's lock that is an ordinary key is deleted" {
	scenario <<-'END'
		key, client = ['redis', 'turn'], Client()
		eventually(lambda: request({'type': 'write', 'key': key, 'value': 'copied'})['type'] == 'write_ok')
		eventually(lambda: client('SET', 'imported', 1) == OK and request({'type': 'read', 'key': key}).get('code') == 20)
	END
}

@test "with -s -, input that has ended before the start is exit 4" {
	run -4 timeout 60 kv-redis -s - --listen unix:socket </dev/null
}

@test "an MSET of 100,000 keys also waits for another process's turn" {
	scenario <<-'END'
		relay = Relay()
		client = Server('-s', relay.address).client()
		eventually(lambda: 'token' in request({'type': 'lease', 'lease': 'far', 'ttl': 600000, 'lock': ['redis', 'turn']}))
		try:
		    client.send(['MSET', *[word for n in range(100000) for word in (f'full{n}', n)]])
		    eventually(lambda: any(body['type'] in ('lease', 'txn') for body in relay.requests))
		    equal(list(filter(is_commit, relay.requests)), [])
		finally:
		    request({'type': 'release', 'lease': 'far'})
		equal([client.reply(), client('GET', 'full999')], [OK, b'999'])
	END
}
