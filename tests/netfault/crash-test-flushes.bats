#!/usr/bin/env bats
# faultline crash-test: what a flush covers if threads or processes overlap, or if it concerns another file system.
# shellcheck disable=SC2016,SC2154
# bats file_tags=tool:netfault,tool:faultline,tier:rest,unsanitized
# inputs: faultline netfault simtime

load crash-test

# python_program <TEXT: sets `program` to a command that runs the text.
python_program() {
	{ echo 'import os, sys, threading, time'; cat; } >program.py
	program=(/usr/bin/python3 -BIS "$PWD/program.py")
}

replaces=(--setup 'echo old >f' --check "$durable" --)
logs=(--setup ': >log' --check '! grep -avxFf log "$FAULTLINE_STDOUT"' --)

@test "a flush of a file, or of all files, does not cover another process's write that has not returned" {
	for flush in 'sync t' 'sync -d t' 'sync -f t' sync; do
		is_unsafe "a flush covers only the writes that have returned: wait for the write to 't'" \
			"${replaces[@]}" sh -ec "exec 3>t; echo new >&3 & $flush; wait; mv t f; sync ."
		is_safe "${replaces[@]}" sh -ec "exec 3>t; echo new >&3 & wait; $flush; mv t f; sync ."
	done
}

@test "a large write takes longer than a small one" {
	python_program <<-'.'
		fd = os.open("f", os.O_WRONLY)
		threading.Thread(target=os.write, args=(fd, b"n" * int(sys.argv[1]))).start()
		time.sleep(0.001)
		os.fsync(fd)
	.
	run -0 crash_test --setup ': >f' --check '[ $FAULTLINE_EXITED = 0 ] || [ -s f ]' -- "${program[@]}" 10
	run -1 crash_test --setup ': >f' --check '[ $FAULTLINE_EXITED = 0 ] || [ -s f ]' -- "${program[@]}" 800000
	assert_line --partial 'remedy  a flush covers only'
}

# bats test_tags=long
@test "the flush of another file does not end a large write" {
	python_program <<-'.'
		fd = os.open("f", os.O_WRONLY)
		threading.Thread(target=os.write, args=(fd, b"n" * 9000000)).start()
		os.fsync(os.open(".", os.O_RDONLY))
		os.fsync(fd)
	.
	run -1 crash_test --setup ': >f' --check '[ $FAULTLINE_EXITED = 0 ] || [ $(wc -c <f) = 9000000 ]' -- "${program[@]}"
}

# bats test_tags=long
@test "thousands of writes do not trip a timeout, and the last one still takes time" {
	python_program <<-'.'
		import select
		threading.Thread(target=select.select, args=(os.pipe()[:1], [], []), daemon=True).start()
		start, other = time.monotonic(), os.open(os.environ["TMPDIR"] + "/other", os.O_WRONLY | os.O_CREAT)
		for _ in range(3000):
		    os.write(other, b"x")
		assert time.monotonic() < start + 0.1
		fd = os.open("f", os.O_WRONLY)
		threading.Thread(target=os.write, args=(fd, b"new")).start()
		time.sleep(0.0002)
		os.fsync(fd)
	.
	run -1 crash_test --setup ': >f' --check '[ $FAULTLINE_EXITED = 0 ] || [ -s f ]' -- "${program[@]}"
}

@test "a thread that polls, or keeps writing, makes few calls during the writes of another" {
	python_program <<-'.'
		fd, log, polls = os.open("f", os.O_WRONLY | os.O_CREAT), os.open("log", os.O_WRONLY | os.O_CREAT), 0
		if not os.fork():
		    for _ in range(100):
		        os.write(fd, b"x" * int(sys.argv[1]))
		    os._exit(0)
		while not os.waitpid(-1, os.WNOHANG)[0]:
		    eval(sys.argv[2])
		    polls += 1
		assert polls < 10000
	.
	run -0 crash_test --point 1 --check true -- "${program[@]}" 1 'os.stat("f")'
	assert_line --partial 'Not exhaustive: overlapping writes and flushes beside a thread that spins or polls'
	run -0 crash_test --point 1 --check true -- "${program[@]}" 100000 'os.write(log, b".")'
}

@test "a write still takes time after a thread has polled, and while another opens files" {
	python_program <<-'.'
		fd = os.open("f", os.O_WRONLY)
		if not os.fork():
		    for _ in range(10):
		        os.write(fd, b"x")
		    os._exit(0)
		while not os.waitpid(-1, os.WNOHANG)[0]:
		    os.stat("f")
		os.fsync(fd)
		os.write(fd, b"x")
		threading.Thread(target=os.write, args=(fd, b"end")).start()
		for _ in range(100):
		    os.close(os.open("f", os.O_RDONLY))
		os.fsync(fd)
	.
	run -1 crash_test --setup ': >f' --check '[ $FAULTLINE_EXITED = 0 ] || grep -q end f' -- "${program[@]}"
}

