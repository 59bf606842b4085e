#!/usr/bin/env bats
# faultline-host: revoked clients, and new hosts that lack the rules of the others.
# bats file_tags=tool:faultline-host,tier:rest,unsanitized
# inputs: faultline-certs faultline-host kv kv-redis netfault raft-node tests/host/pool.py
# shellcheck disable=SC2030,SC2031,SC2154  # host.bash sets the ports and `started`

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load pool.bash

distribute() { cp cluster/clients.pem "$1/certs" && reload "$1"; }

# revoke_shop RULE...
revoke_shop() {
	make_redis_cluster n1
	add_clients shop billing
	printf '%s\n' "$@" "http-port $http_port" >>n1/host
	start_redis_host n1
	start_pool
	for port in "$clients_port" "$redis_port"; do
		for client in shop billing; do assert_pool 3 open "$client$port" $client "$port" 3; done
	done
	send "OPENSSL:$(address_of n1):$redis_port,cert=shop/certs/own.pem,cafile=shop/certs/hosts.pem" INFO >info
	faultline-certs revoke shop
	distribute n1
	for port in "$clients_port" "$redis_port"; do
		assert_pool 0 served "shop$port"
		assert_pool 0 open again shop "$port" 1
		assert_pool 3 served "billing$port"
	done
}

@test "a revocation closes one client's connections, and kills its kv-redis" {
	revoke_shop 'allow shop write shop/' 'allow billing write billing/'
	eventually shows n1 /metrics '^faultline_revocations_checksum\{id="n1"\} [1-9]'
	pid=$(grep '^process_id:' info)
	eventually has_exited "${pid#*:}"
}

# bats test_tags=long
@test "a revocation disconnects nobody else who shares a kv-redis without rights" {
	revoke_shop 'allow alice write alice/'
}

# bats test_tags=long
@test "a revocation works without rules and survives a restart, and a reissued name has only its new key" {
	revoke_shop
	mv shop thief
	add_clients shop
	assert_pool 0 open new shop "$clients_port" 1
	distribute n1
	assert_pool 1 open new shop "$clients_port" 1
	stop_host n1
	start_redis_host n1
	assert_pool 0 open old thief "$clients_port" 1
	assert_pool 1 open new shop "$clients_port" 1
}

@test "a reload with a malformed revocation applies no rule, and one with a malformed rule no revocation" {
	make_cluster n1
	start_host n1
	echo 'allow alice write alice/' >>n1/host
	echo 'revoked' >>n1/certs/clients.pem
	run -2 reload n1
	as_client alice put other 1
	faultline-certs revoke alice
	echo 'allow alice' >>n1/host
	run -2 distribute n1
	as_client alice put other 2
}

# bats test_tags=long
@test "kv health fails until every host has a revocation" {
	make_cluster n1 n2
	start_host n1 n2
	on_host n1 health
	faultline-certs revoke alice
	distribute n2
	run -1 on_host n1 health
	assert_output --partial 'a revocation is missing: clients.pem on n1 differs from that on n2'
	distribute n1
	on_host n1 health
}

# replace_n1 [RULE]: the cluster has this rule, and the new n1 has none.  alice knows only n1.
replace_n1() {
	make_cluster n1 n2 n3
	sed -i '/^host n[23] /d' alice/host
	for name in n1 n2 n3; do echo "${1-}" >>$name/host; done
	start_host n1 n2 n3
	on_host n2 put secret 1
	on_host n2 wait caught-up
	stop_host n1
	rm -r n1
	deploy n1
	printf '%s\n' "redis-port $redis_port" "http-port $http_port" >>n1/host
	start_host n1
	on_host n2 wait caught-up n1
}

assert_refuses() {
	run ! as_client alice -t 1s get secret
	run send "OPENSSL:$(address_of n1):$redis_port,cert=alice/certs/own.pem,cafile=alice/certs/hosts.pem" 'EXISTS secret'
	refute_output --regexp '^:1'
	eventually shows n1 /readyz 'it lacks the allow lines'
	eventually shows n1 /metrics '^faultline_refusing_clients\{id="n1"\} 1'
}

# Gives n1 the rule of the other hosts.
assert_rules_apply() {
	echo 'allow alice write alice/' >>n1/host
	reload n1
	as_client alice put alice/a 1
	run -2 as_client alice get secret
	eventually shows n1 /metrics '^faultline_rights_checksum\{id="n1"\} [1-9]'
	eventually shows n1 /readyz '^ok'
}

@test "a replaced host without rules refuses remote clients until it gets rules" {
	replace_n1 'allow alice write alice/'
	assert_refuses
	run -0 on_host n2 health
	assert_output --partial 'n1 serves no remote clients'
	assert_equal "$(on_host n1 get secret)" 1
	assert_rules_apply
}

# bats test_tags=long
@test "a replaced host without rules still refuses remote clients after a restart, until it gets rules" {
	replace_n1 'allow alice write alice/'
	assert_refuses
	stop_host n1
	start_host n1
	reload n1
	assert_refuses
	assert_rules_apply
}

# bats test_tags=long
@test "a replaced host without rules allows everything after the logged steps" {
	replace_n1 'allow alice write alice/'
	eventually grep -q 'refusing remote clients' n1.log
	rm "$(sed -n "s/.*all keys, remove '\(.*\)' and reload/\1/p" n1.log)"
	reload n1
	assert_equal "$(as_client alice get secret)" 1
}

# bats test_tags=long
@test "a replaced host serves by itself in a cluster without rules" {
	replace_n1
	assert_equal "$(as_client alice get secret)" 1
	eventually shows n1 /readyz '^ok'
}
