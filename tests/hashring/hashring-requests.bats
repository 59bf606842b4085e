#!/usr/bin/env bats
# hashring --requests: clients' requests go to the owner of their keys, and no line of a client ends the stream.
# bats file_tags=tool:hashring,tier:rest,sanitized-long
# inputs: hashring

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/eventually.bash

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C.UTF-8
	cd "$BATS_TEST_TMPDIR" || return
}

# A line of client c1 for each body.
asked() {
	printf '{"src":"c1","dest":"*","body":%s}\n' "$@"
}

# What hashring, called with these words, answers client c1 itself, as `code text`.
answers() {
	hashring --requests "$@" | jq -r 'select(.dest == "c1") | "\(.body.code) \(.body.text)"'
}

# --- Where requests go ---

@test "a request goes to the owner of its key, and all else of it stays byte for byte" {
	asked '{"type":"write", "msg_id":1e0,"key":"x","value":{"dest":"*","z":1.50}}' '{"type":"read","msg_id":2,"key":"y"}' >lines
	run --separate-stderr hashring -n a,b --requests <lines
	assert_success
	assert_output '{"src":"c1","dest":"b","body":{"type":"write", "msg_id":1e0,"key":"x","value":{"dest":"*","z":1.50}}}
{"src":"c1","dest":"a","body":{"type":"read","msg_id":2,"key":"y"}}'
	assert_equal "${stderr-}" ""
}

@test "members in any order, and written with escapes, are the same request" {
	run hashring -n a,b --requests <<-'.'
		{"body":{"k\u0065y":"\u0079","type":"re\u0061d","msg_id":2},"d\u0065st":"shop","src":"c1","more":[1]}
		 { "dest" : "" , "src" : "c1" , "body" : { "key" : "y" , "type" : "delete" } }
	.
	assert_success
	assert_output '{"body":{"k\u0065y":"\u0079","type":"re\u0061d","msg_id":2},"d\u0065st":"a","src":"c1","more":[1]}
 { "dest" : "a" , "src" : "c1" , "body" : { "key" : "y" , "type" : "delete" } }'
}

@test "thousands of keys have the owner that hashring KEY and --json-key give them" {
	{
		seq -5 3000
		seq -f 'user:%g {tag} é"' 1000
	} >keys
	jq -R -c '{src: "c1", dest: "*", body: {type: "cas", key: (if test("^-?[0-9]+$") then tonumber else . end), msg_id: 1}}' keys >lines
	for nodes in a,b,c 'a=3,b,c=2,d,e'; do
		hashring -n "$nodes" <keys | cut -f 2 >expected
		hashring -n "$nodes" --requests <lines >sent
		jq -r .dest sent | cmp - expected
		hashring -n "$nodes" --json-key body.key --json-set dest <lines | cmp - sent
	done
}

@test "a transaction goes where all of its keys are; if they have several owners, the client hears which" {
	asked '{"type":"txn","msg_id":1,"txn":[["r","x",null],["w","z",1]]}' \
		'{"type":"txn","msg_id":2,"txn":[["r","x",null],["w","y",1]]}' >lines
	run hashring -n a,b --requests <lines
	assert_success
	assert_output '{"src":"c1","dest":"b","body":{"type":"txn","msg_id":1,"txn":[["r","x",null],["w","z",1]]}}
{"src":"hashring","dest":"c1","body":{"type":"error","in_reply_to":2,"code":14,"text":"the keys have several owners: \"x\" belongs to b, \"y\" to a","reason":"several_owners"}}'
}

# --- What a ring cannot do ---

@test "a request without a key goes to the node of --else, or its client hears whom to ask" {
	asked '{"type":"status","msg_id":1}' '{"type":"txn","msg_id":2,"txn":[]}' >lines
	run answers -n a,b <lines
	assert_output "10 'status' has no key, so it cannot be routed; select a node with --to: a, b
10 'txn' has no key, so it cannot be routed; select a node with --to: a, b"
	run hashring -n a,b --requests --else meta <lines
	assert_output '{"src":"c1","dest":"meta","body":{"type":"status","msg_id":1}}
{"src":"c1","dest":"meta","body":{"type":"txn","msg_id":2,"txn":[]}}'
}

