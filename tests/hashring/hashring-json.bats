#!/usr/bin/env bats
# hashring --json-key and --json-set: keys in JSON lines, and owners written into them.
# shellcheck disable=SC2154     # run sets stderr
# bats file_tags=tool:hashring,tier:quick,sanitized-long
# inputs: hashring

bats_require_minimum_version 1.5.0
load hashring.bash

@test "--json-key takes the key at a path of dots, and the line stays whole" {
	printf '%s\n' '{"id":"k1"}' '{ "x" : 1 , "id" : "k2" }' >lines
	hashring -n n --json-key id <lines >out
	sed 's/$/\tn/' lines >expected
	assert_same_file expected out
	run hashring -n n --json --json-key a.b.c <<<'{"c":1,"a":{"c":2,"b":{"d":3,"c":"found"},"x":{}},"b":{"c":4}}'
	assert_output '{"key":"found","node":"n"}'
}

@test "--json-key: a backslash before a dot makes it a part of the name" {
	run hashring -n n --json --json-key 'a\.b' <<<'{"a":{"b":"no"},"a.b":"yes"}'
	assert_output '{"key":"yes","node":"n"}'
	run hashring -n n --json --json-key 'a.b' <<<'{"a.b":"no","a":{"b":"yes"}}'
	assert_output '{"key":"yes","node":"n"}'
	run hashring -n n --json --json-key 'a\\b' <<<'{"a\\b":"yes"}'
	assert_output '{"key":"yes","node":"n"}'
}

@test "--json-key: a number is the place in an array, from 0, and of an object the member of that name" {
	seq 99 >keys
	sed 's/.*/["&",{"id":[7,&]}]/' keys >lines
	owners keys >expected
	for path in 0 1.id.1; do
		hashring -n "$many" --json-key $path <lines >out
		awk -F '\t' '{ print $NF }' out | cmp - expected
		cut -f1 out | cmp - lines
	done
	assert_equal "$(hashring --diff a b --json-key 0 '["k",1]' '{"0":"m"}')" $'k\ta\tb\nm\ta\tb'
	run --separate-stderr hashring -n a --json-key 2 <<<'["k",1]'
	assert_failure 3
	assert_equal "$stderr" "hashring: stdin:1: no value at the path of --json-key; use --else NODE for such lines"
	run --separate-stderr hashring -n a --json-key k <<<'["k",1]'
	assert_failure 3
	assert_equal "$stderr" "hashring: stdin:1: invalid JSON at byte 1: an object expected"
}

@test "--json-set writes into a place of an array that is there, and adds none" {
	run hashring -n n --json-key 0 --json-set 1 '["k",1]'
	assert_output '["k","n"]'
	run hashring -n n --json-key 0 --json-set 1.to '["k",{"a":1}]'
	assert_output '["k",{"a":1,"to":"n"}]'
	for path in 2 to 1.to; do
		run --separate-stderr hashring -n n --json-key 0 --json-set $path '["k",1]'
		assert_failure 3
		assert_equal "$stderr" "hashring: operand:1: the path of --json-set passes through a value that is not an object"
	done
}

@test "--json-key has the owners that the bare keys have" {
	seq 1000 | sed 's/^/user:/' >keys
	sed 's/.*/{"n":1,"id":"&"}/' keys | hashring -n "$many" --json-key id | awk -F '\t' '{ print $2 }' >out
	owners keys >expected
	assert_same_file expected out
}

@test "--json-key: a string is its characters, however it was escaped" {
	printf '%s\n' '{"k":"A\u00e9\/\"\\\n\t\u0000\ud83d\ude00"}' '{"k":"\u0041é/\u0022\u005c\u000a\u0009\u0000😀"}' >lines
	hashring -n n --json --json-key k <lines >out
	assert_equal "$(sed -n 1p out)" '{"key":"Aé/\"\\\n\t\u0000😀","node":"n"}'
	assert_equal "$(sed -n 1p out)" "$(sed -n 2p out)"
	hashring -n n --json --json-key '\\u' <<<'{"\\u":"name"}' >out
	assert_equal "$(cat out)" '{"key":"name","node":"n"}'
	hashring -n n --json --json-key A <<<'{"\u0041":"an escaped name"}' >out
	assert_equal "$(cat out)" '{"key":"an escaped name","node":"n"}'
}

