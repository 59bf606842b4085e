#!/usr/bin/env bats
# netfault --hosts: ss, netstat, lsof and fuser show a host's own sockets.  tests/simtime/linux compares the lists with Linux.
# bats file_tags=tool:netfault,tool:simtime,tier:rest,sanitized-long
# inputs: netfault simtime

load netfault

setup_file() {
	python=$(python3 -I -c 'import sys; print(sys.executable)')
	export python
}

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
	cat >host.py <<-'PY'
		import os, subprocess, sys, time
		from socket import *

		if sys.argv[1] == "server":
		    server, udp, unix = create_server(("", 7000), backlog=5), socket(type=SOCK_DGRAM), socket(AF_UNIX)
		    udp.bind(("", 7001)), unix.bind("\0faultline-test"), unix.listen()
		    link = server.accept()[0]
		    time.sleep(1)
		    text = subprocess.check_output(["sh", "script"], stderr=subprocess.STDOUT, text=True)
		    open("raw", "w").write(text)
		    text = text.replace(str(os.getpid()), "PID").replace(str(os.fstat(server.fileno()).st_ino), "INODE")
		    print(*[" ".join(line.split()) for line in text.splitlines()], sep="\n", file=open("shown", "w"))
		else:
		    time.sleep(1)
		    other, link = create_server(("", 7002)), create_connection(("n1", 7000), source_address=("", 7003))
		    link.send(b"unread")
		    time.sleep(30)
	PY
}

# on_server SCRIPT: runs the script on a host with one connection, and puts its output into $output.
on_server() {
	echo "$1" >script
	run -0 timeout 120 netfault --hosts --seed 1 -n "n1=$python -S host.py server; exec sleep 99" \
		--client "c1=exec $python -S host.py client" </dev/null
	run -0 cat shown
}

need() {
	command -v "$1" >/dev/null || skip "$1 is not installed"
}

@test "ss shows the sockets of its own host, with their queues" {
	on_server 'ss -Han'
	assert_line --index 0 --regexp '^u_str LISTEN 0 0 @faultline-test [0-9]+ \* 0$'
	assert_line --index 1 'udp UNCONN 0 0 0.0.0.0:7001 0.0.0.0:*'
	assert_line --index 2 'tcp LISTEN 0 5 0.0.0.0:7000 0.0.0.0:*'
	assert_line --index 3 'tcp ESTAB 6 0 10.0.0.1:7000 10.0.0.2:7003'
	assert_equal "${#lines[@]}" 4
}

@test "ss shows the process and the inode of a listener" {
	on_server "ss -Hnltpe '( sport = :7000 )'"
	assert_output --regexp '^LISTEN 0 5 0.0.0.0:7000 0.0.0.0:\* users:\(\("[^"]*",pid=PID,fd=3\)\) .*ino:INODE '
}

@test "ss filters by state and family, and counts the sockets" {
	on_server 'ss -Hnt state established; ss -Hna6; ss -s | grep ^TCP:'
	assert_output $'6 0 10.0.0.1:7000 10.0.0.2:7003\nTCP: 2 (estab 1, closed 0, orphaned 0, timewait 0)'
}

@test "the lists of sockets are the same in two runs of a seed" {
	on_server 'ss -anpeoi; ss -s; cd /proc/net && cat tcp udp unix netlink sockstat snmp'
	mv raw first
	on_server "$(cat script)"
	cmp first raw
}

@test "netstat shows a listener and its process" {
	need netstat
	on_server 'netstat -ltnp | grep ^tcp'
	assert_output --regexp '^tcp 0 0 0.0.0.0:7000 0.0.0.0:\* LISTEN PID/[^ ]*$'
}

@test "lsof shows a listener and its process" {
	need lsof
	on_server 'lsof -w -nP -i :7000 -sTCP:LISTEN | sed 1d'
	assert_output --regexp '^[^ ]+ PID [^ ]+ 3u IPv4 INODE 0t0 TCP \*:7000 \(LISTEN\)$'
}

@test "fuser finds the process of a port, and none for a port of another host" {
	need fuser
	on_server 'fuser 7001/udp 2>/dev/null; echo; fuser 7002/tcp || echo none'
	assert_output $'PID\nnone'
}

@test "ss shows a listener and its process under plain simtime" {
	run -0 timeout 120 simtime --seed 1 -- "$python" -S -c 'if True:
		import os, socket
		server = socket.create_server(("127.0.0.1", 0))
		print(os.popen("ss -Hnatup 2>&1").read().replace(str(os.getpid()), "PID"), end="")' </dev/null
	assert_output --regexp '^tcp +LISTEN .*,pid=PID,fd=[0-9]+\)\) *$'
	assert_equal "${#lines[@]}" 1
}

@test "ss shows a listener on an IPv6 address as IPv6 only, as on Linux" {
	command -v ss >/dev/null || skip "ss is not installed"
	cat >listen.py <<-.
		import os, socket
		server = socket.socket(socket.AF_INET6)
		server.bind(("::1", 7000))
		server.listen()
		os.system("ss -nlteH")
	.
	run -0 netfault --hosts --seed 1 -n 'n1=sleep 9' --client 'c1=/usr/bin/python3 -IS ./listen.py' </dev/null
	assert_output --regexp '\[::1\]:7000 +\[::\]:\* .*v6only:1'
}
