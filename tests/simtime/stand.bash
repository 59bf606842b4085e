# Shared by the suites of simtime --until and netfault --stop.
# shellcheck disable=SC2034 # the suites read `top`

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/eventually.bash

setup() {
	PATH="${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}:$BATS_FILE_TMPDIR:$PATH"
	top=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	[ -z "${child:-}" ] || { kill -KILL "$child" && wait "$child"; } 2>/dev/null || true
}

# standing COUNT COMMAND...: in the background, as `child`, until so many processes stand; `pids` has them.
standing() {
	"${@:2}" </dev/null >/dev/null 2>said &
	child=$!
	eventually have "$1" said || fail "$(cat said)"
	mapfile -t pids < <(sed -n 's/.*gdb -p //p' said)
}

have() {
	[ "$(grep -c 'gdb -p' "$2")" -ge "$1" ]
}

gone() {
	! kill -0 "${pids[@]}" 2>/dev/null
}
