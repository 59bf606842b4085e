"""TCP sockets within the run."""
import os
import select
import signal
import socket
import time
from socket import (AF_INET, AF_INET6, IPPROTO_IPV6, IPPROTO_TCP, MSG_DONTWAIT, MSG_NOSIGNAL, MSG_OOB, MSG_PEEK,
                    MSG_TRUNC, MSG_WAITALL, SHUT_RD, SHUT_RDWR, SHUT_WR, SO_ERROR, SO_REUSEADDR, SO_REUSEPORT,
                    SOCK_STREAM, SOL_SOCKET)

from linux import (BAD, CLOSED, LONG, SHORT, catch, interrupt, kernel, pack, room, show, spawn, timed, timeval, unpack,
                   when_blocked)
from sockets import await_events, count, events, header, name, option, set_option

FIONREAD = 0x541b


def new(flags=0):
    return kernel.socket(AF_INET, SOCK_STREAM | flags, 0)


def own_name(fd):
    result = room(16)
    kernel.getsockname(fd, result, pack("i", 16))
    return result


def listener(backlog=9):
    fd = new()
    kernel.bind(fd, name(0), 16), kernel.listen(fd, backlog)
    return fd, own_name(fd)


def pair():
    (server, at), client = listener(), new()
    kernel.connect(client, at, 16)
    accepted = kernel.accept(server, 0, 0)
    kernel.close(server)
    return client, accepted


def reset(fd):
    kernel.setsockopt(fd, SOL_SOCKET, socket.SO_LINGER, pack("ii", 1, 0), 8), kernel.close(fd)


def case_socket():
    show(kernel.socket(AF_INET, 99, 0), kernel.socket(AF_INET, SOCK_STREAM, 17), kernel.socket(99, SOCK_STREAM, 0))
    show(kernel.socketpair(AF_INET, SOCK_STREAM, 0, room()), kernel.socketpair(socket.AF_UNIX, SOCK_STREAM, 0, room()))
    for flags in 0, socket.SOCK_NONBLOCK, socket.SOCK_CLOEXEC:
        fd = new(flags)
        show(fd, os.get_blocking(fd), os.get_inheritable(fd), kernel.lseek(fd, 0, 0), oct(os.fstat(fd).st_mode))
    show(kernel.recvfrom(fd, room(), 1), kernel.sendto(fd, b"x", 1, MSG_NOSIGNAL), kernel.shutdown(fd, SHUT_WR))
    show(kernel.getpeername(fd, room(), pack("i", 16)), own_name(fd).raw, kernel.accept(fd, 0, 0), count(fd, FIONREAD))
    local = socket.socketpair()
    show(kernel.accept(local[0].fileno(), 0, 0))
    for bad in CLOSED, os.pipe()[0]:
        show(kernel.bind(bad, name(0), 16), kernel.listen(bad, 1), kernel.accept(bad, 0, 0), kernel.shutdown(bad, 0),
             kernel.connect(bad, name(1), 16), kernel.recvfrom(bad, room(), 1), kernel.sendto(bad, b"x", 1),
             kernel.recvmmsg(bad, header(room()), 1, 0, 0))


def case_bind():
    (server, at), fd = listener(), new()
    show(kernel.bind(fd, BAD, 16), kernel.bind(fd, name(0), 15), kernel.bind(fd, name(0), 999), kernel.bind(fd, at, 16))
    show(kernel.bind(fd, name(0, "::1"), 28), kernel.bind(server, name(0), 16))
    show(set_option(fd, SOL_SOCKET, SO_REUSEADDR, 1), kernel.bind(fd, at, 16))
    show(kernel.close(server), kernel.bind(fd, at, 16), kernel.listen(fd, 1), kernel.listen(fd, 5))
    size = pack("i", 2)
    show(kernel.getsockname(fd, room(), size), unpack("i", size), kernel.getsockname(fd, room(), pack("i", -1)))
    show(kernel.getsockname(fd, BAD, size), kernel.getsockname(fd, room(), BAD))
    for reuse in SO_REUSEADDR, SO_REUSEPORT:
        a, b = new(), new()
        set_option(a, SOL_SOCKET, reuse, 1), set_option(b, SOL_SOCKET, reuse, 1), kernel.bind(a, name(0), 16)
        show(kernel.bind(b, own_name(a), 16), kernel.listen(a, 1), kernel.listen(b, 1))


