#!/usr/bin/env bats
# faultline-bats(7): a second load, and a suite's own functions, variables and aliases, leave the library intact.
# bats file_tags=tool:faultline,tier:rest,unsanitized
# inputs: faultline kv kvload lincheck netfault raft-node simtime spacetime

load suites.bash

setup() {
	suites_setup
}

teardown() {
	suites_teardown
}

# with_definitions <DEFINITIONS: runs a suite that has the definitions before the load, and one that has them after it.
# Both call the library through copies of its public functions, so that the definitions can replace them all.
with_definitions() {
	local definitions name
	definitions=$(cat)
	cat >copy.bash <<-'.'
	for faultline_public in $PUBLIC; do
		eval "library_$(declare -f "$faultline_public")"
	done
	.
	sed 's/^@ test/@test/' >tests <<-'.'
	@ test "everything" {
		library_cluster_start 1 raft-node
		library_cluster_wait_leader
		library_load_start --rate 50
		library_load_wait 5
		library_node_crash n1
		library_node_restart n1
		library_insist n1 '{"type":"write","key":"x","value":1}'
		library_trace_wait '"event":"death"'
		library_proxy_start db "$FAULTLINE_SERVER"
		library_proxy_stop db
		library_assert_converged
		library_assert_linearizable
		library_cluster_stop
		library_cluster_simulate 1 1 raft-node
	}
	@ test "a node dies" {
		library_cluster_start 1 sh -c 'echo "last line" >&2; exit 3'
		library_trace_wait '"event":"death"'
	}
	.
	printf '%s\n' "$definitions" 'load faultline' 'load copy' | cat - tests >before.bats
	printf '%s\n' 'load faultline' 'load copy' "$definitions" | cat - tests >after.bats
	for name in $(scaled 'before after' after); do
		# shellcheck disable=SC2154 # eventually.bash sets patience
		# With --jobs, bats itself would call the suite's sleep.
		run clean PUBLIC="$(public_functions)" FAULTLINE_PATIENCE="$patience" bats --formatter tap "$name.bats"
		assert_line 'ok 1 everything'
		assert_line 'not ok 2 a node dies'
		assert_line '#   n1: last line'
		assert [ -s "faultline-failures/$name/2-a-node-dies/trace" ]
		refute_output --partial 'of the suite'
	done
	assert_nothing_left
}

# shellcheck disable=SC2016,SC2154 # the child shell expands $0; suites.bash sets bin
public_functions() {
	bash -c '. "$1" && compgen -A function' bash "$bin/faultline" | grep -v '^faultline_\|^command_not_found' | xargs
}

programs='cd sleep sed grep tail awk jq diff cmp seq kv kvload lincheck netfault spacetime'

# bats test_tags=long
@test "a suite's functions may have the names of the library's functions and of programs" {
	for name in $(public_functions) $programs; do
		echo "$name() { echo '$name of the suite' >&2; return 1; }"
	done >functions
	with_definitions <functions
}

# bats test_tags=long
@test "a suite's aliases may have the same names" {
	echo 'shopt -s expand_aliases' >aliases
	for name in $(public_functions) $programs; do
		echo "alias $name='echo $name of the suite; false'"
	done >>aliases
	with_definitions <aliases
}

# bats test_tags=long
@test "a suite's read-only variables may have the names of the library's outputs, or any short name" {
	with_definitions <<-'.'
	unset proxy_ports
	readonly {answer,leader,followers,cluster_dir,cluster_seed,proxy_port,proxy_ports,proxy_address,proxy_seed}=/nowhere
	readonly {nodes,node,key,keys,words,options,end,pause,seconds,number,size,from,kept,load,home}=/nowhere
	.
}

@test "the library hides no variable from a suite's callback or teardown, and leaves aliases enabled" {
	suite callbacks <<-'.'
	teardown() { run false; }
	@ test "callback" {
		end=mine pause=mine
		sees_mine() { [ "$end $pause" = 'mine mine' ]; }
		FAULTLINE_PATIENCE=1 eventually sees_mine
		cluster_start 1 raft-node
		shopt -s expand_aliases
		load faultline
		shopt -q expand_aliases
	}
	.
	suites callbacks
	assert_all_passed
}

# bats test_tags=long
@test "a second load keeps the cluster, its load, the proxies and the suite's functions" {
	suite twice <<-'.'
	teardown() { load faultline; }
	@ test "continues" {
		cluster_start 1 raft-node
		load_start --rate 50
		proxy_start db "$FAULTLINE_SERVER"
		net() { echo mine; }
		path=$PATH
		load faultline
		[ "$(net) $PATH" = "mine $path" ]
		client -s "127.0.0.1:${proxy_ports[db]}" put x 1
		proxy_stop db
		load_stop
		cluster_stop
	}
	@ test "a node dies" {
		cluster_start 1 sh -c 'exit 3'
		trace_wait '"event":"death"'
	}
	.
	suites twice
	assert_line 'ok 1 continues'
	assert_line 'not ok 2 a node dies'
	assert [ -s faultline-failures/twice/2-a-node-dies/trace ]
	assert_nothing_left
}

# bats test_tags=long
@test "a helper that is loaded again, with its teardown, does not hide a node's death" {
	printf '%s\n' 'teardown() { :; }' 'load faultline' >before.bash
	printf '%s\n' 'load faultline' 'teardown() { :; }' >after.bash
	suite helpers <<-'.'
	@ test "before" {
		cluster_start 1 sh -c 'exit 3'
		trace_wait '"event":"death"'
		load before
	}
	@ test "after" {
		cluster_start 1 sh -c 'exit 3'
		load after
		trace_wait '"event":"death"'
	}
	.
	suites helpers
	assert_line 'not ok 1 before'
	assert_line 'not ok 2 after'
	assert_equal "$(grep -c 'a node exited unexpectedly' <<<"$output")" 2
	assert_nothing_left
}

# bats test_tags=long
@test "a helper that wraps the teardown of a running cluster runs each teardown once" {
	cat >wrap.bash <<-'.'
	eval "earlier_$(declare -f teardown)"
	teardown() { echo helper >>"$BATS_TEST_DIRNAME/calls" && ((++depth < 3)) && earlier_teardown; }
	.
	suite wrapped <<-'.'
	teardown() { echo suite >>"$BATS_TEST_DIRNAME/calls"; }
	@ test "wrapped" {
		cluster_start 1 raft-node
		load wrap
		cluster_wait_leader
	}
	.
	suites wrapped
	assert_equal "$(xargs <calls)" 'helper suite'
	assert_all_passed
	assert_nothing_left
}

@test "cluster_simulate works under set -u, and ignores the suite's exported functions" {
	cat >node.jq <<-'.'
	{src: .dest, dest: .src, body: {type: (.body.type + "_ok"), in_reply_to: .body.msg_id, value: 1}}
	.
	suite exported <<-'.'
	@ test "exported" {
		sleep() { : >"$BATS_TEST_TMPDIR/called"; }
		export -f sleep
		set -u
		cluster_simulate --load '--mix write --rate 10' 1 1 jq -c --unbuffered -f node.jq
		[ ! -e "$BATS_TEST_TMPDIR/called" ]
	}
	.
	suites exported
	assert_all_passed
}
