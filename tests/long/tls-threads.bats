#!/usr/bin/env bats
# netfault's TLS and its threads for handshakes and renewals, under the sanitizers. OpenSSL and libuv are not instrumented.
# bats file_tags=tool:netfault,tool:faultline-host,tier:long,unsanitized,slow
# inputs: all tests/host
# shellcheck disable=SC2154 # tests/lib sets `top`

load ../lib/setup

# passes_with SANITIZERS
passes_with() {
	local bin=${FAULTLINE_BIN:-$top/build/bin} options=log_path=$PWD/report status=0
	env -u MAKEFLAGS make -s -C "$top" -j "$(nproc)" SAN="$1" CFLAGS='-O1 -g1' BUILD="$PWD/san" "$PWD/san/bin/netfault"
	# faultline-host runs the tools of its own directory.
	cp -RL "$bin" "$bin/../share" .
	cp san/bin/netfault bin
	FAULTLINE_BIN=$PWD/bin TSAN_OPTIONS=$options ASAN_OPTIONS=$options UBSAN_OPTIONS=$options \
		bats --tap "$top"/tests/host/host-{tls-certificates,company,company-check}.bats >tap 3>&- || status=$?
	assert_equal "$(find . -maxdepth 1 -name 'report.*' -exec cat {} +)" ''
	((status == 0)) || fail "$(grep -v '^ok ' tap)"
}

@test "handshakes have no data race with reloads, resets or the shutdown" {
	passes_with thread
}

@test "connections cause no memory error and no undefined behaviour" {
	passes_with address,undefined
}