def case_time_wait():
    client, accepted = pair()
    at = own_name(accepted)
    show(kernel.close(accepted), kernel.read(client, room(), 1), kernel.close(client), kernel.bind(new(), at, 16))


def port_in_time_wait(ip, reuse):
    """The server listens on `ip`, and closes a connection to 127.0.0.1 first."""
    server, client = new(), new()
    if reuse:
        set_option(server, SOL_SOCKET, reuse, 1)
    kernel.bind(server, name(0, ip), 16), kernel.listen(server, 1)
    port = unpack("!H", own_name(server), 2)[0]
    kernel.connect(client, name(port), 16), kernel.close(kernel.accept(server, 0, 0)), kernel.close(server)
    kernel.read(client, room(), 1), kernel.close(client)
    return port


def case_time_wait_addresses():
    def bind(port, ip, reuse):
        fd = new()
        if reuse:
            set_option(fd, SOL_SOCKET, reuse, 1)
        result = kernel.bind(fd, name(port, ip), 16) or kernel.listen(fd, 1)
        kernel.close(fd)
        return result

    for listened in "127.0.0.1", "0.0.0.0":
        for before in 0, SO_REUSEADDR, SO_REUSEPORT:
            port = port_in_time_wait(listened, before)
            show([bind(port, ip, reuse) for ip in ("127.0.0.2", "127.0.0.1", "0.0.0.0")
                  for reuse in (0, SO_REUSEADDR, SO_REUSEPORT)])
    for ip, v6_only in ("::", 1), ("::", 0), ("::ffff:127.0.0.1", 0), ("::ffff:127.0.0.2", 0):
        fd = kernel.socket(AF_INET6, SOCK_STREAM, 0)
        if fd != "EAFNOSUPPORT":
            set_option(fd, IPPROTO_IPV6, socket.IPV6_V6ONLY, v6_only)
            show(kernel.bind(fd, name(port_in_time_wait("127.0.0.1", 0), ip), 28))


def case_dual_stack():
    server, peer, size = kernel.socket(AF_INET6, SOCK_STREAM, 0), room(28), pack("i", 99)
    if server == "EAFNOSUPPORT":
        return
    show(set_option(server, IPPROTO_IPV6, socket.IPV6_V6ONLY, 0), kernel.bind(server, name(0, "::ffff:127.0.0.1"), 28))
    show(kernel.listen(server, 1), set_option(server, IPPROTO_IPV6, socket.IPV6_V6ONLY, 1))
    show(kernel.connect(new(), name(unpack("!H", own_name(server), 2)[0]), 16), kernel.accept(server, peer, size))
    show(peer.raw[4:], unpack("i", size))


def case_accept():
    (server, at), client, peer = listener(), new(), room(16)
    show(events(server), kernel.read(server, peer, 1), kernel.sendto(server, b"x", 1, MSG_NOSIGNAL))
    show(kernel.connect(server, at, 16), kernel.accept4(server, 0, 0, 1), count(server, FIONREAD))
    show(interrupt(lambda: kernel.accept(server, 0, 0) == "EINTR", lambda: kernel.connect(new(), at, 16)))
    kernel.connect(client, at, 16), set_option(server, IPPROTO_TCP, socket.TCP_NODELAY, 1)
    show(await_events(server, select.POLLIN))
    fd = kernel.accept4(server, peer, pack("i", 16), socket.SOCK_NONBLOCK)
    show(peer.raw == own_name(client).raw, os.get_blocking(fd), kernel.listen(fd, 1), events(server), events(fd))
    kernel.setsockopt(server, SOL_SOCKET, socket.SO_RCVTIMEO, timeval(SHORT * 4), 16)
    show(timed(lambda: kernel.accept(server, 0, 0)))
    os.set_blocking(server, False)
    show(kernel.accept(server, 0, 0), kernel.connect(new(), at, 16), await_events(server, select.POLLIN))
    show(kernel.accept(server, peer, BAD), kernel.accept4(fd, 0, 0, 0))


