"""poll, select and epoll in all their forms."""
import os
import resource
import select
import signal

from linux import (BAD, CLOSED, LONG, SHORT, address, bad_times, block, catch, interrupt, kernel, pack, room, seconds,
                   show, sigset, timed, timespec, timeval, unpack, when_blocked)


def bits(*fds, size=128):
    return pack(f"{size}s", sum(1 << fd for fd in fds).to_bytes(size, "little"))


def members(memory):
    return [fd for fd in range(8 * len(memory)) if memory.raw[fd // 8] >> fd % 8 & 1]


def with_signal_pending(call):
    """The call gets a mask that unblocks a pending signal."""
    caught = catch(signal.SIGUSR2)
    block(signal.SIGUSR2)
    os.kill(os.getpid(), signal.SIGUSR2)
    return call(sigset()), caught, signal.pthread_sigmask(signal.SIG_BLOCK, [])


def case_poll():
    source, sink = os.pipe()
    fds = pack("ihh" * 4, source, 1, 9, sink, 4, 9, CLOSED, 1, 9, -1, 1, 9)
    show(kernel.poll(fds, 4, -1), unpack("6xh" * 4, fds), kernel.poll(fds, 1, 0), kernel.poll(0, 0, 0))
    show(timed(lambda: kernel.poll(fds, 1, 10)), kernel.poll(BAD, 1, -1), kernel.poll(fds, 2**31 - 1, -1))
    show(interrupt(lambda: kernel.poll(fds, 1, -1)))
    os.close(sink)
    show(kernel.poll(fds, 1, -1), unpack("6xh", fds))


def case_ppoll():
    source, sink = os.pipe()
    fds, left = pack("ihh", source, 1, 0), timespec(SHORT)
    show(timed(lambda: kernel.ppoll(fds, 1, left, 0, 8)), seconds(left))
    show([kernel.ppoll(fds, 1, bad, 0, 8) for bad in bad_times()])
    show(kernel.ppoll(fds, 1, 0, BAD, 8), kernel.ppoll(fds, 1, 0, sigset(), 4))
    left = timespec(LONG)
    show(interrupt(lambda: kernel.ppoll(fds, 1, left, sigset(), 8)), 0 < seconds(left) < LONG - SHORT)
    show(with_signal_pending(lambda mask: kernel.ppoll(fds, 1, 0, mask, 8)))
    left = timespec(LONG)
    when_blocked(lambda: os.write(sink, b"x"))
    show(kernel.ppoll(fds, 1, left, 0, 8), 0 < seconds(left) < LONG - SHORT / 2)


def case_select():
    source, sink = os.pipe()
    sets = [bits(source), bits(sink), bits(source, sink)]
    show(kernel.select(sink + 1, *sets, 0), [members(s) == [sink] * (s is sets[1]) for s in sets])
    show(kernel.select(-1, 0, 0, 0, 0), kernel.select(9, BAD, 0, 0, 0),
         kernel.select(CLOSED + 1, bits(CLOSED), 0, 0, 0))
    show([kernel.select(0, 0, 0, 0, bad) for bad in bad_times()[:3]],
         kernel.select(64, 0, bits(sink), 0, pack("qq", 0, 10**7)))
    for call, make, unit in (kernel.select, timeval, 10**6), (kernel.pselect6, timespec, 10**9):
        left, wanted = make(SHORT), bits(source)
        show(timed(lambda: call(64, wanted, 0, 0, left)), seconds(left), members(wanted))
        left, wanted = make(LONG), bits(source)
        show(interrupt(lambda: call(64, wanted, 0, 0, left)), 0 < seconds(left, 0, unit) < LONG - SHORT)
        left, child = make(LONG), when_blocked(lambda: os.write(sink, b"x"))
        show(call(64, wanted, 0, 0, left), 0 < seconds(left, 0, unit) < LONG - SHORT / 2, os.read(source, 1))
        os.waitpid(child, 0)
    os.close(sink)
    show(timed(lambda: kernel.select(64, 0, 0, bits(source), timeval(SHORT))))


def case_pselect():
    show([kernel.pselect6(0, 0, 0, 0, bad, 0) for bad in bad_times()])
    show([kernel.pselect6(0, 0, 0, 0, 0, mask) for mask in (BAD, pack("qq", BAD, 8), pack("qq", BAD, 4))])
    show(with_signal_pending(lambda mask: kernel.pselect6(0, 0, 0, 0, 0, pack("qq", address(mask), 8))))


def case_many_descriptors():
    most = min(resource.getrlimit(resource.RLIMIT_NOFILE)[1], 5000)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    source, sink = os.pipe()
    show(kernel.select(2**30, 0, bits(sink), 0, 0))
    high = os.dup2(sink, most - 1)
    wanted = bits(source, high, size=1024)
    show(kernel.select(most, 0, wanted, 0, 0), members(wanted) == [high])
    fds = pack("ihh" * most, *[source, 1, 0] * (most - 1), high, 4, 0)
    show(kernel.poll(fds, most, -1), unpack("h", fds, 8 * most - 2))


def case_epoll():
    source, sink = os.pipe()
    epoll, events = select.epoll(), room()
    epoll.register(source, select.EPOLLIN | select.EPOLLET)
    fd = epoll.fileno()
    for call, limit in ((kernel.epoll_wait, lambda s: int(s * 1000)), (kernel.epoll_pwait, lambda s: int(s * 1000)),
                        (kernel.epoll_pwait2, timespec)):
        show(call(fd, events, 1, limit(0)), timed(lambda: call(fd, events, 1, limit(SHORT))))
        show([call(bad, events, 1, limit(LONG)) for bad in (-1, CLOSED, source)], call(fd, events, 0, limit(LONG)))
        show(interrupt(lambda: call(fd, events, 1, limit(LONG))))
        child = when_blocked(lambda: os.write(sink, b"x"))
        show(call(fd, events, 1, limit(LONG)), call(fd, events, 1, limit(0)), os.read(source, 1))
        os.waitpid(child, 0)
    show(interrupt(lambda: kernel.epoll_wait(fd, events, 1, -1)))
    show([kernel.epoll_pwait2(fd, events, 1, bad) for bad in bad_times()])
    show(kernel.epoll_pwait(fd, events, 1, -1, BAD, 8), kernel.epoll_pwait(fd, events, 1, -1, sigset(), 4))
    show(with_signal_pending(lambda mask: kernel.epoll_pwait(fd, events, 1, -1, mask, 8)))
