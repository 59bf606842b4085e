#!/usr/bin/env bats
# kv-redis: MULTI, WATCH and pipelines, within one round, across connections and across two processes.
# bats file_tags=tool:kv-redis,tier:rest,sanitized-long
# inputs: kv kv-redis netfault raft-node tests/kv-redis/rig

load kv-redis.bash

setup_file() {
	start_cluster 1 --volatile
	start_server other
}

@test "EXEC runs the queued commands in order, and a failing one leaves the others alone" {
	converse --twice <<-'END'
		MULTI ; EXEC                                -> +OK *0
		MULTI ; SET k a ; INCR k ; APPEND k b       -> +OK +QUEUED +QUEUED +QUEUED
		SET k c NX XX ; MSET a 1 b ; PING ; GET k   -> +QUEUED +QUEUED +QUEUED +QUEUED
		EXEC -> *7 +OK -ERR value is not an integer or out of range :2 -ERR syntax error -ERR wrong number of... +PONG $2 ab
		GET k ; EXEC                                -> $2 ab -ERR EXEC without MULTI
	END
}

@test "queued commands are invisible until EXEC, and DISCARD drops them" {
	converse <<-'END'
		DISCARD                       -> -ERR DISCARD without MULTI
		MULTI ; INCR k                -> +OK +QUEUED
		b> SETNX k 10                 -> :1
		EXEC                          -> *1 :11
		MULTI ; INCR k ; DISCARD      -> +OK +QUEUED +OK
		MULTI ; GET k ; EXEC          -> +OK +QUEUED *1 $2 11
	END
}

@test "a command that cannot be queued aborts the transaction" {
	local command
	for command in nosuch GET 'CLIENT nosuch' 'KEYS *' 'SCAN 0' DBSIZE FLUSHDB; do
		echo "MULTI ; INCR k ; $command ; INCR k -> +OK +QUEUED -ERR ... +QUEUED"
		echo 'EXEC ; GET k -> -EXECABORT Transaction discarded because of previous errors. $-1'
	done | converse --twice
}

@test "a nested MULTI and a WATCH inside MULTI are errors that keep the transaction" {
	converse --twice <<-'END'
		MULTI ; INCR k ; MULTI        -> +OK +QUEUED -ERR MULTI calls can not be nested
		WATCH k ; EXEC                -> -ERR WATCH inside MULTI is not allowed *1 :1
		MULTI ; nosuch ; DISCARD      -> +OK -ERR unknown command ... +OK
		MULTI ; INCR k ; EXEC         -> +OK +QUEUED *1 :2
	END
}

@test "SELECT, HELLO and CLIENT SETNAME inside MULTI take effect at EXEC, and only then" {
	converse --twice <<-'END'
		SET k 10                                            -> +OK
		MULTI ; SELECT 1 ; HELLO 3 ; DISCARD                -> +OK +QUEUED +QUEUED +OK
		MGET k no                                           -> *2 $2 10 $-1
		WATCH k ; INCR k ; MULTI ; SELECT 1 ; EXEC          -> +OK :11 +OK +QUEUED *-1
		MULTI ; INCR k ; GET no ; SELECT 1 ; HELLO 3        -> +OK +QUEUED +QUEUED +QUEUED +QUEUED
		CLIENT SETNAME me ; INCR k ; GET no                 -> +QUEUED +QUEUED +QUEUED
		EXEC                                                -> *7 :12 $-1 +OK %7 ... +OK :1 _
		MGET k no ; CLIENT GETNAME                          -> *2 $1 1 _ $2 me
	END
}

