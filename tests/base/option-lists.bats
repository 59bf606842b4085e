#!/usr/bin/env bats
# Options that take a comma-separated list: blanks around the items, and a list that replaces an earlier one.
# shellcheck disable=SC2154 # run sets stderr
# bats file_tags=tool:hashring,tool:raft-node,tool:paxos-node,tool:netfault,tool:kvload,tool:kv,tool:lincheck,tool:spacetime,tier:quick,sanitized-only
# inputs: hashring kv kvload lincheck netfault paxos-node raft-node spacetime

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
}

# warns TOOL OPTION EARLIER LATER: --version ends the tool after it has read the two lists.
warns() {
	run -0 --separate-stderr "$1" "$2" "$3" "$2" "$4" --version
	assert_equal "$stderr" "$1: $2 '$4' replaces the earlier list '$3': to use both, join them with a comma"
}

# write NODE ARGUMENT...: sends one write to node n3, and prints the reply.
write() {
	timeout 60 "$@" <<<'{"src":"c1","dest":"n3","body":{"type":"write","msg_id":1,"key":"x","value":1}}'
}

@test "a list that replaces an earlier one causes a warning in every tool" {
	warns hashring -n a,b c
	warns hashring --replication dc1:3 dc2:2
	warns raft-node --nodes n1 n2
	warns paxos-node --nodes n1 n2
	warns paxos-node --roles acceptor learner
	warns netfault --members n1 n2
	warns netfault --seeds 1-5 7
	warns kvload --nodes n1 n2
	warns kvload --mix read write
	warns spacetime --nodes n1 n2
	warns spacetime --types read write
}

@test "a filter, check or file of nodes that replaces an earlier one causes a warning" {
	local tool option
	while read -r tool option; do
		run --separate-stderr "$tool" "$option" a "$option" a "$option" b </dev/null
		assert_equal "$(grep replaces <<<"$stderr" | cut -d ';' -f 1)" \
			"$tool: $option 'b' replaces the earlier 'a': only the last one counts"
	done <<-'END'
		hashring --file
		hashring --only
		hashring --only-old
		kv --prefix
		kv --if
		kv --exec
		lincheck --key
		netfault --judge
		netfault --draw
	END
}

@test "the last list counts, and lists that add up or are equal cause no warning" {
	run -0 --separate-stderr hashring -n a,b -n c key
	assert_output "$(hashring -n c key)"
	run -0 --separate-stderr hashring -n a,b -n 'a, b' key
	assert_equal "$stderr" ''
	run -0 --separate-stderr netfault --nemesis loss --nemesis slow --service lin-kv --service seq-kv --version
	assert_equal "$stderr" ''
}

@test "one --nodes per name creates no cluster of one, but an existing one opens" {
	for node in raft-node paxos-node; do
		for store in --volatile "--data=$node"; do
			run -2 write "$node" "$store" --id n3 --nodes n1 --nodes n2 --nodes n3
			assert_line --partial 'give one list, as in --nodes n1,n2,n3'
			[ ! -e "$node" ]
		done
		write "$node" --data "$node" --id n3 --nodes n3
		run -0 write "$node" --data "$node" --id n3 --nodes n1 --nodes n2 --nodes n3
		assert_line --partial write_ok
	done
}

@test "--nodes can narrow an earlier list to one of its names" {
	run -0 write raft-node --volatile --id n3 --nodes n1,n2,n3 --nodes n3
	assert_line --partial write_ok
}

@test "a node ignores the blanks around the names of --nodes" {
	for node in raft-node paxos-node; do
		for list in 'n1, n2, n3' n1,n2,n3 $' n3 ,\tn2,n1 '; do
			run -0 timeout 60 "$node" --quiet --id n2 --nodes "$list" </dev/null
			refute_output --partial blanks
		done
		run -2 "$node" --volatile --id n1 --nodes 'n1, n1'
		assert_output --partial "node 'n1' is listed twice"
	done
}

@test "a directory whose names have blanks opens with the list that created it" {
	for node in raft-node paxos-node; do
		timeout 60 "$node" --id n1 <<<'{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"," n2"," n3"]}}'
		run -0 timeout 60 "$node" --id n1 --nodes 'n1, n2, n3' </dev/null
		assert_line --partial "the blanks are part of the names, as they are in the node's directory"
		run -2 timeout 60 "$node" --id n1 --nodes n1,n2,n3 </dev/null
		assert_output --partial 'belongs to another cluster'
	done
}

@test "a name keeps the blanks that --id has, and may consist of blanks" {
	run -0 timeout 60 raft-node --id ' n2' --nodes 'n1, n2' </dev/null
	assert_line --partial 'remove them from --id'
	run -0 timeout 60 raft-node --id '  ' --nodes 'n1,  ' </dev/null
	refute_output --partial blanks
}

@test "a blank name after a trailing comma causes a warning" {
	run -0 timeout 60 raft-node --volatile --id n1 --nodes 'n1, n2, n3, ' </dev/null
	assert_line "raft-node: --nodes: the blank name ' ' counts as a member: remove the extra comma"
}

@test "the other tools ignore the blanks around the items of a list" {
	assert_equal "$(seq 20 | hashring -n 'a, b=2 , c')" "$(seq 20 | hashring -n a,b=2,c)"
	assert_equal "$(seq 20 | hashring --diff 'a, b' 'a, b, c')" "$(seq 20 | hashring --diff a,b a,b,c)"
	timeout 60 netfault --lockstep --seed 1 --until 1s --trace trace -n 3 --members 'n1, n2, n3' --nemesis 'loss, slow' \
		--service 'lin-kv, seq-kv' --client "c1=kvload --lockstep --ops 9 --mix 'read, write' --nodes 'n1, n2'" \
		-- raft-node --volatile </dev/null
	run -1 grep -F '" n2"' trace
	assert_equal "$(spacetime --text --nodes 'n1, n2' trace)" "$(spacetime --text --nodes n1,n2 trace)"
	run -4 kv -s - net partition 'n1, n2 | n3' </dev/null
	assert_output --partial '[["n1","n2"],["n3"]]'
}
