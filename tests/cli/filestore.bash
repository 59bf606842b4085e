# Shared by the suites of the example `filestore`. One store serves all tests of a suite.

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../cli/eventually.bash

setup_file() {
	PATH=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd):$PATH
	export PATH DIR=$BATS_FILE_TMPDIR/store CHUNK=4M
	cd "$BATS_FILE_TMPDIR" || return
	filestore start 3>&-
	# Three chunks, the last one short.
	tar -c /usr/bin /usr/lib /usr/share 2>/dev/null | head -c 9M >big
	filestore put big
}

teardown_file() {
	filestore stop
}

setup() {
	cd "$BATS_FILE_TMPDIR" || return
}

filestore() { timeout -k 2 100 faultline filestore "$@"; }
at_store() { (cd "$DIR" && kv -s unix:net "$@"); }
chunks_of() { at_store get "file/$1" | jq -r '.[]'; }
copies() { find "$DIR"/{east,west,north}? -name '[0-9a-f]*' -type f | wc -l; }	# whole ones
copies_are() { [ "$(copies)" = "$1" ]; }

whole() {
	run filestore scrub
	assert_success
	assert_output ''
}
