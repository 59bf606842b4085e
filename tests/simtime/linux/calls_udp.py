"""UDP sockets within the run."""
import os
import select
import socket
from socket import (AF_INET, IPPROTO_UDP, MSG_DONTWAIT, MSG_MORE, MSG_NOSIGNAL, MSG_PEEK, MSG_TRUNC, SO_ERROR,
                    SOCK_DGRAM, SOL_SOCKET)

from linux import BAD, SHORT, address, interrupt, kernel, pack, room, show, timed, timeval, unpack, when_blocked
from sockets import await_events, count, events, header, name, option, set_option

FIONREAD, IP_PKTINFO, IP_RECVTTL, UDP_CORK = 0x541b, 8, 12, 1


def new():
    return kernel.socket(AF_INET, SOCK_DGRAM, 0)


def own_name(fd):
    result = room(16)
    kernel.getsockname(fd, result, pack("i", 16))
    return result.raw


def bound():
    fd = new()
    kernel.bind(fd, name(0), 16)
    return fd, own_name(fd)


def case_send():
    (_, at), fd = bound(), new()
    show(events(fd), kernel.write(fd, b"x", 1), kernel.listen(fd, 1), kernel.accept(fd, 0, 0),
         kernel.bind(new(), at, 16))
    show([kernel.sendto(fd, room(size), size, 0, at, 16) for size in (0, 65507, 65508, 70000)], own_name(fd)[4:])
    show(kernel.sendto(fd, BAD, 1, 0, at, 16), kernel.sendto(fd, b"x", 1, 0, BAD, 16),
         kernel.sendto(fd, b"x", 1, 0, at, 3))
    show(kernel.sendto(fd, b"x", 1, 0, name(0), 16), kernel.sendto(fd, b"x", 1, socket.MSG_OOB, at, 16))
    show(kernel.sendto(fd, b"x", 1, 0, name(1, "::1"), 28), kernel.sendmsg(fd, BAD, 0))


def case_receive():
    (fd, at), (peer, peer_at), data, sender = bound(), bound(), room(), room(16)
    kernel.connect(peer, at, 16)
    show(kernel.recvfrom(fd, data, 9, MSG_DONTWAIT), kernel.read(fd, data, 0))
    show(interrupt(lambda: kernel.read(fd, data, 9), lambda: kernel.write(peer, b"abc", 3)))
    show([kernel.write(peer, text, len(text)) for text in (b"abcdef", b"", b"ghi", b"jkl")],
         await_events(fd, select.POLLIN))
    show(count(fd, FIONREAD), kernel.recvfrom(fd, data, 1, MSG_PEEK | MSG_TRUNC, sender, pack("i", 16)))
    message = header(room(2))
    show(sender.raw == peer_at, kernel.recvmsg(fd, message, 0), unpack("i", message, 48), kernel.read(fd, data, 9))
    show(kernel.read(fd, BAD, 9), kernel.recvfrom(fd, data, 9, socket.MSG_WAITALL), events(fd))
    kernel.setsockopt(fd, SOL_SOCKET, socket.SO_RCVTIMEO, timeval(SHORT * 4), 16)
    show(timed(lambda: kernel.read(fd, data, 1)))


def case_several():
    fd, at = bound()
    out, into = (pack("128s", b"".join(h.raw for h in headers)) for headers in
                 ([header(b"a", b"b", to=at), header(b"cde", to=at)], [header(room()), header(room())]))
    show(kernel.sendmmsg(new(), out, 2, 0), kernel.recvmmsg(fd, into, 2, 0, 0),
         unpack("i", into, 56), unpack("i", into, 120))
    show(kernel.recvmmsg(fd, into, 2, MSG_DONTWAIT, 0), kernel.sendmmsg(fd, out, 1, 0), kernel.sendmmsg(fd, out, 0, 0))
    show(kernel.recvmmsg(fd, into, 2, 0x10000, 0))      # MSG_WAITFORONE


