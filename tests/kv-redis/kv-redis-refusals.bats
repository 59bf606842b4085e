#!/usr/bin/env bats
# kv-redis: an error that Redis would not raise discards the whole script or transaction, unless a script catches it
# before its first write.
# bats file_tags=tool:kv-redis,tier:rest,sanitized-only
# inputs: kv kv-redis netfault raft-node tests/kv-redis/rig

load kv-redis.bash

setup_file() {
	start_cluster 1 --volatile
}

# with_refusals <PYTHON: a scenario in which REFUSALS has Lua statements that are refused, with a part of each error's text.
with_refusals() {
	{
		cat <<-'END'
			REFUSALS = {
			    "redis.call('rpush', 'q', 1)": "ERR Unknown Redis command called from script: kv-redis does not support 'rpush'",
			    "redis.call('setbit', 'b', 1, 1)": "kv-redis does not support 'setbit'",
			    "redis.call('keys', '*')": "ERR This Redis command is not allowed from script: 'keys' is not atomic",
			    "redis.call('set', 'b', 1, 'ex', 4000000000)": "ERR invalid expire time in 'set' command",
			    "redis.call('get', ('k'):rep(70000))": "ERR key exceeds maximum allowed size",
			    "redis.call('sadd', 's', ('a'):rep(1e3):rep(3e3), ('b'):rep(1e3):rep(3e3))": "ERR set exceeds maximum",
			    "redis.call('command', 'help')": "ERR unknown subcommand 'help'",
			    "redis.call('command', 'list', 'filterby')": "ERR kv-redis does not support option",
			    "redis.call('client', 'help')": "ERR unknown subcommand 'help'",
			    "redis.call('acl', 'help')": "kv-redis does not support 'acl'",
			    "redis.call('command', 'getkeys', 'fcall', 'f', 1, 'k')": "ERR Invalid command specified",
			    "cjson.encode(1)": "user_script:1: Script attempted to access nonexistent global variable 'cjson'",
			    "type(bit)": "nonexistent global variable 'bit'",
			    "coroutine.wrap(type)(1)": "nonexistent global variable 'coroutine'",
			    "redis.debug(1)": "user_script:1: attempt to call field 'debug' (a nil value)",
			    "('a'):gfind('a')": "attempt to call method 'gfind' (a nil value)",
			    "local check = redis.acl_check_cmd check('get', 'k')": "attempt to call local 'check' (a nil value)",
			    "assert(pcall(string.dump, type))": "attempt to call a nil value",
			    "('a'):find(('a?'):rep(1001))": "user_script:1: pattern too complex",
			}
			# The large set costs more than all other refusals together, so only the first test of a quick run has it.
			if os.environ.get('CHECK_QUICK') and os.environ['BATS_TEST_NUMBER'] != '1':
			    REFUSALS = {step: text for step, text in REFUSALS.items() if "'sadd'" not in step}
			STOPPED = '-ERR the script was stopped, and wrote nothing'
			client = Client()
		END
		cat
	} | scenario
}

@test "a refusal after a write discards the script, also under pcall" {
	with_refusals <<-'END'
		client('SET', 'k', 'job')
		for step in REFUSALS:
		    for write in ["'getdel', 'k'", "'expire', 'k', 900", "'publish', 'c', 1"]:
		        for catch in [f"pcall(function() {step} end)", f"xpcall(function() {step} end, type)",
		                      "do " + step.replace('redis.call', 'redis.pcall') + " end"]:
		            starts(client('EVAL', f"redis.call({write}) {catch}", 0), STOPPED)
		    equal([client('GET', 'k'), client('TTL', 'k')], [b'job', -1])
	END
}

