#!/usr/bin/env bats
# simtime: a thread that polls a variable under a mutex yields at the same point in each run.
# bats file_tags=tool:simtime,tier:quick,sanitized-long
# inputs: netfault simtime

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup_file() {
	${CC:-cc} -O1 -pthread -o "$BATS_FILE_TMPDIR/poller" -x c - <<-'C'
		#include <pthread.h>
		#include <stdio.h>
		#include <unistd.h>
		static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
		static int done;
		static void *finish(void *none)
		{
			usleep(1000);
			pthread_mutex_lock(&mutex);
			done = 1;
			pthread_mutex_unlock(&mutex);
			return none;
		}
		int main(void)
		{
			pthread_t thread;
			long polls = 0;
			pthread_create(&thread, NULL, finish, NULL);
			for (int seen = 0; !seen; polls++) {
				pthread_mutex_lock(&mutex);
				seen = done;
				pthread_mutex_unlock(&mutex);
			}
			printf("%ld polls\n", polls);
		}
	C
}

setup() {
	getconf GNU_LIBC_VERSION >/dev/null || skip "not the GNU C library"
	PATH=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd):$PATH
	cd "$BATS_FILE_TMPDIR" || return
}

@test "a loop that only locks a mutex lets another thread run, and repeats" {
	run -0 timeout -k 1 300 simtime --twice -- ./poller </dev/null
	assert_output --regexp '^[0-9]+ polls$'
}

@test "a loop that only locks a mutex repeats on a host, also in a child process" {
	run -0 timeout -k 1 300 netfault --hosts --seed 1 --twice -n 'n1=sleep 99' --client 'c1=./poller; ./poller'
	assert_line --regexp '^c1: [0-9]+ polls$'
	refute_output --partial 'not repeatable'
}
