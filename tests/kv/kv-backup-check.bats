#!/usr/bin/env bats
# kv backup --check verifies a backup without a cluster, and passes only what --restore accepts.
# bats file_tags=tool:kv,tier:rest,each-protocol,sanitized-long
# inputs: kv netfault paxos-node raft-node

# shellcheck disable=SC2154     # bats sets stderr
bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	PATH=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd):$PATH
	NODE=${NODE:-raft-node}
	unset FAULTLINE_SERVER
	cd "$BATS_TEST_TMPDIR" || return
}

# serve [OPTION...] <BODIES: runs one node in virtual time, with a request every 100 ms from the first second on.
serve() {
	jq -c '{at: (9e8 + 1e8 * input_line_number), src: "c", dest: "n1", body: (. + {msg_id: input_line_number})}' |
		netfault --lockstep --seed 1 --until 3s -n 1 -- "$NODE" --quiet "$@" >replies
}

# back_up FILE [OPTION...] <BODIES
back_up() {
	{ cat; echo '{"type":"backup"}'; } | serve "${@:2}"
	assert_equal "$(jq -c 'select(.body.type == "error")' replies)" ''
	jq -j '.body.data // empty' replies >"$1"
}

# Writes a backup with each kind of record of the store.  It has three keys and a lock.
back_up_store() {
	back_up file <<-'.'
		{"type":"write","key":"a","value":{"key":1,"lease":"x"},"session":"s","seq":1}
		{"type":"write","key":1,"value":2}
		{"type":"lease","lease":"holds","ttl":60000,"lock":"job"}
		{"type":"lease","lease":"waits","ttl":60000,"lock":"job"}
		{"type":"txn","txn":[["w","bound",3],["bind","bound","holds"]]}
		{"type":"list"}
	.
}

log_index() {
	head -n 1 "$1" | cut -c 10- | jq .index
}

# refuses FILE PATTERN
refuses() {
	run -3 --separate-stderr kv backup --check "$1"
	assert_output ''
	assert_regex "$stderr" "^kv: '$1', $2"
}

@test "--check prints the index and the number of keys, from a file or a pipe, whatever the server setting" {
	back_up_store
	assert_equal "$(jq '.body.items // empty | length' replies)" 4
	grep -q '"lock":"job","lease":"waits"' file
	run -0 kv backup --check file
	assert_output "valid: index $(log_index file), 4 keys"
	for server in - unix:absent nonsense; do
		run -0 env FAULTLINE_SERVER=$server kv backup --check - < <(cat file)
		assert_output "valid: index $(log_index file), 4 keys"
	done
	run -0 kv backup --check --json file
	assert_output "{\"index\":$(log_index file),\"keys\":4,\"registers\":0,\"state\":\"keys\",\"protocol\":\"${NODE%-node}\"}"
}

@test "--check prints the index that clients see after a restore" {
	back_up_store
	back_up second --data restored --restore file <<<'{"type":"status"}'
	applied=$(jq '.body.last_applied // empty' replies)
	index=$(kv backup --check --json second | jq .index)
	# The leases add entries between the two requests.
	((applied > 1 << 40 && index >= applied && index < applied + 5))
}

@test "--check accepts an empty store, a program's state and Paxos registers" {
	back_up empty --data empty.data </dev/null
	run -0 kv backup --check empty
	assert_output --regexp '^valid: index [0-9]+, 0 keys$'
	back_up program --data program.data --machine "jq -c --unbuffered '{snapshot: {key: 1}}'" \
		<<<'{"type":"apply","command":1,"session":"s","seq":1}'
	run -0 kv backup --check program
	assert_output --regexp '^valid: index [0-9]+, the state of a --machine program$'
	assert_equal "$(kv backup --check --json program | jq -c '[.keys, .state]')" '[null,"program"]'
	NODE=paxos-node back_up registers --data registers.data <<-'.'
		{"type":"write","key":"x","value":1}
		{"type":"propose","instance":"x","value":1}
		{"type":"change","instance":"y","from":null,"to":2}
	.
	run -0 kv backup --check registers
	assert_output --regexp '^valid: index [0-9]+, 1 key, 2 Paxos registers$'
}

@test "--check exits with status 3 and the place for an empty, truncated or damaged file" {
	back_up_store
	: >empty
	refuses empty 'line 1, byte 0: the file is empty'
	head -n 4 file >short
	refuses short "line 5, byte $(wc -c <short): the file is truncated here"
	head -c -1 file >short
	refuses short "line $(wc -l <file), .*: the file is truncated here"
	sed '4s/":/";/' file >flipped
	refuses flipped "line 4, byte $(head -n 3 file | wc -c): the checksum does not match"
	sed 5p file >doubled
	refuses doubled "line 6, byte $(head -n 5 file | wc -c): the record repeats an earlier one"
	cat file file >twice
	refuses twice 'line [0-9]+, .*: unexpected data after the last record'
	gzip <file >packed
	refuses packed 'line 1, byte 0: .*compressed'
	run -4 kv backup --check absent
	assert_output "kv: cannot open 'absent': No such file or directory"
}

@test "--check refuses a record that replaces its neighbour, and --restore accepts each exchange that --check passes" {
	local line passed=0
	back_up_store
	for ((line = 2; line < $(wc -l <file) - 1; line++)); do
		sed "${line}p; $((line + 1))d" file >copied
		refuses copied "line $((line + 1)), "
		sed "$line{h; d}; $((line + 1))G" file >exchanged
		run kv backup --check exchanged
		((status != 3)) || continue
		assert_success
		serve --data "data$((++passed))" --restore exchanged <<<'{"type":"list"}'
		assert_equal "$(jq '.body.items | length' replies)" 4
	done
	((passed > 0))
}

@test "--check excludes --stale, and --json needs it" {
	run -2 kv backup --check --stale file
	run -2 kv -s unix:absent backup --json file
	run -2 kv get --check key
}