@test "--else gets no request that spans the keys of other nodes" {
	for type in list mget sessions backup watch leases locks; do asked "{\"type\":\"$type\",\"msg_id\":1}"; done >lines
	run -0 hashring -n a,b --requests --else a <lines
	assert_equal "$(jq -r .body.reason <<<"$output" | uniq -c | xargs)" '7 unroutable'
	assert_equal "$(hashring -n a,b --requests --else meta <lines | jq -r .dest | xargs)" 'c1 c1 c1 c1 c1 meta meta'
	assert_equal "$(hashring -n a --requests --else a <lines | jq -r .dest | uniq)" a
}

@test "--else gets the watch of its own key, and that of a lease for its lock" {
	asked '{"type":"watch","msg_id":1,"key":"x"}' '{"type":"watch","msg_id":2,"key":"x","value":"lease","from":7}' >lines
	owner=$(hashring -n a,b x | cut -f 2)
	other=$(tr ab ba <<<"$owner")
	assert_equal "$(hashring -n a,b --requests --else "$owner" <lines | jq -r .dest | xargs)" "$owner $owner"
	assert_equal "$(hashring -n a,b --requests --else "$other" <lines | jq -r .dest | xargs)" "c1 $other"
}

@test "keys are strings and whole numbers: the store has others under several texts" {
	for key in 1.0 1e3 -0 null '["a"]' '{"a":1}'; do
		asked "{\"type\":\"read\",\"msg_id\":1,\"key\":$key}"
	done >lines
	run answers -n a,b <lines
	assert_output "$(yes '14 only keys that are strings or whole numbers can be routed' | head -n 6)"
	for key in 1 0 -7 123456789012345678901234567890; do
		asked "{\"type\":\"read\",\"msg_id\":1,\"key\":$key}"
	done >lines
	run answers -n a,b <lines
	assert_output ""
}

@test "bad lines are answered where somebody can be, told once, and end nothing" {
	{
		asked '{"type":"read","msg_id":1,"key":"x"'
		echo garbage
		echo
		printf '\377\0\n'
		echo '{"dest":"*","body":{"type":"read","msg_id":2,"key":"x"}}'
		asked '{"type":"read","msg_id":3}' '{"type":"read","msg_id":4,"key":"x","key":"y"}' '{"type":"status"}' \
			'{"type":"txn","msg_id":5,"txn":[["r"]]}' '{"type":"txn","msg_id":6,"txn":7}' '{"type":"read","msg_id":7,"key":"x"}'
	} >lines
	run --separate-stderr hashring -n a,b --requests <lines
	assert_success
	run jq -r 'if .body.code then "\(.body.in_reply_to): \(.body.code) \(.body.text)" else .dest end' <<<"$output"
	assert_output "1: 12 the line ends in the object
3: 12 no key
4: 12 a member's name is there twice
5: 12 an operation without a key
6: 12 the txn is not an array
b"
	assert_equal "${stderr-}" "hashring: stdin:1: the line ends in the object
hashring: 6 more lines could not be routed"
}

@test "a line that is too long is skipped, and the client hears of it; a value of 12 MB is none" {
	asked '{"type":"write","msg_id":1,"key":"x","value":"'"$(head -c 12000000 /dev/zero | tr '\0' v)"'"}' >lines
	hashring -n a --requests <lines >sent
	sed 's/"dest":"a"/"dest":"*"/' sent | cmp - lines
	asked '{"type":"write","msg_id":1,"key":"x","value":"'"$(head -c 5000 /dev/zero | tr '\0' v)"'"}' '{"type":"read","msg_id":2,"key":"x"}' >lines
	run --separate-stderr hashring -n a,b --requests --line-max 4K <lines
	assert_success
	assert_output '{"src":"hashring","dest":"c1","body":{"type":"error","in_reply_to":1,"code":12,"text":"longer than 4096 bytes (see --line-max)"}}
{"src":"c1","dest":"b","body":{"type":"read","msg_id":2,"key":"x"}}'
	assert_equal "${stderr-}" "hashring: stdin:1: longer than 4096 bytes (see --line-max)"
}

# --- needs ---

