#!/usr/bin/env bats
# kv-redis: keys that expire.  Times are 5,999,999 seconds or the like, and only their first digits are compared.
# bats file_tags=tool:kv-redis,tier:quick,sanitized-only
# inputs: kv kv-redis netfault raft-node tests/kv-redis/rig

load kv-redis.bash

setup_file() {
	start_cluster 1 --volatile
	start_server other
}

@test "SET, SETEX and PSETEX set a timer in their units, and TTL and PTTL return it" {
	local at=$((EPOCHSECONDS + 7990000))
	converse --twice <<-END
		TTL k ; PTTL k ; SET k v ; TTL k ; PTTL k   -> :-2 :-2 +OK :-1 :-1
		MULTI ; SET k v EX 5 ; PTTL k ; EXEC        -> ... +OK :5000
		MULTI ; SET k v px 1500 ; TTL k ; EXEC      -> ... +OK :2
		MULTI ; SETEX k 7 v ; PTTL k ; EXEC         -> ... +OK :7000
		MULTI ; PSETEX k 1499 v ; TTL k ; EXEC      -> ... +OK :1
		SET k a EXAT $at                            -> +OK
		TTL k                                       -> :79...
		SET k b XX PXAT ${at}000 GET                -> \$1 a
		SET k c NX EX 1 ; TTL k                     -> \$-1 :79...
		SET k d EXAT 1 GET ; EXISTS k               -> \$1 b :0
		SET EX PX ; SET EX v IFEQ PX ; TTL EX       -> +OK +OK :-1
	END
}

@test "INCR, APPEND and KEEPTTL keep the timer, and other writes remove it" {
	local command
	{
		for command in 'INCR k' 'DECRBY k 2' 'APPEND k x' 'SET k v KEEPTTL' 'SETNX k v' 'GETEX k'; do
			printf '%s\n' 'SET k 1 EX 5999999 -> +OK' "$command -> ..." 'TTL k -> :599...'
		done
		for command in 'SET k v' 'GETSET k v' 'MSET k v' 'DEL k ; INCR k' 'DEL k ; SET k v KEEPTTL' 'PERSIST k' \
			'GETEX k PERSIST' 'PERSIST k ; INCR k' 'SET k 2 ; INCR k'; do
			printf '%s\n' 'SET k 1 EX 5999999 -> +OK' "$command -> ..." 'TTL k -> :-1'
		done
	} | converse --twice
}

@test "EXPIRE and its relatives obey NX, XX, GT and LT, and a time in the past deletes the key" {
	local at=$((EPOCHSECONDS + 7990000))
	converse --twice <<-END
		EXPIRE k 9 ; PERSIST k ; SET k v ; PERSIST k      -> :0 :0 +OK :0
		EXPIRE k 9 XX ; EXPIRE k 9 GT ; EXPIRE k 9 XX LT  -> :0 :0 :0
		EXPIRE k 5999999 NX                               -> :1
		EXPIRE k 9 NX ; EXPIRE k 9 GT ; EXPIREAT k $at LT -> :0 :0 :0
		EXPIREAT k $at XX GT                              -> :1
		TTL k ; PEXPIRE k 3999999000 LT                   -> :79... :1
		TTL k ; PERSIST k ; PEXPIREAT k ${at}000 LT       -> :399... :1 :1
		TTL k ; GETEX k EX 2999999                        -> :79... \$1 v
		TTL k ; EXPIRE k -1 GT ; EXPIRE k 0 ; EXISTS k    -> :299... :0 :1 :0
		SET k v ; GETEX k PXAT 1 ; GETEX k EX 9           -> +OK \$1 v \$-1
		SET k v ; PEXPIREAT k -9223372036854775808        -> +OK :1
		EXISTS k                                          -> :0
	END
}

@test "an invalid time or option is an error, and changes nothing" {
	converse --twice <<-'END'
		SET k old EX 315619200               -> +OK
		SET k v EX 3155760001                -> -ERR invalid expire time in 'set' command: the limit is 100 years from now
		SET k v EX 0 GET                     -> -ERR invalid expire time in 'set' command
		PSETEX k -1 v                        -> -ERR invalid expire time in 'psetex' command
		GETEX k EXAT 0                       -> -ERR invalid expire time in 'getex' command
		EXPIRE k 9223372036854775807         -> -ERR invalid expire time in 'expire' command
		SETEX k 1.5 v                        -> -ERR value is not an integer or out of range
		SET k v EX ; SET k v EX 1 PX 1       -> -ERR syntax error -ERR syntax error
		SET k v KEEPTTL EX 1                 -> -ERR syntax error
		GETEX k EX 1 PERSIST                 -> -ERR syntax error
		EXPIRE k 1 NX GT                     -> -ERR NX and XX, GT or LT options at the same time are not compatible
		EXPIRE k 1 LT GT                     -> -ERR GT and LT options at the same time are not compatible
		EXPIRE k 1 soon                      -> -ERR Unsupported option soon
		GET k ; TTL k                        -> $3 old :3156...
	END
}

