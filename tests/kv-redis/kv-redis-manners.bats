#!/usr/bin/env bats
# kv-redis as a process: standard input and output, listeners, exit statuses and signals.
# bats file_tags=tool:kv-redis,tier:quick,sanitized-long
# inputs: kv kv-redis netfault raft-node tests/kv-redis/rig
# shellcheck disable=SC2154 # run sets stderr

load kv-redis.bash

setup_file() {
	start_cluster 1 --volatile
}

@test "stdin may be a file, a pipe, a socket or /dev/null, and each reply precedes the next read" {
	printf 'SET k 1\nINCR k\r\n\nnosuch\n \n' >commands
	kv-redis -t 60s <commands >replies
	printf "+OK\r\n:2\r\n-ERR unknown command 'nosuch', with args beginning with: \r\n" | cmp - replies
	run -0 kv-redis </dev/null
	assert_output ''
	scenario <<-'END'
		process = spawn('kv-redis', '-t', '60s', stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
		process.stdin.write(b'INCR k\n')
		equal(process.stdout.readline(), b':3\r\n')
		process.stdin.write(b'QUIT\nINCR k\n"')
		equal([process.wait(PATIENCE), process.stdout.read()], [0, b'+OK\r\n'])

		near, far = socket.socketpair()
		process = spawn('kv-redis', '-t', '60s', stdin=far, stdout=far)
		client = Client(near)
		equal(client('INCR', 'k'), 4)
		client.send(['INCR', 'k'], ['MULTI'], ['INCR', 'k'])
		near.shutdown(socket.SHUT_WR)
		equal([client.replies(3), process.wait(PATIENCE), kv('get', 'k')], [[5, OK, QUEUED], 0, '5'])
	END
}

@test "invalid or incomplete input is exit 3, after the replies to the commands before it" {
	scenario <<-'END'
		for rest, cause in [
		    (b'ECHO "a\nPING\n', 'protocol error: unbalanced quotes'), (b'*1\r\n*1\r\n', "protocol error: expected '$'"),
		    (b'*2\r\n$4\r\nECHO\r\n', 'the input ends'), (b'DEL long-na', 'the input ends'), (b'POST / HTTP/1.1\r\n', 'HTTP'),
		]:
		    result = run_stdio(b'SET k 1\n' + rest)
		    equal([result.returncode, result.stdout[:5], b'PONG' in result.stdout], [3, b'+OK\r\n', False])
		    starts(result.stderr.decode(), 'kv-redis: <stdin>: command 2')
		    assert cause in result.stderr.decode(), result.stderr
	END
}

@test "an unreachable cluster is exit 4 only if a command needs it" {
	run -0 kv-redis -s unix:nowhere <<<PING
	assert_output $'+PONG\r'
	run -4 --separate-stderr kv-redis -s unix:nowhere -t 50ms <<<$'SET k 1\nPING'
	assert_output --regexp $'^-TRYAGAIN [^\n]*\n\\+PONG\r$'
	assert_regex "$stderr" '^kv-redis: unix:nowhere: .*No such file or directory'
}

@test "a full or closed stdout is exit 4, and a pipe without a reader is SIGPIPE" {
	run -4 bash -c 'kv-redis <<<PING >/dev/full'
	assert_output "kv-redis: cannot write 'stdout': No space left on device"
	run -4 bash -c 'kv-redis <<<PING >&-'
	assert_output --regexp "^kv-redis: cannot .* 'stdout': "
	run -4 bash -c 'kv-redis <&-'
	assert_output --regexp "^kv-redis: cannot .* 'stdin': "
	scenario <<-'END'
		reader, writer = os.pipe()
		os.close(reader)
		result = subprocess.run('kv-redis', input=b'PING\n', stdout=writer, stderr=subprocess.PIPE)
		equal([result.returncode, result.stderr], [-signal.SIGPIPE, b''])
	END
}

@test "wrong usage is exit 2, and leaves the sockets of others alone" {
	local arguments
	for arguments in 'GET k' '-s -' '-t 0' '--listen unix:' '--listen unix:new --listen unix:../redis'; do
		# shellcheck disable=SC2086 # words
		run -2 --separate-stderr timeout 60 kv-redis $arguments </dev/null
		assert_output ''
		assert_regex "$stderr" '^kv-redis: '
	done
	[ ! -e new ]
	listening ../redis
	run -2 env -u FAULTLINE_SERVER kv-redis </dev/null
	assert_output --partial FAULTLINE_SERVER
}

@test "one process serves several listeners, logs a chosen port, and replies to a half-closed connection" {
	scenario <<-'END'
		server = Server('--listen', 'tcp:127.0.0.1:0')
		for count, client in enumerate([server.client(), Client(server.tcp_address())]):
		    client.send(*[['INCR', 'half']] * 1500)
		    client.socket.shutdown(socket.SHUT_WR)
		    equal([client.replies(1500)[-1], client.rest()], [1500 * (count + 1), b''])
		equal(len(server.log().splitlines()), 1)
	END
}

@test "the commands of a client that has gone still run, and harm no other client" {
	scenario <<-'END'
		relay = Relay()
		server = Server('-s', relay.address)
		await_request, release = relay.hold(is_commit)
		gone = server.client()
		gone.send(['WATCH', 'gone'], ['INCR', 'gone'], ['KEYS', '*'], ['INCR', 'gone'], ['MULTI'], ['INCR', 'gone'])
		await_request()
		gone.close()
		client = server.client()
		equal(client('PING'), '+PONG')
		release()
		eventually(lambda: b'\nconnected_clients:1\r' in client('INFO'))
		equal(client('INCR', 'gone'), 3)
	END
}

@test "-s - reaches the cluster through stdin and stdout, and their end is exit 4" {
	scenario <<-'END'
		link = connect_to_cluster()
		process = spawn('kv-redis', '-t', '60s', '-s', '-', '--listen', 'unix:socket', stdin=link, stdout=link)
		eventually(lambda: accepts('socket'))
		client = Client('socket')
		equal(client('INCR', 'given'), 1)
		link.shutdown(socket.SHUT_RDWR)
		client.offer(encode('INCR', 'given'))
		equal([process.wait(PATIENCE), os.path.exists('socket')], [4, False])
	END
}

@test "a file that has replaced the socket stays when the server exits" {
	kv-redis --listen unix:replaced </dev/null 3>&- &
	eventually test -S replaced
	echo mine >file
	eventually sh -c 'printf "PING\r\n" | socat - unix-connect:replaced | grep -q PONG'
	mv file replaced
	kill $!
	wait $! || true
	assert_equal "$(cat replaced)" mine
}

@test "SIGTERM and SIGINT finish the round, remove the socket, and kill the process" {
	scenario <<-'END'
		for count, number in enumerate([signal.SIGTERM, signal.SIGINT], 1):
		    relay = Relay(number.name)
		    idle, busy = [Server('-s', relay.address, prefix=['env', '--default-signal=INT']) for _ in range(2)]
		    await_request, release = relay.hold(is_commit)
		    client = busy.client()
		    client.send(['INCR', 'signalled'])
		    await_request()
		    for server in idle, busy:
		        server.process.send_signal(number)
		    equal(busy.client()('PING'), '+PONG')
		    release()
		    equal([client.reply(), client.rest()], [count, b''])
		    for server in idle, busy:
		        equal([server.process.wait(PATIENCE), os.path.exists(server.path)], [-number, False])
	END
}

@test "SIGTERM kills an isolated process too" {
	[ -z "${SAN:-}" ] || skip "the sanitizers need system calls that the isolation denies"
	kv-redis --check-isolation || skip "this system does not support --isolate"
	scenario <<-'END'
		server = Server('--isolate')
		equal(server.client()('PING'), '+PONG')
		server.process.terminate()
		equal(server.process.wait(PATIENCE), -signal.SIGTERM)
	END
}

@test "a new process takes over the socket of one that was killed" {
	scenario <<-'END'
		old = Server()
		old.process.kill()
		old.process.wait()
		equal(Server('--listen', f'unix:{old.path}').client()('PING'), '+PONG')
		equal(Client(old.path)('PING'), '+PONG')
	END
}

@test "a TCP address that is not loopback gets a warning" {
	unshare -rn true || skip 'no network namespace can be created here'
	scenario <<-'END'
		server = Server('--listen', 'tcp:0.0.0.0:6379', prefix=['unshare', '-rn'])
		equal(server.client()('PING'), '+PONG')
		starts(server.log(), "kv-redis: at 'tcp:0.0.0.0:6379' whoever reaches it ")
	END
}

@test "HTTP runs no command, whatever its method and body" {
	scenario <<-'END'
		server = Server('--listen', 'tcp:127.0.0.1:0')
		body = b'\r\nSET http 1\r\n' + encode('SET', 'http', 2)
		methods = b'GET POST PUT DELETE OPTIONS HEAD PATCH CONNECT SET get'.split()
		heads = [b'%b /http HTTP/1.1\r\nSET http 3\r\nHost: localhost\r\n' % method for method in methods]
		heads += [b'\r\nGET /"a HTTP/1.0\r\n', b'PRI * HTTP/2.0\r\n', b'PUT /a b HTTP/1.1\n', b'post /\r\n', b'HOST:localhost\r\n']
		for head in heads:
		    client = Client(server.tcp_address())
		    client.write(head + body)
		    equal((head, client.rest()), (head, b''))
		for head in b'PING\r\nHost: localhost\r\n', b'PUT /%b HTTP/1.1\r\n' % (b'a' * 70000):
		    client = Client(server.tcp_address())
		    client.write(head + body)
		    equal(client.rest().count(b'\n'), 1)
		client = server.client()
		equal(client.pipeline([['EXISTS', 'http', '/http'], ['ECHO', 'POST / HTTP/1.1']]), [0, b'POST / HTTP/1.1'])
		equal(server.log().count('HTTP'), 1)
	END
}

@test "a byte order mark before the first inline command is skipped" {
	printf '\xef\xbb\xbfPING\n' >commands
	run --separate-stderr kv-redis <commands
	assert_success
	assert_output $'+PONG\r'
}

@test "SIGTERM lets a client read a long reply, and finishes a FLUSHDB" {
	scenario <<-'END'
		client = Client()
		equal([client('SELECT', 7), client('MSET', 'long', b'x' * MIB, *range(200))], [OK, OK])
		for command, expected in (['GETDEL', 'long'], b'x' * MIB), (['FLUSHDB'], OK):
		    relay = Relay(command[0])
		    server = Server('-s', relay.address)
		    await_request, release = relay.hold(is_commit)
		    busy = server.client()
		    busy.send(['SELECT', 7], command)
		    await_request()
		    server.process.terminate()
		    busy.send(['SET', 'too late', 1])
		    release()
		    eventually(lambda: not os.path.exists(server.path))
		    equal([busy.replies(2), busy.rest()], [[OK, expected], b''])
		    busy.close()
		    equal(server.process.wait(PATIENCE), -signal.SIGTERM)
		equal(client('DBSIZE'), 0)
	END
}

@test "input that ends inside MULTI gets a warning" {
	scenario <<-'END'
		result = run_stdio(b'MULTI\nSET unfinished 1\n')
		equal([result.returncode, Client()('GET', 'unfinished')], [0, None])
		assert b'the input ends before EXEC' in result.stderr, result.stderr
	END
}

@test "after SIGTERM, a further command does not reset a TCP connection that has a reply in transit" {
	scenario <<-'END'
		server = Server('--listen', 'tcp:127.0.0.1:0')
		client, idle = Client(server.tcp_address()), server.client()
		equal([client('SET', 'in transit', b'x' * MIB), idle('PING')], [OK, '+PONG'])
		client.send(['GETDEL', 'in transit'])
		client.input.peek(1)
		server.process.terminate()
		equal(idle.rest(), b'')
		client.offer(b'PING\n')
		equal([client.reply(), server.process.wait(PATIENCE)], [b'x' * MIB, -signal.SIGTERM])
	END
}

@test "a FLUSHDB that has started does not pause when its client resumes reading" {
	scenario <<-'END'
		relay = Relay()
		server = Server('-s', relay.address)
		client, busy = Client(), server.client()
		equal([client('SELECT', 8), client('MSET', *range(200))], [OK, OK])
		await_request, release = relay.hold(is_commit)
		busy.send(['SELECT', 8], ['ECHO', b'x' * 3 * MIB], ['FLUSHDB'])
		await_request()
		busy.input.read(MIB)
		server.process.terminate()
		release()
		eventually(lambda: client('DBSIZE') == 0)
	END
}
