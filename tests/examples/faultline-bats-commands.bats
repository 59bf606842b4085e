#!/usr/bin/env bats
# faultline-bats(7): file names inside commands, and the printed command that reruns a test.
# bats file_tags=tool:faultline,tier:rest,unsanitized
# inputs: faultline kv kvload lincheck netfault raft-node simtime spacetime
# shellcheck disable=SC2016 # the inner suites expand their variables

load suites.bash

setup() {
	suites_setup
	mkdir "it's here"
	cd "it's here" || return
}

teardown() {
	suites_teardown
}

@test "a state machine's script is found in each form of command" {
	printf '#!/bin/sh\nwhile read -r line; do echo "${1:-7}"; done\n' | tee seven.sh 'my seven.sh' >n1.sh
	chmod +x ./*.sh
	suite forms <<-'.'
	replies() {
		cluster_start "$@"
		[ "$(client apply 1)" = 7 ]
		cluster_stop
	}
	@ test "options of the node" {
		replies 1 raft-node --machine ./seven.sh
		replies 1 raft-node --machine 'sh seven.sh'
		replies 1 raft-node '--machine=./seven.sh 7'
		replies 1 raft-node --mach 'sh "my seven.sh"'
		replies 1 raft-node --machine './my seven.sh'
		replies 1 raft-node --machine 'A=1 sh {id}.sh'
	}
	@ test "nested commands" {
		replies 1 sh -c 'exec raft-node --machine "sh my\ seven.sh" 2>seven.sh'
		replies 1 raft-node --machine 'sh seven.sh' -- --members n1 -n 'n2=raft-node --join --machine="sh seven.sh"'
	}
	@ test "the cluster's directory takes precedence" {
		mkdir own
		echo 'while read -r line; do echo 8; done' >own/seven.sh
		cluster_start -C own 1 raft-node --machine 'sh seven.sh'
		[ "$(client apply 1)" = 8 ]
	}
	.
	suites forms
	assert_all_passed
	grep while seven.sh
}

@test "a simulation and a load find the scripts in their commands" {
	echo 'exec raft-node' >node.sh
	echo 'touch "$0.ran"; [ "$1" != read ] || echo null' >adapter.sh
	suite others <<-'.'
	@ test "simulation" {
		cluster_simulate 1 1 sh -c 'exec sh node.sh' -- --lockstep
	}
	@ test "load" {
		cluster_start 1 raft-node
		load_start --exec 'sh adapter.sh'
		eventually test -e adapter.sh.ran
	}
	.
	suites others
	assert_all_passed
}

# bats test_tags=long
@test "netfault's --client, --ready and --judge find their scripts" {
	for name in client ready judge; do echo 'touch "$0.ran"' >"$name.sh"; done
	suite options <<-'.'
	@ test "client and judge" {
		cluster_simulate 1 1 raft-node -- --client 'extra=sh client.sh' --judge='sh judge.sh'
	}
	@ test "ready" {
		# The node serves no request, so the simulation fails after the script has run.
		cluster_simulate 1 1 sleep 1000 -- --until 1s --hosts --ready 'sh ready.sh' || true
	}
	.
	suites options
	assert_all_passed
	assert_equal "$(echo ./*.ran)" './client.sh.ran ./judge.sh.ran ./ready.sh.ran'
}

# bats test_tags=long
@test "the printed command reruns exactly the failed test, whatever its name" {
	suite 'my names' <<-'.'
	word=same other=same
	fails() {
		echo "$1" >>runs
		cluster_start 1 raft-node
		false
	}
	@ test "get prints \"ok\" and a \\" { fails 1; }
	@ test "$word" { fails 2; }
	@ test "$other" { fails 3; }
	@ test "same" { fails 4; }
	@ test 'same (a|b)* [x] ^.+? {2} \$' { fails 5; }
	@ test "it's — café" { fails 6; }
	commented() { # @ test
		fails 7
	}
	.
	sed -i 's/# @ test/# @test/' 'my names.bats'
	suites 'my names'
	for number in 1 2 3 4 5 6 7; do
		grep -h '^  FAULTLINE_SEED=' "faultline-failures/my names/$number"-*/message
	done >reruns
	rm runs
	run clean bash reruns
	assert_equal "$(paste -s runs)" "$(seq 7 | paste -s)"
}
