#!/usr/bin/env bats
# netfault --hosts: a failed flush has the same effects as on a real ext4, whose loop device refuses the writes.
# bats file_tags=tool:netfault,tool:simtime,tier:long,unsanitized
# inputs: netfault simtime tests/fixtures/disk-faults

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH:/usr/sbin"
	cd "$BATS_TEST_TMPDIR" || return
	program=$BATS_TEST_DIRNAME/../fixtures/disk-faults/compare.py
	mkdir disk
	mkfs.ext4 -qF -b4096 -E packed_meta_blocks=1,lazy_itable_init=0 image 64M >/dev/null || skip 'cannot run mkfs.ext4'
	unshare --mount mount -o loop image disk || skip 'cannot mount an image'
}

# real SCENARIO: the mount and its loop device end with the namespace.
real() {
	# shellcheck disable=SC2016 # the inner shell expands it
	unshare --mount sh -ec 'mount -o loop image disk; cd disk; exec python3 "$@" "$(findmnt -no SOURCE .)"' sh "$program" "$1" 2>&1
}

# simulated SCENARIO: prints the results of several seeds.
simulated() {
	echo '{"at":"1s","type":"disk","node":"n1","error":"EIO","only":"flush","for":"1s"}' >plan
	for seed in 1 2 3 4 5 6 7 8; do
		timeout 300 netfault --hosts --scratch --seed $seed --plan plan --until 5s \
			-n "n1=python3 ${program@Q} $1; sleep 9" 2>&1 | grep -o '= .*'
	done
}

# compare SCENARIO PATTERN: the kernel's result matches the regular expression, and so does the result of some seed.
compare() {
	run -0 real "$1"
	assert_output --regexp "^$2\$"
	run -0 simulated "$1"
	assert_line --regexp "^$2\$"
}

@test "an overwrite stays in the cache only, and each descriptor gets the error once" {
	compare overwrite '= EIO ok EIO ok oo/No oo/oo'
}

# The block reads as zeros, or cannot be read, as on Linux 7.3.
@test "an append is lost" {
	compare append '= EIO ok EIO ok oo/oo/N oo/oo(/\.)?'
}

@test "a later write to the same page saves the data" {
	compare same-page '= EIO ok EIO ok oo/NL oo/NL'
}

@test "a second failed flush of the page loses both writes" {
	compare twice '= EIO EIO ok EIO ok oo/NL oo/oo'
}

@test "a later write to another page does not save the data" {
	compare other-page '= EIO ok EIO ok Lo/No Lo/oo'
}
