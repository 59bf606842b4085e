#!/usr/bin/env bats
# netfault closes connections that speak another protocol.
# shellcheck disable=SC2154 # netfault.bash sets these variables
# bats file_tags=tool:netfault,tier:peers
# inputs: netfault tests/fixtures/nodes/echo.c

load netfault.bash

@test "a web page cannot write, and what begins as HTTP, TLS or SSH is closed" {
	start --listen tcp:127.0.0.1:0 --listen-clients unix:clients -n n1="$witness"
	find_port
	message c1 n1 write '"msg_id":1,"key":"evil"' >body
	run curl -s -m "$patience" --data-binary @body "http://127.0.0.1:$port/"
	assert_failure
	for method in PATCH patch x-1; do
		run curl -s -m "$patience" -X "$method" --http0.9 --data-binary @body --unix-socket clients "http://x/"
		assert_failure
	done
	run curl -sk -m "$patience" "https://127.0.0.1:$port/"
	assert_failure
	# The first bytes come one at a time; and there is no newline.
	connect
	for c in P O S T ' ' /; do printf %s "$c" >&5; done
	assert_equal "$(cat <&5)" ""
	connect
	printf 'SSH-2.0-x\r\n%s\n' "$(cat body)" >&5
	run cat <&5
	refute_output --partial evil
	# A bad line is a bad line, and the next one is read.
	connect
	say 'HELLO there'
	say "$(message c1 n1 read '"msg_id":2')"
	listen
	assert_regex "$heard" '"in_reply_to":2'
	run cat seen-n1
	refute_output --partial evil
	kill -TERM "$pid"
	end
	assert_equal "$(grep -c 'it begins as' err)" 1
	assert_regex "$(cat err)" 'connections closed: 7 that began as HTTP, TLS or SSH'
}