@test "a script catches a refusal before its first write, and its later writes commit" {
	with_refusals <<-'END'
		for step, text in REFUSALS.items():
		    catches = [f"local ok, e = pcall(function() {step} end)",
		               f"local ok, e = xpcall(function() {step} end, function(e) return e.err or e end)"]
		    if step.startswith('redis.call'):
		        catches.append(f"local e = {step.replace('redis.call', 'redis.pcall')}.err")
		    for catch in catches:
		        script = f"redis.call('del', 'absent') redis.call('set', 'n', 9, 'nx') {catch} return {{e, redis.call('incr', 'n')}}"
		        _, (error, n), *_, (_, (again, m)) = client.pipeline(
		            [['SET', 'n', 0], ['EVAL', script, 0], ['MULTI'], ['INCR', 'n'], ['EVAL', script, 0], ['EXEC']])
		        assert text in error.decode(), (script, error)
		        equal([n, again, m, client('GET', 'n')], [1, error, 3, b'3'])
	END
}

@test "a refusal that is not caught, raised again or returned discards the script and its transaction" {
	with_refusals <<-'END'
		client('DEL', 'n')
		for step in REFUSALS:
		    caught = f"local ok, e = pcall(function() {step} end) "
		    written = caught + "redis.call('incr', 'n') "
		    returning = caught + "return redis.error_reply('OWN ' .. e)"
		    scripts = [step, caught + "error(e)", written + "error('own: ' .. e)", written + "return {err = e}"]
		    for script in scripts:
		        starts(client('EVAL', script, 0), STOPPED)
		    starts(client('EVAL', returning, 0), '-OWN ')
		    for script in [*scripts, returning]:
		        starts(client.pipeline([['MULTI'], ['INCR', 'n'], ['EVAL', script, 0], ['EXEC']])[-1], STOPPED)
		    equal(client('GET', 'n'), None)
	END
}

@test "after a caught refusal, a script's own errors keep its writes, and a second refusal does not" {
	converse --twice <<-'END'
		EVAL "redis.pcall('llen', 'q') redis.call('incr', 'n') return redis.error_reply('OVER limit')" 0 -> -OVER limit
		EVAL "redis.pcall('llen', 'q') redis.call('incr', 'n') redis.call('hget', 'n', 'f')" 0          -> -WRONGTYPE...
		EVAL "redis.pcall('llen', 'q') redis.call('incr', 'n') redis.pcall('llen', 'q')" 0 -> -ERR the script was stopped...job queues...
		EVAL "return redis.pcall('llen', 'q')" 0                                           -> -ERR Unknown Redis command...'llen'
		GET n                                                                              -> $1 2
	END
}

@test "tests for a feature are not refusals" {
	converse --twice <<-'END'
		EVAL "redis.call('incr', 'n') return {type(redis.debug), type(rawget(_G, 'cjson')), type(('').dump)}" 0 -> *3 $3 nil $3 nil $3 nil
		EVAL "if redis.debug then end redis.call('incr', 'n') return not pcall(function() KEYS.f() end)" 0      -> :1
		EVAL "if redis.debug then end redis.call('incr', 'n') return not pcall(redis.nosuch)" 0                 -> :1
		EVAL "if string.dump then end redis.call('incr', 'n') local f return not pcall(f)" 0                    -> :1
		EVAL "local t = {f = redis.debug} redis.call('incr', 'n') t.f()" 0 -> -ERR the script was stopped...'debug'...
		EVAL "return redis.debug or getmetatable(nil) or getmetatable(redis) or getmetatable(string) or 0" 0    -> :0
		GET n                                                                                                   -> $1 4
	END
}

@test "set_repl accepts the modes of Redis, and every write is still stored" {
	converse --twice <<-'END'
		EVAL "local r = redis return {r.REPL_NONE, r.REPL_AOF, r.REPL_REPLICA, r.REPL_SLAVE, r.REPL_ALL}" 0 -> *5 :0 :1 :2 :2 :3
		EVAL "for mode = 0, 3 do redis.set_repl(mode) redis.call('incr', 'n') end" 0                        -> $-1
		EVAL "redis.call('incr', 'n') redis.set_repl(4)" 0                            -> -ERR Invalid replication flags...
		EVAL "redis.set_repl(-1)" 0                                                   -> -ERR Invalid replication flags...
		EVAL "redis.set_repl()" 0                                                     -> -ERR redis.set_repl() requires...
		GET n                                                                         -> $1 5
	END
}

