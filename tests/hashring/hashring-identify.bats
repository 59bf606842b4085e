#!/usr/bin/env bats
# hashring --identify: finds the layout from lines KEY<TAB>OWNER.
# bats file_tags=tool:hashring,tier:rest
# inputs: hashring man/man7/hashring-layouts.7
# shellcheck disable=SC2154  # bats sets stderr

bats_require_minimum_version 1.5.0
load hashring
load ../lib/sample.bash

fleet=10.0.0.3:11211,10.0.0.1:11211,10.0.0.4:11211,10.0.0.2:11211
hosts=${fleet//:11211/}

# observe OPTION...: writes 400 observations to the file `seen`.
observe() {
	seq -f 'user:%g' 400 | hashring "$@" >seen 2>/dev/null
}

# identify STATUS OPTION...: runs --identify on the file `seen`.
identify() {
	run "-$1" --separate-stderr hashring --identify "${@:2}" <seen
}

assert_warning() {
	[[ $stderr == *"$1"* ]] || fail "stderr lacks '$1': $stderr"
}

@test "the output of every layout is identified as that layout" {
	layouts=$(hashring --complete zsh -a '')
	(($(wc -w <<<"$layouts") >= 36))
	layouts=$(sed -n "1~$(scaled 1 3)p" <<<"$layouts")
	for layout in $layouts; do
		case $layout in
		anchor | jump | slots) observe -a "$layout" -n $fleet --numbered ;;
		*) observe -a "$layout" -n $fleet ;;
		esac
		hashring --identify -n $fleet <seen >found 2>warnings
		grep -qxF "$layout	1.000000	400/400" found || fail "$layout"
		if grep -v 'appear to be equivalent' warnings; then fail "$layout"; fi
	done
}

@test "layouts that cannot take the weights or the names are skipped without a message" {
	observe -a nginx -n a=300,b=100,c=0,d=200
	identify 0 -n a=300,b=100,c=0,d=200
	assert_output $'nginx\t1.000000\t400/400'
	assert_equal "$stderr" ""
	observe -a hrw -n x:y,z:
	identify 0 -n x:y,z:
	assert_output $'hrw\t1.000000\t400/400'
	assert_equal "$stderr" ""
}

@test "a layout whose ring would be huge is skipped with a warning" {
	observe -a libmemcached -n a=900000,b=500000
	identify 0 -n a=900000,b=500000
	assert_line $'libmemcached\t1.000000\t400/400'
	assert_warning "skipping the layout ring"
}

@test "nodes come from a pipe, from a state file with its numbering, or with Cassandra's tokens" {
	observe -a dalli -n a,b=2,c
	identify 0 -f <(printf 'a\nb 2\nc\n')
	assert_line --index 0 --partial dalli
	hashring --update --state state -a anchor -n a,b,c,d
	hashring --update --state state -n d,a,c
	observe --state state
	identify 0 -f state
	assert_line --index 0 --partial anchor
	observe -a cassandra -n a@5000000000000000000,b@-100
	identify 0 -n a@5000000000000000000,b@-100
	assert_line --index 0 --partial cassandra
}

@test "--key-file and --points apply to the native algorithms" {
	echo 'a secret of some length' >secret
	observe -n a,b,c --key-file secret --points 100
	identify 0 -n a,b,c --key-file secret --points 100
	assert_output $'ring\t1.000000\t400/400'
}

@test "one wrong owner gives status 1 and a fraction below 1, best first" {
	observe -a libmemcached -n $fleet
	sed -i '1s/\t.*3:11211/\t10.0.0.1:11211/; t; 1s/\t.*/\t10.0.0.3:11211/' seen
	identify 1 -n $fleet
	assert_line --index 0 $'libmemcached\t0.997500\t399/400'
	cut -f2 <<<"$output" | sort -c -r
	assert_warning "the best, libmemcached, misses 1 of 400"
}

@test "--json prints an object per layout" {
	observe -a kafka -n 0,1,2
	identify 0 -n 0,1,2 --json
	assert_output '{"algorithm":"kafka","fraction":1.000000,"explained":400,"keys":400}'
}

