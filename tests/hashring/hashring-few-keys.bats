#!/usr/bin/env bats
# hashring finds the owners of a few keys without the whole ring, and they are the owners on the whole ring.
# bats file_tags=tool:hashring,tier:quick,unsanitized
# inputs: hashring

load ../lib/setup

# The whole ring of 3000 nodes needs 90 MB.
in_60_mb() {
	(ulimit -v 60000 && exec timeout 100 hashring "$@")
}

write_nodes() {
	seq 3000 | awk '{ print "cache" $1, 1, "rack" $1 % 7 }' >nodes
}

@test "a few keys need little memory as operands and as input, with replicas and zones" {
	write_nodes
	seq 1000 | hashring -f nodes -r 3 | sed -n 1,20p >expected
	seq 20 >keys
	in_60_mb -f nodes -r 3 <keys | cmp - expected
	head -c -1 keys >unterminated
	in_60_mb -f nodes -r 3 <unterminated | cmp - expected
	in_60_mb -f nodes </dev/null
	exec {closed}< <(seq 20)
	wait $!
	in_60_mb -f nodes -r 3 <&"$closed" | cmp - expected
	in_60_mb -f nodes -r 3 -j 2 {1..20} | cmp - expected
	run -0 in_60_mb -f nodes --explain 1
	assert_line "node       $(awk -F '[\t,]' 'NR == 1 { print $2, "(weight 1, zone rack" substr($2, 6) % 7 ")" }' expected)"
	grep -v "^$(hashring -f nodes key | cut -f 2) " nodes >fewer
	run -0 in_60_mb --diff nodes fewer key
	assert_output "$(hashring -f nodes key)	$(hashring -f fewer key | cut -f 2)"
}

@test "keys that arrive one at a time get the same owners as many at once" {
	seq 100 | hashring -n a,b,c,d,e -r 2 >expected
	mkfifo keys owners
	hashring -n a,b,c,d,e -r 2 <keys >owners 3>&- &
	exec {to}>keys {from}<owners
	for key in {1..20}; do
		echo "$key" >&"$to"
		IFS= read -r -u "$from" line
		echo "$line"
	done >actual
	seq 21 100 >&"$to"
	exec {to}>&-
	cat <&"$from" >>actual
	wait $!
	cmp actual expected
}

# The ring cannot be built in this memory, so the error shows when hashring builds it.
@test "the ring is built before the first reply if the input stays open" {
	write_nodes
	mkfifo keys
	exec {open}<>keys
	echo key >&"$open"
	for mode in '-f nodes' '--diff nodes a,b'; do
		read -ra options <<<"$mode"
		run -4 in_60_mb "${options[@]}" <keys
		assert_output 'hashring: cannot allocate the ring of 3000 nodes'
	done
}

@test "many keys without memory for the ring are an error, and --split then leaves its files alone" {
	write_nodes
	seq 1000 >keys
	run -4 in_60_mb -f nodes <keys
	assert_output 'hashring: cannot allocate the ring of 3000 nodes'
	mkdir shards
	echo kept >shards/a
	run -4 in_60_mb -n a=3000 --split shards <keys
	assert_equal "$(<shards/a)" kept
}
