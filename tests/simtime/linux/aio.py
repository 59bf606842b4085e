"""The tools of the cases that use Linux AIO."""
import mmap
import struct

from linux import LONG, address, kernel, pack, room, timespec, unpack

PREAD, PWRITE, FSYNC, FDSYNC, POLL, NOOP, PREADV, PWRITEV = 0, 1, 2, 3, 5, 6, 7, 8
FLAG_RESFD, FLAG_IOPRIO = 1, 2
EVENT = struct.Struct("QQqq")

kept = []       # the memory of requests, which must outlive them


def context(size=8):
    result = pack("Q", 0)
    assert kernel.io_setup(size, result) == 0
    return unpack("Q", result)[0]


def iocb(opcode, fd, buffer=0, size=0, offset=0, data=0, rw_flags=0, flags=0, resfd=0, priority=0, reserved=0):
    at = buffer if isinstance(buffer, int) else address(buffer)
    block = pack("QIIHHiqqqQIi", data, 77, rw_flags, opcode, priority, fd, at, size, offset, reserved, flags, resfd)
    kept.extend((buffer, block))
    return block


def write(fd, text, offset=0, **fields):
    return iocb(PWRITE, fd, pack(f"{len(text)}s", text), len(text), offset, **fields)


def iovecs(*buffers):
    kept.extend(buffers)
    return pack("qq" * len(buffers), *[word for buffer in buffers for word in (address(buffer), len(buffer))])


def pointers(*blocks):
    return pack("q" * len(blocks), *[block if isinstance(block, int) else address(block) for block in blocks])


def submit(ctx, *blocks):
    return kernel.io_submit(ctx, len(blocks), pointers(*blocks))


def reap(ctx, least=1, most=None, timeout=LONG):
    """Returns the data and the result of each event, sorted because Linux promises no order; or an error."""
    most = least if most is None else most
    events = room(EVENT.size * (most + 1))
    count = kernel.io_getevents(ctx, least, most, events, timespec(timeout))
    if isinstance(count, str):
        return count
    return sorted((data, result) for data, _, result, _ in EVENT.iter_unpack(events.raw[:count * EVENT.size]))


def perform(ctx, block):
    """Returns the result of one request, or the error of io_submit."""
    submitted = submit(ctx, block)
    return reap(ctx)[0][1] if submitted == 1 else submitted


def aligned(size):
    return kernel.mmap(0, size, mmap.PROT_READ | mmap.PROT_WRITE, mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS, -1, 0)
