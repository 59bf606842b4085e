#!/usr/bin/env bats
# hashring --key-encoding: binary keys as hex or base64.
# bats file_tags=tool:hashring,tier:quick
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

@test "an unknown encoding, --slots and --requests are usage errors" {
	run -2 hashring -n a --key-encoding base32 00
	run -2 hashring -n a --key-encoding hex -a redis --slots
	run -2 hashring -n a --key-encoding hex --requests </dev/null
}

@test "the abbreviations of --key-file keep their meaning" {
	seq 20 >secret
	for option in --k --ke --key --key-; do
		assert_equal "$(hash_of $option secret --explain k)" "$(hash_of --key-file secret --explain k)"
	done
}