def case_listener_ends():
    (server, at), client = listener(), new()
    show(kernel.connect(client, at, 16), await_events(server, select.POLLIN), kernel.close(server))
    show(kernel.read(client, room(), 1), kernel.connect(new(), at, 16))
    server, at = listener()
    when_blocked(lambda: kernel.shutdown(server, SHUT_RD))
    show(kernel.accept(server, 0, 0), kernel.listen(server, 1), kernel.connect(new(), own_name(server), 16))


def case_connect():
    (_, at), fd, idle = listener(), new(), new()
    kernel.bind(idle, name(0), 16)
    nobody = own_name(idle)
    show(kernel.connect(fd, BAD, 16), kernel.connect(fd, at, 3), kernel.connect(fd, name(1, "::1"), 28))
    show(kernel.connect(fd, nobody, 16), option(fd, SOL_SOCKET, SO_ERROR), kernel.connect(fd, at, 16))
    show(kernel.connect(fd, at, 16), kernel.bind(fd, name(0), 16), kernel.write(fd, b"x", 1))
    show(kernel.connect(fd, room(16), 16), kernel.connect(fd, at, 16))
    fd = new(socket.SOCK_NONBLOCK)
    show(kernel.connect(fd, at, 16), await_events(fd, select.POLLOUT), option(fd, SOL_SOCKET, SO_ERROR))
    show(kernel.connect(fd, at, 16), kernel.connect(fd, at, 16))
    for learn in (lambda: option(fd, SOL_SOCKET, SO_ERROR), lambda: kernel.connect(fd, nobody, 16),
                  lambda: kernel.read(fd, room(), 1), lambda: kernel.sendto(fd, b"x", 1, MSG_NOSIGNAL)):
        fd = new(socket.SOCK_NONBLOCK)
        show(kernel.connect(fd, nobody, 16), await_events(fd, select.POLLOUT), learn(),
             option(fd, SOL_SOCKET, SO_ERROR))


def case_disconnect_unconnected():
    (_, at), fd = listener(), new()
    show(kernel.bind(fd, name(0), 16), kernel.connect(fd, room(16), 16), kernel.connect(fd, at, 16))


def case_backlog():
    server, at = listener(1)
    for _ in range(2):
        show(kernel.connect(new(), at, 16))
    late, slow = new(socket.SOCK_NONBLOCK), new()
    time.sleep(SHORT)
    show(kernel.connect(late, at, 16), events(late), kernel.connect(late, at, 16), kernel.write(late, b"x", 1))
    show(kernel.read(late, room(), 1), kernel.getpeername(late, room(), pack("i", 16)))
    kernel.setsockopt(slow, SOL_SOCKET, socket.SO_SNDTIMEO, timeval(SHORT * 4), 16)
    show(timed(lambda: kernel.connect(slow, at, 16)), kernel.close(slow))
    show(kernel.accept(server, 0, 0), await_events(late, select.POLLOUT))


