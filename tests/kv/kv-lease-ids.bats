#!/usr/bin/env bats
# kv with the ids of leases, forgotten sessions and the starts of watches: against one node, and against kv-fake.
# bats file_tags=tool:kv,tier:quick,sanitized-only
# inputs: kv netfault raft-node tests/kv/kv-fake tests/node/node.bash

# shellcheck disable=SC2016,SC2154       # commands expand their own variables; node.bash and run set ours
load ../node/node.bash

# The default time limit of kv is too short for a busy machine.
kv() {
	command kv -t 60s "$@"
}

setup() {
	node_setup
	export FAULTLINE_SERVER=unix:s
}

teardown() {
	kill "${children[@]}" 2>/dev/null
	wait
}

spawn() {
	env "$@" </dev/null 3>&- &
	children+=($!)
}

one_node() {
	spawn netfault -n 1 --listen unix:s -- "$NODE" --volatile >/dev/null 2>err
	kv wait leader
}

fake() {
	spawn "$BATS_TEST_DIRNAME/kv-fake" s "$@"
	eventually listening s
}

# requests_are FILTER EXPECTED: the filter gets the list of the bodies that kv-fake has received.
requests_are() {
	assert_equal "$(jq -sc "map(.body) | $1" s.log)" "$2"
}

@test "kv lease: a second lease of a name is status 1, and an old id reaches no successor" {
	one_node
	old=$(kv lease --ttl 1m --index job)
	run -1 kv lease --ttl 1m job
	kv release --lease-id "$old" job
	new=$(kv lease --ttl 1m --index job)
	run -1 kv keep --lease-id "$old" job
	run -1 kv put --lease job --lease-id "$old" x 1
	run -1 kv release --lease-id "$old" job
	run -2 kv keep --lease-id 0 job
	run -2 kv put --lease-id "$new" x 1
	kv keep --lease-id "$new" job
	kv put --lease job --lease-id "$new" x 1
}

@test "kv lease: a former holder and its command neither use nor end the next lease of the name" {
	one_node
	run -4 kv lease --ttl 1m job -- sh -c '
		kv release job && kv lease --ttl 1m job || exit
		kv keep job; a=$?
		kv put --lease job x 1; b=$?
		kv txn "[\"w\",\"x\",1]" "[\"bind\",\"x\",\"job\"]"; c=$?
		kv txn "[\"w\",\"y\",1]"; d=$?
		echo "[\"bind\",\"y\",\"job\"]" | kv import --operations; e=$?
		kv release job; echo $a$b$c$d$e$? >statuses'
	assert_equal "$(cat statuses)" 111011
	kv keep job
}

@test "kv lease: a former holder stops its command at the next renewal" {
	one_node
	run -4 kv lease --ttl 15s job -- sh -c 'kv release job && kv lease --ttl 1m job && exec sleep 100'
	assert_output --partial "another client has released its lease"
	kv keep job
}

@test "kv lease: a signal before the reply releases no lease by name" {
	fake drop
	spawn kv lease job -- true
	eventually test -s s.log
	kill $!
	reap $!
	requests_are 'map(.type) | unique' '["lease"]'
}

@test "kv lock: retries in a new session if its session is forgotten" {
	fake '{"type":"error","code":13,"text":"forgotten","stamp":5}' '{"type":"lease_ok","index":7,"token":7}' \
		'{"type":"release_ok"}'
	kv lock --ttl 1m job -- true
	requests_are '[map(.seq), (map(.session) | unique | length), .[2].lease_id]' '[[1,1,1],3,7]'
}

@test "kv lock: repeats a release whose session is forgotten, and then takes error 20 for success" {
	fake '{"type":"lease_ok","index":7,"token":7}' '{"type":"error","code":13,"text":"forgotten","stamp":5}' \
		'{"type":"error","code":20,"text":"no such lease"}'
	run -0 kv lock --ttl 1m job -- true
	assert_output ''
	requests_are '[map(.lease_id), (map(.session) | unique | length)]' '[[null,7,7],3]'
}

@test "kv lease: a name that is taken after a forgotten session is an unknown outcome" {
	fake '{"type":"error","code":13,"text":"forgotten","stamp":5}' '{"type":"error","code":14,"text":"taken"}'
	run -4 kv lease job -- true
}

@test "kv elect: after a renewal with another token, it stops the command and takes the lock in a new session" {
	fake '{"type":"lease_ok","index":7,"token":7}' '{"type":"keep_ok","token":900}' '{"type":"release_ok"}' \
		'{"type":"lease_ok","index":902,"token":902}' '{"type":"release_ok"}'
	run -0 kv elect --ttl 15s job -- sh -c '[ "$FAULTLINE_TOKEN" = 902 ] || exec sleep 100'
	assert_output "kv: 'job' is lost: its fencing token is no longer valid"
	requests_are 'map([.type, .seq, .lease_id])' \
		'[["lease",1,null],["keep",null,7],["release",1,7],["lease",1,null],["release",1,902]]'
}

@test "kv watch: renews with its first index, and does not take an event of another start" {
	event='also {"type":"event","watch":%id,"key":"k"'
	fake '{"type":"watch_ok","index":5,"events":0,"start":5}' "$event"',"index":8,"value":1,"number":1,"start":5}' \
		drop "$event"',"index":10,"value":3,"number":2,"start":8}' \
		'{"type":"error","code":14,"text":"the index is in the future","next":3}'
	run -4 --separate-stderr kv watch
	assert_output '{"index":8,"key":"k","value":1}'
	assert_equal "$stderr" "kv: cannot watch from index 8: the cluster has not reached this index"
	requests_are 'map(.from)' '[null,5,8]'
}

@test "kv watch: exits with status 4 if another cluster replies" {
	fake '{"type":"watch_ok","index":5,"events":0,"cluster_id":3}' close \
		'{"type":"watch_ok","index":5,"events":0,"cluster_id":7}'
	run -4 kv watch
	assert_output "kv: cannot continue to watch: 'n1' belongs to another cluster: events may be missing"
}

@test "kv watch and wait-for: an index from the future is status 4" {
	one_node
	kv put x 1
	run -4 kv watch --from 1000
	run -4 kv -t 10s wait-for x --since 1000
	assert_output "kv: cannot wait for 'x': the cluster has not reached index 1000"
	run -4 kv -t 10s wait-for missing --since 1000
	assert_output "kv: cannot wait for 'missing': the cluster has not reached index 1000"
	kv put y 1
	run -4 kv -t 300ms wait-for y --since "$(kv get --index y | cut -f1)"
	refute_output --partial "has not reached"
}
