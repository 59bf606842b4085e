#!/usr/bin/env bats
# kv import: many keys at once, whatever happens meanwhile.  NODE names the tool that the nodes are.
# shellcheck disable=SC2154 # run sets stderr
# bats file_tags=tool:kv,tier:rest,sanitized-long
# inputs: kv netfault raft-node

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/eventually.bash

kv() {
	command kv -t 60s "$@"
}

setup_file() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C.UTF-8 FAULTLINE_SERVER=unix:$BATS_FILE_TMPDIR/s
	cd "$BATS_FILE_TMPDIR" || return
	netfault -n 3 --listen unix:s -- "${NODE:-raft-node}" --data '{id}' 2>err 3>&- &
	echo $! >pid
	kv wait leader
}

teardown_file() {
	kill "$(cat "$BATS_FILE_TMPDIR/pid")"
}

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

# lines PREFIX N: as list --json prints them.
lines() {
	awk -v prefix="$1" -v n="$2" 'BEGIN { for (i = 1; i <= n; i++) printf "[\"%s%06d\",\"value %d\"]\n", prefix, i, i }'
}

# Sets `leader`. It fails during an election, or if the leader's status is late.
find_leader() {
	leader=$(kv status | jq -r 'select(.role == "leader").id' | head -n 1)
	[ -n "$leader" ]
}

@test "what list --json prints is stored as it was, also while the leader crashes" {
	local leader
	lines crash/ 30000 >keys
	eventually find_leader
	{
		head -n 15000 keys
		kv net crash "$leader" >&2
		tail -n +15001 keys
	} | kv import
	kv net restart "$leader"
	kv list --json crash/ | cmp - keys
}

@test "a key that comes twice has its last value; keys and values are any JSON; empty lines are none" {
	{
		seq 5000 | sed 's/.*/["twice",&]/'
		printf '\n["a\\u0062c", {"x" : [1,\t2]}]\r\n  [17,null]\n["long","%s"]\n["last",true]' "$(head -c 400000 /dev/zero | tr '\0' x)"
	} | kv import
	assert_equal "$(kv get twice abc last)" $'5000\n{"x":[1,2]}\ntrue'
	assert_equal "$(kv get --json-keys 17)" null
	assert_equal "$(kv get long | wc -c)" 400001
}

@test "a wrong line is told with its number, and all before it is stored" {
	local wrong
	for wrong in '["a"]' '["a",1,2]' '{"a":1}' 'a	1' '["a",1'; do
		lines "wrong/" 2500 | sed "2345s/.*/$wrong/" >keys
		run kv import keys
		assert_failure 3
		assert_output --regexp '^kv: keys:2345: not \[KEY,VALUE\].*; all lines before it are stored$'
		kv list --json wrong/ | cmp - <(head -n 2344 keys)
	done
}

@test "lines that are refused are told, and what else is stored" {
	{
		lines refused/ 1000
		printf '["%s",1]\n' "$(head -c 70000 /dev/zero | tr '\0' x)"
		lines refused/x 998
	} >keys
	run kv import keys
	assert_failure 1
	assert_output "kv: keys: none of lines 1001 to 1999 is stored: the key is too long: the limit is 64 KiB
kv: keys: all other lines up to 1999 are stored"
	kv list --json refused/ | cmp - <(head -n 1000 keys)
}

@test "what comes slowly is stored as it comes" {
	mkfifo slow
	kv import <slow 3>&- &
	exec 7>slow
	echo '["slow",1]' >&7
	eventually kv get slow
	exec 7>&-
	wait $!
}

