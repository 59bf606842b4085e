"""Invalid arguments for every intercepted call: the error is that of Linux, and the call changes nothing.

Each row has only one invalid argument at a time, because kernels differ in which of two errors they report.
"""
import fcntl
import mmap
import os
import select
import signal
import socket
import termios
from socket import AF_INET, IPPROTO_TCP, MSG_DONTWAIT, SOCK_STREAM, SOL_SOCKET

import aio
from linux import (BAD, CLOSED, IS_X86_64, LONG, NOBODY, SHORT, address, kernel, pack, room, show, sigset, timespec,
                   timeval, unpack, when_blocked)
from sockets import events, header, kept, name
from state import (FAR, HIGH, INT_MAX, INT_MIN, READ_ONLY, Vary, descriptor, duration, library, process,
                   readable, with_state, writable)

HERE, UNKNOWN_FLAG = -100, 1 << 28
DATA = room(64)
NO_CPU_CLOCK = ~(NOBODY >> 3) << 3 | 2     # the CPU time of a process that does not exist
CLOCK = Vary(1, 99, INT_MAX, -1, NO_CPU_CLOCK)
SIGNAL = Vary(signal.SIGKILL, -1, 65)
SET_SIZE = Vary(8, 4, 16)
IOV_COUNT = Vary(1, 1025, -1)


def vector(length=4):
    return readable(pack("qq", address(DATA), length), pack("qq", address(DATA), -1))


def message(**fields):
    """A msghdr for 4 bytes, in which some fields are replaced."""
    words = dict(zip(("name", "namelen", "iov", "iovlen", "control", "controllen"), unpack("6q", header(DATA[:4]))))
    return pack("6q16x", *{**words, **fields}.values())


def bad_messages():
    kept.append(negative := pack("qq", address(DATA), -1))
    return [message(iov=BAD), message(iovlen=1025), message(iov=address(negative)),
            message(name=address(DATA), namelen=0xffffffff)]


def path(valid, *wrong):
    return readable(valid, b"none/name", b"file/name", b"x" * 300, *wrong)


def directory(s):
    return descriptor(HERE, s.file)


@with_state
def case_descriptors(s):
    s.fails(kernel.close, Vary(CLOSED, -1, INT_MIN, INT_MAX, CLOSED, HIGH | CLOSED))
    s.fails(library.close, Vary(CLOSED, -1, INT_MIN, INT_MAX, CLOSED, HIGH | CLOSED))
    for victim in s.timerfd, s.epoll, s.tcp, s.file:
        s.fails(kernel.dup2, descriptor(s.pipe), Vary(victim, -1, INT_MIN, INT_MAX))
        s.fails(kernel.dup3, descriptor(s.pipe, victim), Vary(victim, -1, INT_MAX), Vary(0, 1))
        s.fails(kernel.close_range, Vary(victim, victim + 1, -1), Vary(victim, 0, HIGH), Vary(0, UNKNOWN_FLAG))
    s.fails(kernel.fcntl, descriptor(s.timerfd), Vary(fcntl.F_DUPFD, 9999), Vary(0, -1, INT_MAX))
    s.fails(kernel.fcntl, descriptor(s.tcp_peer), fcntl.F_SETFL, Vary(os.O_NONBLOCK, os.O_NONBLOCK | os.O_DIRECT))
    child = when_blocked(lambda: os.write(s.tcp, b"x"))
    show(kernel.read(s.tcp_peer, DATA, 1), os.waitpid(child, 0)[1])
    s.fails(kernel.pipe, writable())
    s.fails(kernel.pipe2, writable(), Vary(0, UNKNOWN_FLAG))
    s.fails(kernel.ioctl, descriptor(s.tcp, s.eventfd), Vary(termios.FIONREAD, 0x7fff), writable())
    s.fails(kernel.ioctl, descriptor(s.tcp_peer), termios.FIONBIO, readable(pack("i", 1)))
    s.fails(kernel.ioctl, descriptor(s.udp, s.pipe), 0x8913, readable(pack("40s", b"lo"), pack("40s", b"none")))
    s.fails(kernel.ioctl, s.pipe, Vary(0, termios.TIOCGPGRP, termios.TIOCSPGRP), pack("i", s.pid))
    s.fails(kernel.execve, path(b"/bin/true", b"file", b"dir"), readable(pack("qq", address(DATA), 0)), 0)


@with_state
def case_calls_that_close_nothing(s):
    show(kernel.dup2(s.timerfd, s.timerfd) == s.timerfd, kernel.dup2(HIGH | s.timerfd, s.timerfd) == s.timerfd,
         s.changes())
    show(kernel.close_range(3, CLOSED, 4), kernel.close_range(CLOSED, -1, 0), s.changes())
    show(kernel.close_range(0, HIGH, 4), kernel.close_range(HIGH | CLOSED, HIGH | CLOSED, 0), s.changes())