@test "a write of the watching connection aborts EXEC, also in the same round" {
	converse --twice <<-'END'
		WATCH k ; MULTI ; SET k 1 ; EXEC                    -> +OK +OK +QUEUED *1 +OK
		SET k 2 ; WATCH k ; GET k ; MULTI ; INCR k ; EXEC   -> +OK +OK $1 2 +OK +QUEUED *1 :3
		WATCH k ; SET k 3 ; MULTI ; INCR k ; EXEC           -> +OK +OK +OK +QUEUED *-1
		WATCH k ; INCR k ; WATCH k ; MULTI ; EXEC           -> +OK :4 +OK +OK *-1
		WATCH no ; SET no 1 ; DEL no ; MULTI ; EXEC         -> +OK +OK :1 +OK *-1
		WATCH k no ; SETNX k 1 ; DEL no ; MULTI ; EXEC      -> +OK :0 :0 +OK *0
		WATCH k ; FLUSHDB ; MULTI ; EXEC                    -> +OK +OK +OK *-1
		WATCH k ; FLUSHDB ; MULTI ; EXEC                    -> +OK +OK +OK *0
	END
}

@test "UNWATCH, DISCARD and EXEC end all watches" {
	converse --twice <<-'END'
		WATCH k ; INCR k ; UNWATCH ; MULTI ; EXEC           -> +OK :1 +OK +OK *0
		WATCH k ; MULTI ; DISCARD ; INCR k ; MULTI ; EXEC   -> +OK +OK +OK :2 +OK *0
		WATCH k ; MULTI ; EXEC ; INCR k ; MULTI ; EXEC      -> +OK +OK *0 :3 +OK *0
		WATCH k ; INCR k ; MULTI ; EXEC ; MULTI ; EXEC      -> +OK :4 +OK *-1 +OK *0
		WATCH k ; INCR k ; MULTI ; UNWATCH ; EXEC           -> +OK :5 +OK +QUEUED *-1
		WATCH k ; INCR k ; EXEC ; MULTI ; EXEC              -> +OK :6 -ERR EXEC without MULTI +OK *-1
		WATCH k ; INCR k ; MULTI ; nosuch ; EXEC            -> +OK :7 +OK -ERR ... -EXECABORT ...
		MULTI ; EXEC                                        -> +OK *0
	END
}

@test "a write of another connection or process aborts EXEC, even if it keeps the value" {
	local writer
	for writer in b other; do
		cat <<-END
			MSET k 1 l 1 ; DEL new ; WATCH k new    -> +OK :... +OK
			$writer> INCR l ; SETNX k 2 ; DEL new   -> :2 :0 :0
			$writer> SELECT 1 ; SET k 2 ; SELECT 0  -> +OK +OK +OK
			MULTI ; INCR k ; EXEC ; WATCH k         -> +OK +QUEUED *1 :2 +OK
			$writer> SET k 2                        -> +OK
			INCR l ; MULTI ; INCR l ; EXEC ; INCR l -> :3 +OK +QUEUED *-1 :4
			WATCH k                                 -> +OK
			$writer> DEL k                          -> :1
			MULTI ; GET l ; EXEC ; WATCH new        -> +OK +QUEUED *-1 +OK
			$writer> SET new 1                      -> +OK
			MULTI ; EXEC ; WATCH k                  -> +OK *-1 +OK
			$writer> SET k 1                        -> +OK
			GET k                                   -> \$1 1
			$writer> DEL k                          -> :1
			MULTI ; EXEC ; WATCH new                -> +OK *-1 +OK
			$writer> SET new 1                      -> +OK
			WATCH new ; SELECT 1 ; MULTI ; EXEC     -> +OK +OK +OK *-1
			SELECT 0                                -> +OK
		END
	done | converse
}

@test "a write of kv aborts EXEC, also a write of null" {
	converse <<-'END'
		WATCH k                           -> +OK
		$ kv -t 1m put k null             ->
		MULTI ; EXEC ; WATCH k            -> +OK *-1 +OK
		MULTI ; GET k ; EXEC ; WATCH k    -> +OK +QUEUED *1 $4 null +OK
		$ kv -t 1m delete k               ->
		MULTI ; SET l 1 ; EXEC ; GET l    -> +OK +QUEUED *-1 $-1
	END
}

