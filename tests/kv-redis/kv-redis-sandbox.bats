#!/usr/bin/env bats
# kv-redis: what a Lua script cannot do, and the limits of its time and memory.
# bats file_tags=tool:kv-redis,tier:rest,sanitized-long
# inputs: kv kv-redis netfault raft-node tests/kv-redis/rig

load kv-redis.bash

setup_file() {
	start_cluster 1 --volatile
}

@test "a script has exactly the documented globals, and no way to load code" {
	converse <<-'END'
		EVAL "local n = {} for k in pairs(_G) do n[#n + 1] = k end table.sort(n) return {ok = table.concat(n, ' ')}" 0 -> +ARGV KEYS _G _VERSION assert collectgarbage error gcinfo getmetatable ipairs math next pairs pcall rawequal rawget rawset redis select setmetatable string table tonumber tostring type unpack xpcall
		EVAL "return {string.dump or 0, ('').dump or 0, ('').gfind or 0}" 0 -> *3 :0 :0 :0
		EVAL "return cjson" 0                   -> -ERR the script was stopped, and wrote nothing: it uses 'cjson'...
		EVAL "leak = 1" 0                       -> -ERR user_script:1: Attempt to modify a readonly table...
		EVAL "\x1bLuaQ\x00\x01\x04\x08\x04\x08\x00" 0 -> -ERR Error compiling script (new function): ... bytecode is not allowed
		EVAL "#!lua\n\x1bLuaQ" 0                -> -ERR Error compiling script (new function): user_script:2: unexpected symbol...
	END
}

@test "nothing passes from one run of a script to the next" {
	scenario <<-'END'
		spoil = """
		    local seen = {rawget(_G, 'leak') or 0, string.upper('a'), redis.call('ping').ok, math.random(2^50)}
		    rawset(_G, 'leak', 1) string.upper = nil getmetatable('').__index = nil math.randomseed(1)
		    redis.setresp(3) redis.call('select', 1) redis.call = nil setmetatable(_G, nil)
		    return seen"""
		c = Client()
		replies = c.pipeline([['EVAL', spoil, 0]] * 3) + [c('EVAL', spoil, 0), c('EVAL', spoil + ' ', 0)]
		equal([reply[:3] for reply in replies], [[0, b'A', b'PONG']] * 5)
		equal(len({reply[3] for reply in replies}), 5)
		equal(c('EVAL', "return {('a'):upper(), redis.call('get', 'no') == false}", 0), [b'A', 1])
		seeded = 'math.randomseed(7) return math.random(2^50)'
		equal(c('EVAL', seeded, 0), c('EVAL', seeded, 0))
	END
}

@test "inputs that crash an unpatched Lua get errors" {
	scenario <<-'END'
		c = Client()
		for script, error in [
		    ('return unpack({1}, 0, 2^31 - 1)', 'too many results to unpack'),
		    ('return unpack({1}, -2^31, 2^31 - 1)', 'too many results to unpack'),
		    *((f"return string.{f}(('a'):rep(3e5), ('a?'):rep(3e5), nil)", 'pattern too complex')
		      for f in ('find', 'match', 'gmatch', 'gsub')),
		    ('local function f() return 1 + f() end return f()', 'stack overflow'),
		    ("local function f() return (('a'):gsub('a', f)) end return f()", 'stack overflow'),
		    ('return ' + '{' * 100000, 'too many syntax levels'),
		    ('return [' + '=' * 1000000 + '[', 'unfinished long string'),
		    ('error(setmetatable({}, {__index = error, __tostring = error}))', 'unknown error'),
		    (' ' * (4 * MIB + 1), 'script exceeds maximum allowed size'),
		]:
		    reply = c('EVAL', script, 0)
		    assert reply.startswith('-ERR') and error in reply, (script[:60], reply)
		equal(c('EVAL', "return {('-'):rep(2000):find(('-'):rep(2000), 1, true)}", 0), [1, 2000])
		equal(c('EVAL', 'return {({1})[-2^31] or 0, unpack({1}, -2^31, -2^31) or 0}', 0), [0, 0])
		parameters = ','.join(f'p{i}' for i in range(190))
		equal(c('EVAL', f'local function f({parameters}, ...) local a, b, c, d, e, g, h, i = 1 return a end return f()', 0), 1)
		sys.setrecursionlimit(30000)
		for nesting, innermost in [('t[1] = t', '-ERR reached lua stack limit'), ('for i = 1, 7993 do t = {t} end', 1),
		                           ('for i = 1, 2663 do t = {set = {[t] = 1}} end', 1)]:
		    reply = c('EVAL', f'local t = {{1}} {nesting} return t', 0)
		    while isinstance(reply, list):
		        reply, = reply
		    equal(reply, innermost)
	END
}

