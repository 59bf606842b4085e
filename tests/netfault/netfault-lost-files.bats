#!/usr/bin/env bats
# netfault --lose-unsynced: the trace and the report name the files that a power failure has damaged.
# shellcheck disable=SC2016
# bats file_tags=tool:netfault,tool:simtime,tier:quick,sanitized-long
# inputs: netfault simtime spacetime tests/fixtures/nodes/echo.c

load netfault

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
	echo '{"at":"1s","type":"crash","node":"n1","for":"1s"}' >plan
}

# search BEFORE AFTER JUDGE: the node runs BEFORE, flushes, runs AFTER half a second later, and then loses power.
search() {
	printf '%s\n' '#!/bin/sh' "[ -e ready ] || { $1; : >ready; sync; sleep 0.5; $2; }" 'exec sleep 9' >node
	chmod +x node
	run -1 timeout 300 netfault --hosts -n 1 --plan plan --lose-unsynced --until 3s --seeds 1-40 --jobs 1 --shrink 0s \
		--keep found --judge "$3" -- ./node
}

# Prints "CHANGE FILE FROM TO" for each loss.
losses() {
	jq -r 'select(.event == "lost") | "\(.change) \(.file) \(.from) \(.to)"' found/trace
}

@test "a lost append is named with its file, range and time, in the report and its page" {
	search 'printf 12345 >ledger' 'printf 678 >>ledger' 'grep -q 678 ledger'
	assert_line --regexp "^  lost data +n1 'ledger': bytes 5-7, written from 0\.5[0-9]{2} s; power failure at 1\.000 s$"
	assert_equal "$(losses)" "write ledger 5 8"
	grep -q 'ledger.*bytes 5-7' found/index.html
	run -0 spacetime --text found/trace
	assert_line --regexp '^ +1000\.000 +n1 +xxx +loses a write +"ledger"$'
}

@test "the time of a lost write is exact although the clock's drift has changed since" {
	echo '{"at":"0s","type":"skew","node":"n1","drift":2,"for":"800ms"}' >>plan
	search 'printf 12345 >ledger' 'printf 678 >>ledger' 'grep -q 678 ledger'
	assert_line --regexp 'written from 0\.2[56][0-9] s'
}

@test "a lost overwrite has the range of the write, and an intact file is not named" {
	search 'head -c 20000 /dev/zero >table; mkdir d; echo 1 >d/other' \
		'printf abc | dd of=table bs=3 seek=3000 conv=notrunc status=none; echo 2 >>d/other; sync -d d/other' \
		'grep -q abc table'
	assert_equal "$(losses)" "write table 9000 9003"
}

@test "a file that vanishes is named, but not a removed temporary file or one in memory" {
	search : ': >temporary; rm temporary; [ "$PWD" != /run/netfault/run ] || echo >/dev/shm/f; mkdir d; echo 123 >d/new' '[ -e d ] || [ -e temporary ]'
	assert_line --regexp "n1 'd/new': the whole file, bytes 0-3, created at 0\.5"
	assert_equal "$(losses)" $'create d 0 0\ncreate d/new 0 4'
}

@test "a lost rename, removal and truncation are named" {
	search 'echo a >old; echo b >gone; echo cdef >long' 'mv old new; rm gone; truncate -s 1 long' '[ ! -e old ]'
	assert_equal "$(losses)" $'rename new 0 0\nremove gone 0 0\ntruncate long 1 5'
	assert_line --partial "n1 'new': the rename to this name at 0.5"
	assert_line --partial "n1 'gone': its removal at 0.5"
	assert_line --partial "n1 'long': its truncation to 1 bytes at 0.5"
}

@test "the report lists the last 20 losses, its page lists all, and a file's name stays text" {
	search : 'for i in $(seq 30); do echo >"<b>$i"; done; echo >"$(printf "a\nb")"' '[ -e "<b>1" ]'
	assert_line --regexp '^  lost data +11 earlier losses'
	assert_line --partial "n1 'a\\nb': the whole file"
	assert_equal "$(grep -c 'the whole file' <<<"$output")" 20
	assert_equal "$(grep -c 'the whole file' found/index.html)" 31
	run ! grep -E '<b>[0-9]' found/index.html
}

@test "the losses of a seed do not depend on the directory, and the trace replays" {
	search 'printf 12345 >ledger' 'printf 678 >>ledger' 'grep -q 678 ledger'
	run -0 timeout 300 netfault --hosts -n 1 --replay found/trace --lose-unsynced --until 3s --scratch --trace again -- ./node
	assert_equal "$(grep '"lost"' again)" "$(grep '"lost"' found/trace)"
}
