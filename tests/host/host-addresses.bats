#!/usr/bin/env bats
# faultline-host in a network namespace: IPv6, and addresses and names that appear late.
# bats file_tags=tool:faultline-host,tier:rest,unsanitized
# inputs: faultline-certs faultline-host kv kv-redis netfault raft-node
# shellcheck disable=SC2016,SC2030,SC2031,SC2154  # host.bash sets the ports and `started`

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load host.bash

# Runs the script on standard input in private namespaces, where ./hosts is /etc/hosts and no other name resolves.
isolated() {
	local unshare=(unshare --map-root-user --net --mount-proc --pid --fork --kill-child)
	"${unshare[@]}" ip address add fd00::1 dev lo || skip 'there are no user namespaces, or no IPv6'
	touch hosts
	echo 'hosts: files' >nsswitch.conf
	{
		echo 'ip link set lo up; mount --bind hosts /etc/hosts; mount --bind nsswitch.conf /etc/nsswitch.conf'
		declare -f eventually start_host on_host as_client
		declare -p patience
		cat
	} >script
	"${unshare[@]}" bash -ex script 3>&- || fail "$(tail ./*.log)"
}

@test "hosts with IPv6 addresses serve all ports, also if an address is configured after the start" {
	# shellcheck disable=SC2317  # make_cluster calls it
	address_of() { echo "[fd00::${1#n}]"; }
	make_cluster n1 n2
	printf '%s\n' 'redis-port 6379' 'http-port 7002' >>n2/host
	isolated <<-'.'
		ip address add fd00::1 dev lo
		start_host n1 n2
		eventually grep -q 'cannot listen at .* yet' n2.log
		ip address add fd00::2 dev lo
		as_client alice --to n2 put a 1
		eventually curl -fs --noproxy '*' 'http://[fd00::2]:7002/readyz'
		printf '%s\n' 'EXISTS a' QUIT |
			socat -t 60 - 'OPENSSL:[fd00::2]:6379,pf=ip6,commonname=n2,cert=alice/certs/own.pem,cafile=alice/certs/hosts.pem' | grep :1
	.
}

@test "a host resolves a peer's name again at each attempt" {
	# shellcheck disable=SC2317  # make_cluster calls it
	address_of() { echo "$1.test"; }
	make_cluster n1 n2
	echo 'listen 127.0.0.1' >>n1/host
	echo 'listen 127.0.0.2' >>n2/host
	isolated <<-'.'
		start_host n1 n2
		eventually grep -q n2.test n1.log
		printf '%s\n' '127.0.0.8 n1.test' '127.0.0.9 n2.test' >hosts
		eventually grep -qi 'n2.test.*refused' n1.log
		printf '%s\n' '127.0.0.1 n1.test' '127.0.0.2 n2.test' >hosts
		on_host n1 put a 1
	.
}

@test "lookups that hang delay neither another peer nor the stop" {
	make_cluster n1 n2
	printf 'host %s\n' 'a a.test' 'b b.test' 'c c.test' 'd d.test' >>n1/host
	echo "listen $(address_of n1)" >>n1/host
	mkfifo hosts
	isolated <<-'.'
		start_host n1
		start_host n2
		eventually on_host n1 -t 2s --to n2 status
		kill "$(cat n1/run/pid)"
		eventually test ! -e n1/run/pid
	.
}