@test "keys may contain tabs, and lines may have CRLF, replicas, blank lines or NUL" {
	seq -f $'a\tb %g\t' 400 | hashring -a maglev -n a,b,c -r 2 | sed 's/$/\r/; 7G' >seen
	identify 0 -n a,b,c
	assert_output $'maglev\t1.000000\t400/400'
	seq -f $'a\n%g;' 400 | tr ';' '\0' | head -c -1 | hashring -0 -a hrw -n a,b,c >seen
	hashring --identify -0 -n a,b,c <seen | cmp - <(printf 'hrw\t1.000000\t400/400\0')
}

@test "librdkafka explains an empty key in any partition" {
	observe -a librdkafka -n 0,1,2
	printf '\t%s\n' 0 1 2 >>seen
	identify 0 -n 0,1,2
	assert_line --index 0 $'librdkafka\t1.000000\t403/403'
}

@test "a line without an owner, an empty input and UTF-16 give status 3" {
	for line in key $'key\t' $'key\t\r' 'key a'; do
		printf 'k\ta\n%s\n' "$line" >seen
		identify 3 -n a,b
		assert_output ""
		assert_warning "stdin:2: the line has no owner"
	done
	: >seen
	identify 3 -n a,b
	assert_warning "the input is empty"
	printf '\xff\xfek\0\t\0a\0\n\0' >seen
	identify 3 -n a,b
	assert_warning "UTF-16"
}

@test "an owner that is not a node is reported once, with its line" {
	observe -a hrw -n a,b,c
	printf 'k%s\tstranger\n' 1 2 >>seen
	identify 1 -n a,b,c
	assert_output $'hrw\t0.995024\t400/402'
	assert_equal "$(grep -c "'stranger'" <<<"$stderr")" 1
	assert_warning "stdin:401: the owner 'stranger' is not among the nodes"
	printf 'k\tstranger\n' >seen
	identify 1 -n a,b,c
	assert_output ""
}

@test "an owner matches its node with or without port 11211, unless that is ambiguous" {
	observe -a libmemcached-modula -n $fleet
	identify 0 -n "$hosts"
	assert_warning "as the node '10.0.0."
	observe -a libmemcached-modula -n "$hosts"
	identify 0 -n $fleet
	printf 'k\th\n' >seen
	identify 1 -n h:1,h:2
	assert_warning "'h' is not among the nodes"
}

@test "few keys, repeated keys and a single node cause a warning about chance" {
	hashring -n a,b,c k1 k2 k3 >seen
	identify 0 -n a,b,c
	assert_warning "too few keys to rule out chance"
	yes k | head -n 500 | hashring -n a,b,c >seen
	identify 0 -n a,b,c
	assert_warning "may explain 1 distinct key;"
	observe -n a
	identify 0 -n a
	assert_warning "only one node has weight"
}

@test "a tie is reported as too few keys, or as equivalent layouts" {
	seven=$(seq -s, -f 'h%g:1' 7)
	observe -a libmemcached -n "$seven"
	cut -f1 seen | hashring -a node-hashring -n "$seven" | grep -Fxf - seen >common
	mv common seen
	identify 0 -n "$seven"
	assert_warning "too few keys to distinguish libmemcached from node-hashring"
	observe -a gomemcache -n a,b,c
	identify 0 -n a,b,c
	assert_equal "$(cut -f1 <<<"$output" | xargs)" "gomemcache librdkafka"
	assert_warning "appear to be equivalent"
	observe -a librdkafka -n 0,1,2
	identify 0 -n 0,1,2
	assert_equal "$(cut -f1 <<<"$output" | xargs)" "librdkafka gomemcache"
}

@test "a hint names the change of the nodes with which a layout fits" {
	observe -a libmemcached-modula -n c,a,d,b
	identify 1 -n a,b,c,d
	assert_warning "libmemcached-modula explains 400 of 400 sampled keys if the nodes are in the order c,a,d,b"
	observe -a hrw -n "$hosts"
	identify 1 -n $fleet
	assert_warning "hrw explains 400 of 400 sampled keys if the nodes are written without their ports"
	observe -a nginx -n $fleet
	identify 1 -n "$hosts"
	assert_warning "nginx explains 400 of 400 sampled keys if the nodes are written with the port"
	observe -a dalli -n a,b,c
	identify 1 -n a,b=3,c
	assert_warning "dalli explains 400 of 400 sampled keys if the nodes have no weights"
	identify 1 -n a,b,c,d
	assert_warning "dalli explains 400 of 400 sampled keys without the nodes that own no key"
}

