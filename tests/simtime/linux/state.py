"""The tools of the family `invalid`: a process with one object of each kind, and a probe of their state."""
import ctypes
import errno
import fcntl
import mmap
import os
import resource
import select
import signal
import socket
import sys
import termios
import time

from linux import (BAD, CLOSED, EPOLL_EVENT, LONG, NOBODY, SHORT, address, await_sleep, bad_times, block, catch, kernel,
                   libc, pack, room, show, sigset, spawn, timespec, unpack)
from sockets import count, events, option

HIGH = 0x5a5a << 32     # the kernel ignores this part of a 32-bit argument
INT_MAX, INT_MIN = 2**31 - 1, -2**31
FAR = 1000 * LONG       # seconds: the probed timers outlast any call that hangs
READ_ONLY = kernel.mmap(0, 4096, mmap.PROT_READ, mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS, -1, 0)
NO_ACCESS = kernel.mmap(0, 4096, 0, mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS, -1, 0)


class Vary:
    """An argument with its valid value, and the values that make the call fail."""

    def __init__(self, valid, *invalid):
        self.valid, self.invalid = valid, invalid


def descriptor(valid, *wrong):
    return Vary(valid, -1, CLOSED, INT_MAX, HIGH | CLOSED, *wrong)


def readable(valid, *wrong):
    return Vary(valid, BAD, NO_ACCESS, *wrong)


def writable(valid=None):
    return Vary(room(512) if valid is None else valid, BAD, READ_ONLY)


def duration(valid=SHORT):
    return Vary(timespec(valid), NO_ACCESS, *bad_times())


def process(valid=0, *wrong):
    return Vary(valid, NOBODY, HIGH | NOBODY, *wrong)


