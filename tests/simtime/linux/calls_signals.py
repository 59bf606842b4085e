"""Sending signals and waiting for them, signalfd, and the signals that descriptors send."""
import fcntl
import os
import resource
import select
import signal
import socket
import threading
from signal import SIGALRM, SIGCHLD, SIGIO, SIGPIPE, SIGUSR2, SIGXFSZ

from linux import (BAD, CLOSED, LONG, NOBODY, SHORT, await_sleep, bad_times, block, catch, interrupt, kernel, libc,
                   pack, room, show, sigset, spawn, timed, timespec, unpack, when_blocked)


def take(number=SIGUSR2):
    """Returns the signal, its code, and whether this process sent it."""
    info = room()
    taken = kernel.rt_sigtimedwait(sigset(number), info, 0, 8)
    return taken, unpack("i", info, 8), unpack("i", info, 16)[0] == os.getpid()


def case_send():
    block(SIGUSR2)
    own, info = os.getpid(), pack("iii4xi108x", SIGUSR2, 0, -1, os.getpid())
    for send in (kernel.kill, kernel.tkill, lambda pid, number: kernel.tgkill(pid, pid, number),
                 lambda pid, number: kernel.rt_sigqueueinfo(pid, number, info),
                 lambda pid, number: kernel.rt_tgsigqueueinfo(pid, pid, number, info)):
        show(send(own, SIGUSR2), take(), send(own, 0), send(own, 99), send(NOBODY, 0))
    show(kernel.kill(0, SIGUSR2), take(), kernel.kill(-own, SIGUSR2), take(), kernel.kill(-NOBODY, 0),
         kernel.tkill(0, 0))
    show(kernel.pidfd_send_signal(kernel.pidfd_open(own), SIGUSR2), take(), kernel.pidfd_send_signal(CLOSED, 0))


def case_wait():
    block(SIGUSR2)
    wanted = sigset(SIGUSR2)
    show(timed(lambda: kernel.rt_sigtimedwait(wanted, 0, timespec(SHORT), 8)))
    show([kernel.rt_sigtimedwait(wanted, 0, bad, 8) for bad in bad_times()])
    show(kernel.rt_sigtimedwait(BAD, 0, 0, 8), kernel.rt_sigtimedwait(wanted, 0, 0, 4))
    show(kernel.rt_sigsuspend(BAD, 8), kernel.rt_sigsuspend(0, 8), kernel.rt_sigsuspend(wanted, 4))
    for call in lambda: kernel.rt_sigtimedwait(wanted, 0, 0, 8), lambda: kernel.rt_sigsuspend(wanted, 8), kernel.pause:
        show(interrupt(call))


def case_signalfd():
    block(SIGUSR2, SIGCHLD)
    own, record = os.getpid(), room(256)
    show(kernel.signalfd(-1, BAD, 8), kernel.signalfd4(-1, sigset(), 8, 1))
    fd = kernel.signalfd4(-1, sigset(SIGUSR2), 8, 0)
    epoll = select.epoll()
    epoll.register(fd, select.EPOLLIN)
    for wait in lambda: None, epoll.poll, lambda: select.select([fd], [], []):
        show(epoll.poll(0))
        child = when_blocked(lambda: os.kill(own, SIGUSR2))
        wait()
        show(kernel.read(fd, record, 256), unpack("Iii", record), unpack("i", record, 12) == (child,))
        os.waitpid(child, 0)
    take(SIGCHLD)
    show(kernel.signalfd(fd, sigset(SIGCHLD), 8) == fd, kernel.read(fd, record, 8))
    child = spawn(lambda: os._exit(3))
    show(kernel.read(fd, record, 256), unpack("Iii", record), unpack("i", record, 12) == (child,),
         unpack("i", record, 40))


def case_signalfd_of_sigpipe():
    block(SIGPIPE, SIGALRM)
    fd, record = kernel.signalfd4(-1, sigset(SIGPIPE, SIGALRM), 8, 0), room(128)
    source, sink = os.pipe()
    os.close(source)

    def write_and_wait():
        epoll = select.epoll()
        epoll.register(fd, select.EPOLLIN)
        show(epoll.poll(SHORT), kernel.write(sink, b"x", 1), len(epoll.poll(LONG)))
        show(kernel.read(fd, record, 128), unpack("I", record))
    os.waitpid(spawn(write_and_wait), 0)
    write_and_wait()


