#!/usr/bin/env bats
# shellcheck disable=SC2030,SC2031,SC2154  # host.bash sets the ports and `started`
# faultline-host with redis-port and TLS, on loopback: redis-cli and redis-py.
# bats file_tags=tool:faultline-host,tool:raft-node,tool:paxos-node,tier:peers,each-protocol
# inputs: $NODE faultline-certs faultline-host kv kv-redis netfault tests/host/host_redis_client.py

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load host-redis.bash

# tls_cli HOST ARGUMENT...: runs redis-cli without a certificate.
tls_cli() { redis-cli -h "$(address_of "$1")" -p "$redis_port" --tls --cacert alice/certs/hosts.pem "${@:2}"; }

# cli CLIENT HOST ARGUMENT...
cli() { tls_cli "$2" --cert "$1/certs/own.pem" --key "$1/certs/own.pem" "${@:3}"; }

# redis_py CASE: a test may set in_network to a command that enters the host's network namespace.
redis_py() {
	"${in_network[@]}" /usr/bin/python3 "$BATS_TEST_DIRNAME/host_redis_client.py" "$(address_of n1)" "$redis_port" alice/certs "$1"
}

start_cluster() {
	local name
	start_redis_host "$@"
	for name; do eventually cli alice "$name" ping; done
}

# bats test_tags=long
@test "redis-cli --tls reads and writes at every host, through one kv-redis per host" {
	make_redis_cluster n1 n2 n3
	start_cluster n1 n2 n3
	assert_equal "$(cli alice n1 set greeting hello)" OK
	assert_equal "$(cli alice n2 get greeting)" hello
	assert_equal "$(cli alice n3 --scan)" greeting
	assert_equal "$(as_client alice get greeting)" hello
	assert_equal "$(cli alice n1 info | grep process_id)" "$(cli alice n1 info | grep process_id)"
}

# bats test_tags=long
@test "the port refuses plain text, and a client with no certificate, a host's, or another cluster's" {
	make_redis_cluster n1
	faultline-certs -d other host n1=127.0.0.1
	faultline-certs -d other client alice
	start_cluster n1
	run ! redis-cli -h "$(address_of n1)" -p "$redis_port" set a 1
	run ! tls_cli n1 set a 1
	run ! cli n1 n1 set a 1
	run ! cli other/clients/alice n1 set a 1
	assert_equal "$(cli alice n1 exists a)" 0
	eventually grep -q ":$redis_port': peer did not return a certificate" n1.log
}

# bats test_tags=long
@test "a reload refuses a revoked client and keeps the open connections" {
	make_redis_cluster n1
	faultline-certs client bob
	cp -r cluster/clients/bob bob
	start_cluster n1
	assert_equal "$(cli bob n1 set a 1)" OK
	mkfifo commands
	cli alice n1 <commands >replies 3>&- &
	exec 5>commands
	echo 'client id' >&5
	eventually test -s replies
	faultline-certs shut-out bob
	cp -r cluster/clients/alice/certs alice
	cp -r cluster/hosts/n1/certs n1
	faultline-host -f n1/host reload
	run ! cli bob n1 set a 2
	assert_equal "$(cli alice n1 get a)" 1
	echo 'client id' >&5
	exec 5>&-
	wait $!
	assert_equal "$(sed -n 2p replies)" "$(sed -n 1p replies)"
}

# bats test_tags=long
@test "a reload reports that a changed Redis setting needs a restart" {
	make_redis_cluster n1
	start_cluster n1
	echo 'redis-scripts off' >>n1/host
	run -0 faultline-host -f n1/host reload
	assert_output --partial 'the other changes take effect at the next restart'
}

@test "redis-py verifies the host's name; large values and long pipelines work" {
	own_certificates=yes make_redis_cluster n1
	start_cluster n1
	redis_py strict_verification
	redis_py large_value
	redis_py long_pipeline
	run ! grep faultline_redis n1.log
}

# bats test_tags=long
@test "an idle connection of redis-py stays open" {
	own_certificates=yes make_redis_cluster n1
	start_cluster n1
	redis_py idle_connection
	run ! grep faultline_redis n1.log
}

# bats test_tags=long
@test "a long pipeline does not deadlock on a link with small send buffers" {
	unshare -rn tc qdisc add dev lo root tbf rate 400mbit burst 32k latency 5ms || skip 'cannot shape a network namespace'
	own_certificates=yes make_redis_cluster n1
	unshare -rn sh -ec 'ip link set lo up mtu 1500 gso_max_segs 1
		tc qdisc add dev lo root tbf rate 400mbit burst 32k latency 5ms
		echo 4096 16384 46080 >/proc/sys/net/ipv4/tcp_wmem
		exec faultline-host -f n1/host run' 2>n1.log 3>&- &
	started+=($!)
	eventually is_serving n1
	in_network=(nsenter --target $! --user --net --preserve-credentials)
	eventually redis_py strict_verification
	redis_py long_pipeline
}
