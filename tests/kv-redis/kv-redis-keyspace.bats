#!/usr/bin/env bats
# kv-redis: KEYS, SCAN, DBSIZE and FLUSHDB, the databases, and the keys that it shares with kv.
# bats file_tags=tool:kv-redis,tier:quick,sanitized-long
# inputs: kv kv-redis netfault raft-node tests/kv-redis/rig

load kv-redis.bash

setup_file() {
	start_cluster 1 --volatile
}

@test "KEYS, SCAN, DBSIZE and FLUSHDB see the earlier commands of a pipeline, and not the later ones" {
	converse --twice <<-'END'
		KEYS * ; DBSIZE ; SCAN 0            -> *0 :0 *2 $1 0 *0
		SET a 1 ; KEYS * ; DBSIZE           -> +OK *1 $1 a :1
		SET b 2 ; SCAN 0 MATCH b            -> +OK *2 $1 0 *1 $1 b
		SCAN 0 match a type STRING count 9  -> *2 $1 0 *1 $1 a
		SCAN 0 TYPE hash                    -> *2 $1 0 *0
		GET a ; FLUSHDB ; GET a ; INCR b    -> $1 1 +OK $-1 :1
		FLUSHDB async ; SET c 1             -> +OK +OK
		FLUSHDB SYNC ; DBSIZE               -> +OK :0
	END
}

@test "SCAN and FLUSHDB refuse wrong options" {
	converse --twice <<-'END'
		SET a 1               -> +OK
		SCAN x                -> -ERR invalid cursor
		SCAN 0 COUNT 0        -> -ERR syntax error
		SCAN 0 COUNT -1       -> -ERR syntax error
		SCAN 0 COUNT x        -> -ERR value is not an integer or out of range
		SCAN 0 MATCH          -> -ERR syntax error
		SCAN 0 NOSUCH 1       -> -ERR syntax error
		FLUSHDB now           -> -ERR syntax error
		FLUSHDB SYNC ASYNC    -> -ERR syntax error
		SCAN 0 COUNT 9223372036854775807 -> *2 $1 0 *1 $1 a
		SCAN 12345            -> -ERR ...cursor...
	END
}

@test "KEYS and MATCH find the same keys for a pattern, whatever its literal prefix" {
	scenario <<-'END'
		empty_databases()
		keys = rb'a ab abc ac a* a? a[ a\ a"b b ba - ]'.split() + [b'', b' ', b' a', b'a\0', b'a\xff', b'\xc3', 'é'.encode()]
		client = Client()
		for database in 0, 1:
		    client('SELECT', database)
		    client('MSET', *(word for key in keys for word in (key, 1)))
		    for pattern, expected in [
		        (b'', [b'']), (b'a', [b'a']), (b'ab*', [b'ab', b'abc']), (b'*c', [b'abc', b'ac']), (b'a**?c', [b'abc']),
		        (b'a*', [key for key in keys if key.startswith(b'a')]), (b'?', [key for key in keys if len(key) == 1]),
		        (b'a[bc]', [b'ab', b'ac']), (b'[^a]a', [b' a', b'ba']), (b'[b-a]', [b'a', b'b']), (rb'[\]]', [b']']),
		        (rb'a\*', [b'a*']), (rb'a\?*', [b'a?']), (rb'a\[', [b'a[']), (rb'a\\', [b'a\\']), (b'a\\', [b'a\\']),
		        (rb'\ab', [b'ab']), (b'a"*', [b'a"b']), (b' *', [b' ', b' a']), (b'a\0*', [b'a\0']), (b'a\xff*', [b'a\xff']),
		        (b'\xc3*', [b'\xc3', 'é'.encode()]), ('é*'.encode(), ['é'.encode()]), (b'A*', []), (b'a[b', [b'ab']),
		    ]:
		        equal((pattern, sorted(client('KEYS', pattern))), (pattern, sorted(expected)))
		        equal((pattern, sorted(client.scan('MATCH', pattern, 'COUNT', 2))), (pattern, sorted(expected)))
	END
}

