#!/usr/bin/env bats
# simtime against Linux: the families of tests/simtime/linux, and real programs that depend on the rarer cases.
# bats file_tags=tool:simtime,tier:rest,sanitized-only
# inputs: netfault simtime cmd/simtime/syscall_table.c tests/simtime/linux

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	PATH=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd):$PATH
	root=$BATS_TEST_DIRNAME/../..
	cd "$BATS_TEST_TMPDIR" || return
}

same() { "$root/tests/simtime/linux/run" "$@"; }

# intercepted PATTERN: lists the calls whose row in simtime's table matches.
intercepted() {
	# Older kernel headers have no numbers for the futex2 calls.
	grep -P "$1" "$root/cmd/simtime/syscall_table.c" | grep -oP '^\tCALL\(\K\w+' | grep -vx 'futex_\w*' | sort -u
}

@test "clocks and sleeps match Linux" { same clocks; }
@test "timers match Linux" { same timers; }
@test "poll, select and epoll match Linux" { same polls; }
@test "futexes match Linux" { same futexes; }
@test "signals match Linux" { same signals; }
@test "processes and ids match Linux" { same processes; }
@test "locks and message queues match Linux" { same locks; }
@test "files match Linux" { same files; }
@test "AIO matches Linux" { same aio; }
@test "AIO on a host matches Linux" { same --host aio; }
@test "pipes match Linux" { same pipes; }
@test "TCP matches Linux" { same tcp; }

@test "urgent data matches Linux, or is refused with the cause if the kernel's Unix sockets lack it" {
	if python3 -c 'import socket; a, b = socket.socketpair(); a.send(b"x", socket.MSG_OOB)' 2>/dev/null; then
		same urgent
		return
	fi
	run -1 simtime -- python3 -c 'if True:
		import socket
		server = socket.create_server(("127.0.0.1", 0))
		socket.create_connection(server.getsockname()).send(b"x", socket.MSG_OOB)' </dev/null
	assert_output --partial 'simtime has refused MSG_OOB on a kernel without CONFIG_AF_UNIX_OOB'
}

@test "UDP matches Linux" { same udp; }
@test "the lists of sockets match Linux" { same lists; }
@test "the lists of sockets on a host match Linux" { same --host lists; }
@test "the run's own terminals match Linux" { same terminals; }
@test "invalid calls fail as on Linux, and change nothing" { same invalid; }
# bats test_tags=long
@test "invalid calls on a host fail as on Linux, and change nothing" { same --host invalid; }
@test "calls that would leak real time are refused or reported" { same refused; }

@test "each family of tests/simtime/linux has a test here" {
	for file in "$root"/tests/simtime/linux/calls_*.py; do
		family=${file##*calls_}
		grep -qw "same ${family%.py}" "$BATS_TEST_FILENAME" || fail "no test runs $file"
	done
}

@test "each call in simtime's table has a case" {
	# The handlers for hosts and for --lose-unsynced have their own suites.
	intercepted '\.(handle|inet|enables_lookups) =' >handled
	(($(wc -l <handled) > 150))
	"$root/tests/simtime/linux/run" --calls | sort >covered
	run -0 comm -23 handled covered
	assert_output ''
}

@test "each call in simtime's table that can fail has an invalid case" {
	local infallible=(alarm exit exit_group fork getpgrp getpid getppid gettid pause restart_syscall sched_yield
		set_tid_address sync vfork)
	intercepted . >handled
	(($(wc -l <handled) > 150))
	{ "$root/tests/simtime/linux/run" --calls invalid refused && printf '%s\n' "${infallible[@]}"; } | sort -u >covered
	run -0 comm -23 handled covered
	assert_output ''
}

@test "a sleep behind script(1) takes virtual time, and the run repeats" {
	run -0 timeout -k 1 60 simtime --twice -- script -qc 'sleep 10000; date; seq 50' /dev/null </dev/null
	assert_line --index 50 $'50\r'
}

@test "SIGCONT and SIGTERM to the whole group end a run that waits for a lock" {
	cat >end.py <<-'PY'
		import os, signal, subprocess
		script = "flock lock sh -c 'echo locked; while :; do flock -w 1 lock true; done'"
		run = subprocess.Popen(["simtime", "--", "sh", "-c", script], stdout=subprocess.PIPE, start_new_session=True)
		run.stdout.readline()
		try:
		    for _ in range(20000):
		        os.killpg(run.pid, signal.SIGCONT)
		    os.killpg(run.pid, signal.SIGTERM)
		    print(run.wait(60))
		finally:
		    run.kill()
	PY
	run -0 python3 end.py </dev/null
	assert_output -- -15
}

@test "idle processes with a signalfd are not woken to poll while another process works" {
	cat >idle.py <<-'PY'
		import ctypes, os, select, signal, time
		source, sink = os.pipe()
		if not os.fork():
		    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGURG])
		    fd = ctypes.CDLL(None).signalfd(-1, (1 << signal.SIGURG - 1).to_bytes(128, "little"), 0)
		    select.select([fd], [], [])
		time.sleep(1)
		for _ in range(2000):
		    os.write(sink, b"x"), os.read(source, 1)
		# pread is not intercepted, so it shows the kernel's count.
		child = os.pread(os.open("/proc/thread-self/children", os.O_RDONLY), 99, 0).split()[0].decode()
		status = os.pread(os.open(f"/proc/{child}/status", os.O_RDONLY), 9999, 0).decode()
		print(status.split("voluntary_ctxt_switches:")[1].split()[0])
	PY
	[ -e /proc/thread-self/children ] || skip "the kernel does not list children"
	run -0 simtime -- python3 idle.py </dev/null
	((output > 0 && output < 1000))
}

