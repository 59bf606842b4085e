#!/usr/bin/env bats
# netfault --hosts: TCP and UDP between hosts.  tests/simtime/linux compares the calls within one host with Linux.
# shellcheck disable=SC2154
# bats file_tags=tool:netfault,tool:simtime,tier:rest,sanitized-long
# inputs: netfault simtime tests/simtime/linux

load netfault

setup_file() {
	python=$(python3 -I -c 'import sys; print(sys.executable)')
	export python
}

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
	cat >common.py <<-'PY'
		import errno, hashlib, os, sys, time
		from socket import *
		from threading import Thread

		def say(*words):
		    print(*words, file=open("said", "a"))

		def outcome(action):
		    try:
		        return action()
		    except OSError as error:
		        return errno.errorcode.get(error.errno, "unknown")

		def timed(name, action):
		    start = time.monotonic()
		    say(name, outcome(action), round(time.monotonic() - start))

		def listener(port=7, **options):
		    return create_server(("", port), **options)

		def dial(port=7):
		    return create_connection(("n1", port))

		def read_all(link):
		    return link.makefile("rb").read()
	PY
}

# hosts OPTION... <PROGRAM: runs the program's function `n1` as a node, and `c1` as a client one second later.
hosts() {
	{ cat common.py - && echo 'time.sleep(sys.argv[1] == "c1"); globals()[sys.argv[1]]()'; } >host.py
	rm -f said
	run -0 --separate-stderr timeout 300 netfault --hosts --seed 1 "$@" \
		-n "n1=$python -S host.py n1; exec sleep 9999" --client "c1=exec $python -S host.py c1" </dev/null
	refute_regex "$stderr" Traceback
}

said() {
	assert_equal "$(cat said)" "$(printf '%s\n' "$@")"
}

@test "2 MiB arrive intact through loss, duplication, reordering, corruption and a rate limit" {
	hosts --loss 10% --duplicate 10% --reorder 0.2,20ms --corrupt 5% --truncate 2% --rate 10mbit,256K <<-'PY'
		def n1():
		    link = listener().accept()[0]
		    link.sendall(hashlib.sha256(read_all(link)).digest())
		def c1():
		    link, data = dial(), os.urandom(2 << 20)
		    link.sendall(data), link.shutdown(SHUT_WR)
		    say(read_all(link) == hashlib.sha256(data).digest())
	PY
	said True
}

@test "late duplicates of a closed connection do not repeat its request" {
	hosts --duplicate 90% --reorder 0.3,300ms <<-'PY'
		def n1():
		    server, seen = listener(), set()
		    def serve(link):
		        request = outcome(lambda: link.recv(9))
		        if request in seen:
		            say("repeated", request)
		        if request and isinstance(request, bytes):
		            seen.add(request)
		        link.setsockopt(SOL_SOCKET, SO_LINGER, bytes([1] + [0] * 7)), link.close()
		    while True:
		        Thread(target=serve, args=server.accept()[:1]).start()
		def c1():
		    for i in range(200):
		        with dial() as link:
		            link.send(b"%d" % i), outcome(lambda: link.recv(1))
		    say("done")
	PY
	said "done"
}

@test "TCP and UDP work over IPv4 and IPv6, and a closed port refuses both" {
	hosts <<-'PY'
		def n1():
		    server, echo = listener(family=AF_INET6, dualstack_ipv6=True), socket(AF_INET6, SOCK_DGRAM)
		    echo.setsockopt(IPPROTO_IPV6, IPV6_V6ONLY, 0), echo.bind(("::", 7))
		    for _ in range(2):
		        link, peer = server.accept()
		        link.send(peer[0].encode()), echo.sendto(*echo.recvfrom(65536))
		def c1():
		    for family in AF_INET, AF_INET6:
		        ip = getaddrinfo("n1", 7, family)[0][4][0]
		        link, udp = socket(family), socket(family, SOCK_DGRAM)
		        link.connect((ip, 7)), udp.sendto(data := os.urandom(60000), (ip, 7))
		        say(link.recv(99).decode().endswith(link.getsockname()[0]), udp.recv(65536) == data)
		        udp.connect((ip, 8)), udp.send(b"x")
		        say(outcome(lambda: udp.recv(1)), outcome(lambda: socket(family).connect((ip, 8))))
	PY
	said "True True" "ECONNREFUSED ECONNREFUSED" "True True" "ECONNREFUSED ECONNREFUSED"
}

