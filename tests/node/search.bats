#!/usr/bin/env bats
# The tools of tests/node/search. tests/tools/check runs its seeds and its cases as a suite of their own.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,unsanitized
# inputs: cmd lib build/search/search build/search/virtual/*-node tests/node/search

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	cd "$BATS_TEST_DIRNAME/../.." || return
	search=${BUILD:-build}/search/search
}

@test "search: every knob that a seed can draw exists in the nodes" {
	run comm -23 <(grep -ohE '"(knob )?[A-Z]+(_[A-Z]+)+' tests/node/search/*.c | sed 's/^"\(knob \)\?//' | sort -u) \
		<({ grep -rohE 'KNOB\([A-Z_]+' cmd lib | cut -c 6- && echo GLIBC_TUNABLES; } | sort -u)
	assert_output ''
}

@test "search: a seed gives the same transcript each time" {
	"$search" --transcript --seeds 1-4 | grep -v '^#' >"$BATS_TEST_TMPDIR/first"
	"$search" --transcript --seeds 1-4 | grep -v '^#' | cmp - "$BATS_TEST_TMPDIR/first"
	grep -q ' applies ' "$BATS_TEST_TMPDIR/first"
}

@test "search: a finding is shrunk to the line that causes it, which reproduces it" {
	cat >"$BATS_TEST_TMPDIR/plan" <<-'.'
		set paxos 1
		400000 send n1 c1 {"type":"write","msg_id":1,"key":"a","value":1}
		450000 crash n2 10
		500000 send n3 c1 {"type":"status","msg_id":2,"bad":true}
	.
	run "$search" --into "$BATS_TEST_TMPDIR" "$BATS_TEST_TMPDIR/plan"
	assert_failure 1
	run cat "$BATS_TEST_TMPDIR/search-0-1.plan"
	assert_output $'# a bad request is not refused\n500000 send n3 c1 {"type":"status","msg_id":2,"bad":true}'
	run "$search" --transcript "$BATS_TEST_TMPDIR/search-0-1.plan"
	assert_failure 1
	assert_output --partial 'FOUND a bad request is not refused'
}
