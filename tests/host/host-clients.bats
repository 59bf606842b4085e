#!/usr/bin/env bats
# shellcheck disable=SC2154  # host.bash sets the ports
# faultline-host with TLS, on loopback: slow clients, and many clients.
# bats file_tags=tool:faultline-host,tier:long,slow
# inputs: faultline-certs faultline-host kv netfault raft-node tests/host/tls_clients.py

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load host.bash

tls_clients() { python3 "$BATS_TEST_DIRNAME/tls_clients.py" "$(address_of n1)" "$clients_port" "$@"; }

@test "a client that pauses reading for a minute stays connected" {
	make_cluster n1
	start_host n1
	head -c 200000 /dev/zero | tr '\0' x | as_client alice put big --from -
	run tls_clients pause 62
	assert_output 'replies 60'
}

@test "4096 clients connect over TLS; the next one is refused and logged, and local clients are still served" {
	[ "$(ulimit -Hn)" -ge 14000 ] || skip 'ulimit -Hn is too low'
	make_cluster n1
	start_host n1
	on_host n1 put a 1
	eventually socat -u /dev/null "TCP:$(address_of n1):$clients_port"
	mkfifo finish served
	tls_clients crowd 4096 <finish >served 3>&- &
	exec 5>finish
	assert_equal "$(timeout 600 head -n 1 served)" 'served 4096'
	eventually grep -q "too many connections at .*: refused one (1 so far), because 4096 are open and that is the limit" n1.log
	on_host n1 put a 2
	exec 5>&-
	wait $!
	as_client alice put a 3
}
