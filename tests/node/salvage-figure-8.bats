#!/usr/bin/env bats
# --salvage on the directories that real nodes leave in Figure 8 of the Raft paper.  tests/node/figure-8 describes the states.
# bats file_tags=tool:raft-node,tier:rest,sanitized-long
# inputs: kv raft-node tests/node/figure-8
# shellcheck disable=SC2034,SC2154 # salvage.bash uses NODE, and sets top

load salvage.bash

NODE=raft-node

# reaches STATE ACKNOWLEDGED-KEYS TERMS: the terms are those of the nodes' last entries at the index of b.
reaches() {
	run -0 "$top/tests/node/figure-8" "$1"
	assert_output "$2"
	index=$(grep -h '"key":"b"' n1/*.log | cut -c 10- | jq .index)
	assert_equal "$(for id in n?; do cut -c 10- "$id"/*.log | jq -s "map(select(.index == $index))[-1].term"; done | xargs)" "$3"
}

# each_subset_gives PATTERN: a salvage of any three or more directories either refuses, or has these keys.
each_subset_gives() {
	local subset
	for subset in {n1,}\ {n2,}\ {n3,}\ {n4,}\ {n5,}; do
		(($(wc -w <<<"$subset") >= 3)) || continue
		# shellcheck disable=SC2086 # several names
		raft-node --salvage $subset >backup 2>messages || { assert_equal "$?" 3 && continue; }
		assert_regex "$(keys)" "^($1)$"
	done
}

@test "state c: either uncommitted branch may be salvaged, but not a mixture" {
	reaches c a '1 1 1 null 2'
	salvages n?
	each_subset_gives 'a b|a x'
}

@test "state d: the later leader's entries replace the entry that a majority had" {
	reaches d 'a y' '1 2 2 2 2'
	each_subset_gives 'a x y'
	damage x n2 n3 n4
	salvages n?
	assert_equal "$(keys)" 'a x y'
	damage x n5
	refuses 3 "index $index is not intact" n?
}

@test "state e: the committed entry wins over a higher term at its index" {
	reaches e 'a c' '1 1 1 null 2'
	each_subset_gives 'a b c'
	damage b n1 n2
	salvages n?
	assert_equal "$(keys)" 'a b c'
	damage b n3
	refuses 3 "index $index is not intact" n?
}
