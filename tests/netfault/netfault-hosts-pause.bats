#!/usr/bin/env bats
# netfault --hosts: a pause stops a host's processes, and its network keeps running.
# shellcheck disable=SC2154
# bats file_tags=tool:netfault,tool:simtime,tier:quick,sanitized-long
# inputs: netfault simtime tests/fixtures/nodes/echo.c

load netfault

setup() {
	export PATH="${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}:$PATH" LC_ALL=C
	python=$(python3 -I -c 'import sys; print(sys.executable)')
	cd "$BATS_TEST_TMPDIR" || return
	echo '{"at":"1s","type":"pause","node":"n1","for":"19s"}' >plan
}

# hosts <PROGRAM: runs the program's function `n1` as a node, and `c1` as a client.  `say` adds the time.
hosts() {
	{
		echo 'import sys, time'
		echo 'from socket import *'
		echo 'def say(*words): print(round(time.time()) - 1700000000, *words, file=sys.stderr)'
		cat
		echo 'globals()[sys.argv[1]]()'
	} >host.py
	run -0 timeout 300 netfault --hosts --seed 1 --plan plan \
		-n "n1=$python -S host.py n1; exec sleep 9999" --client "c1=exec $python -S host.py c1" </dev/null
}

@test "a paused host accepts connections, acknowledges data and keepalives, and refuses a closed port" {
	hosts <<-'PY'
		def n1():
		    link = create_server(("", 7)).accept()[0]
		    link.sendall(link.recv(9))
		def c1():
		    time.sleep(2)
		    link = create_connection(("n1", 7))
		    link.setsockopt(IPPROTO_TCP, TCP_USER_TIMEOUT, 3000)
		    link.setsockopt(IPPROTO_TCP, TCP_KEEPIDLE, 1)
		    link.setsockopt(SOL_SOCKET, SO_KEEPALIVE, 1)
		    link.sendall(b"hello")
		    say("connected", socket().connect_ex(("n1", 8)))
		    say(link.recv(9))
	PY
	assert_output $'c1: 2 connected 111\nc1: 20 b\'hello\''
}

@test "a paused host's backlog and receive window fill up, and no byte is lost" {
	hosts <<-'PY'
		def n1():
		    link = create_server(("", 7), backlog=1).accept()[0]
		    link.sendall(b"%d" % len(link.makefile("rb").read()))
		def c1():
		    time.sleep(2)
		    links = [socket() for _ in range(3)]
		    for link in links:
		        link.settimeout(2)
		    say(*(link.connect_ex(("n1", 7)) == 0 for link in links))
		    links[0].settimeout(None)
		    links[0].sendall(b"x" * (4 << 20))
		    links[0].shutdown(SHUT_WR)
		    say(links[0].recv(9))
	PY
	assert_output $'c1: 4 True True False\nc1: 20 b\'4194304\''
}

@test "a paused host retransmits what its program has written, and its program does not run" {
	echo '{"at":"300ms","type":"link","link":"n1>c1","loss":1,"for":"2s"}' >>plan
	hosts <<-'PY'
		def n1():
		    link = create_server(("", 7)).accept()[0]
		    time.sleep(0.4), link.sendall(b"before"), time.sleep(2), link.sendall(b"after")
		def c1():
		    time.sleep(0.1)
		    link = create_connection(("n1", 7))
		    say(link.recv(9)), say(link.recv(9))
	PY
	assert_output --regexp $'^c1: [34] b\'before\'\nc1: 20 b\'after\'$'
}

@test "a pause does not count as CPU time" {
	hosts <<-'PY'
		def n1():
		    while time.time() < 1700000002:
		        sum(time.time() for _ in range(1000))
		    say(round(time.process_time()))
		def c1():
		    time.sleep(21)
	PY
	assert_output 'n1: 20 1'
}
