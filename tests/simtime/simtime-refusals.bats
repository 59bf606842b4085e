#!/usr/bin/env bats
# A program that dies or hangs after a call that simtime has refused gets a hint that names the call.
# shellcheck disable=SC2154     # run sets stderr
# bats file_tags=tool:simtime,tool:netfault,tier:quick,sanitized-long
# inputs: netfault simtime spacetime

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

HINT="simtime has refused io_uring_setup in 'perl' (ENOSYS)"

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C TMPDIR=$BATS_TEST_TMPDIR
	cd "$BATS_TEST_TMPDIR" || return
	# io_uring_setup has the same number on all architectures.
	echo 'syscall(425, 1, 0) for 1 .. 2; eval shift' >uring.pl
	# Linux never sets the monotonic clock.
	printf '#!/usr/bin/python3 -S\nimport time; time.clock_settime(time.CLOCK_MONOTONIC, 1)\n' >set-clock.py
	chmod +x set-clock.py
}

# interrupt COMMAND...: sends SIGTERM to the command once its program has created the file `hung`.
interrupt() {
	"$@" </dev/null 2>&1 3>&- &
	until [ -e hung ] || ! kill -0 $!; do sleep 0.05; done
	kill $!
	wait $!
}

@test "simtime names a refused call once after an error status or a fatal signal, also that of a child" {
	run -3 simtime -- perl uring.pl 'exit 3' </dev/null
	assert_output "simtime: hint: $HINT"
	run -137 simtime -- perl uring.pl 'kill 9, $$' </dev/null
	assert_output "simtime: hint: $HINT"
	run -1 simtime -- sh -c 'perl uring.pl; false' </dev/null
	assert_output "simtime: hint: $HINT"
}

@test "simtime names no call after a success or a closed pipe, nor glibc's attempt at rseq" {
	run -0 simtime -- perl uring.pl </dev/null
	assert_output ''
	run -141 env --default-signal=PIPE simtime -- perl uring.pl 'kill PIPE, $$' </dev/null
	assert_output ''
	run -1 simtime -- sh -c '/bin/true; exec /bin/false' </dev/null
	assert_output ''
}

@test "simtime names a refusal to set the clock" {
	run -1 simtime -- ./set-clock.py </dev/null
	assert_line "simtime: hint: simtime has refused clock_settime in 'set-clock.py' (EPERM)"
}

@test "simtime names a refused socket option and MSG_FASTOPEN" {
	run -1 simtime -- /usr/bin/python3 -Sc 'import socket; socket.socket().setsockopt(socket.SOL_SOCKET, 60, 1)' </dev/null
	assert_line "simtime: hint: simtime has refused setsockopt(level 1, option 60) in 'python3' (ENOPROTOOPT)"
	run -1 simtime -- /usr/bin/python3 -Sc 'from socket import *
server = create_server(("127.0.0.1", 0))
socket().sendto(b"x", MSG_FASTOPEN, server.getsockname())' </dev/null
	assert_line --partial 'refused a send with MSG_FASTOPEN'
}

@test "simtime names the call after a deadlock, and when a hung program is stopped" {
	run -4 simtime -- /usr/bin/python3 -Sc 'import _thread, ctypes
ctypes.CDLL(None).syscall(425, 1, 0)
lock = _thread.allocate_lock(); lock.acquire(); lock.acquire()' </dev/null
	assert_line --partial "refused io_uring_setup in 'python3'"
	# Perl would otherwise defer a signal that arrives just before the sleep, until the sleep has ended.
	# shellcheck disable=SC2016     # Perl's variable
	PERL_SIGNALS=unsafe run -0 interrupt simtime -- perl uring.pl '$SIG{TERM} = sub { exit }; open F, ">hung"; sleep'
	assert_output "simtime: hint: $HINT"
}

@test "netfault names the refused call of the node that died, and not those of others" {
	run -1 netfault --hosts --seed 1 -n "n1=perl uring.pl 'sleep 2; die'" -n 'n2=sleep 1; ./set-clock.py; sleep 9' </dev/null
	assert_line "netfault: hint: $HINT on n1"
	refute_line --partial 'n1: simtime'
}

@test "netfault names io_setup, which --lose-unsynced refuses in real time" {
	local io_setup=206
	[ "$(uname -m)" = x86_64 ] || io_setup=0
	run -1 netfault --lockstep --lose-unsynced --seed 1 -n "n1=perl -e 'syscall($io_setup, 1, 0); exit 1'" </dev/null
	assert_line "netfault: hint: simtime has refused io_setup in 'perl' (ENOSYS) on n1"
}

@test "the report of a search names the refused call of a server that hangs" {
	run -1 netfault --hosts --seeds 1 --shrink 0s --until 2s -n "n1=perl $PWD/uring.pl sleep" --client 'c1=sleep 9' </dev/null
	assert_line "  hint          $HINT on n1"
	grep -q 'refused io_uring_setup' seed-1/index.html
}

@test "netfault names the call when it is interrupted, but not after a pass" {
	run -143 interrupt netfault --virtual --seed 1 -n 'n1=cat >/dev/null' \
		--client "c1=perl uring.pl 'open F, q(>hung); sleep 1 while 1'"
	assert_line "netfault: hint: $HINT on c1"
	run -0 netfault --hosts --seed 1 -n 'n1=perl uring.pl sleep' --client 'c1=sleep 1' </dev/null
	refute_output --partial refused
}

@test "netfault names a socket and a request on an interface that a host does not have" {
	run -1 netfault --hosts --seed 1 -n 'n1=perl -e "socket S, 17, 3, 0 or die"' </dev/null
	assert_line "netfault: hint: simtime has refused socket(17, 3, 0) in 'perl' (EAFNOSUPPORT) on n1"
	# SIOCGIFMEM would change nothing on Linux either.
	# shellcheck disable=SC2016     # Perl's variable
	run -1 netfault --hosts --seed 1 -n 'n1=perl -e "socket S, 2, 2, 0; ioctl S, 0x891f, \$r = pack q(a40), lo or die"' </dev/null
	assert_line --partial "refused ioctl on a network interface in 'perl' (EPERM)"
}

@test "a workload's report names the call after a hang, but not after a wrong result" {
	run -1 netfault --virtual --seed 1 --keep /dev/null --workload echo:time=1s -n 1 -- perl uring.pl sleep </dev/null
	assert_line "  hint          $HINT on n0"
	# shellcheck disable=SC2016     # Perl's variables
	run -1 netfault --virtual --seed 1 --keep /dev/null --workload echo:time=1s -n 1 -- perl uring.pl '$| = 1; while (<STDIN>) {
		my ($to, $type, $id) = (/"src":"(\w+)"/, /"type":"(\w+)"/, /"msg_id":(\d+)/);
		print qq({"src":"n0","dest":"$to","body":{"type":"${type}_ok","in_reply_to":$id,"echo":"wrong"}}\n) }' </dev/null
	assert_output --partial wrong
	refute_output --partial refused
}