@test "a pattern with many stars does not take exponential time" {
	scenario <<-'END'
		client = Client()
		client('SET', 'a' * 2000, 1)
		equal(client('KEYS', 'a*' * 100 + 'b'), [])
	END
}

@test "long patterns match long keys within the limit of steps, or get an error" {
	scenario <<-'END'
		empty_databases()
		client = Client()
		key = b'a' * 60000
		client('SET', key, 1)
		for pattern in '*' + 'a' * 30000 + 'b', '*' + 'a' * 30000 + 'b*', '*' + '?' * 30000 + 'b', '*' + '?' * 247 + 'b*':
		    equal(client('KEYS', pattern), [])
		equal(client('KEYS', '*a' * 30000), [key])
		for pattern in '*' + '?' * 30000 + 'b*', '*[' + 'b' * 60000 + ']*':
		    for command in ('KEYS', pattern), ('SCAN', 0, 'MATCH', pattern), ('CONFIG', 'GET', *[pattern] * 200):
		        if command[0] != 'CONFIG' or '[' in pattern:
		            equal('too many steps' in str(client(*command)), True)
		equal(client('DBSIZE'), 1)
	END
}

@test "a costly pattern that ends its pages early still finds every key" {
	scenario <<-'END'
		empty_databases()
		client = Client()
		keys = [b'%030dx' % i for i in range(40)]
		client('MSET', *(word for key in keys for word in (key, 1)))
		equal(sorted(client('KEYS', '*[' + 'x' * 30000 + ']*')), keys)
	END
}

@test "listings cover many pages, and SCAN returns each remaining key once while others are deleted" {
	scenario <<-'END'
		empty_databases()
		client, other = Client(), Client()
		keys = sorted(prefix + b'%d' % number for prefix in (b'k', b'\xff') for number in range(1100))
		for database in 0, 1:
		    equal([client('SELECT', database), other('SELECT', database)], [OK, OK])
		    client.pipeline([['SET', key, 1] for key in keys])
		    equal([sorted(client('KEYS', '*')), client('DBSIZE')], [keys, 2200])
		    cursor, seen = client('SCAN', 0, 'COUNT', 300)
		    equal(client('DEL', *seen), len(seen))
		    while cursor != b'0':
		        assert int(cursor) < 2**53
		        cursor, page = other('SCAN', cursor, 'COUNT', 300)
		        seen += page
		    equal(sorted(seen), keys)
		    equal([client('FLUSHDB'), client('DBSIZE')], [OK, 0])
	END
}

@test "the 16 databases keep their keys apart" {
	scenario <<-'END'
		empty_databases()
		clients = {number: Client() for number in range(16)}
		keys = {number: [b'', b' ', b'k', b'only%d' % number, b'\xff'] for number in clients}
		for number, client in clients.items():
		    client('SELECT', number)
		    client('MSET', *(word for key in keys[number] for word in (key, number)))
		for flushed in 1, 0, 11, 10, *range(2, 10), *range(12, 16):
		    for number, client in clients.items():
		        equal([sorted(client('KEYS', '*')), sorted(client.scan('COUNT', 1))], [keys[number]] * 2)
		        equal(client('DBSIZE'), len(keys[number]))
		        equal(client('MGET', 'k', b'\xff'), [b'%d' % number if keys[number] else None] * 2)
		    equal(clients[flushed]('FLUSHDB'), OK)
		    keys[flushed] = []
	END
}

@test "database 0 has kv's keys, and a counter works with INCR and kv add" {
	converse <<-'END'
		$ kv -t 1m put greeting hello; kv -t 1m add count 5     -> 5
		GET greeting ; INCR count                               -> $5 hello :6
		$ kv -t 1m add count -10                                -> -4
		DECR count ; SET seven 7 ; SET 1 one                    -> :-5 +OK +OK
		$ kv -t 1m add seven; kv -t 1m get 1                    -> 8 one
		MSET a 007 b true c 9007199254740993                    -> +OK
		$ kv -t 1m list --json | head -n 4                      -> ["1","one"] ["a","007"] ["b","true"] ["c","9007199254740993"]
		SELECT 1 ; SET greeting hi                              -> +OK +OK
		$ kv -t 1m get --json-keys '"greeting"' '["db",1,"greeting"]' -> hello hi
	END
}