@test "keepalive, connect and retransmission give up at Linux's times, and a restarted host resets" {
	echo '{"at":"5s","type":"crash","node":"n1","for":"1500s"}' >plan
	hosts --plan plan <<-'PY'
		def n1():
		    server = listener()
		    time.sleep(9999)
		def c1():
		    alive, impatient, patient, idle = (dial() for _ in range(4))
		    alive.setsockopt(SOL_SOCKET, SO_KEEPALIVE, 1)
		    impatient.setsockopt(IPPROTO_TCP, TCP_USER_TIMEOUT, 9000)
		    for option in (TCP_KEEPIDLE, 10), (TCP_KEEPINTVL, 5), (TCP_KEEPCNT, 3):
		        alive.setsockopt(IPPROTO_TCP, *option)
		    timed("keepalive", lambda: alive.recv(1))
		    timed("connect", dial)
		    timed("user timeout", lambda: impatient.send(b"x") and impatient.recv(1))
		    timed("data", lambda: patient.send(b"x") and patient.recv(1))
		    time.sleep(900)
		    timed("restarted", lambda: idle.send(b"x") and idle.recv(1))
	PY
	said "keepalive ETIMEDOUT 25" "connect ETIMEDOUT 127" "user timeout ETIMEDOUT 9" "data ETIMEDOUT 925" \
		"restarted ECONNRESET 0"
}

@test "a full backlog delays a connection until its next SYN" {
	hosts <<-'PY'
		def n1():
		    server = listener(backlog=1)
		    time.sleep(6), server.accept(), time.sleep(99)
		def c1():
		    links = []
		    for _ in range(3):
		        timed("connect", lambda: links.append(dial())), time.sleep(0.01)
	PY
	said "connect None 0" "connect None 0" "connect None 7"
}

@test "a sender waits for a zero window for longer than it would retransmit" {
	hosts <<-'PY'
		def n1():
		    link = listener().accept()[0]
		    time.sleep(2000), link.send(b"%d" % len(read_all(link)))
		def c1():
		    link = dial()
		    link.setsockopt(SOL_SOCKET, SO_SNDBUF, 16384)
		    timed("sent", lambda: link.sendall(bytes(1000000)))
		    link.shutdown(SHUT_WR), say(link.recv(99))
	PY
	said "sent None 2000" "b'1000000'"
}

@test "data of a client that exits at once still arrives through loss" {
	hosts --loss 20% --client 'c2=sleep 200' <<-'PY'
		def n1():
		    say(len(read_all(listener().accept()[0])))
		def c1():
		    link = dial()
		    link.sendall(bytes(300000)), os._exit(0)
	PY
	said 300000
}

@test "a host lists lo and eth0, and binds only its own addresses" {
	hosts <<-'PY'
		import fcntl
		def n1(): pass
		def c1():
		    own = gethostbyname("c1")
		    say(if_nameindex(), [line.split()[-1] for line in open("/proc/net/if_inet6")])
		    say(inet_ntoa(fcntl.ioctl(socket(), 0x8915, b"eth0" + bytes(36))[20:24]) == own)    # SIOCGIFADDR
		    say(*[outcome(lambda: socket().bind((ip, 7))) for ip in (own, "127.0.0.1", gethostbyname("n1"))])
	PY
	said "[(1, 'lo'), (2, 'eth0')] ['lo', 'eth0']" True "None None EADDRNOTAVAIL"
}

@test "an unknown name fails at once and is reported once" {
	unshare -rn true || skip "no network namespace keeps a faulty query from the machine's resolver"
	run -0 unshare -rn timeout 300 netfault --hosts --seed 1 --until 2s -n 'n1=sleep 9' \
		--client "c1=! getent hosts n7 && ! getent hosts n7" </dev/null
	assert_equal "$(grep -c "no host has the name 'n7'" <<<"$output")" 1
}

@test "hosts and the machine do not share ports" {
	cat >machine.py <<-'PY'
		import os, select, socket, subprocess, sys
		tcp, udp = socket.create_server(("127.0.0.1", 0)), socket.socket(type=socket.SOCK_DGRAM)
		udp.bind(("127.0.0.1", 0))
		ports = [s.getsockname()[1] for s in (tcp, udp)]
		command = f"c1={sys.executable} -S host.py {ports[0]} {ports[1]}"
		subprocess.check_call(["netfault", "--hosts", "--seed", "1", "-n", "n1=sleep 9", "--client", command])
		print(select.select([tcp, udp], [], [], 0)[0])
	PY
	cat common.py - >host.py <<-'PY'
		tcp, udp = (("127.0.0.1", int(port)) for port in sys.argv[1:])
		say(outcome(lambda: socket().connect(tcp)), socket(type=SOCK_DGRAM).sendto(b"x", udp))
		say(outcome(lambda: create_server(tcp).close()), outcome(lambda: socket(type=SOCK_DGRAM).bind(udp)))
		say(outcome(lambda: socket(AF_INET, SOCK_RAW, IPPROTO_ICMP)),
		    outcome(lambda: socket(AF_PACKET, SOCK_RAW)))
	PY
	run -0 --separate-stderr timeout 300 "$python" machine.py </dev/null
	assert_output '[]'
	said "ECONNREFUSED 1" "None None" "EPERM EAFNOSUPPORT"
}

