#!/usr/bin/env bats
# kv lock, elect, leader, lease, keep, release: against a cluster of real nodes, and kv-fake.
# bats file_tags=tool:kv,tool:raft-node,tool:paxos-node,tier:quick,each-protocol,sanitized-long
# inputs: $NODE kv netfault tests/kv/kv-fake tests/tools/terminal

# shellcheck disable=SC2030,SC2031,SC2154       # each test is a subshell; run sets stderr

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load messages.bash
load ../lib/eventually.bash
load locks.bash

# One cluster for the suite: each test has locks of its own.
setup_file() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$BATS_FILE_TMPDIR:$BATS_TEST_DIRNAME:$BATS_TEST_DIRNAME/../tools:$bin:$PATH" LC_ALL=C.UTF-8 FAULTLINE_SERVER=unix:$BATS_FILE_TMPDIR/s
	cd "$BATS_FILE_TMPDIR" || return
	# The default timeout and lease of kv are too short for a busy machine. A script also reaches a kv that other programs start.
	cat >kv <<-END
		#!/bin/sh
		case " \$* " in *" lock "* | *" elect "* | *" lease "*) set -- --ttl 1m "\$@" ;; esac
		exec "$bin/kv" -t 60s "\$@"
	END
	chmod +x kv
	netfault -n 3 --listen unix:s -- "${NODE:-raft-node}" --volatile </dev/null >/dev/null 2>err 3>&- &
	echo $! >pid
	kv wait leader
}

teardown_file() {
	kill "$(cat "$BATS_FILE_TMPDIR/pid")"
}

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	children=()
	write_work
}

teardown() {
	local child
	for child in "${children[@]}"; do
		# A SIGCONT to a process that is exiting can discard the stop that LeakSanitizer waits for.
		! grep -qs '^State:.T' "/proc/$child/status" || kill -CONT "$child"
		kill "$child" 2>/dev/null
	done
	wait
}

# start COMMAND: in the background, `child`.
start() {
	env "$@" 3>&- &
	child=$!
	children+=("$child")
}

# The exit status of a child, in `status`.
reap() {
	status=0
	wait "$1" || status=$?
}

log_has() {
	grep -q "$1" work.log
}

entries() {
	kv status | jq -s 'map(.last_index) | max'
}

has_more_entries() {
	(($(entries) > $1))
}

# queue COMMAND: starts it, and waits until its lease is there.
queue() {
	local before
	before=$(entries)
	start "$@"
	eventually has_more_entries "$before"
}

# Have so many begun, or more?
have_begun() {
	(($(grep -c begin work.log) >= $1))
}

@test "contenders run one at a time, in the order in which they came" {
	local i
	mkfifo go
	start kv lock one -- ./work cat go
	eventually log_has begin
	for i in 1 2 3 4; do
		queue kv lock one -- ./work sh -c "echo $i >>work.log"
	done
	run kv leader one
	assert_output --regexp '^.+\.[0-9]+\.[0-9a-f]{12}$'
	echo >go
	for child in "${children[@]}"; do
		reap "$child"
		assert_equal "$status" 0
	done
	assert_alone
	assert_equal "$(grep -x '[1-4]' work.log | tr '\n' ' ')" "1 2 3 4 "
	run --separate-stderr kv leader one
	assert_failure 1
	assert_equal "$stderr" "kv: 'one' has no holder"
}

@test "a lock that another has is waited for no longer than --wait says" {
	start kv lock busy -- ./work sleep 60
	eventually log_has begin
	holder=$(kv leader busy)
	for wait in 0s 100ms; do
		run kv lock --wait $wait busy -- ./work true
		assert_failure 1
		assert_output "kv: 'busy' is held by '$holder'"
	done
	kill "$child"
	reap "$child"
	assert_equal "$status" 143
	# Nobody who gave up stands before it.
	run kv lock --wait 60s busy -- ./work true
	assert_success
	assert_alone
}