@with_state
def case_upper_halves(s):
    """Valid calls whose 32-bit arguments have garbage in the upper half of the register."""
    peer, lock = room(), pack("hhqqi4x", fcntl.F_WRLCK, 0, 0, 0, 0)
    show(kernel.getsockopt(HIGH | s.unix, HIGH | SOL_SOCKET, HIGH | socket.SO_PEERCRED, peer, pack("i", 12)),
         unpack("i", peer) == (s.pid,))
    show(kernel.shmctl(HIGH | s.segment, HIGH | 2, peer), unpack("i", peer, 80) == (s.pid,))
    show(kernel.waitid(HIGH | os.P_PID, HIGH | s.zombie, peer, HIGH | os.WEXITED | os.WNOWAIT, 0),
         unpack("i", peer, 16) == (s.zombie,))
    show(kernel.setpgid(HIGH, HIGH), kernel.sched_getaffinity(HIGH, HIGH, peer))
    for flags in os.O_NONBLOCK, 0:
        show(kernel.fcntl(HIGH | s.udp_peer, HIGH | fcntl.F_SETFL, flags), flags and kernel.read(s.udp_peer, DATA, 1))
    count = HIGH | 1 if IS_X86_64 else 1        # Linux 6.12 on arm64 uses all 64 bits of this argument
    show(kernel.writev(HIGH | s.tcp, vector().valid, count), kernel.read(HIGH | s.tcp_peer, DATA, 4))
    show(kernel.semtimedop(HIGH | s.semaphore, pack("Hhh", 0, -1, 0), HIGH | 1, timespec(SHORT)))
    show(kernel.fcntl(s.scratch, HIGH | fcntl.F_OFD_SETLK, lock))
    child = when_blocked(lambda: kernel.fcntl(s.scratch, fcntl.F_OFD_SETLK, pack("h30x", fcntl.F_UNLCK)))
    show(kernel.fcntl(os.open("scratch", os.O_RDWR), HIGH | fcntl.F_OFD_SETLKW, lock), os.waitpid(child, 0)[1])


@with_state
def case_reads(s):
    unreadable = s.writer, s.path, s.directory, s.empty_in, s.idle_epoll, s.pidfd
    unreadable += s.listener, s.unix_listener, s.unbound
    for call in kernel.read, library.read:
        s.fails(call, descriptor(s.pipe, *unreadable), DATA, 8)
        for fd in s.reader, s.pipe, s.tcp, s.unix:
            s.fails(call, fd, writable(), Vary(4, -1))
    s.fails(kernel.read, Vary(0, s.timerfd, s.eventfd, s.signalfd), DATA, 4)
    s.fails(kernel.readv, descriptor(s.pipe, *unreadable), vector(8).valid, 1)
    for fd in s.reader, s.pipe, s.empty, s.tcp, s.tcp_peer, s.udp:
        s.fails(kernel.readv, fd, vector(), IOV_COUNT)
    for device in "/dev/urandom", "/proc/uptime":
        fds = os.open(device, os.O_RDONLY), os.open(device, os.O_PATH)
        s.changes()
        s.fails(kernel.read, Vary(*fds), writable(), 4)
    s.fails(kernel.getdents64, descriptor(s.directory, s.file, s.pipe), writable(), Vary(512, 1))
    show(kernel.getdents64(s.directory, room(), 256))
    s.fails(kernel.getrandom, writable(), 8, Vary(0, 6, UNKNOWN_FLAG))


@with_state
def case_writes(s):
    unwritable = s.reader, s.path, s.directory, s.empty, s.pipe, s.idle_epoll, s.timerfd, s.signalfd
    for call in kernel.write, library.write:
        s.fails(call, descriptor(s.file, *unwritable), pack("q", 1), 8)
        for fd in s.scratch, s.empty_in, s.tcp, s.udp, s.unix:
            s.fails(call, fd, readable(DATA), Vary(4, -1))
    synchronous = os.open("file", os.O_WRONLY | os.O_DSYNC)
    s.changes()
    for fd in s.file, synchronous:
        s.fails(kernel.write, fd, DATA, -1)
        show(kernel.write(fd, DATA, 0), s.changes())
    s.fails(kernel.write, s.eventfd, Vary(pack("q", 1), BAD, pack("q", -1)), Vary(8, 4))
    for fd in s.file, s.empty_in, s.tcp, s.udp:
        s.fails(kernel.writev, descriptor(fd, s.reader, s.empty), vector(), IOV_COUNT)
    target = descriptor(s.file, s.reader, s.path, s.pipe_in, s.tcp)
    s.fails(kernel.pwrite64, target, DATA, Vary(4, -1), Vary(0, -1))
    s.fails(kernel.pwritev, target, vector(), IOV_COUNT, Vary(0, -1))
    s.fails(kernel.pwritev2, target, vector(), IOV_COUNT, Vary(0, -2), 0, Vary(0, UNKNOWN_FLAG))
    s.fails(kernel.pwritev2, s.tcp, vector(), IOV_COUNT, -1, 0, Vary(0, UNKNOWN_FLAG))
    s.fails(kernel.ftruncate, target, Vary(0, -1))
    s.fails(kernel.fallocate, target, Vary(0, UNKNOWN_FLAG), Vary(0, -1), Vary(9, 0, -1))


