#!/usr/bin/env bats
# kv-redis: the commands without keys, and the syntax of requests.
# bats file_tags=tool:kv-redis,tier:quick,sanitized-only
# inputs: kv kv-redis netfault raft-node tests/kv-redis/rig

load kv-redis.bash

setup_file() {
	start_cluster 1 --volatile
}

@test "PING, ECHO and AUTH" {
	converse --twice <<-'END'
		PING                  -> +PONG
		PING 'a\r\nb'         -> $4 a\r\nb
		ECHO '\xff\x00'       -> $2 \xff\x00
		AUTH secret           -> -ERR AUTH <password> called without any password configured for the default user. Are you sure...
		AUTH default secret   -> +OK
		AUTH alice secret     -> -WRONGPASS invalid username-password pair or user is disabled.
		AUTH a b c            -> -ERR syntax error
	END
}

@test "HELLO describes the server, and switches the protocol of its connection" {
	# shellcheck disable=SC2016 # RESP, not variables
	local server='$6 server $5 redis $7 version $5 7.0.0' mode='$4 mode $10 standalone $4 role $6 master $7 modules *0'
	converse --twice <<-END
		HELLO ; GET no        -> *14 $server \$5 proto :2 \$2 id :... $mode \$-1
		HELLO 3 ; GET no      -> %7 $server \$5 proto :3 \$2 id :... $mode _
		HELLO ; GET no        -> %7 ... proto :3 ... _
		HELLO 2 ; GET no      -> *14 ... proto :2 ... \$-1
	END
}

@test "HELLO accepts AUTH and SETNAME, and keeps the protocol after an error" {
	converse --twice <<-'END'
		HELLO 1                             -> -NOPROTO unsupported protocol version
		HELLO 4                             -> -NOPROTO unsupported protocol version
		HELLO x                             -> -ERR Protocol version is not an integer or out of range
		HELLO 3 AUTH default                -> -ERR Syntax error in HELLO option 'AUTH'
		HELLO 3 SETNAME                     -> -ERR Syntax error in HELLO option 'SETNAME'
		HELLO 3 AUTH alice secret           -> -WRONGPASS ...
		HELLO 3 SETNAME "a b"               -> -ERR Client names cannot contain spaces, newlines or special characters.
		GET no                              -> $-1
		HELLO 3 auth default x setname me   -> %7 ...
		CLIENT GETNAME                      -> $2 me
	END
}

@test "SELECT chooses one of 16 databases for its connection" {
	converse <<-'END'
		SET k zero ; SELECT 15 ; GET k      -> +OK +OK $-1
		SET k last                          -> +OK
		b> GET k                            -> $4 zero
		SELECT 16                           -> -ERR DB index is out of range
		SELECT -1                           -> -ERR DB index is out of range
		SELECT x                            -> -ERR value is not an integer or out of range
		SELECT 01                           -> -ERR value is not an integer or out of range
		GET k ; SELECT 0 ; GET k            -> $4 last +OK $4 zero
	END
}

@test "CLIENT names a connection, and survives an unknown subcommand" {
	converse --twice <<-'END'
		CLIENT GETNAME                      -> $-1
		CLIENT SETNAME me ; client getname  -> +OK $2 me
		CLIENT SETNAME 'a\nb'               -> -ERR Client names cannot contain spaces, newlines or special characters.
		SELECT 1 ; CLIENT INFO              -> +OK $... id=... name=me ...db=1...\n
		CLIENT SETNAME "" ; CLIENT GETNAME  -> +OK $-1
		CLIENT SETNAME                      -> -ERR wrong number of arguments for 'client|setname' command
		CLIENT ID x                         -> -ERR wrong number of arguments for 'client|id' command
		CLIENT NOSUCH ; PING                -> -ERR unknown subcommand 'NOSUCH'... +PONG
		HELLO 3 ; CLIENT GETNAME            -> %7 ... _
		CLIENT INFO                         -> =... txt:id=...
		CLIENT SETINFO LIB-NAME redis-py    -> +OK
		CLIENT SETINFO lib-ver 5.0          -> +OK
	END
}

