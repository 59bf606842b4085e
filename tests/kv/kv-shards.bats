#!/usr/bin/env bats
# kv through a shard router: list, import, delete --prefix, status and health cover all groups, also while keys move.
# bats file_tags=tool:kv,tool:hashring,tier:rest,sanitized-long
# inputs: hashring kv netfault raft-node
# shellcheck disable=SC2154  # setup.bash sets patience, and run sets stderr

load ../lib/setup

kv() { command kv -s unix:front -t "${patience}s" "$@" 3>&-; }

serve() {
	netfault --listen "unix:$1" "${@:2}" </dev/null 2>>log 3>&- &
	servers+=($!)
	eventually listening "$1"
}

teardown() {
	kill "${servers[@]}"
	cat log
}

# set_ring GROUPS: the previous ring stays in the file `old`.
set_ring() {
	cp ring old
	hashring --update --state ring -n "$1"
}

# markers w|d GROUP: writes or deletes the markers of the slots on stdin.
markers() { jq -c --arg op "$1" '[$op, ["slot", .]] + if $op == "w" then [true] else [] end' | kv --to "$2" import --operations; }

# start_groups [SLOTS] [NODES-OF-A]: the groups a and b share the slots, and meta is empty.
start_groups() {
	local group
	serve a -n "${2:-1}" -- raft-node --volatile
	for group in b meta; do serve $group -n 1 -- raft-node --volatile; done
	hashring --update --state ring -a slots --capacity "${1:-16}" -n a,b
	serve front -n 1 --group={a=unix:a,b=unix:b,meta=unix:meta} -- hashring --state ring --reload --requests --needs --hash-tag
	for group in a b; do hashring --slots --state ring --only $group | markers w $group; done
}

pairs() { seq -f '["k%05.0f","a value of some length, so that a listing has many pages"]' "$1"; }

# A move of all keys of b to a, up to the deletion of the originals.
begin_move() {
	set_ring a
	hashring --slots --state old --only b | markers d b
	kv --to b list --json k | kv --to a import
}

finish_move() { hashring --slots --state old --only b | markers w a; }

@test "import, list and delete give the results of one group, also with more slots than a request can name" {
	start_groups 2500
	{
		pairs 3000
		printf '%s\n' '[10,1]' '[9,[1, 2]]' '["",0]' '["a b","x\ty"]' '["a",1]' '["\u00fc",null]' '["{t}1",1]'
		printf '["long","%0300000d"]\n' 1
		seq -f '["k00001",%.0f]' 2500
	} >input
	kv import input
	kv --to meta import input
	for arguments in 'list --json' list 'list k001' 'list none' 'delete --prefix k01' list 'delete --all' list; do
		read -ra words <<<"$arguments"
		kv --to meta "${words[@]}" >expected
		kv "${words[@]}" >merged
		cmp expected merged
	done
	kv put markers remain
}

@test "a listing that a move overtakes has each key once" {
	start_groups
	pairs 30000 | tee input | kv import
	set -o pipefail
	kv list --json | {
		read -r first
		echo "$first"
		{ begin_move && finish_move && kv --to b delete --prefix k; } </dev/null
		cat
	} | cmp - input
}

@test "during a move, list and health fail with the reason, and afterwards they ignore the old copies" {
	start_groups
	pairs 100 | tee input | kv import
	begin_move
	reports_move() { run "-$1" --separate-stderr kv -t 1s "$2" && [[ $output$stderr == *"group 'a' does not serve all its keys"* ]]; }
	eventually reports_move 4 list
	assert_output ''
	eventually reports_move 1 health
	finish_move
	kv list --json | cmp - input
	kv health
}

@test "a split import names an interrupted move as the reason for its failure" {
	start_groups
	pairs 50 >input
	hashring --slots --state ring --only b | markers d b
	blames_move() { run -4 kv -t 1s import input && [[ $output == *'a move is running or was interrupted' ]]; }
	eventually blames_move
}

@test "a key outside its group's slots is not listed" {
	start_groups
	pairs 20 | kv import
	seq -f '["k%05.0f","a copy"]' 40 | hashring --state ring --json-key 0 --only a | kv --to b import
	kv list --json | cmp - <(pairs 20)
}

@test "an import that waits for a move splits its keys again, and applies each operation once" {
	start_groups
	begin_move
	seq -f '["add","k%05.0f",1]' 3000 >operations
	applied=$(kv --to a status | jq .last_applied)
	kv import --operations operations &
	importer=$!
	has_requests() { (($(kv --to a status | jq .last_applied) > applied + 1)); }
	eventually has_requests
	mv old ring
	hashring --slots --state ring --only b | markers w b
	wait $importer
	kv list --json | cmp - <(seq -f '["k%05.0f",1]' 3000)
}

@test "import names the first line that cannot be routed, and stores exactly the lines before it" {
	start_groups
	printf '%s\n' "$(pairs 50)" '[1.5,1]' '["z",1]' >input
	run -1 kv import input
	assert_output "kv: input: all lines up to 50 are stored
kv: input: no line from 51 on is stored: only keys that are strings or whole numbers can be routed; store others with kv --to GROUP"
	kv list --json | cmp - <(pairs 50)
}

