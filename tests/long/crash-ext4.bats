#!/usr/bin/env bats
# faultline crash-test fails each program that a real ext4 damages, and passes each correct one.  ext4.py has the method.
# bats file_tags=tool:netfault,tool:faultline,tier:long,unsanitized
# inputs: faultline netfault simtime tests/fixtures/crash-pairs
# shellcheck disable=SC2154 # setup.bash sets top

load ../lib/setup

setup_file() {
	[[ -w /dev/fuse && -w /dev/loop-control ]] || skip 'cannot use FUSE and loop devices'
	unshare --mount true || skip 'cannot mount an image'
	"$top/tests/tools/packages" python3-fusepy e2fsprogs sqlite3 nodejs golang-go
}

# The mounts and their loop devices end with the namespace.
compare() {
	PATH=$PATH:/usr/sbin run timeout 3000 unshare --mount /usr/bin/python3 -B "$top/tests/fixtures/crash-pairs/ext4.py" 5 "$1"
	printf '# %s\n' "${lines[@]}" >&3
	assert_success
	assert_line --regexp ' incorrect: damaged in [1-5] of'
}

@test "the shell's pairs" { compare shell; }
@test "C's pairs" { compare c; }
@test "Python's pairs" { compare python; }
@test "Node's pairs" { compare node; }
@test "Go's pairs" { compare go; }