@test "--conflict-exit-code is the status for a busy lock, also during a minimum hold" {
	start kv lock conflict -- ./work sleep 60
	eventually log_has begin
	holder=$(kv leader conflict)
	run -75 kv lock --wait 0s --conflict-exit-code 75 conflict -- touch ran
	assert_output "kv: 'conflict' is held by '$holder'"
	run -0 kv lock --wait 100ms --conflict-exit-code 0 conflict -- touch ran
	run -255 kv elect --wait 0s --conflict-exit-code 255 conflict -- touch ran
	kv lock --min-hold 1h conflict.hold -- true
	run -75 kv lock --wait 0s --min-hold 1h --conflict-exit-code 75 conflict.hold -- touch ran
	assert_output ''
	assert [ ! -e ran ]
}

@test "--conflict-exit-code changes no other status" {
	local lock=(kv lock --wait 0s --conflict-exit-code 75)
	run -1 "${lock[@]}" other -- false
	# shellcheck disable=SC2016  # for the command
	run -4 "${lock[@]}" other -- sh -c 'kv release "$FAULTLINE_LEASE"'
	run -4 "${lock[@]}" -s unix:absent -t 100ms other -- true
	kv cas --create other.key 0 1
	run -1 "${lock[@]}" other.key -- true
	for code in 256 -1 x ''; do
		run -2 kv lock --conflict-exit-code "$code" other -- true
	done
	run -2 kv lease --conflict-exit-code 75 other -- true
}

@test "--min-hold reports a failed command, and names the holder only on a terminal" {
	run -137 kv lock period --min-hold 1h -- sh -c 'kill -KILL $$'
	assert_output "kv: 'sh' was killed by signal 9"
	run -1 kv lock period --wait 0s --min-hold 1h -- ./work true
	assert_output ""
	run -1 terminal 'kv lock period --wait 0s --min-hold 1h -- ./work true'
	assert_output "kv: 'period' is held by '$(kv leader period)'"
	kv release "$(kv leader period)"
	run -0 kv lock period --wait 0s -- ./work true
	assert_equal "$(grep -c begin work.log)" 1
}

@test "--min-hold leaves the lock free if the hold cannot be stored, and a copy of its key delays nobody" {
	local long
	long=$(printf '%065530d' 0)
	run -2 kv lock "$long" --min-hold 1h -- ./work true
	run -1 kv get "$long"
	kv put --json-keys '["hold","copied"]' former.hold
	start kv lock copied -- ./work sleep 60
	eventually log_has begin
	queue kv lock copied -- ./work true
	kill "${children[0]}"
	eventually have_begun 2
}

@test "status, signals, descriptors and the environment are the command's" {
	echo "exit 3" >script
	chmod +x script
	while read -r wanted command; do
		run --separate-stderr kv lock status -- bash -c "$command"
		assert_equal "$command: $status" "$command: $wanted"
	done <<-'END'
		0 true
		7 exit 7
		137 kill -KILL $$
		143 kill $$
		0 [[ $FAULTLINE_TOKEN =~ ^[0-9]+$ ]]
		0 [[ $FAULTLINE_LEASE == $(kv leader status) ]]
	END
	run kv lock status -- ./script
	assert_failure 3
	run -127 kv lock status -- ./missing
	assert_output "kv: cannot run './missing': No such file or directory"
	run kv lock status -- /
	assert_failure 126
	assert_output "kv: cannot run '/': Permission denied"
	run --separate-stderr kv lock status -- sh -c 'cat; echo told >&2' <<<"heard"
	assert_equal "$output $stderr" "heard told"
	for signal in TERM INT HUP QUIT USR1 USR2; do
		rm -f ready
		start env --default-signal kv lock status -- bash -c "trap 'exit 9' $signal; touch ready; while sleep 0.01; do :; done"
		eventually test -e ready
		kill "-$signal" "$child"
		reap "$child"
		assert_equal "$signal $status" "$signal 9"
	done
}

