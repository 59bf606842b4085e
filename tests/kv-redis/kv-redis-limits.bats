#!/usr/bin/env bats
# kv-redis: each limit of kv-redis(1), at its value and beyond it.
# bats file_tags=tool:kv-redis,tier:rest,sanitized-long
# inputs: kv kv-redis netfault raft-node tests/kv-redis/rig

load kv-redis.bash

setup_file() {
	start_cluster 1 --volatile
}

@test "a value has up to 4 MiB of any bytes" {
	scenario <<-'END'
		client = Client()
		value = bytes(4 * MIB)
		equal([client('SET', 'k', value), client('KEYS', 'k')], [OK, [b'k']])
		starts(client('APPEND', 'k', 'x'), '-ERR string exceeds maximum allowed size')
		assert client('GETDEL', 'k') == value
		for command in ['SET', 'k', value + b'x'], ['MSET', 'a', 1, 'k', value + b'x']:
		    starts(client(*command), '-ERR')
		equal(client('EXISTS', 'a', 'k'), 0)
	END
}

@test "a key has up to 64 KiB as JSON, including its database" {
	scenario <<-'END'
		client = Client()
		for database, key in (0, b'k' * 65534), (1, b'k' * 65525), (0, b'\1' * 10922 + b'kk'), (0, b'\xff' * 49140):
		    equal(client.pipeline([['SELECT', database], ['SET', key, 1], ['KEYS', '?' * 1000 + '*'], ['DEL', key]]), [OK, OK, [key], 1])
		    for command in ['SET', key + b'k', 1], ['MGET', 'a', key + b'k'], ['WATCH', key + b'k']:
		        starts(client(*command), '-ERR')
		equal(client('PING'), '+PONG')
	END
}

# bats test_tags=long
@test "a command or an EXEC has up to 100,000 store operations, and one beyond that fails alone" {
	scenario <<-'END'
		client = Client()
		keys = [f'op{i}' for i in range(100001)]
		pairs = [word for key in keys for word in (key, 1)]
		equal(client('MSET', *pairs[:200000]), OK)
		equal(client('MGET', *keys[:100000]), [b'1'] * 100000)
		transaction = [['WATCH', 'op0'], ['MULTI'], ['DEL', *keys[:50000]], ['EXEC']]
		for commands in [['MSET', *pairs]], [['MGET', *keys]], [['MGET', *range(200001)]], transaction:
		    replies = client.pipeline([['GET', 'op0'], *commands, ['GET', 'op0'], ['GET', keys[-1]]])
		    starts(replies[-3], '-ERR too many keys')
		    equal([replies[0], *replies[-2:]], [b'1', b'1', None])
		equal([client.pipeline(transaction[1:])[-1], client('DEL', *keys[50000:100000])], [[50000], 50000])
		equal([client('WATCH', *keys[:1000]), client('MULTI'), client('EXEC')], [OK, OK, []])
		starts(client('WATCH', *keys[:1001]), '-ERR too many keys')
	END
}

@test "a command writes up to 12 MiB as JSON, and a MULTI queues up to 16 MiB" {
	scenario <<-'END'
		client = Client()
		value = b'x' * (4 * MIB - KIB)
		starts(client('MSET', 'a', value, 'b', value, 'c', value, 'd', b'x' * 4 * KIB), '-ERR the command is too large')
		replies = client.pipeline([['MULTI'], *[['SET', 'a', value]] * 5, ['EXEC'], ['EXISTS', 'a', 'd']])
		equal([str(reply).split()[0] for reply in replies], [OK] + [QUEUED] * 4 + ['-ERR', '-EXECABORT', '0'])
		equal(client('MSET', 'a', value, 'b', value, 'c', value), OK)
		equal(client('FLUSHDB'), OK)
	END
}

@test "a reply beyond 64 MiB is an error, and its EXEC changes nothing" {
	scenario <<-'END'
		client = Client()
		client('SET', 'k', b'x' * 256 * KIB)
		starts(client.pipeline([['MULTI'], ['DEL', 'small'], ['SET', 'small', 1], ['MGET', *'k' * 260], ['EXEC']])[-1], '-ERR the reply')
		equal(client('EXISTS', 'k', 'small'), 1)
	END
}

@test "a command has up to 16 MiB and 1,048,576 arguments, and an inline command 64 KiB" {
	scenario <<-'END'
		client = Client()
		for longest in encode('nosuch', bytes(16 * MIB - 6)), b'*1048576\r\n' + b'$0\r\n\r\n' * MIB, b'x' * (64 * KIB - 2) + b'\r\n':
		    client.write(longest)
		    starts(client.reply(), '-ERR unknown command')
		for start in b'*2\r\n$1\r\nx\r\n$16777216\r\n', b'*1048577\r\n', b'x' * (64 * KIB + 1), b'*' + b'1' * 100, b'*1\r\n$' + b'1' * 100:
		    client = Client()
		    client.write(start)
		    starts(client.reply(), '-ERR Protocol error')
		    equal(client.rest(), b'')
	END
}

@test "a client may write a long pipeline before it reads, but is disconnected at 64 MiB of unread replies" {
	scenario <<-'END'
		server = Server()
		client, value = server.client(), b'x' * 256 * KIB
		assert client.pipeline([['ECHO', value]] * 16) == [value] * 16
		equal(client('SET', 'k', value), OK)
		client.send(*[['GET', 'k']] * 400)
		eventually(lambda: 'it has not read 64 MiB' in server.log())
		assert len(client.rest()) < 64 * MIB
		equal(server.client()('STRLEN', 'k'), len(value))
	END
}