@test "--json-key: a number is the text it came as, beyond 2^53 too" {
	for number in 9007199254740993 18446744073709551616 123456789012345678901234567890 1.50 -0 1e400; do
		run --separate-stderr hashring -n n --json --json-key k <<<"{\"k\":$number}"
		assert_success
		assert_output "{\"key\":\"$number\",\"node\":\"n\"}"
	done
	printf '{"id":9007199254740993}\n' | hashring -n n --json-key id >out
	assert_equal "$(cat out)" $'{"id":9007199254740993}\tn'
}

@test "--json-key: a line without the value, or with no string or number there, is exit 3 with its number" {
	for bad in '{}' '{"a":{}}' '{"a":"k"}' '{"a":{"b":null}}' '{"a":{"b":true}}' '{"a":{"b":[1]}}' '{"a":{"b":{"c":1}}}'; do
		echo "$bad"
		run --separate-stderr hashring -n n --json-key a.b <<<$'{"a":{"b":"k"}}\n{"a":{"b":1}}\n'"$bad"$'\n{"a":{"b":2}}'
		assert_failure 3
		assert_output $'{"a":{"b":"k"}}\tn\n{"a":{"b":1}}\tn'
		assert_regex "$stderr" "^hashring: stdin:3: .*--json-key"
	done
}

@test "--json-key: what is no JSON object is exit 3 with its line and byte" {
	while IFS=' ' read -r byte line; do
		echo "$line"
		for threads in 1 4; do
			run --separate-stderr hashring -n n --json-key k -j $threads <<<$'{"k":1}\n'"$line"$'\n{"k":2}'
			assert_failure 3
			assert_output $'{"k":1}\tn'
			assert_regex "$stderr" "^hashring: stdin:2: invalid JSON at byte $byte: [^ ]+"
		done
	done <<-'END'
		1 
		1 k
		1 [1]
		1 "k"
		6 {"k":}
		6 {"k":tru}
		8 {"k":1 2}
		8 {"k":1}}
		2 {k:1}
		8 {"k":1,}
		6 {"k":'1'}
		8 {"k":"a\x"}
		7 {"k":01}
	END
}

@test "--json-key: a member that is there twice is exit 3" {
	run --separate-stderr hashring -n n --json-key k <<<'{"k":1,"k":2}'
	assert_failure 3
	assert_regex "$stderr" '^hashring: stdin:1: invalid JSON at byte [0-9]+: .*twice'
}

@test "--json-key: bytes that are no UTF-8 are exit 3 with line and byte" {
	for bytes in '\377' '\300\200' '\355\240\200' '\364\220\200\200' '\303'; do
		printf '{"k":1}\n{"k":"a%b"}\n' "${bytes//\\/\\0}" >lines
		run --separate-stderr hashring -n n --json-key k <lines
		assert_failure 3
		assert_output $'{"k":1}\tn'
		assert_regex "$stderr" '^hashring: stdin:2: invalid JSON at byte 8: .*UTF-8'
	done
}