@test "a hint names the change of the keys with which a layout fits" {
	seq -f 'x{%g}y' 400 | hashring -a twemproxy -n a,b,c --hash-tag >seen
	identify 1 -n a,b,c
	assert_warning "twemproxy explains 400 of 400 sampled keys with --hash-tag"
	identify 0 -n a,b,c --hash-tag
	observe -a libmemcached-modula -n a,b,c
	sed -i 's/^/app:/' seen
	identify 1 -n a,b,c
	assert_warning "libmemcached-modula explains 400 of 400 sampled keys if each key's prefix"
}

@test "owners without a layout give status 1, the usual causes, and a key with two owners" {
	observe -n a,b --key-file <(echo 'a secret of some length')
	printf 'k\t%s\n' a b >>seen
	identify 1 -n a,b
	assert_warning "none is clearly better than chance, which explains about 50 %"
	assert_warning "stdin:402: this key has another owner on line 401"
	assert_warning "node order, names with or without port, weights, a key prefix, a hash tag"
}

@test "options and operands that make no sense with --identify are usage errors" {
	observe -n a,b
	for options in "-a ring" "--like nginx" "-r 2" --stats --diff --draw "-k 1" "--only a" "--split d" "--state s" key; do
		# shellcheck disable=SC2086
		identify 2 -n a,b $options
		assert_warning --identify
	done
	identify 2 -f -
	assert_warning "the nodes must be in a file"
	identify 2
	identify 2 -n a=0,b=0
}

@test "a byte order mark is not a part of an observed key" {
	seq 300 | hashring -a dalli -n "$many" | sed $'1s/^/\xef\xbb\xbf/; 100s/^/\xef\xbb\xbf/' >observed
	run -0 --separate-stderr hashring --identify -n "$many" <observed
	assert_output $'dalli\t1.000000\t300/300'
}

@test "the limit on nodes does not depend on --points, and its message names --identify" {
	seq 300 >nodes
	seq 300 | hashring -a dalli -f nodes >observed
	run -0 --separate-stderr hashring --identify --points 1000000 -f nodes <observed
	assert_regex "$stderr" 'skipping the layout ring'
	seq 140000 >nodes
	run -2 hashring --identify -f nodes <observed
	assert_output 'hashring: nodes: more than 131072 nodes, which is the limit of --identify'
}

@test "lines may end with CR, also beyond the limit of one line, but a CR in a key is hashed" {
	seq 30000 | hashring -a dalli -n a,b,c | tr '\n' '\r' >seen
	run -0 hashring --identify -n a,b,c --line-max 1K <seen
	assert_output $'dalli\t1.000000\t30000/30000'
	seq -f $'a\r%g\r' 500 | hashring -a dalli -n a,b,c >seen
	run -0 hashring --identify -n a,b,c <seen
	assert_output $'dalli\t1.000000\t500/500'
}

@test "the memory per node is within a third of the manual's figure" {
	[[ -x /usr/bin/time ]] || skip 'needs GNU time'
	! grep -qa '__[at]san_init' "$(command -v hashring)" || skip 'a sanitizer needs more memory'
	for n in 10 410; do
		seq -f '10.0.0.1:%.0f' $n >nodes
		seq 200 | hashring -a dalli -f nodes | /usr/bin/time -o kib$n -f %M hashring --identify -f nodes >out
	done
	stated=$(sed -n 's/^A node of weight 1 needs about \([0-9]*\) KiB.*/\1/p' "$BATS_TEST_DIRNAME/../../man/man7/hashring-layouts.7")
	measured=$((($(<kib410) - $(<kib10)) / 400))
	((3 * measured > 2 * stated && 3 * measured < 4 * stated)) || fail "$measured KiB per node, not $stated"
}