@test "a script beyond a limit writes nothing, and the commands around it succeed" {
	scenario <<-'END'
		empty_databases()
		c, neighbour = Client(), Client()
		cases = [
		    ('while true do pcall(function() while true do end end) end', 'CPU time'),
		    ("return ('a'):rep(50):find(('a*'):rep(50) .. 'b')", 'CPU time'),
		    ("while true do redis.call('incr', KEYS[1]) end", 'CPU time'),
		    ("local s = 'x' while true do pcall(function() s = s .. s end) end", 'memory'),
		    ("local s = ('x'):rep(1024):rep(1024) for i = 1, 1e9 do redis.call('set', i, s) end", 'memory'),
		    ("local k = ('k'):rep(60000) for i = 1, 1e9 do redis.call('set', k .. i, 1) end", 'names are too long'),
		    ("local t = {('x'):rep(1024):rep(1024)} for i = 1, 60 do t = {t, t} end return t", 'longer than 64 MiB'),
		]
		if os.environ.get('CHECK_QUICK'):
		    del cases[1:3]  # Each of these uses the whole limit of CPU time, as the first case does.
		for number, (script, limit) in enumerate(cases):
		    c.send(['INCR', 'before'], ['EVAL', "redis.call('set', KEYS[1], 1) " + script, 1, 'never'], ['INCR', 'after'])
		    equal(neighbour('INCR', 'neighbour'), number + 1)
		    before, error, after = c.replies(3)
		    starts(error, '-ERR the script was stopped, and wrote nothing')
		    # On a slow machine, the time ends first.
		    assert limit in error or 'CPU time' in error, error
		    equal([before, after, c('DBSIZE')], [number + 1, number + 1, 3])
	END
}

@test "a script beyond a limit fails its whole transaction" {
	converse <<-'END'
		MULTI ; SET a 1 ; EVAL "local s = 'x' while true do s = s .. s end" 0 ; SET b 1 -> +OK +QUEUED +QUEUED +QUEUED
		EXEC ; DBSIZE ; EVAL "return 1" 0       -> -ERR the script was stopped, and wrote nothing: ... :0 :1
	END
}

@test "a script whose undeclared keys take too long to fetch is stopped" {
	scenario <<-'END'
		empty_databases()
		relay = Relay()
		c = Server('-s', relay.address).client()
		equal(c('MSET', *(word for i in range(1000) for word in (f'link{i}', i + 1))), OK)
		relay.on_request = lambda body: time.sleep(0.05) or 1
		reply = c('EVAL', "redis.call('del', 'link0') local at = 1 while at do at = redis.call('get', 'link' .. at) end", 0)
		equal(reply, '-ERR the script was stopped, and wrote nothing: it kept reading keys that it has not declared; '
		             'pass them in KEYS')
		equal(c('GET', 'link0'), b'1')
	END
}

# bats test_tags=long
@test "the runs that a script repeats for undeclared keys share a limit of CPU time" {
	scenario <<-'END'
		empty_databases()
		c = Client()
		equal(c('MSET', *(word for i in range(16) for word in (f'link{i}', i + 1))), OK)
		server = Server()
		c, stat = server.client(), f'/proc/{server.process.pid}/stat'

		def cpu_seconds():
		    return sum(map(int, open(stat).read().rpartition(')')[2].split()[11:13])) / os.sysconf('SC_CLK_TCK')

		# The loop is sized to this machine, so that one run is within the limit and 16 are not.
		work, steps = 'for i = 1, ARGV[1] do end ', 10**6
		used = 0
		while used < 0.15:
		    steps, before = 2 * steps, cpu_seconds()
		    equal(c('EVAL', work, 0, steps), None)
		    used = cpu_seconds() - before
		follow = "local at = 0 for i = 1, 16 do at = redis.call('get', 'link' .. at) + 0 end"
		starts(c('EVAL', work + follow, 0, steps), '-ERR the script was stopped, and wrote nothing: it kept reading keys')
	END
}

@test "garbage and replaced values of a hash do not count toward the limit of memory" {
	scenario <<-'END'
		c, start = Client(), "local s = ('x'):rep(1024):rep(1024) for i = 1, 70 do "
		for script in ("local t = s .. i end return {'1', #s}",
		               "redis.call('hset', 'h', 'a', 1, 'f', s:sub(71 - i)) end "
		               "return {redis.call('hget', 'h', 'a'), #redis.call('hget', 'h', 'f')}"):
		    reply = c('EVAL', start + script, 0)
		    # On a slow machine, the time ends first.
		    assert reply == [b'1', MIB] or 'CPU time' in reply, reply
	END
}