@test "CLIENT ID is that of HELLO, and is not reused" {
	scenario <<-'END'
		ids = []
		for _ in range(3):
		    client = Client()
		    ids.append(client('CLIENT', 'ID'))
		    equal(client('HELLO', 3)[b'id'], ids[-1])
		    client.close()
		equal(ids, sorted(set(ids)))
	END
}

@test "INFO has the fields that clients check, by section" {
	converse --twice <<-'END'
		INFO                  -> $... # Server\r\n...redis_version:7.0.0\r\n...\nloading:0\r\n...\nrole:master\r\n...
		INFO persistence      -> $... # Persistence\r\nloading:0\r\n...
		INFO nosuch ; PING    -> $0  +PONG
		HELLO 3 ; INFO SERVER -> %7 ... =... txt:# Server\r\n...
	END
}

@test "CONFIG GET returns the matching settings, and CONFIG SET is refused" {
	converse --twice <<-'END'
		CONFIG GET databases            -> *2 $9 databases $2 16
		CONFIG GET datab* nosuch        -> *2 $9 databases $2 16
		CONFIG GET nosuch               -> *0
		CONFIG GET                      -> -ERR wrong number of arguments for 'config|get' command
		HELLO 3 ; CONFIG GET databases  -> %7 ... %1 $9 databases $2 16
		CONFIG GET nosuch               -> %0
		CONFIG SET databases 1          -> -ERR ...SET...
	END
}

@test "COMMAND describes each command and finds its keys" {
	scenario <<-'END'
		client = Client()
		table = {entry[0]: entry for entry in client('COMMAND')}
		equal(client('COMMAND', 'COUNT'), len(table))
		equal(sorted(client('COMMAND', 'LIST')), sorted(table))
		equal(client('COMMAND', 'INFO', 'GET', 'nosuch'), [table[b'get'], None])
		equal(client('COMMAND', 'DOCS'), [])
		for name, *shape in (b'get', 2, 1, 1, 1), (b'mset', -3, 1, -1, 2), (b'del', -2, 1, -1, 1), (b'ping', -1, 0, 0, 0):
		    equal([table[name][1], *table[name][3:6]], shape)
		assert '+readonly' in table[b'get'][2] and '+write' in table[b'set'][2]
		equal(client('COMMAND', 'GETKEYS', 'MSET', 'a', 1, 'b', 2), [b'a', b'b'])
		equal(client('COMMAND', 'GETKEYS', 'SET', 'a', 1, 'NX'), [b'a'])
		equal(client('COMMAND', 'GETKEYS', 'ECHO', 'a'), '-ERR The command has no key arguments')
		equal(client('COMMAND', 'GETKEYS', 'nosuch', 'a'), '-ERR Invalid command specified')
		equal(client('COMMAND', 'GETKEYS', 'GET', 'a', 'b'), '-ERR Invalid number of arguments specified for command')
		client('HELLO', 3)
		equal(client('COMMAND', 'DOCS'), {})
	END
}

@test "no command crashes on missing or odd arguments" {
	scenario <<-'END'
		client = Client()
		words = ['', '0', '-1', 'GET', 'INFO', 'GETKEYS', 'SETNAME', 'SETINFO', 'MATCH', 'COUNT', 'AUTH', 'IFEQ']
		tails = [[], *([a] for a in words), *([a, b] for a in words[:2] + words[5:6] for b in words), *(['0', '0', a] for a in words)]
		names = [name for name in client('COMMAND', 'LIST') if name != b'quit' and b'subscribe' not in name]
		client.pipeline([[name, *tail] for name in names for tail in tails] + [['DISCARD']])
		equal(client('PING'), '+PONG')
	END
}

@test "an unknown command gets an error that names it, on one line" {
	converse --twice <<-'END'
		nosuch a b                  -> -ERR unknown command 'nosuch', with args beginning with: 'a' 'b'\x20
		""                          -> -ERR unknown command '', with args beginning with:\x20
		'a\r\n+OK' 'b\r\n:1' ; PING -> -ERR unknown command 'a  +OK', with args beginning with: 'b  :1'  +PONG
		CLIENT 'a\r\n+OK' ; PING    -> -ERR unknown subcommand 'a  +OK'... +PONG
		HELLO 3 'a\r\n+OK' ; PING   -> -ERR Syntax error in HELLO option 'a  +OK' +PONG
		'GET\x00' k                 -> -ERR unknown command 'GET...
		%s%n                        -> -ERR unknown command '%s%n'...
		SHUTDOWN                    -> -ERR unknown command 'SHUTDOWN'...
	END
}

