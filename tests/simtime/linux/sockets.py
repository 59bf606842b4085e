"""The tools of the socket cases."""
import ctypes
import select
import socket
import struct

from linux import LONG, address, kernel, pack, unpack

ALL = select.POLLIN | select.POLLOUT | select.POLLPRI | select.POLLRDHUP
kept = []               # memory that a header points to


def name(port, ip="127.0.0.1"):
    family = socket.AF_INET6 if ":" in ip else socket.AF_INET
    return struct.pack("H", family) + struct.pack("!H", port) + bytes(4 * (":" in ip)) + \
        socket.inet_pton(family, ip) + bytes(8)


def header(*pieces, to=b"", control=b""):
    """An mmsghdr, which starts with a msghdr."""
    def at(data):
        kept.append(ctypes.create_string_buffer(data) if isinstance(data, bytes) else data)
        return address(kept[-1])
    vector = pack("qq" * len(pieces), *[word for piece in pieces for word in (at(piece), len(piece))])
    return pack("8q", len(to) and at(to), len(to), at(vector), len(pieces),
                len(control) and at(control), len(control), 0, 0)


def events(fd, wanted=ALL, seconds=0):
    poll = select.poll()
    poll.register(fd, wanted)
    found = sum(bits for _, bits in poll.poll(seconds * 1000))
    return "|".join(n for n in ("IN", "OUT", "PRI", "RDHUP", "ERR", "HUP") if found & getattr(select, "POLL" + n))


def await_events(fd, wanted):
    events(fd, wanted, LONG)
    return events(fd)


def option(fd, level, which):
    value = pack("i", 0)
    return kernel.getsockopt(fd, level, which, value, pack("i", 4)) or unpack("i", value)


def set_option(fd, level, which, value):
    return kernel.setsockopt(fd, level, which, pack("i", value), 4)


def count(fd, request):
    value = pack("i", 0)
    return kernel.ioctl(fd, request, value) or unpack("i", value)