@test "an error that Redis raises too keeps the earlier writes, and a script may test for a function" {
	converse --twice <<-'END'
		EVAL "redis.call('incr', 'n') redis.call('nosuch')" 0         -> -ERR Unknown Redis command...
		EVAL "redis.call('incr', 'n') redis.call('subscribe', 'c')" 0 -> -ERR This Redis command is not allowed...
		EVAL "redis.call('incr', 'n') return nosuch" 0                -> -ERR ...nonexistent global...
		MULTI ; INCR n ; EXPIRE n 9223372036854775807 ; EXEC          -> +OK +QUEUED +QUEUED *2 :4 -ERR invalid expire time...
		EVAL "return redis.acl_check_cmd and 1 or 0" 0                -> :0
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

@test "full memory gives OOM to the commands that store a value, also in transactions and scripts, while deletions continue" {
	scenario <<-'END'
		relay = Relay()
		client = Server('-s', relay.address).client()
		equal(client('MSET', 'a', 1, 'b', 2, 'c', 3), OK)

		def refuse_growth(line):
		    message = json.loads(line)
		    body = message['body']
		    if is_commit(body) and any(operation[0] == 'w' for operation in body['txn']):
		        message['body'] = {'type': 'growth', 'msg_id': body['msg_id']}
		    elif body['type'] == 'error' and body['code'] == 10:
		        body.update(code=11, text='the budget is 1M', reason='memory_full')
		    else:
		        return line
		    return json.dumps(message).encode() + b'\n'

		relay.rewrite = refuse_growth
		refusal = '-OOM the command was not executed: the budget is 1M'
		equal(client('SET', 'a', 2), refusal)
		equal(client.pipeline([['GET', 'a'], ['INCR', 'a'], ['DEL', 'b']]), [b'1', refusal, 1])
		equal(client.pipeline([['MULTI'], ['DEL', 'c'], ['SET', 'd', 1], ['EXEC']])[-1], refusal)
		equal(client('EVAL', "redis.call('del', 'c') redis.pcall('set', 'd', 1)", 0), refusal)
		equal(client('MGET', 'a', 'b', 'c', 'd'), [b'1', None, b'3', None])
		equal(client('EVAL', "return redis.call('del', 'c')", 0), 1)
		equal(run_stdio(b'SET a 2\n', '-s', relay.address).returncode, 4)
	END
}

# A leader of 0.7.0 replies in this way if its store is below version 4, and a member is outdated or silent.
@test "a write that the store's version rules out gets ERR with the member's name, and reads continue" {
	scenario <<-'END'
		def refuse(line):
		    message = json.loads(line)
		    body = message['body']
		    if is_commit(body):
		        refused.add(body['msg_id'])
		        body.update(type='status', session=None)
		    elif body.get('in_reply_to') in refused:
		        message['body'] = dict(type='error', in_reply_to=body['in_reply_to'], code=11, text="waits for 'n3'",
		                               reason=reason, needs_version=4)
		    return json.dumps(message, separators=(',', ':')).encode() + b'\n'

		relay, refused = Relay(), set()
		client = Server('-s', relay.address).client()
		equal(client('SET', 'k', 1), OK)
		relay.rewrite, error = refuse, "-ERR waits for 'n3'"
		for reason in 'node_outdated', 'version_unknown':
		    equal(client('SET', 'k', 2, 'EX', 60), error)
		    equal(client.pipeline([['SET', 'k', 3], ['GET', 'k'], ['INCR', 'k']]), [error, b'1', error])
		relay.rewrite = lambda line: line
		equal(client('INCR', 'k'), 2)
	END
}
