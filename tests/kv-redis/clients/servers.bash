# shellcheck shell=bash
# servers: one cluster and one kv-redis for a whole suite.  kv-redis listens at the Unix socket $socket and the TCP port $port.

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/eventually

# spawn NAME COMMAND...: starts a server that logs to NAME.log, and that teardown_file stops.
spawn() {
	"${@:2}" </dev/null >"$1.log" 2>&1 3>&- &
	echo $! >>pids
}

logged_port() {
	port=$(sed -n "s/.*listening at 'tcp:127.0.0.1:\([0-9]*\)'.*/\1/p" kv-redis.log)
	[ -n "$port" ]
}

start_kv_redis() {
	local bin
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH=$bin:$PATH FAULTLINE_SERVER=unix:$BATS_FILE_TMPDIR/net socket=$BATS_FILE_TMPDIR/kv-redis port
	cd "$BATS_FILE_TMPDIR" || return
	spawn netfault netfault -n 3 --listen "$FAULTLINE_SERVER" -- "${NODE:-raft-node}" --data '{id}'
	kv -t 60s wait leader
	spawn kv-redis kv-redis -t 60s --listen "unix:$socket" --listen tcp:127.0.0.1:0
	eventually logged_port
	eventually listening "$socket"
}

teardown_file() {
	local pid
	for pid in $(tac "$BATS_FILE_TMPDIR/pids"); do
		kill "$pid" || true
		wait "$pid" || true
	done
}

# bats shows this output only if the test has failed.
teardown() {
	cat "$BATS_FILE_TMPDIR/kv-redis.log"
}
