#!/usr/bin/env bats
# netfault --hosts: a kill closes each connection as Linux does, with FIN or with RST.
# shellcheck disable=SC2154
# bats file_tags=tool:netfault,tool:simtime,tier:quick,sanitized-long
# inputs: netfault simtime tests/fixtures/kill/peers.py tests/fixtures/nodes/echo.c

load netfault

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
	cp "$BATS_TEST_DIRNAME/../fixtures/kill/peers.py" .
	as_linux=$(printf '%s\n' 'idle EOF after 0' 'written EOF after 4' 'backlog EOF after all' 'unread ECONNRESET' \
		'linger ECONNRESET' 'closed EOF after 5' 'shut EOF after 0' 'queued ECONNRESET')
}

# endings FAULT...: prints how the client's connections end under a plan.  A fault is 'TIME TYPE [FIELD]'.
endings() {
	local fault at type field
	for fault; do
		read -r at type field <<<"$fault"
		echo "{\"at\":\"$at\",\"type\":\"$type\",\"node\":\"n1\"${field:+,$field}}"
	done >plan
	netfault --hosts --seed 1 --plan plan "${options[@]}" -n 'n1=exec /usr/bin/python3 -S ./peers.py server' \
		--client 'c1=exec /usr/bin/python3 -S ./peers.py client n1' </dev/null 2>&1 | sed 's/^c1: //'
}

@test "a kill ends connections as the real kernel does" {
	assert_equal "$(/usr/bin/python3 -S peers.py linux)" "$as_linux"
	assert_equal "$(endings '2s kill')" "$as_linux"
	assert_equal "$(endings '2s pause' '3s kill')" "$as_linux"
}

@test "a restart right after a kill loses neither the written data nor the FIN" {
	options=(--twice)
	assert_equal "$(endings '2s kill "for":"1ns"' '3s kill "for":"1s"')" "$as_linux"
}

@test "data and FIN are retransmitted after a partition, also by the restarted host" {
	echo '{"at":"1500ms","type":"link","link":"n1>c1","loss":1,"for":"5s"}' >loss
	options=(--plan loss)
	assert_equal "$(endings '2s kill "for":"1s"' | grep EOF)" "$(grep EOF <<<"$as_linux")"
}

@test "a crash after a kill loses the data that was not sent" {
	run -0 endings '2s kill' '3s crash "for":"1s"'
	assert_line 'written EOF after 4'
	assert_line 'backlog ECONNRESET'
}