def case_receive():
    (a, b), data, size = pair(), room(), pack("i", 16)
    show(kernel.recvfrom(b, data, 9, MSG_DONTWAIT), kernel.read(b, data, 0), kernel.recvfrom(b, data, 1, MSG_OOB))
    show(interrupt(lambda: kernel.recvfrom(b, data, 9), lambda: kernel.write(a, b"abc", 3)))
    show(kernel.write(a, b"abcdef", 6), kernel.recvfrom(b, data, 2, MSG_PEEK), count(b, FIONREAD),
         kernel.read(b, BAD, 1))
    show(kernel.recvfrom(b, data, 2, 0, room(), size), unpack("i", size), kernel.recvfrom(b, data, 1, MSG_TRUNC))
    when_blocked(lambda: kernel.write(a, b"ghi", 3))
    show(kernel.recvfrom(b, data, 6, MSG_WAITALL), data.value, kernel.recvmsg(b, header(data), socket.MSG_ERRQUEUE))
    show(kernel.sendmsg(a, header(b"jk", b"", b"l"), 0), kernel.recvmsg(b, header(data), 0), kernel.recvmsg(b, BAD, 0))
    show(kernel.sendmmsg(a, header(b"m"), 1, 0), kernel.recvmmsg(b, header(data), 1, 0, 0), kernel.write(a, BAD, 1))
    kernel.setsockopt(b, SOL_SOCKET, socket.SO_RCVTIMEO, timeval(SHORT * 4), 16)
    show(timed(lambda: kernel.read(b, data, 1)), kernel.write(a, b"x", 1), kernel.recvfrom(b, data, 9, MSG_WAITALL))


def await_unread(fd, size):
    while count(fd, FIONREAD)[0] < size:
        time.sleep(SHORT)


def send_singly(a, b, size):
    data = bytes(i % 251 for i in range(size))
    set_option(a, IPPROTO_TCP, socket.TCP_NODELAY, 1)
    for byte in data:
        os.write(a, bytes([byte]))
    await_unread(b, size)
    return data


def case_small_segments():
    (a, b), data = pair(), room(4000)
    sent = send_singly(a, b, 1000)
    show(kernel.recvfrom(b, data, 4000, MSG_PEEK), data.raw[:1000] == sent, os.read(b, 4000) == sent)
    for receive in (lambda: len(os.read(b, 4000)), lambda: kernel.recvmsg(b, header(data), MSG_PEEK | MSG_DONTWAIT),
                    lambda: kernel.recvfrom(b, 0, 4000, MSG_TRUNC)):
        send_singly(a, b, 1000), os.write(b, b"x")
        show(receive())
    a, b = pair()
    sent = send_singly(a, b, 1000)
    show(kernel.shutdown(a, SHUT_WR), await_events(b, select.POLLRDHUP), os.read(b, 4000) == sent, os.read(b, 1))
    a, b = pair()
    sent = send_singly(a, b, 1000)
    show(reset(a), await_events(b, select.POLLERR), os.read(b, 4000) == sent)


def case_discard():
    (a, b), data, size = pair(), room(), pack("i", 16)
    show(kernel.recvfrom(b, 0, 2, MSG_TRUNC | MSG_DONTWAIT), kernel.write(a, b"abcdefgh", 8))
    show(kernel.recvfrom(b, 0, 2, MSG_TRUNC), kernel.recvfrom(b, data, 1, MSG_TRUNC, room(), size), unpack("i", size))
    show(kernel.recvfrom(b, data, 99, MSG_TRUNC | MSG_PEEK), kernel.recvfrom(b, 0, 2, MSG_TRUNC | MSG_PEEK), data.value)
    message = header(data, to=bytes(16), control=bytes(32))
    show(kernel.recvmsg(b, message, MSG_TRUNC | MSG_PEEK), unpack("i", message, 8), unpack("qi", message, 40))
    show(kernel.recvfrom(b, 0, 0, MSG_TRUNC), kernel.read(b, data, 2), data.value, kernel.recvfrom(b, 0, 99, MSG_TRUNC))
    show(interrupt(lambda: kernel.recvfrom(b, 0, 9, MSG_TRUNC), lambda: kernel.write(a, b"abc", 3)))
    kernel.write(a, b"abc", 3), when_blocked(lambda: kernel.write(a, room(1 << 20), 1 << 20))
    show(kernel.recvfrom(b, 0, 2 + (1 << 20), MSG_TRUNC | MSG_WAITALL), kernel.recvfrom(b, 0, 9, MSG_TRUNC))
    show(kernel.write(a, room(20000), 20000), await_unread(b, 20000))
    show(kernel.recvfrom(b, 0, 30000, MSG_TRUNC | MSG_PEEK), kernel.recvfrom(b, 0, 30000, MSG_TRUNC))
    show(kernel.write(a, b"end", 3), kernel.shutdown(a, SHUT_WR))
    show(kernel.recvfrom(b, 0, 9, MSG_TRUNC | MSG_WAITALL), kernel.recvfrom(b, 0, 9, MSG_TRUNC))
    a, b = pair()
    show(kernel.write(a, b"abc", 3), reset(a), await_events(b, select.POLLERR))
    show([kernel.recvfrom(b, 0, 9, MSG_TRUNC | MSG_WAITALL) for _ in range(3)])