@test "QUIT closes the connection after the earlier replies, and later commands do not run" {
	scenario <<-'END'
		empty_databases()
		client = Client()
		client.send(['INCR', 'k'], ['QUIT'], ['INCR', 'k'])
		equal(client.rest(), b':1\r\n+OK\r\n')
		client = Client()
		client.send(['MULTI'], ['INCR', 'k'], ['QUIT'], ['EXEC'])
		equal(client.rest(), b'+OK\r\n+QUEUED\r\n+OK\r\n')
		equal(Client()('GET', 'k'), b'1')
	END
}

@test "inline commands have the quotes and escapes of Redis, and mix with arrays" {
	scenario <<-'END'
		client = Client()
		for word, expected in [
		    (rb'plain', b'plain'), (rb'""', b''), (rb"''", b''), (rb'"a b"', b'a b'), (rb'a\n', rb'a\n'),
		    (rb'"\n\r\t\b\a\\\"\q"', b'\n\r\t\b\a\\"q'), (rb'"\x00\xfF\x4"', b'\0\xffx4'), (rb"'a\'b\n'", rb"a'b\n"),
		    (rb'a"b c"', b'ab c'), (b'''"'"''', b"'"), (b'\xff\xfe', b'\xff\xfe'), (b'#', b'#'),
		]:
		    for line in b'ECHO %b\r\n', b' \techo \t %b \n':
		        client.write(line % word)
		        equal(client.reply(), expected)
		client.write(b'\r\n\n  \r\n*0\r\n*-1\r\nSET k 1\n' + encode('INCR', 'k') + b'\r\nGET k\r\n')
		equal(client.replies(3), [OK, 2, b'2'])
	END
}

@test "a protocol error closes the connection after the earlier replies, and later commands do not run" {
	scenario <<-'END'
		empty_databases()
		cases = [
		    (b'ECHO "a\r\n', 'unbalanced quotes in request'), (b"ECHO 'a\r\n", 'unbalanced quotes in request'),
		    (b'ECHO "a"b\r\n', 'unbalanced quotes in request'), (b'ECHO "a\\\r\n', 'unbalanced quotes in request'),
		    (b'*x\r\n', 'invalid multibulk length'), (b'*\r\n', 'invalid multibulk length'),
		    (b'*18446744073709551617\r\n', 'invalid multibulk length'), (b'*1\r\n$-1\r\n', 'invalid bulk length'),
		    (b'*1\r\n$x\r\n', 'invalid bulk length'), (b'*1\r\n$18446744073709551620\r\n', 'invalid bulk length'),
		    (b'*1\r\n:1\r\n', "expected '$', got ':'"), (b'*1\r\n*1\r\n$4\r\nPING\r\n', "expected '$', got '*'"),
		    (b'*1\r\n\r\n', "expected '$', got ' '"), (b'*1\r\n$3\r\nPING\r\n', ''),
		]
		for count, (request, cause) in enumerate(cases, 1):
		    client = Client()
		    client.write(b'INCR k\r\n' + request + b'INCR k\r\n')
		    equal(client.reply(), count)
		    starts(client.reply(), f'-ERR Protocol error: {cause}')
		    equal(client.rest(), b'')
	END
}

@test "a command that arrives byte by byte runs once, and an incomplete one never" {
	scenario <<-'END'
		empty_databases()
		client, other = Client(), Client()
		for byte in encode('APPEND', 'k', 'a\r\n') + b'APPEND k "b c"\r\n' + encode('APPEND', 'k', 'x')[:-1]:
		    client.write(bytes([byte]))
		    other('PING')
		client.socket.shutdown(socket.SHUT_WR)
		equal(client.replies(2), [3, 6])
		client.rest()
		equal(other('GET', 'k'), b'a\r\nb c')
	END
}

@test "COMMAND LIST names an option that it does not support" {
	scenario <<-'END'
		equal(Client()('COMMAND', 'LIST', 'FILTERBY', 'PATTERN', 'g*'), "-ERR kv-redis does not support option 'FILTERBY' of COMMAND LIST")
	END
}
