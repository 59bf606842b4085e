"""Linux AIO: transfers, flushes, eventfds, the ring of events, and the waits of io_getevents."""
import ctypes
import os
import select
import signal
import threading
import time

from aio import (EVENT, FDSYNC, FLAG_RESFD, FSYNC, PREAD, PREADV, PWRITE, PWRITEV, aligned, context, iocb, iovecs,
                 perform, reap, submit, write)
from linux import (BAD, LONG, SHORT, address, block, catch, interrupt, kernel, pack, room, show, sigset, spawn, timed,
                   timespec, unpack, when_blocked)


def create(flags=0):
    return os.open("file", os.O_RDWR | os.O_CREAT | flags, 0o600)


def later(action):
    thread = threading.Thread(target=lambda: (time.sleep(SHORT), action()))
    thread.start()
    return thread


def case_transfers():
    ctx, fd, text = context(), create(), room(8)
    show(perform(ctx, write(fd, b"hello", 2)), perform(ctx, iocb(PREAD, fd, text, 8)), text.raw)
    show(perform(ctx, iocb(PREAD, fd, text, 8, 7)), perform(ctx, write(fd, b"", 99)), os.fstat(fd).st_size)
    show(perform(ctx, iocb(PWRITEV, fd, iovecs(pack("2s", b"ab"), pack("1s", b"c")), 2, 1)), os.pread(fd, 9, 0))
    first, second = room(3), room(9)
    show(perform(ctx, iocb(PREADV, fd, iovecs(first, second), 2, 1)), first.raw, second.value)
    show(perform(ctx, iocb(PWRITEV, fd, 0, 0)), os.lseek(fd, 0, os.SEEK_CUR))
    show(perform(ctx, iocb(PREAD, fd, BAD, 4)), perform(ctx, iocb(PWRITE, fd, BAD, 4)))
    device = os.open("/dev/zero", os.O_RDWR)
    show(perform(ctx, write(device, b"text")), perform(ctx, iocb(PREAD, device, text, 8)), text.raw)


def case_event():
    ctx, events = context(), room()
    request = write(create(), b"text", data=1 << 63)
    show(submit(ctx), submit(ctx, request), kernel.io_getevents(ctx, 1, 4, events, 0))
    data, at, result, second_result = EVENT.unpack_from(events)
    show(data, at == address(request), result, second_result, unpack("I", request, 8))
    show(kernel.io_cancel(ctx, request, events))


def case_appends():
    ctx, fd = context(), create()
    show(perform(ctx, write(fd, b"one")), perform(ctx, write(fd, b"two", rw_flags=os.RWF_APPEND)))
    show(perform(ctx, write(create(os.O_APPEND), b"three")), os.pread(fd, 99, 0))


def case_flushes():
    ctx, fd = context(), create()
    show([perform(ctx, write(fd, b"text", rw_flags=flag)) for flag in (os.RWF_DSYNC, os.RWF_SYNC, os.RWF_HIPRI)])
    show([perform(ctx, write(create(flag), b"text")) for flag in (os.O_DSYNC, os.O_SYNC)])
    for target in fd, os.open("file", os.O_RDONLY), os.open(".", os.O_RDONLY):
        show(perform(ctx, iocb(FSYNC, target)), perform(ctx, iocb(FDSYNC, target)))


def case_direct():
    ctx, source, target = context(), aligned(4096), aligned(4096)
    os.close(create())
    fd = kernel.open(b"file", os.O_RDWR | os.O_DIRECT)
    if fd == "EINVAL":      # not all file systems have direct I/O
        fd = create()
    ctypes.memmove(source, b"text", 4)
    show(perform(ctx, iocb(PWRITE, fd, source, 4096)), perform(ctx, iocb(PREAD, fd, target, 4096)))
    show(ctypes.string_at(target))


def case_file_times():
    ctx, fd = context(), create()
    for request in write(fd, b"text"), write(fd, b""), iocb(PREAD, fd, room(), 4), iocb(FSYNC, fd):
        os.utime(fd, (1, 1))
        perform(ctx, request)
        show(os.fstat(fd).st_mtime != 1, os.fstat(fd).st_mtime < time.time() + LONG)


def case_batches():
    ctx, fd = context(), create()
    show(submit(ctx, *[write(fd, b"x" * size, data=size) for size in (1, 2, 3)]), reap(ctx, 3, 8))
    show(submit(ctx, write(fd, b"a"), write(-1, b"b"), write(fd, b"c")), reap(ctx, 1, 8), os.pread(fd, 1, 0))
    show(submit(ctx, write(fd, b"a"), write(fd, b"a")), reap(ctx, 0, 0), reap(ctx), reap(ctx), reap(ctx, 0, 8))


def case_full_context():
    """The capacity depends on the number of processors."""
    ctx, count = context(1), 0
    request = iocb(PREAD, create(), room(), 1)
    while (result := submit(ctx, request)) == 1:
        count += 1
    show(result, count >= 1, len(reap(ctx, count)) == count)
    show({perform(ctx, request) for _ in range(count + 9)})


