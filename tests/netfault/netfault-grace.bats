#!/usr/bin/env bats
# netfault: after the grace period that follows SIGTERM, it warns only of the nodes that SIGKILL had to stop.
# bats file_tags=tool:netfault,tier:quick
# inputs: netfault tests/fixtures/nodes/echo.c tests/fixtures/nodes/slow_exit.py
# shellcheck disable=SC2154 # netfault.bash sets keeper

load netfault

slow_exit=$BATS_TEST_DIRNAME/../fixtures/nodes/slow_exit.py
idle='{"src":"n1","dest":"net","body":{"type":"idle"}}'

is_ready() {
	[ -e traced ] || [ -e untraceable ]
}

@test "a node that is only slow to exit causes no warning" {
	run -0 netfault --drain 200ms -n 1 -- python3 "$slow_exit" < <(eventually is_ready)
	[ -e traced ] || skip "ptrace is not permitted"
	refute_output --partial SIGTERM
}

@test "--lockstep: a node that is only slow to exit causes no warning" {
	run -0 netfault --lockstep --seed 1 --until 1ms -n 1 -- python3 "$slow_exit" --lockstep </dev/null
	[ -e traced ] || skip "ptrace is not permitted"
	refute_output --partial SIGTERM
}

@test "--lockstep: a node that ignores SIGTERM is killed with a warning" {
	run netfault --lockstep --seed 1 --until 1ms -n 1 -- \
		sh -c "trap '' TERM; while read -r _; do echo '$idle'; done; exec sleep 600" </dev/null
	assert_line "netfault: node 'n1' did not end within 2000 ms of SIGTERM: sending SIGKILL"
}

@test "during the shutdown, the last store node gets peer_down for the others" {
	printf '%s\n' '#!/bin/sh' "trap '' TERM; touch ready; exec grep -m 2 peer_down 3>&1 >seen" >raft-node
	chmod +x raft-node
	run -0 netfault -n n1="$keeper" -n n2="exec ./raft-node" -n n3="$keeper" < <(eventually test -e ready)
	assert_equal "$(jq -r .body.node seen | xargs)" 'n1 n3'
}
