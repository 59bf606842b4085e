#!/usr/bin/env bats
# netfault in real time under a memory limit: who pays when its buffers are full, and what its nodes get.
# shellcheck disable=SC2016,SC2034,SC2154 # netfault.bash and bats set and use them; the nodes' shell expands variables
# bats file_tags=tool:netfault,tier:rest,unsanitized
# inputs: netfault simtime tests/fixtures/nodes/echo.c tests/netfault/memory_cases.py

load netfault.bash

# limited CASE OPTION...: runs a function of memory_cases.py against a netfault that may use 256 MiB.
limited() {
	printf '%s\n' 'allow shop write shop/' 'allow billing write billing/' >rules
	through=(prlimit --data=$((256 << 20)))
	start --rights rules --listen-clients shop=unix:shop --listen-clients billing=unix:billing --listen-clients unix:local \
		--listen-peers unix:peers -n n1="exec python3 $BATS_TEST_DIRNAME/memory_cases.py node" "${@:2}"
	eventually listening peers
	PATIENCE=$patience python3 -B "$BATS_TEST_DIRNAME/memory_cases.py" "$1" 3>&- || fail "$(tail err)"
	peak_mib=$(awk '/^VmHWM/ { print int($2 / 1024) }' "/proc/$pid/status")
	kill -TERM "$pid"
	reap "$pid"
	assert_equal "$status" 143
}

# bats test_tags=long
@test "clients that do not read are closed, logged and counted" {
	limited unread_replies
	((peak_mib < 42))
	assert_equal "$(grep -c "client 'shop': closed a connection (1 so far): .* limit of 20 MiB" err)" 1
	assert_regex "$(cat err)" 'connections closed: [0-9]+ that held the most memory'
	assert_regex "$(cat err)" 'lines lost: .*[0-9]+ for those that did not read'
}

# bats test_tags=long
@test "a client with many small stalled connections pays before another's one large connection" {
	limited many_small_connections
	refute_regex "$(cat err)" "client 'billing': closed"
}

# bats test_tags=long
@test "the sockets of clients that do not read hold little output, also after they are closed" {
	limited unread_sockets
}

# bats test_tags=long
@test "replies reach thousands of watchers with hashed names, and those names obey the limit" {
	limited long_watcher_names
	assert_regex "$(cat err)" "client 'shop': closed a connection"
}

@test "incomplete lines obey the limit, and those of clients do not close a peer" {
	limited incomplete_lines
	((peak_mib < 60))
}

# bats test_tags=long
@test "a request and a reply of the largest size pass, also beside stalled connections" {
	limited largest_lines
}

@test "healthy clients whose long lines exceed the limit together send them in turns" {
	run -0 env PATIENCE=60 simtime -- sh -c '
		prlimit --data=$((256 << 20)) netfault --listen-clients unix:shop -n n1="exec python3 $0 node" </dev/null &
		until [ -S shop ]; do sleep 1; done
		python3 -B "$0" concurrent_long_lines && kill $!' "$BATS_TEST_DIRNAME/memory_cases.py"
	assert_output ''
}

# bats test_tags=long
@test "nodes that do not read leave room for one that does" {
	limited deaf_nodes -n d1='exec sleep 999' -n d2='exec sleep 999' -n d3='exec sleep 999' -n d4='exec sleep 999'
	((peak_mib < 42))
	assert_regex "$(cat err)" "node 'd1' does not read"
}

# bats test_tags=long
@test "delayed lines obey the limit" {
	limited flood --seed 1 --link 'n1>d1:delay=1h' -n d1='exec sleep 999'
	((peak_mib < 42))
}

@test "an explicit --queue replaces the limits that follow from the memory" {
	limited patient_reader --queue 64M
}

# shares NODES: prints the MiB of each node of a netfault that may use 256 MiB.
shares() {
	FAULTLINE_MEMORY_PART=$((256 << 20)) netfault -n "$1" --until 1h --listen unix:net -- \
		sh -c 'echo $((FAULTLINE_MEMORY_PART >> 20)) >>shares; exec cat >/dev/null 3>&1' </dev/null >/dev/null 2>&1 3>&- &
	eventually have "$1" shares
	kill $!
	wait $! || true
	xargs <shares
	rm shares
}

@test "the nodes divide what netfault leaves" {
	assert_equal "$(shares 1)" 214
	assert_equal "$(shares 3)" '71 71 71'
	FAULTLINE_MEMORY_PART=1G run -2 netfault -n 1 -- cat </dev/null
	assert_output --partial "FAULTLINE_MEMORY_PART '1G': must be a positive number of bytes"
	FAULTLINE_MEMORY_SHARE=0 run -2 netfault -n 1 -- cat </dev/null
	assert_output --partial "FAULTLINE_MEMORY_SHARE '0'"
}