@with_state
def case_copies(s):
    s.fails(kernel.copy_file_range, descriptor(s.reader, s.writer, s.pipe), readable(0),
            descriptor(s.file, s.reader, s.pipe_in), readable(0), 4, Vary(0, 1))
    for out in s.empty_in, s.tcp, s.unix:
        s.fails(kernel.sendfile, descriptor(out, s.reader, s.empty), descriptor(s.reader, s.writer, s.path),
                readable(0, pack("q", -9)), 4)
        for source in s.pipe, s.empty:
            if (source, out) != (s.empty, s.empty_in):
                s.fails(kernel.splice, descriptor(source, s.pipe_in), Vary(0, pack("q", 0)), descriptor(out, s.reader),
                        Vary(0, pack("q", 0)), 4, Vary(0, UNKNOWN_FLAG))
    s.fails(kernel.splice, Vary(0, s.reader, s.unix_peer, s.tcp_peer), 0, s.scratch, 0, 4, 0)
    s.fails(kernel.tee, descriptor(s.empty, s.reader, s.empty_in), descriptor(s.pipe_in, s.file, s.empty_in, s.pipe), 4,
            Vary(0, UNKNOWN_FLAG))


@with_state
def case_flushes_and_mappings(s):
    for call in kernel.fsync, kernel.fdatasync:
        s.fails(call, descriptor(s.file, s.path, s.pipe, s.tcp))
    s.fails(kernel.fadvise64, descriptor(s.file, s.path, s.pipe), 0, Vary(0, -1), Vary(4, 99))
    s.fails(kernel.syncfs, descriptor(s.file, s.path))
    s.fails(kernel.sync_file_range, descriptor(s.file, s.path, s.pipe), Vary(0, -1), Vary(0, -1), Vary(7, 15))
    for protection in mmap.PROT_EXEC, mmap.PROT_WRITE:
        s.fails(kernel.mmap, 0, Vary(4096, 0), protection, Vary(mmap.MAP_SHARED, 0),
                descriptor(s.file, s.writer, s.path, s.pipe), Vary(0, 1))
    mapping = kernel.mmap(0, 4096, mmap.PROT_READ, mmap.MAP_SHARED, s.reader, 0)
    s.fails(kernel.msync, Vary(mapping, mapping + 1, 4096), 4096, Vary(4, 5, 4 | UNKNOWN_FLAG))
    s.fails(kernel.mprotect, Vary(READ_ONLY, READ_ONLY + 1, 4096, mapping), 4096, Vary(3, 3 | UNKNOWN_FLAG))
    s.fails(kernel.munmap, Vary(mapping, mapping + 1), Vary(4096, 0))


@with_state
def case_names(s):
    new, old, here = path(b"new", b"file", b"dir", b""), path(b"file", b"none", b""), directory(s)
    create = os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_TRUNC
    s.fails(kernel.open, new, create, 0o600)
    s.fails(kernel.open, path(b"file", b"dir"), Vary(os.O_WRONLY | os.O_TRUNC, os.O_TRUNC | os.O_DIRECTORY))
    s.fails(kernel.open, b"soft", os.O_WRONLY | os.O_TRUNC | os.O_NOFOLLOW)
    s.fails(kernel.openat, here, new, create, 0o600)
    s.fails(kernel.openat2, here, new, readable(pack("3q", create, 0, 0), pack("3q", create, 0, -1)), Vary(24, 8))
    s.fails(kernel.creat, path(b"new", b"dir", b"new/"), 0o600)
    s.fails(kernel.mkdir, new, 0o700)
    s.fails(kernel.mkdirat, here, new, 0o700)
    s.fails(kernel.mknod, new, Vary(0o10600, 0o170600), 0)
    s.fails(kernel.mknodat, here, new, Vary(0o10600, 0o170600), 0)
    s.fails(kernel.symlink, readable(b"file", b""), new)
    s.fails(kernel.symlinkat, readable(b"file", b""), here, new)
    s.fails(kernel.link, path(b"file", b"none", b"dir"), new)
    s.fails(kernel.linkat, here, old, here, new, Vary(0, UNKNOWN_FLAG))
    s.fails(kernel.unlink, path(b"file", b"none", b"dir"))
    s.fails(kernel.unlinkat, here, old, Vary(0, 0x200, UNKNOWN_FLAG))
    s.fails(kernel.rmdir, path(b"dir/sub", b"dir", b"file", b"none"))
    s.fails(kernel.rename, old, path(b"new", b"dir"))
    s.fails(kernel.rename, b"dir", Vary(b"new", b"dir/sub/new", b"file"))
    s.fails(kernel.renameat, here, old, here, path(b"new", b"dir"))
    s.fails(kernel.renameat2, here, old, here, b"soft", Vary(0, 1, 3, UNKNOWN_FLAG))
    s.fails(kernel.truncate, path(b"file", b"dir"), Vary(0, -1))
    s.fails(kernel.utime, old, readable(0))
    s.fails(kernel.utimes, old, readable(0, pack("4q", 0, -1, 0, 0)))
    s.fails(kernel.utimensat, here, old, readable(0, pack("4q", 0, 0, 0, 10**9)), Vary(0, UNKNOWN_FLAG))
    s.fails(kernel.utimensat, descriptor(s.file, s.path), 0, readable(0), Vary(0, UNKNOWN_FLAG))


