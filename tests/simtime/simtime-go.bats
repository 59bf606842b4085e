#!/usr/bin/env bats
# simtime: programs in Go and C, which read the processor's clock too, are a function of the seed.
# bats file_tags=tool:simtime,tier:peers
# inputs: netfault simtime tests/fixtures/nodes/all.go tests/fixtures/nodes/chat tests/fixtures/nodes/host.go

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/sample.bash

setup_file() {
	export GOCACHE="$BATS_FILE_TMPDIR/cache"
	go build -o "$BATS_FILE_TMPDIR/all" "$BATS_TEST_DIRNAME/../fixtures/nodes/all.go"
	go build -o "$BATS_FILE_TMPDIR/chat" "$BATS_TEST_DIRNAME/../fixtures/nodes/chat/chat.go"
	cat >"$BATS_FILE_TMPDIR/device.cc" <<-'CC'
		#include <iostream>
		#include <random>
		#ifdef __x86_64__
		#define __rdtsc __builtin_ia32_rdtsc
		#else
		#define __rdtsc() 0
		#endif
		int main()
		{
			std::random_device device;
			auto before = __rdtsc();
			std::cout << device() << " " << __rdtsc() - before << " " << __rdtsc() << "\n";
		}
	CC
	g++ -O2 -c -o "$BATS_FILE_TMPDIR/device.o" "$BATS_FILE_TMPDIR/device.cc"
	g++ -o "$BATS_FILE_TMPDIR/device" "$BATS_FILE_TMPDIR/device.o"
	g++ -static -o "$BATS_FILE_TMPDIR/device-static" "$BATS_FILE_TMPDIR/device.o"
}

setup() {
	PATH="${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}:$BATS_FILE_TMPDIR:$PATH"
	cd "$BATS_TEST_TMPDIR" || return
}

# is_repeatable PROGRAM [ARGUMENT...]: one seed gives the same bytes each time, three seeds three outputs.
is_repeatable() {
	local seed
	for seed in 1 1 1 1 1 2 3; do
		run timeout -k 2 60 simtime --seed "$seed" -- "$@"
		assert_success
		md5sum <<<"$output" >>"seed$seed"
	done
	assert_equal "$(sort -u seed1 | wc -l)" 1
	assert_equal "$(sort -u seed? | wc -l)" 3
}

@test "a program in Go is a function of the seed" {
	is_repeatable all
}

# bats test_tags=long
@test "so are nodes in Go, under all faults" {
	netfault --virtual --twice --seed 6 --until 3s --nemesis all --every 1s --heal-after 300ms --trace trace -n 3 -- chat \
		</dev/null 2>err || fail "$(cat err)"
	assert grep -q '"event":"death"' trace
	[ "$(grep -c '"heard"' trace)" -gt 20 ] || fail "$(tail trace)"
}

@test "the processor's clock and its random numbers are the seed's, in a program and in its libraries" {
	is_repeatable device
	rm seed?
	is_repeatable device-static
}

@test "Go on a host: socket calls skip their stops, and the monitor still rescues waiting goroutines" {
	GOCACHE="$BATS_FILE_TMPDIR/cache" go build -o host "$BATS_TEST_DIRNAME/../fixtures/nodes/host.go"
	for seed in $(scaled '1 2 3' 1); do
		run -0 timeout 300 netfault --hosts --seed "$seed" --twice -n "n1=$PWD/host serve" \
			--client "c1=$PWD/host check" </dev/null
		assert_line "c1: echo true true"
		[ "$(uname -m)" != x86_64 ] || assert_line "c1: few stops true"
		assert_line "c1: blocked true"
		assert_line "c1: own epoll true"
		assert_line "c1: preempted true"
	done
}
