#!/usr/bin/env bats
# kv-redis: deeply nested scripts and requests get the same replies under any limit of the stack.
# bats file_tags=tool:kv-redis,tier:quick,unsanitized
# inputs: kv kv-redis netfault raft-node tests/kv-redis/rig

load kv-redis.bash

setup_file() {
	start_cluster 1 --volatile
}

# compare_stacks OPTION...: compares a server that has these options and a stack limit of 128 KiB with the suite's server.
compare_stacks() {
	OPTIONS=$* scenario <<-'END'
		small = Server(*os.environ['OPTIONS'].split(), prefix=['sh', '-c', 'ulimit -s 128 && exec "$@"', 'sh'])
		limited, usual = small.client(), Client()

		def wire_reply(client, *command):
		    client.send(command, ['ECHO', 'the end'])
		    return b''.join(iter(lambda: client.input.readline() or sys.exit(f'{command!r:.100} has no reply'), b'the end\r\n'))

		def check(expected, *command):
		    reply = wire_reply(limited, *command)
		    assert expected.encode() in reply, (repr(command)[:100], reply[-200:])
		    equal(reply, wire_reply(usual, *command))

		deep_match = "('a'):rep(1000):find(('a?'):rep(1000))"
		for script, expected in [
		    ('local t = {} t[1] = t return t', 'reached lua stack limit'),
		    ('local t = {} t.map = {k = t} return t', 'reached lua stack limit'),
		    ('local t = {} t.set = {[t] = 1} return t', 'reached lua stack limit'),
		    ('local t = {7} for i = 1, 7993 do t = {t, 8} end return t', '*1\r\n:7\r\n:8'),
		    ('local t = 7 for i = 1, 1500 do t = {map = {[{t}] = {8}}} end return t', ':7\r\n*1\r\n:8'),
		    ("local function f() return (('a'):gsub('a', f)) end return f()", 'stack overflow'),
		    (f"local function f() {deep_match} return (('a'):gsub('a', f)) end return f()", 'stack overflow'),
		    ("local function f() ('a'):gsub('a', f) end return {xpcall(f, f)}", 'error in error handling'),
		    ("local t = {} setmetatable(t, {__index = function() return ('a'):gsub('a', t) end}) return t.a", 'stack overflow'),
		    ('local function f() return select(-1, pcall(f)) end return f()', 'stack overflow'),
		    ('local function f() table.sort({1, 2}, f) end f()', 'stack overflow'),
		    ('local function f() table.foreach({1}, f) end f()', 'stack overflow'),
		    ('return setmetatable({}, {__concat = function(a, b) return a .. b end}) .. 1', 'stack overflow'),
		    ('return tostring(setmetatable({}, {__tostring = tostring}))', 'stack overflow'),
		    ("local function f() redis.call('incrbyfloat', KEYS[1], 0) ;('a'):gsub('a', f) end f()", 'stack overflow'),
		    ('local t for i = 1, 50000 do t = {t} end collectgarbage() return 7', ':7'),
		    ('return ' + '(' * 1000, 'too many syntax levels'),
		    ('return ' + 'function() return ' * 1000, 'too many syntax levels'),
		    ('local a ' + 'a, ' * 1000 + 'a = 1', 'variables in assignment'),
		]:
		    check(expected, 'EVAL', script, 1, 'number')
		check('+OK', 'SET', 'a' * 5000, 1)
		check('*0', 'KEYS', 'a*' * 4000 + 'b')
		check('[[[', 'EVAL', "redis.call('set', KEYS[1], ARGV[1]) return redis.call('get', KEYS[1])", 1, 'json', '[' * 100000)
		limited.write(b'*1\r\n' * 1000)
		starts(limited.replies(1)[0], '-ERR Protocol error')
		equal(small.client()('PING'), '+PONG')
	END
}

@test "no script or request overflows a stack of 128 KiB" {
	compare_stacks
}

@test "no script or request overflows a stack of 128 KiB under --isolate" {
	kv-redis --check-isolation || skip "this system does not support --isolate"
	compare_stacks --isolate
}

@test "the server starts with all signals blocked" {
	run -0 env --block-signal kv-redis -t 60s <<<PING
	assert_output $'+PONG\r'
}
