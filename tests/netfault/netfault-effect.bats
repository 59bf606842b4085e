#!/usr/bin/env bats
# A fault that can have no effect, or whose time lacks a unit, is applied with a warning.
# bats file_tags=tool:netfault,tool:kv,tier:quick,sanitized-long
# inputs: kv kvload netfault raft-node tests/fixtures/nodes/echo.c
# shellcheck disable=SC2154 # `run` sets stderr

load netfault.bash

setup() {
	network_setup
}

teardown() {
	network_teardown
}

# plan NODES LINE...: runs the plan for one virtual second.
plan() {
	printf '%s\n' "${@:2}" >plan
	run -0 --separate-stderr netfault --lockstep --seed 1 --scratch --until 1s --plan plan -n "$1" -- raft-node --quiet </dev/null
}

@test "a time without a unit gets one warning, with its line and the count" {
	printf '%s\n' '{"at":0,"type":"heal"}' '{"at":2,"type":"partition","shape":"halves","for":5}' \
		'{"at":"2s","type":"link","link":"n1>n2","delay":100}' '{"at":"2s","type":"skew","node":"n1","offset":-30}' >plan
	run -0 netfault --check-plan plan
	assert_output 'netfault: plan:2: "at":2 means 2 nanoseconds: add a unit, as in "2ms" or "2s" (times without a unit: 4)'
}

@test "nanoseconds from a millisecond on, zero, and other numbers get no warning" {
	echo '{"at":1000000,"type":"link","link":"n1>n2","delay":0,"loss":1,"rate":9600,"id":3}' >plan
	run -0 netfault --check-plan plan
	assert_output ''
}

@test "a planned partition that cuts no link gets a warning" {
	for groups in '[["n1","n2","n3"]]' '[["*"]]' '[["n1","?2"]]'; do
		plan 3 "{\"at\":\"1ms\",\"type\":\"partition\",\"groups\":$groups}"
		assert_regex "$stderr" '^netfault: plan:1: this partition cuts no link, because all nodes are in one group'
	done
	plan 3 '{"at":"1ms","type":"partition","shape":"ring"}'
	assert_regex "$stderr" 'a ring needs at least four nodes'
	plan 2 '{"at":"1ms","type":"partition","shape":"ring","one_way":true}'
	assert_regex "$stderr" 'a one-way ring needs at least three nodes'
	plan 1 '{"at":"1ms","type":"isolate","node":"n1"}'
	assert_regex "$stderr" 'there is no other node'
}

@test "a planned fault after the end of the run gets a warning" {
	plan 1 '{"at":"1ms","type":"pause","node":"n1"}' '{"at":"2s","type":"crash","node":"n1"}'
	assert_equal "$stderr" 'netfault: plan:2: this fault is due after the end of the run: increase --until'
}

@test "a fault that names a client gets one warning if the client sends under other names" {
	load_with() {
		echo "{\"at\":0,$1}" >plan
		run -0 --separate-stderr netfault --lockstep --seed 1 --scratch --until 1s --plan plan -n 1 \
			--client 'c1=kvload --lockstep --clients 2 --ops 4 -o /dev/null' -- raft-node --quiet </dev/null
	}
	for fault in '"type":"isolate","node":"c1"' '"type":"partition","groups":[["c1"],["n1"]]' \
		'"type":"link","link":"n1<>c1","loss":1'; do
		load_with "$fault"
		assert_regex "$stderr" "^netfault: a fault that names 'c1' does not affect .* as 'c1\\.[01]': [^:]*\$"
	done
	load_with '"type":"link","link":"client<>n1","delay":"1ms"'
	assert_equal "$stderr" ''
}

@test "planned faults that cut links get no warning" {
	plan 4 '{"at":"1ms","type":"partition","groups":[["n1","n2","n3"]]}' '{"at":"2ms","type":"partition","shape":"ring"}' \
		'{"at":"3ms","type":"partition","groups":[["n1"],["*"]]}' '{"at":"2s","type":"heal"}'
	assert_equal "$stderr" ''
}

@test "kv net prints the warning of a reply, also while another partition is active" {
	netfault -n 3 --listen unix:net -- cat </dev/null >/dev/null 2>&1 3>&- &
	pids+=($!)
	run -0 kv -s unix:net -t 60s net partition n1 n2,n3
	assert_output ''
	run -0 kv -s unix:net -t 60s net partition n1,n2,n3
	assert_output --partial "kv: this partition cuts no link, because all nodes are in one group: give two groups, as in 'n1 n2,n3'"
}

@test "the reply to a request with a time without a unit has a warning" {
	for type in pause crash; do
		echo "{\"src\":\"c1\",\"dest\":\"net\",\"body\":{\"type\":\"$type\",\"msg_id\":1,\"node\":\"n1\",\"for\":5}}" >request
		netfault --lockstep --seed 1 --scratch --until 1s -n 1 -- raft-node --quiet <request >reply
		run jq -r .body.warning reply
		assert_output --partial '"for":5 means 5 nanoseconds'
	done
}
