"""The processes of a suite, as /proc shows them. Any of them may exit while it is being examined."""
import contextlib
import glob
import os
import re
import signal
import subprocess


def read(path):
    try:
        with open(path, errors="replace") as file:
            return file.read()
    except OSError:
        return ""


def children(pid):
    return [int(child) for path in glob.glob(f"/proc/{pid}/task/*/children") for child in read(path).split()]


def descendants(pid, enters=lambda pid: True):
    """Returns the processes below pid. Omits those below a process for which `enters` is false."""
    found = children(pid)
    for process in found:
        # A process can exec and fork meanwhile, so `enters` must see it after its children were listed.
        below = children(process)
        if enters(process):
            found += below
    return found


def with_variable(assignment):
    """Returns the processes that have NAME=VALUE in their environment. This finds orphans too."""
    pids = [int(name) for name in os.listdir("/proc") if name.isdigit()]
    return [pid for pid in pids if assignment in read(f"/proc/{pid}/environ").split("\0")]


def send(pids, number):
    for pid in pids:
        with contextlib.suppress(OSError):
            os.kill(pid, number)


def kill(pids):
    send(pids, signal.SIGKILL)


def describe(pids):
    """Returns a tree of the processes, with their states, their pending signals and where they wait."""
    columns = "pid,ppid,stat,etime,time,pending,wchan:20,args"
    command = ["ps", "-ww", "--forest", "-o", columns, "-p", ",".join(map(str, pids))]
    return subprocess.run(command, capture_output=True, text=True, errors="replace").stdout


def running_bats_test(pids):
    """Returns the name of the test that bats is running, or None. The first process that runs one is the outermost."""
    for pid in pids:
        match = re.search(r"/bats-exec-test\0(?:.*\0)?test_([^\0]*)\0", read(f"/proc/{pid}/cmdline"))
        if match:
            # bats writes a space as an underscore, and other special bytes as a hyphen and two hexadecimal digits.
            encoded = match[1].replace("_", " ").encode()
            return re.sub(rb"-([0-9a-f]{2})", lambda code: bytes([int(code[1], 16)]), encoded).decode(errors="replace")
    return None