class State:
    def __init__(self):
        self.pid = os.getpid()
        self.make_children()
        self.make_timers()
        self.make_files()
        self.make_sockets()
        self.make_queues()
        block(signal.SIGUSR1, signal.SIGUSR2, signal.SIGRTMIN)
        os.kill(self.pid, signal.SIGUSR1)
        self.signalfd = kernel.signalfd4(-1, sigset(signal.SIGUSR2), 8, 0)
        self.eventfd, self.pidfd = kernel.eventfd2(0, 0), kernel.pidfd_open(self.sleeper, 0)
        self.epoll, self.idle_epoll = kernel.epoll_create1(0), kernel.epoll_create1(0)
        for fd in self.pipe, self.tcp, self.udp, self.timerfd:
            kernel.epoll_ctl(self.epoll, 1, fd, pack(EPOLL_EVENT, select.EPOLLIN, fd))
        self.before = self.probe()

    def make_children(self):
        """One child has exited.  The other holds a robust lock, waits for a futex, and counts its wakeups."""
        self.shared = (ctypes.c_uint32 * 8).from_buffer(mmap.mmap(-1, 4096))
        self.futex = address(self.shared)

        def sleep():
            head, entry = room(24), room(8)
            head.raw = pack("qqq", address(entry), self.futex + 8 - address(entry), 0).raw
            entry.raw = pack("q", address(head)).raw
            kernel.set_robust_list(head, 24)
            self.shared[2] = os.getpid()
            while True:
                kernel.futex(self.futex, 0, 0, 0)
                self.shared[3] += 1
        self.zombie, self.sleeper = spawn(lambda: None), spawn(sleep)
        os.waitid(os.P_PID, self.zombie, os.WEXITED | os.WNOWAIT)
        while not self.shared[2]:
            time.sleep(SHORT)
        await_sleep(self.sleeper)

    def make_timers(self):
        """The interval timer ends a call that waits although it should fail."""
        catch(signal.SIGALRM)
        signal.setitimer(signal.ITIMER_REAL, LONG, LONG)
        kernel.timer_create(1, pack("qii48x", 0, signal.SIGRTMIN, 0), timer := room())
        self.timer, self.timerfd = unpack("i", timer)[0], kernel.timerfd_create(1, 0)
        kernel.timer_settime(self.timer, 0, timespec(FAR, FAR), 0)
        kernel.timerfd_settime(self.timerfd, 0, timespec(FAR, FAR), 0)

    def make_files(self):
        """The probe ignores `scratch`, because Linux sets a file's times before it reads the data of a write."""
        os.makedirs("dir/sub")
        os.symlink("file", "soft")
        self.file, self.scratch = (os.open(name, os.O_RDWR | os.O_CREAT, 0o600) for name in ("file", "scratch"))
        os.write(self.file, b"text")
        self.reader, self.writer, self.path = (os.open("file", how) for how in (os.O_RDONLY, os.O_WRONLY, os.O_PATH))
        self.directory = os.open("dir", os.O_RDONLY)
        fcntl.flock(self.file, fcntl.LOCK_EX)
        fcntl.lockf(self.file, fcntl.LOCK_EX)
        (self.pipe, self.pipe_in), (self.empty, self.empty_in) = os.pipe(), os.pipe()
        os.write(self.pipe_in, b"text")

    def make_sockets(self):
        """`tcp`, `udp` and `unix` have unread data, and their peers have none.  `listener` has a queued connection."""
        listener, udp, udp_peer = socket.create_server(("127.0.0.1", 0)), *(socket.socket(type=2) for _ in range(2))
        tcp_peer = socket.create_connection(listener.getsockname())
        tcp, client = listener.accept()[0], socket.create_connection(listener.getsockname())
        udp.bind(("127.0.0.1", 0))
        udp_peer.connect(udp.getsockname())
        udp.connect(udp_peer.getsockname())
        (unix, unix_peer), unix_listener = socket.socketpair(), socket.socket(socket.AF_UNIX)
        unix_listener.bind("socket")
        unix_listener.listen()
        tcp.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, 77)
        for peer in tcp_peer, udp_peer, unix_peer:
            peer.send(b"text")
        self.port = listener.getsockname()[1]
        self.sockets = [s.detach() for s in (tcp, udp, unix, listener, tcp_peer, udp_peer, unix_peer, unix_listener,
                                             client, socket.socket())]
        (self.tcp, self.udp, self.unix, self.listener, self.tcp_peer, self.udp_peer, self.unix_peer, self.unix_listener,
         self.client, self.unbound) = self.sockets
        for fd in self.tcp, self.udp, self.unix, self.listener:
            events(fd, select.POLLIN, LONG)

    def make_queues(self):
        """`full_queue` and `messages` hold one message each."""
        name, queues = os.path.basename(os.getcwd()).encode(), []
        for _ in range(2):
            queues.append(kernel.mq_open(name, os.O_RDWR | os.O_CREAT, 0o600, pack("4q32x", 0, 1, 8, 0)))
            kernel.mq_unlink(name)
        self.full_queue, self.empty_queue = queues
        kernel.mq_timedsend(self.full_queue, b"text", 4, 0, 0)
        self.messages, self.semaphore = kernel.msgget(0, 0o600), kernel.semget(0, 1, 0o600)
        self.segment = kernel.shmget(0, 4096, 0o600)
        kernel.msgsnd(self.messages, pack("q8s", 1, b"text"), 8, 0)

    def probe(self):
        """Returns all state that can be read without changing it."""
        def output(call, *arguments, size=128, after=()):
            memory = room(size)
            return call(*arguments, memory, *after), memory.raw

        def timer(call, which):
            result, setting = output(call, which)
            return result, setting[:16], any(setting[16:])

        def times(name):
            status = os.lstat(name)
            return status.st_ino, status.st_mode, status.st_size, status.st_mtime_ns, status.st_ctime_ns
        poll = select.poll()
        for fd in range(3, CLOSED + 1):
            poll.register(fd)
        return {
            "descriptors": poll.poll(0),
            "flags": [kernel.fcntl(fd, fcntl.F_GETFL) for fd in (self.tcp_peer, self.empty, self.empty_in, self.pipe)],
            "timers": (timer(kernel.timerfd_gettime, self.timerfd), timer(kernel.timer_gettime, self.timer),
                       timer(kernel.getitimer, 0)),
            "signals": (signal.sigpending(), signal.pthread_sigmask(signal.SIG_BLOCK, []),
                        output(kernel.rt_sigaction, signal.SIGALRM, 0, after=[8])),
            "children": [os.waitid(os.P_PID, child, os.WEXITED | os.WSTOPPED | os.WNOHANG | os.WNOWAIT)
                         for child in (self.zombie, self.sleeper)],
            "memory": (bytes(self.shared), ctypes.string_at(READ_ONLY, 512)),
            "groups": (os.getpgid(0), os.getpgid(self.sleeper), os.getsid(0)),
            "priority": (os.getpriority(os.PRIO_PROCESS, 0), kernel.sched_getscheduler(0), kernel.ioprio_get(1, 0)),
            "limits": resource.getrlimit(resource.RLIMIT_NOFILE),
            "files": [times(name) for name in (".", "file", "soft", "dir", "dir/sub")],
            "offsets": [kernel.lseek(fd, 0, os.SEEK_CUR) for fd in (self.file, self.reader)],
            "locks": (kernel.flock(self.reader, fcntl.LOCK_SH | fcntl.LOCK_NB),
                      kernel.fcntl(self.reader, fcntl.F_OFD_SETLK, pack("hhqqi4x", fcntl.F_RDLCK, 0, 0, 0, 0))),
            "data": [count(fd, termios.FIONREAD) for fd in (self.pipe, self.tcp, self.udp, self.unix)],
            "addresses": [output(call, fd, after=[pack("i", 16)]) for call, fd in (
                (kernel.getsockname, self.unbound), (kernel.getsockname, self.udp), (kernel.getpeername, self.udp))],
            "options": option(self.tcp, socket.IPPROTO_TCP, socket.TCP_KEEPIDLE),
            "epoll": kernel.epoll_wait(self.epoll, room(), 9, 0),
            "semaphore": kernel.semctl(self.semaphore, 0, 12),
        }

    def changes(self):
        before, self.before = self.before, self.probe()
        return [f"(changes {key})" for key in before if before[key] != self.before[key]]

    def fails(self, call, *arguments):
        """Makes the call with each invalid value in turn, or once if no argument varies.  Prints errors and changes."""
        valid = [a.valid if isinstance(a, Vary) else a for a in arguments]
        variants = [[*valid[:i], value, *valid[i + 1:]]
                    for i, a in enumerate(arguments) if isinstance(a, Vary) for value in a.invalid]
        results = [call(*variant) for variant in variants or [valid]]
        words = [result if isinstance(result, str) else "SUCCEEDS" for result in results]
        os.write(1, " ".join([f"line {sys._getframe(1).f_lineno}:", *words, *self.changes()]).encode() + b"\n")

    def use_up(self):
        """Shows that the timers still fire, and that all data, signals, connections and children are still there."""
        kernel.timerfd_settime(self.timerfd, 0, timespec(0, SHORT), 0)
        kernel.timer_settime(self.timer, 0, timespec(0, SHORT), 0)
        show(kernel.read(self.timerfd, room(), 8),
             [kernel.rt_sigtimedwait(sigset(number), 0, 0, 8) for number in (signal.SIGRTMIN, signal.SIGUSR1)])
        show([kernel.read(fd, room(), 99) for fd in (self.pipe, self.tcp, self.udp, self.unix)],
             [events(fd, select.POLLIN) for fd in (self.tcp_peer, self.udp_peer, self.unix_peer)])
        show(kernel.msgrcv(self.messages, room(), 8, 0, 0o4000), kernel.mq_timedreceive(self.full_queue, room(), 8),
             events(self.listener), os.waitpid(self.zombie, 0)[1])

    def remove(self):
        os.kill(self.sleeper, signal.SIGKILL)
        kernel.msgctl(self.messages, 0)
        kernel.semctl(self.semaphore, 0, 0)
        kernel.shmctl(self.segment, 0)


def with_state(case):
    def run():
        state = State()
        try:
            case(state)
            state.use_up()
        finally:
            state.remove()
    return run


class Library:
    """Calls a function of the C library as `kernel` makes a system call.  simtime patches some of these functions."""

    def __getattr__(self, name):
        def call(*arguments):
            result = getattr(libc, name)(*[ctypes.c_long(a) if isinstance(a, int) else a for a in arguments])
            return errno.errorcode[ctypes.get_errno()] if result == -1 else result
        return call


library = Library()
