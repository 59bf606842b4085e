#!/usr/bin/env bats
# faultline crash-test: the verdict names a refused call that could have changed files, and no other.
# shellcheck disable=SC2016,SC2154
# bats file_tags=tool:netfault,tool:faultline,tier:rest,unsanitized
# inputs: faultline netfault simtime

load crash-test

setup_file() {
	cat >"$BATS_FILE_TMPDIR/probe.c" <<-'C'
		#include <stdlib.h>
		#include <string.h>
		#include <sys/syscall.h>
		#include <unistd.h>
		int main(int argc, char **argv)
		{
			unsigned parameters[30] = { [2] = argc > 3 ? atoi(argv[3]) : 0 };
			for (int attempt = 0; attempt < 2; attempt++) {
				if (!strcmp(argv[1], "ring")) syscall(SYS_io_uring_setup, atoi(argv[2]), parameters);
				if (!strcmp(argv[1], "vmsplice")) syscall(SYS_vmsplice, 1, NULL, 0, 0);
				if (!strcmp(argv[1], "rseq")) syscall(SYS_rseq, NULL, 0, 0, 0);
			}
			return 0;
		}
	C
	${CC:-cc} -o "$BATS_FILE_TMPDIR/probe" "$BATS_FILE_TMPDIR/probe.c"
	cp "$BATS_FILE_TMPDIR/probe" "$BATS_FILE_TMPDIR/node"
}

replace='echo new >t; sync t; mv t f; sync .'

# is_named CALL COMMAND
is_named() {
	updates 0 "'$BATS_FILE_TMPDIR'/$2; $replace"
	assert_line --index 1 "Not exhaustive: simtime has refused $1 in '${2%% *}' (ENOSYS), so only the program's fallback was tested."
	assert_equal "${#lines[@]}" 2
}

is_harmless() {
	updates 0 "'$BATS_FILE_TMPDIR'/$1; $replace"
	assert_line 'That is every point, and every state of the ext4 model.'
	refute_output --partial refused
}

@test "a passed test names a refused call once, and does not claim every state" {
	is_named io_uring_setup 'probe ring 256'
	is_named vmsplice 'probe vmsplice'
}

@test "a failed test names it too" {
	updates 1 "'$BATS_FILE_TMPDIR/probe' ring 1; echo new >f"
	assert_line --partial 'simtime has refused io_uring_setup'
}

@test "rseq and Node's ring for epoll are not named, but its ring for files is" {
	is_harmless 'probe rseq'
	is_harmless 'node ring 256'
	is_harmless 'node ring 256 65536'
	is_named io_uring_setup 'node ring 64 2'
}
