#!/usr/bin/env bats
# netfault --tcp: bytes of connections pass whole, as many as there are, however their ends behave.
# shellcheck disable=SC2154 # netfault.bash sets them
# bats file_tags=tool:netfault,tier:rest,sanitized-long
# inputs: kv netfault tests/fixtures/nodes/connections.c tests/fixtures/nodes/echo.c tests/fixtures/nodes/ends.py

load netfault.bash

setup_file() {
	network_build
	cp "${BUILD:-$BATS_TEST_DIRNAME/../../build}/tests/fixtures/nodes/connections" "$BATS_FILE_TMPDIR/bin"
}

setup() {
	network_setup
}

teardown() {
	network_teardown
}

# wire SERVER OPTION...: a netfault before it; `port` leads there.
wire() {
	rm -f err               # find_port must not read the port of an earlier netfault
	netfault --tcp "server=0=$1" "${@:2}" </dev/null 2>err 5>&- 3>&- &
	pid=$!
	pids+=("$pid")
	find_port
	eventually pgrep -P "$pid" >/dev/null   # the workers start after the port is printed
}

# behind COMMAND: for each connection to unix:server, with the connection as its stdin and stdout.
behind() {
	printf '%s\n' "$1" >script
	socat -t "$patience" UNIX-LISTEN:server,fork EXEC:"bash script" 2>server-err 5>&- 3>&- &
	pids+=("$!")
	eventually listening server
}

client() {
	timeout "$patience" socat -t "$patience" - "TCP:127.0.0.1:$port"
}

# Sets `at` to a port that the kernel gives to no other process during the test. The port is bound and refuses connections,
# so a server with SO_REUSEADDR can still listen on it.
reserve_port() {
	# shellcheck disable=SC2016 # Perl's variables
	perl -MIO::Socket::INET -e '$| = 1;
		my $socket = IO::Socket::INET->new(LocalAddr => "127.0.0.1", Proto => "tcp", ReuseAddr => 1) or die $!;
		print $socket->sockport, "\n";
		sleep' >reserved 5>&- 3>&- &
	pids+=("$!")
	eventually test -s reserved
	at=$(<reserved)
}

# The answer comes once the client has said all, and is read slowly.
passes_whole() {
	client <sent | { sleep 0.2; cat; } >got        # sleep: a slow reader, and any delay must pass
	assert_equal "$(head -n 1 got)" "$(sha256sum <sent)"
	assert_equal "$(tail -n +2 got | tr -d x | wc -c) $(wc -c <got)" "0 20000068"
	kill "$pid"
	reap "$pid"
	assert_equal "$status" 143
}

@test "bytes pass whole, both ways, with a slow reader, and each end closes for itself: in bulk, and with faults" {
	behind 'sha256sum; head -c 20000000 /dev/zero | tr "\0" x'
	head -c 20000000 /dev/urandom >sent
	wire unix:server
	passes_whole
	wire unix:server --delay uniform:1ms,5ms --reorder 10%,10ms --duplicate 10% --link 'client>server:reset=1h,loss=0.1%,rate=800mbit'
	passes_whole
}

# bats test_tags=long
@test "ten thousand connections at once, and bytes on all of them" {
	local at most=10000
	(($(ulimit -Hn) >= 10100)) || most=$(($(ulimit -Hn) - 100))
	reserve_port
	wire "127.0.0.1:$at"
	run timeout 120 "$BATS_FILE_TMPDIR/bin/connections" asks "$most" 0 "$port" "$at"
	assert_success
}

# Processor time of netfault and of what it started, in hundredths of a second.
spent() {
	local process sum=0 of=()
	for process in "$pid" $(pgrep -P "$pid"); do
		read -r -a of <"/proc/$process/stat"
		((sum += of[13] + of[14]))
	done
	echo "$sum"
}

@test "each side hears how the other one ends, and what waits takes no processor time" {
	reserve_port
	wire "127.0.0.1:$at"
	run timeout 120 python3 "$BATS_TEST_DIRNAME/../fixtures/nodes/ends.py" "$port" "$at"
	assert_success
	assert_output - <<-'END'
		the client has said all: b'question' closed
		then the server: b'answer' closed
		the server hears: b'hello'
		the client resets: b'' reset
		the client hears: b'last words'
		the server resets: b'' reset
		there is no server: b'' reset
		it comes later: b'hello'
		a server that read nothing for long: all closed
	END
	# It waited for seconds: a loop would have taken hundreds.
	assert [ "$(spent)" -lt 150 ]
	run tail -n 1 err
	assert_output "netfault: server 'server': cannot connect to '127.0.0.1:$at': Connection refused"
}

