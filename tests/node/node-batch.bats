#!/usr/bin/env bats
# Batches in the log, and the fast paths of a write.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE kv kvload netfault man/guide/store.md man/man5/faultline-log.5 tests/node/edit-log

# shellcheck disable=SC2154     # node.bash and bats set them
load node.bash

setup() {
	node_setup
}

teardown() {
	[ -z "${network-}" ] || stop_network
	node_teardown
}

start_alone() {
	start_node "${alone[@]}" --data d "$@"
	ask '{"type":"write","key":"first","value":0}'
}

start_network() {
	netfault -n 3 --listen unix:socket -- "$NODE" --data '{id}' --election-timeout 1s-2s "$@" </dev/null >/dev/null 2>>err 3>&- &
	network=$!
	export FAULTLINE_SERVER=unix:socket
	kv --timeout "${patience}s" wait leader
}

stop_network() {
	kill "$network"
	wait "$network" || true
	network=
}

# Sends the bodies on stdin with one write(2), so that they arrive in one turn.
send_together() {
	jq -cn 'foreach inputs as $body (1000; . + 1; {src: "c2", dest: "n1", body: ({type: $body.type, msg_id: .} + $body)})' >lines
	dd if=lines bs=4096 status=none >&7
	hear_through $((1000 + $(wc -l <lines)))
}

writes() {
	seq "$1" | jq -c '{type: "write", key: "k\(.)", value: .}'
}

