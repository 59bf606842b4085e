#!/usr/bin/env bats
# hashring --diff: what moves from one list of nodes to another, as keys, lines, files and sums; and --slots.
# shellcheck disable=SC2154     # run sets stderr
# bats file_tags=tool:hashring,tier:rest,unsanitized
# inputs: hashring tests/tools/terminal

bats_require_minimum_version 1.5.0
load hashring.bash

# What a command prints on a terminal of that many columns.
on_terminal() {
	"$BATS_TEST_DIRNAME/../tools/terminal" --columns "$1" "$2"
}

fleet() {
	seq -s, -f "10.0.0.%g:11211" "$1"
}

@test "--diff prints the keys that move and no others, with both owners" {
	seq 3000 >keys
	for algorithm in ring hrw maglev libmemcached nginx; do
		hashring -a $algorithm -n a,b,c,d <keys >old
		hashring -a $algorithm -n a,c,d,e,f <keys | cut -f2 | paste old - | awk -F '\t' '$2 != $3' >expected
		assert [ -s expected ]
		for threads in 1 4; do
			run --separate-stderr hashring -a $algorithm --diff a,b,c,d a,c,d,e,f -j $threads <keys
			assert_success
			assert_equal "$output" "$(cat expected)"
			assert_equal "$stderr" ""
		done
	done
}

@test "--diff of the same nodes is nothing, whatever their order" {
	seq 1000 >keys
	run --separate-stderr hashring --diff a,b=2,c c,a,b=2 <keys
	assert_success
	assert_output ""
	run --separate-stderr hashring --diff a,b=2,c c,a,b=2 --summary <keys
	assert_success
	assert_equal "$(jq -c '[.moved, .excess]' <<<"$output")" "[0,0]"
}

@test "--diff takes files, fields and JSON keys, and prints the key alone" {
	printf 'a\nb\n' >old
	printf 'a 1\nb 0\n' >new
	seq 100 | sed 's/.*/x\t&/' | hashring --diff old new -k 2 >out
	seq 100 | hashring --diff a,b a,b=0 >expected
	assert_same_file expected out
	seq 100 | sed 's/.*/{"k":"&"}/' | hashring --diff ./old ./new --json-key k >out
	assert_same_file expected out
	seq 100 | xargs hashring --diff old new >out
	assert_same_file expected out
}

@test "--diff -r prints the keys with a new owner, and both whole lists" {
	seq 1000 >keys
	hashring -n a,b,c,d -r 2 <keys >old
	hashring -n a,b,c,d,e -r 2 <keys | cut -f2 | paste old - | awk -F '\t' '$3 ~ /e/' >expected
	hashring --diff a,b,c,d a,b,c,d,e -r 2 <keys >out
	assert_same_file expected out
}

@test "--diff --json is an object a key that moves: key, from and to" {
	seq 2000 >keys
	hashring --diff a,b,c a,c,d <keys >lines
	hashring --diff a,b,c a,c,d --json <keys >objects
	jq -r '[.key, .from, .to] | @tsv' objects | cmp - lines
	hashring --diff a,b,c a,c,d -r 2 <keys >lines
	hashring --diff a,b,c a,c,d -r 2 --json <keys | jq -r '[.key, (.from | join(",")), (.to | join(","))] | @tsv' | cmp - lines
}

@test "--diff --summary: pairs and sums are those of the moves" {
	seq 5000 >keys
	hashring --diff a,b,c,d a,c=3,d,e -j 2 <keys >moves
	run --separate-stderr hashring --diff a,b,c,d a,c=3,d,e --summary -j 2 <keys
	assert_success
	jq -r 'select(.summary | not) | [.from, .to, .keys] | @tsv' <<<"$output" | sort >pairs
	cut -f2,3 moves | sort | uniq -c | awk '{ print $2 "\t" $3 "\t" $1 }' | sort >expected
	assert_same_file expected pairs
	assert_equal "$(jq -c 'select(.summary) | [.keys, .moved, .excess]' <<<"$output")" "[5000,$(wc -l <moves),0]"
	jq -e 'select(.summary) | (.moved_share - .moved / .keys | fabs) < 1e-6' <<<"$output"
	# a 1/4 -> 1/6, c 1/4 -> 1/2, d 1/4 -> 1/6, e 0 -> 1/6: the gains are 5/12
	jq -e 'select(.summary) | (.ideal_share - 5 / 12 | fabs) < 1e-5' <<<"$output"
}

@test "--diff --summary: ketama from 99 to 100 equal servers moves keys for nothing, exit 1; ring does not, exit 0" {
	seq -f user:%08g 100000 >keys
	run --separate-stderr hashring -a libmemcached --diff "$(fleet 99)" "$(fleet 100)" --summary -j 2 <keys
	assert_failure 1
	assert_equal "$stderr" ""
	jq -e 'select(.summary) | .excess > 2000 and .excess < .moved and .moved_share > 0.03' <<<"$output"
	assert_equal "$(jq 'select(.excess == true).keys' <<<"$output" | awk '{ n += $1 } END { print n }')" \
		"$(jq 'select(.summary).excess' <<<"$output")"
	run --separate-stderr hashring --diff "$(fleet 99)" "$(fleet 100)" --summary -j 2 <keys
	assert_success
	jq -e 'select(.summary) | .excess == 0 and .moved > 0' <<<"$output"
}

