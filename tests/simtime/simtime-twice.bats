#!/usr/bin/env bats
# simtime --twice, and what the tracer spares programs: calls that need not stop.
# shellcheck disable=SC2016,SC2154    # other shells expand; bats sets stderr
# bats file_tags=tool:simtime,tier:rest,unsanitized
# inputs: simtime
bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	PATH=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd):$PATH
	cd "$BATS_TEST_TMPDIR" || return
}

@test "a function of the seed passes, with its input; what it printed is printed once" {
	run --separate-stderr simtime --twice -- bash -c 'cat; echo $RANDOM $$ "$(date +%N)"; echo told >&2; exit 3' <<<"input"
	assert_success
	assert_line --index 0 input
	assert_equal "${#lines[@]}" 2
	assert_equal "$stderr" told
}

@test "what differs is shown, whether printed or the way it ends" {
	run simtime --twice -- sh -c 'echo first; echo more >>file; wc -l <file'
	assert_failure 1
	assert_line "simtime: the two runs differ from line 2 of stdout on"
	assert_line "simtime:   first: 1"
	assert_line "simtime:   second: 2"
	run simtime --twice -- sh -c 'mkdir made 2>/dev/null'
	assert_failure 1
	assert_output "simtime: the two runs print the same, and end in different ways"
	run -127 simtime --twice -- ./missing
}

# bats test_tags=long
@test "one that computes while others wait for the time goes on, and is no function of the seed" {
	run simtime --twice -- python3 - <<'EOF'
import threading

rings = []
threading.Timer(3, rings.append, [True]).start()
while not rings:  # reads no clock, which would let the time pass
    pass
EOF
	assert_failure 1
	assert_line --partial "this run is not repeatable"
}

# Reads and closes of files do not stop, others do: their numbers are the same.
@test "a descriptor's number is a file, a pipe, a folder and nothing, one after the other" {
	run --separate-stderr simtime -- python3 - <<'EOF'
import os
import threading
import time


def fails(call, *arguments):
    try:
        call(*arguments)
    except OSError as e:
        return e.errno
    raise SystemExit("%s does not fail" % call)


fd = os.open("/etc/passwd", os.O_RDONLY)
for _ in range(3):
    text = os.read(fd, 1 << 20)
    assert text and not os.read(fd, 9)
    os.close(fd)
    out, into = os.pipe()
    assert out == fd
    threading.Timer(3, os.write, (into, b"late")).start()
    before = time.monotonic()
    assert os.read(fd, 9) == b"late" and 2.9 < time.monotonic() - before < 3.1
    os.close(fd)
    os.close(into)
    assert os.open("/", os.O_RDONLY) == fd and fails(os.read, fd, 1) == 21
    os.close(fd)
    assert fails(os.close, fd) == 9 and fails(os.read, fd, 1) == 9 and fails(os.write, fd, b"x") == 9
    assert os.open("/etc/passwd", os.O_RDONLY) == fd
if not os.fork():
    os.dup2(os.open("/dev/null", os.O_RDONLY), fd)
    assert not os.read(fd, 9)
    os.close(fd)
    os._exit(0)
assert os.wait()[1] == 0 and os.read(fd, 1 << 20) == text
print("whole")
EOF
	assert_success
	assert_output whole
}
