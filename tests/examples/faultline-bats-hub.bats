#!/usr/bin/env bats
# faultline-bats(7): a test at a hub does not pass if its faults or its checks had no effect.
# bats file_tags=tool:faultline,tier:rest,unsanitized
# inputs: faultline kv netfault raft-node spacetime

load suites.bash

setup() {
	suites_setup
}

teardown() {
	suites_teardown
}

@test "a misspelt node, a skipped fault and node_log each fail a test at a hub" {
	suite hub <<-'.'
	# isolates NAME: the hub has the node n1.
	isolates() {
		cd "$BATS_TEST_TMPDIR"
		echo "{\"at\":\"0s\",\"type\":\"isolate\",\"node\":\"$1\"}" >plan
		hub_start --plan "$PWD/plan"
		socat "$FAULTLINE_SERVER" EXEC:'raft-node --volatile --id n1 --nodes n1' 3>&- &
		cluster_wait_leader n1
	}
	@ test "right" {
		isolates n1
		node_log netfault | grep listening
	}
	@ test "misspelt" {
		isolates nl
	}
	@ test "skipped" {
		isolates '?'
	}
	@ test "log" {
		isolates n1
		node_log n1
	}
	.
	suites hub
	assert_line 'ok 1 right'
	assert_line 'not ok 2 misspelt'
	assert_output --partial "a fault names 'nl', but no such node has connected"
	assert_line 'not ok 3 skipped'
	assert_output --partial 'planned faults skipped: 1'
	assert_line 'not ok 4 log'
	assert_output --partial 'a hub does not have the standard error of n1'
}
