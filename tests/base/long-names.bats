#!/usr/bin/env bats
# A file may have the longest name that Linux allows, although its temporary file has a suffix.
# bats file_tags=tool:hashring,tool:kv,tool:netfault,tool:raft-node,tier:quick,sanitized-only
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

@test "a data directory with the longest name is copied for a new cluster" {
	echo '{"at":2000000000,"src":"c","dest":"n1","body":{"type":"write","msg_id":1,"key":"a","value":1}}' |
		netfault --lockstep --seed 1 --until 3s -n 3 -- raft-node --data "{id}${longest%xx}"
	run -0 raft-node --id n1 --data "n1${longest%xx}/" --new-cluster-may-lose-writes
	assert [ -f n1*.old/00000001.log ]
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
