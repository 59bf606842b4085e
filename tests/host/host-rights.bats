#!/usr/bin/env bats
# faultline-host with `allow` lines: two applications share a cluster over TLS.
# bats file_tags=tool:faultline-host,tier:rest,unsanitized
# inputs: faultline-certs faultline-host kv kv-redis netfault raft-node
# shellcheck disable=SC2016,SC2030,SC2031,SC2154  # host.bash sets the ports and `started`

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load host-redis.bash

make_shared_cluster() {
	make_redis_cluster "$@"
	faultline-certs client shop billing >/dev/null
	for client in shop billing; do
		cp -r cluster/clients/$client $client
		echo "clients-port $clients_port" >>$client/host
	done
}

allow() { for name; do printf 'allow %s\n' 'shop write shop/' 'billing write billing/' >>"$name/host"; done; }

# redis_as CLIENT HOST COMMAND...
redis_as() { send "OPENSSL:$(address_of "$2"):$redis_port,cert=$1/certs/own.pem,cafile=$1/certs/hosts.pem" "${@:3}"; }

@test "two applications share three hosts, by kv and by Redis" {
	make_shared_cluster n1 n2 n3
	allow n1 n2 n3
	start_redis_host n1 n2 n3
	as_client shop put shop/cart 1
	assert_equal "$(redis_as billing n2 'SET billing/card secret')" +OK
	assert_equal "$(redis_as shop n2 'INCR shop/cart')" :2
	run -2 as_client shop get billing/card
	run -2 as_client shop delete --all
	run -2 as_client alice get shop/cart
	run redis_as shop n3 "EVAL \"return redis.call('get', 'billing/card')\" 0"
	assert_output "-NOPERM client 'shop' may not read the key \"billing/card\""
	run redis_as alice n3 'GET billing/card' 'EVAL "return 1" 0'
	assert_line --index 0 --regexp '^-NOPERM client .* may not read the key'
	assert_line --index 1 --partial 'scripts are disabled'
	assert_equal "$(on_host n1 get billing/card)" secret
	grep "refused: client 'shop'" n3.log
	run -0 as_client shop health
	refute_output --partial differ
	sed -i '/allow billing/d' n2/host
	faultline-host -f n2/host reload
	run redis_as billing n2 'GET billing/card'
	assert_output --partial NOPERM
	run -0 on_host n1 health
	assert_output --regexp 'allow lines differ between .*n2'
}

# bats test_tags=long
@test "each client has its own kv-redis, which stops with the host" {
	make_shared_cluster n1
	allow n1
	start_redis_host n1
	for client in shop billing shop; do redis_as $client n1 INFO | sed -n 's/^process_id://p'; done >pids
	redis_pid n1 >>pids
	assert_equal "$(sort -u pids | wc -l)" 3
	stop_host n1
	while read -r pid; do eventually has_exited "$pid"; done <pids
}

# bats test_tags=long
@test "the first rule ends an open watch, and removing the last rule restores all rights" {
	make_shared_cluster n1
	start_redis_host n1
	on_host n1 put billing/before 1
	as_client shop watch --initial billing/ >watched 2>watch.log &
	watch=$!
	eventually test -s watched
	allow n1
	faultline-host -f n1/host reload
	on_host n1 put billing/after 1
	wait $watch || [ $? = 2 ]
	run -1 grep after watched
	run redis_as shop n1 'GET billing/after'
	assert_output --partial NOPERM
	sed -i /^allow/d n1/host
	faultline-host -f n1/host reload
	assert_equal "$(as_client shop get billing/after)" 1
	assert_equal "$(redis_as shop n1 'EXISTS billing/after')" :1
}

# bats test_tags=long
@test "a malformed line is refused with its number, and a reload then changes nothing" {
	make_shared_cluster n1
	allow n1
	start_redis_host n1
	echo 'allow shop write' >>n1/host
	for command in check reload; do
		run -2 faultline-host -f n1/host $command
		assert_output --partial "faultline-host: n1/host:$(wc -l <n1/host): the keys are missing"
	done
	run -2 as_client shop get billing/card
}

@test "allow is refused on a trusted network" {
	printf '%s\n' 'name n1' 'host n1 127.0.0.1' 'network trusted' 'allow shop write shop/' >host
	run -2 faultline-host -f host check
	assert_output --partial "host:4: allow: 'network trusted' has no certificates"
}

@test "damaged settings are refused, because they may have lost their rules" {
	printf 'name n1\nhost n1 127.0.0.1\n' >host
	{ cat host && printf 'allow a write \0*\n'; } >nul
	{ iconv -t UTF-16 host && printf '#\0\0\xd8a\0'; } >surrogate
	for file in nul surrogate; do
		run -2 faultline-host -f $file check
		assert_output --partial "$file:3: the line is damaged"
	done
	FAULTLINE_SETTING_ALLOW=$'# comment\rshop write' run -2 faultline-host -f host check
}
