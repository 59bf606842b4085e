#!/usr/bin/env bats
# A script that exists but cannot run: each tool that starts programs names the cause.
# bats file_tags=tool:netfault,tool:simtime,tool:kv,tool:kvload,tool:lincheck,tool:raft-node,tier:quick,sanitized-long
# inputs: kv kvload lincheck netfault raft-node simtime spacetime

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
	script crlf '#!/bin/sh\r\ncat\r\n'
	script spaced '#!/bin/sh \r\ncat\r\n'
	script orphan '#!/no/such/shell -e\ncat\n'
}

teardown() {
	[ -z "${network-}" ] || kill "$network"
}

# script NAME TEXT
script() {
	printf %b "$2" >"$1"
	chmod +x "$1"
}

# names_cause COMMAND...: runs the command for each broken script, whose path replaces @.
names_cause() {
	local name
	for name in crlf spaced; do
		output=$(timeout 120 "${@//@/./$name}" </dev/null 2>&1) || true
		assert_output --regexp "script '[^']*$name' has CR LF line endings"
	done
	output=$(timeout 120 "${@//@/./orphan}" </dev/null 2>&1) || true
	assert_output --regexp "script '[^']*orphan' needs the interpreter '/no/such/shell'"
}

@test "netfault names the cause in real time" {
	names_cause netfault --listen unix:s --supervise -n 1 -- @
	names_cause netfault --listen unix:s --supervise -n 'n1=X=1 exec @ {id} 2>&1'
}

@test "netfault names the cause in virtual time" {
	for mode in --lockstep --virtual --hosts; do
		names_cause netfault "$mode" --seed 1 --until 1s -n 1 -- @
		names_cause netfault "$mode" --seed 1 --until 1s -n 'n1=@ argument'
	done
}

@test "netfault names the cause for a client, a judge, a search and --draw" {
	names_cause netfault --hosts --seed 1 --until 1s -n 'n1=sleep 9' --client c1=@
	names_cause netfault --hosts --seed 1 --until 1s -n 'n1=sleep 9' --judge "$PWD/@"
	names_cause netfault --hosts --seeds 1-2 --shrink 0s --until 1s -n 1 -- @
	names_cause netfault --lockstep --seeds 1-2 --shrink 0s --until 1s -n 1 -- "$PWD/@"
	names_cause netfault --lockstep --seeds 1 --until 1s --draw @ -n 1 -- raft-node
}

@test "simtime, --machine, lincheck and kvload name the cause" {
	names_cause simtime -- @
	run -127 simtime ./crlf
	assert_output "simtime: script './crlf' has CR LF line endings: convert it with dos2unix"
	names_cause netfault --listen unix:s --supervise -n 1 -- raft-node --volatile --machine '"@" argument'
	printf '{"process":1,"type":"%s","f":"add","value":1}\n' invoke ok >history
	names_cause lincheck --model @ history
	names_cause kvload --exec @ --ops 1 --timeout 60s
}

@test "kv lock names the cause, and keeps the status of a shell" {
	netfault -n 1 --listen unix:s -- raft-node --volatile </dev/null 2>log 3>&- &
	network=$!
	names_cause kv -s unix:s -t 60s lock job -- @
	names_cause kv -s unix:s -t 60s lock job -- sh -c @
	PATH=$PWD:$PATH run -127 kv -s unix:s -t 60s lock job -- crlf
	assert_output "kv: script 'crlf' has CR LF line endings: convert it with dos2unix"
}

@test "a CR after env or after a shell option is a cause too" {
	script by-env '#!/usr/bin/env sh\r\n'
	script option '#!/bin/sh -e\r\n'
	for name in by-env option; do
		run netfault --lockstep --seed 1 --until 1s -n 1 -- "./$name" </dev/null
		assert_output --partial "script './$name' has CR LF line endings"
	done
}

@test "a CR LF script is blamed only if it is the program that failed" {
	script tolerant '#!/usr/bin/perl -w\r\nexit 3;\r\n'
	for command in 'no-such-program ./crlf' './crlf 2>/dev/null; no-such-program' 'cat ./crlf >/dev/null; exit 127' \
		./tolerant; do
		run netfault --lockstep --seed 1 --until 1s -n "n1=$command" </dev/null
		assert_output --partial 'ended with status'
		refute_output --partial 'CR LF'
	done
	run netfault --lockstep --seed 1 --until 1s -n 'n1=true && ./crlf' </dev/null
	assert_output --partial 'CR LF'
	mkdir later
	script later/crlf '#!/bin/sh\n'
	PATH=$PWD:$PWD/later:$PATH run -0 simtime crlf
	assert_output ''
}
