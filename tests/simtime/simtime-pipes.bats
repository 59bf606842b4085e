#!/usr/bin/env bats
# simtime: what threads wait for outside of themselves: pipes, sockets, locks, events, input, and what is no part of the run.
# bats file_tags=tool:simtime,tier:quick,sanitized-long
# inputs: simtime tests/fixtures/nodes/waits.py tests/simtime/linux

# shellcheck disable=SC2016,SC2030,SC2031,SC2154

load ../lib/eventually
bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup_file() {
	nodes=$(cd "$BATS_TEST_DIRNAME/../fixtures/nodes" && pwd)
	export nodes
	cat >"$BATS_FILE_TMPDIR/ticks.py" <<-'PY'
		# Answers each line a second later, and says how many have passed; another thread does not rest meanwhile.
		import sys, threading, time
		def beat():
		    while True:
		        time.sleep(0.1)
		start = time.monotonic()
		threading.Thread(target=beat, daemon=True).start()
		for line in sys.stdin:
		    time.sleep(1)
		    print(line.strip().upper(), round(time.monotonic() - start), flush=True)
	PY
	cat >"$BATS_FILE_TMPDIR/server.py" <<-'PY'
		# Says its port, and answers each line; what it is given as an argument, it waits for that long.
		import socketserver, sys, time
		class Handler(socketserver.StreamRequestHandler):
		    def handle(self):
		        for line in self.rfile:
		            time.sleep(float(sys.argv[1]))
		            self.wfile.write(line.upper())
		server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler)
		server.daemon_threads = True
		print(server.server_address[1], flush=True)
		server.serve_forever()
	PY
	cat >"$BATS_FILE_TMPDIR/client.py" <<-'PY'
		import socket, sys, time
		with socket.create_connection(("127.0.0.1", int(sys.argv[1])), timeout=20) as c:
		    c.sendall(b"hello\n")
		    print(c.recv(100), flush=True)
		time.sleep(3600)
		print("an hour later")
	PY
}

setup() {
	PATH="${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}:$PATH"
	cd "$BATS_TEST_TMPDIR" || return
	pids=()
}

teardown() {
	local pid
	for pid in "${pids[@]}"; do
		kill "$pid" 2>/dev/null
		wait "$pid" 2>/dev/null
	done
	return 0
}

@test "threads wait for each other by way of the kernel: all comes, at the same time in each run" {
	for _ in 1 2 3; do
		run timeout -k 2 60 simtime -- "$nodes/waits.py"
		assert_success
		assert_output - <<-'END'
			pipe 3000000 2
			vector (300000, [300000]) 2
			tcp 3300000 2
			unix 3300000 2
			udp b'HELLO' 4
			backlog (9, 4950) 2
			small_pieces in time 0
			web [40000, 60000] 2
			sendfile 3000000 2
			splice 3000000 2
			whole (b'abcabcabc', 'late') 6
			locks 3 5
			semaphore 0 5
			events (1, 7) 2
			child_ends (1, 0) 5
			folder b'new' 2
			terminal b'hello\n' 2
			signals (1, 10) 2
			fifo hello 2
		END
	done
}

@test "input comes line by line, however quickly it does, to whoever waits for it" {
	printf '%s\n' a b c >lines
	for pause in 0 0.2; do
		run timeout -k 2 60 simtime -- python3 "$BATS_FILE_TMPDIR/ticks.py" \
			< <(while read -r line; do sleep $pause; echo "$line"; done <lines)     # sleep: any pace must give the same output
		assert_success
		assert_output $'A 1\nB 2\nC 3'
	done
	run timeout -k 2 60 simtime -- sh -c 'read -r x; sleep 100; echo "$x"; cat; wc -c' < <(printf 'a\nb\nc')
	assert_output $'a\nb\nc0'
	# A Unix socket is as good as a pipe.
	run timeout -k 2 60 python3 -c 'import socket, subprocess, sys
a, b = socket.socketpair()
child = subprocess.Popen(["simtime", "--", "python3", sys.argv[1]], stdin=b)
for line in (b"a\n", b"b\n"):
    a.send(line)
a.shutdown(socket.SHUT_WR)
child.wait()' "$BATS_FILE_TMPDIR/ticks.py"
	assert_output $'A 1\nB 2'
	# Who does not ask for it gets none, and does not wait for it.
	run timeout -k 2 60 simtime -- sh -c 'sleep 3600; echo done' < <(sleep 100 & echo $! >sleeper; wait)
	assert_output 'done'
	kill "$(cat sleeper)"
}

