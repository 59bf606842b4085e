"""Interval timers, POSIX timers and timerfds."""
import fcntl
import os
import resource
import signal
import time

from linux import (BAD, CLOSED, LONG, NOBODY, SHORT, block, interrupt, kernel, pack, room, seconds, show, sigset, timed,
                   timespec, timeval, unpack)


def create(clock=1, number=signal.SIGRTMIN, notify=0, thread=0):
    timer = room()
    return kernel.timer_create(clock, pack("qiii44x", 77, number, notify, thread), timer) or unpack("i", timer)[0]


def take(number, timeout=LONG):
    info = room()
    return kernel.rt_sigtimedwait(sigset(number), info, timespec(timeout), 8), info


def case_alarm():
    show(kernel.alarm(LONG), 0 < kernel.alarm(0) <= LONG, kernel.alarm(0))


def case_setitimer():
    block(signal.SIGALRM)
    old = room()
    show(kernel.setitimer(0, timeval(5, LONG), 0), kernel.getitimer(0, old), seconds(old),
         0 < seconds(old, 16, 10**6) <= LONG)
    show(kernel.setitimer(0, timeval(5, 0), old), seconds(old), kernel.getitimer(0, old), unpack("4q", old))
    (number, info), waited = timed(lambda: kernel.setitimer(0, timeval(0, SHORT), 0) or take(signal.SIGALRM))
    show(number, waited, unpack("iii4xii", info))
    show(kernel.setitimer(3, timeval(0, 0), 0), kernel.setitimer(0, BAD, 0), kernel.setitimer(0, timeval(0, 0), BAD))
    show(kernel.setitimer(0, pack("4q", 0, 0, 0, 10**6), 0), kernel.setitimer(0, pack("4q", -1, 0, 0, 0), 0))
    show(kernel.getitimer(3, old), kernel.getitimer(0, BAD), kernel.getitimer(0, 0))


def case_cpu_time_stands_still_in_a_sleep():
    block(signal.SIGPROF, signal.SIGRTMIN)
    kernel.setitimer(2, timeval(0, 0.08), 0)
    kernel.timer_settime(create(clock=2), 0, timespec(0, 0.08), 0)
    time.sleep(0.1)
    show(signal.sigpending())
    while len(signal.sigpending()) < 2:
        time.monotonic()


def case_timer_create():
    show([create(clock) for clock in (4, 5, 99)], create(number=0), create(number=65), create(notify=9))
    show(create(notify=4, thread=NOBODY), kernel.timer_create(1, BAD, room()), kernel.timer_create(1, 0, BAD))
    timer = create(notify=1)
    show(kernel.timer_delete(timer), kernel.timer_delete(timer), kernel.timer_getoverrun(timer))
    show(kernel.timer_gettime(timer, room()), kernel.timer_settime(timer, 0, timespec(0, 1), 0))


def case_timer_settime():
    block(signal.SIGRTMIN)
    timer, old = create(notify=4, thread=kernel.gettid()), room()
    show(kernel.timer_settime(timer, 0, timespec(5, LONG), 0), kernel.timer_gettime(timer, old), seconds(old))
    show(kernel.timer_settime(timer, 1, timespec(0, 1), old), 0 < seconds(old, 16) <= LONG)
    number, info = take(signal.SIGRTMIN)
    show(number, unpack("i", info, 8), unpack("i", info, 16) == (timer,), unpack("ii", info, 20))
    show([kernel.timer_settime(timer, 0, bad, 0) for bad in (0, BAD, pack("4q", 0, 0, 0, -1),
                                                             pack("4q", 0, 10**9, 1, 0))])
    show(kernel.timer_gettime(timer, BAD))


def case_overrun():
    block(signal.SIGRTMIN)
    timer = create()
    kernel.timer_settime(timer, 1, timespec(LONG / 10, time.monotonic() + SHORT), 0)
    show(unpack("i", take(signal.SIGRTMIN)[1], 20), kernel.timer_getoverrun(timer))
    kernel.timer_settime(timer, 0, timespec(SHORT / 10, SHORT / 10), 0)
    time.sleep(2 * SHORT)
    show(unpack("i", take(signal.SIGRTMIN)[1], 20)[0] >= 9, kernel.timer_getoverrun(timer) >= 9)


def case_closed_timerfd_leaves_its_number_alone():
    def close_copy(fd):
        copy = os.dup(fd)
        os.close(fd)
        os.close(copy)
    for close, least in (close_copy, 0), (lambda fd: kernel.close_range(fd, -1, 0), 1030):
        fd = kernel.timerfd_create(1, 0)
        kernel.timerfd_settime(fd, 0, timespec(SHORT, SHORT), 0)
        if least and resource.getrlimit(resource.RLIMIT_NOFILE)[0] > least:
            first, fd = fd, os.dup2(fd, least)
            os.close(first)
        close(fd)
        file = os.open("file", os.O_WRONLY | os.O_CREAT)
        kernel.fcntl(file, fcntl.F_DUPFD, fd)
        time.sleep(3 * SHORT)
        show(os.stat("file").st_size)


def case_timerfd():
    show(kernel.timerfd_create(2, 0), kernel.timerfd_create(99, 0), kernel.timerfd_create(1, 1))
    fd, count, old = kernel.timerfd_create(1, os.O_NONBLOCK | os.O_CLOEXEC), room(), room()
    show(os.get_inheritable(fd), kernel.read(fd, count, 8), kernel.read(fd, count, 4))
    show([kernel.timerfd_settime(fd, 0, bad, 0) for bad in (0, BAD, pack("4q", 0, 0, -1, 0))])
    show(kernel.timerfd_settime(fd, 4, timespec(0, 1), 0), kernel.timerfd_gettime(fd, BAD))
    for other in CLOSED, os.pipe()[0]:
        show(kernel.timerfd_settime(other, 0, timespec(0, 1), 0), kernel.timerfd_gettime(other, old))
    os.set_blocking(fd, True)
    show(timed(lambda: kernel.timerfd_settime(fd, 0, timespec(0, SHORT), 0) or kernel.read(fd, count, 8)),
         unpack("q", count))
    show(kernel.timerfd_settime(fd, 1, timespec(5, time.monotonic() + LONG), 0),
         kernel.timerfd_gettime(os.dup(fd), old))
    show(seconds(old), 0 < seconds(old, 16) <= LONG + 1)
    show(interrupt(lambda: kernel.read(fd, count, 8), lambda: kernel.timerfd_settime(fd, 0, timespec(0, SHORT), 0)))
