#!/usr/bin/env bats
# kv watch and kv wait-for: every change once and in order, whatever happens to the nodes.  NODE names the tool, raft-node unless it
# is set.
# shellcheck disable=SC2154     # bats sets stderr, cluster_wait_leader the leader
# bats file_tags=tool:kv,tool:paxos-node,tool:raft-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE kv kvload netfault cmd/faultline/bats

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../../cmd/faultline/bats/faultline.bash

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C.UTF-8
	cd "$BATS_TEST_TMPDIR" || return
	children=()
}

teardown() {
	local pid
	for pid in "${children[@]}"; do
		kill "$pid" 2>/dev/null
		wait "$pid" 2>/dev/null
	done
	return 0
}

# spawn OUT COMMAND...: in the background, until the test ends.
spawn() {
	"${@:2}" >"$1" 2>"$1.err" 3>&- &
	children+=($!)
}

# What a watch has to say at the end of all; `until_end COMMAND...` prints up to there.
put_end() {
	client put end 1
}

until_end() {
	"$@" | sed '/"key":"end"/q'
}

# A watch has begun once it sees something.
sees_something() {
	client put begin 1 && [ -s "$1" ]
}

# goes_on FILE: until it has fifty changes more.
goes_on() {
	local lines
	lines=$(wc -l <"$1")
	eventually has_lines "$1" $((lines + 50))
}

has_lines() {
	[ "$(wc -l <"$1")" -ge "$2" ]
}

# has_ended FILE
has_ended() {
	grep -q '"key":"end"' "$1"
}

# Each value before is the one of the last event, and together they are what the store has.
assert_whole() {
	run jq -nc 'reduce inputs as $e ({};
		($e.key | tojson) as $k |
		if has($k) != ($e | has("before")) or .[$k] != $e.before then error("a gap before \($e)") else . end |
		if $e.deleted then del(.[$k]) else .[$k] = $e.value end) | to_entries[] | [(.key | fromjson), .value]' "$1"
	assert_success
	sort <<<"$output" >state
	client list --json | sort | diff - state
}

@test "every change comes once and in order, over crashes, a partition and a restart of all nodes" {
	cluster_start 3 "${NODE:-raft-node}"
	cluster_wait_leader
	spawn events kv watch
	eventually sees_something events
	load_start --timeout 300ms --mix write=4,cas=1,delete=1,txn=2
	for node in n1 n2 n3; do
		node_crash "$node"
		goes_on events
		node_restart "$node"
		cluster_wait_leader "$node"
	done
	net isolate "$leader"
	goes_on events
	net heal
	cluster_wait_leader n1 n2 n3
	load_stop
	for node in n1 n2 n3; do node_crash "$node"; done
	for node in n1 n2 n3; do node_restart "$node"; done
	cluster_wait_leader
	put_end
	eventually has_ended events
	# What the log has, as each node tells it.
	from=$(head -n 1 events | jq .index)
	for node in n1 n2 n3; do
		until_end client --to "$node" watch --from "$from" | diff events -
	done
	until_end client watch --from 1 >all
	assert_whole all
	assert_equal "$(cat events.err)" ""
}

@test "a reader who reads nothing for a while gets all of it; one that has gone ends the watch, also if nothing changes" {
	cluster_start 3 "${NODE:-raft-node}" -- --queue 1M
	cluster_wait_leader
	head -c 100000 /dev/zero | tr '\0' x >value
	# shellcheck disable=SC2016     # for the other shell
	spawn out bash -c 'kv watch --from 1 big | { while [ -e value ] && [ ! -e read ]; do sleep 0.02; done; sed "/end/q"; }; echo "${PIPESTATUS[0]}" >ended'
	for ((i = 0; i < 40; i++)); do client put "big/$((i % 7))" --from value; done
	client put big/end 1
	[ ! -s out ]
	touch read
	eventually test -s ended
	assert_equal "$(<ended)" 141
	run jq -r '"\(.key) \(.value | tostring | length)"' out
	assert_output "$(for ((i = 0; i < 40; i++)); do echo "big/$((i % 7)) 100000"; done; echo big/end 1)"
}

