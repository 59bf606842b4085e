"""Clocks, sleeps, and facts about the machine."""
import time

from linux import BAD, LONG, SHORT, bad_times, interrupt, kernel, room, seconds, show, timed, timespec, unpack


def case_read():
    now = room()
    for clock in 0, 1, 2, 3, 4, 5, 6, 7, 11, 10, 99:
        show(clock, kernel.clock_gettime(clock, now), kernel.clock_getres(clock, now), kernel.clock_getres(clock, 0))
    show(kernel.clock_gettime(0, BAD), kernel.clock_gettime(0, 0), kernel.clock_getres(0, BAD))
    show(kernel.gettimeofday(now, room()), abs(seconds(now, unit=10**6) - time.time()) < LONG)
    show(kernel.gettimeofday(0, 0), kernel.gettimeofday(BAD, 0))
    show(kernel.time(now) == unpack("q", now)[0], abs(kernel.time(0) - time.time()) < LONG, kernel.time(BAD))


def case_adjtimex():
    for call in kernel.adjtimex, lambda state: kernel.clock_adjtime(0, state):
        state = room()
        show(call(state) in range(6), abs(unpack("q", state, 72)[0] - time.time()) < LONG, call(BAD))


def case_usage():
    show(kernel.times(room()) > 0, kernel.times(0) > 0, kernel.times(BAD))
    show([kernel.getrusage(who, room()) for who in (-2, -1, 0, 1, 2)], kernel.getrusage(0, BAD))
    show(kernel.sysinfo(room()), kernel.sysinfo(BAD))


def case_nanosleep():
    show(timed(lambda: kernel.nanosleep(timespec(SHORT), 0)), kernel.nanosleep(timespec(0), 0), kernel.sched_yield())
    show([kernel.nanosleep(bad, 0) for bad in bad_times() + [0]])
    rest = room()
    show(interrupt(lambda: kernel.nanosleep(timespec(LONG), rest)), 0 < seconds(rest) < LONG)


def case_clock_nanosleep():
    for clock in 0, 1, 7, 11:
        show(clock, timed(lambda: kernel.clock_nanosleep(clock, 0, timespec(SHORT), 0)),
             timed(lambda: kernel.clock_nanosleep(clock, 1, timespec(time.clock_gettime(clock) + SHORT), 0)),
             kernel.clock_nanosleep(clock, 1, timespec(0), 0))
    show([kernel.clock_nanosleep(clock, 0, timespec(0), 0) for clock in (3, 4, 5, 6, 99)])
    show([kernel.clock_nanosleep(1, 0, bad, 0) for bad in bad_times() + [0]])
    for absolute in 0, 1:
        rest, until = room(), timespec(LONG + absolute * time.monotonic())
        show(interrupt(lambda: kernel.clock_nanosleep(1, absolute, until, rest)), 0 < seconds(rest) < LONG)


def case_getrandom():
    show([kernel.getrandom(room(), 16, flags) for flags in range(9)])
    show(kernel.getrandom(BAD, 16, 0), kernel.getrandom(0, 0, 0))


def case_processors():
    mask = room(1024)
    show(kernel.sched_getaffinity(0, 1024, mask) > 0, kernel.sched_setaffinity(0, 1024, mask))
    show(kernel.sched_getaffinity(0, 0, mask), kernel.sched_getaffinity(0, 1023, mask))
    show(kernel.sched_getaffinity(0, 1024, BAD), kernel.getcpu(room(), room()), kernel.getcpu(0, 0))


def case_prctl():
    name = room()
    show(kernel.prctl(15, b"name"), kernel.prctl(16, name), name.value, kernel.prctl(4, 1), kernel.prctl(-1))
    show(kernel.restart_syscall())
