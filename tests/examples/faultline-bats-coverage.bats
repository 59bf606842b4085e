#!/usr/bin/env bats
# faultline-bats(7): the account of a test that passes, and FAULTLINE_STRICT.
# bats file_tags=tool:faultline,tier:peers,slow
# inputs: faultline kv kvload lincheck netfault raft-node simtime spacetime tests/fixtures/nodes/planted.py
# shellcheck disable=SC2016,SC2154 # the inner suites expand variables; suites.bash sets top, page and text

load suites.bash

setup() {
	suites_setup planted.py
}

teardown() {
	suites_teardown
}

# partition_suite BUG: a load through a partition, in real time.
partition_suite() {
	suite partition <<-.
	@ test "partition" {
		cluster_start 3 ./planted.py node $1
		load_start --mix read,write --rate 500 --timeout 10m
		load_wait 50
		net partition n1,n2 / n3
		net heal
		load_wait 50
		assert_linearizable
	}
	.
}

@test "unconnected stores pass with a warning about the unread nodes, and fail in a strict test" {
	partition_suite unconnected
	suites partition
	assert_all_passed
	assert_line --regexp '^# faultline: [0-9]+ operations succeeded: .* after 1 fault; reads/writes: .* 0/0'
	assert_line --regexp '^# faultline: warning: no read succeeded at n., n., so .*spread the clients'
	suites FAULTLINE_STRICT=1 partition
	assert_failure
	assert_one_page
	assert_heading 'the history is not linearizable'
}

# bats test_tags=long
@test "a final read is not mistaken for the load's first request when the faults are dated" {
	suite dated <<-'.'
	FAULTLINE_STRICT=1
	@ test "dated" {
		cluster_start 2 ./planted.py node none
		load_start --keys 1 --mix write --ops 5
		load_wait
		load_start --keys 1 --mix read --rate 200
		load_wait 50
		net isolate n2
		net heal
		load_wait 50
		load_stop
		FAULTLINE_STRICT=0 assert_linearizable
	}
	.
	suites dated
	assert_line --regexp '^# faultline: [0-9]+ operations succeeded: [0-9]{2,} before'
}

# bats test_tags=long
@test "cluster_simulate runs lockstep nodes under simtime for stalls, and counts the stalls" {
	suite stalls <<-'.'
	@ test "stalls" {
		cluster_simulate 1 1 raft-node -- --nemesis stall --seed 1
	}
	.
	suites stalls
	assert_all_passed
	assert_line --regexp '^# faultline: .* 0 faults, with [0-9]+ stalls'
	refute_line --partial 'the nemesis started no fault'
}

@test "cluster_simulate stays in lockstep if another option has the value stall" {
	echo '{"at":"0s","type":"stall","node":"n1"}' >stall
	suite named <<-'.'
	@ test "named" {
		cluster_simulate 1 1 raft-node -- --plan stall --seed 1
	}
	.
	suites named
	assert_output --partial 'stall needs --hosts or --virtual'
}

@test "assert_converged leaves a file named history in the nodes' directory" {
	suite own <<-'.'
	@ test "own" {
		cluster_start -C "$BATS_TEST_TMPDIR/cluster" 1 raft-node
		echo mine >"$cluster_dir/history"
		load_start --ops 5
		load_wait
		assert_converged
		[ "$(<"$cluster_dir/history")" = mine ]
	}
	.
	suites own
	assert_all_passed
}

@test "a strict test of a correct store spreads its load, and prints one line" {
	suite correct <<-'.'
	FAULTLINE_STRICT=1
	@ test "correct" {
		cluster_start 3 raft-node
		cluster_wait_leader
		load_start --rate 200
		load_wait 100
		node_crash "$leader"
		load_wait 200
		node_restart "$leader"
		assert_linearizable
		assert_converged
		jq -se 'map(select(.type == "ok" and (.final or .probe | not)).node) | unique == ["n1", "n2", "n3"]' "$cluster_dir/../history"
	}
	.
	suites correct
	assert_all_passed
	assert_equal "$(grep -c '^#' <<<"$output")" 1
	assert_line --regexp '^# faultline: .* after 1 fault; .*writes succeeded and each node served; .*; no gaps$'
}

