"""The stress mode, which widens the windows of races: busy loops occupy all processors, and processes pause at random.

A pause is a ptrace stop of one thread. SIGSTOP would not do: parents would see it, and the SIGCONT after it would also
resume a process that the test itself has stopped. Like SIGSTOP, a pause can cut a blocking call short.
"""
import contextlib
import ctypes
import os
import random
import subprocess
import threading

from runner import processes

# Pauses are spread evenly over these orders of magnitude.
SHORTEST_PAUSE_SECONDS = 0.002
LONGEST_PAUSE_SECONDS = 0.5
LONGEST_GAP_SECONDS = 0.04
# A process can have only one tracer, so the processes below these programs are left alone.
# The units of lib/format/unsynced contain simtime's tracer.
TRACERS = ("simtime", "strace", "gdb", "unsynced")
# So are those below sshd. Its sandbox kills a process whose system call the kernel restarts after a pause.
SHIELDING = (*TRACERS, "sshd")
# LeakSanitizer traces the threads of its own process.
VARIABLES = {"LSAN_OPTIONS": "detect_leaks=0"}

PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT = 17, 0x4206, 0x4207
WAIT_FOR_ANY_THREAD = 0x40000000
libc = ctypes.CDLL(None)


def ptrace(request, thread, data=0):
    return libc.ptrace(request, thread, None, ctypes.c_void_p(data)) == 0


def pause(thread, seconds, done):
    """Does nothing if the thread has exited or has a tracer."""
    if not ptrace(PTRACE_SEIZE, thread):
        return
    ptrace(PTRACE_INTERRUPT, thread)
    with contextlib.suppress(ChildProcessError):
        _, status = os.waitpid(thread, WAIT_FOR_ANY_THREAD)
        if not os.WIFSTOPPED(status):
            return
        done.wait(seconds)
        # A stop without an event has intercepted a signal, which the thread must still receive.
        intercepted = 0 if status >> 16 else os.WSTOPSIG(status)
        if not ptrace(PTRACE_DETACH, thread, intercepted):
            # It was killed meanwhile. Its parent sees the exit only after its tracer has.
            os.waitpid(thread, WAIT_FOR_ANY_THREAD)


def choose_thread(root):
    """Prefers new processes, because tests most often race with a start. Returns None if there is nothing to pause."""
    pids = processes.descendants(root, lambda pid: not processes.read(f"/proc/{pid}/comm").startswith(SHIELDING))
    if not pids:
        return None
    pid = random.choice([max(pids), random.choice(pids)])
    if processes.read(f"/proc/{pid}/stat").rpartition(") ")[2].startswith(("T", "Z")):
        return None
    with contextlib.suppress(OSError, IndexError):
        return random.choice([pid, int(random.choice(os.listdir(f"/proc/{pid}/task")))])
    return None


def pause_at_random(root, done):
    while not done.wait(random.uniform(0, LONGEST_GAP_SECONDS)):
        seconds = SHORTEST_PAUSE_SECONDS * (LONGEST_PAUSE_SECONDS / SHORTEST_PAUSE_SECONDS) ** random.random()
        if thread := choose_thread(root):
            pause(thread, seconds, done)


class Stress:
    """All suites under stress share one busy loop per processor."""

    def __init__(self):
        self.lock = threading.Lock()
        self.suites = 0
        self.loops = []

    def add_suites(self, count):
        with self.lock:
            self.suites += count
            if self.suites and not self.loops:
                # A loop also ends if the runner is killed.
                loop = ["sh", "-c", "while kill -0 $PPID 2>&-; do :; done"]
                self.loops = [subprocess.Popen(loop) for _ in os.sched_getaffinity(0)]
            while self.loops and not self.suites:
                self.loops[-1].kill()
                self.loops.pop().wait()

    @contextlib.contextmanager
    def applied_to(self, root):
        """Stresses the processes below the process `root`."""
        done = threading.Event()
        self.add_suites(1)
        threading.Thread(target=pause_at_random, args=(root, done), daemon=True).start()
        try:
            yield
        finally:
            done.set()
            self.add_suites(-1)
