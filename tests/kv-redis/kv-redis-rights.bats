#!/usr/bin/env bats
# kv-redis behind a socket that has the rights of one client.
# bats file_tags=tool:kv-redis,tier:rest,sanitized-only
# inputs: kv kv-redis netfault raft-node tests/kv-redis/clients
# shellcheck disable=SC2154  # eventually.bash sets patience

load ../lib/setup

start_servers() {
	printf 'allow shop %s\n' 'write shop/' 'read config/' 'write database 1' 'read database 2' >rules
	netfault -n 1 --listen unix:root --rights rules --listen-clients shop=unix:shop -- raft-node --volatile </dev/null 2>log 3>&- &
	servers=($!)
	kv -s unix:root -t "${patience}s" wait leader
	for client in root shop; do
		kv-redis -t "${patience}s" -s unix:$client --listen unix:$client.redis </dev/null 3>&- &
		servers+=($!)
		eventually listening $client.redis
	done
}

teardown() { kill "${servers[@]}"; }

# as CLIENT COMMAND...: prints the replies on one line.
as() { printf '%s\n' "${@:2}" | kv-redis -t "${patience}s" -s "unix:$1" | tr -d '\r' | paste -s -d ' '; }

@test "every command is allowed with its right, and gets NOPERM without it" {
	start_servers
	python3 -B "$BATS_TEST_DIRNAME/clients/rights.py" root.redis shop.redis
}

@test "a forbidden command does not fail the rest of its pipeline" {
	start_servers
	run as shop 'SET shop/a 1' 'SET billing/a 1' 'INCR shop/a'
	assert_output "+OK -NOPERM client 'shop' may not write the key \"billing/a\" :2"
}

@test "listings within the rights are complete, and cause no refusal" {
	start_servers
	as root 'MSET shop.z 1 shop/a 1 shop0 1 "\xff" 1' 'SELECT 1' 'MSET a 1 "\xff" 1' 'SELECT 10' 'SET a 1'
	run as shop 'KEYS shop/*' 'SELECT 1' DBSIZE FLUSHDB DBSIZE
	assert_output "*1 \$6 shop/a +OK :2 +OK :0"
	run -1 grep refused log
}

@test "a client neither sees nor flushes the scripts of others" {
	start_servers
	digest=$(as root 'SCRIPT LOAD "return 1"' | cut -d ' ' -f 2)
	assert_equal "$(as shop "SCRIPT EXISTS $digest" 'SCRIPT FLUSH')" '*1 :0 +OK'
	assert_equal "$(as root "SCRIPT EXISTS $digest")" '*1 :1'
}

# as_redis BODY: sends a request as a kv-redis of shop would after a takeover, and prints the replies.
as_redis() { echo '{"src":"kv-redis-1","dest":"n1","body":{"msg_id":1,'"$1"'}}' | socat -t "$patience" - UNIX-CONNECT:shop,shut-none; }

@test "a client's kv-redis receives only the messages of its channels" {
	start_servers
	as root 'PUBLISH billing/c secret'
	as root MULTI 'PUBLISH billing/c secret' 'PUBLISH shop/c own' EXEC
	as_redis '"type":"watch","key":["redis","messages"],"from":1' >events 3>&- &
	as_redis '"type":"txn","txn":[["w",["redis","messages"],[["shop/c",1]]],["get",["redis","messages"]]]' >reply 3>&- &
	as_redis '"type":"read","key":["redis","messages"]' >value 3>&- &
	eventually grep -F '[["shop/c","own"]]' events
	eventually grep txn_ok reply
	eventually grep '"code":20' value
	run -1 grep billing events reply value
}

@test "the node sends a client's kv-redis no event for the messages of other clients" {
	start_servers
	as root 'PUBLISH billing/c secret'
	as root 'PUBLISH shop/c own'
	as_redis '"type":"watch","key":["redis","messages"],"from":1,"for":3600000' >events 3>&- &
	eventually grep -F '"value":[["shop/c","own"]],"number":1,' events
}

@test "foreign messages in the batches of a client do not use up the credit of its watch" {
	start_servers
	foreign=$(printf %050000d 0)
	for i in {1..60}; do as root MULTI "PUBLISH billing/c $foreign" "PUBLISH shop/c own-$i" EXEC; done
	as_redis '"type":"watch","key":["redis","messages"],"from":1,"for":3600000' >events 3>&- &
	eventually grep -F '[["shop/c","own-60"]]' events
}

@test "a subscriber that loses its right is disconnected" {
	start_servers
	echo SUBSCRIBE config/c | socat -t 3600 - UNIX-CONNECT:shop.redis,shut-none >messages 3>&- &
	eventually grep subscribe messages
	as root 'PUBLISH config/c before'
	eventually grep before messages
	sed -i /config/d rules
	kv -s unix:root net rights
	as root 'PUBLISH config/c after'
	wait $!
	run -1 grep after messages
}
