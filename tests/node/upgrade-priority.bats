#!/usr/bin/env bats
# A cluster with priorities keeps working while some members run an earlier release.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:peers,each-protocol,unsanitized
# inputs: .git $NODE netfault kv simtime
# shellcheck disable=SC2154 # releases.bash sets older

load priority.bash
load releases.bash

# mixed_with COMMIT: n2 runs that release.
mixed_with() {
	from "$1"
	echo "$older/bin/$NODE" >n2.run
	with_priorities '' '' --priority=5 <<-'END'
		kv transfer n2
		kv put a 1
		stays 70 n2
		kv --to n2 transfer n1
		stays 55 n1
		leads_within 10 n3
		kv put a 2
		kv wait caught-up
		[ "$(kv --to n2 get a)" = 2 ]
		[ "$(kv status | jq -sc 'map(.priority), (map(.counters.bad_lines) | add)')" = $'[0,null,5]\n0' ]
	END
}

@test "a leader of 0.6.0 ignores priorities, and its followers do not hinder them" {
	mixed_with c5b20c4e
}

@test "the same holds for 0.3.0" {
	mixed_with aa330d5f
}