@test "--needs: a request needs the slot of its key, a transaction those of all its keys, each once" {
	asked '{"type":"read","msg_id":1,"key":"x"}' '{"type":"txn","msg_id":2,"txn":[["r","z",null],["r","x",null],["w","z",1]]}' >lines
	hashring --update --state ring -a slots --capacity 256 -n a 2>/dev/null
	slot() { hashring "${@:2}" --explain "$1" --json | jq .slot; }
	for ring in '--state ring' '-a redis -n h:1'; do
		# shellcheck disable=SC2086    # two words each
		run jq -c '.body | del(.txn)' <<<"$(hashring $ring --requests --needs <lines)"
		# shellcheck disable=SC2086
		x=$(slot x $ring) z=$(slot z $ring)
		assert_output "$(jq -nc --argjson x "$x" --argjson z "$z" '{type: "read", msg_id: 1, key: "x", needs: [["slot", $x]]},
			{type: "txn", msg_id: 2, needs: ([$x, $z] | sort | map(["slot", .]))}')"
	done
}

@test "--needs refuses absent, whose index is valid in one group only" {
	asked '{"type":"txn","msg_id":1,"txn":[["absent","x",7]]}' >lines
	run answers -a redis -n a:1 --needs <lines
	assert_output --regexp '^14 .* use "missing" in place of "absent"$'
}

@test "--needs: an index is good in one group alone, and other layouts have no slots that move" {
	asked '{"type":"txn","msg_id":1,"txn":[["unchanged","x",7]]}' >lines
	run answers -a redis -n a:1 --needs <lines
	assert_output '14 a log index is valid in one group only, and keys can move: use "is" in place of "unchanged"'
	run answers -a redis -n a:1 <lines
	assert_output ""
	run hashring -n a --requests --needs <lines
	assert_failure 2
	assert_line --index 0 "hashring: --needs requires -a slots or -a redis: ring has no slots"
}

@test "needs is the ring's: a session has it, and what a client writes there is replaced" {
	asked '{"type":"read","msg_id":1,"session":"s","seq":1,"key":"x"}' '{"needs":["x"],"type":"read","msg_id":1,"key":"x"}' \
		'{"type":"list","n\u0065eds":{"a":[1]},"msg_id":1}' >lines
	run jq -c .body <<<"$(hashring -n a --else a --requests <lines)"
	assert_output '{"type":"read","msg_id":1,"session":"s","seq":1,"key":"x","needs":[]}
{"needs":[],"type":"read","msg_id":1,"key":"x"}
{"type":"list","needs":[],"msg_id":1}'
	run jq -c .body.needs <<<"$(hashring -a redis -n a --else a --requests --needs <lines)"
	assert_output '[["slot",16287]]
[["slot",16287]]
[]'
}

# --- As a node of a network ---

@test "the network tells a ring its name, and of others, which is nothing to it" {
	run --separate-stderr hashring -n a,b --requests <<-'.'
		{"src":"net","dest":"front","body":{"type":"init","msg_id":1,"node_id":"front","node_ids":["front"]}}
		{"src":"net","dest":"front","body":{"type":"peer_down","node":"a"}}
		{"src":"c1","dest":"front","body":{"type":"status","msg_id":1}}
	.
	assert_success
	assert_line --index 0 '{"src":"front","dest":"net","body":{"type":"init_ok","in_reply_to":1}}'
	assert_line --index 1 --partial '{"src":"front","dest":"c1","body":{"type":"error","in_reply_to":1,"code":10,'
	assert_equal "${#lines[@]}" 2
	assert_equal "${stderr-}" ""
}

@test "what --requests does not go with is refused" {
	for words in '-r 2' '--json-key a' '-k 1' -0 --null --stats '-j 2' '--bound 2' --json x "--else $(printf %065d 0)"; do
		# shellcheck disable=SC2086    # one or two words
		run hashring -n a --requests $words
		assert_failure 2
		assert_line --index 1 "Try 'hashring --help'."
	done
	run hashring -n a --needs
	assert_failure 2
	assert_line --index 0 "hashring: --needs requires --requests"
}

@test "a held line is answered at once" {
	coproc hashring -n a,b --requests
	pid=$COPROC_PID to=${COPROC[1]}
	for key in x y; do
		asked "{\"type\":\"read\",\"msg_id\":1,\"key\":\"$key\"}" >&"$to"
		read -r -t 30 line <&"${COPROC[0]}"
		run jq -r .body.key <<<"$line"
		assert_output "$key"
	done
	exec {to}>&-
	wait "$pid"
}

