#!/usr/bin/env bats
# kv for people at a keyboard: what TAB offers, what it says to a slip, and that a dead address is no reason to wait.
# bats file_tags=tool:kv,tier:quick,sanitized-long
# inputs: kv netfault raft-node tests/kv/kv-fake tests/tools/terminal

load keyboard.bash
load ../lib/eventually.bash

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	children=()
}

teardown() {
	local child
	for child in "${children[@]}"; do
		kill "$child" 2>/dev/null
		wait "$child" 2>/dev/null
	done
	return 0
}

# With the test.
ends() {
	children+=("$1")
}

# --- Addresses ---

# A connection that is taken and never answered, at unix:$1.
mute() {
	socat "UNIX-LISTEN:$1,fork" EXEC:'sleep 1000' 3>&- &
	ends $!
	eventually listening "$1"
}

# quick COMMAND...: ends within 400 ms, less than the first try waits for an answer: at once, or as soon as the machine has time.
quick() {
	local status=124
	for ((end = SECONDS + patience; status == 124 && SECONDS < end;)); do
		status=0
		timeout 0.4 "$@" >quick.out 2>quick.err || status=$?
	done
	cat quick.out
	cat quick.err >&2
	return "$status"
}

@test "a dead first address costs no half second, whether it refuses, is not there, or never answers" {
	kv -t 60s put dead 1
	mute mute
	socat UNIX-LISTEN:gone,unlink-close=0 STDOUT 3>&- >/dev/null &
	eventually listening gone
	kill $!
	wait $! || true
	for dead in gone nowhere mute mute,unix:gone,unix:nowhere; do
		echo "$dead"
		run quick kv -s "unix:$dead,$FAULTLINE_SERVER" get dead
		assert_success
		assert_output 1
	done
	quick kv -s "unix:mute,$FAULTLINE_SERVER" net calm
}

@test "nor where the packets for it are lost" {
	[ "$(id -u)" = 0 ] && unshare --net true 2>/dev/null || skip "no namespaces"
	kv -t 60s put lost 1
	export -f quick
	export patience
	# shellcheck disable=SC2016  # for the bash that is started
	run unshare --net bash -c 'PATH=$PATH:/usr/sbin
		ip link add name near type veth peer name far && ip address add 10.9.9.1/24 dev near &&
		ip link set near up && ip link set far up && ip neighbour add 10.9.9.2 lladdr 02:00:00:00:00:02 dev near &&
		quick kv -s "tcp:10.9.9.2:1,$FAULTLINE_SERVER" get lost'
	assert_success
	assert_output 1
}

@test "what one of several addresses does not answer is sent again with the same number" {
	kv-fake slow drop drop '{"type":"write_ok"}' 3>&- &
	ends $!
	eventually listening slow
	run kv -t 60s -s unix:nowhere,unix:slow put x 1
	assert_success
	run jq -c '[.body.type, .body.seq]' slow.log
	assert_output '["write",1]
["write",1]
["write",1]'
}

# --- Nodes ---

@test "a node that is not there is told at once, with those that are" {
	while read -r -a words; do
		run quick kv "${words[@]}"
		assert_failure 2
		assert_output --regexp "^kv: cannot [a-z]+( 'x')?: there is no node 'n9', only n1, n2 and n3(; 'kv help join' .*)?\$"
	done <<-'END'
		--to n9 get x
		--to n9 list
		--to n9 status
		--to n9 watch
		--to n9 lock x true
		--to n9 elect x true
		--to n9 lease x true
		--to n9 leader x
		--to n9 wait leader
		wait caught-up n9
		join n9
	END
}

@test "a node that is down, or on another host that is, is not one that is not there" {
	netfault -n n1='raft-node --volatile' --peer n2=unix:nowhere --listen unix:own --listen-control unix:control 2>err 3>&- &
	ends $!
	eventually listening own
	run kv -s unix:own -t 200ms --to n2 get x
	assert_failure 4
	assert_output --regexp '^kv: no reply from unix:own within 200ms(; n2 cannot be reached; .*)?$'
	for address in unix:own unix:control; do
		run kv -s "$address" --to n3 status
		assert_failure 2
		assert_output "kv: cannot status: there is no node 'n3', only n1 and n2"
	done
}

# --- TAB ---

# shellcheck disable=SC2016  # for the bash that is started
@test "TAB says nothing and does not wait where there is no answer" {
	mute mute
	for server in unix:mute unix:nowhere nonsense -; do
		run quick bash -c 'kv --complete zsh -s "$1" get "" 2>/dev/null' bash "$server"
		assert_output ""
	done
}

# --- Words ---

@test "a command of another store is told its name here" {
	local words
	while read -r -a words; do
		run kv "${words[@]}"
		assert_failure 2
		assert_line --index 0 --regexp "^kv: '${words[0]}' is called '[a-z-]+' here: kv [a-z-]+"
		echo "$output" | sed -n "1s/.* here: kv \([a-z-]*\).*/${words[0]} \1/p"
	done >told <<-'END'
		set x 1
		del x
		rm x
		ls
		cat x
		incr x
		members
		GET x
	END
	assert_equal "$(cat told)" $'set put\ndel delete\nrm delete\nls list\ncat get\nincr add\nmembers status\nGET get'
}

@test "a negative number is an operand; for others the message names --" {
	kv put minus -5
	kv cas minus -5 -2.5
	run kv get minus
	assert_output -- -2.5
	run kv put minus -x
	assert_failure 2
	assert_line --index 0 "kv: unknown option '-x'; an operand like that goes behind '--'"
	kv put minus -- -x
	run kv get minus
	assert_output -- -x
}

@test "help: of all commands, or of one with the options it takes" {
	run kv help
	assert_success
	assert_equal "$output" "$(kv --help)"
	for option in help --help -h; do
		run kv "$option" lock
		assert_success
		assert_line --index 0 'usage: kv [options] lock NAME -- COMMAND'
		assert_line --regexp '^      --ttl T '
		refute_line --partial '--stale'
	done
	run kv help lokc
	assert_failure 2
	assert_line --index 0 "kv: 'lokc': no such command: did you mean 'lock'?"
}

@test "without a command kv shows the first steps on a terminal, and they work; elsewhere it is one line" {
	run kv
	assert_failure 2
	assert_output "kv: no command
Try 'kv --help'."
	run terminal kv
	assert_failure 2
	[ "${#lines[@]}" -le 10 ] || fail "$output"
	grep '^  ' <<<"$output" >steps
	sed -i 's/^  kv status$/kill $!/; s/^  kv /kv -t 60s /' steps
	# shellcheck disable=SC1091  # written here
	run bash -e steps 3>&-
	assert_success
	assert_output $'hello\ngreeting\thello'
}
