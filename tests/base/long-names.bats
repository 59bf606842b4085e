#!/usr/bin/env bats
# A file may have the longest name that Linux allows, although its temporary file has a suffix.
# bats file_tags=tool:hashring,tool:kv,tool:netfault,tool:raft-node,tier:quick
# inputs: hashring kv netfault raft-node spacetime
# shellcheck disable=SC2154 # `run` sets the variables

load pasting.bash

longest=$(printf 'x%.0s' {1..255})

@test "a state file, a backup and a metrics file may have the longest name" {
	mkdir state backup metrics
	hashring --update --state "state/$longest" -a jump -n a
	hashring --update --state "state/$longest" -n a,b
	raft-node --id n1 --nodes n1 --volatile --metrics "metrics/$longest" </dev/null
	start_cluster -n 1 -- raft-node
	kv -s unix:net backup "backup/$longest"
	kv backup --check "backup/$longest"
	assert_equal "$(find state backup metrics -type f -printf '%f\n' | uniq -c | xargs)" "3 $longest"
}

@test "two long names with the same start have different temporary files" {
	run -4 kv -s unix:net backup "missing/${longest%x}a"
	first=$output
	run -4 kv -s unix:net backup "missing/${longest%x}b"
	refute_output "$first"
}

@test "netfault --keep finds another name for a result that has the longest name" {
	keep() { netfault --lockstep --seed 1 --keep kept --judge "echo $1 >$longest" -n 1 -- raft-node </dev/null; }
	keep first
	echo note >>"kept/$longest"
	keep second
	assert_equal "$(cat kept/x*.old "kept/$longest" | xargs)" 'first note second'
	chmod a-w "kept/$longest"
	keep third
	assert_equal "$(cat kept/netfault-x*)" third
}
