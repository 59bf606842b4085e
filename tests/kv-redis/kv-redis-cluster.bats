#!/usr/bin/env bats
# kv-redis when nodes crash or their disk is full.  NODE names the tool that the nodes are.
# bats file_tags=tool:kv-redis,tool:raft-node,tool:paxos-node,tier:quick,each-protocol
# inputs: $NODE kv kv-redis netfault tests/kv-redis/rig tests/node/volumes.bash

load ../node/volumes.bash
load kv-redis.bash

setup_file() {
	start_cluster 3 --data '{id}'
}

teardown() {
	volumes_teardown
	print_logs
}

@test "pipelined commands of two processes run once and in order across leader crashes" {
	scenario <<-'END'
		relay = Relay()
		server = Server('-s', relay.address)
		clients = [server.client(), server.client(), Client(), Client()]
		counts = [[] for _ in clients]

		# The first crash loses a commit's reply, and the second precedes a commit.
		for batch, message in enumerate(['txn_ok', 'txn']):
		    leader = json.loads(kv('health', '--json'))['leader']
		    crashing = threading.Lock()
		    crashed = threading.Event()

		    def crash_once(body):
		        writes = body['type'] == message and (not body['txn'] or body['txn'][-1][0] == 'w')
		        if not writes or not crashing.acquire(blocking=False):
		            return 1
		        kv('net', 'crash', leader)
		        crashed.set()
		        return message == 'txn'

		    relay.on_request = relay.on_reply = crash_once
		    steps = range(600 * batch, 600 * batch + 600)
		    for n, client in enumerate(clients):
		        client.send(*(command for step in steps for command in (['GETSET', f'own{n}', step + 1], ['INCR', 'count'])))
		    for client, seen in zip(clients, counts):
		        replies = client.replies(2 * len(steps))
		        equal([int(value or 0) for value in replies[::2]], list(steps))
		        seen += replies[1::2]
		    assert crashed.wait(PATIENCE)
		    relay.heal()
		    kv('net', 'restart', leader)
		    kv('wait', 'caught-up')
		equal(counts, list(map(sorted, counts)))
		equal(sorted(sum(counts, [])), list(range(1, 4801)))
	END
}

@test "without a majority, TRYAGAIN means never, and UNKNOWN is settled before the next success" {
	scenario <<-'END'
		client = Server(timeout='500ms').client()
		insist(client, 'SET', 'first', 'old')
		leader = json.loads(kv('health', '--json'))['leader']
		followers = sorted({'n1', 'n2', 'n3'} - {leader})
		kv('net', 'crash', *followers)
		first = client('SET', 'first', 'new')
		assert is_failure(first), first
		for command in ['SET', 'second', 1], ['GET', 'first']:
		    starts(client(*command), '-TRYAGAIN')
		equal(client('PING'), '+PONG')
		kv('net', 'restart', *followers)
		settled = insist(client, 'MGET', 'first', 'second')
		assert settled == [b'old', None] or (settled == [b'new', None] and first.startswith('-UNKNOWN')), (first, settled)
		kv('wait', 'caught-up')
		equal(Client()('MGET', 'first', 'second'), settled)
	END
}

@test "a full disk gives MISCONF to the commands that store a value, while reads and deletions continue" {
	volumes_setup
	start_on 4m
	kv txn '["w","a",1]' '["w","b",2]' '["w","c",3]' '["w",["db",1,"e"],4]' '["w",["db",1,"f"],5]'
	kv-redis -t 60s <<<$'SELECT 1\nHSET h a 1 b 2'
	fill n1
	assert_refused put probe 1
	printf '%s\n' 'GET a' 'SET a 2' 'INCR a' 'DEL b' 'MULTI' 'DEL c' 'SET d 1' 'EXEC' 'MGET a b c d' FLUSHDB >commands
	run -4 kv-redis -t 60s <commands
	assert_equal "$(tr -d '\r' <<<"$output" | cut -d ' ' -f 1 | paste -sd ' ')" \
		"\$1 1 -MISCONF -MISCONF :1 +OK +QUEUED +QUEUED -MISCONF *4 \$1 1 \$-1 \$1 3 \$-1 +OK"
	# A script that stores a value is refused as a whole, as is an HDEL that leaves a field.  The others succeed.
	cat >commands <<-'END'
		SELECT 1
		EVAL "return redis.call('del', 'e')" 0
		EVAL "redis.call('del', 'f') redis.pcall('set', 'g', 1)" 0
		EVAL "return redis.call('exists', 'f', 'g')" 0
		HDEL h a
		DEL f
	END
	run -4 kv-redis -t 60s <commands
	assert_equal "$(tr -d '\r' <<<"$output" | cut -d ' ' -f 1 | paste -sd ' ')" '+OK :1 -MISCONF :1 -MISCONF :1'
	empty n1
	kv put a 5
	run -0 kv-redis -t 60s <<<'INCR a'
	assert_output $':6\r'
}

@test "a store that has filled its memory gives OOM, and accepts writes again after deletions" {
	scenario <<-'END'
		node = os.environ.get('NODE', 'raft-node')
		spawn('netfault', '-n', '1', '--listen', 'unix:small', '--', node, '--volatile', '--memory', '32M', stderr=open('small.log', 'w'))
		client, value = Server('-s', 'unix:small').client(), 'x' * 100000
		replies = (client('SET', n, value) for n in range(1000))
		starts(next(reply for reply in replies if reply != OK), '-OOM the command was not executed: out of memory: ')
		starts(client('EVAL', "redis.call('del', 0) redis.pcall('set', 'k', ARGV[1])", 0, value), '-OOM')
		starts(client.pipeline([['MULTI'], ['SET', 'k', value], ['EXEC']])[-1], '-OOM')
		equal([client('STRLEN', 0), client('FLUSHDB')], [len(value), OK])
		eventually(lambda: client('SET', 'k', value) == OK)
	END
}
