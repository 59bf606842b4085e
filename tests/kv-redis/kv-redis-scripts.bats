#!/usr/bin/env bats
# kv-redis: Lua scripts, their values and errors, and the commands that store them.
# bats file_tags=tool:kv-redis,tier:rest,sanitized-only
# inputs: kv kv-redis netfault raft-node tests/kv-redis/rig

load kv-redis.bash

setup_file() {
	start_cluster 1 --data data
	start_server other
}

@test "a script's result converts as in Redis" {
	converse --twice <<-'END'
		EVAL "return {1, -2.9, 'a\x01', true, false, {3}, nil, 4}" 0    -> *6 :1 :-2 $2 a\x01 :1 $-1 *1 :3
		EVAL "return {KEYS, ARGV}" 2 a b "" c                           -> *2 *2 $1 a $1 b *2 $0  $1 c
		EVAL "" 0 ; EVAL "return type" 0 ; EVAL "return 2^63" 0         -> $-1 $-1 :-9223372036854775808
		EVAL "return {{ok = ARGV[1]}, {err = ARGV[1]}}" 0 "A\r\n:1"     -> *2 +A  :1 -A  :1
		EVAL "return {redis.status_reply('a'), redis.error_reply('a'), redis.error_reply(ARGV[1])}" 0 "-B c\r\n" -> *3 +a -ERR a -B c
		EVAL "return {{double = 1.5}, {map = {a = 1}}, {set = {a = 1}}}" 0 -> *3 $3 1.5 *2 $1 a :1 *1 $1 a
		EVAL "return setmetatable({}, {__index = error})" 0             -> *0
		HELLO 3 ; EVAL "return {false, {map = {a = 1}}}" 0              -> ... *2 _ %1 $1 a :1
	END
}

@test "a command's reply and arguments convert as in Redis" {
	converse --twice <<-'END'
		EVAL "return redis.call('set', 'n', 1798231132000057).ok" 0 ; GET n     -> $2 OK $16 1798231132000057
		EVAL "return redis.call('echo', 0.1)" 0                                 -> $19 0.10000000000000001
		EVAL "return {redis.call('get', 'no') == false, redis.call('incr', 'i') + 1}" 0 -> *2 :1 :2
		EVAL "redis.call('hset', 'h', 'a', 1) return redis.call('hgetall', 'h')[2]" 0   -> $1 1
		EVAL "redis.setresp(3) return {redis.call('hgetall', 'h').map.a, type(redis.call('get', 'no'))}" 0 -> *2 $1 1 $3 nil
		EVAL "return redis.pcall('get', 'h').err" 0                             -> $... WRONGTYPE Operation...
		EVAL "return {pcall(redis.call, 'get', 'h')}" 0                         -> *2 $-1 $... WRONGTYPE Operation...
		EVAL "return redis.sha1hex('abc')" 0                                    -> $40 a9993e364706816aba3e25717850c26c9cd0d89d
	END
}

@test "an error names the script and the line, and the earlier writes stay" {
	converse --twice <<-'END'
		EVAL "redis.call('set', 'a', 'x')\nredis.call('incr', 'a')" 0 -> -ERR value is not an integer... on @user_script:2.
		GET a                                   -> $1 x
		EVAL "error('no')" 0                    -> -ERR user_script:1: no script: ..., on @user_script:1.
		EVAL "error({})" 0                      -> -ERR unknown error script: ...
		EVAL "error({err = 'MINE x'})" 0        -> -MINE x script: ...
		EVAL "return (" 0                       -> -ERR Error compiling script (new function): user_script:1: ...
		EVAL "return redis.call()" 0            -> -ERR Please specify at least one argument...
		EVAL "return redis.call('get', {})" 0   -> -ERR Lua redis lib command arguments must be strings or integers...
		EVAL "return redis.call('get')" 0       -> -ERR Wrong number of args...
		EVAL "return redis.call('zzzz')" 0      -> -ERR Unknown Redis command called from script: ... 'zzzz'...
		EVAL "return redis.call('keys', '*')" 0 -> -ERR the script was stopped, and wrote nothing: it called 'keys', which is not atomic
		EVAL "return redis.call('eval', '', 0)" 0 -> -ERR This Redis command is not allowed from script ...
		EVAL "return redis.call('quit')" 0      -> -ERR This Redis command is not allowed from script ...
		EVAL "" -1                              -> -ERR Number of keys can't be negative
		EVAL "" 2 a                             -> -ERR Number of keys can't be greater than number of args
	END
}

