#!/usr/bin/env bats
# kv-redis: hashes, each of which is one value of the store.
# bats file_tags=tool:kv-redis,tier:rest,sanitized-long
# inputs: kv kv-redis netfault raft-node tests/kv-redis/rig

load kv-redis.bash

setup_file() {
	start_cluster 1 --volatile
	start_server other
}

@test "a hash keeps its fields in the order of their insertion, and disappears with the last one" {
	converse --twice <<-'END'
		HGET h a ; HLEN h ; HGETALL h ; HMGET h a   -> $-1 :0 *0 *1 $-1
		HSET h a 1 b 2 a 3 ; HMSET h c "" "" e      -> :2 +OK
		HGETALL h                                   -> *8 $1 a $1 3 $1 b $1 2 $1 c $0  $0  $1 e
		HDEL h a "" no a ; HSET h a 4 b 5           -> :2 :1
		HGETALL h                                   -> *6 $1 b $1 5 $1 c $0  $1 a $1 4
		HMGET h a no c ; HEXISTS h c ; HEXISTS h no -> *3 $1 4 $-1 $0  :1 :0
		HLEN h ; TYPE h ; EXISTS h                  -> :3 +hash :1
		HDEL h a b c ; TYPE h ; HDEL h a            -> :3 +none :0
		HSET h a 1 b                                -> -ERR wrong number of arguments for 'hset' command
		HELLO 3 ; HSET h a 1 ; HGETALL h            -> ... :1 %1 $1 a $1 1
	END
}

@test "HINCRBY covers 64 bits, and changes nothing after an error" {
	converse --twice <<-'END'
		HINCRBY h n 5 ; HINCRBY h n -7              -> :5 :-2
		HINCRBY h n -9223372036854775806            -> :-9223372036854775808
		HINCRBY h n -1                              -> -ERR increment or decrement would overflow
		HSET h s 01 ; HINCRBY h s 1                 -> :1 -ERR hash value is not an integer
		HINCRBY new n x ; EXISTS new                -> -ERR value is not an integer or out of range :0
		HMGET h n s                                 -> *2 $20 -9223372036854775808 $2 01
	END
}

@test "a command for the other type gets WRONGTYPE, and changes nothing" {
	local command
	{
		echo 'HSET h a 1 ; SET s 1 -> :1 +OK'
		for command in 'GET h' 'STRLEN h' 'INCR h' 'DECRBY h 1' 'APPEND h x' 'GETSET h x' 'GETDEL h' 'GETEX h EX 9' \
			'SET h x GET' 'SET h x IFEQ ""' 'DELIFEQ h ""' 'HGET s a' 'HMGET s a' 'HGETALL s' 'HEXISTS s a' 'HLEN s' \
			'HSET s a 1' 'HMSET s a 1' 'HDEL s a' 'HINCRBY s a 1'; do
			echo "$command -> -WRONGTYPE Operation against a key holding the wrong kind of value"
		done
		cat <<-'END'
			HGETALL h ; TTL h ; MGET h s        -> *2 $1 a $1 1 :-1 *2 $-1 $1 1
			SETNX h x ; SET h x XX ; GET h      -> :0 +OK $1 x
			DEL h ; HSET h b 2 ; HGETALL h      -> :1 :1 *2 $1 b $1 2
			SCAN 0 TYPE hash ; SCAN 0 TYPE string -> *2 $1 0 *1 $1 h *2 $1 0 *1 $1 s
		END
	} | converse --twice
}

@test "a change of a field keeps the timer and aborts a watching transaction" {
	converse <<-'END'
		HSET h a 1 b 2 ; EXPIRE h 5999999           -> :2 :1
		HSET h c 3 ; HINCRBY h a 1 ; HDEL h b       -> :1 :2 :1
		other> TTL h ; WATCH h                      -> :599... +OK
		HDEL h no                                   -> :0
		other> MULTI ; HGET h a ; EXEC ; WATCH h    -> +OK +QUEUED *1 $1 2 +OK
		HDEL h a c ; HSET h a 1 ; TTL h             -> :2 :1 :-1
		other> MULTI ; HGET h a ; EXEC              -> +OK +QUEUED *-1
	END
}

@test "kv sees a hash as one JSON value, and only that form is a hash" {
	converse <<-'END'
		HSET h name "a\x00" 7 7 '\xff' '\xfe'        -> :3
		$ kv get h                                  -> {"hash":[["name","a\u0000"],["7",7],[{"base64":"/w=="},{"base64":"/g=="}]]}
		other> HMGET h name 7 '\xff'                -> *3 $2 a\x00 $1 7 $1 \xfe
		$ kv put h '{ "hash": [ ["a", [1]] ] }'     ->
		HGETALL h                                   -> *2 $1 a $3 [1]
		$ kv put a '{"hash":[]}'; kv put b '{"hash":[["a",1],2]}'; kv put c '{"hash":[["a",1]],"x":1}' ->
		TYPE a ; TYPE b ; TYPE c                    -> +string +string +string
		SET s '{"hash":[["a",1]]}'                  -> +OK
		other> TYPE s                               -> +string
	END
}

# bats test_tags=long
@test "a hash holds 4 MiB or 200,000 short fields, and a larger one is refused unchanged" {
	scenario <<-'END'
		c, too_large = Client(), '-ERR hash exceeds maximum allowed size (4 MiB)'
		value = b'\xff' * (4 * MIB - 9)
		equal(c('HSET', 'large', 'a', value, 'a', value), 1)
		equal(c.pipeline([['HSET', 'large', 'a', value + b'x'], ['HINCRBY', 'large', 'n', 1]]), [too_large] * 2)
		equal(c('HGETALL', 'large') == [b'a', value], True)
		pairs = [word for i in range(200000) for word in (i, i)]
		equal(c('HSET', 'many', *pairs), 200000)
		equal(Client('../other')('HMGET', 'many', 0, 199999, 200000), [b'0', b'199999', None])
	END
}
