#!/usr/bin/env bats
# kv-redis: pub/sub, and INFO, whose requests no round waits for.
# bats file_tags=tool:kv-redis,tier:rest,sanitized-long
# inputs: kv kv-redis netfault raft-node tests/kv-redis/rig

load kv-redis.bash

setup_file() {
	start_cluster 1 --volatile
}

@test "a subscriber of an isolated process receives only the messages after its subscription" {
	scenario <<-'END'
		# The sanitizers need system calls that the isolation denies.
		server, publisher = Server(*([] if os.environ.get('SAN') else ['--isolate'])), Client()
		early, late = server.client(), server.client()
		equal(early('SUBSCRIBE', b'c\xff'), [b'subscribe', b'c\xff', 1])
		publisher('PUBLISH', b'c\xff', '007')
		equal(late('PSUBSCRIBE', 'c*'), [b'psubscribe', b'c*', 1])
		equal(server.client()('PUBLISH', b'c\xff', b'\0\xff'), 2)
		equal([message[2] for message in early.replies(2)], [b'007', b'\0\xff'])
		equal(late.reply(), [b'pmessage', b'c*', b'c\xff', b'\0\xff'])
		starts(late('GET', 'k'), "-ERR Can't execute 'get'")
		equal(late('PUNSUBSCRIBE'), [b'punsubscribe', b'c*', 0])
		equal(late('PING'), '+PONG')
	END
}

@test "only the empty pattern matches the empty channel, as in Redis" {
	scenario <<-'END'
		subscriber = Client()
		subscriber.pipeline([['PSUBSCRIBE', '*'], ['PSUBSCRIBE', '']])
		equal(Client()('PUBLISH', '', 'm'), 1)
		equal(subscriber.reply(), [b'pmessage', b'', b'', b'm'])
	END
}

@test "a discarded script or transaction publishes nothing" {
	scenario <<-'END'
		subscriber, client = Client(), Client()
		subscriber('SUBSCRIBE', 'c')
		starts(client('EVAL', "redis.call('publish', 'c', 1) redis.call('lpush', 'l', 1)", 0), '-ERR')
		equal(client.pipeline([['WATCH', 'k'], ['SET', 'k', 1], ['MULTI'], ['PUBLISH', 'c', 2], ['EXEC']])[-1], None)
		client('EVAL', "redis.call('publish', 'c', 3) redis.call('get', 'undeclared') redis.call('publish', 'c', 4)", 0)
		equal([message[2] for message in subscriber.replies(2)], [b'3', b'4'])
	END
}