def case_more():
    (fd, at), (other, other_at), sender = bound(), bound(), new()
    show(kernel.sendto(sender, b"a", 1, MSG_MORE), kernel.sendto(sender, b"a", 1, MSG_MORE, at, 16), events(fd))
    show(kernel.sendto(sender, b"b", 1, MSG_MORE, other_at, 16), kernel.write(sender, b"c", 1), os.read(fd, 9))
    show(events(other), kernel.connect(sender, at, 16), kernel.sendto(sender, b"", 0, MSG_MORE), events(fd))
    show(kernel.sendto(sender, b"", 0, 0), os.read(fd, 9))
    show(kernel.sendto(sender, b"a", 1, MSG_MORE), kernel.write(sender, b"", 0), os.read(fd, 9))
    for data, size in (room(65507), 65507), (room(70000), 70000), (BAD, 1), (room(65506), 65506):
        show(kernel.sendto(sender, b"a", 1, MSG_MORE), kernel.sendto(sender, data, size, MSG_MORE),
             kernel.write(sender, b"", 0), len(os.read(fd, 70000)))
    both = pack("128s", header(b"a").raw + header(b"b").raw)
    show(kernel.sendmmsg(sender, both, 2, MSG_MORE), kernel.sendmsg(sender, header(b"c"), 0), os.read(fd, 9))
    show(kernel.sendto(sender, b"lost", 4, MSG_MORE), kernel.close(sender), events(fd))


def case_cork():
    (fd, at), sender = bound(), new()
    show(kernel.connect(sender, at, 16), option(sender, IPPROTO_UDP, UDP_CORK))
    show(set_option(sender, IPPROTO_UDP, UDP_CORK, 1), option(sender, IPPROTO_UDP, UDP_CORK))
    show(kernel.write(sender, b"a", 1), kernel.sendto(sender, b"b", 1, MSG_MORE), kernel.write(sender, b"c", 1))
    show(set_option(sender, IPPROTO_UDP, UDP_CORK, 1), events(fd))
    show(set_option(sender, IPPROTO_UDP, UDP_CORK, 0), os.read(fd, 9))
    show(set_option(sender, IPPROTO_UDP, UDP_CORK, 0), events(fd), kernel.sendto(sender, b"d", 1, MSG_MORE))
    show(set_option(sender, IPPROTO_UDP, UDP_CORK, 0), os.read(fd, 9), kernel.write(sender, b"e", 1), os.read(fd, 9))


def case_connect():
    (fd, at), (peer, peer_at), data = bound(), bound(), room()
    show(kernel.connect(fd, peer_at, 16), kernel.sendto(new(), b"stranger", 8, 0, at, 16))
    show(kernel.sendto(peer, b"x", 1, 0, at, 16), kernel.read(fd, data, 9), kernel.getpeername(fd, data, pack("i", 16)))
    show(kernel.connect(fd, room(16), 16), kernel.getpeername(fd, data, pack("i", 16)), own_name(fd)[2:])


def case_refused():
    (gone, at), fd = bound(), new()
    kernel.close(gone), kernel.connect(fd, at, 16)
    for learn in (lambda: kernel.read(fd, room(), 1), lambda: kernel.write(fd, b"x", 1),
                  lambda: option(fd, SOL_SOCKET, SO_ERROR)):
        show(kernel.write(fd, b"x", 1), bool(select.select([fd], [], [])[0]), learn(), events(fd))


def case_shutdown():
    (fd, at), data = bound(), room()
    when_blocked(lambda: kernel.shutdown(fd, socket.SHUT_RD))
    show(kernel.read(fd, data, 9), kernel.recvfrom(fd, data, 9, MSG_DONTWAIT), kernel.connect(fd, at, 16))
    show(kernel.shutdown(fd, socket.SHUT_WR), kernel.sendto(fd, b"x", 1, MSG_NOSIGNAL))


def case_control():
    fd, at = bound()
    set_option(fd, 0, IP_PKTINFO, 1), set_option(fd, 0, IP_RECVTTL, 1), set_option(fd, 0, socket.IP_TTL, 7)
    for size in 256, 40, 8:
        control = room(size)
        message = header(room(), control=control)
        show(kernel.sendto(fd, b"x", 1, 0, at, 16), kernel.recvmsg(fd, message, 0),
             unpack("qi", message, 40), control.raw[:52])


def case_vectors():
    (fd, at), data = bound(), room(9)
    kernel.connect(fd, at, 16)
    vector = pack("qq", address(data), len(data))
    show(kernel.writev(fd, vector, 1), kernel.read(fd, data, 9))
    show(kernel.pwritev2(fd, vector, 1, -1, 0, 0), kernel.readv(fd, vector, 1))
