#!/usr/bin/env bats
# netfault's thread for TLS handshakes, under ThreadSanitizer. OpenSSL and libuv are not instrumented.
# bats file_tags=tool:netfault,tool:faultline-host,tier:long,unsanitized,slow
# inputs: all tests/host
# shellcheck disable=SC2154 # tests/lib sets `top`

load ../lib/setup

@test "handshakes have no data race with reloads, resets or the shutdown" {
	local bin=${FAULTLINE_BIN:-$top/build/bin} status=0
	env -u MAKEFLAGS make -s -C "$top" -j "$(nproc)" SAN=thread CFLAGS='-O1 -g1' BUILD="$PWD/thread" "$PWD/thread/bin/netfault"
	# faultline-host runs the tools of its own directory.
	cp -RL "$bin" "$bin/../share" .
	cp thread/bin/netfault bin
	FAULTLINE_BIN=$PWD/bin TSAN_OPTIONS=log_path=$PWD/report bats --tap "$top/tests/host/host-tls-certificates.bats" >tap 3>&- || status=$?
	assert_equal "$(find . -maxdepth 1 -name 'report.*' -exec cat {} +)" ''
	((status == 0)) || fail "$(grep -v '^ok ' tap)"
}
