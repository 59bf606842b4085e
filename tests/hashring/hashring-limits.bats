#!/usr/bin/env bats
# hashring refuses a file of nodes beyond its limits in bounded memory, and reads a long file within them whole.
# shellcheck disable=SC2154 # `run` sets stderr
# bats file_tags=tool:hashring,tier:rest,unsanitized
# inputs: hashring

bats_require_minimum_version 1.5.0
load hashring
load ../lib/sample.bash

in_200_mb() {
	(ulimit -v 200000 && exec hashring "$@")
}

# Prints 40 MB of comments between two nodes.
long_file() {
	echo first
	yes "#$(printf '%0999d' 0)" | head -n 40000
	echo last
}

@test "an endless line is refused, in a list, a state file and a configuration" {
	for head in '' $'hashring-state 1 jump 3 0000000000000000\n'; do
		run -3 --separate-stderr in_200_mb -f - key < <(printf %s "$head" && tr '\0' x </dev/zero)
		assert_regex "$stderr" '^hashring: -:[12]: the line is longer than 16 MiB'
	done
	run -3 --separate-stderr in_200_mb -f - key < <(echo 'hashring-state 1 jump 3 0000000000000000' && tr '\0' , </dev/zero)
	assert_regex "$stderr" '^hashring: -:2: the line is longer than 16 MiB'
	run -3 in_200_mb -f /dev/zero key
	run -3 in_200_mb --like nginx -f /dev/zero key
	assert_output 'hashring: /dev/zero: the file is larger than the limit of 64 MiB'
}

@test "an endless stream of other text is refused at its first bad line" {
	run -3 --separate-stderr in_200_mb -f - key < <(yes 'Dec 1 12:00:00 kernel: a log')
	assert_regex "$stderr" '^hashring: -:1: '
	run -3 --separate-stderr in_200_mb -f - key < <(yes '')
	assert_equal "$stderr" 'hashring: -: more than 33554432 lines'
}

# bats test_tags=long
@test "more nodes than any algorithm accepts are refused, indented or not" {
	run -3 --separate-stderr in_200_mb -a hrw -f - key < <(seq 16000000 && seq 16000001 16800000 | sed 's/^/ /')
	assert_equal "$stderr" 'hashring: -:16777217: more than 16777216 nodes'
}

@test "more nodes than the algorithm accepts are refused with the remedy" {
	seq 4000000 >nodes
	run -2 in_200_mb -f nodes key
	assert_output --partial 'nodes: more than 131072 nodes, which is the limit of ring with this many --points; use fewer'
	for algorithm in $(scaled 'maglev libmemcached uhashring nginx redis' redis); do
		run -2 in_200_mb -a "$algorithm" -f nodes key
		assert_output --partial "which is the limit of $algorithm"
	done
}

# bats test_tags=long
@test "drained nodes, and nodes that a state file numbers, do not count against the limit of ring" {
	{ seq -f '%.0f 0' 140000 && seq -f '{"name":"j%.0f", "weight" : 0}' 140000 && echo live; } >nodes
	run -0 hashring -f nodes key
	assert_output $'key\tlive'
	seq 140000 >nodes
	hashring --update --state state -a jump -f nodes
	run -0 hashring -f state key
	run -0 hashring --state state -f nodes key
	run -0 hashring --diff state nodes key
}

@test "a long file is read whole from a file, from a pipe, and from a pipe without a temporary directory" {
	long_file >nodes
	expected=$(hashring -n first,last -r 2 key)
	assert_equal "$(hashring -f nodes -r 2 key)" "$expected"
	assert_equal "$(long_file | TMPDIR=. hashring -f - -r 2 key)" "$expected"
	assert_equal "$(long_file | TMPDIR=missing hashring -f - -r 2 key)" "$expected"
	assert_equal "$(ls -d hashring.* 2>/dev/null)" ''
}

@test "an endless stream of long lines is refused at the first" {
	run -3 --separate-stderr in_200_mb -f - key < <(while printf '%02000000d\n' 0; do :; done 2>/dev/null)
	assert_regex "$stderr" '^hashring: -:1: .*2000000'
}

@test "a long file with too much weight is refused before it is parsed, as words and as JSON" {
	seq -f '%.0f 90000' 100000 >nodes
	for algorithm in 'jump --numbered' 'anchor --update --state state' gomemcache nginx-modula envoy-ring; do
		# shellcheck disable=SC2086 # an algorithm with its options
		run -2 in_200_mb -f nodes -a $algorithm </dev/null
		assert_output --partial 'nodes: the weights sum to more than'
	done
	for algorithm in haproxy kafka cassandra; do
		run -2 in_200_mb -f nodes -a $algorithm key
		assert_output --partial "nodes: a node has weight 90000, but the limit of $algorithm is"
	done
	seq -f '{"name":"%.0f", "weight" : 256}' 65537 >nodes
	run -2 in_200_mb -f nodes -a gomemcache key
	assert_output --partial 'nodes: the weights sum to more than 16777216'
	sed -i 1d nodes
	run -0 in_200_mb -f nodes -a gomemcache key
}

@test "a long file with more nodes than --capacity is refused before it is parsed" {
	seq 200000 >nodes
	run -2 in_200_mb -f nodes -a slots --numbered --capacity 1024 key
	assert_output --partial 'nodes: more than 1024 nodes'
	run -2 in_200_mb -f nodes -a anchor --update --state state --capacity 1024
	assert_output --partial 'nodes: the weights sum to more than 1024'
}