@with_state
def case_attributes(s):
    old, here, fd = path(b"file", b"none", b""), directory(s), descriptor(s.file, s.path)
    key = readable(b"user.key", b"", b"x" * 300)
    s.fails(kernel.chmod, old, 0o600)
    s.fails(kernel.fchmod, fd, 0o600)
    s.fails(kernel.fchmodat, here, old, 0o600)
    s.fails(kernel.fchmodat2, here, old, 0o600, Vary(0, UNKNOWN_FLAG))
    for call, file in (kernel.chown, old), (kernel.lchown, old), (kernel.fchown, fd):
        s.fails(call, file, -1, -1)
    s.fails(kernel.fchownat, here, old, -1, -1, Vary(0, UNKNOWN_FLAG))
    for call, file in (kernel.setxattr, old), (kernel.lsetxattr, old), (kernel.fsetxattr, fd):
        s.fails(call, file, key, readable(b"a"), 1, Vary(0, UNKNOWN_FLAG))
    for call, file in (kernel.removexattr, old), (kernel.lremovexattr, old), (kernel.fremovexattr, fd):
        s.fails(call, file, key)


@with_state
def case_lookups(s):
    old, here = path(b"file", b"none", b""), directory(s)
    for call in kernel.stat, kernel.lstat, kernel.statfs:
        s.fails(call, old, writable())
    for call in kernel.fstat, kernel.fstatfs:
        s.fails(call, descriptor(s.file), writable())
    s.fails(kernel.newfstatat, here, old, writable(), Vary(0, UNKNOWN_FLAG))
    s.fails(kernel.newfstatat, descriptor(s.file), readable(b""), writable(), Vary(0x1000, 0))
    s.fails(kernel.statx, here, old, Vary(0, UNKNOWN_FLAG), Vary(0xfff, 1 << 31), writable())
    s.fails(kernel.statx, descriptor(s.file), readable(b""), Vary(0x1000, 0x7000), Vary(0xfff, 1 << 31), writable())
    s.fails(kernel.access, old, Vary(0, 8))
    s.fails(kernel.faccessat, here, old, Vary(0, 8))
    s.fails(kernel.faccessat2, here, old, Vary(0, 8), Vary(0, UNKNOWN_FLAG))
    s.fails(kernel.chdir, path(b".", b"file", b"/proc/%d/stat" % s.pid))
    for call in kernel.getxattr, kernel.lgetxattr:
        s.fails(call, old, readable(b"user.x", b""), DATA, 8)
    s.fails(kernel.readlink, path(b"/proc/self", b"file", b"/proc/%d" % s.pid), writable(), Vary(99, 0, -1))
    s.fails(kernel.readlinkat, here, path(b"soft", b"file"), writable(), Vary(99, 0, -1))


@with_state
def case_clocks(s):
    s.fails(kernel.clock_gettime, CLOCK, writable())
    s.fails(kernel.clock_getres, CLOCK, writable())
    for call in library.clock_gettime, library.clock_getres:
        s.fails(call, CLOCK, DATA)
    s.fails(kernel.clock_adjtime, Vary(0, 99, 1), writable())
    s.fails(kernel.adjtimex, writable())
    s.fails(kernel.gettimeofday, writable(), writable())
    for call in kernel.time, kernel.times, kernel.sysinfo, kernel.uname:
        s.fails(call, writable())
    s.fails(kernel.getrusage, Vary(0, 2, -3), writable())
    s.fails(kernel.nanosleep, duration(), 0)
    s.fails(kernel.clock_nanosleep, Vary(1, 99, 3, 4, NO_CPU_CLOCK), 0, duration(), 0)


@with_state
def case_timers(s):
    def event(number=signal.SIGRTMIN, notify=0, thread=0):
        return pack("qiii44x", 0, number, notify, thread)
    setting = readable(timespec(0, 0), pack("4q", 0, 0, -1, 0), pack("4q", 0, 0, 0, 10**9), pack("4q", 0, -1, 1, 0))
    timer, timerfd = Vary(s.timer, -1, INT_MAX), descriptor(s.timerfd, s.eventfd, s.file)
    s.fails(kernel.timer_create, Vary(1, 99, 4, NO_CPU_CLOCK),
            readable(event(), event(0), event(65), event(notify=3), event(notify=4, thread=s.sleeper)), writable())
    s.fails(kernel.timer_settime, timer, 0, setting, 0)
    s.fails(kernel.timer_gettime, timer, writable())
    s.fails(kernel.timer_getoverrun, timer)
    s.fails(kernel.timer_delete, timer)
    s.fails(kernel.timerfd_create, CLOCK, Vary(0, 1, UNKNOWN_FLAG))
    s.fails(kernel.timerfd_settime, timerfd, Vary(0, UNKNOWN_FLAG), setting, 0)
    s.fails(kernel.timerfd_gettime, timerfd, writable())
    s.fails(kernel.setitimer, Vary(0, 3, -1), setting, 0)
    s.fails(kernel.getitimer, Vary(0, 3, -1), writable())


