"""The tools of the cases: raw system calls, memory for their arguments, and processes that act at the right moment."""
import ctypes
import errno
import os
import signal
import struct
import sys
import time

import old_calls

BAD = 8                 # an address that is not mapped
CLOSED = 60             # a descriptor that is not open
NOBODY = 0x7ffffff0     # an id that no process has
LONG = 1000             # seconds: a timeout that never expires
SHORT = 0.01            # seconds: a timeout that is meant to expire

IS_X86_64 = os.uname().machine == "x86_64"
EPOLL_EVENT = "=Iq" if IS_X86_64 else "Iq"      # the layout of struct epoll_event
ST_MODE_OFFSET = 24 if IS_X86_64 else 16        # in struct stat

NUMBERS = {name: int(number) for name, number in (pair.split("=") for pair in os.environ["LINUX_CALLS"].split())}
NUMBERS.update(fchmodat2=452, futex_waitv=449, futex_wake=454, futex_wait=455, futex_requeue=456)
libc = ctypes.CDLL(None, use_errno=True)
libc.syscall.restype = libc.time.restype = ctypes.c_long


def call_libc(name, *arguments):
    result = getattr(libc, name)(*[ctypes.c_long(a) if isinstance(a, int) else a for a in arguments])
    return errno.errorcode[ctypes.get_errno()] if result == -1 else result


class Kernel:
    def __getattr__(self, name):
        if name not in NUMBERS:
            return old_calls.replacements(self, call_libc)[name]
        return lambda *arguments: call_libc("syscall", NUMBERS[name], *(*arguments, *[0] * 6)[:6])


kernel = Kernel()


def show(*values):
    os.write(1, (" ".join(map(str, (f"line {sys._getframe(1).f_lineno}:", *values))) + "\n").encode())


def room(size=256):
    return ctypes.create_string_buffer(size)


def pack(layout, *values):
    return ctypes.create_string_buffer(struct.pack(layout, *values), struct.calcsize(layout))


def unpack(layout, memory, offset=0):
    return struct.unpack_from(layout, memory, offset)


def address(memory):
    return ctypes.addressof(memory)


def timespec(*seconds, unit=10**9):
    """One timespec for each argument, so two make an itimerspec."""
    return pack("qq" * len(seconds), *[part for s in seconds for part in divmod(round(s * unit), unit)])


def timeval(*seconds):
    return timespec(*seconds, unit=10**6)


def seconds(memory, offset=0, unit=10**9):
    whole, part = unpack("qq", memory, offset)
    return whole + part / unit


def bad_times():
    return [BAD, pack("qq", -1, 0), pack("qq", 0, -1), pack("qq", 0, 10**9)]


def sigset(*signals):
    return pack("Q", sum(1 << s - 1 for s in signals))


def block(*signals):
    signal.pthread_sigmask(signal.SIG_BLOCK, signals)


def catch(number):
    """Returns a list that grows by one for each signal."""
    caught = []
    signal.signal(number, lambda *_: caught.append(number))
    return caught


def timed(call, least=SHORT):
    """Returns the call's result, and whether the call lasted long enough."""
    start = time.monotonic()
    return call(), time.monotonic() - start >= least * 0.9


def spawn(action):
    if not (pid := os.fork()):
        try:
            action()
        except BaseException as error:
            os.write(2, f"{error!r}\n".encode())
            os.killpg(0, signal.SIGKILL)
        os._exit(0)
    return pid


def await_sleep(pid):
    """simtime's /proc shows all other processes as asleep, but a sleep first lets them run until they block."""
    while True:
        time.sleep(0.001)
        with open(f"/proc/{pid}/stat") as stat:
            if stat.read().rpartition(") ")[2][0] == "S":
                return


def when_blocked(action):
    parent = os.getpid()
    return spawn(lambda: (await_sleep(parent), time.sleep(SHORT), action()))


def interrupt(call, release=lambda: None):
    """Returns the results without and with SA_RESTART.  `release` lets a restarted call succeed."""
    results, parent, (handled, wakeup) = [], os.getpid(), os.pipe()
    os.set_blocking(wakeup, False)
    signal.set_wakeup_fd(wakeup)
    catch(signal.SIGUSR1)
    for restart in False, True:
        signal.siginterrupt(signal.SIGUSR1, not restart)
        child = when_blocked(lambda: (os.kill(parent, signal.SIGUSR1), os.read(handled, 1), restart and release()))
        results.append(call())
        os.waitpid(child, 0)
    signal.set_wakeup_fd(-1)
    return results
