#!/usr/bin/env bats
# shellcheck disable=SC2154  # the setup files set `arm64_build` and `top`
# The unit tests of the modules that have separate code for x86-64, handle bytes or manage pages, under qemu-user.
# bats file_tags=tool:base,tool:hashring,tool:raft-node,tool:paxos-node,tier:long,unsanitized
# inputs: all

load arm64/setup

text_units=(tests/base/unit/{kit,line,scan,scan_compact,text,visible,wire,wire_body} tests/lincheck/unit/edn)
hash_units=(tests/hashring/unit/{compat_hash,siphash})
store_units=(tests/node/unit/{kv,kv_changes,kv_snapshot,store,store_snapshot})

setup_file() {
	build_for_arm64 "${text_units[@]}" "${hash_units[@]}" "${store_units[@]}" tests/node/unit/kv_pool
}

run_units() {
	local unit
	cd "$top" || return
	for unit; do
		CHECK_QUICK=1 qemu-aarch64 "$arm64_build/$unit"
	done
}

@test "the parsers pass their unit tests with an unsigned char and without SSE" {
	run_units "${text_units[@]}"
}

@test "the hash functions pass their unit tests" {
	run_units "${hash_units[@]}"
}

@test "the store and the log pass their unit tests with a page size of 64 KiB" {
	export QEMU_PAGESIZE=65536
	run -0 qemu-aarch64 "$ARM64_SYSTEM/root/usr/bin/getconf" PAGESIZE
	assert_output 65536
	run_units "${store_units[@]}"
}

@test "the allocator of keys returns memory to a kernel with pages of 16 KiB" {
	require_kernel 16k
	"$top/tests/long/arm64/guest" 16k "$arm64_build" build/tests/node/unit/kv_pool 3>&-
}