@with_state
def case_polls(s):
    def bits(fd):
        return pack("Q120x", 1 << fd)
    polled, unblock = readable(pack("ihh", s.empty, select.POLLIN, 0)), readable(sigset())
    s.fails(kernel.poll, polled, Vary(1, -1, INT_MAX), -1)
    s.fails(kernel.poll, READ_ONLY, 1, 0)
    s.fails(kernel.ppoll, polled, Vary(1, -1), duration(), readable(0), 8)
    s.fails(kernel.ppoll, polled.valid, 1, Vary(0, BAD), unblock, SET_SIZE)
    s.fails(kernel.select, Vary(64, -1), readable(bits(s.empty), bits(CLOSED)), readable(0), readable(0),
            readable(timeval(LONG), pack("qq", -1, 0), pack("qq", 0, -1)))
    s.fails(kernel.select, 64, READ_ONLY, 0, 0, timeval(0))
    s.fails(kernel.pselect6, Vary(64, -1), readable(bits(s.empty), bits(CLOSED)), 0, 0, duration(),
            readable(0, pack("qq", BAD, 8), pack("qq", address(DATA), 4)))
    epoll = descriptor(s.idle_epoll, s.empty, s.eventfd, s.timerfd, s.tcp_peer, s.file)
    room_for, most = Vary(DATA, -4096), Vary(1, 0, -1, INT_MAX)
    s.fails(kernel.epoll_wait, epoll, room_for, most, -1)
    s.fails(kernel.epoll_wait, s.epoll, writable(), 1, -1)
    s.fails(kernel.epoll_pwait, epoll, room_for, most, -1, readable(sigset(signal.SIGUSR1)), SET_SIZE)
    s.fails(kernel.epoll_pwait2, epoll, room_for, most, duration(LONG), readable(sigset(signal.SIGUSR1)), SET_SIZE)


@with_state
def case_futexes(s):
    wait, wake, requeue, compare, wake_op, lock, unlock, try_lock, wait_bits, wake_bits = 0, 1, 3, 4, 5, 6, 7, 8, 9, 10
    word, other = Vary(s.futex, BAD, s.futex + 1), Vary(s.futex + 4, BAD, s.futex + 5)
    s.fails(kernel.futex, word, Vary(wait, 99), Vary(0, 1), duration())
    s.fails(kernel.futex, word, wait_bits, 0, duration(), 0, Vary(1, 0, HIGH))
    s.fails(kernel.futex, word, Vary(wake, wake | 256), 1)
    s.fails(kernel.futex, word, wake_bits, 1, 0, 0, Vary(1, 0))
    s.fails(kernel.futex, word, requeue, Vary(1, -1), Vary(1, -1), other)
    s.fails(kernel.futex, word, compare, Vary(1, -1), Vary(1, -1), other, Vary(0, 1))
    s.fails(kernel.futex, word, wake_op, 1, 1, Vary(other.valid, *other.invalid, READ_ONLY), Vary(0, 7 << 28))
    s.fails(kernel.futex, Vary(s.futex + 4, BAD, s.futex + 5, READ_ONLY), lock, 0, duration())
    s.fails(kernel.futex, Vary(s.futex + 4, BAD, s.futex + 5, READ_ONLY), try_lock)
    s.fails(kernel.futex, Vary(0, BAD, s.futex + 8), unlock)
    os.waitpid(when_blocked(lambda: None), 0)
    show(s.changes())


@with_state
def case_signals(s):
    def info(number=signal.SIGKILL, code=-1):
        return pack("iii116x", number, 0, code)
    target = process(s.sleeper)
    s.fails(kernel.kill, process(s.sleeper, -NOBODY, INT_MIN), SIGNAL)
    s.fails(kernel.tkill, process(s.sleeper, 0, -1), SIGNAL)
    for number in signal.SIGKILL, signal.SIGSTOP:
        sent = Vary(number, *SIGNAL.invalid)
        s.fails(kernel.tgkill, process(s.sleeper, s.pid, 0), target, sent)
        s.fails(kernel.rt_sigqueueinfo, target, sent, readable(info(), info(code=0)))
        s.fails(kernel.rt_tgsigqueueinfo, process(s.sleeper, s.pid), target, sent, readable(info(), info(code=0)))
        s.fails(kernel.pidfd_send_signal, descriptor(s.pidfd, s.file), sent, readable(0, info(0), info(number, 0)),
                Vary(0, UNKNOWN_FLAG))
    pending = readable(sigset(signal.SIGUSR1))
    s.fails(kernel.rt_sigsuspend, readable(sigset(), 0), SET_SIZE)
    s.fails(kernel.rt_sigtimedwait, pending, 0, duration(), SET_SIZE)
    s.fails(kernel.signalfd, Vary(s.signalfd, CLOSED, s.file), pending, SET_SIZE)
    s.fails(kernel.signalfd4, Vary(s.signalfd, CLOSED, s.file), pending, SET_SIZE, Vary(0, UNKNOWN_FLAG))