@test "of several transactions in one round that watch one key, exactly one runs" {
	scenario <<-'END'
		empty_databases()
		relay = Relay()
		server = Server('-s', relay.address)
		blocker, stale, *rivals = [server.client() for _ in range(6)]
		for count in 1, 2:
		    equal([stale('WATCH', 'other'), Client()('INCR', 'other')], [OK, count])
		    equal([client('WATCH', 'k') for client in rivals], [OK] * 4)
		    await_request, release = relay.hold(is_commit)
		    blocker.send(['SET', 'blocker', 1])
		    await_request()
		    for client in stale, *rivals:
		        client.send(['MULTI'], ['INCR', 'k'], ['EXEC'])
		    release()
		    equal([blocker.reply(), stale.replies(3)[2]], [OK, None])
		    equal(list(filter(None, [client.replies(3)[2] for client in rivals])), [[count]])
	END
}

@test "a write between the fetch and the commit repeats the round, and its connection state changes once" {
	scenario <<-'END'
		empty_databases()
		relay = Relay()
		client = Server('-s', relay.address).client()
		await_request, release = relay.hold(is_commit)
		client.send(['GET', 'no'], ['MULTI'], ['INCR', 'k'], ['SELECT', 1], ['EXEC'], ['HELLO', 3], ['INCR', 'k'], ['MULTI'])
		await_request()
		equal(Client()('SET', 'k', 10), OK)
		release()
		equal(client.input.readline(), b'$-1\r\n')
		equal(client.replies(4), [OK, QUEUED, QUEUED, [11, OK]])
		equal(client.replies(3)[1:], [1, OK])
		equal(client('EXEC'), [])
	END
}

@test "transfers through two processes keep their sum for every reader" {
	scenario <<-'END'
		empty_databases()
		clients = [Client(path) for path in ('../redis', '../other') * 2]
		transfer = [['MULTI'], ['INCR', 'a'], ['DECR', 'b'], ['EXEC'], ['MGET', 'a', 'b']]
		for _ in range(30):
		    for client in clients:
		        client.send(*transfer)
		    for client in clients:
		        equal([sum(map(int, pair)) for pair in client.replies(5)[3:]], [0, 0])
		equal(clients[0]('GET', 'a'), b'120')
	END
}

@test "a pipeline of many rounds keeps its order, and its transactions stay whole" {
	scenario <<-'END'
		empty_databases()
		commands, expected = [], []
		for i in range(1500):
		    commands += [['MULTI'], ['INCR', 'count'], ['SETNX', i, i], ['EXEC'], ['GETDEL', i - 1], ['INCRBY', 'count', 'x']]
		    expected += [OK, QUEUED, QUEUED, [i + 1, 1], b'%d' % (i - 1) if i else None, '-ERR value is not an integer or out of range']
		equal(Client().pipeline(commands), expected)
	END
}

@test "large values work in one pipeline, MGET, EXEC and DEL" {
	scenario <<-'END'
		client = Client()
		values = {f'big{i}': os.urandom(MIB) for i in range(5)}
		equal(client.pipeline([['SET', *pair] for pair in values.items()]), [OK] * 5)
		assert client.pipeline([['GET', key] for key in values]) == list(values.values())
		assert client('MGET', *values) == list(values.values())
		equal(client.pipeline([['MULTI'], *(['STRLEN', key] for key in values), ['INCR', 'big0'], ['EXEC']])[-1][:5], [MIB] * 5)
		equal([client('DEL', *values), client('EXISTS', *values)], [5, 0])
	END
}

@test "a WATCH of a key that is too long aborts the next EXEC, and no other" {
	scenario <<-'END'
		client = Client()
		transaction, watch = [['MULTI'], ['INCR', 'guarded'], ['EXEC']], ['WATCH', 'guarded', 'x' * 70000]
		replies = client.pipeline([['WATCH', 'guarded'], *transaction, watch, *transaction, *transaction])
		starts(replies[4], '-ERR key exceeds')
		equal([replies[3], replies[7], replies[10]], [[1], None, [2]])
		equal(client.pipeline([watch, ['UNWATCH'], *transaction])[-1], [3])
	END
}
