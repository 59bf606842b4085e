#!/usr/bin/env bats
# hashring: the default layouts of memcached and Kafka clients.  tests/hashring/compare checks them against the live programs.
# bats file_tags=tool:hashring,tier:quick,sanitized-only
# inputs: hashring
# shellcheck disable=SC2154  # bats sets stderr

bats_require_minimum_version 1.5.0
load hashring

twelve=0,1,2,3,4,5,6,7,8,9,10,11

# placed ARGUMENT...: the owners on one line.
placed() {
	hashring "$@" | awk -F '\t' '{ print $NF }' | xargs
}

# hash_of LAYOUT KEY: the hash as a decimal number.
hash_of() {
	echo $(($(hashring -a "$1" -n a,b --json --explain "$2" | jq -r .hash)))
}

@test "libmemcached-modula takes the one-at-a-time hash modulo the servers, in list order" {
	assert_equal "$(hash_of libmemcached-modula apple)" 2297466611
	assert_equal "$(placed -a libmemcached-modula -n a,b,c apple)" c
	assert_equal "$(placed -a libmemcached-modula -n c:11212,/run/b.sock,a apple)" a
}

@test "layouts whose clients ignore weights ignore them too, with one warning" {
	seq 300 >keys
	for layout in libmemcached-modula spymemcached-modula; do
		hashring -a $layout -n a=5,b=5,c=5 <keys >equal 2>warnings
		assert_equal "$(cat warnings)" ""
		hashring -a $layout -n a,b=1000000,c <keys 2>warnings | cmp - equal
		assert_equal "$(grep -c "$layout ignores weights" warnings)" 1
		hashring --like $layout -n a,b=0,c <keys | cmp - equal
	done
}

@test "spymemcached-modula hashes UTF-16 code units, as String.hashCode does" {
	assert_equal "$(hash_of spymemcached-modula hello)" 99162322
	assert_equal "$(hash_of spymemcached-modula polygenelubricants)" $((1 << 31))
	assert_equal "$(hash_of spymemcached-modula $'\xc3\xa9\xe2\x82\xac')" $((0xe9 * 31 + 0x20ac))
	assert_equal "$(hash_of spymemcached-modula $'\xf0\x9f\x98\x80')" $((0xd83d * 31 + 0xde00))
	run hashring -a spymemcached-modula -n a,b --explain $'\xf0\x9f'
	assert_output --partial "($((0xfffd * 32)), 32 bits)"
}

@test "node-memcached is node-hashring without port 11211 in the names" {
	seq 300 >keys
	assert_equal "$(placed -a node-memcached -n a:11211,b:11212,c:11211=2 <keys | sed 's/:11211//g')" \
		"$(placed -a node-hashring -n a,b:11212,c=2 <keys)"
}

@test "nginx-modula takes 15 bits of the CRC-32 modulo the sum of the weights" {
	assert_equal "$(hash_of nginx-modula 123456789)" $((0x4bf4))
	assert_equal "$(placed -a nginx-modula -n a=4,b,unix:/run/c 123456789)" b
}

@test "kafka has the murmur2 values that Apache Kafka publishes, less the sign bit" {
	for pair in 21=-973932308 foobar=-790332482 abc=479470107 a-little-bit-long-string=-985981536; do
		hash=$((${pair#*=} & 0x7fffffff))
		assert_equal "$(hash_of kafka "${pair%=*}")" $hash
		assert_equal "$(placed -a kafka -n $twelve "${pair%=*}")" $((hash % 12))
	done
}

@test "librdkafka takes the unsigned CRC-32 modulo the partitions" {
	run --separate-stderr hashring -a librdkafka -n $twelve 123456789
	assert_output "123456789	$((0xcbf43926 % 12))"
	assert_equal "$stderr" ""
}

@test "librdkafka warns once about empty keys, and kafka hashes them" {
	printf 'a\n\n\nb\n' >keys
	for options in "-n $twelve" "-n $twelve -j 2 --stats" "-n $twelve --explain=" "--diff 0,1 0,1,2"; do
		# shellcheck disable=SC2086
		hashring -a librdkafka $options <keys >/dev/null 2>warnings
		assert_equal "$(grep -c 'a key is empty: .* random partition' warnings)" 1
	done
	run hashring -a kafka -n $twelve ''
	assert_output $'\t9'
	run hashring -a librdkafka -n $twelve -k 2 --else none no-field
	assert_output $'no-field\tnone'
}

@test "partitions cannot have weights or be drained" {
	for layout in kafka librdkafka; do
		for nodes in 0,1=2,2 0,1=0,2; do
			run -2 hashring -a $layout -n $nodes key
			assert_output --partial "one node per partition, without weights"
		done
	done
}

@test "partition names that are not their numbers cause a warning with the right list" {
	run -0 hashring -a kafka -n 1,2,3 key
	assert_output --partial "node '1' stands for partition 0"
	assert_output --partial 'seq -s, 0 2)'
	run --separate-stderr hashring -a kafka -n orders-0,orders-1 key
	assert_equal "$stderr" ""
}

@test "replicas of a partition cause a warning" {
	run -0 hashring -a kafka -n $twelve -r 2 key
	assert_output --partial "only the first owner is Kafka's"
}

@test "the reports work on partitions" {
	seq 6000 >keys
	for layout in kafka librdkafka; do
		hashring -a $layout -n $twelve --stats <keys | jq -s -e '.[-1] | .nodes == 12 and .max_over_mean < 1.2'
		run -1 hashring -a $layout --diff --summary 0,1,2 0,1,2,3 <keys
		jq -s -e '.[-1].moved_share | . > 0.7 and . < 0.8' <<<"$output"
		hashring -a $layout -n $twelve --draw | xmllint --noout -
		run hashring -a $layout -n $twelve --explain key
		assert_line --partial "the hash modulo the number of partitions"
	done
}
