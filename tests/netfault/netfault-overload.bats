#!/usr/bin/env bats
# netfault in real time: work that arrives faster than it is done starves neither requests, nor signals, nor traffic.
# shellcheck disable=SC2034,SC2154 # netfault.bash and bats set and use them
# bats file_tags=tool:netfault,tier:rest,sanitized-long
# inputs: kv netfault tests/fixtures/kill/slow-calls.c tests/fixtures/nodes/echo.c

load netfault.bash

setup_file() {
	network_build
	${CC:-cc} -D_GNU_SOURCE -shared -fPIC -o "$BATS_FILE_TMPDIR/slow.so" "$BATS_TEST_DIRNAME/../fixtures/kill/slow-calls.c"
}

# overloaded CALLS OPTION...: starts a netfault with a proxy from unix:proxy to unix:server. CALLS is for slow-calls.c.
overloaded() {
	through=(env "ASAN_OPTIONS=${ASAN_OPTIONS:+$ASAN_OPTIONS:}verify_asan_link_order=0"
		"LD_PRELOAD=$BATS_FILE_TMPDIR/slow.so" "SLOW_CALLS=$1")
	start --listen-control unix:net --tcp db=unix:proxy=unix:server --seed 1 "${@:2}"
}

control() {
	kv -s unix:net -t "${patience}s" net "$@"
}

# serve ADDRESS: starts a server at unix:server that connects each client to the socat address.
serve() {
	socat UNIX-LISTEN:server,fork "$1" 2>/dev/null 3>&- &
	pids+=("$!")
	eventually socat -u /dev/null UNIX:server
}

assert_stops() {
	kill -TERM "$pid"
	reap "$pid"
	assert_equal "$status" 143
}

# Writes a plan that is due within 0.1 s, and takes minutes with a slow sendmsg.
long_plan() {
	seq -f '{"at":"%gus","type":"heal"}' 60000 >plan
}

@test "a nemesis that falls behind starves neither requests nor SIGTERM" {
	overloaded send --nemesis crash --every 1ms --heal-after 1h
	eventually test -e slowed
	run -0 control proxy other=unix:other=unix:server
	run -0 control unproxy db
	run -0 control calm
	assert_stops
}

@test "a fault from a client takes effect ahead of an overdue plan" {
	long_plan
	overloaded send --plan plan
	eventually test -e slowed
	run -0 control crash db
	run -0 control nodes
	assert_output $'db\tdown'
	assert_stops
}

@test "delayed messages arrive while a plan is overdue" {
	long_plan
	overloaded send --plan plan --delay 200ms -n 1 -- "$node"
	tell "$(message c1 n1 read '"msg_id":1')"
	hear
	assert_equal "$heard" "$(message n1 c1 read_ok '"in_reply_to":1')"
	assert_stops
}

@test "--until ends a run whose plan is overdue" {
	long_plan
	overloaded send --plan plan --until 200ms
	reap "$pid"
	assert_equal "$status" 0
}

@test "overdue faults are all applied, in order" {
	seq -f '{"at":"%gus","type":"link","link":"db>client","limit":"@"}' 200 | awk '{ sub(/@/, NR); print }' >plan
	overloaded send --plan plan --trace trace
	eventually grep -qs '"limit":"200"' trace
	assert_stops
	assert_equal "$(jq -r 'select(.event == "fault").fault.limit // empty' trace)" "$(seq 200)"
}

@test "a proxy whose traffic outruns the trace starves neither requests nor SIGTERM" {
	serve OPEN:/dev/null,ignoreeof
	overloaded receive --trace /dev/null --link 'client>db:chunk=256'
	socat -u /dev/zero UNIX-CONNECT:proxy,forever,interval=0.05 2>/dev/null 3>&- &
	pids+=("$!")
	eventually test -e slowed
	run -0 control nodes
	assert_stops
}

@test "a proxy forwards bytes while faults change faster than it applies them" {
	serve PIPE
	overloaded child-receive --nemesis slow --every 1ms --heal-after 1h
	eventually test -e slowed
	run -0 timeout "$patience" socat -t "$patience" - UNIX:proxy <<<hello
	assert_output hello
	assert_stops
}