@with_state
def case_processes(s):
    s.fails(kernel.clone, Vary(0, 0x10000, 0x800))      # CLONE_THREAD and CLONE_SIGHAND need other flags
    s.fails(kernel.clone3, readable(room(64), pack("q56x", 0x10000)), Vary(64, 8))
    for child in s.zombie, s.sleeper:
        s.fails(kernel.wait4, process(child, s.pid, -NOBODY, INT_MIN), 0, Vary(0, os.WEXITED, os.WNOWAIT, 0x100), 0)
        s.fails(kernel.waitid, Vary(os.P_PID, 9, -1), process(child, 0, -1), DATA,
                Vary(os.WEXITED, 0, os.WEXITED | 0x100), 0)
    s.fails(kernel.waitid, os.P_PGID, Vary(0, NOBODY, -s.pid), DATA, os.WEXITED, 0)
    s.fails(kernel.waitid, Vary(3, 9), descriptor(s.pidfd, s.file), writable(), os.WEXITED | os.WNOHANG, 0)
    for call in kernel.getpgid, kernel.getsid:
        s.fails(call, process(0, -1))
    s.fails(kernel.setpgid, process(s.sleeper), process(0, -1))
    s.fails(kernel.setsid)
    s.fails(kernel.pidfd_open, process(s.sleeper, 0, -1), Vary(0, UNKNOWN_FLAG))
    s.fails(kernel.prctl, Vary(1, 9999), Vary(0, 65))
    s.fails(kernel.prctl, 4, 9)
    s.fails(kernel.prlimit64, process(), Vary(7, 99), readable(0, pack("qq", 2, 1)), writable())
    s.fails(kernel.get_robust_list, process(), writable(), writable())
    for call in kernel.capget, kernel.capset:
        s.fails(call, readable(pack("Ii", 0x20080522, s.pid), pack("Ii", 0x20080522, NOBODY), pack("Ii", 1, s.pid)),
                Vary(room(), BAD))
    for call in kernel.process_vm_readv, kernel.process_vm_writev:
        s.fails(call, process(s.pid), vector(), IOV_COUNT, vector(), IOV_COUNT, Vary(0, 1))
    s.fails(kernel.kcmp, process(s.pid), process(s.pid), Vary(0, 99), descriptor(s.file), s.file)
    s.fails(kernel.migrate_pages, process(), 64, readable(pack("q", 1)), pack("q", 1))
    s.fails(kernel.move_pages, process(), 0, 0, 0, 0, Vary(0, UNKNOWN_FLAG))
    s.fails(kernel.fcntl, descriptor(s.tcp), fcntl.F_SETOWN, process(s.pid, -NOBODY))
    s.fails(kernel.fcntl, descriptor(s.tcp), 15, readable(pack("ii", 1, s.pid), pack("ii", 9, s.pid)))
    s.fails(kernel.fcntl, descriptor(s.tcp), 16, writable())


@with_state
def case_scheduling(s):
    def attributes(policy=os.SCHED_BATCH, flags=0, priority=0):
        return pack("IIQiI24x", 48, policy, flags, 19, priority)
    target, parameters = process(0, -1), readable(pack("i", 0), 0, pack("i", 1), pack("i", -1))
    s.fails(kernel.getpriority, Vary(0, 3, -1), process())
    s.fails(kernel.setpriority, Vary(0, 3, -1), process(), 19)
    s.fails(kernel.ioprio_get, Vary(1, 0, 4), process())
    s.fails(kernel.ioprio_set, Vary(1, 0, 4), process(), Vary(3 << 13, 5 << 13))
    s.fails(kernel.sched_getscheduler, target)
    s.fails(kernel.sched_setscheduler, target, Vary(os.SCHED_BATCH, 99, -1), parameters)
    s.fails(kernel.sched_setparam, target, parameters)
    s.fails(kernel.sched_getparam, target, writable())
    s.fails(kernel.sched_rr_get_interval, target, writable())
    s.fails(kernel.sched_getattr, target, writable(), Vary(48, 8), Vary(0, UNKNOWN_FLAG))
    s.fails(kernel.sched_setattr, target,
            readable(attributes(), attributes(99), attributes(flags=UNKNOWN_FLAG), attributes(priority=1)), Vary(0, 1))
    s.fails(kernel.sched_getaffinity, target, Vary(512, 0, 511), writable())
    s.fails(kernel.sched_setaffinity, target, Vary(8, 0), readable(pack("q", -1), pack("q", 0)))
    s.fails(kernel.getcpu, writable(), writable(), 0)


