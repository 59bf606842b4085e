#!/usr/bin/env bats
# faultline-host: how it divides a memory limit among its processes.
# bats file_tags=tool:faultline-host,tier:rest,unsanitized
# inputs: faultline-host kv kv-redis netfault raft-node
# shellcheck disable=SC2030,SC2031,SC2154  # host.bash sets `started`

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load host.bash

# start_alone LINE...: starts a host without certificates.  Its limit is that of a process, because a cgroup needs root.
start_alone() {
	mkdir n1
	printf '%s\n' 'name n1' 'host n1 127.0.0.1' "data $PWD/n1/data" "run $PWD/n1/run" "$@" >n1/host
	ulimit -d $((256 << 10))
	start_host n1
	on_host n1 put k v
}

# shares: prints the shares of netfault and of the node.
shares() {
	local netfault pid
	netfault=$(pgrep -P "${started[0]}" -x netfault)
	for pid in "$netfault" "$(pgrep -P "$netfault")"; do
		tr '\0' '\n' <"/proc/$pid/environ" | sed -n 's/^FAULTLINE_MEMORY_SHARE=//p'
	done | xargs
}

@test "the node gets what the scripts and netfault leave" {
	start_alone
	assert_equal "$(shares)" '95 79'
}

@test "kv-redis gets a part too, and the host's own share applies to all" {
	export FAULTLINE_MEMORY_SHARE=50
	start_alone 'redis-port 6379'
	assert_equal "$(shares)" '43 35'
}

@test "check rejects an invalid share" {
	printf '%s\n' 'name n1' 'host n1 127.0.0.1' >host
	for share in 0 101 half 5.5; do
		FAULTLINE_MEMORY_SHARE=$share run -2 faultline-host -f host check
		assert_output "faultline-host: FAULTLINE_MEMORY_SHARE '$share': must be a whole percentage from 1 to 100"
	done
	FAULTLINE_MEMORY_SHARE=1 run -0 faultline-host -f host check
}