@test "an address outside the hosts' network is unreachable" {
	unshare -rn true || skip "no network namespace keeps a faulty packet in the machine"
	cat common.py - >host.py <<-'PY'
		for family, ip in (AF_INET, "192.0.2.1"), (AF_INET6, "2001:db8::1"):
		    say(*[outcome(lambda: socket(family, kind).connect((ip, 7))) for kind in (SOCK_STREAM, SOCK_DGRAM)])
	PY
	run -0 unshare -rn timeout 300 netfault --hosts --seed 1 -n 'n1=sleep 9' \
		--client "c1=$python -S host.py" </dev/null
	said "ENETUNREACH ENETUNREACH" "ENETUNREACH ENETUNREACH"
}

@test "writes to a non-blocking socket that skip their stop keep their order and their errors" {
	hosts <<-'PY'
		import ctypes, mmap, random, select
		def n1():
		    server = listener()
		    say(hashlib.sha256(read_all(server.accept()[0])).hexdigest() == open("sum").read())
		    with server.accept()[0]:
		        time.sleep(0.5)
		def c1():
		    link, all = dial(), hashlib.sha256()
		    link.setblocking(False)
		    for size in [1, 0, 7, 32760, 32761, 100, 70000] * 30:
		        put = random.choice([link.send, lambda data: os.write(link.fileno(), data)])
		        data = os.urandom(size)
		        all.update(data)
		        while data:
		            if (sent := outcome(lambda: put(data))) == "EAGAIN":
		                select.select([], [link], [])
		            else:
		                data = data[sent:]
		    time.sleep(1), os.write(link.fileno(), b"a")
		    libc = ctypes.CDLL(None, use_errno=True)
		    short = open("short", "w+")
		    short.truncate(100)
		    mapped = mmap.mmap(short.fileno(), 100)
		    short.truncate(0)
		    say(libc.write(link.fileno(), 8, 100), errno.errorcode[ctypes.get_errno()])
		    os.write(link.fileno(), b""), say(outcome(lambda: link.send(mapped)))
		    if not os.fork():
		        os.write(link.fileno(), b"b"), os.execv("/bin/true", ["true"])
		    os.wait(), os.write(link.fileno(), b"c"), all.update(b"abc")
		    print(all.hexdigest(), end="", file=open("sum", "w"))
		    link.dup().shutdown(SHUT_WR)
		    say(outcome(lambda: os.write(link.fileno(), b"d")))
		    time.sleep(1)
		    link = dial()
		    link.setblocking(False), os.write(link.fileno(), b"e"), time.sleep(1)
		    say(outcome(lambda: os.write(link.fileno(), b"f")))
	PY
	said "-1 EFAULT" EFAULT EPIPE True ECONNRESET
}

@test "send, recv, read and write on a busy connection rarely stop, which would take 100 ns each" {
	[ "$(uname -m)" = x86_64 ] || skip "only x86-64 has the fast path"
	hosts <<-'PY'
		def n1():
		    link = listener().accept()[0]
		    link.sendall(bytes(2000)), read_all(link)
		def c1():
		    link = dial()
		    time.sleep(1), link.setblocking(False)
		    fd, start = link.fileno(), time.monotonic_ns()
		    for _ in range(1000):
		        link.send(b"x"), link.recv(1), os.write(fd, b"x"), os.read(fd, 1)
		    say(time.monotonic_ns() - start < 50000, outcome(lambda: link.recv(1)))
	PY
	said "True EAGAIN"
}

@test "a delayed acknowledgment reaches a sleeping sender before it would retransmit" {
	hosts --trace trace <<-'PY'
		def n1():
		    read_all(listener().accept()[0])
		def c1():
		    link = dial()
		    link.send(b"x"), time.sleep(5)
	PY
	run grep -ac '"delayed":1' trace
	assert [ "$output" -ge 1 ]
	run grep -ac '"data":"x"' trace
	assert_output 1
}

@test "keepalive that is turned on for an idle connection finds a dead peer" {
	echo '{"at":"3s","type":"crash","node":"n1"}' >plan
	hosts --plan plan <<-'PY'
		def n1():
		    read_all(listener().accept()[0])
		def c1():
		    link = dial()
		    time.sleep(5)
		    for option in TCP_KEEPIDLE, TCP_KEEPINTVL, TCP_KEEPCNT:
		        link.setsockopt(IPPROTO_TCP, option, 2)
		    link.setsockopt(SOL_SOCKET, SO_KEEPALIVE, 1)
		    timed("recv", lambda: link.recv(1))
	PY
	said "recv ETIMEDOUT 4"
}

