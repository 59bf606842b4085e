#!/usr/bin/env bats
# kv-redis: the commands on strings and counters, with their exact replies.
# bats file_tags=tool:kv-redis,tier:quick,sanitized-long
# inputs: kv kv-redis netfault raft-node tests/kv-redis/rig

load kv-redis.bash

setup_file() {
	start_cluster 1 --volatile
}

@test "GET returns what SET has stored, or null" {
	converse --twice <<-'END'
		GET k                 -> $-1
		SET k hello           -> +OK
		GET k                 -> $5 hello
		set k ""              -> +OK
		gEt k ; GET K         -> $0  $-1
	END
}

@test "SET with NX, XX and GET" {
	converse --twice <<-'END'
		SET k a XX ; GET k        -> $-1 $-1
		SET k a XX GET ; GET k    -> $-1 $-1
		SET k a nx ; GET k        -> +OK $1 a
		SET k b NX ; GET k        -> $-1 $1 a
		SET k b NX GET ; GET k    -> $1 a $1 a
		SET k b xx XX ; GET k     -> +OK $1 b
		SET k c get XX ; GET k    -> $1 b $1 c
		SET k d GET ; GET k       -> $1 c $1 d
		SET l a GET NX ; GET l    -> $-1 $1 a
		SET m a GET ; GET m       -> $-1 $1 a
		SET k e NX XX             -> -ERR syntax error
		SET k e XX NX             -> -ERR syntax error
		SET k e other             -> -ERR syntax error
		SET k e ""                -> -ERR syntax error
		GET k                     -> $1 d
	END
}

@test "SET IFEQ and DELIFEQ compare the bytes of the value" {
	converse --twice <<-'END'
		SET k a IFEQ "" ; GET k       -> $-1 $-1
		DELIFEQ k ""                  -> :0
		SET k 5                       -> +OK
		SET k a IFEQ 05 ; GET k       -> $-1 $1 5
		SET k a IFEQ 6 GET ; GET k    -> $1 5 $1 5
		SET k a ifeq 5 ; GET k        -> +OK $1 a
		SET k b IFEQ A                -> $-1
		SET k NX GET IFEQ a           -> $1 a
		SET k b IFEQ NX ; GET k       -> +OK $1 b
		SET k c IFEQ                  -> -ERR syntax error
		SET k c IFEQ b NX             -> -ERR syntax error
		SET k c XX IFEQ b             -> -ERR syntax error
		DELIFEQ k bb ; GET k          -> :0 $1 b
		DELIFEQ k b ; GET k           -> :1 $-1
	END
}

@test "SETNX, GETSET and GETDEL" {
	converse --twice <<-'END'
		SETNX k a ; SETNX k b ; GET k     -> :1 :0 $1 a
		GETSET k c ; GET k                -> $1 a $1 c
		GETSET l d ; GET l                -> $-1 $1 d
		GETDEL k ; GETDEL k ; EXISTS k    -> $1 c $-1 :0
	END
}

@test "MGET, MSET and MSETNX, also with a repeated key" {
	converse --twice <<-'END'
		MSET a 1 b x a 2                  -> +OK
		MGET a no b a                     -> *4 $1 2 $-1 $1 x $1 2
		MSETNX c 1 b y ; MGET c b         -> :0 *2 $-1 $1 x
		MSETNX c 1 d 2 c 3 ; MGET c d     -> :1 *2 $1 3 $1 2
		MSET e 1 f                        -> -ERR wrong number of arguments for 'mset' command
		MSETNX e 1 f                      -> -ERR wrong number of arguments for 'msetnx' command
		EXISTS e f                        -> :0
	END
}

@test "DEL and UNLINK count a repeated key once, and EXISTS counts it each time" {
	converse --twice <<-'END'
		MSET a 1 b 2 c 3 d ""             -> +OK
		EXISTS a no a d                   -> :3
		DEL a no a b ; DEL a              -> :2 :0
		UNLINK c d c ; UNLINK c           -> :2 :0
		EXISTS a b c d                    -> :0
	END
}

@test "INCR, DECR, INCRBY and DECRBY count in 64 bits" {
	converse --twice <<-'END'
		INCR a ; INCR a ; GET a                 -> :1 :2 $1 2
		DECR b ; DECR b ; GET b                 -> :-1 :-2 $2 -2
		INCRBY c 0 ; GET c                      -> :0 $1 0
		INCRBY c -7 ; DECRBY c -10              -> :-7 :3
		DECRBY d 5                              -> :-5
		SET n 9007199254740991 ; INCR n         -> +OK :9007199254740992
		INCR n ; GET n                          -> :9007199254740993 $16 9007199254740993
		SET n 9223372036854775806 ; INCR n      -> +OK :9223372036854775807
		INCR n                                  -> -ERR increment or decrement would overflow
		DECRBY n -1                             -> -ERR increment or decrement would overflow
		INCRBY n -9223372036854775808           -> :-1
		DECRBY n 9223372036854775807            -> :-9223372036854775808
		DECR n                                  -> -ERR increment or decrement would overflow
		DECRBY a -9223372036854775808           -> -ERR decrement would overflow
		INCR n                                  -> :-9223372036854775807
	END
}

