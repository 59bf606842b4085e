#!/usr/bin/env bats
# netfault --hosts: what servers without a recipe need, each shown by a small program.
# shellcheck disable=SC2016 # the hosts' shells expand their commands
# bats file_tags=tool:netfault,tool:simtime,tier:peers,slow
# inputs: netfault simtime

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
}

client() {
	timeout 300 netfault --hosts --seed 1 -n 'n1=sleep 99' --client "c1=$1"
}

@test "a thread that spins until another one acts is interrupted and reported" {
	${CC:-cc} -O2 -pthread -o spinner -x c - <<-EOF
		#include <pthread.h>
		#include <stdio.h>
		#include <unistd.h>
		static volatile int done;
		static void *spin(void *p) { while (!done); return p; }
		int main(void) {
			pthread_t t;
			pthread_create(&t, NULL, spin, NULL);
			sleep(1);
			done = 1;
			pthread_join(t, NULL);
			puts("joined");
		}
	EOF
	run -0 client ./spinner
	assert_line --partial "computes for more than a second"
	assert_line "c1: joined"
}

@test "a host does not see the machine's mounts and activity" {
	run -0 client 'cat /proc/mounts /proc/self/mounts /etc/mtab | uniq -c | xargs
		cat /proc/pressure/* /sys/block/*/stat /sys/fs/cgroup/*.stat /sys/fs/cgroup/*/*.stat 2>/dev/null | wc -c
		echo "counters: $(grep -c " [1-9]" /proc/net/sockstat)"'
	assert_line "c1: 3 /dev/root / ext4 rw 0 0"
	assert_line "c1: 0"
	assert_line "c1: counters: 0"
}

@test "a host's disk is not on the device of /dev/shm, where MariaDB would not flush its log" {
	run -0 timeout 300 netfault --hosts --scratch --seed 1 -n 'n1=sleep 99' --client 'c1=touch log
		for file in log . /tmp /var/tmp; do [ "$(stat -c %d $file)" != "$(stat -c %d /dev/shm)" ] || echo "same: $file"; done
		[ "$(stat -c %d /dev/shm)" = "$(stat -c %d - </dev/shm)" ] && echo checked'
	refute_output --partial same:
	assert_line "c1: checked"
}

# bats test_tags=long
@test "a thread that writes to its own host and then spins is interrupted, so that the reader gets the data" {
	${CC:-cc} -O2 -pthread -o spinner -x c - <<-EOF
		#include <fcntl.h>
		#include <netinet/in.h>
		#include <pthread.h>
		#include <stdio.h>
		#include <unistd.h>
		static volatile int done;
		static void *receive(void *p) { char c; while (read(*(int *)p, &c, 1) && c != '!'); done = 1; return p; }
		int main(void) {
			struct sockaddr_in a = { AF_INET, htons(7), { htonl(INADDR_LOOPBACK) } };
			int server = socket(AF_INET, SOCK_STREAM, 0), out = socket(AF_INET, SOCK_STREAM, 0), in;
			pthread_t t;
			if (bind(server, (void *)&a, sizeof a) || listen(server, 1) || connect(out, (void *)&a, sizeof a))
				return 1;
			in = accept(server, NULL, NULL);
			fcntl(out, F_SETFL, O_NONBLOCK);
			pthread_create(&t, NULL, receive, &in);
			for (const char *c = "ab!"; *c && !usleep(1000) && write(out, c, 1) == 1; c++);
			while (!done);
			puts("received");
		}
	EOF
	run -0 client ./spinner
	assert_line "c1: received"
}
