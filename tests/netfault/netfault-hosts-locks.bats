#!/usr/bin/env bats
# netfault --hosts: locks on files in the shared directory.
# shellcheck disable=SC2154 # run sets stderr
# bats file_tags=tool:netfault,tool:simtime,tier:quick,sanitized-long
# inputs: netfault simtime

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	PATH=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd):$PATH
	cd "$BATS_TEST_TMPDIR" || return
	# ./lock KIND START HOLD: waits for the lock after START seconds, and prints the time at which it got the lock.
	cat >lock <<-'PY'
		#!/usr/bin/python3
		import fcntl, sys, time
		began, file = time.monotonic(), open("file", "a")
		time.sleep(float(sys.argv[2]))
		if sys.argv[1] == "ofd":
		    fcntl.fcntl(file, fcntl.F_OFD_SETLKW, bytes([fcntl.F_WRLCK]).ljust(32, b"\0"))
		else:
		    getattr(fcntl, sys.argv[1])(file, fcntl.LOCK_EX)
		print("locked at", round(time.monotonic() - began), file=sys.stderr, flush=True)
		time.sleep(float(sys.argv[3]))
		file.close()
		time.sleep(99)
	PY
	chmod +x lock
}

hosts() {
	timeout 300 netfault --hosts --seed 1 --until 9s "$@" </dev/null
}

@test "a host gets a lock when another host releases it, and the run repeats" {
	for kind in flock lockf ofd; do
		run -0 --separate-stderr hosts --twice -n "n1=./lock $kind 0 3" -n "n2=./lock $kind 1 0"
		assert_regex "$stderr" 'n2: locked at 3'
		refute_regex "$stderr" 'not repeatable'
	done
}

@test "a host gets the lock of a host that crashes, also if the process that took it has exited" {
	echo '{"at":"4s","type":"crash","node":"n1"}' >plan
	run -0 --separate-stderr hosts --twice --plan plan -n 'n1=exec 9>file; flock 9; sleep 99' -n 'n2=./lock flock 1 0'
	assert_regex "$stderr" 'n2: locked at 4'
	refute_regex "$stderr" 'not repeatable'
}

@test "a wait for a lock of a process outside the run is reported" {
	run -0 --separate-stderr flock -o file timeout 300 netfault --hosts --until 2s -n 'n1=./lock flock 0 0' </dev/null
	assert_regex "$stderr" 'not repeatable: it waits for a lock that process [0-9]+ has, which is outside'
}

@test "a client that waits for its own host's lock ends a run without --until" {
	mkfifo fifo
	run -1 timeout 300 netfault --hosts -n 'n1=read -r _ <>fifo' --client 'c1=flock file flock file true' </dev/null
	assert_output --partial 'is blocked, and no message or timer is pending'
}