@test "--hash-tag: keys with the same tag have one owner, and go together in a transaction" {
	asked '{"type":"txn","msg_id":1,"txn":[["r","{x}1",null],["w","a{x}",1],["w","x",1]]}' '{"type":"read","msg_id":2,"key":"{y}1"}' >lines
	run jq -r .dest <<<"$(hashring -n a,b --hash-tag --requests <lines)"
	assert_output "b
a"
}

# --- Nodes that change while it runs ---

# Starts hashring with these words, its messages in the file `told`.
start() {
	coproc hashring "$@" 2>told
	pid=$COPROC_PID to=${COPROC[1]} from=${COPROC[0]}
}

# A line, and who owns its key x.
owner() {
	asked '{"type":"read","msg_id":1,"key":"x"}' >&"$to"
	read -r -t 30 line <&"$from"
	jq -r .dest <<<"$line"
}

@test "--reload: the next request goes by the file that is there then, in place or renamed" {
	echo a >ring
	start -f ring --reload --requests
	run owner
	assert_output a
	for node in b c d e; do
		echo "$node" >ring
		run owner
		assert_output "$node"
	done
	printf 'f 2\nf2 0\n' >new
	mv new ring
	run owner
	assert_output f
	touch ring
	run owner
	assert_output f
	run cat told
	assert_output "$(yes 'hashring: ring: reloaded: 1 node' | head -n 4)
hashring: ring: reloaded: 2 nodes"
	exec {to}>&-
	wait "$pid"
}

@test "--reload: nodes that cannot be had are told once, and the old ones stay" {
	echo a >ring
	start -f ring --reload --requests
	run owner
	assert_output a
	rm ring
	for _ in 1 2 3; do
		run owner
		assert_output a
	done
	printf 'b\nc x\n' >ring
	run owner
	assert_output a
	rm ring
	mkfifo ring
	run owner
	assert_output a
	rm ring
	: >ring
	run owner
	assert_output a
	echo b >new
	mv new ring
	run owner
	assert_output b
	run cat told
	assert_output "hashring: cannot open 'ring': No such file or directory (keeping the previous nodes)
hashring: ring:2: the weight of 'c' must be a whole number from 0 to 1000000 (keeping the previous nodes)
hashring: ring: not a regular file (keeping the previous nodes)
hashring: ring: no nodes (keeping the previous nodes)
hashring: ring: reloaded: 1 node"
	exec {to}>&-
	wait "$pid"
}

@test "--reload needs a file that can change, and what it does not go with is refused" {
	echo a >ring
	for words in '-n a' '-f -' '-f ring --stats' '-f ring -j 2' '-f ring --bound 2' '-f ring --split d' '-f ring k' '-f /dev/null'; do
		# shellcheck disable=SC2086    # words
		run hashring --reload $words </dev/null
		assert_failure 2
		assert_line --index 1 "Try 'hashring --help'."
	done
}

# Gives a line to hashring, and reads one.
line_of() {
	echo "$1" >&"$to"
	read -r -t 30 line <&"$from"
}

@test "--reload: lines with their owners go by the new nodes too, in each form" {
	for form in '' --json '--json-key k --json-set o' '-r 2'; do
		echo a >ring
		# shellcheck disable=SC2086    # words
		start -f ring --reload $form
		line_of '{"k":1}'
		printf 'b\nc 0\n' >ring
		line_of '{"k":2}'
		# shellcheck disable=SC2086
		assert_equal "$line" "$(echo '{"k":2}' | hashring -f ring $form 2>/dev/null)"
		exec {to}>&-
		wait "$pid"
	done
}

@test "--reload --only: the node may go, and come again" {
	echo a >ring
	start -f ring --reload --only a
	line_of 1
	echo b >ring
	echo 2 >&"$to"
	eventually grep -q reloaded told
	echo a >ring
	line_of 3
	assert_equal "$line" 3
	exec {to}>&-
	wait "$pid"
}

@test "--reload: a state changes its nodes, and no slot its number" {
	hashring --update --state ring -a slots --capacity 256 -n a 2>/dev/null
	start --state ring --reload --requests --needs
	run owner
	assert_output a
	hashring --update --state ring -n b 2>/dev/null
	run owner
	assert_output b
	hashring --update --state other -a slots --capacity 512 -n c 2>/dev/null
	mv other ring
	run owner
	assert_output b
	run cat told
	assert_output "hashring: ring: reloaded: 1 node
hashring: ring: the number of slots changed to 512 from 256 (keeping the previous nodes)"
	exec {to}>&-
	wait "$pid"
}