def case_eventfd():
    ctx, fd, counter = context(), create(), os.eventfd(0)
    requests = [write(fd, b"text", flags=FLAG_RESFD, resfd=counter), iocb(FSYNC, fd, flags=FLAG_RESFD, resfd=counter)]
    for request in requests:
        show(submit(ctx, request), os.eventfd_read(counter), reap(ctx, 1, timeout=0))
    poll = select.epoll()
    poll.register(counter, select.EPOLLIN)
    show(perform(ctx, write(fd, b"text", resfd=counter)), poll.poll(0))
    show(submit(ctx, requests[1]), len(poll.poll(LONG)), os.eventfd_read(counter), reap(ctx))


def case_descriptors_closed_in_flight():
    ctx, fd, counter = context(), create(), os.eventfd(0)
    show(submit(ctx, iocb(FSYNC, fd, flags=FLAG_RESFD, resfd=counter)))
    os.dup2(fd, counter)
    os.close(fd)
    show(reap(ctx), os.fstat(counter).st_size)


def case_ring():
    """QEMU consumes events in user space."""
    ctx, fd, counter = context(), create(), os.eventfd(0)
    ring = (ctypes.c_uint32 * 8).from_address(ctx)
    for data in 5, 6:
        submit(ctx, write(fd, b"text", data=data, rw_flags=os.RWF_DSYNC, flags=FLAG_RESFD, resfd=counter))
        os.eventfd_read(counter)
        _, _, head, tail, _, _, incompatible, header_size = ring
        event = EVENT.unpack(ctypes.string_at(ctx + header_size + head * EVENT.size, EVENT.size))
        ring[2] = tail
        show(head, tail, incompatible, event[0], event[2], reap(ctx, 0, 1))


def case_timeouts():
    ctx, fd = context(), create()
    show(timed(lambda: reap(ctx, timeout=SHORT)), reap(ctx, timeout=0), kernel.io_getevents(ctx, 0, 1, room(), 0))
    submit(ctx, write(fd, b"text"))
    show(timed(lambda: reap(ctx, 2, timeout=SHORT)))
    show(timed(lambda: kernel.io_getevents(ctx, 1, 1, room(), pack("qq", -1, 10**9 + round(SHORT * 10**9)))))
    submit(ctx, iocb(FSYNC, fd))
    while not (events := reap(ctx, 0, 1)):
        pass
    show(events)


def case_other_threads():
    ctx, fd = context(), create()
    submit(ctx, write(fd, b"a", data=1))
    thread = later(lambda: submit(ctx, iocb(FSYNC, fd, data=2)))
    show(reap(ctx, 2))
    thread.join()
    thread = later(lambda: kernel.io_destroy(ctx))
    # Some kernels wake the waiter, and others leave it to its timeout.
    show(reap(ctx, timeout=10 * SHORT) in ("EINVAL", []))
    thread.join()


def case_signals():
    ctx = context()
    show(interrupt(lambda: reap(ctx)), interrupt(lambda: kernel.io_getevents(ctx, 1, 1, room(), 0)))
    show(interrupt(lambda: kernel.io_pgetevents(ctx, 1, 1, room(), 0, 0)))
    fd = create()
    show(interrupt(lambda: (submit(ctx, write(fd, b"text")), reap(ctx, 2))))


def case_signal_mask():
    ctx, caught, parent = context(), catch(signal.SIGUSR1), os.getpid()
    nothing, blocked = sigset(), sigset(signal.SIGUSR1)
    block(signal.SIGUSR1)
    os.kill(parent, signal.SIGUSR1)
    show(kernel.io_pgetevents(ctx, 1, 1, room(), timespec(SHORT), pack("qq", address(blocked), 8)), len(caught))
    show(kernel.io_pgetevents(ctx, 1, 1, room(), 0, pack("qq", address(nothing), 8)), len(caught))
    when_blocked(lambda: os.kill(parent, signal.SIGUSR1))
    show(kernel.io_pgetevents(ctx, 1, 1, room(), 0, pack("qq", address(nothing), 8)), len(caught))
    show(signal.pthread_sigmask(signal.SIG_BLOCK, []))


def case_destroy():
    ctx, other, fd, counter = context(), context(), create(), os.eventfd(0, os.EFD_NONBLOCK)
    show(submit(ctx, iocb(FSYNC, fd, flags=FLAG_RESFD, resfd=counter)), kernel.io_destroy(ctx))
    show(len(select.select([counter], [], [], LONG)[0]), kernel.msync(ctx, 4096, 0))
    show(kernel.io_destroy(ctx), submit(ctx, write(fd, b"text")), reap(ctx), perform(other, write(fd, b"text")))


def case_children():
    ctx, fd = context(), create()
    os.waitpid(spawn(lambda: show(submit(ctx, write(fd, b"text")), submit(context(), iocb(FSYNC, fd)))), 0)
    show(perform(ctx, write(fd, b"text")), perform(ctx, iocb(FSYNC, fd)))