@test "who waits is stopped by a signal, and gives up its place" {
	start kv lock queue -- ./work sleep 60
	holder=$child
	eventually log_has begin
	queue kv lock --ttl 1h queue -- ./work true
	kill "$child"
	reap "$child"
	assert_equal "$status" 143
	kill "$holder"
	run kv lock queue -- ./work true
	assert_success
	assert_alone
}

@test "a command does not run without the guard that would kill it" {
	start kv lock unguarded -- ./work sleep 60
	eventually log_has begin
	kill -KILL "$(pgrep -P "$child" kv-guard)"
	reap "$child"
	assert_equal "$status" 4
	run kv lock unguarded -- ./work true
	assert_success
	assert_alone
}

@test "what a command leaves behind is gone before the lock is another's" {
	run kv lock left -- ./work sh -c 'trap "" TERM; sleep 60 & echo left'
	assert_success
	assert_output "left"$'\n'"kv: killed the processes that './work' left running"
	run kv lock left -- ./work true
	assert_success
	assert_alone
}

@test "elect retries while there is no cluster, and lock exits 4" {
	start kv -s unix:nowhere -t 100ms elect late -- ./work true 2>told
	eventually test -s told
	kill "$child"
	reap "$child"
	assert_equal "$status" 143
	assert_equal "$(cat told)" "kv: no reply from unix:nowhere within 100ms: No such file or directory$no_server; retrying"
	run kv -s unix:nowhere -t 100ms lock late -- ./work true
	assert_failure 4
	assert_output "kv: no reply from unix:nowhere within 100ms: No such file or directory$no_server"
}

@test "a lease has keys that go with it, with a command or without one" {
	kv put key value
	run kv lease --ttl 1m web1
	assert_success
	assert_output ""
	kv put --lease web1 bound yes
	kv keep web1
	assert_equal "$(kv get bound)" yes
	kv release web1
	run kv get bound
	assert_failure 1
	for command in keep release; do
		run kv $command web1
		assert_failure 1
		assert_output --partial "kv: cannot $command 'web1': "
	done
	cat >bind <<-'END'
		kv put --lease "$FAULTLINE_LEASE" bound "$FAULTLINE_LEASE"
		kv get bound
		exit 6
	END
	run kv lease web2 -- sh bind
	assert_failure 6
	assert_output web2
	run kv get bound
	assert_failure 1
}

@test "of two who begin a lease of one name for their commands, one is refused, and the other goes on" {
	mkfifo go
	start kv lease --ttl 1m worker -- ./work cat go
	eventually log_has begin
	run kv lease --ttl 1m worker -- ./work true
	assert_failure 1
	assert_output "kv: cannot lease 'worker': there is a lease of this name"
	echo >go
	reap "$child"
	assert_equal "$status" 0
	assert_alone
}

@test "a key that is no lock is none, and a server that knows no leases is exit 2" {
	kv put plain 1
	run kv lock plain -- ./work true
	assert_failure 1
	assert_output --partial "kv: cannot lock 'plain': "
	start kv-fake fake '{"type":"error","code":10,"text":"no such request"}'
	eventually listening fake
	run kv -s unix:fake lock x -- ./work true
	assert_failure 2
	assert_output "kv: cannot lock 'x': no such request"
	assert_equal "$(cat work.log)" ""
}

@test "at a terminal the command has it, and ^Z stops kv too, so that the shell goes on" {
	cat >dialogue <<-'END'
		set -m
		kv lock tty -- sh -c 'read -r word; echo "got $word"; kill -TSTP 0; echo continued'
		echo "stopped: $?"
		fg
		echo "ended: $?"
		kv lock tty -- sh -c 'read -r word; echo "got $word"' | cat
	END
	run terminal --type $'one\ntwo\n' ". ./dialogue"
	assert_success
	assert_line "got one"
	assert_line "stopped: 148"
	assert_line "continued"
	assert_line "ended: 0"
	assert_line "got two"
}