@test "stdout waits for its reader, however many replies are unread" {
	{ printf 'SET k %060000d\n' 0 && printf 'GET k\n%.0s' {1..1300}; } >commands
	set -o pipefail
	kv-redis -t 60s <commands | { sleep 1.5 && wc -c; } >bytes       # sleep: any stall longer than a socket's client is allowed
	assert_equal "$(<bytes)" $((5 + 1300 * 60010))
}

# bats test_tags=long
@test "above 512 MiB of buffers, the largest connection is closed" {
	scenario <<-'END'
		server = Server()
		clients = [server.client() for _ in range(35)]
		payload = memoryview(bytes(16 * MIB))
		for client, size in zip(clients, [16 * MIB - 1] + [15 * MIB] * 34):
		    client.write(b'*1\r\n$%d\r\n' % size)
		    client.write(payload[:size])
		equal(clients[0].rest(), b'')
		for client in clients[1], clients[-1]:
		    client.write(b'\r\n')
		    starts(client.reply(), '-ERR unknown command')
		equal(server.log().count('closing connection'), 1)
	END
}

# bats test_tags=long
@test "under a memory limit of 256 MiB, clients that do not read or finish their commands are closed, and others are served" {
	[ -z "${SAN-}" ] || skip 'the sanitizers need more than any limit'
	scenario <<-'END'
		server = Server(prefix=['prlimit', f'--data={256 * MIB}'])
		healthy = server.client()
		healthy('SET', 'large', bytes(MIB))
		stalled = [server.client() for _ in range(50)]
		for client in stalled[:20]:
		    client.offer(b'*1\r\n$%d\r\n' % (16 * MIB - 1) + bytes(15 * MIB))
		for client in stalled[20:]:
		    equal(client('SUBSCRIBE', 'c')[0], b'subscribe')
		for _ in range(20):
		    assert isinstance(healthy('PUBLISH', 'c', b'x' * MIB), int)
		equal(healthy('GETDEL', 'large'), bytes(MIB))
		assert 'all connections together buffer more than 64 MiB' in server.log()
	END
}

@test "at the lowest limit of the buffers, their memory stays near it, and the longest command still fits" {
	[ -z "${SAN-}" ] || skip 'the sanitizers need more than any limit'
	scenario <<-'END'
		server = Server(prefix=['prlimit', f'--data={80 * MIB}'])
		healthy = server.client()
		stalled = [server.client() for _ in range(30)]
		for client in stalled:
		    equal(client('SUBSCRIBE', 'c')[0], b'subscribe')
		for _ in range(20):
		    assert isinstance(healthy('PUBLISH', 'c', b'x' * MIB), int)
		eventually(lambda: healthy('PUBLISH', 'c', b'x' * MIB) == 0)
		with open(f'/proc/{server.process.pid}/status') as status:
		    peak_kib = int(re.search(r'VmHWM:\s*(\d+)', status.read())[1])
		assert peak_kib < 40 << 10, peak_kib
		starts(healthy(bytes(16 * MIB - 1)), '-ERR unknown command')
	END
}

@test "a connection beyond 10,000, or beyond the limit of open files, is refused until another closes" {
	scenario <<-'END'
		import resource
		hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
		resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
		for files in 50, min(hard, 10100):
		    server = Server(prefix=['prlimit', f'--nofile=40:{files}'])
		    client = server.client()
		    most = int(client('CONFIG', 'GET', 'maxclients')[1])
		    assert most == 10000 if files == 10100 else 0 < most < files, most
		    others = [socket.socket(socket.AF_UNIX) for _ in range(most - 1)]
		    for other in others:
		        other.connect(server.path)
		    equal(server.client().rest(), b'-ERR max number of clients reached\r\n')
		    equal(Client(others[-1])('PING'), '+PONG')
		    others.pop(0).close()
		    eventually(lambda: b'\nconnected_clients:%d\r' % (most - 1) in client('INFO'))
		    equal(server.client()('PING'), '+PONG')
		    others.clear()
	END
}

@test "a process keeps 4,096 cursors of SCAN, and drops used ones first" {
	scenario <<-'END'
		client = Server().client()
		equal(client.pipeline([['SELECT', 2], ['MSET', 'a', 1, 'b', 1, 'c', 1]]), [OK, OK])
		oldest, used, kept = [reply[0] for reply in client.pipeline([['SCAN', 0, 'COUNT', 1]] * 4096)[:3]]
		equal(client('SCAN', used), [b'0', [b'b', b'c']])
		for dropped in used, oldest:
		    client('SCAN', 0, 'COUNT', 1)
		    starts(client('SCAN', dropped), '-ERR invalid cursor')
		equal(client('SCAN', kept), [b'0', [b'b', b'c']])
	END
}

@test "a client name has up to 255 bytes" {
	scenario <<-'END'
		client = Client()
		equal(client('CLIENT', 'SETNAME', 'n' * 255), OK)
		starts(client('CLIENT', 'SETNAME', 'm' * 256), '-ERR Client names cannot be longer')
		starts(client('HELLO', 2, 'SETNAME', 'm' * 256), '-ERR Client names cannot be longer')
		equal(client('CLIENT', 'GETNAME'), b'n' * 255)
	END
}
