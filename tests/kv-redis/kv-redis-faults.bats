#!/usr/bin/env bats
# kv-redis behind a relay that loses, repeats and delays chosen messages.
# With a short -t, a busy machine can fail any command.  So such a test repeats a command until it gets the wanted error.
# bats file_tags=tool:kv-redis,tier:rest,sanitized-long
# inputs: hashring kv kv-redis netfault raft-node tests/kv-redis/rig

load kv-redis.bash

setup_file() {
	start_cluster 1 --volatile
}

@test "commands run once and in order when replies are lost, messages are repeated, or the connection breaks" {
	scenario <<-'END'
		relay = Relay()
		client = Server('-s', relay.address).client()

		def on_reply(body):
		    fault = faults.pop() if body['type'] == 'txn_ok' and faults else None
		    if fault == 'break':
		        raise ConnectionError
		    return 0 if fault else copies

		relay.on_request, relay.on_reply = lambda body: copies, on_reply
		for n, (copies, faults) in enumerate([(1, ['lose']), (1, ['break']), (2, []), (2, ['break', 'lose'])]):
		    equal(client.pipeline([['INCR', 'once'], ['GET', 'once'], ['INCR', 'once']]), [2 * n + 1, b'%d' % (2 * n + 1), 2 * n + 2])
		equal(kv('get', 'once'), '8')
	END
}

@test "a commit succeeds once even if its lost reply was too long for the nodes to keep" {
	scenario <<-'END'
		relay = Relay()
		relay.rewrite = lambda line: line.replace(b',"brief":true', b'')
		client = Server('-s', relay.address).client()
		relay.on_request = lambda body: 1 + is_commit(body)
		relay.on_reply = lambda body: body['type'] != 'txn_ok'
		equal(client('APPEND', 'long', b'x' * 1100 * KIB), 1100 * KIB)
		relay.heal()
		equal([client('APPEND', 'long', 'x'), client('DEL', 'long')], [1100 * KIB + 1, 1])
	END
}

@test "a commit without a reply gets UNKNOWN, and a late copy cannot overtake the next command" {
	scenario <<-'END'
		relay = Relay()
		client = Server('-s', relay.address, timeout='200ms').client()

		def deliver_commits():
		    return 'txn_ok' in [request(body)['type'] for body in relay.requests.copy() if is_commit(body)]

		for key in 'early', 'late':
		    relay.requests.clear()
		    relay.on_request = lambda body: not is_commit(body)
		    eventually(lambda: client('SET', key, 'old').startswith('-UNKNOWN'))
		    relay.on_request = lambda body: 0
		    starts(client('SET', 'refused', 1), '-TRYAGAIN')
		    settled = b'old' if key == 'early' and deliver_commits() else None
		    relay.on_request = lambda body: not is_commit(body)
		    equal(insist(client, 'GET', key), settled)
		    deliver_commits()
		    equal(Client()('MGET', key, 'refused'), [settled, None])
	END
}

@test "after TRYAGAIN, the key commands that were already sent get TRYAGAIN too, and none takes effect" {
	scenario <<-'END'
		relay = Relay()
		client = Server('-s', relay.address, timeout='200ms').client()
		relay.on_request = lambda body: 0
		replies = client.pipeline([['INCR', 'never'], ['PING'], ['WATCH', 'k'], ['MULTI'], ['SET', 'never', 1], ['EXEC'], ['FLUSHDB'],
		                           ['SET', 'never', 2]])
		equal([reply.split()[0] for reply in replies], ['-TRYAGAIN', '+PONG', '-TRYAGAIN', OK, QUEUED] + ['-TRYAGAIN'] * 3)
		equal(list(filter(is_commit, relay.requests)), [])
		relay.heal()
		equal(insist(client, 'GET', 'never'), None)
	END
}

@test "an EXEC does not run after its WATCH has failed" {
	scenario <<-'END'
		relay = Relay()
		server = Server('-s', relay.address, timeout='200ms')
		client, other = server.client(), server.client()
		relay.on_request = lambda body: 0
		starts(client('WATCH', 'k'), '-TRYAGAIN')
		relay.heal()
		insist(other, 'GET', 'k')
		equal(client.pipeline([['MULTI'], ['SET', 'unguarded', 1], ['EXEC']]), [OK, QUEUED, None])
	END
}

@test "commands without keys work while another connection waits for the cluster" {
	scenario <<-'END'
		relay = Relay()
		server = Server('-s', relay.address, timeout='1h')
		await_request, release = relay.hold(is_commit)
		waiting = server.client()
		waiting.send(['PING'], ['SET', 'k', 1], ['PING'])
		await_request()
		equal(waiting.reply(), '+PONG')
		replies = server.client().pipeline([['HELLO', 3], ['INFO'], ['SELECT', 1], ['MULTI'], ['GET', 'k'], ['DISCARD'], ['PING']])
		equal(replies[2:], [OK, OK, QUEUED, OK, '+PONG'])
		release()
		equal(waiting.replies(2), [OK, '+PONG'])
	END
}