@test "the flush of a directory does not cover a rename that has not returned" {
	is_unsafe "fsync the directory '.' after the rename" "${replaces[@]}" sh -ec 'echo new >t; sync t; mv t f & sync .; wait'
}

@test "a flush covers a write whose data the thread has seen" {
	python_program <<-'.'
		fd = os.open("t", os.O_WRONLY | os.O_CREAT)
		threading.Thread(target=os.write, args=(fd, b"new\n")).start()
		while not os.fstat(fd).st_size:
		    time.sleep(0.0001)
		os.fsync(fd)
		os.rename("t", "f")
		os.fsync(os.open(".", os.O_RDONLY))
	.
	is_safe "${replaces[@]}" "${program[@]}"
}

@test "a group commit passes, unless it counts a write before that has returned" {
	python_program <<-'.'
		fd, written, flushed, lock = os.open("log", os.O_WRONLY | os.O_APPEND), [], [], threading.Lock()
		def commit(line):
		    if sys.argv[1] == "early":
		        written.append(line)
		    os.write(fd, line)
		    written.append(line)
		    with lock:
		        if line not in flushed:
		            batch = list(written)
		            os.fdatasync(fd)
		            flushed.extend(batch)
		    os.write(1, line)
		for number in range(4):
		    threading.Thread(target=commit, args=(b"%d\n" % number,)).start()
	.
	is_safe "${logs[@]}" "${program[@]}" late
	run -1 crash_test "${logs[@]}" "${program[@]}" early
}

# bats test_tags=long
@test "the appends of several processes can be lost, with each seed" {
	for seed in 1 2 3 4; do
		run -1 crash_test --seed $seed --setup ': >log' --check '[ $FAULTLINE_EXITED = 0 ] || [ $(grep -c x log) = 8 ]' -- \
			sh -c 'exec >>log; for writer in 1 2; do { echo x; echo x; echo x; echo x; } & done; wait'
	done
}

@test "syncfs flushes only the file system of its descriptor" {
	is_unsafe "fsync 't' before the rename" "${replaces[@]}" sh -ec 'echo new >t; sync -f /proc; mv t f; sync .'
	is_safe "${replaces[@]}" sh -ec 'echo new >t; sync -f "${TMPDIR:?}"; mv t f; sync -f .'
}

# host_can_lose TEST ARGUMENT...: after a host has run the program, some power failure leaves files that fail the test.
host_can_lose() {
	echo '{"at":"1s","type":"crash","node":"n1"}' >plan
	for seed in {1..40}; do
		rm -rf host && mkdir host
		env -C host netfault --hosts --lose-unsynced --seed "$seed" --until 2s --plan ../plan -n 1 -- "${program[@]}" "${@:2}" </dev/null
		env -C host sh -c "$1" || return 0
	done
	fail "no seed loses a change: $*"
}

@test "on a host, no kind of flush covers the changes that are made while it runs" {
	python_program <<-'.'
		fd = os.open("f", os.O_WRONLY | os.O_CREAT, 0o644)
		os.sync()
		threading.Timer(0.0002, eval, (sys.argv[1], globals())).start()
		eval(sys.argv[2])
		time.sleep(9)
	.
	host_can_lose '[ -s f ]' 'os.write(fd, b"new")' 'os.fsync(fd)'
	host_can_lose '[ -s f ]' 'os.write(fd, b"new")' 'os.sync()'
	host_can_lose '[ -x f ]' 'os.fchmod(fd, 0o755)' 'os.fsync(fd)'
	host_can_lose '[ -e g ]' 'os.rename("f", "g")' 'os.fsync(os.open(".", os.O_RDONLY))'
}

@test "on a host, the appends of several processes can be lost" {
	program=(sh -c 'exec >>log; sync; for writer in 1 2 3; do { for i in $(seq 200); do echo x; done; } & done; wait; sleep 9')
	host_can_lose '[ -s log ]'
}

@test "a program that spins on the lock of a writing thread passes, and the verdict names the limit" {
	cat >spin.c <<-'.'
		#include <fcntl.h>
		#include <pthread.h>
		#include <unistd.h>
		static pthread_spinlock_t lock;
		static int fd;
		static void *append(void *unused)
		{
			for (int i = 0; i < 100; i++) {
				pthread_spin_lock(&lock);
				(void)!write(fd, "x", 1);
				pthread_spin_unlock(&lock);
			}
			return unused;
		}
		int main(void)
		{
			pthread_t other;
			fd = open("f", O_WRONLY | O_CREAT, 0644);
			pthread_spin_init(&lock, 0);
			pthread_create(&other, NULL, append, NULL);
			append(NULL);
			return pthread_join(other, NULL) || fsync(fd);
		}
	.
	cc -pthread -o spin spin.c
	run -0 crash_test --point 200 --check true -- ./spin
	assert_line --partial 'Not exhaustive: overlapping writes and flushes beside a thread that spins'
}