@test "a line whose key is a lock is named, and kv delete --prefix names it too" {
	# shellcheck disable=SC2016  # for the shell that is started
	run kv lock --ttl 1m held/by -- sh -c 'echo "[\"held/a\",1]
[\"held/by\",1]" | kv -t 60s import; kv -t 60s delete --prefix held/'
	assert_failure 1
	assert_line 'kv: <stdin>: none of lines 1 to 2 is stored: ["w","held/by",1]: the key is a lock'
	assert_line --partial '["d","held/by"]: the key is a lock'
}

@test "operations are done as long as a condition holds" {
	local file
	kv put owner 7
	{
		echo '["w","op/a",1]'
		seq 2500 | sed 's/.*/["add","op\/sum",&]/'
		echo '["append","op/list",{"x":1}]'
		printf '["w","op/long","%s"]\n' "$(head -c 5000000 /dev/zero | tr '\0' x)"
		echo '["d","op/a"]'
	} >operations
	kv import --operations --if '["is","owner",7]' operations
	assert_equal "$(kv get op/sum op/list)" $'3126250\n[{"x":1}]'
	assert_equal "$(kv get op/long | wc -c)" 5000001
	run kv get op/a
	assert_failure 1
	run -1 --separate-stderr kv import --operations --if '["is","owner",8]' operations
	assert_regex "$stderr" 'none of lines .* is stored: \["is","owner",8\]: found 7'
	assert_equal "$(kv get op/sum)" 3126250
	lines if/ 3 >keys
	kv import --if '["missing","other"]' keys
	kv list --json if/ | cmp - keys
	run -1 kv import --if '["missing","owner"]' <<<'["if/000001",0]'
	assert_equal "$(kv get if/000001)" "value 1"
	kv import --if '["missing","owner"]' /dev/null
	for file in '["d","x"]' '[' is; do
		run -2 --separate-stderr kv import --if "$file" keys
		assert_regex "$stderr" 'not a condition'
	done
	run -3 --separate-stderr kv import --operations <<<$'["w","op/b",1]\n["op/c"'
	assert_regex "$stderr" '<stdin>:2: not a txn operation: .*; all lines before it are stored'
	assert_equal "$(kv get op/b)" 1
}

@test "what one group knows of sessions is imported into another" {
	netfault -n 1 --listen unix:other -- "${NODE:-raft-node}" --volatile 2>other.err 3>&- &
	local pid=$! all
	kv -s unix:other wait leader
	assert_equal "$(kv -s unix:other list --sessions)" ""
	for i in 1 2 3; do
		kv put "session/$i" "$i"
	done
	kv list --sessions >sessions
	all=$(grep -vc faultline:stamps sessions)
	kv -s unix:other import --operations sessions
	kv -s unix:other list --sessions >there
	kill "$pid"
	assert [ "$all" -ge 3 ]
	assert_equal "$(grep -cxFf sessions there)" "$all"
	run -2 kv list --sessions PREFIX
}

@test "import exits 1 when the nodes reject its first request as malformed and others are in flight" {
	{ echo '["nothing","k",1]'; seq 2000 | sed 's/.*/["w","malformed\/&",1]/'; } >operations
	run -1 kv import --operations operations
	assert_line --index 0 --partial 'none of lines 1 to 1000 is stored'
	assert_equal "$(kv list malformed/)" ''
}

@test "import refuses lines that jq -s has collected into one array, and stores nothing" {
	local count style
	for count in 0 1 2 3; do
		for style in -c -M; do
			# Two pairs on one line are a valid key and value.
			if [ "$count$style" != 2-c ]; then
				run -3 kv import < <(lines slurped/ "$count" | jq -s "$style" .)
				assert_output --regexp "^kv: <stdin>:1: .*jq -c '\.\[\]'.*; nothing is stored$"
			fi
			run -3 kv import --operations < <(lines slurped/ "$count" | jq -s "$style" 'map(["w"] + .)')
			assert_output --regexp "^kv: <stdin>:1: .*jq -c '\.\[\]'.*; nothing is stored$"
		done
	done
	run -1 grep -c slurped/ < <(kv list --json)
}

@test "import refuses key and value objects, and the jq command in the message converts them" {
	local input filter
	while read -r input; do
		kv delete --prefix record/
		run -3 kv import <<<"$input"
		assert_output --regexp "^kv: <stdin>:1: .* jq -c '[^']*'.*; nothing is stored$"
		filter=$(cut -d "'" -f 2 <<<"$output")
		jq -c "$filter" <<<"$input" | kv import
		assert_equal "$(kv get record/a record/b)" $'1\n2'
	done <<-'END'
		[{"key":"record/a","value":1},{"key":"record/b","value":2}]
		 [ { "value": 1, "key": "record/a" }, { "key": "record/b", "flags": 0, "value": 2 } ]
		[{"Key":"record/a","Value":1},{"Key":"record/b","Value":2}]
		[{"key":"record/a","value":1},{"key":"record/b","value":2},{"key":"record/c","value":3}]
		{"record/a":1,"record/b":2}
	END
	run -3 kv import <<<'{"key":"record/a","value":1}'
	assert_output --partial "jq -c '[.key, .value]'"
	run -1 grep -F '[{"key"' < <(kv list --json)
}

@test "import warns about two similar objects, and --json-keys stores any two objects as one key" {
	run -0 kv import <<<'[{"id":1,"name":"a"},{"id":2,"name":"b"}]'
	assert_output --partial 'reading this as one key and its value'
	run -0 kv import --json-keys <<<'[{"value":1,"key":"a"},{"key":"b","value":2}]'
	assert_output ''
	assert_equal "$(kv get --json-keys '{"key":"a","value":1}' | jq .value)" 2
	kv delete --json-keys '{"key":"a","value":1}'
}

@test "kv export names the command whose output import reads, and so does an import of plain list output" {
	kv put exported/colour red
	for command in export dump; do
		run -2 kv "$command"
		assert_line --index 0 --partial "'kv list --json'"
	done
	kv list --json exported/ | kv import
	run -3 kv import < <(kv list exported/)
	assert_output --partial 'kv list --json'
}

@test "import stores keys that are arrays, and warns only where a line is ambiguous" {
	local line
	for line in '[["slot",1],true]' '[["slot",0],[]]' '[["slot",0],[1,2,3]]' '[["slot"],[1,2]]' '[{},{}]'; do
		run -0 kv import <<<"$line"
		assert_output ''
		kv list --json | grep -qxF "$line"
	done
	run -0 kv import --json-keys <<<'[["slot",2],["a","b"]]'
	assert_output ''
	run -0 kv import <<<'[[0,0],[1,2]]'
	assert_output --regexp '^kv: <stdin>:1: reading this as one key and its value[^:]*$'
	assert_equal "$(kv get --json-keys '[0,0]')" '[1,2]'
	run -0 kv import <<<$'["before",1]\n[["slot",3],["c","d"]]\n[["slot",4],[5,6]]'
	assert_output --regexp '^kv: <stdin>:2: reading this as one key and its value[^:]*$'
	assert_equal "$(kv get --json-keys '["slot",'{1..4}']')" $'true\n["a","b"]\n["c","d"]\n[5,6]'
}