@test "--diff --summary: a weight that changes moves keys to or from that node alone on ring, not on ketama" {
	seq 20000 >keys
	for algorithm in ring hrw; do
		for new in a=2,b,c,d a=0,b,c,d a,b=3,c=0,d; do
			run --separate-stderr hashring -a $algorithm --diff a,b,c,d $new --summary <keys
			assert_success
			jq -e 'select(.summary) | .excess == 0 and .moved > 0' <<<"$output"
		done
	done
	run --separate-stderr hashring -a ketama --diff "$(fleet 8)" "$(fleet 8)=2" --summary <keys
	assert_failure 1
	jq -e 'select(.summary) | .excess > 0' <<<"$output"
}

@test "--diff without --summary is exit 0 with excess too: the moves are the answer" {
	seq 20000 >keys
	run --separate-stderr hashring -a ketama --diff "$(fleet 8)" "$(fleet 8)=2" <keys
	assert_success
	refute_output ""
}

@test "--diff --summary is the matrix old x new on a terminal, its sums right" {
	seq 4000 >keys
	on_terminal 100 'hashring --diff a,b,c a,c,dd --summary <keys 2>/dev/null' >out
	assert_equal "$(sed -n 1p out | tr -s ' ')" " old\\new a c dd"
	hashring --diff a,b,c a,c,dd <keys | cut -f2,3 | sort | uniq -c >moves
	for cell in a:3:c a:4:dd b:2:a b:3:c b:4:dd c:2:a c:4:dd; do
		IFS=: read -r row column new <<<"$cell"
		expected=$(awk -v row="$row" -v new="$new" '$2 == row && $3 == new { print $1 }' moves)
		assert_equal "$cell $(awk -v row="$row" -v c="$column" '$1 == row { print $c }' out)" "$cell ${expected:-0}"
	done
	grep -q "^$(hashring --diff a,b,c a,c,dd <keys | wc -l) of 4000 moved: .*excess 0 " out
}

@test "--diff --summary: too many nodes for a matrix are a list of pairs on a terminal" {
	seq 4000 >keys
	on_terminal 80 "hashring --diff $many $many,q --summary <keys 2>/dev/null" >out
	assert_equal "$(grep -c '^[a-p] *-> q  *[0-9]*$' out)" 16
	grep -q 'of 4000 moved: .*ideal 5.8824 %; excess 0' out
}

# ---- whole lines ----

# Keys in field 2 of `lines`, and in `moves` what --diff says of the keys alone: the n-th of them is about the n-th line of `moving`.
lines_and_moves() {
	seq 3000 | sed 's/.*/x &\t&\t"&"/' >lines
	hashring --diff a,b,c,d a,c,d,e,f -k 2 <lines >moves
	awk -F '\t' 'NR == FNR { moves[$1]; next } $2 in moves' moves lines >moving
	assert [ -s moving ]
}

@test "--diff --lines prints the whole line, with both owners" {
	lines_and_moves
	cut -f2,3 moves | paste moving - >expected
	for threads in 1 4; do
		hashring --diff a,b,c,d a,c,d,e,f -k 2 --lines -j $threads <lines >out
		assert_same_file expected out
	done
	run hashring --diff a b --json-key k --lines '{"k":1, "v":2}'
	assert_output $'{"k":1, "v":2}\ta\tb'
}

@test "--diff --split has a file for each new owner, --split-old one for each old owner, with the lines that move" {
	lines_and_moves
	hashring --diff a,b,c,d a,c,d,e,f -k 2 --split new <lines
	hashring --diff a,b,c,d a,c,d,e,f -k 2 --split-old old -j 4 <lines
	assert_equal "$(echo new/* old/*)" "new/a new/c new/d new/e new/f old/a old/b old/c old/d"
	for node in a b c d e f; do
		cut -f2,3 moves | paste moving - | awk -F '\t' -v n=$node '$5 == n' | cut -f1-3 >to
		cut -f2,3 moves | paste moving - | awk -F '\t' -v n=$node '$4 == n' | cut -f1-3 >from
		[ $node = b ] || assert_same_file to new/$node
		[[ $node = [ef] ]] || assert_same_file from old/$node
	done
	hashring --diff a b --split new operand
	assert_equal "$(cat new/b)" operand
}

