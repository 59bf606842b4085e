#!/usr/bin/env bats
# faultline crash-test: Redis, which each check restarts on the program's own port, keeps its reported writes only if it flushes them.
# shellcheck disable=SC2016
# bats file_tags=tool:netfault,tool:faultline,tier:peers,unsanitized
# inputs: faultline netfault simtime

load crash-test

# increments APPENDFSYNC RECOVERY
increments() {
	local port server
	port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
	server="redis-server --bind 127.0.0.1 --port $port --save '' --appendonly yes --appendfsync $1 >log &
		cli() { redis-cli -p $port \"\$@\"; }
		until cli ping 2>/dev/null | grep -q PONG; do ! grep -s 'Bad file format' log || exit; sleep 0.02; done"
	run crash_test --check "rm -f log; $2; $server"'
		n=$(cli get n); [ "${n:-0}" -ge "$(wc -l <"$FAULTLINE_STDOUT")" ]' \
		-- sh -c "${server//>log/>/dev/null}"'; cli incr n; cli incr n; cli shutdown nosave; wait'
}

repair='echo y | redis-check-aof --fix appendonlydir/*.manifest'

@test "Redis is safe with appendfsync always, if the recovery removes a torn tail" {
	increments always "$repair"
	assert_success
}

# bats test_tags=long
@test "Redis does not start after an append has left zeros" {
	increments always :
	assert_failure 1
	assert_line --partial 'Bad file format'
}

# bats test_tags=long
@test "Redis loses reported writes with appendfsync no" {
	increments no "$repair"
	assert_failure 1
	assert_line --regexp "remedy  fsync '.*aof' before reporting success"
}