@test "a cluster may start after kv-redis, at any of its addresses" {
	scenario <<-'END'
		client = Server('-s', 'unix:never,unix:late', timeout='200ms').client()
		starts(client('SET', 'too early', 1), '-TRYAGAIN')
		equal(client('PING'), '+PONG')
		Relay('late')
		equal([insist(client, 'SET', 'in time', 1), insist(client, 'MGET', 'too early', 'in time')], [OK, [None, b'1']])
	END
}

@test "of two processes on one counter, the one behind a slow link does not starve" {
	scenario <<-'END'
		import select
		relay = Relay()
		far, near = Server('-s', relay.address).client(), Client()
		relay.on_request = lambda body: time.sleep(0.01) or 1
		far_counts, near_counts = [], []
		for _ in range(5):
		    far.send(['INCR', 'shared'])
		    while True:
		        near_counts.append(near('INCR', 'shared'))
		        if select.select([far.socket], [], [], 0.002)[0]:
		            break
		    far_counts.append(far.reply())
		equal(set(far_counts + near_counts), set(range(1, len(far_counts + near_counts) + 1)))
	END
}

@test "a command that keeps losing to a native client gets TRYAGAIN, and has no effect" {
	scenario <<-'END'
		relay = Relay()
		client = Server('-s', relay.address).client()

		def on_request(body):
		    if is_commit(body) and '"hot"' in json.dumps(body):
		        request({'type': 'txn', 'txn': [['add', 'hot', 1]]})
		    return 1

		relay.on_request = on_request
		before, loser = client.pipeline([['INCR', 'cold'], ['INCRBY', 'hot', 1000000]])
		equal(before, 1)
		starts(loser, '-TRYAGAIN')
		assert 32 <= int(client('GET', 'hot')) < 1000000
	END
}

@test "MGET does not report a key as missing that changes from null to a value" {
	scenario <<-'END'
		relay = Relay()
		client = Server('-s', relay.address).client()
		kv('put', 'nullable', 'null')
		relay.on_reply = lambda body: body['type'] != 'txn_ok' or bool(request({'type': 'write', 'key': 'nullable', 'value': 5}))
		reply = client('MGET', 'nullable', 'no')
		assert reply in ([b'null', None], [b'5', None]), reply
	END
}

@test "a ring is refused with exit 2 before any command runs, even if it replies or starts late" {
	scenario <<-'END'
		subprocess.run('hashring -a slots --state ring --update -n shop --capacity 1'.split(), check=True)
		spawn('netfault', '-n', 'ring=hashring --state ring --requests', '--group', 'shop=unix:../net', '--listen', 'unix:front')
		kv('-s', 'unix:front', 'put', 'through-ring', '0')
		os.environ['FAULTLINE_SERVER'] = 'unix:front'
		relay = Relay()
		for delay in 0, 1:
		    relay.on_reply = lambda body: time.sleep(delay * (body['type'] == 'error')) or 1
		    result = run_stdio(b'INCR through-ring\n', '-s', relay.address)
		    equal([result.returncode, result.stdout, kv('get', 'through-ring')], [2, b'', '0'])
		    assert b'is a ring' in result.stderr, result.stderr

		server = Server('-s', 'unix:late', timeout='200ms')
		client = server.client()
		starts(client('INCR', 'through-ring'), '-TRYAGAIN')
		Relay('late')
		eventually(lambda: client.offer(b'INCR through-ring\n') or server.process.poll())
		equal([server.process.wait(), kv('get', 'through-ring')], [2, '0'])
	END
}

@test "during an outage, each try lasts half the timeout, however many clients retry WATCH" {
	scenario <<-'END'
		relay = Relay()
		server = Server('-s', relay.address, timeout='500ms')
		insist(server.client(), 'GET', 'k')
		relay.on_request = lambda body: 0
		replies, start = [], time.monotonic()
		relay.requests.clear()

		def retry(client):
		    while OK not in replies:
		        replies.append(client('WATCH', 'k'))

		threads = [threading.Thread(target=retry, args=[server.client()], daemon=True) for _ in range(50)]
		for thread in threads:
		    thread.start()
		    time.sleep(0.01)
		eventually(lambda: len(replies) >= 50)
		tries = eventually(lambda: sum(body.get('key') == ['redis', 'fence'] for body in relay.requests))
		assert tries <= 3 + (time.monotonic() - start) / 0.25, tries
		relay.heal()
		eventually(lambda: OK in replies and not any(thread.is_alive() for thread in threads))
	END
}

