#!/usr/bin/env bats
# faultline-host: the limits and timeouts of TLS connections, and how clients share them.
# bats file_tags=tool:faultline-host,tier:rest,unsanitized
# inputs: faultline-certs faultline-host kv kv-redis netfault raft-node tests/host/pool.py
# shellcheck disable=SC2030,SC2031,SC2154  # host.bash sets the ports and `started`

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load pool.bash

# start_shared [DESCRIPTORS]: starts n1 with rules for the clients shop and billing.
start_shared() {
	make_redis_cluster n1
	add_clients shop billing
	printf '%s\n' 'allow shop write shop/' 'allow billing write billing/' "http-port $http_port" >>n1/host
	start_pool
	[ -z "${1-}" ] || ulimit -n "$1"
	start_redis_host n1
}

count_servers() { processes_of n1 | grep -c 'socat\|netfault\|kv-redis'; }

has_servers() { (($(count_servers) <= $1)); }

# bats test_tags=long
@test "connections need no process, at either port" {
	start_shared
	assert_pool 1 open first shop "$redis_port" 1
	eventually shows n1 /livez ok
	before=$(count_servers)
	assert_pool 50 open json shop "$clients_port" 50
	assert_pool 50 open redis shop "$redis_port" 50
	eventually has_servers "$before"
	eventually shows n1 /metrics '^faultline_client_connections\{id="n1",client="shop"\} 10[1-9]$'
}

# leak PORT
leak() {
	start_shared 256
	assert_pool 1 open oldest shop "$1" 1
	assert [ "$(pool open leaked shop "$1" 256)" -lt 256 ]
	assert_pool 5 open json billing "$clients_port" 5
	assert_pool 5 open redis billing "$redis_port" 5
	pool open more shop "$1" 20
	assert_pool 5 served json
	assert_pool 5 served redis
	assert_pool 1 served oldest
	on_host n1 put a 1
	grep "displaced one .* client 'shop' holds" n1.log
	eventually shows n1 /metrics '^faultline_client_connections_refused_total\{id="n1",client="shop"\} [1-9]'
	eventually shows n1 /metrics '^faultline_client_connections_refused_total\{id="n1",client="billing"\} 0$'
}

# bats test_tags=long
@test "a client that leaks connections loses its newest ones to other clients" {
	leak "$clients_port"
}

# bats test_tags=long
@test "a client that leaks Redis connections loses its newest ones to other clients" {
	leak "$redis_port"
}

# bats test_tags=long
@test "silent callers lock out no client, and are closed when their handshake times out" {
	start_shared 512
	assert_pool 1 open idle shop "$clients_port" 1
	for port in "$clients_port" "$redis_port" "$peers_port"; do pool silent "$port" "$port" 40; done
	assert_pool 1 open json billing "$clients_port" 1
	assert_pool 1 open redis billing "$redis_port" 1
	for port in "$clients_port" "$redis_port" "$peers_port"; do eventually pool_is 40 closed "$port"; done
	assert_pool 1 served idle
}

# bats test_tags=long
@test "a Redis client can send a long pipeline before it reads" {
	start_shared
	assert_pool 1 open redis shop "$redis_port" 1
	assert_pool 1000 pipeline redis 1000
}

@test "the client with the most unread output loses its connections first" {
	make_cluster n1
	add_clients shop
	printf 'allow %s write *\n' alice shop >rules
	netfault -n 'n1=raft-node --volatile' --queue 1M --listen unix:admin --certificate n1/certs/own.pem --rights rules \
		--listen-clients "*=tls:$(address_of n1):$clients_port" </dev/null 2>n1.log 3>&- &
	started+=($!)
	head -c 200000 /dev/zero | tr '\0' x | kv -s unix:admin -t "${patience}s" put big --from -
	start_pool
	assert_pool 1 open small alice "$clients_port" 1
	assert_pool 100 open large shop "$clients_port" 100
	for _ in 1 2 3; do pool flood small big; done
	for _ in 1 2 3 4; do pool flood large big; done
	eventually grep -q "client 'shop'.*closed" n1.log
	kv -s unix:admin -t "${patience}s" put last 1
	refute grep "client 'alice'.*closed" n1.log
}

# bats test_tags=long
@test "all connections have keepalive, and only those of peers a limit for unacknowledged data" {
	strace -o /dev/null true || skip 'strace cannot run here'
	make_cluster n1 n2
	start_host n2
	strace -D -f -yy --seccomp-bpf -e trace=setsockopt -o calls faultline-host -f n1/host run 2>n1.log 3>&- &
	started+=($!)
	on_host n1 put a 1
	start_pool
	assert_pool 1 open json alice "$clients_port" 1
	for socket in ":$clients_port->" ":$peers_port->" ":$peers_port]"; do
		run grep -F -e "$socket" calls
		assert_output --regexp 'TCP_KEEPIDLE, \[5\].*TCP_KEEPINTVL, \[2\].*TCP_KEEPCNT, \[3\]'
		case $socket in
		:$clients_port*) refute_output --partial 'TCP_USER_TIMEOUT, [5000]' ;;
		*) assert_output --partial 'TCP_USER_TIMEOUT, [5000]' ;;
		esac
	done
}

@test "the HTTP listener and each kv-redis are started again, also if their supervisors die" {
	start_shared
	assert_pool 1 open redis shop "$redis_port" 1
	eventually shows n1 /readyz '^ok'
	processes_of n1 | awk '$2 != "netfault" && $2 != "raft-node" { print $1 }' | xargs kill -s KILL || true
	eventually pool_is 0 served redis
	eventually pool_is 1 open redis shop "$redis_port" 1
	eventually shows n1 /readyz '^ok'
}

# bats test_tags=long
@test "a host is not ready while kv-redis does not respond, or its certificate has expired" {
	start_shared
	pid=$(redis_pid n1)
	kill -s STOP "$pid"
	eventually shows n1 /readyz 'kv-redis does not respond'
	kill -s CONT "$pid"
	eventually shows n1 /readyz '^ok'
	stop_host n1
	expire_certificate n1
	start_host n1
	eventually shows n1 /readyz 'its certificate has expired'
	eventually shows n1 /livez '^ok'
}

@test "under rules, a client whose kv-redis cannot start never reaches the one with all rights" {
	start_shared
	touch n1/run/as/shop
	assert_pool 0 open redis shop "$redis_port" 1
	rm n1/run/as/shop
	eventually pool_is 1 open redis shop "$redis_port" 1
}

@test "SIGHUP applies the first rule, which closes the remote clients of both ports" {
	make_redis_cluster n1
	start_redis_host n1
	start_pool
	assert_pool 2 open json alice "$clients_port" 2
	assert_pool 2 open redis alice "$redis_port" 2
	echo 'allow alice write alice/' >>n1/host
	kill -s HUP "$(cat n1/run/pid)"
	eventually pool_is 2 closed json
	eventually pool_is 2 closed redis
	run -2 as_client alice put other 1
}
