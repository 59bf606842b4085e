#!/usr/bin/env bats
# netfault --hosts --rate counts the bytes that a packet would have on an Ethernet link.
# shellcheck disable=SC2154
# bats file_tags=tool:netfault,tool:simtime,tier:quick,sanitized-only
# inputs: netfault simtime tests/fixtures/nodes/echo.c

load netfault

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
}

# sends RATE SCRIPT: runs a bash script as a client, and prints each of its packets as TYPE:MICROSECONDS or TYPE:WHY.
sends() {
	netfault --hosts --seed 1 --delay 0ms --rate "$1" --trace trace -n 'n1=exec sleep 99' \
		--client "c1=exec bash -c '$2; sleep 1'" </dev/null 2>log
	jq -rs 'map(select(.src == "c1")) | group_by(.seq)[] |
		"\(.[0].message.body.type):\(.[1].why // (.[1].at - .[0].at) / 1000)"' trace | xargs
}

@test "a datagram takes the time of its payload and headers, whatever its bytes are" {
	head -c 1000 /dev/zero >zeros
	tr '\0' a <zeros >text
	head -c 3000 /dev/zero >large
	assert_equal "$(sends 8mbit 'cat text >/dev/udp/n1/7')" udp:1042
	assert_equal "$(sends 8mbit 'cat zeros >/dev/udp/n1/7')" udp:1042
	assert_equal "$(sends 8mbit 'cat zeros >/dev/udp/n1.ipv6/7')" udp:1062
	assert_equal "$(sends 8mbit 'cat large >/dev/udp/n1/7')" udp:3110
	assert_equal "$(sends 8mbit 'true </dev/tcp/n1/7')" syn:74
}

@test "a window of binary data fits the default queue, and takes as long as text" {
	cat >host.py <<-'PY'
		import socket, sys, time
		if sys.argv[1] == "n1":
		    server = socket.create_server(("", 7))
		    while True:
		        with server.accept()[0] as link:
		            link.makefile("rb").read()
		time.sleep(1)
		for byte in b"a", b"\0":
		    link, start = socket.create_connection(("n1", 7)), time.monotonic()
		    link.sendall(byte * 500000), link.shutdown(socket.SHUT_WR), link.recv(1)
		    print(round(time.monotonic() - start, 2))
	PY
	run -0 netfault --hosts --seed 1 --rate 8mbit --trace trace --client 'c1=exec /usr/bin/python3 -S host.py c1' \
		-n 'n1=exec /usr/bin/python3 -S host.py n1' </dev/null
	assert_output $'c1: 0.53\nc1: 0.53'
	run -1 grep -q '"why":"rate"' trace
}