@test "--json-key: a line that is cut off anywhere is exit 3, never a crash" {
	line='{"a":[1,-2.5e3,true,false,null,"\u00e9\n"],"k":{"v":"x"}}'
	for ((i = 0; i < ${#line}; i++)); do
		printf '%s\n' "${line:0:i}"
	done >lines
	while IFS= read -r cut; do
		status=0
		printf '%s' "$cut" | hashring -n n --json-key k.v >out 2>err || status=$?
		[ "$status" -eq 3 ] || [ -z "$cut" ] || fail "exit $status for $cut"
		[ ! -s out ] || fail "an answer for $cut"
	done <lines
}

@test "--json-key: nesting without end is exit 3, never a crash" {
	head -c 300000 /dev/zero | tr '\0' '[' >open
	tr '[' ']' <open >close
	{ printf '{"k":1,"x":'; cat open close; echo '}'; } >lines
	run --separate-stderr hashring -n n --json-key k <lines
	assert_failure 3
	assert_output ""
	assert_regex "$stderr" '^hashring: stdin:1: invalid JSON at byte [0-9]+: nested too deep'
	{ printf '{"k":1,"x":'; cat open; echo; } >lines
	run --separate-stderr hashring -n n --json-key k <lines
	assert_failure 3
	assert_output ""
}

@test "--json-set adds the owner as a new last member" {
	while read -r line; do
		read -r expected
		run --separate-stderr hashring -n n --json-key k --json-set owner <<<"$line"
		assert_success
		assert_output "$expected"
	done <<-'END'
		{"k":1}
		{"k":1,"owner":"n"}
		{"k":"x","z":{"owner":1}}
		{"k":"x","z":{"owner":1},"owner":"n"}
		{ "k" : 1 }
		{ "k" : 1 ,"owner":"n"}
	END
}

@test "--json-set replaces what stands there, whatever it is" {
	for old in '"m"' 5 null true '[1,[2]]' '{"a":{}}' '"\u00e9\""' -1.5e+3; do
		run --separate-stderr hashring -n n --json-key k --json-set o <<<"{\"o\": $old ,\"k\":1}"
		assert_success
		assert_output '{"o": "n" ,"k":1}'
	done
	run hashring -n n --json-key k --json-set k <<<'{"k":1}'
	assert_output '{"k":"n"}'
	run hashring -n n --json-key a.k --json-set a <<<'{"a":{"k":1}}'
	assert_output '{"a":"n"}'
}

@test "--json-set reaches into objects, and makes those that are missing" {
	while read -r line; do
		read -r expected
		run --separate-stderr hashring -n n --json-key k --json-set a.b.c <<<"$line"
		assert_success
		assert_output "$expected"
	done <<-'END'
		{"k":1}
		{"k":1,"a":{"b":{"c":"n"}}}
		{"a":{},"k":1}
		{"a":{"b":{"c":"n"}},"k":1}
		{"a":{"b":{}},"k":1}
		{"a":{"b":{"c":"n"}},"k":1}
		{"a":{"x":1,"b":{"y":2}},"k":1}
		{"a":{"x":1,"b":{"y":2,"c":"n"}},"k":1}
		{"a":{"b":{"c":{"d":1}}},"k":1}
		{"a":{"b":{"c":"n"}},"k":1}
	END
}

@test "--json-set: a value in the way that is no object is exit 3 with its line" {
	for value in 1 '"x"' '[]' null; do
		run --separate-stderr hashring -n n --json-key k --json-set a.b <<<$'{"k":1}\n{"k":1,"a":'"$value}"
		assert_failure 3
		assert_output '{"k":1,"a":{"b":"n"}}'
		assert_regex "$stderr" '^hashring: stdin:2: .*--json-set'
	done
}

@test "--json-set leaves the rest of the line as it came, byte for byte" {
	printf '%s\n' '  {"big" :12345678901234567890.1230e+05,"e":"\u00E9\/\ud83d\uDE00é","k":"x",	"o"  :  0 , "l":[ 1 ,2]}  ' |
		hashring -n n --json-key k --json-set o >out
	printf '%s\n' '  {"big" :12345678901234567890.1230e+05,"e":"\u00E9\/\ud83d\uDE00é","k":"x",	"o"  :  "n" , "l":[ 1 ,2]}  ' >expected
	assert_same_file expected out
	printf '{"k":1}\r\n' | hashring -n n --json-key k --json-set o >out
	printf '{"k":1,"o":"n"}\r\n' >expected
	assert_same_file expected out
}

@test "--json-set writes what another JSON reader reads back" {
	seq 500 | awk '{ printf "{\"u\":{\"id\":%d,\"n\":\"x%d\"},\"t\":[%d]}\n", $1, $1 % 9, $1 }' >lines
	hashring -n "$many" --json-key u.id --json-set u.owner -j 2 <lines >out
	jq -c 'del(.u.owner)' out >rest
	assert_same_file lines rest
	jq -r .u.owner out >owners
	seq 500 >keys
	owners keys >expected
	assert_same_file expected owners
}

@test "--json-set writes an array where replicas were asked for, and escapes a name" {
	run hashring -f <(printf 'a"\\b\n') --json-key k --json-set o <<<'{"k":1}'
	assert_output '{"k":1,"o":"a\"\\b"}'
	run hashring -f <(printf 'x\n') -r 2 --json-key k --json-set o <<<'{"k":1}'
	assert_line --index -1 '{"k":1,"o":["x"]}'
	run hashring -n n --json-key k --json-set 'a"b.c\.d' <<<'{"k":1}'
	assert_output '{"k":1,"a\"b":{"c.d":"n"}}'
}

@test "--json-key takes records that end with NUL, and operands" {
	printf '{"k":\n1}\0{"k":2}' | hashring -0 -n n --json-key k --json-set o >out
	printf '{"k":\n1,"o":"n"}\0{"k":2,"o":"n"}\0' >expected
	assert_same_file expected out
	run --separate-stderr hashring -n n --json-key k '{"k":1}' '{"j":1}'
	assert_failure 3
	assert_output $'{"k":1}\tn'
	assert_regex "$stderr" '^hashring: operand:2: '
}

@test "--json-key: a byte order mark before a line is passed by, and stays in the line" {
	run hashring -n a,b,c --json-key id --json-set owner < <(printf '\xef\xbb\xbf{"id":1}\r\n{"id":2}\n')
	assert_success
	assert_output $'\ufeff{"id":1,"owner":"a"}\r\n{"id":2,"owner":"'"$(hashring -n a,b,c 2 | cut -f2)\"}"
}

# ---- lines without a key ----

@test "--else: a line without the value, or with no string or number there, belongs to that node" {
	for number in {1..20}; do
		printf '{"k":%d}\n{"other":%d}\n{"k":[%d]}\n{"k":null}\n' "$number" "$number" "$number"
	done >lines
	grep '"k":[0-9]' lines | hashring -n a,b,c --json-key k >keyed
	grep -v '"k":[0-9]' lines >others
	for node in rest b; do
		sed "s/\$/\t$node/" others | sort - keyed >expected
		hashring -n a,b,c --json-key k --else $node <lines >out
		cut -f1 out | cmp - lines
		sort out | cmp - expected
		hashring -n a,b,c --json-key k --else $node --only $node <lines >only
		grep -F $'\t'"$node" out | cut -f1 | cmp - only
		hashring -n a,b,c --json-key k --else $node --split "$node.d" <lines
		assert_same_file only "$node.d/$node"
		hashring -n a,b,c --json-key k --else $node --json-set to <lines | jq -r .to | cmp - <(cut -f2 out)
		hashring -n a,b,c --json-key k --else $node --json <lines | jq -r .node | cmp - <(cut -f2 out)
		hashring -n a,b,c --json-key k --else $node --stats <lines |
			jq -s -e ".[] | select(.node == \"$node\") | .keys == $(wc -l <only)"
	done
	hashring -n a,b,c --json-key k --else b -r 2 '{"j":1}' | cmp - <(printf '{"j":1}\tb\n')
	hashring -n a,b,c -k 2 --else b 'x' | cmp - <(printf 'x\tb\n')
}

@test "--else: a line that is no JSON stays an error" {
	run --separate-stderr hashring -n n --json-key k --else rest <<<$'{"k":1}\n{"k"'
	assert_failure 3
	assert_output $'{"k":1}\tn'
	assert_regex "$stderr" '^hashring: stdin:2: invalid JSON at byte '
}
