#!/usr/bin/env bats
# netfault: connections that use the same client name.  tests/netfault/unit/router.c has the cases within one router.
# shellcheck disable=SC2154     # netfault.bash sets patience, pid and heard
# bats file_tags=tool:netfault,tier:quick,sanitized-only
# inputs: netfault tests/fixtures/nodes/echo.c

load netfault.bash

# A node that holds each request until the next one has come, and then replies to both with their keys.
pairs='jq -cn --unbuffered "inputs | select(.body.key) | (., input) |
	{src: .dest, dest: .src, body: {type: \"read_ok\", in_reply_to: .body.msg_id, value: .body.key}}"'

# ask SOCKET KEY: the connection is half-closed after the request.  The replies go to the file KEY.
ask() {
	message c1 n1 read "\"msg_id\":1,\"key\":\"$2\"" | socat -t "$patience" - "unix:$1" >"$2" 3>&-
}

assert_own_reply() {
	assert_equal "$(cat "$1")" "$(message n1 c1 read_ok "\"in_reply_to\":1,\"value\":\"$1\"")"
}

@test "two half-closed connections of one name get their own replies, also through different hosts" {
	far -n n1="$pairs" --listen unix:far --drain 60s
	eventually listening far
	start --peer n1=unix:far --listen unix:near --drain 60s
	eventually listening near
	for hosts in 'far far' 'near far' 'far near' 'near near'; do
		ask "${hosts% *}" first &
		ask "${hosts#* }" second
		wait $!
		assert_own_reply first
		assert_own_reply second
	done
	kill -TERM "$pid"
	end
	end_far
}

@test "a client that reconnects gets the reply to its new request, and not the one for the closed connection" {
	far -n n1="$pairs" --listen unix:far --drain 1ms
	eventually listening far
	ask far first
	start --peer n1=unix:far
	tell "$(message c1 n1 read '"msg_id":1,"key":"second"')"
	hear
	echo "$heard" >second
	assert_own_reply second
	end
	end_far
}