@test "--diff --only prints the lines that come to a node, --only-old those that leave one, both those that do both" {
	lines_and_moves
	hashring --diff a,b,c,d a,c,d,e,f -k 2 --split new <lines
	hashring --diff a,b,c,d a,c,d,e,f -k 2 --split-old old <lines
	hashring --diff a,b,c,d a,c,d,e,f -k 2 --only e <lines | cmp - new/e
	hashring --diff a,b,c,d a,c,d,e,f -k 2 --only-old b <lines | cmp - old/b
	hashring --diff a,b,c,d a,c,d,e,f -k 2 --only e --only-old b <lines >out
	assert [ -s out ]
	grep -Fxf new/e old/b | cmp - out
	hashring --diff a,b,c,d a,c,d,e,f -k 2 --only e --json <lines | jq -r .key | cmp - <(cut -f2 new/e)
	hashring --diff a,b,c,d a,c,d,e,f -k 2 --only e --split-old two <lines
	assert_same_file out two/b
	run --separate-stderr hashring --diff a b --only a k
	assert_failure 2
	assert_equal "$stderr" "hashring: --only 'a': no such node"
	run --separate-stderr hashring --diff a b --only-old b k
	assert_failure 2
	assert_equal "$stderr" "hashring: --only-old 'b': no such node"
}

@test "with -r a line moves to the owners that it gains, from those that it loses" {
	seq 1000 >keys
	hashring --diff a,b,c,d a,b,c,d,e -r 2 --split new <keys
	hashring --diff a,b,c,d a,b,c,d,e -r 2 <keys | cut -f1 | cmp - new/e
	cat new/[abcd] | cmp - /dev/null
	hashring --diff a,b,c,d,e a,b,c,d -r 2 --split-old old <keys
	assert_same_file new/e old/e
	cat old/[abcd] | cmp - /dev/null
	hashring --diff a a,b,c -r 3 --split-old old <keys 2>/dev/null
	assert_same_file keys old/a
}

# ---- slots ----

@test "--slots prints the owner of each slot, which is that of its keys" {
	hashring --update --state ring -a slots -n a,b,c,d=3 --capacity 200 2>/dev/null
	for ring in "--state ring" "-a redis -n a,b,c,d"; do
		# shellcheck disable=SC2086     # options
		hashring --slots $ring >slots
		cut -f1 slots | cmp - <(seq 0 $(($(wc -l <slots) - 1)))
		# shellcheck disable=SC2086
		for key in {1..10}; do hashring $ring --explain $key --json; done | jq -r '"\(.slot)\t\(.node // .nodes[0])"' >keys
		assert_equal "$(wc -l <keys)" 10
		run grep -vxFf slots keys
		assert_output ''
	done
	hashring --slots -f ring --only d | cmp - <(hashring --slots -f ring | awk '$2 == "d" { print $1 }')
	hashring --slots -f ring --stats | jq -s -e '[.[].keys] == [33, 33, 33, 101, 200]'
}

@test "--slots --diff prints the slots that move, also of files that are pipes" {
	hashring --update --state old -a slots -n a,b,c --capacity 90 2>/dev/null
	cp old new
	hashring --update --state new -n a,b,d=2 2>/dev/null
	hashring --slots -f new | cut -f2 | paste <(hashring --slots -f old) - | awk -F '\t' '$2 != $3' >expected
	assert [ -s expected ]
	hashring --slots --diff ./old ./new | cmp - expected
	hashring --slots --diff <(cat old) <(cat new) | cmp - expected
	hashring --slots --diff ./old ./new --only d --only-old a | cmp - <(awk '$2 == "a" && $3 == "d" { print $1 }' expected)
	hashring --slots --diff ./old ./new --split-old from
	cmp from/c <(awk '$2 == "c" { print $1 }' expected)
	hashring --slots --diff ./old ./new --summary | jq -s -e ".[-1].moved == $(wc -l <expected)"
}

@test "--slots is refused where there are none, or where there are others" {
	run --separate-stderr hashring --slots -n a,b
	assert_failure 2
	assert_regex "$stderr" "^hashring: --slots requires -a slots or -a redis: ring has no slots"
	hashring --update --state old -a slots -n a --capacity 8 2>/dev/null
	hashring --update --state new -a slots -n a --capacity 16 2>/dev/null
	run --separate-stderr hashring --slots --diff ./old ./new
	assert_failure 2
	assert_regex "$stderr" "^hashring: --slots needs equal numbers of slots: './old' has 8, but './new' has 16"
}

@test "--diff --summary counts the moves between 1600 pairs of nodes" {
	seq 20000 >many-keys
	hashring --diff "$(seq -s, -f a%g 40)" "$(seq -s, -f b%g 40)" <many-keys | cut -f 2,3 | sort | uniq -c |
		awk '{ printf "{\"from\":\"%s\",\"to\":\"%s\",\"keys\":%d,\"excess\":false}\n", $2, $3, $1 }' >expected
	assert [ "$(wc -l <expected)" -gt 1500 ]
	run -0 timeout 120 hashring --diff "$(seq -s, -f a%g 40)" "$(seq -s, -f b%g 40)" --summary <many-keys
	assert_equal "$(head -n -1 <<<"$output")" "$(<expected)"
}