@test "WATCH pipelines its reads, and guards each key although replies are lost or repeated" {
	scenario <<-'END'
		relay = Relay()
		client = Server('-s', relay.address).client()
		keys = [f'piped{n}' for n in range(39)] + ['long' * 5 * KIB]
		equal(client('MSET', *[word for key in keys[::2] for word in (key, key)]), OK)

		def on_reply(body):
		    if body.get('value') == keys[0]:
		        eventually(lambda: any(sent.get('key') == keys[9] for sent in relay.requests))
		    if body.get('value') in to_lose:
		        to_lose.clear()
		        return 0
		    return 2

		to_lose, relay.on_reply = [keys[4]], on_reply
		for changed in keys[4], keys[0], keys[1], keys[39], 'unwatched':
		    equal(client('WATCH', *keys), OK)
		    request({'type': 'write', 'key': changed, 'value': changed})
		    equal(client.pipeline([['MULTI'], ['EXEC']]), [OK, None if changed in keys else []])
	END
}

@test "a write does not wait for the listings of all other connections" {
	scenario <<-'END'
		relay = Relay()
		server = Server('-s', relay.address)
		writer, *scanners = [server.client() for _ in range(21)]
		await_commit, release = relay.hold(is_commit)
		start = time.monotonic()
		writer.send(['SET', 'k', 1])
		await_commit()
		for scanner in scanners:
		    scanner.send(['PING'], ['SCAN', 0])
		    equal(scanner.reply(), '+PONG')
		await_list, release_list = relay.hold(lambda body: body['type'] == 'list')
		release()
		await_list()
		writer.send(['PING'], ['SET', 'k', 2])
		equal(writer.replies(2), [OK, '+PONG'])
		# The first page takes longer than the round before it, and so uses up the time for listings.
		time.sleep(time.monotonic() - start)
		relay.requests.clear()
		relay.on_request = lambda body: time.sleep(0.01) or 1
		release_list()
		equal(writer.reply(), OK)
		kinds = [body['type'] for body in relay.requests]
		assert kinds[:kinds.index('txn')].count('list') < 10, kinds
	END
}

@test "WATCH guards keys whose values are too large for one batch" {
	scenario <<-'END'
		client = Client()
		keys = [f'large{n}' for n in range(6)]
		equal(client.pipeline([['SET', key, b'x' * MIB] for key in keys]), [OK] * len(keys))
		equal(client.pipeline([['WATCH', *keys], ['MULTI'], ['EXEC'], ['WATCH', *keys]]), [OK, OK, [], OK])
		kv('delete', keys[-1])
		equal(client.pipeline([['MULTI'], ['EXEC']]), [OK, None])
	END
}

@test "a script runs once although its commit is repeated, and gets UNKNOWN if the commit has no reply" {
	scenario <<-'END'
		relay, script = Relay(), ['EVAL', "return redis.call('incr', KEYS[1])", 1, 'script']
		relay.on_request = lambda body: 2
		equal(Server('-s', relay.address).client().pipeline([script] * 2), [1, 2])
		client = Server('-s', relay.address, timeout='200ms').client()
		relay.on_request = lambda body: not is_commit(body)
		eventually(lambda: client(*script).startswith('-UNKNOWN'))
		relay.heal()
		equal(insist(client, 'GET', 'script'), b'2')
	END
}

@test "after a stale fetch, a round that changes nothing verifies its keys, and a round that only reads is never stale" {
	scenario <<-'END'
		relay = Relay()
		client = Server('-s', relay.address).client()

		def last_requests(command):
		    """The command follows a full round immediately."""
		    relay.requests.clear()
		    client.pipeline([['INCR', 'busy']] * 1000 + [command])
		    return [body for body in relay.requests if body['type'] in ('txn', 'read')][-2:]

		fetch, check = eventually(lambda: (last := last_requests(['SETNX', 'busy', 1]))[0].get('stale') and last)
		equal([fetch['txn'], check['txn'][0][:2], 'stale' in check], [[['get', 'busy']], ['unchanged', 'busy'], False])
		commit, read = last_requests(['GET', 'busy'])
		equal([is_commit(commit), read['type'], 'stale' in read], [True, 'read', False])
	END
}

@test "a script or reply fails by a limit only after a linearizable fetch" {
	scenario <<-'END'
		relay = Relay()
		client = Server('-s', relay.address).client()
		equal(client('SET', 'big', 'x' * MIB), OK)

		def fetches_if_first_is_stale(commands):
		    relay.requests.clear()
		    starts(client.pipeline([['INCR', 'busy']] * 1000 + commands)[-1], '-ERR')
		    # kv-redis repeats a request whose reply is slow.
		    fetches = {str(dict(body, msg_id=0)): 'stale' in body for body in relay.requests if "'big'" in str(body)}
		    stale = list(fetches.values())
		    return stale[0] and stale

		script = [['EVAL', "local s = redis.call('get', KEYS[1]) while true do s = s .. s end", 1, 'big']]
		for commands in script, [['MULTI'], ['DEL', 'no'], ['MGET'] + ['big'] * 65, ['EXEC']]:
		    equal(eventually(lambda: fetches_if_first_is_stale(commands)), [True, False])
	END
}
