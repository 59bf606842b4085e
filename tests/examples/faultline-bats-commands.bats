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

# bats test_tags=long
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

# bats test_tags=long
@test "nodes read the suite's files and their neighbours, and change none of them" {
	mkdir bin data
	for name in ready requests state state.txt conf moved argument included data/log data/log.1 app.{db,db-wal,pid} n{1,2}.conf; do echo "my $name" >"$name"; done
	printf '#!/bin/sh\ncat "$1" "${1%%/*}/included" "${0%%/*}/../included"\n' >bin/show
	chmod +x bin/show
	before=$(grep -r . . | sort)
	suite files <<-'.'
	has() { [ "$(paste -s -d , "$cluster_dir/$1")" = "$2" ]; }
	@ test "outputs" {
		cluster_start 1 sh -c 'files=$(ls); echo "$files" >seen; [ -e ready ] || mkdir data; rm -f ready; tee -a requests | raft-node'
		client put a 1
		has seen ''
		grep init "$cluster_dir/requests"
		[ "$(ls "$cluster_dir" | paste -s -d ,)" = data,n1.raft,requests,seen ]
	}
	@ test "other writers" {
		cluster_start 1 sh -c 'echo new >new; cp new state; cp new state.txt; sed -i s/my/new/ data/log; mv moved gone; cp new "$0"
			sed s/my/new/ conf >conf; cat data/log gone >seen; exec raft-node' argument
		client put a 1
		has state new
		has state.txt new
		has conf 'new conf'
		has seen 'new data/log,my moved'
	}
	@ test "derived names" {
		cluster_start 1 sh -c 'cat "$0-wal" >seen; for file in "$0-wal" "${0%.db}.pid" "$1.1"; do echo new >"$file"; done; exec raft-node' app.db data/log
		client put a 1
		has seen 'my app.db-wal'
	}
	@ test "inputs" {
		cluster_start 2 sh -c 'bin/show {id}.conf >{id}.seen; tee {id}.more <conf >/dev/null; [ {id} = n2 ] || cp state . || exit; exec raft-node'
		client put a 1
		eventually has n2.seen 'my n2.conf,my included,my included'
		eventually has n1.more 'my conf'
	}
	@ test "restarts" {
		cd "$BATS_TEST_TMPDIR"
		echo first >list
		cluster_start 1 sh -c 'sed -i "\$a start" ./list; cat ./list >"$0"; exec raft-node' "$PWD/seen"
		client put a 1
		node_restart n1
		client put a 2
		[ "$(paste -s -d , seen)" = first,start,start ]
		echo second >list
		node_restart n1
		client put a 3
		[ "$(paste -s -d , seen list)" = $'second,start\nsecond' ]
	}
	@ test "an open file" {
		cd "$BATS_TEST_TMPDIR"
		echo first >feed.txt
		cluster_start 1 sh -c 'tail -s 0.1 -f feed.txt >seen & exec raft-node'
		eventually has seen first
		echo second >>feed.txt
		eventually has seen first,second
		ln -L "$cluster_dir/feed.txt" before
		echo a-longer-replacement >feed.txt
		client put a 1
		has feed.txt a-longer-replacement
		[ "$(paste -s -d , before)" = first,second ]
	}
	@ test "simulation" {
		cluster_simulate 1 1 sh -c 'touch -r included stamp && grep -q my conf && cp conf state && rm -f ready && exec raft-node' -- --lockstep
	}
	.
	suites files
	assert_all_passed
	assert_equal "$(grep -r . . --exclude files.bats | sort)" "$before"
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
