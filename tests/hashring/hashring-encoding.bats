#!/usr/bin/env bats
# hashring --key-encoding: binary keys as hex, base64 or a uuid.
# bats file_tags=tool:hashring,tier:quick,sanitized-long
# inputs: hashring

load ../lib/setup

# hash_of OPTION...: prints the hash that --explain shows.
hash_of() {
	hashring -n a "$@" | grep ^hash
}

@test "every spelling of a key has the hash of its bytes" {
	expected=$(hash_of --explain $'\xfb\xff\n\t')
	for spelling in hex:{fbff0a09,FBFF0A09,0xfbff0a09,'\xfbff0a09'} base64:{+/8KCQ==,+/8KCQ,-_8KCQ}; do
		assert_equal "$(hash_of --key-encoding "${spelling%:*}" --explain="${spelling#*:}")" "$expected"
	done
	assert_equal "$(hash_of --key-encoding hex --explain 0x)" "$(hash_of --explain '')"
}

@test "each digit of hex and of both base64 alphabets has its value" {
	local digits hex
	digits=$(printf %s {A..Z} {a..z} {0..9})
	hex=$(base64 -d <<<"$digits+/" | od -An -v -t x1 | tr -d ' \n')
	expected=$(hash_of --key-encoding hex --explain "$hex")
	for spelling in "hex:${hex^^}" "base64:$digits"{+/,-_}; do
		assert_equal "$(hash_of --key-encoding "${spelling%:*}" --explain="${spelling#*:}")" "$expected"
	done
}

@test "every mode places the decoded keys and prints them as given" {
	seq -f 'x{%.0f}' 1000 1999 >plain
	encode='s/x\{(.)(.)(.)(.)\}/787B3\13\23\33\47d/'
	sed -E "$encode" plain >encoded
	printf '%s\n' a b c >nodes
	for mode in '-f nodes '{,-r2,-j2,--json,--hash-tag,--reload,--only=a,--bound=1.01,'--csv -k1','--stats --top 9'} \
		'--diff a,b a,b,c '{,--summary,--json,'-a pymemcache'} '-f nodes -k2 --else z'; do
		read -ra options <<<"$mode"
		hashring "${options[@]}" <plain | sed -E "$encode" >expected
		[ -s expected ]
		hashring "${options[@]}" --key-encoding hex <encoded | cmp - expected
	done
	run -0 hashring -f nodes --identify --key-encoding hex < <(hashring -f nodes <plain | sed -E "$encode")
	assert_line --index 0 $'ring\t1.000000\t1000/1000'
	run -0 hashring -f nodes --key-encoding base64 --json-key k '{"k":"Pz8\/"}'
	assert_output "{\"k\":\"Pz8\\/\"}	$(hashring -f nodes '???' | cut -f2)"
}

@test "a malformed key is an error that names its line" {
	for bad in hex:{0,0g,'00 11',0x1,é} $'hex:00\r' base64:{A,AB,AA=,AAAA=,====,AA==AA==,'AA A',AAé}; do
		printf '%s\ta\n' AAAA "${bad#*:}" >input
		for mode in -k1 --identify; do
			run -3 hashring -n a $mode --key-encoding "${bad%:*}" <input
			assert_line --regexp '^hashring: stdin:2: the (key is not valid|encoded key)'
		done
	done
	run -3 hashring -n a --key-encoding hex --explain 0
	run -3 hashring -n a --key-encoding hex 00 0
	assert_line --partial operand:2:
}

@test "a uuid is hashed as its 16 bytes" {
	expected=$(hash_of --key-encoding hex --explain 00112233445566778899aabbccddeeff)
	for uuid in 00112233-4455-6677-8899-{aabbccddeeff,AABBCCDDEEFF} ' 00112233-4455-6677-8899-aabbccddeeff  '; do
		assert_equal "$(hash_of --key-encoding uuid --explain "$uuid")" "$expected"
	done
	for bad in 00112233{44556677,-4455-6677-,_4455_6677_}8899aabbccddeeff 00112233-4455-6677-8899-aabbccddeef{,g,f0}; do
		run -3 hashring -n a --key-encoding uuid "$bad"
		assert_output --partial 'operand:1: the key is not valid as a uuid'
	done
	run -3 hashring -n a --key-encoding hex "$uuid"
	assert_output --partial 'use --key-encoding uuid'
}

@test "only cassandra warns of a uuid that is hashed as text, and once" {
	{ seq 1000; seq -f '00112233-4455-6677-8899-%012.0f' 1000; } >keys
	for mode in '-n a,b'{,' --stats',' --csv -k1'} '--diff a,b a,b,c' "-n a,b --explain $(tail -n 1 keys)"; do
		read -ra options <<<"$mode"
		hashring -a cassandra "${options[@]}" <keys 2>warnings >/dev/null
		assert_equal "$(grep -c 'use --key-encoding uuid' warnings)" 1
	done
	run -0 hashring -a cassandra -n a,b -d '|' -k 1 " $(tail -n 1 keys) | x"
	assert_output --partial 'use --key-encoding uuid'
	hashring -n a,b <keys 2>warnings >/dev/null
	tail -n 5 keys | hashring -a cassandra -n a,b --key-encoding uuid 2>>warnings >/dev/null
	assert_equal "$(<warnings)" ''
}

@test "an unknown encoding, --slots and --requests are usage errors" {
	run -2 hashring -n a --key-encoding base32 00
	run -2 hashring -n a --key-encoding hex -a redis --slots
	run -2 hashring -n a --key-encoding hex --requests </dev/null
}