@test "a read-only script cannot write, and SELECT in a script does not affect the connection" {
	converse --twice <<-'END'
		EVAL_RO "return redis.call('del', 'a')" 0                       -> -ERR Write commands are not allowed from read-only...
		EVAL "#!lua flags=allow-oom,no-writes\nredis.call('del', 'a')" 0 -> -ERR Write commands are not... on @user_script:2.
		EVAL_RO "#!lua\nreturn 1" 0                                     -> -ERR Can not execute a script with write flag...
		EVAL "#!lua flags=x\nreturn 1" 0                                -> -ERR Unexpected flag in script shebang: x
		EVAL "redis.call('select', 1) redis.call('set', 'a', 1)" 0      -> $-1
		GET a ; SELECT 1 ; EVAL_RO "return redis.call('get', KEYS[1])" 1 a -> $-1 +OK $1 1
	END
}

@test "SCRIPT LOAD and SCRIPT FLUSH apply to all processes, and EVAL only to its own" {
	local sha
	sha=$(printf 'return 7' | sha1sum | cut -c 1-40)
	converse <<-END
		SCRIPT FLUSH ; EVALSHA $sha 0 ; EVALSHA x 0             -> +OK -NOSCRIPT ... -NOSCRIPT ...
		SCRIPT EXISTS $sha ; EVAL "return 7" 0 ; SCRIPT EXISTS $sha x -> *1 :0 :7 *2 :1 :0
		EVALSHA ${sha^^} 0                                      -> :7
		other> EVALSHA $sha 0 ; SCRIPT FLUSH async              -> -NOSCRIPT ... +OK
		EVALSHA $sha 0 ; SCRIPT LOAD "return 7" ; DBSIZE        -> -NOSCRIPT ... \$40 $sha :0
		other> FLUSHDB ; MULTI ; EVALSHA $sha 0 ; EXEC          -> +OK +OK +QUEUED *1 :7
		EVALSHA $sha 0 ; SCRIPT FLUSH ; EVALSHA $sha 0          -> :7 +OK -NOSCRIPT ...
		other> SCRIPT EXISTS $sha                               -> *1 :0
		$ kv list | cut -f 1                                    -> ["redis","flushes"]
	END
}

# bats test_tags=long
@test "the store keeps the last 10,000 loaded scripts, and a process reloads those that it has evicted" {
	scenario <<-'END'
		c = Client()
		equal(c('SCRIPT', 'FLUSH'), OK)
		digests = [digest for start in range(0, 10002, 5001)
		           for digest in c.pipeline([['SCRIPT', 'LOAD', f'return {start + i}'] for i in range(5001)])]
		equal(c('SCRIPT', 'EXISTS', *digests[:3], digests[-1]), [0, 0, 1, 1])
		equal([c('EVALSHA', digests[i], 0) for i in (2, 10001)], [2, 10001])
		equal(c('SCRIPT', 'FLUSH'), OK)
		equal(len(kv('list').splitlines()), 1)
	END
}

@test "a script that reads undeclared keys takes effect once, also if it chooses them at random or by the time" {
	scenario <<-'END'
		empty_databases()
		c = Client()
		equal(c('MSET', *(word for i in range(16) for word in (f'link{i}', i + 1))), OK)
		follow = "redis.call('incr', KEYS[1]) local at = 0 for i = 1, 16 do at = redis.call('get', 'link' .. at) + 0 end return at"
		equal([c('EVAL', follow, 1, 'runs'), c('GET', 'runs')], [16, b'1'])
		equal(c('EVAL', "while not redis.call('get', 'link0') do end return 1", 0), 1)
		equal(c('EVAL', "for i = 1, 5000 do redis.call('incr', 'n' .. i) end return redis.call('get', 'n5000')", 0), b'1')
		equal(c('EVAL', "return redis.call('incr', 'r' .. math.random())", 0), 1)
		equal(c('EVAL', "return redis.call('incr', table.concat(redis.call('time')))", 0), 1)
		equal(c('DBSIZE'), 16 + 1 + 5000 + 2)
	END
}