def case_full_buffers():
    (a, b), data, sent = pair(), room(1 << 16), 0
    while isinstance(result := kernel.sendto(a, data, len(data), MSG_DONTWAIT), int):
        sent += result
    show(result)
    spawn(lambda: (kernel.close(a), show(len(os.fdopen(b, "rb").read()) - sent)))
    kernel.close(b)
    result = await_events(a, select.POLLOUT), kernel.write(a, room(5 << 20), 5 << 20), kernel.close(a), os.wait()[1]
    show(result)


def case_shutdown():
    data, broken = room(), catch(signal.SIGPIPE)
    for how in SHUT_RD, SHUT_WR, SHUT_RDWR, 3:
        a, b = pair()
        show(kernel.shutdown(a, how), events(a), kernel.recvfrom(a, data, 9, MSG_DONTWAIT), kernel.write(a, b"x", 1))
        show(await_events(b, select.POLLIN), kernel.read(b, data, 9), len(broken))
    a, b = pair()
    show(kernel.write(a, b"abc", 3), kernel.shutdown(a, SHUT_WR), kernel.shutdown(b, SHUT_WR))
    show(await_events(a, select.POLLIN), await_events(b, select.POLLRDHUP), kernel.read(b, data, 9))
    show(kernel.read(b, data, 9), kernel.read(a, data, 9), kernel.shutdown(a, SHUT_RDWR))


def case_close():
    (a, b), data = pair(), room()
    copy = os.dup(a)
    show(kernel.close(a), events(b), kernel.close(copy), await_events(b, select.POLLIN), kernel.read(b, data, 9))
    show(kernel.write(b, b"x", 1), await_events(b, select.POLLERR), kernel.read(b, data, 9))
    show(kernel.sendto(b, b"x", 1, MSG_NOSIGNAL), events(b), kernel.getpeername(b, data, pack("i", 16)))
    a, b = pair()
    show(kernel.write(b, b"unread", 6), await_events(a, select.POLLIN), kernel.close(a), kernel.read(b, data, 9))
    a, b = pair()
    show(kernel.write(a, b"last", 4), reset(a), await_events(b, select.POLLERR), kernel.read(b, data, 9))
    show(kernel.read(b, data, 9), kernel.read(b, data, 9), kernel.shutdown(b, SHUT_WR))
    a, b = pair()
    show(reset(a), await_events(b, select.POLLERR), *[kernel.sendto(b, b"x", 1, MSG_NOSIGNAL) for _ in range(2)])


def case_edges():
    (server, at), client, poll = listener(), new(socket.SOCK_NONBLOCK), select.epoll()
    poll.register(server, select.EPOLLIN | select.EPOLLET)
    for fd in client, new():
        kernel.connect(fd, at, 16)
        show(poll.poll(LONG), poll.poll(0))
    poll.register(client, select.EPOLLIN | select.EPOLLRDHUP | select.EPOLLET)
    accepted = kernel.accept(server, 0, 0)
    for action in (lambda: kernel.write(accepted, b"x", 1),) * 2 + (lambda: kernel.close(accepted),):
        show(action(), poll.poll(LONG), poll.poll(0))