@test "a sender that waits for room gets its acknowledgments without delay" {
	hosts <<-'PY'
		def n1():
		    read_all(listener().accept()[0])
		def c1():
		    link = dial()
		    link.setsockopt(SOL_SOCKET, SO_SNDBUF, 4096)
		    timed("send", lambda: link.sendall(bytes(1 << 20)))
	PY
	said "send None 0"
}

@test "a host can use its last descriptor for a socket, and each socket has its own options" {
	hosts <<-'PY'
		import resource
		def n1():
		    pass
		def c1():
		    first, second = socket(), socket()
		    first.setsockopt(IPPROTO_TCP, TCP_KEEPIDLE, 5)
		    idle = [s.getsockopt(IPPROTO_TCP, TCP_KEEPIDLE) == 5 for s in (first, second)]
		    refused = outcome(lambda: second.setsockopt(IPPROTO_TCP, TCP_KEEPIDLE, 0))
		    resource.setrlimit(resource.RLIMIT_NOFILE, (second.fileno() + 2,) * 2)
		    last, more = socket(), outcome(socket)
		    last.close(), say(*idle, refused, more)
	PY
	said "True False EINVAL EMFILE"
}

@test "the TCP, UDP and poll cases of tests/simtime/linux give the same results on a host as under plain simtime" {
	[ "$(uname -m)" = x86_64 ] || skip "tests/simtime/linux uses the calls of x86-64"
	local linux=$BATS_TEST_DIRNAME/../simtime/linux
	for family in $(scaled 'tcp udp polls' udp); do
		# subprocess closes the descriptors of bats, whose numbers would show.
		LINUX_RUN=case "$python" -c 'import subprocess, sys; subprocess.run(sys.argv[1:], timeout=300)' \
			"$linux/private-network" simtime --seed 1 -- "$python" "$linux/run" --print "$family" </dev/null >plain
		run -0 timeout 300 netfault --hosts --seed 1 --until 2000s -n 'n1=exec sleep 9999' \
			--client "c1=LINUX_RUN=case '$python' '$linux/run' --print $family" </dev/null
		diff plain - <<<"${output//c1: /}"
	done
}

@test "a timer's signal makes a signalfd ready on an idle host" {
	hosts <<-'PY'
		import ctypes, select, signal
		def n1():
		    time.sleep(999)
		def c1():
		    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGALRM])
		    fd = ctypes.CDLL(None).signalfd(-1, ctypes.byref(ctypes.c_uint64(1 << signal.SIGALRM - 1)), 0)
		    for waiter in select.poll(), select.epoll():
		        waiter.register(fd, select.POLLIN)
		        signal.alarm(2)
		        timed("ready", lambda: len(waiter.poll(5000)))
		        os.read(fd, 128)
	PY
	said 'ready 1 2' 'ready 1 2'
}

@test "a busy host gets all the packets that have arrived, not one per turn" {
	hosts <<-'PY'
		def n1():
		    port = socket(AF_INET, SOCK_DGRAM)
		    port.bind(("", 7)), port.recv(1), port.setblocking(False)
		    start, count = time.monotonic(), 1
		    while count < 100 and time.monotonic() < start + 0.02:
		        count += outcome(lambda: port.recv(1)) == b"x"
		    say(count)
		def c1():
		    port = socket(AF_INET, SOCK_DGRAM)
		    for _ in range(100):
		        port.sendto(b"x", ("n1", 7))
		    time.sleep(1)
	PY
	said 100
}

@test "a TCP receive reports no sender, and a failed one leaves the address length alone" {
	hosts <<-'PY'
		import ctypes
		def n1():
		    link = listener().accept()[0]
		    link.send(b"ab"), read_all(link)
		def c1():
		    link, libc, size = dial(), ctypes.CDLL(None), ctypes.c_int(32)
		    data, name = (ctypes.create_string_buffer(32) for _ in range(2))
		    piece = (ctypes.c_size_t * 2)(ctypes.addressof(data), 1)
		    header = (ctypes.c_size_t * 8)(ctypes.addressof(name), 32, ctypes.addressof(piece), 1)
		    say(libc.recvmmsg(link.fileno(), header, 1, 0, None), header[1], any(name.raw), link.recvfrom(1))
		    say(libc.recvfrom(link.fileno(), data, 1, int(MSG_DONTWAIT), name, ctypes.byref(size)), size.value)
	PY
	said "1 0 False (b'b', None)" "-1 32"
}