@test "lost and duplicated events neither lose nor repeat a message" {
	scenario <<-'END'
		import random
		random.seed(1)
		relay, publisher = Relay(), Client()
		subscriber = Server('-s', relay.address).client()
		subscriber('SUBSCRIBE', 'c')
		relay.on_reply = lambda body: random.choice([0, 1, 1, 1, 1, 2]) if body['type'] in ('event', 'watch_ok') else 1
		sent = [b'%d' % (i // 2) for i in range(200)]
		for payload in sent:
		    publisher('PUBLISH', 'c', payload)
		equal([message[2] for message in subscriber.replies(200)], sent)
	END
}

@test "earlier messages precede the reply to UNSUBSCRIBE, and the end of standard output" {
	scenario <<-'END'
		import subprocess
		relay, lost = Relay(), set()

		def lose_first_copy(body):
		    is_first = body['type'] == 'event' and body['index'] not in lost
		    if is_first:
		        lost.add(body['index'])
		    return int(not is_first)

		relay.on_reply = lose_first_copy
		subscriber = Server('-s', relay.address).client()
		subscriber('SUBSCRIBE', 'c')
		Client()('PUBLISH', 'c', 'late')
		equal(subscriber('UNSUBSCRIBE'), [b'message', b'c', b'late'])
		equal(subscriber.reply(), [b'unsubscribe', b'c', 0])
		commands = b'HELLO 3\nSUBSCRIBE c\nPUBLISH c mine\n'
		assert b'mine' in subprocess.check_output(['kv-redis', '-t', '60s', '-s', relay.address], input=commands)
	END
}

@test "UNSUBSCRIBE also waits for a watch that has been silent, as after a failover" {
	scenario <<-'END'
		relay, requests = Relay(), []

		def block_watches_until_unsubscribe(body):
		    requests.append(body['type'])
		    is_unsubscribing = 'published' in requests and 'txn' in requests[requests.index('published'):]
		    return int(body['type'] != 'watch' or is_unsubscribing)

		relay.on_request = block_watches_until_unsubscribe
		subscriber = Server('-s', relay.address).client()
		subscriber('SUBSCRIBE', 'c')
		eventually(lambda: requests.count('watch') > 6)
		Client()('PUBLISH', 'c', 'late')
		requests.append('published')
		equal(subscriber('UNSUBSCRIBE'), [b'message', b'c', b'late'])
	END
}

@test "a subscriber is disconnected if it does not read, or if the nodes have dropped its messages" {
	scenario <<-'END'
		relay, server = Relay(), Server()
		remote = Server('-s', relay.address)
		fast, slow, cut_off, publisher = server.client(), server.client(), remote.client(), server.client()
		relay.on_request = lambda body: int(body['type'] != 'watch')
		for subscriber in fast, slow, cut_off:
		    subscriber('SUBSCRIBE', 'c')
		for _ in range(70):
		    publisher('PUBLISH', 'c', b'x' * MIB)
		    equal(len(fast.reply()[2]), MIB)
		assert len(slow.rest()) < 32 * MIB
		assert 'it has not read 32 MiB' in server.log()
		relay.heal()
		equal(cut_off.rest(), b'')
		assert 'it may have missed a message' in remote.log()
	END
}

@test "INFO shows whether the cluster is reachable, also while a command waits" {
	scenario <<-'END'
		relay = Relay()
		server = Server('-s', relay.address)
		monitor, blocked = server.client(), server.client()
		eventually(lambda: b'cluster_reachable:1' in monitor('INFO'))
		relay.on_request = lambda body: 0
		eventually(lambda: b'cluster_reachable:0' in monitor('INFO'))
		blocked.send(['GET', 'missing'])
		assert b'aof_last_write_status:err' in monitor('INFO', 'persistence')
		relay.heal()
		equal(blocked.reply(), None)
		eventually(lambda: b'aof_last_write_status:ok' in monitor('INFO'))
	END
}

@test "a subscription waits through an outage, also behind a failed command, while other commands get TRYAGAIN" {
	scenario <<-'END'
		relay = Relay()
		server = Server('-s', relay.address, timeout='200ms')
		first, second, other = server.client(), server.client(), server.client()
		equal(first('SUBSCRIBE', 'old'), [b'subscribe', b'old', 1])
		relay.on_request = lambda body: 0
		first.send(['SUBSCRIBE', 'c'], ['PING'])
		second.send(['GET', 'k'], ['PSUBSCRIBE', 'c*'])
		starts(second.reply(), '-TRYAGAIN')
		for _ in range(5):
		    starts(other('GET', 'k'), '-TRYAGAIN')
		Client()('PUBLISH', 'old', 'during')
		relay.heal()
		equal(sorted(first.replies(3)), [[b'message', b'old', b'during'], [b'pong', b''], [b'subscribe', b'c', 2]])
		equal(second.reply(), [b'psubscribe', b'c*', 1])
		Client()('PUBLISH', 'c', 'after')
		equal([first.reply()[-1], second.reply()[-1]], [b'after', b'after'])
	END
}

@test "a subscription waits while netfault knows no node" {
	scenario <<-'END'
		relay = Relay()
		relay.rewrite = lambda line: line.replace(b'"dest":"*"', b'"dest":"none"').replace(b'"dest":"n1"', b'"dest":"none"')
		subscriber = Server('-s', relay.address, timeout='200ms').client()
		subscriber.send(['SUBSCRIBE', 'c'])
		eventually(lambda: len(relay.requests) > 8)
		relay.rewrite = lambda line: line
		equal(subscriber.reply(), [b'subscribe', b'c', 1])
	END
}

@test "a waiting subscription ends with its client's input, or with the process" {
	scenario <<-'END'
		relay = Relay()
		relay.on_request = lambda body: 0
		server = Server('-s', relay.address, timeout='200ms')
		leaving, staying = server.client(), server.client()
		for subscriber in leaving, staying:
		    subscriber.send(['SUBSCRIBE', 'c'])
		eventually(lambda: 'no reply from the cluster' in server.log())
		leaving.socket.shutdown(socket.SHUT_WR)
		assert leaving.rest().startswith(b'-TRYAGAIN')
		server.process.terminate()
		equal(staying.rest(), b'')
		equal(run_stdio(b'SUBSCRIBE c\n', '-s', relay.address, '-t', '200ms').returncode, 4)
	END
}

@test "RESET ends the subscriptions, the transaction and the watches, and restores the connection's defaults" {
	scenario <<-'END'
		client, other = Client(), Client()
		other('SET', 'home', 0)
		for protocol, subscribes in (2, False), (3, False), (2, True), (3, True):
		    client.pipeline([['HELLO', protocol, 'SETNAME', 'app'], ['SELECT', 1], ['WATCH', 'home']])
		    if subscribes:
		        client.pipeline([['SUBSCRIBE', 'r'], ['PSUBSCRIBE', 'r*']])
		    client.pipeline([['MULTI'], ['SET', 'queued', 1]])
		    other.pipeline([['SELECT', 1], ['SET', 'home', 1]])
		    equal(client('RESET'), '+RESET')
		    equal(other('PUBLISH', 'r', 'm'), 0)
		    assert re.search(b' name= .* db=0 .* resp=2', client('CLIENT', 'INFO'))
		    equal(client.pipeline([['MULTI'], ['GET', 'home'], ['EXEC']]), ['+OK', '+QUEUED', [b'0']])
		equal(other('EXISTS', 'queued'), 0)
		starts(client('RESET', 'all'), '-ERR wrong number of arguments')
		starts(client('EVAL', "return redis.call('reset')", 0), '-ERR This Redis command is not allowed')
		equal(client('COMMAND', 'INFO', 'reset')[0][:2], [b'reset', 1])
	END
}