@test "a conversation: each line is answered before the next one comes" {
	coproc timeout -k 2 60 simtime -- python3 "$BATS_FILE_TMPDIR/ticks.py" 2>&1
	local in=${COPROC[1]} out=${COPROC[0]}
	for word in a b c; do
		echo $word >&"$in"
		read -r -u "$out" line
		echo "$line" >>answers
	done
	exec {in}>&-
	wait "$COPROC_PID"
	assert_equal "$(cat answers)" $'A 1\nB 2\nC 3'
}

@test "a reader that is slow, or gone" {
	run --separate-stderr bash -c 'timeout -k 2 60 simtime -- seq 100000 | (sleep 1; tail -n 1)'
	assert_output 100000
	assert_equal "$stderr" ""
	run bash -c 'timeout -k 2 60 simtime -- yes | head -n 1; echo "${PIPESTATUS[0]}"'
	assert_output $'y\n141'
}

@test "a server outside of the run answers in real time, and the run says that it is not repeatable" {
	python3 "$BATS_FILE_TMPDIR/server.py" 0.3 >port &
	pids+=($!)
	eventually test -s port
	run --separate-stderr timeout -k 2 60 simtime -- python3 "$BATS_FILE_TMPDIR/client.py" "$(cat port)"
	assert_success
	assert_output "b'HELLO\\n'"$'\nan hour later'
	assert_equal "$stderr" "simtime: this run is not repeatable: it speaks with 127.0.0.1:$(cat port), which is outside"
}

@test "a server in virtual time answers clients outside of the run" {
	cat >outside.py <<-'PY'
		import socket, subprocess, sys
		command = ["timeout", "-k", "2", "60", "simtime", "--", "python3", sys.argv[1], "0.3"]
		with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=open("told", "w")) as server:
		    with socket.create_connection(("127.0.0.1", int(server.stdout.readline())), timeout=60) as c:
		        c.sendall(b"hello\n")
		        print(c.recv(100))
		    server.terminate()
	PY
	# simtime chooses an ephemeral port without regard to the machine, where another process could hold it.
	run -0 "$BATS_TEST_DIRNAME/linux/private-network" python3 outside.py "$BATS_FILE_TMPDIR/server.py" </dev/null
	run cat told <(echo "$output")
	assert_line "b'HELLO\\n'"
	assert_output --partial "simtime: this run is not repeatable: it speaks with 127.0.0.1:"
}

@test "a lock that a process outside has is waited for in real time" {
	flock lock sh -c 'echo held; read -r x' >held < <(eventually grep -qs 'waits for a lock' errors) &
	pids+=($!)
	eventually test -s held
	timeout -k 2 120 simtime -- bash -c 'flock lock true && ((SECONDS < 3600)) && echo mine' >out 2>errors
	assert_equal "$(cat out)" mine
	assert_regex "$(cat errors)" '^simtime: this run is not repeatable: it waits for a lock that process [0-9]+ has, which is outside$'
}

@test "a terminal: what is typed comes when it is typed" {
	cat >type.py <<-'PY'
		import os, pty, sys
		pid, fd = pty.fork()
		if not pid:
		    os.execvp(sys.argv[1], sys.argv[1:])
		seen = b""
		while b"who" not in seen:
		    seen += os.read(fd, 100)
		os.write(fd, b"me\n")
		try:
		    while True:
		        seen += os.read(fd, 100)
		except OSError:
		    pass
		print(seen.decode().replace("\r", ""), os.waitpid(pid, 0)[1])
	PY
	run timeout -k 2 60 python3 type.py simtime -- sh -c 'echo who; read -r x; a=$(date +%s); sleep 3600; echo "$x: $(($(date +%s) - a))"'
	assert_line 'me: 3600'
	assert_line ' 0'
	assert_line 'simtime: this run is not repeatable: it waits for what is outside, so that time passes as it really does'
}