@test "a strict test keeps the nodes that it has chosen, and fails if a fault is still in force" {
	suite chosen <<-'.'
	@ test "chosen" {
		cluster_start 2 ./planted.py node none
		FAULTLINE_STRICT=1
		load_start --mix read,write --to n2 --ops 40
		net link 'n1>n2' delay=1ms
		load_wait
		load_start --mix read,write --to n2 --ops 40
		load_wait
		assert_linearizable
	}
	.
	suites chosen
	assert_one_page
	assert_heading 'assert_linearizable: no write succeeded after the last fault, .*end the faults before the load ends'
	run -0 jq -sc 'map(select(.type == "ok" and (.final or .probe | not)).node) | unique' "${page%/*}/history"
	assert_output '["n2"]'
}

# bats test_tags=long
@test "a simulation and a search print their accounts and warnings" {
	suite simulated <<-'.'
	@ test "both" {
		cluster_simulate 1 1 raft-node -- --nemesis pause --every 1000s
		cluster_simulate --seeds 1-2 1 1 raft-node -- --nemesis pause --every 1000s
	}
	.
	suites simulated
	assert_all_passed
	assert_equal "$(grep -c '^# faultline: [0-9]* operations succeeded: .* 0 faults; reads/writes: n1 [1-9]' <<<"$output")" 2
	assert_equal "$(grep -c '^# faultline: warning: .*the nemesis started no fault' <<<"$output")" 2
}

@test "a strict simulation fails for a store that does not recover, and its page shows the first failed write" {
	echo '{"at":"500ms","type":"kill","node":"n1","for":"100ms"}' >plan
	suite stuck <<-'.'
	@ test "stuck" {
		cluster_simulate --load '--mix read,write --think 200ms' --shrink 0s 1 1 ./planted.py node "$BUG" -- --seed 1 --virtual --plan plan
	}
	.
	suites FAULTLINE_STRICT=1 BUG=none stuck
	assert_all_passed
	suites FAULTLINE_STRICT=1 BUG=read-only stuck
	assert_one_page
	assert_heading '.*writes did not recover'
	assert_regex "$text" 'involved +client [0-9]+ [^:]*: write key [^>]*> fail 11'
}

@test "the programs may be in a directory with = in its name, and a load may write its history elsewhere" {
	mkdir label=linux
	ln -s "$bin"/* label=linux
	suite unusual <<-'.'
	@ test "unusual" {
		cluster_simulate --seeds 1 1 1 raft-node
		cluster_start 1 raft-node
		load_start --ops 20 --history "$BATS_TEST_TMPDIR/own"
		assert_converged
	}
	.
	suites FAULTLINE_BIN="$PWD/label=linux" unusual
	assert_all_passed
}

@test "a failed simulation that has used much of BATS_TEST_TIMEOUT keeps its evidence without shrinking" {
	suite late <<-'.'
	@ test "late" {
		SECONDS=2500
		cluster_simulate --shrink 10s --load '--mix read,write --think 100ms' 1 2 ./planted.py node unconnected -- --seed 1 --virtual
	}
	.
	suites BATS_TEST_TIMEOUT=10000 late
	assert_one_page
	refute_regex "$page" /seed-
}

@test "a plain simulation that fails runs once, and its evidence joins the user's files of the same names" {
	local kept=faultline-failures/plain/1-plain
	suite plain <<-'.'
	@ test "plain" {
		cluster_simulate --load "--mix read,write --think 100ms --output $PWD/load.json" 1 2 ./planted.py node unconnected -- --seed 1 --virtual
	}
	teardown() {
		rm load.json
	}
	.
	mkdir -p $kept
	echo mine | tee $kept/{index,player}.html
	suites plain
	assert_one_page
	assert_equal "$page" "$PWD/$kept/faultline-index.html"
	assert_equal "$(cat $kept/{index,player}.html)" $'mine\nmine'
	assert_line --partial 'give cluster_simulate --shrink'
	assert [ ! -e load.json ]
}