@test "import names an unroutable key at any position of a batch, and stores nothing of that batch" {
	local line
	start_groups
	for line in 1 2 1000 1001 1002; do
		seq -f "[\"{$line}%04.0f\",1]" 1500 | sed "${line}s/.*/[1.5,1]/" >input
		run -1 kv import input
		assert_line "kv: input:$line: this line cannot be routed: correct it, or run 'kv --to GROUP import'"
		kv list --json "{$line}" | cmp - <(head -n $(((line - 1) / 1000 * 1000)) input)
	done
	printf '%s\n' '["add","n",1]' '' '["d",null]' '["add","n",1]' >input
	run -1 kv import --operations input
	assert_line --partial 'input:3: this line cannot be routed'
	run -1 kv get n
}

@test "import names the unroutable line of a batch with conditions" {
	local operation remedy="correct it, or run 'kv --to GROUP import'"
	start_groups
	for operation in '["w",1.5,1]' '["unchanged","{t}a",1]' '["absent","{t}a",1]'; do
		printf '%s\n' '["w","{t}a",1]' '' "$operation" '["missing","{t}b"]' >input
		run -1 kv import --operations input
		assert_line --index 0 --partial 'none of lines 1 to 4 is stored'
		assert_line --index 1 "kv: input:3: this line cannot be routed: $remedy"
	done
	printf '%s\n' '["w","{t}a",1]' '["d"]' '["w","{t}b",1]' >input
	run -1 kv import --operations input
	assert_line 'kv: input:2: this operation has no key'
	printf '%s\n' '["{t}a",1]' '[true,1]' '["{t}b",1]' >input
	run -1 kv import --if '["missing","{t}c"]' input
	assert_line "kv: input:2: this line cannot be routed: $remedy"
	run -1 kv import --if '["missing",1.5]' input
	assert_line "kv: the condition of --if cannot be routed: $remedy"
	assert_equal "$(kv list)" ''
}

@test "import names an unroutable key whose long value is sent alone" {
	start_groups
	{ pairs 50 && printf '[1.5,"%0300000d"]\n["z",1]\n' 1; } >input
	run -1 kv import input
	assert_line --partial 'input:51: this line cannot be routed'
	kv list --json | cmp - <(pairs 50)
}

@test "what stays refused stores nothing, and names the command that works" {
	start_groups
	pairs 50 >input
	run -1 kv import --if '["missing","x"]' input
	assert_line --partial "'kv --to GROUP import'"
	refute_output --partial 'are stored'
	{ sed 's/^./["w",/' input && echo '["is","x",1]'; } >operations
	run -1 kv import --operations operations
	assert_output --regexp '^kv: operations: no line from 1 on is stored: line 51 cannot be routed: .*kv txn'
	assert_equal "$(kv list)" ''
	for command in watch snapshot 'list --sessions' {lease,keep,release}' x' {lock,elect}' x -- true'; do
		read -ra words <<<"$command"
		run -2 kv "${words[@]}"
		assert_output --partial "'kv --to GROUP ${command/ x*/ ...}'"
	done
}

@test "backup, scrub and wait caught-up reach the members of a remote group" {
	serve a -n 3 -- raft-node --data '{id}'
	serve front -n 1 --group a=unix:a -- hashring -n a --requests
	printf '["k%d","%0300000d"]\n' 1 1 2 2 3 3 4 4 5 5 | kv import
	kv --to a backup saved
	command kv backup --check saved
	kv --to a wait caught-up
	eventually run -0 kv --to a scrub
	assert_output "$(printf '%s: intact\n' n1 n2 n3)"
}

@test "status and health cover each member of each group, and fail with any group" {
	start_groups 16 3
	eventually run -0 kv status
	assert_equal "$(jq -r '"\(.group)/\(.id)"' <<<"$output" | xargs)" 'a/n1 a/n2 a/n3 b/n1 meta/n1'
	command kv -s unix:a -t "${patience}s" net crash n2
	run -4 kv status
	assert_line '{"group":"a","id":"n2","error":"no answer within 1s"}'
	run -0 kv health
	assert_line --index 0 'degraded: all groups serve their keys'
	assert_line --regexp '^group a: degraded: .*down: .*n2'
	command kv -s unix:b -t "${patience}s" net crash n1
	blames_b() { run -1 kv -t 1s health --json && jq -e '[.healthy, .groups.b.healthy] == [false, false]' <<<"$output"; }
	eventually blames_b
	run -4 kv -t 1s list
}

@test "a router without slots covers the groups of its own netfault" {
	serve front -n ring='hashring -n a,b --requests' --group a=2 --group b=1 -- raft-node --volatile
	pairs 2000 | tee input | kv import
	kv list --json | cmp - input
	eventually run -0 kv status
	assert_equal "$(jq -r .id <<<"$output" | xargs)" 'a.1 a.2 b.1'
}

@test "lines for any node and for the only group arrive once and in order" {
	serve a -n 1 -- raft-node --volatile
	serve front --group a=unix:a --drain "${patience}s"
	kv put k 1
	printf '{"src":"c","dest":"%s","body":{"type":"status","msg_id":%d}}\n' '*' 1 a 2 '*' 3 >requests
	assert_equal "$(socat -t "$patience" - UNIX-CONNECT:front <requests | jq .body.in_reply_to | xargs)" '1 2 3'
}
