#!/usr/bin/env bats
# simtime where little is allowed: by Docker's rules, for a user without rights, with a /proc that hides; and what it refuses.
# shellcheck disable=SC2154 # run sets stderr
# bats file_tags=tool:simtime,tier:peers
# inputs: netfault simtime tests/fixtures/nodes/asking.py tests/fixtures/nodes/docker.c tests/fixtures/nodes/polling.py
# inputs: tests/simtime/linux

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup_file() {
	top=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	bin=$(cd "${FAULTLINE_BIN:-$top/build/bin}" && pwd)
	built=${BUILD:-$top/build}/tests/fixtures/nodes/docker
	# Where any user may run them.
	share=$(mktemp -d)
	export top bin share
	chmod 755 "$share"
	cp "$bin/simtime" "$bin/netfault" "$share"
	if [ -x "$built" ]; then cp "$built" "$share"; else ${CC:-cc} -std=c23 -D_GNU_SOURCE -o "$share/docker" "$top/tests/fixtures/nodes/docker.c"; fi
	cat >"$share/waits.py" <<-'PY'
		import os, select, socket, subprocess, threading, time

		begin = time.time()
		def say(*words):
		    print(round(time.time() - begin, 2), *words, flush=True)

		def answer(server):
		    link, _ = server.accept()
		    time.sleep(1)
		    link.sendall(b"late")
		    link.close()

		out, into = os.pipe()
		threading.Thread(target=lambda: [time.sleep(0.5) or os.write(into, b"%d" % i) for i in range(3)]).start()
		say(os.read(out, 9))
		say(select.select([out], [], [], 9)[0] == [out], os.read(out, 9))
		poll = select.epoll()
		poll.register(out, select.EPOLLIN)
		say(len(poll.poll()), os.read(out, 9), poll.poll(2))
		server = socket.create_server(("127.0.0.1", 0))
		threading.Thread(target=answer, args=(server,)).start()
		say(socket.create_connection(server.getsockname()).recv(9))
		say(subprocess.check_output("sleep 3600; date -u +%T | cat", shell=True, text=True).strip(), os.getpid())
	PY
	timeout -k 2 60 "$bin/simtime" -- python3 "$share/waits.py" >"$share/said"
	chmod -R a+rX "$share"
}

teardown_file() {
	rm -rf "$share"
}

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	export PATH="$share:$PATH" LC_ALL=C.UTF-8 PYTHONDONTWRITEBYTECODE=1
	nobody=(env)
	[ "$(id -u)" != 0 ] || nobody=(setpriv --reuid 65534 --regid 65534 --clear-groups)
}

# waits COMMAND...: there threads, pipes, sockets and children wait for each other as anywhere.
waits() {
	run -0 --separate-stderr timeout -k 2 60 "$@" simtime -- python3 "$share/waits.py"
	assert_output "$(cat "$share/said")"
	assert_line --regexp '^3604\.5 ..:..:.. [0-9]+$'
}

@test "in a container with Docker's rules" {
	waits docker
}

# bats test_tags=long
@test "TCP and UDP match Linux under Docker's rules" {
	"$top/tests/simtime/linux/private-network" docker "$top/tests/simtime/linux/run" tcp udp
}

# bats test_tags=long
@test "AIO matches Linux under Docker's rules, where only a thread can write to its eventfd" {
	docker "$top/tests/simtime/linux/run" aio
	docker "$top/tests/simtime/linux/run" --host aio
}

@test "for a user without rights, in a container too" {
	waits "${nobody[@]}"
	waits "${nobody[@]}" docker
}

@test "where /proc shows users their own processes alone, and in a chroot" {
	unshare --mount --pid --fork true 2>/dev/null || skip "no namespaces"
	# shellcheck disable=SC2016 # the inner shell expands it
	waits unshare --mount --pid --fork sh -c 'mount -t proc -o hidepid=invisible proc /proc && exec "$@"' sh "${nobody[@]}"
	mkdir root
	# shellcheck disable=SC2016
	waits unshare --mount sh -c 'mount --rbind / root && exec chroot root "$@"' sh env
}

