#!/usr/bin/env bats
# kv-redis: an error that Redis would not raise discards the whole script or transaction.
# bats file_tags=tool:kv-redis,tier:rest
# inputs: kv kv-redis netfault raft-node tests/kv-redis/rig

load kv-redis.bash

setup_file() {
	start_cluster 1 --volatile
}

@test "a script that needs what only Redis has writes nothing, also under pcall" {
	scenario <<-'END'
		client = Client()
		client('SET', 'k', 'job')
		for step in ["redis.pcall('rpush', 'q', 1)", "redis.pcall('setbit', 'b', 1, 1)", "redis.pcall('keys', '*')",
		             "redis.pcall('set', 'b', 1, 'ex', 4000000000)", "redis.pcall('get', ('k'):rep(70000))",
		             "redis.pcall('sadd', 's', ('a'):rep(3e6), ('b'):rep(3e6))", "redis.pcall('command', 'help')",
		             "redis.pcall('client', 'help')", "redis.pcall('acl', 'help')", "redis.pcall('command', 'getkeys', 'fcall', 'f', 1, 'k')",
		             "cjson.encode(1)", "bit.band(1, 1)", "redis.set_repl(redis.REPL_ALL)", "('a'):gfind('a')"]:
		    reply = client('EVAL', f"redis.call('getdel', 'k') pcall(function() {step} end)", 0)
		    starts(reply, '-ERR the script was stopped, and wrote nothing')
		    equal(client('GET', 'k'), b'job')
	END
}

@test "an error that Redis raises too keeps the earlier writes, and a script may test for a function" {
	converse --twice <<-'END'
		EVAL "redis.call('incr', 'n') redis.call('nosuch')" 0         -> -ERR Unknown Redis command...
		EVAL "redis.call('incr', 'n') redis.call('subscribe', 'c')" 0 -> -ERR This Redis command is not allowed...
		EVAL "redis.call('incr', 'n') return nosuch" 0                -> -ERR ...nonexistent global...
		MULTI ; INCR n ; EXPIRE n 9223372036854775807 ; EXEC          -> +OK +QUEUED +QUEUED *2 :4 -ERR invalid expire time...
		EVAL "return redis.set_repl and 1 or 0" 0                     -> :0
		EVAL "return redis.call('hscan', 'h', -1)" 0                  -> *2 $1 0 *0
		EVAL "return redis.call('info', 'faultline')" 0               -> ...cluster_reachable:1...
	END
}

@test "a refused EXEC does not affect its neighbours, and 2^31-1 seconds are accepted" {
	converse --twice <<-'END'
		INCR n ; MULTI ; INCR n ; EXPIRE n 4000000000 ; EXEC -> :1 +OK +QUEUED +QUEUED -EXECABORT ...100 years from now
		MULTI ; INCR n ; EXPIRE n 2147483647 ; TTL n ; EXEC  -> +OK +QUEUED +QUEUED +QUEUED *3 :2 :1 :2147483647
		LPUSH q 1                                            -> -ERR unknown command 'LPUSH'...job queues are not supported)
	END
}

@test "commands that need no value fetch none" {
	scenario <<-'END'
		relay, sizes = Relay(), []
		client, keys = Server('-s', relay.address).client(), [f'big{i}' for i in range(12)]
		big = b'x' * 100000
		client.pipeline([['SET', key, big] for key in keys] + [['HSET', 'h', 'f', big], ['SADD', 's', big]])
		relay.rewrite = lambda line: sizes.append(len(line)) or line
		equal([client('TYPE', key) for key in ('big0', 'h', 's')], ['+string', '+hash', '+set'])
		equal(client.scan('TYPE', 'set'), [b's'])
		equal([client('EXISTS', *keys), client('EXPIRE', 'h', 900), client('SETNX', 's', 1), client('DEL', 'h')], [12, 1, 0, 1])
		equal(client('EVAL', "return redis.call('unlink', unpack(KEYS))", 11, *keys[1:]), 11)
		assert max(sizes) < len(big), sizes
		script = "return redis.call('expire', 'big0', 900) == 1 and redis.call('get', 'big0')"
		equal(client('EVAL', script, 0), big)
		equal(client.pipeline([['SET', 'dots', '...']]) + client.pipeline([['EXISTS', 'dots'], ['GET', 'dots']]), [OK, 1, b'...'])
	END
}
