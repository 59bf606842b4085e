#!/usr/bin/env bats
# faultline-bats(7): cluster_simulate with --seeds, and the shrinking of its failures.
# bats file_tags=tool:faultline,tier:peers,slow
# inputs: faultline kv kvload lincheck netfault raft-node simtime spacetime
# inputs: tests/fixtures/nodes/replica.py
# shellcheck disable=SC2154 # suites.bash sets top, bin, page and text

load suites.bash

setup() {
	suites_setup replica.py
}

teardown() {
	suites_teardown
}

# Runs the netfault command that the failed suite has printed.
repeat_without_bats() {
	run clean sh -c "$(sed -n 's/^#   \(netfault --seed \)/\1/p' <<<"$output")"
}

@test "a search that passes takes --seeds in either place, and leaves nothing" {
	suite good <<-'.'
	@ test "before" {
		cluster_simulate --seeds 1-2 --load '--rate 50' 1 3 raft-node -- --nemesis partition --every 300ms --jobs 1
		[ -z "$(ls -A "$BATS_TEST_TMPDIR")" ]
	}
	@ test "after" {
		set -u
		cluster_simulate 1 1 raft-node -- --seeds=3,5 --keep-going --shrink 1s
	}
	.
	suites good
	assert_all_passed
}

# bats test_tags=long
@test "a search fails if the run ends before the final reads, for the test's own judge, and for gaps under --strict" {
	suite bad <<-'.'
	@ test "cut" {
		cluster_simulate --seeds 1 1 1 raft-node -- --until 5s --shrink 0s
	}
	@ test "judge" {
		cluster_simulate --seeds 1 1 1 raft-node -- --judge 'echo mine; false' --shrink 0s
	}
	@ test "gaps" {
		cluster_simulate --seeds 1 1 1 raft-node -- --nemesis pause --every 1000s --strict --shrink 0s
	}
	@ test "gaps of one seed" {
		cluster_simulate 1 1 raft-node -- --seed 1 --nemesis pause --every 1000s --strict --shrink 0s
	}
	@ test "range" {
		cluster_simulate --seeds many 1 1 raft-node
	}
	.
	suites bad
	refute_line --regexp '^ok'
	assert_line --partial 'faultline: cluster_simulate: the run ended before the final reads'
	assert_line --partial 'faultline: seed 1 fails: mine; '
	assert_line --partial 'the nemesis started no fault'
	assert_line --partial "netfault: --seeds 'many'"
	assert_nothing_left
}

# bats test_tags=long
@test "a divergence is shrunk to its fault, and both printed commands reproduce it after the test" {
	mkdir "it's here"
	cd "it's here" || return
	printf '{"at":"%s","type":"isolate","node":"%s","for":"%s"}\n' 100ms n2 50ms 300ms n2 50ms 900ms n3 1s >plan
	suite lost <<-'.'
	@ test "lost" {
		cp ../replica.py "$BATS_TEST_TMPDIR"
		cluster_simulate --load '--to n1' 1 3 python3 "$BATS_TEST_TMPDIR/replica.py" -- --seeds 4-9 --plan plan --lockstep --shrink 2m
	}
	.
	suites lost
	assert_one_page
	assert_equal "$page" "$PWD/faultline-failures/lost/1-lost/seed-4/index.html"
	assert_heading 'the nodes differ, 20 s after the last fault'
	assert_regex "$text" 'seed +4, shrunk in [0-9]+ runs to 1 fault'
	assert_regex "$text" 'n1 > n3 [^}]*}  LOST \(partition\)'
	assert_line --partial '#   FAULTLINE_SEED=4 bats '
	repeat_without_bats
	assert_failure 1
	assert_line --partial 'faultline: the nodes differ'
	sed -i 's/--shrink 2m/--shrink 0s/' lost.bats
	suites FAULTLINE_SEED=77 lost
	assert_line --partial '# seed 77 fails: '
	assert_equal "$(echo faultline-failures/lost/*/seed-*)" faultline-failures/lost/1-lost/seed-77
}

# bats test_tags=long
@test "a single seed with a stale read is shrunk, although every seed fails, and the original run is kept too" {
	suite stale <<-'.'
	@ test "stale" {
		cluster_simulate --load '--nodes n1,n2' 3 2 python3 replica.py stale -- --seed 1 --delay 20ms --lockstep --shrink 2m
	}
	.
	suites stale
	assert_one_page
	assert_heading 'the history is not linearizable:'
	assert_regex "$text" 'on n2, [^:]*: read key'
	assert [ $((3 * $(wc -l <"${page%/*}/history"))) -lt "$(wc -l <"${page%/*}/../history")" ]
	repeat_without_bats
	assert_failure 1
	assert_output --partial 'stale read'
}

# bats test_tags=long
@test "with --keep-going, the one page that is named links to the page of the other cause" {
	cat >draw <<-'.'
	#!/bin/sh
	[ "$FAULTLINE_SEED" = 1 ] || echo '{"at":"0s","type":"isolate","node":"n2","for":"1s"}'
	.
	chmod +x draw
	suite two <<-'.'
	@ test "two" {
		cluster_simulate --load '--to n1' 1 2 python3 replica.py exception -- --seeds 1-2 --keep-going --shrink 0s --lockstep --draw "$PWD/draw"
	}
	.
	suites two
	assert_line '# 2 of 2 seeds fail, with 2 causes:'
	assert_one_page
	assert_heading 'a node exited unexpectedly:'
	assert_regex "$text" 'ValueError: unlucky value'
	assert_regex "$text" '\.\./seed-2/index.html'
	grep -q '<h1.*the nodes differ' "${page%/*}/../seed-2/index.html"
}
