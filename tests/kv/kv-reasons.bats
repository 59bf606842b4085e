#!/usr/bin/env bats
# kv finds the cause of an error in its `reason`, however the text is worded.  kv-fake is the server.
# bats file_tags=tool:kv,tier:quick,sanitized-only
# inputs: kv tests/kv/kv-fake

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/eventually.bash

setup() {
	PATH=$BATS_TEST_DIRNAME:$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd):$PATH
	cd "$BATS_TEST_TMPDIR" || return
	fake=
}

teardown() {
	[ -z "$fake" ] || { kill "$fake" && wait "$fake"; } 2>/dev/null || true
}

# refuse FIELDS: the server replies to the first request with this error.
refuse() {
	teardown
	rm -f s
	kv-fake s "{\"type\":\"error\",$1}" gone 3>&- &
	fake=$!
	eventually listening s
}

@test "a request that the router cannot route gets the advice to name a group" {
	refuse '"code":10,"text":"reworded","reason":"unroutable"'
	run -2 kv -t 60s -s unix:s lock a -- true
	assert_output --partial "reworded; run 'kv --to GROUP lock ...'"
}

@test "an error without a known reason gets no advice, whatever its text" {
	for field in '' ',"reason":"of_a_later_release"'; do
		refuse '"code":10,"text":"select a node with --to"'"$field"
		run -2 kv -t 60s -s unix:s lock a -- true
		assert_output "kv: cannot lock 'a': select a node with --to"
	done
}