records() {
	grep -h . "$1"/*.log | cut -c 10-
}

batch_sizes() {
	records "$1" | jq '.command // .value | objects | select(.type == "batch").count'
}

@test "seven writes in a turn are logged as they arrived, and eight as one batch" {
	start_alone
	writes 7 | send_together
	assert_equal "$(batch_sizes d)" ""
	assert_regex "$(records d)" '\{"type":"write","msg_id":1007,"key":"k7","value":7\}'
	writes 8 | send_together
	assert_equal "$(batch_sizes d)" 8
}

# Runs the first example of faultline-log(5) on the directory d, from its second command on.
run_first_example() {
	ln -s d n1.raft
	sed -n '/^\$ cat >commands.jq/,/^\.Ed/s/^[$>] //p' "$top/man/man5/faultline-log.5" | sed "s/\\\\(aq/'/g; s/\\\\-/-/g" | bash
}

@test "the first example of faultline-log(5) lists the values of a key, inside and outside of batches" {
	start_alone
	ask '{"type":"write","key":"x","value":0}'
	seq 20 | jq -c '{type: "write", key: "x", value: .}, {type: "delete", key: "x"} | select(.type == "write" or input_line_number == 9)' |
		send_together
	assert_equal "$(batch_sizes d)" 21
	run -0 run_first_example
	assert_output "$(seq 0 20)"
}

@test "the filter in store.md shows the entries of all writes, inside and outside of batches" {
	[ "$protocol" = raft ] || skip "the guide reads a Raft log"
	start_alone
	writes 8 | send_together
	assert_equal "$(batch_sizes d)" 8
	ln -s d solo
	run -0 bash -c "$(sed -n 's/^\$ \(.* solo\/\*\.log .*\)/\1/p' "$top/man/guide/store.md")"
	assert_equal "$(grep -oE '"(first|k[1-8])"' <<<"$output" | wc -l)" 9
}

@test "commands.jq of faultline-log(5) lists every form of command in a batch" {
	start_alone
	writes 6 >bodies
	cat >>bodies <<-'EOF'
		{"type":"write","session":"s","seq":1,"stamp":1,"key":"a","value":null}
		{"type":"write","key":"b","value":["c",{"d":false}]}
		{"type":"write","key":["e"],"value":"f"}
		{"type":"delete","key":"k1"}
	EOF
	send_together <bodies
	assert_equal "$(batch_sizes d)" 10
	run_first_example
	records d | jq -cf commands.jq | tail -n 10 | jq -c 'del(.msg_id)' | diff bodies -
}

@test "--no-batch logs writes that arrive together as they arrived, and they share flushes" {
	local flushes
	start_alone --no-batch
	ask '{"type":"status"}'
	flushes=$(jq .counters.flushes <<<"$answer")
	writes 20 | send_together
	assert_equal "$(records d | jq -c '.command // .value | objects | select(.msg_id > 1000)')" "$(jq -c .body lines)"
	status_is ".counters.flushes < $flushes + 10"
}

@test "--no-batch can be added to and removed from a directory that has batches" {
	start_alone
	writes 8 | send_together
	end_node
	start_alone --no-batch
	converse <<<'{"type":"read","key":"k8"} -> {"type":"read_ok","value":8}'
	writes 9 | send_together
	end_node
	start_alone
	writes 10 | send_together
	assert_equal "$(batch_sizes d)" $'8\n10'
	run ! grep -e --no-batch err
}

@test "each command of a batch has its own index in events, reads, conditions and the status" {
	local base
	start_alone
	ask '{"type":"status"}'
	base=$(jq .last_applied <<<"$answer")
	ask '{"type":"watch","prefix":"k"}'
	writes 20 | send_together
	overheard=()
	status_is "[.last_applied, .commit_index, .last_index] | unique == [$base + 20]"
	assert_equal "$(printf '%s\n' "${overheard[@]}" | cat replies - | jq '.body | select(.key).index')" "$(seq $((base + 1)) $((base + 20)))"
	for before_restart in status snapshot status; do
		ask '{"type":"read","key":"k5","index":true}'
		assert_equal "$(jq .index <<<"$answer")" $((base + 5))
		ask "{\"type\":\"txn\",\"txn\":[[\"unchanged\",\"k5\",$((base + 4))]]}"
		assert_error 22
		ask "{\"type\":\"$before_restart\"}"
		end_node
		start_alone
	done
}

@test "--snapshot-every counts the commands of a batch" {
	start_alone --snapshot-every 20
	writes 30 | send_together
	eventually status_is '.snapshot_index >= 30'
}

@test "a client cannot send a batch" {
	start_alone
	ask '{"type":"batch","of":["first",1,"first",2],"count":2}'
	assert_error 10
	converse <<<'{"type":"read","key":"first"} -> {"type":"read_ok","value":0}'
}

@test "the writes of kvload and kv use the fast parser and the short forms of a batch" {
	start_network
	kvload --leader --clients 200 --mix write=1 --ops 2000
	kvload --leader --clients 200 --mix write=1 --ops 2000 --sessions
	kv put key value
	kv status | jq -es 'map(.counters.plain_writes) | add >= 4001'
	kv wait caught-up
	assert_equal "$(records n1 | jq -cs '[.[] | .command // .value | objects | .of[]? | type] | unique - ["number"]')" '["array","string"]'
}

has_commit_record_of_all() {
	records n1 | jq -es '(map(.commit) | max) == (map(.index // .slot) | max)'
}

@test "a node applies its committed entries while it loads its log" {
	start_network
	kvload --leader --clients 200 --mix write=1 --ops 20000
	kv wait caught-up
	eventually has_commit_record_of_all
	stop_network
	# One turn applies fewer commands than this.
	at 0 c1 '{"type":"status","msg_id":1}' | "$NODE" --lockstep --id n1 --nodes n1,n2,n3 --data n1 >out
	jq -es 'any(.body.counters.entries_applied >= 20000)' out
}

@test "--new-cluster-may-lose-writes also prints the last index that the status showed" {
	local last
	start_network --snapshot-every 1500
	kvload --leader --clients 200 --mix write=1 --ops 2000
	kv wait caught-up
	eventually has_commit_record_of_all
	last=$(kv status | jq 'select(.id == "n1").last_index')
	stop_network
	run -0 "$NODE" --id n1 --data n1 --new-cluster-may-lose-writes
	assert_output --partial "(index $last as clients see it)"
}

# replace_committed_write COMMAND...: runs the command between two loads, and then changes a write after its commit record.
replace_committed_write() {
	local last file
	start_network
	kvload --leader --clients 100 --mix write=1 --ops 300
	"$@"
	kvload --leader --clients 100 --mix write=1 --ops 300
	kv put original 1
	last=$(kv get --index original | cut -f 1)
	kv wait caught-up
	eventually has_commit_record_of_all
	stop_network
	file=$(grep -l '"original"' n1/*.log)
	{
		grep . "$file"
		grep '"original"' "$file" | sed 's/"original"/"replaced"/'
		grep '{"commit":' "$file" | tail -n 1
		printf '\n\n'
	} >segment
	dd if=segment of="$file" conv=notrunc status=none
	"$BATS_TEST_DIRNAME/edit-log" '' '' n1/*.log

	start_node --id n1 --nodes n1,n2,n3 --data n1
	eventually status_is ".last_applied >= $last"
	converse <<-EOF
		{"type":"read","key":"original","stale":true} -> {"type":"error","code":20}
		{"type":"read","key":"replaced","stale":true,"index":true} -> {"type":"read_ok","value":1,"index":$last}
	EOF
}

@test "a loading node discards its state if a later record replaces an applied entry" {
	replace_committed_write true
}

@test "a loading node returns to its snapshot if a later record replaces an applied entry" {
	replace_committed_write kv --to n1 snapshot
}
