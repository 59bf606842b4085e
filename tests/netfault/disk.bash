# shellcheck shell=bash
# Helpers for the suites that run a small Python program on one host, under a plan.

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
}

crash_at() {
	echo "{\"at\":\"$1\",\"type\":\"crash\",\"node\":\"n1\",\"for\":\"100ms\"}" >>plan
}

# Writes the program `node` from stdin.  It has at(SECONDS), which waits, and show(CALL, ARGUMENT...), which logs the result.
node() {
	cat - /dev/fd/3 3<&0 >node <<-'EOF'
		#!/usr/bin/python3 -IS
		import errno, mmap, os, sys, time
		def at(seconds): time.sleep(max(0, 1000 + seconds - time.monotonic()))
		def create(name, flags=0): return os.open(name, os.O_RDWR | os.O_CREAT | flags)
		def say(*words): print("=", *words, file=sys.stderr, flush=True)
		def show(call, *arguments):
		    try: call(*arguments); say("ok")
		    except OSError as error: say(errno.errorcode[error.errno])
		restarted = time.monotonic() > 1001
	EOF
	echo 'at(99)' >>node
	chmod +x node
}

# The same, with the module `aio`, its `context`, and the open file `f`.
aio_node() {
	local numbers
	numbers=$("${CC:-cc}" -E -dM -include sys/syscall.h - </dev/null | sed -n 's/^#define __NR_\(io_.*\) /\1=/p' | xargs)
	node <<-EOF
		os.environ.update(LINUX_CALLS="$numbers", LINUX_RUN="1")
		sys.path.insert(0, "$BATS_TEST_DIRNAME/../simtime/linux"); import aio
		f, context = create("f"), aio.context()
		$(cat)
	EOF
}

# results SEED [OPTION...]: runs the node for 5 s, and prints what it has logged in one line.
results() {
	timeout 300 netfault --hosts --scratch --seed "$1" --plan plan --until 5s --trace trace "${@:2}" -n 1 -- ./node 2>log ||
		cat log
	sed -n 's/^.*n1.* = //p' log | paste -sd ' '
}

# Prints the distinct results of several seeds.
outcomes() {
	for seed in 1 2 3 4 5 6 7 8; do results "$seed" "$@"; done | sort -u
}