@with_state
def case_locks_and_queues(s):
    def lock(kind=fcntl.F_UNLCK, whence=0, start=0):
        return pack("hhqqi4x", kind, whence, start, 0, 0)
    s.fails(kernel.flock, descriptor(s.file, s.path), Vary(fcntl.LOCK_UN, 0, fcntl.LOCK_SH | fcntl.LOCK_EX))
    for command in fcntl.F_SETLK, fcntl.F_SETLKW, fcntl.F_OFD_SETLKW:
        s.fails(kernel.fcntl, descriptor(s.file, s.path), command,
                readable(lock(), lock(9), lock(whence=9), lock(start=-1)))
    s.fails(kernel.fcntl, descriptor(s.reader), fcntl.F_GETLK, readable(lock(fcntl.F_WRLCK), lock(9)))
    s.fails(kernel.msgsnd, Vary(s.messages, -1), readable(pack("q8x", 1), pack("q8x", 0)), Vary(8, -1), 0)
    s.fails(kernel.msgrcv, Vary(s.messages, -1), DATA, Vary(8, -1, 4), 0, 0)
    s.fails(kernel.msgctl, Vary(s.messages, -1), Vary(1, 99), readable(DATA))
    down = readable(pack("Hhh", 0, -1, 0), pack("Hhh", 9, 1, 0))
    s.fails(kernel.semop, Vary(s.semaphore, -1), down, Vary(1, 0))
    s.fails(kernel.semtimedop, Vary(s.semaphore, -1), down, Vary(1, 0), duration())
    s.fails(kernel.semctl, Vary(s.semaphore, -1), Vary(0, 9), Vary(11, 99))
    s.fails(kernel.shmctl, Vary(s.segment, -1), Vary(2, 99), writable())
    s.fails(kernel.mq_timedsend, descriptor(s.full_queue, s.empty), DATA, Vary(8, 9), Vary(0, INT_MAX), duration(2**33))
    for queue in s.full_queue, s.empty_queue:
        s.fails(kernel.mq_timedreceive, descriptor(queue, s.empty), DATA, Vary(8, 4), 0, duration(2**33))
    s.fails(kernel.mq_notify, descriptor(s.empty_queue, s.file), readable(0, pack("qii48x", 0, 0, 9)))


@with_state
def case_connections(s):
    own, size = name(s.port), Vary(16, 0, 8, 129, -1)
    foreign = pack("H14x", socket.AF_APPLETALK)
    s.fails(kernel.socket, Vary(AF_INET, -1, 999), Vary(SOCK_STREAM, 15, SOCK_STREAM | UNKNOWN_FLAG),
            Vary(0, -1, socket.IPPROTO_UDP, 9999))
    s.fails(kernel.socketpair, Vary(socket.AF_UNIX, 999), Vary(SOCK_STREAM, 15), 0, writable())
    s.fails(kernel.bind, descriptor(s.unbound, s.file, s.udp, s.tcp),
            readable(name(0), own, foreign, b"\0\0" + own[2:]), size)
    s.fails(kernel.listen, descriptor(s.unbound, s.file, s.tcp, s.udp), 1)
    for fd in s.unbound, s.udp:
        s.fails(kernel.connect, descriptor(fd, s.file, s.tcp, s.listener), readable(own, foreign), size)
    s.fails(kernel.accept, descriptor(s.listener, s.empty, s.tcp, s.udp, s.unbound, s.unix_peer), 0, 0)
    for fd in s.listener, s.unix_listener:
        s.fails(kernel.accept4, descriptor(fd), 0, 0, Vary(0, UNKNOWN_FLAG))
    s.fails(kernel.shutdown, descriptor(s.tcp, s.file), Vary(socket.SHUT_RDWR, 3, -1))
    length = Vary(pack("i", 16), BAD, pack("i", -1))
    s.fails(kernel.getsockname, descriptor(s.tcp, s.file), writable(), length)
    s.fails(kernel.getpeername, descriptor(s.tcp, s.file, s.unbound, s.listener), writable(), length)
    s.fails(kernel.setsockopt, descriptor(s.tcp, s.file, s.udp), Vary(IPPROTO_TCP, 999), Vary(socket.TCP_KEEPIDLE, 999),
            readable(pack("i", 5), pack("i", 0)), Vary(4, 1, -1))
    s.fails(kernel.setsockopt, s.tcp_peer, SOL_SOCKET, socket.SO_RCVTIMEO, readable(timeval(1), pack("qq", 0, -1)),
            Vary(16, 4))
    s.fails(kernel.getsockopt, descriptor(s.tcp, s.file), Vary(SOL_SOCKET, 999), Vary(socket.SO_TYPE, 999), writable(),
            length)


