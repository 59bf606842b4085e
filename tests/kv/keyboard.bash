# Shared by the suites of kv on a terminal.

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

# One cluster for the suite: each test has keys of its own.
setup_file() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$BATS_TEST_DIRNAME:$BATS_TEST_DIRNAME/../tools:$bin:$PATH" LC_ALL=C.UTF-8 HOME="$BATS_FILE_TMPDIR" FAULTLINE_SERVER=unix:$BATS_FILE_TMPDIR/s
	unset XDG_CONFIG_HOME XDG_DATA_HOME XDG_CACHE_HOME
	cd "$BATS_FILE_TMPDIR" || return
	netfault -n 3 --listen unix:s -- raft-node --volatile 2>err 3>&- &
	echo $! >pid
	kv -t 60s wait leader
}

teardown_file() {
	kill "$(cat "$BATS_FILE_TMPDIR/pid")"
}