@test "what the nodes have forgotten is told, with the index from which on they remember; another node may know it" {
	cluster_start 3 "${NODE:-raft-node}"
	cluster_wait_leader
	for ((i = 0; i < 5; i++)); do client put "a$i" "$i"; done
	first=$(client get --index a0 | cut -f 1)
	client --to n1 snapshot
	node_crash n1
	node_restart n1
	cluster_wait_leader n1
	client put end 1
	run --separate-stderr client --to n1 watch --from "$first"
	assert_failure 4
	[[ $stderr =~ ^"kv: cannot watch from index $first: the oldest available index is "([0-9]+)$ ]]
	until_end client --to n1 watch --from "${BASH_REMATCH[1]}" | grep -q end
	for ((i = 0; i < 3; i++)); do
		run until_end client watch --from "$first"
		assert_output --partial '"key":"a0","value":0}'
	done
}

@test "--exec runs a command for each change, one after the other, and says which failed" {
	cluster_start 1 "${NODE:-raft-node}"
	cluster_wait_leader
	client put 'x y' $'two\nlines'
	client put 'x y' '[1]'
	client delete 'x y'
	client put zero '"\u0000"'
	# shellcheck disable=SC2016     # for the other shell
	spawn out kv watch --from 1 --exec 'cat; echo "$FAULTLINE_KEY=${FAULTLINE_VALUE-none}, deleted ${FAULTLINE_DELETED-0}"; sleep 0.1; test "$FAULTLINE_VALUE" != "[1]"'
	client put big "$(head -c 120000 /dev/zero | tr '\0' x)"
	client put end 1
	eventually grep -q '^end=1' out
	run jq -Rr '(fromjson? | .before // "new") // .' out
	assert_output 'new
x y=two
lines, deleted 0
two
lines
x y=[1], deleted 0
[
  1
]
x y=none, deleted 1
new
zero=none, deleted 0
new
big=none, deleted 0
new
end=1, deleted 0'
	run cat out.err
	assert_output --regexp "^kv: '.*': exit status 1, for the change at index [0-9]+\$"
}

@test "wait-for ends when the key is there, has the value, or has changed, and not before" {
	cluster_start 3 "${NODE:-raft-node}"
	cluster_wait_leader
	spawn there client wait-for k
	spawn two client wait-for k 2
	client put k 1
	eventually test -s there
	assert_equal "$(<there)" 1
	run client wait-for k
	assert_output 1
	run client wait-for k 1
	assert_success
	assert_output ''
	client put --binary bytes 'as get prints them'
	run client wait-for bytes
	assert_output 'as get prints them'
	index=$(client get --index k | cut -f 1)
	spawn since client wait-for k --since "$index"
	kill -0 "${children[1]}"
	node_crash "$leader"
	client put k '{"b": 2, "a": 1}'
	eventually test -s since
	client put k 2
	wait "${children[1]}"
	client delete k
	run client wait-for k --since "$index"
	assert_success
	assert_output ''
	run client wait-for k 1 --since 2
	assert_failure 2
}

@test "of many who wait for a value of one key the one who is meant hears a line" {
	cluster_start 1 "${NODE:-raft-node}"
	cluster_wait_leader
	exec {watch}<>"/dev/tcp/127.0.0.1/${FAULTLINE_SERVER##*:}"
	for ((i = 1; i <= 100; i++)); do
		printf '{"src":"w","dest":"n1","body":{"type":"watch","msg_id":%d,"key":"lock","value":"w%d","for":60000}}\n' "$i" "$i"
	done >&"$watch"
	for ((i = 1; i <= 100; i++)); do
		read -r -t 30 -u "$watch" line
		[[ $line == *'"watch_ok"'* ]]
	done
	client put lock w7
	client put lock w70
	read -r -t 30 -u "$watch" line
	assert_equal "$(jq -c '.body | [.watch, .value]' <<<"$line")" '[7,"w7"]'
	read -r -t 30 -u "$watch" line
	assert_equal "$(jq -c '.body | [.watch, .value, .before]' <<<"$line")" '[70,"w70","w7"]'
	exec {watch}>&-
}

@test "a value comes without the one before where both have no room in a line" {
	cluster_start 1 "${NODE:-raft-node}"
	cluster_wait_leader
	head -c 7000000 /dev/zero | tr '\0' x >value
	for ((i = 0; i < 2; i++)); do client put x --from value; done
	client put x 1
	run bash -c 'kv watch --from 1 | head -n 3 | jq -c "[.value, .before | tostring | length]"'
	assert_output '[7000000,4]
[7000000,4]
[1,7000000]'
}