@with_state
def case_messages(s):
    sent = [*bad_messages(), message(control=BAD, controllen=16), header(b"text", control=pack("qii", 99, 1, 1).raw),
            message(name=BAD, namelen=16)]
    for fd in s.tcp, s.udp, s.unix:
        target = descriptor(fd, s.file, s.empty)
        s.fails(kernel.sendto, target, readable(DATA), 4, 0, readable(0), 16)
        s.fails(kernel.sendto, fd, DATA, 4, 0, name(s.port), Vary(16, 129, -1))
        s.fails(kernel.sendmsg, target, readable(message(), *sent), 0)
        s.fails(kernel.sendmmsg, target, readable(message(), *sent), 1, 0)
        s.fails(kernel.recvfrom, descriptor(fd, s.file, s.empty, s.listener, s.unbound), DATA, 4, 0, 0, 0)
        s.fails(kernel.recvmsg, target, readable(message(), *bad_messages()), 0)
        s.fails(kernel.recvmmsg, target, readable(message(), *bad_messages()), 1, 0, duration())
    s.fails(kernel.sendto, s.udp, DATA, Vary(4, 1 << 16), Vary(0, socket.MSG_OOB), Vary(name(s.port), name(0)), 16)
    # simtime's fast path takes over once a non-blocking connection has carried data.
    os.set_blocking(s.tcp, False)
    for _ in range(2):
        show(library.send(s.tcp, DATA, 1, 0), library.recv(s.tcp_peer, DATA, 1, 0), s.changes())
    s.fails(library.send, descriptor(s.tcp, s.file), readable(DATA), 4, MSG_DONTWAIT)
    s.fails(library.write, s.tcp, readable(DATA), Vary(4, -1))
    s.fails(library.recv, descriptor(s.tcp, s.file, s.listener), writable(), 4, Vary(0, socket.MSG_OOB))


@with_state
def case_aio(s):
    ctx = aio.context()
    context = Vary(ctx, 0, BAD, ctx + 8, READ_ONLY)
    s.fails(kernel.io_setup, Vary(1, 0, HIGH, -1, 1 << 24), Vary(pack("Q", 0), BAD, READ_ONLY, pack("Q", 1)))
    s.fails(kernel.io_destroy, context)
    s.fails(kernel.io_submit, context, Vary(1, -1), readable(aio.pointers(aio.write(s.file, b"x")), aio.pointers(BAD)))
    s.fails(kernel.io_cancel, context, readable(aio.write(s.file, b"x")), room())
    for call in kernel.io_getevents, kernel.io_pgetevents:
        s.fails(call, context, Vary(1, -1, 2), Vary(1, 0, -1), room(), readable(0), 0)
    mask = sigset()
    s.fails(kernel.io_pgetevents, ctx, 1, 1, room(), 0, readable(0, pack("qq", BAD, 8), pack("qq", address(mask), 4)))
    aio.submit(ctx, aio.iocb(aio.PREAD, s.file, room(), 4))
    s.fails(kernel.io_getevents, ctx, 1, 1, writable(), 0)
    show(aio.reap(ctx))


@with_state
def case_aio_requests(s):
    def submit(*fields):
        return aio.submit(ctx, aio.iocb(*fields))
    ctx = aio.context()
    closed = [-1, CLOSED, s.path]
    for opcode, wrong_mode in (aio.PREAD, s.writer), (aio.PWRITE, s.reader):
        s.fails(submit, Vary(opcode, 4, aio.NOOP, 99), Vary(s.file, *closed, wrong_mode, s.directory),
                Vary(DATA, -4096), Vary(4, -1), Vary(0, -1, -2, 2**63 - 2), 0, Vary(0, UNKNOWN_FLAG))
    for opcode in aio.PREADV, aio.PWRITEV:
        s.fails(submit, opcode, s.file, vector(), IOV_COUNT)
    for opcode in aio.FSYNC, aio.FDSYNC:
        s.fails(submit, opcode, Vary(s.file, *closed, s.pipe, s.tcp, s.eventfd), Vary(0, DATA), Vary(0, 1), Vary(0, 1),
                0, Vary(0, os.RWF_DSYNC))
    s.fails(submit, aio.PWRITE, s.file, DATA, 4, 0, 0, 0, aio.FLAG_RESFD | aio.FLAG_IOPRIO,
            Vary(s.eventfd, -1, CLOSED, s.file, s.timerfd, s.signalfd), Vary(0, 5 << 13), Vary(0, 1))
    show(aio.reap(ctx, 0, 1))


@with_state
def case_failures_with_an_effect(s):
    """Linux notices these invalid arguments only after it has done the work."""
    s.fails(kernel.timerfd_settime, s.timerfd, 0, timespec(2 * FAR, FAR), BAD)
    s.fails(kernel.timer_settime, s.timer, 0, timespec(2 * FAR, FAR), BAD)
    os.write(s.udp_peer, b"one more")
    show(kernel.recvfrom(s.udp, BAD, 4, 0, 0, 0), kernel.accept(s.listener, BAD, pack("i", 16)),
         events(s.client, select.POLLIN, LONG))