# bats test_tags=long
@test "a trace has all bytes of a connection in their order" {
	behind cat
	wire unix:server --trace trace
	head -c 300000 /dev/urandom >sent
	client <sent >got
	assert cmp sent got
	kill "$pid"
	reap "$pid"
	for src in server.1 server; do
		jq -r --arg src "$src" 'select(.event == "send" and .src == $src) | .text_base64 // (.text | @base64)' trace |
			while read -r line; do base64 -d <<<"$line"; done | cmp sent
	done
}

@test "an address that cannot be had ends it at once, with a line that names it" {
	behind cat
	wire unix:server
	reserve_port
	local wrong=(
		"--tcp $port=localhost:1" "cannot listen at '127.0.0.1:$port': Address already in use"
		"--tcp $at=localhost:$at" "cannot listen at '127.0.0.1:$at': this is the server's own address"
		"--tcp a=unix:loop=unix:./loop" "cannot listen at 'unix:loop': this is the server's own address"
		"--tcp a=0=localhost" "--tcp 'localhost': must be HOST:PORT, [IPV6]:PORT or unix:PATH, and the port from 1 to 65535"
		"--tcp a=0=localhost:0" "--tcp 'localhost:0': must be HOST:PORT, [IPV6]:PORT or unix:PATH, and the port from 1 to 65535"
		"--tcp a=b=localhost:80" "--tcp 'b': must be a port, HOST:PORT or unix:PATH"
	)
	for ((i = 0; i < ${#wrong[@]}; i += 2)); do
		# shellcheck disable=SC2086 # words
		run timeout "$patience" netfault ${wrong[i]}
		assert_equal "$status ${lines[0]}" "2 netfault: ${wrong[i + 1]}"
	done
}

@test "IPv6 and Unix sockets, on either side; the file goes at the end" {
	behind cat
	wire unix:server --tcp "six=[::1]:0=unix:server" --tcp "file=unix:door=unix:server"
	eventually grep -q "six.*listening" err
	six=$(sed -n "s/.*'tcp:\(\[::1\]:[0-9]*\)'.*/\1/p" err)
	netfault --tcp "again=unix:again=$six" 2>/dev/null &
	pids+=("$!")
	eventually listening again
	for to in "TCP6:$six" UNIX:door UNIX:again; do
		assert_equal "$(echo hello | timeout "$patience" socat -t "$patience" - "$to")" hello
	done
	kill "$pid"
	reap "$pid"
	assert [ ! -e door ]
}

@test "what it hears at the end is told by the server's name" {
	local workers
	wire unix:nothing --listen unix:net
	kv -s unix:net net nodes >/dev/null     # netfault replies only after it has started all workers
	workers=$(pgrep -P "$pid")
	# shellcheck disable=SC2086 # words
	kill -STOP $workers
	exec 6<>"/dev/tcp/127.0.0.1/$port"
	kv -s unix:net net nodes >/dev/null     # the connection was taken before
	kill "$pid"
	eventually closed
	# shellcheck disable=SC2086 # words
	kill -CONT $workers
	exec 6>&-
	reap "$pid"
	run grep -v "^netfault: server 'server': " err
	assert_output ""
}

closed() {
	! (: <"/dev/tcp/127.0.0.1/$port") 2>/dev/null
}

@test "a process that carries ends with netfault, and netfault with it; no client takes that for the end of its answer" {
	local line signal
	behind cat
	for signal in TERM KILL; do
		wire unix:server
		worker=$(pgrep -P "$pid" | head -n 1)
		exec 6<>"/dev/tcp/127.0.0.1/$port"
		echo half >&6
		read -r line <&6
		kill "-$signal" "$pid"
		run timeout "$patience" cat <&6
		exec 6>&-
		assert_equal "$line $output" "half cat: -: Connection reset by peer"
		eventually gone "$worker"
	done
	wire unix:server
	kill -KILL "$(pgrep -P "$pid" | head -n 1)"
	reap "$pid"
	assert_equal "$status $(tail -n 1 err)" "4 netfault: a proxy worker has exited"
}
