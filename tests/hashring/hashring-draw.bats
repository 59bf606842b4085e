#!/usr/bin/env bats
# hashring --draw: the captions, and the moves in the diagram, which are those of real keys.
# bats file_tags=tool:hashring,tier:rest,sanitized-long
# inputs: hashring

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/sample.bash

setup() {
	top=$BATS_TEST_DIRNAME/../..
	bin=$(cd "${FAULTLINE_BIN:-$top/build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
}

# Prints "FROM TO PERCENT" for each band of the diagram on stdin.
bands() {
	sed -n "s/^<path fill='.*fill-opacity.*<title>\(.*\) to \(.*\): \([0-9.]*\) % of the keys.*/\1 \2 \3/p"
}

@test "each band is within half a per cent of the keys that move between its nodes" {
	for layout in $(scaled 'ring hrw maglev gomemcache pymemcache' 'ring hrw gomemcache'); do
		change=(-a "$layout" --diff 'a:1,b:1,c:1,d:1' 'a:1,b:1,c:1,e:1,f:1')
		hashring "${change[@]}" --draw | bands >drawn
		seq -f 'key:%g' 100000 | hashring "${change[@]}" --summary | jq -r 'select(.from) | "\(.from) \(.to) \(.keys / 1000)"' >counted
		assert [ -s counted ]
		run awk '{ d[$1 " " $2] += FILENAME == "drawn" ? $3 : -$3 } END { for (p in d) if (d[p] ^ 2 > 0.25) print p, d[p] }' drawn counted
		assert_equal "$layout: $output" "$layout: "
	done
}

@test "the nodes that lose least are drawn as one" {
	hashring --diff "$(seq -s , -f n%g 30)" "$(seq -s , -f n%g 31)" --draw | bands >drawn
	assert_equal "$(wc -l <drawn)" 12
	assert_regex "$(tail -n 1 drawn)" '^19 other nodes n31 '
}

@test "--draw reads no keys" {
	seq 10 >keys
	{ hashring --diff a,b a,b,c --draw >/dev/null; cat >unread; } <keys
	cmp keys unread
}

@test "Redis's unassigned slots have a bar, and are not called a node" {
	printf '%040d 10.0.0.1:1@2 master - 0 0 1 connected 0-%d\n' 1 12287 >partial
	printf '%040d 10.0.0.1:1@2 master - 0 0 1 connected 0-%d\n' 1 16383 >full
	run hashring --like redis -f partial --draw
	assert_output --partial '<desc>1 node. 25.0 % of the keys have no owner.'
	assert_line --regexp "\(unassigned\)</text><rect .*>25.00<"
	refute_output --partial drained
	run hashring --like redis --diff partial full --draw
	refute_output --regexp 'removed|no owner'
	run hashring --like redis --diff full partial --draw
	refute_output --regexp '>new<|drained'
}

@test "a move that is too small for the samples is not reported as 0 %" {
	run -0 hashring -a hrw --diff a=1000000,b=1000000 a=1000000,b=1000000,c --draw
	assert_output --regexp '3 after: (less than 0.001|&lt;0.001) % of the keys move \(ideal: &lt;0.001 %\)'
	run -0 hashring -a hrw --diff a=10000,b=10000 a=10000,b=10000,c --draw
	assert_output --regexp '3 after: 0.00[1-9] % of the keys move'
	assert_equal "$(bands <<<"$output")" ''
}

# bats test_tags=long
@test "only layouts that visit every node take fewer samples of a large fleet" {
	seq -f 'n%g:1' 5000 >nodes
	run -0 hashring -a jump --diff nodes nodes --draw
	assert_output --partial 'from 262144 samples'
	run -0 hashring -a pymemcache --diff nodes nodes --draw
	assert_output --partial 'from 4096 samples'
}

@test "the balance is given in per cent of the fair share" {
	run -0 hashring -n a,b,c --points 32 --draw
	assert_output --partial 'The fullest node, b, is 5.6 % above its fair share. The emptiest is 4.4 % below.'
	assert_line --regexp '>31.86<.*>−4.4 %<'
	run -0 hashring -a maglev -n a,b=2,c=100 --draw
	assert_output --partial 'is 0.1 % above its fair share. The emptiest is 0.0 % below.'
}

@test "no bar has a negative width, whatever the number of nodes and their names" {
	for count in 1 20 200; do
		nodes=$(seq -s , -f 'cache-session-store.eu-west-1a.example.com-%g=2' "$count")
		run -0 hashring --points 2 --diff "$nodes" "$nodes,new" --draw
		assert_line --index 0 --partial "width='830'"
		refute_output --partial "width='-"
	done
}