@test "binary values are those of kv --binary" {
	printf '\xff\0\r\n' >binary
	printf text >text
	converse <<-'END'
		$ kv -t 1m put --binary a --from binary; kv -t 1m put --binary t --from text ->
		GET a ; STRLEN a ; SET b '\xff\x00\r\n'     -> $4 \xff\x00\r\n :4 +OK
		$ kv -t 1m get b | cmp - binary             ->
		SET t new IFEQ text ; GET t                 -> +OK $3 new
	END
}

@test "a JSON value of kv reads as its text, and can be replaced conditionally" {
	cat >pairs <<-'END'
		["object",{"a":[1,"é"]}]
		["null",null]
		["true",true]
		["real",1.5]
		["digits","5"]
		["escapes","a\"\n\u00e9\ud83d\ude00"]
		["almost",{"base64":"!"}]
	END
	converse <<-'END'
		$ kv -t 1m import pairs                         ->
		MGET object true real digits                    -> *4 $14 {"a":[1,"é"]} $4 true $3 1.5 $1 5
		MGET escapes almost                             -> *2 $9 a"\né😀 $14 {"base64":"!"}
		GET null ; EXISTS null no ; TYPE null           -> $4 null :1 +string
		MGET no null no                                 -> *3 $-1 $4 null $-1
		SETNX null x ; APPEND null ! ; GET null         -> :0 :5 $5 null!
		INCR digits ; INCR real                         -> :6 -ERR value is not an integer or out of range
		APPEND real 0 ; APPEND escapes !                -> :4 :10
		DELIFEQ object '{"a":[1,"é"]}' ; GETDEL true    -> :1 $4 true
		$ kv -t 1m put null null                        ->
		DEL no null ; EXISTS null                       -> :1 :0
	END
}

@test "keys that are not strings are hidden, and FLUSHDB keeps them" {
	printf '[%s,0]\n' 1 null true '["a"]' '["db",1]' '["db",1,2]' '["db",1,"a","b"]' '["db",0,"a"]' '["db","1","a"]' '{"a":1}' \
		'{"base64":"!"}' '{"base64":"YQ=="}' '["db",1,{"base64":"YQ=="}]' >pairs
	converse <<-'END'
		$ kv -t 1m import --json-keys pairs; kv -t 1m put plain 1   ->
		KEYS * ; DBSIZE ; EXISTS 1 a ; FLUSHDB                      -> *1 $5 plain :1 :0 +OK
		SELECT 1 ; KEYS * ; DBSIZE ; FLUSHDB                        -> +OK *0 :0 +OK
		$ kv -t 1m list --json | sort | cmp - <(sort pairs)         ->
	END
}

@test "the key of a lock can be read, a write to it fails alone, and FLUSHDB keeps it" {
	scenario <<-'END'
		empty_databases()
		equal(request({'type': 'lease', 'lease': 'holder', 'ttl': 3600000, 'lock': 'job'})['type'], 'lease_ok')
		atexit.register(kv, 'release', 'holder')
		client = Client()
		equal(client.pipeline([['GET', 'job'], ['SETNX', 'job', 1]]), [b'holder', 0])
		for count, write in enumerate([['SET', 'job', 1], ['DEL', 'job'], ['APPEND', 'job', 1], ['MSET', 'z', 1, 'job', 1]]):
		    before, refusal, after = client.pipeline([['INCR', 'a'], write, ['INCR', 'a']])
		    starts(refusal, '-ERR')
		    equal([before, after], [2 * count + 1, 2 * count + 2])
		starts(client.pipeline([['MULTI'], ['SET', 'z', 1], ['SELECT', 1], ['SELECT', 0], ['DEL', 'job'], ['EXEC']])[-1], '-ERR')
		equal(client.pipeline([['SETNX', 'z', 1], ['FLUSHDB'], ['KEYS', '*']]), [1, OK, [b'job']])
	END
}
