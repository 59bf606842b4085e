# shellcheck shell=bash
# kv-redis: what its suites share.  A suite has one cluster at the socket `net`, and one kv-redis at the socket `redis`.
# Each test runs in a directory below these sockets.

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/eventually.bash
load ../lib/locale.bash

NODE=${NODE:-raft-node}

# start_cluster COUNT NODE-OPTION...: for setup_file.
start_cluster() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	# A version manager's wrapper takes longer to start than most tests take to run.
	PYTHON=$(python3 -I -c 'import sys; print(sys.executable)')
	export PATH="$bin:$PATH" PYTHON PYTHONPATH=$BATS_TEST_DIRNAME/rig FAULTLINE_SERVER=unix:../net
	cd "$BATS_FILE_TMPDIR" || return
	netfault -n "$1" --listen unix:net -- "$NODE" "${@:2}" </dev/null >/dev/null 2>net.log 3>&- &
	servers=($!)
	kv -t 60s -s unix:net wait caught-up
	start_server redis
}

# start_server SOCKET: one more kv-redis, for setup_file.
start_server() {
	kv-redis -t 60s -s unix:net --listen "unix:$1" </dev/null 2>"$1.log" 3>&- &
	servers=($! "${servers[@]}")
	eventually listening "$1"
}

# Fails if a server has crashed.
teardown_file() {
	local pid status crashed=0
	for pid in "${servers[@]}"; do
		status=0
		kill "$pid" || true
		wait "$pid" || status=$?
		[ "$status" = 143 ] || crashed=1
	done
	[ $crashed = 0 ] || fail "$(tail -n 40 "$BATS_FILE_TMPDIR"/*.log)"
}

setup() {
	mkdir "$BATS_FILE_TMPDIR/$BATS_TEST_NUMBER"
	cd "$BATS_FILE_TMPDIR/$BATS_TEST_NUMBER" || return
}

teardown() {
	print_logs
}

# bats shows this output only if the test has failed.
print_logs() {
	tail -n 20 ../*.log ./*.log 2>/dev/null || true
}

# converse [--twice] <DIALOGUE: see kv_redis_client.py.
converse() {
	timeout 300 "$PYTHON" -BS "$BATS_TEST_DIRNAME/rig/kv_redis_client.py" "$@" 3>&-
}

# scenario <PYTHON: runs with the names of kv_redis_client.py and kv_redis_rig.py.
scenario() {
	{ printf 'from kv_redis_%s import *\n' client rig && cat; } >scenario.py
	timeout 300 "$PYTHON" -BS scenario.py </dev/null 3>&-
}