@test "pipelined scripts that each depend on the one before all succeed" {
	scenario <<-'END'
		empty_databases()
		c = Client()
		equal(c('MSET', 'head', 0, *(word for i in range(100) for word in (f'item{i}', i))), OK)
		pop = "local item = redis.call('get', 'item' .. redis.call('get', KEYS[1])) + 0 redis.call('incr', KEYS[1]) return item"
		equal(c.pipeline([['EVAL', pop, 1, 'head']] * 100), list(range(100)))
	END
}

@test "scripts are atomic across processes, and only their effects reach the log" {
	scenario <<-'END'
		import glob
		empty_databases()
		script = "--remark\nlocal n = (redis.call('get', KEYS[1]) or 0) + 1 redis.call('mset', KEYS[1], n, 'copy', n) return n"
		clients, counts = [Client(), Client('../other'), Client(), Client('../other')], []
		for _ in range(100):
		    for c in clients:
		        c.send(['EVAL', script, 1, 'counter'])
		    counts += [c.reply() for c in clients]
		equal(sorted(counts), list(range(1, 401)))
		log = b''.join(open(path, 'rb').read() for path in glob.glob('../data/*.log'))
		equal([b'["w","copy",400]' in log, b'remark' in log], [True, False])
	END
}

@test "TIME is the wall clock, and redis.log prints once although the script runs twice" {
	scenario <<-'END'
		server = Server()
		c, before = server.client(), time.time_ns() // 1000
		for seconds, microseconds in c('TIME'), c('EVAL', "return redis.call('time')", 0):
		    assert before <= int(seconds) * 10**6 + int(microseconds) <= time.time_ns() // 1000
		c('EVAL', "redis.log(redis.LOG_DEBUG, 'no') redis.log(redis.LOG_WARNING, 'a\\n', 1) redis.call('get', 'k')", 0)
		equal(re.findall('script: .*', server.log()), ['script: a\\u{0A} 1'])
	END
}

@test "--no-scripts refuses each script command, and aborts a transaction with one" {
	scenario <<-'END'
		c, refusal = Server('--no-scripts').client(), '-ERR scripts are disabled: kv-redis runs with --no-scripts'
		for command in ['EVAL', '', 0], ['EVAL_RO', '', 0], ['EVALSHA', 'a', 0], ['SCRIPT', 'LOAD', ''], ['SCRIPT', 'FLUSH']:
		    equal(c(*command), refusal)
		starts(c.pipeline([['MULTI'], ['SET', 'never', 1], ['EVAL', '', 0], ['EXEC']])[3], '-EXECABORT')
		equal([c('GET', 'never'), len(c('TIME'))], [None, 2])
	END
}

@test "a script that outlasts the usual turn commits although another process keeps changing its key" {
	scenario <<-'END'
		empty_databases()
		rival, counts, done = Client('../other'), [], threading.Event()

		def increment():
		    while not done.is_set():
		        counts.append(rival('INCR', 'busy'))

		in_background(increment)
		eventually(lambda: counts)
		slow = """
		    local function now() local t = redis.call('time') return t[1] + t[2] / 1e6 end
		    local start = now() while now() < start + 0.7 do end
		    return redis.call('incrby', KEYS[1], 1e9)"""
		reply = Client()('EVAL', slow, 1, 'busy')
		done.set()
		assert isinstance(reply, int) and 10**9 < reply < 2 * 10**9, reply
	END
}

@test "TIME never goes back within a pipeline whose script needs many fetches" {
	scenario <<-'END'
		empty_databases()
		c, clock = Client(), ['EVAL', "return redis.call('time')", 0]
		equal(c('MSET', *(word for i in range(6) for word in (f'link{i}', i + 1))), OK)
		follow = "local at = 0 for i = 1, 6 do at = redis.call('get', 'link' .. at) + 0 end return redis.call('time')"
		times = [list(map(int, reply)) for reply in c.pipeline([clock, ['EVAL', follow, 0], ['TIME'], clock]) + [c('TIME')]]
		equal(times, sorted(times))
	END
}