def case_signalfd_from_another_process():
    block(SIGPIPE)
    own, other = socket.socketpair()
    os.waitpid(spawn(lambda: socket.send_fds(other, [b"x"], [kernel.signalfd4(-1, sigset(SIGPIPE), 8, 0)])), 0)
    fd = socket.recv_fds(own, 1, 1)[1][0]
    other.close()
    show(kernel.write(own.fileno(), b"x", 1), len(select.select([fd], [], [], LONG)[0]))


def case_signalfd_of_sigxfsz():
    block(SIGXFSZ)
    fd, file = kernel.signalfd4(-1, sigset(SIGXFSZ), 8, 0), os.open("file", os.O_CREAT | os.O_WRONLY)
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (0, limits[1]))
    written = kernel.write(file, b"x", 1)
    resource.setrlimit(resource.RLIMIT_FSIZE, limits)
    show(written, len(select.select([fd], [], [], LONG)[0]))


def case_owner():
    fd, other = (end.detach() for end in socket.socketpair())
    own, owner = os.getpid(), room()
    show(kernel.fcntl(fd, fcntl.F_GETOWN), kernel.fcntl(fd, fcntl.F_SETOWN, NOBODY),
         kernel.fcntl(CLOSED, fcntl.F_GETOWN))
    for sign in 1, -1, 0:
        show(kernel.fcntl(fd, fcntl.F_SETOWN, sign * own), libc.fcntl(fd, fcntl.F_GETOWN) == sign * own)
        for put, get in (0x8901, 0x8903), (0x8902, 0x8904):     # FIOSETOWN and SIOCSPGRP
            show(kernel.ioctl(fd, put, pack("i", sign * own)), kernel.ioctl(fd, get, owner),
                 unpack("i", owner)[0] == sign * own)
    show(kernel.fcntl(fd, fcntl.F_SETOWN, own), kernel.fcntl(fd, fcntl.F_GETOWN) == own)
    for kind in 0, 1, 2:                                        # F_SETOWN_EX: a thread, a process, a group
        show(kernel.fcntl(fd, 15, pack("ii", kind, own)), kernel.fcntl(fd, 16, owner),
             unpack("ii", owner) == (kind, own))
    show(kernel.fcntl(fd, 15, BAD), kernel.fcntl(fd, 16, BAD), kernel.fcntl(fd, 15, pack("ii", 9, own)))


def case_sigio_ends_a_wait():
    source, sink = os.pipe()
    caught = catch(SIGIO)
    fcntl.fcntl(source, fcntl.F_SETOWN, os.getpid())
    fcntl.fcntl(source, fcntl.F_SETFL, os.O_ASYNC)
    child = when_blocked(lambda: (os.write(sink, b"x"), signal.pause()))
    show(kernel.nanosleep(timespec(LONG), 0), caught)
    os.kill(child, signal.SIGKILL)


def case_death_of_the_parent():
    source, sink = os.pipe()

    def orphan():
        block(SIGUSR2)
        kernel.prctl(1, SIGUSR2)
        os.write(sink, b"%d" % kernel.rt_sigtimedwait(sigset(SIGUSR2), 0, 0, 8))
    spawn(lambda: await_sleep(spawn(orphan)))
    show(os.read(source, 9))


def case_death_of_the_parent_in_a_signalfd():
    source, sink = os.pipe()

    def orphan():
        block(SIGUSR2)
        kernel.prctl(1, SIGUSR2)
        epoll = select.epoll()
        epoll.register(kernel.signalfd4(-1, sigset(SIGUSR2), 8, 0), select.EPOLLIN)
        os.write(sink, b"%d" % len(epoll.poll(LONG)))
    spawn(lambda: await_sleep(spawn(orphan)))
    show(os.read(source, 9))


def case_death_of_the_main_thread():
    for number in signal.SIGKILL, signal.SIGTERM:
        source, sink = os.pipe()

        def parent():
            await_sleep(spawn(lambda: (kernel.prctl(1, number), kernel.pause())))
            os.close(sink)
            threading.Thread(target=kernel.pause).start()
            kernel.exit(0)
        pid = spawn(parent)
        os.close(sink)
        show(len(select.select([source], [], [], LONG)[0]))
        os.kill(pid, signal.SIGKILL)
        os.waitpid(pid, 0)
