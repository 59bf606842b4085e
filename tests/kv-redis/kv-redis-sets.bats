#!/usr/bin/env bats
# kv-redis: sets, and the commands that move or delete keys of all types.
# bats file_tags=tool:kv-redis,tier:rest,sanitized-long
# inputs: kv kv-redis netfault raft-node tests/kv-redis/rig

load kv-redis.bash

setup_file() {
	start_cluster 1 --volatile
}

@test "a set has each member once, and disappears with the last one" {
	converse --twice <<-'END'
		SADD s a 1 01 '\xff' a              -> :4
		SMEMBERS s                          -> *4 $1 a $1 1 $2 01 $1 \xff
		SSCAN s 0 MATCH ?1                  -> *2 $1 0 *1 $2 01
		SISMEMBER s 1 ; SCARD s ; TYPE s    -> :1 :4 +set
		GET s ; GET s ; HLEN s              -> -WRONGTYPE... -WRONGTYPE... -WRONGTYPE...
		SREM s a 1 01 '\xff' b ; EXISTS s   -> :4 :0
	END
}

@test "an object with the field 'set' stays a string" {
	converse <<-'END'
		$ kv put old '{"set":["a"]}' ->
		TYPE old ; GET old           -> +string $13 {"set":["a"]}
	END
}

@test "RENAME moves a value of each type with its timer, and FLUSHALL empties all databases" {
	converse --twice <<-'END'
		SADD s a ; EXPIRE s 90900 ; HSET h f v ; SET t "a\nb" -> :1 :1 :1 +OK
		RENAME s h ; SMEMBERS h ; TTL h ; EXISTS s            -> +OK *1 $1 a :90... :0
		RENAMENX t h ; RENAME t t ; RENAME t h                -> :0 +OK +OK
		GET h ; EXPIRETIME h ; RENAME t h                     -> $3 a\nb :-1 -ERR no such key
		SELECT 15 ; SET '\xff' 1 ; FLUSHALL ; DBSIZE          -> +OK +OK +OK :0
		SELECT 0 ; DBSIZE                                     -> +OK :0
	END
}
