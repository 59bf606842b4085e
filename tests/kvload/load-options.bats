#!/usr/bin/env bats
# kvload and simtime refuse options that cannot work together.
# shellcheck disable=SC2154  # bats sets $stderr
# bats file_tags=tool:kvload,tool:simtime,tier:quick,sanitized-only
# inputs: kvload simtime tests/fixtures/nodes/echo.c tests/netfault/netfault.bash

load ../netfault/netfault

# refused MESSAGE COMMAND...: the command exits with status 2 and prints MESSAGE first.
refused() {
	local message=$1
	shift
	run --separate-stderr "$@" </dev/null
	assert_failure 2
	assert_output ""
	assert_equal "${stderr%%$'\n'*}" "$1: $message"
}

# accepted OPTION...: kvload passes the option checks, and then finds no server.
accepted() {
	run --separate-stderr kvload -s unix:absent --timeout 1ms "$@"
	assert_failure 4
	assert_equal "$stderr" "kvload: cannot connect to 'unix:absent': No such file or directory"
}

@test "kvload prints no warning if --resend and --first-value have an effect" {
	accepted --resend 1s --sessions
	accepted --values 5 --first-value 100 --mix write,append
}

@test "kvload refuses one file for history and results, and leaves the file as it is" {
	echo kept >both
	run -2 kvload -s - --history both -o both
	assert_output --partial "cannot overwrite 'both': this command has yet to read it;"
	run -2 kvload -s - --history other -o ./other
	assert_output --partial "cannot overwrite './other': this command has yet to read it as 'other';"
	assert_equal "$(<both)" kept
	accepted --history /dev/null -o /dev/null
}

@test "kvload refuses a socket in lockstep" {
	refused "-s 'unix:absent': in virtual time the server must be - (stdin and stdout)" kvload --lockstep -s unix:absent
}

@test "kvload accepts options that the mix or the output does not use" {
	accepted --mix read --txn-ops 2 --value-bytes 8 --interval 2s
}

@test "simtime refuses --until with --twice" {
	refused "--until and --twice do not go together" simtime --twice --until 1s -- true
}