def case_connect_edges():
    (_, at), idle = listener(), new()
    kernel.bind(idle, name(0), 16)
    for flags in socket.SOCK_NONBLOCK, 0:
        for wanted in select.EPOLLOUT, select.EPOLLOUT | select.EPOLLIN | select.EPOLLRDHUP:
            for to in at, own_name(idle):
                fd, poll = new(flags), select.epoll()
                poll.register(fd, wanted | select.EPOLLET), poll.poll(0)
                result = kernel.connect(fd, to, 16)
                edges = [bits for _, bits in poll.poll(LONG)]
                # A blocking connect has returned the error, and left the socket unconnected.
                show(result, edges if flags else len(edges), poll.poll(0))


def case_shutdown_edges():
    for how in SHUT_RD, SHUT_WR, SHUT_RDWR:
        (a, _), poll = pair(), select.epoll()
        poll.register(a, select.EPOLLOUT | select.EPOLLIN | select.EPOLLET), poll.poll(0)
        show(kernel.shutdown(a, how), [bits for _, bits in poll.poll(LONG)])


def case_copies():
    (a, b), (source, sink), offset, data = pair(), os.pipe(), pack("q", 2), room()
    file = os.open("file", os.O_RDWR | os.O_CREAT)
    os.pwrite(file, b"abcdef", 0)
    show(kernel.sendfile(a, file, offset, 99), unpack("q", offset), kernel.sendfile(a, file, 0, 1))
    show(kernel.sendfile(a, CLOSED, 0, 1), kernel.splice(source, 0, a, 0, 9, 2),
         kernel.recvfrom(b, data, 1, MSG_WAITALL))
    show(kernel.sendfile(a, file, 0, 0), kernel.recvfrom(b, data, 4, MSG_WAITALL), kernel.write(a, b"xyz", 3))
    show(kernel.splice(b, 0, sink, 0, 9, 0), kernel.splice(source, 0, b, 0, 9, 0), kernel.read(a, data, 9), data.value)
    show(kernel.pwritev2(a, pack("qq", 0, 0), 1, 0, 0, 0), kernel.pread64(a, data, 1, 0))


def case_options():
    (server, _), (fd, _) = listener(), pair()
    for which in socket.SO_TYPE, socket.SO_DOMAIN, socket.SO_PROTOCOL, socket.SO_ACCEPTCONN, SO_ERROR, 999:
        show(option(fd, SOL_SOCKET, which), option(server, SOL_SOCKET, which), set_option(fd, SOL_SOCKET, which, 1))
    for level, which in ((SOL_SOCKET, socket.SO_KEEPALIVE), (SOL_SOCKET, socket.SO_SNDBUF), (0, socket.IP_TTL),
                         (IPPROTO_TCP, socket.TCP_NODELAY), (IPPROTO_TCP, socket.TCP_KEEPIDLE),
                         (IPPROTO_TCP, socket.TCP_USER_TIMEOUT), (IPPROTO_IPV6, socket.IPV6_V6ONLY)):
        show([(set_option(fd, level, which, value), option(fd, level, which)) for value in (99, 0, 9999)])
    show(kernel.setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, BAD, 4),
         kernel.setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, b"x", 1))
    show(kernel.getsockopt(fd, SOL_SOCKET, SO_ERROR, room(), BAD),
         kernel.getsockopt(fd, SOL_SOCKET, 4, BAD, pack("i", 4)))
    show(option(fd, IPPROTO_TCP, socket.TCP_INFO)[0] & 255, option(server, IPPROTO_TCP, socket.TCP_INFO)[0] & 255)


def case_small_buffers():
    (server, at), client, sent = listener(), new(), 0
    set_option(server, SOL_SOCKET, socket.SO_RCVBUF, 4096), set_option(client, SOL_SOCKET, socket.SO_SNDBUF, 4096)
    kernel.connect(client, at, 16)
    accepted = kernel.accept(server, 0, 0)
    while isinstance(result := kernel.sendto(client, room(1000), 1000, MSG_DONTWAIT), int):
        sent += result
    show(result, sent < 50000, kernel.recvfrom(accepted, room(sent), sent, MSG_WAITALL) == sent)