@test "netfault --virtual in a container: the same seed gives the same bytes" {
	run -0 --separate-stderr timeout -k 2 60 docker netfault --virtual --twice --seed 7 --delay exponential:10ms --until 3s --nemesis partition,crash \
		--every 1s --trace trace --client "c1=exec python3 $top/tests/fixtures/nodes/asking.py c1 20 n1 n2" -n 2 -- python3 "$top/tests/fixtures/nodes/polling.py"
	[ "$(grep -c '"event":"deliver"' trace)" -gt 50 ]
}

@test "addresses differ in each run there, which is told where it shows" {
	run -0 docker simtime -- python3 -c 'print("the same")'
	assert_output 'the same'
	run -1 docker simtime --twice -- python3 -c 'print(id(object()))'
	assert_line --partial "'docker run --security-opt seccomp=unconfined' keeps them the same"
	cat >node.py <<-'PY'
		import sys
		sys.stdin.readline()
		print('{"src":"n1","dest":"n1","body":{"at":%d}}' % id(sys), flush=True)
		sys.stdin.read()
	PY
	run -1 docker netfault --virtual --twice --until 1s -n 1 -- python3 node.py </dev/null
	assert_line --partial "'docker run --security-opt seccomp=unconfined' keeps them the same"
}

@test "where nothing can be traced it is said why, and what to do" {
	run -4 docker --old simtime -- true
	assert_output "simtime: nothing can be traced here: Operation not permitted; in Docker, 'docker run --cap-add SYS_PTRACE' allows it"
	run -4 simtime -- simtime -- true
	assert_output 'simtime: another tracer is here already, such as strace, gdb or simtime; a program can have only one'
}

@test "simtime reports a read-only /proc" {
	unshare --mount true || skip "no mount namespace is available"
	run -4 unshare --mount sh -c 'mount -o remount,bind,ro /proc && exec simtime -- true'
	assert_output 'simtime: virtual time needs /proc, which is read-only here'
}

@test "a program that becomes another user needs a right that Docker does not give" {
	[ "$(id -u)" = 0 ] || skip "only root can become another user"
	local program='import os; os.setuid(65534); os.execvp("id", ["id", "-u"])'
	run -0 simtime -- python3 -c "$program"
	assert_output 65534
	run -4 docker simtime -- python3 -c "$program"
	assert_output --regexp "^simtime: '(python3|id)' has become another user, .*: start simtime as that user, or in Docker by 'docker run --cap-add SYS_PTRACE'\$"
}

@test "a program that hides its memory from others, and starts one" {
	run -0 "${nobody[@]}" simtime -- python3 -c 'if True:
		import ctypes, subprocess
		hide = 4        # PR_SET_DUMPABLE
		ctypes.CDLL(None).prctl(hide, 0, 0, 0, 0)
		subprocess.run("sleep 3600; echo rested", shell=True)'
	assert_output rested
}

@test "a 32-bit program is refused by its name, wherever it is started" {
	cat >old.s <<-'S'
		.globl _start
		_start:
			movl $1, %eax
			movl $7, %ebx
			int $0x80
	S
	${CC:-cc} -m32 -nostdlib -static -o old old.s && { ./old || [ $? = 7 ]; } 2>/dev/null || skip "no 32-bit programs here"
	for command in ./old 'sh -c ./old;:'; do
		IFS=' ' read -ra words <<<"$command"
		run -4 simtime -- "${words[@]}"
		assert_output "simtime: '$PWD/old' calls the kernel as 32-bit programs do, which virtual time does not have: build it for 64 bits"
	done
}

@test "a host's sockets work under Docker's rules too" {
	run -0 timeout 120 "$share/docker" netfault --hosts --seed 1 -n 'n1=exec sleep 9999' \
		--client "c1=python3 $share/waits.py" </dev/null
	assert_line --regexp "^c1: [0-9.]+ b'late'$"
}
