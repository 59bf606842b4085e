#!/usr/bin/env bats
# faultline-bats(7): the page of a test that fails in real time.
# bats file_tags=tool:faultline,tier:peers,slow
# inputs: faultline kv kvload lincheck netfault raft-node simtime spacetime
# inputs: tests/fixtures/nodes/replica.py
# shellcheck disable=SC2016,SC2154 # the inner suites expand variables; suites.bash sets top, bin, page and text

load suites.bash

setup() {
	suites_setup replica.py
}

teardown() {
	suites_teardown
}

@test "the page of a stale read highlights its operations on the trace's clock, also in a second load" {
	suite stale <<-'.'
	@ test "stale" {
		cluster_start 2 python3 replica.py stale
		load_start --to n1 --keys 1 --mix write --ops 50
		load_wait
		net isolate n2
		load_start --to n1 --keys 1 --mix write --ops 50 --first-value 1000
		load_wait
		load_start --to n2 --keys 1 --mix read --ops 5
		load_wait
		assert_linearizable
	}
	.
	suites stale
	assert_one_page
	assert_heading 'the history is not linearizable:'
	assert_regex "$text" 'failure +stale read at [0-9]{1,3}\.[0-9]+ s of real time'
	assert_regex "$text" 'client 200000[0-4] = c[0-9a-f]+-[0-4] on n2, [^:]*: read key'
	assert_regex "$text" 'faults +isolate n2 since'
	assert_regex "$text" 'n1 > n2 [^}]*"value": 10[0-9]+}  LOST \(partition\)'
	grep -q 'stale read, client 200000.: read' "${page%/*}/picture.svg"
	assert [ "$(xmllint --xpath 'round(/*/@height)' "${page%/*}/picture.svg")" -le 1400 ]
}

@test "the page of diverged replicas lists the lost message of the differing key, and no other key" {
	suite lost <<-'.'
	@ test "lost" {
		cluster_start 2 python3 replica.py
		load_start --to n1 --keys 3 --mix write --ops 60
		load_wait
		net isolate n2
		ask n1 '{"type":"write","key":"0000000000000001","value":777}'
		net heal
		ask n1 '{"type":"write","key":"0000000000000002","value":888}'
		ask n2 '{"type":"status"}'
		FAULTLINE_PATIENCE=3 assert_converged
	}
	.
	suites lost
	assert_one_page
	assert_heading 'the nodes differ after 3 s'
	assert_regex "$text" 'n1 > n2 [^}]*"value": 777}  LOST \(partition\)'
	refute_regex "$text" '"value": 888'
	grep -q 'the last write: write [^<]* 777' "${page%/*}/picture.svg"
}

# bats test_tags=long
@test "if nodes have applied different numbers of entries, the page finds a key that differs" {
	suite lags <<-'.'
	@ test "lags" {
		cluster_start 3 raft-node
		client put a 1
		client put x 1
		assert_converged
		net isolate n3
		cluster_wait_leader n1 n2
		insist n1 '{"type":"write","key":"x","value":2}'
		FAULTLINE_PATIENCE=3 assert_converged
	}
	.
	suites lags
	assert_one_page
	assert_heading 'the nodes differ after 3 s: n1 has applied'
	assert_regex "$text" 'The last writes to key "x"'
}

@test "the page of a timeout shows the exception of a node that has died, and the node's last input" {
	suite dies <<-'.'
	@ test "dies" {
		cluster_start 2 python3 replica.py exception
		ask n1 '{"type":"write","key":"x","value":13}'
		trace_wait '"event":"death"'
		FAULTLINE_PATIENCE=1 trace_wait never
	}
	.
	suites dies
	assert_one_page
	assert_heading 'nothing in the trace matches never'
	assert_regex "$text" 'involved +n2 exited with status 1'
	assert_regex "$text" 'replica.py", line [0-9]+, in handle'
	assert_regex "$text" 'n1 > n2 [^}]*"value": 13}'
}

@test "the heading is the test's own assertion and not a tolerated failure, and its markup stays text" {
	suite own <<-'.'
	@ test "own" {
		cluster_start 2 python3 replica.py
		assert_linearizable || true
		node_pause n2
		tell n2 '{"type":"read","msg_id":1,"key":"early"}'
		for _ in 1 2 3 4 5 6; do insist n1 '{"type":"write","key":"x","value":"<script>"}'; done
		[ "<b>" = mine ]
	}
	.
	suites own
	assert_one_page
	assert_heading '.*&lt;b&gt;.* = mine'
	assert_regex "$text" 'test +own \(own.bats, line 8\)'
	assert_regex "$text" '"value":"<script>"}  reply at'
	assert_regex "$text" '"key":"early"}'
	run -1 grep -e '<script' -e '<b>' "$page"
}

# bats test_tags=long
@test "a hub, a proxy, a proxy with a cluster and a crash test each name one page" {
	local body
	for body in 'hub_start' 'proxy_start web localhost:1' 'cluster_start 1 raft-node; proxy_start db "$FAULTLINE_SERVER"' \
		"assert_crash_safe --setup 'echo old >f' --check '[ -s f ]' -- sh -c 'echo new >f'"; do
		printf '@ test "one" {\n%s\nfalse\n}\n' "$body" | suite one
		suites one
		assert_one_page
	done
	assert_nothing_left
}

@test "without spacetime, the page has no diagram and the test has no further error" {
	mkdir tools
	cp "$bin/netfault" tools
	ln -s "$bin"/{kv,raft-node} tools
	printf '#!/bin/sh\necho "spacetime: not found" >&2; exit 127\n' >tools/spacetime
	chmod +x tools/spacetime
	suite bare <<-'.'
	@ test "bare" {
		cluster_start 1 raft-node
		false
	}
	.
	suites FAULTLINE_BIN="$PWD/tools" bare
	assert_one_page
	refute_output --partial 'not found'
	run -1 grep '<img' "$page"
}
