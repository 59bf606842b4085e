#!/usr/bin/env bats
# faultline-host: how it divides a memory limit among its processes.
# bats file_tags=tool:faultline-host,tier:rest,unsanitized
# inputs: faultline-host kv kv-redis netfault raft-node
# shellcheck disable=SC2030,SC2031,SC2154  # host.bash sets `started`

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load host.bash

# start_alone LINE...: starts a host without certificates.
start_alone() {
	mkdir n1
	printf '%s\n' 'name n1' 'host n1 127.0.0.1' "data $PWD/n1/data" "run $PWD/n1/run" "$@" >n1/host
	start_host n1
	on_host n1 put k v
}

# budget_of_lone_node: prints the budget of a node that has this shell's limit to itself.
budget_of_lone_node() {
	echo '{"src":"c","dest":"n1","body":{"type":"status","msg_id":1}}' |
		FAULTLINE_MEMORY_SHARE=100 raft-node --id n1 --nodes n1 --volatile 2>/dev/null | jq .body.memory_budget_bytes
}

# assert_share PERCENT: netfault has that share of the limit, and the node has from 3/4 to 7/8 of that.
assert_share() {
	local netfault share budget
	netfault=$(pgrep -P "${started[0]}" -x netfault)
	assert_equal "$(tr '\0' '\n' <"/proc/$netfault/environ" | sed -n 's/^FAULTLINE_MEMORY_SHARE=//p')" "$1"
	share=$(($(budget_of_lone_node) * $1 / 100)) budget=$(on_host n1 status | jq .memory_budget_bytes)
	((budget > share * 3 / 4 && budget <= share * 7 / 8)) || fail "the node has $budget of $share bytes"
}

@test "the node gets what the scripts and netfault leave" {
	start_alone
	assert_share 96
}

@test "kv-redis gets a part too, and the host's own share applies to all" {
	export FAULTLINE_MEMORY_SHARE=50
	start_alone 'redis-port 6379'
	assert_share 44
}

@test "check rejects an invalid share" {
	printf '%s\n' 'name n1' 'host n1 127.0.0.1' >host
	for share in 0 101 half 5.5; do
		FAULTLINE_MEMORY_SHARE=$share run -2 faultline-host -f host check
		assert_output "faultline-host: FAULTLINE_MEMORY_SHARE '$share': must be a whole percentage from 1 to 100"
	done
	FAULTLINE_MEMORY_SHARE=1 run -0 faultline-host -f host check
}