@test "kv and Redis clients share timers, and EXPIRE keeps a value's JSON" {
	converse <<-'END'
		$ kv -t 60s put k '{"a":1}' --ttl 5999999s  ->
		TTL k ; EXPIRE k 2999999                    -> :599... :1
		$ kv -t 60s txn '["get","k"]'               -> ["get","k",...,{"a":1},299...]
	END
}

@test "a key expires, never early, although INCR keeps changing it" {
	scenario <<-'END'
		client = Client()
		start = time.monotonic()
		equal(client('SET', 'hits', 1, 'PX', 200), OK)
		eventually(lambda: client('INCR', 'hits') == 1)
		assert time.monotonic() - start >= 0.2
		equal(client('TTL', 'hits'), -1)
	END
}

@test "a key that expires between a fetch and its commit is not stored without a timer" {
	scenario <<-'END'
		relay = Relay()
		client = Server('-s', relay.address).client()
		equal(client('SET', 'race', 'old', 'EX', 5999999), OK)
		await_commit, release = relay.hold(is_commit)
		client.send(['SET', 'race', 'new', 'XX', 'KEEPTTL'])
		await_commit()
		equal(Client()('PEXPIRE', 'race', 1), 1)
		eventually(lambda: Client()('EXISTS', 'race') == 0)
		release()
		equal([client.reply(), client('EXISTS', 'race')], [None, 0])
	END
}

@test "WATCH notices a key that came and went, and a changed timer" {
	converse <<-'END'
		WATCH k l                 -> +OK
		other> SET k v ; DEL k    -> +OK :1
		MULTI ; EXEC ; WATCH k    -> +OK *-1 +OK
		$ kv -t 60s put k v --ttl 1ms && while kv -t 60s get k >/dev/null 2>&1; do :; done ->
		MULTI ; SET l v ; EXEC    -> +OK +QUEUED *-1
		WATCH k                   -> +OK
		other> SET l v ; DEL l k  -> +OK :1
		MULTI ; SET k v ; EXEC    -> +OK +QUEUED *1 +OK
		WATCH k                   -> +OK
		other> EXPIRE k 5999999   -> :1
		MULTI ; EXEC              -> +OK *-1
	END
}

# bats test_tags=long
@test "a MULTI of 10,000 commands is one commit, and reads more than one batch can" {
	scenario <<-'END'
		relay = Relay()
		client = Server('-s', relay.address).client()
		keys = [f'many{n}' for n in range(10000)]
		sets = [['SET', key, 'x' * 500, 'EX', 5999999] for key in keys]
		equal(client.pipeline([['MULTI'], *sets, ['EXEC']])[-1], [OK] * len(keys))
		equal(client.pipeline([['MULTI'], *(['APPEND', key, 'y'] for key in keys), ['EXEC']])[-1], [501] * len(keys))
		equal(len({(body['session'], body['seq']) for body in filter(is_commit, relay.requests)}), 2)
		assert client('TTL', keys[-1]) > 5990000
		equal(client('DEL', *keys), len(keys))
	END
}

@test "a command whose keys keep expiring pauses expiry until it has committed" {
	scenario <<-'END'
		relay = Relay()
		keys = [f'fading{n}' for n in range(40)]
		equal(set(Client().pipeline([['SET', key, 1, 'EX', 5999999] for key in keys])), {OK})
		left, seen = list(keys), set()

		def has_sent(kind):
		    return any(body['type'] == kind and body.get('key') == ['expiry', 'pause'] for body in relay.requests)

		def remove_a_key(body):
		    if is_commit(body) and body['stamp'] not in seen and not has_sent('write'):
		        seen.add(body['stamp'])
		        request({'type': 'delete', 'key': left.pop()})
		    return 1

		relay.on_request = remove_a_key
		equal(Server('-s', relay.address).client()('DEL', *keys), len(left))
		eventually(lambda: has_sent('delete'))
	END
}