@test "peers outside the run stay reachable by TCP and UDP in both directions" {
	cat >inside.py <<-'PY'
		import select, socket, sys
		tcp, udp = (("127.0.0.1", int(port)) for port in sys.argv[1:])
		link, poll = socket.socket(), select.epoll()
		link.setblocking(False), poll.register(link, select.EPOLLIN), link.connect_ex(tcp)
		server, datagrams = socket.create_server(("127.0.0.1", 0)), socket.socket(type=socket.SOCK_DGRAM)
		datagrams.sendto(b"%d" % server.getsockname()[1], udp)
		print(len(poll.poll()), link.recv(9), datagrams.recv(9), server.accept()[0].recv(9))
		print(socket.create_connection(tcp).recv(9))
	PY
	cat >outside.py <<-'PY'
		import os, socket, subprocess, sys
		socket.setdefaulttimeout(60)
		tcp, udp = socket.create_server(("127.0.0.1", 0)), socket.socket(type=socket.SOCK_DGRAM)
		udp.bind(("127.0.0.1", 0))
		ports = [str(s.getsockname()[1]) for s in (tcp, udp)]
		run = subprocess.Popen(["timeout", "60", "simtime", "--seed", str(os.getpid()), sys.executable, "inside.py", *ports])
		tcp.accept()[0].send(b"one")
		port, peer = udp.recvfrom(9)
		udp.sendto(b"two", peer)
		socket.create_connection(("127.0.0.1", int(port))).send(b"three")
		tcp.accept()[0].send(b"four")
		sys.exit(run.wait())
	PY
	# simtime chooses ephemeral ports without regard to the machine, where another process could hold them.
	run -0 --separate-stderr "$root/tests/simtime/linux/private-network" python3 outside.py </dev/null
	assert_output $'1 b\'one\' b\'two\' b\'three\'\nb\'four\''
	# shellcheck disable=SC2154 # run sets stderr
	assert_regex "$stderr" 'not repeatable: it speaks with 127.0.0.1:'
}

@test "a run holds more sockets than the caller's soft limit of descriptors" {
	(($(ulimit -Hn) >= 1024)) || skip "the hard limit is too low"
	ulimit -Sn 64
	run -0 simtime -- python3 -c 'if True:
		import resource, socket
		resource.setrlimit(resource.RLIMIT_NOFILE, (1024, 1024))
		print(len([socket.create_server(("127.0.0.1", 0)) for _ in range(200)]))' </dev/null
	assert_output 200
}

@test "a program sees the default priority, whatever the caller's, and then the priority that it sets" {
	cat >priority.sh <<-'SH'
		show='echo $(nice) $(cut -d " " -f 18,19,40,41 /proc/self/stat) $(chrt -p 0 | grep -o "SCHED_.*") $(ionice)'
		sh -c "$show"
		nice -n 3 nice -n 1 sh -c "$show"
		nice -n 2 chrt --batch 0 ionice -c 2 -n 6 sh -c "$show"
		sleep 9 &
		renice -n 7 -p $! >/dev/null
		echo $(ps -o ni= -p $!) $(nice)
	SH
	# A much lower priority would starve the test on a busy machine.
	for caller in 'nice -n 5' 'chrt --batch 0 ionice -c 2 -n 5'; do
		# shellcheck disable=SC2086 # the caller is a command with arguments
		run -0 $caller simtime -- sh priority.sh </dev/null
		assert_output - <<-'OUT'
			0 20 0 0 0 SCHED_OTHER none: prio 0
			4 24 4 0 0 SCHED_OTHER none: prio 0
			2 22 2 0 3 SCHED_BATCH best-effort: prio 6
			7 0
		OUT
	done
}

@test "without privileges, a program under nice can lower the priority that it sees, but not raise it" {
	local unprivileged=()
	[ "$(id -u)" != 0 ] || unprivileged=(setpriv --bounding-set -sys_nice --inh-caps -sys_nice)
	"${unprivileged[@]}" true || skip "root cannot drop a capability here"
	ulimit -e 0
	run -0 --separate-stderr nice -n 3 "${unprivileged[@]}" simtime -- \
		sh -c 'nice -n 2 nice; nice -n 2 nice -n -1 nice; chrt --batch 0 nice' </dev/null
	assert_output $'2\n2\n0'
	assert_regex "$stderr" '^nice: [^:]*: Permission denied$'
}

@test "a signalfd does not show a signal that is blocked and pending in simtime itself" {
	cat >quiet.py <<-'PY'
		import ctypes, select, signal
		fd = ctypes.CDLL(None).signalfd(-1, ctypes.byref(ctypes.c_uint64(1 << signal.SIGALRM - 1)), 0)
		print(select.select([fd], [], [], 1)[0])
	PY
	run -0 timeout -k 1 60 env --block-signal=ALRM bash -c 'kill -ALRM $$; exec simtime -- python3 quiet.py' </dev/null
	assert_output '[]'
}

@test "a signal reaches a reader whose data another reader has taken" {
	cat >readers.py <<-'PY'
		import ctypes, os, select, signal
		prctl, PR_SET_PDEATHSIG = ctypes.CDLL(None).prctl, 1
		for _ in range(10):
		    (alive, holder), (source, sink) = os.pipe(), os.pipe()
		    if not os.fork():
		        if not os.fork():
		            prctl(PR_SET_PDEATHSIG, signal.SIGTERM, 0, 0, 0)
		            while True:
		                os.write(sink, b"x"), os.read(source, 1)
		        os.read(source, 1)
		        os._exit(0)
		    os.close(holder), os.wait()
		    assert select.select([alive], [], [], 10)[0]
	PY
	timeout -k 1 60 simtime --seed 1 -- python3 -S readers.py </dev/null
}