@test "a counter and an increment must be canonical integers" {
	local text
	for text in '' x 01 -0 +1 ' 1' '1 ' 1.0 1e3 0x1 - '1\x00' 9223372036854775808 -9223372036854775809 18446744073709551617; do
		echo "SET k '$text' ; INCR k -> +OK -ERR value is not an integer or out of range"
		echo "DELIFEQ k '$text' -> :1"
		echo "INCRBY n '$text' -> -ERR value is not an integer or out of range"
		echo "DECRBY n '$text' ; EXISTS n -> -ERR value is not an integer or out of range :0"
	done | converse --twice
}

@test "APPEND and STRLEN count bytes, and TYPE is string or none" {
	converse --twice <<-'END'
		STRLEN k ; TYPE k                       -> :0 +none
		APPEND k "" ; TYPE k                    -> :0 +string
		APPEND k '\xc3' ; GET k                 -> :1 $1 \xc3
		APPEND k '\xa9' ; GET k ; STRLEN k      -> :2 $2 é :2
		INCR n ; APPEND n 0 ; INCR n            -> :1 :2 :11
		STRLEN n ; TYPE n                       -> :2 +string
	END
}

@test "RESP3 has one null for all commands" {
	converse --twice <<-'END'
		HELLO 3                                 -> %7 ...
		GET k ; GETDEL k ; SET k a XX           -> _ _ _
		GETSET k a ; SET k b NX ; SET l a GET   -> _ _ _
		MGET k no                               -> *2 $1 a _
		EXISTS k ; SETNX k b ; TYPE no          -> :1 :0 +none
		WATCH k ; DEL k ; MULTI ; EXEC          -> +OK :1 +OK _
	END
}

@test "a wrong number of arguments gets an error that names the command" {
	local command
	for command in get 'get a b' 'set a' 'setnx a' 'setnx a b c' 'getset a' 'getset a b c' getdel 'getdel a b' mget 'mset a' \
		'msetnx a' del unlink exists incr 'incr a b' decr 'decr a b' 'incrby a' 'incrby a 1 2' 'decrby a' 'decrby a 1 2' \
		'append a' 'append a b c' strlen 'strlen a b' type 'type a b' watch 'unwatch a' 'multi a' 'discard a' keys 'keys a b' \
		scan 'dbsize a' 'ping a b' echo 'echo a b' auth select 'select 1 2' client config 'delifeq a' 'delifeq a b c'; do
		echo "${command^^} -> -ERR wrong number of arguments for '${command%% *}' command"
	done | converse --twice
}

@test "keys and values may be any bytes, also those that look like JSON" {
	scenario <<-'END'
		texts = [b'', b'0', b'1', b'01', b'-0', b'-1', b'1.0', b'1e3', b'null', b'true', b'"a"', b'[1]', b'["db",1,"a"]',
		         b'{"base64":"/w=="}', b'a\0b', b'\r\n', b'\\', b'\\u0041', b'\xed\xa0\x80', b'\xc0\x80', b'\xf4\x90\x80\x80',
		         b'\xef\xbb\xbf1', b'\xef\xbf\xbf', 'é\u2028😀'.encode(), b'9007199254740991', b'9007199254740992',
		         b'-9007199254740993', bytes(range(256)), bytes(range(128))]
		texts = sorted({*texts, *(bytes([byte]) for byte in range(256))})
		empty_databases()
		client = Client()
		for database in 0, 1:
		    client('SELECT', database)
		    equal(client('MSET', *(text for text in texts for _ in range(2))), OK)
		    equal(client('MGET', *texts), texts)
		    equal(sorted(client('KEYS', '*')), texts)
		    equal(sorted(client.scan('COUNT', 7)), texts)
		    equal(client.pipeline([['APPEND', text, '!'] for text in texts]), [len(text) + 1 for text in texts])
		    equal(client('MGET', *texts), [text + b'!' for text in texts])
		    equal(client.pipeline([['DBSIZE'], ['FLUSHDB'], ['EXISTS', *texts]]), [len(texts), OK, 0])
	END
}

@test "GETRANGE counts negative positions from the end, and clips the range" {
	converse --twice <<-'END'
		GETRANGE k 0 -1 ; SET k abcdef ; GETRANGE k 1 -2        -> $0  +OK $4 bcde
		GETRANGE k -99 9223372036854775807 ; GETRANGE k 0 -99   -> $6 abcdef $1 a
		GETRANGE k 3 2 ; GETRANGE k 6 9 ; GETRANGE k -8 -9      -> $0  $0  $0...
		GETRANGE k 0 x                                          -> -ERR value is not an integer or out of range
	END
}

@test "INCRBYFLOAT stores a decimal without an exponent, and keeps the timer" {
	converse --twice <<-'END'
		INCRBYFLOAT k 1.5 ; EXPIRE k 5999999 ; INCRBYFLOAT k 5e3 -> $3 1.5 :1 $6 5001.5
		INCRBYFLOAT k -1.5 ; INCR k ; TTL k                     -> $4 5000 :5001 :599...
		INCRBYFLOAT k inf                                       -> -ERR increment would produce NaN or Infinity
		INCRBYFLOAT k " 1" ; INCRBYFLOAT k nan ; GET k          -> -ERR value is not a valid float -ERR value... $4 5001
		INCRBYFLOAT zero -1e-30                                 -> $1 0
	END
}
