"""Descriptors, and transfers through pipes and eventfds."""
import os

from linux import BAD, CLOSED, address, interrupt, kernel, pack, room, show, spawn, unpack

SIZE = 200000


def vector(memory):
    return pack("qq", address(memory), len(memory))


def drain(fd, size):
    while size:
        size -= len(os.read(fd, size))


def case_descriptors():
    fds = room()
    show(kernel.pipe(fds), kernel.pipe(BAD), kernel.pipe2(room(), os.O_NONBLOCK), kernel.pipe2(fds, 1))
    source, sink = unpack("ii", fds)
    show(kernel.dup2(sink, 50), kernel.dup3(source, 51, 0), kernel.dup3(50, 50, 0), kernel.dup2(CLOSED, 50))
    show(kernel.write(50, b"x", 1), kernel.read(51, fds, 9), kernel.close(sink), kernel.close(sink))
    show(kernel.close_range(50, 50, 0), kernel.close_range(2, 1, 0), kernel.read(51, fds, 9))


def case_read():
    source, sink = os.pipe()
    data = room()
    for call in (lambda fd: kernel.read(fd, data, 9), lambda fd: kernel.readv(fd, vector(data), 1)):
        show(interrupt(lambda: call(source), lambda: os.write(sink, b"abc")), call(CLOSED))


def case_write():
    source, sink = os.pipe()
    data = room(SIZE)
    for call in (lambda fd: kernel.write(fd, data, SIZE), lambda fd: kernel.writev(fd, vector(data), 1)):
        child = spawn(lambda: drain(source, SIZE))
        show(call(sink), call(CLOSED), os.waitpid(child, 0)[1])
    show(kernel.write(sink, BAD, 1), kernel.write(sink, data, 0))
    os.close(source)
    show(kernel.write(sink, data, 1))


def case_copies():
    source, sink = os.pipe()
    out, into = os.pipe()
    for call in lambda: kernel.tee(source, into, 9, 0), lambda: kernel.splice(source, 0, into, 0, 9, 0):
        show(interrupt(call, lambda: os.write(sink, b"abc")), os.read(out, 9))
        os.write(sink, b"x")
        os.read(source, 9)
    with open("file", "w") as file:
        file.write("text")
    show(kernel.sendfile(sink, os.open("file", 0), 0, 9), kernel.sendfile(CLOSED, source, 0, 9))


def case_eventfd():
    fd, count = kernel.eventfd2(0, 0), room()
    show(interrupt(lambda: kernel.read(fd, count, 8), lambda: kernel.write(fd, pack("q", 5), 8)), unpack("q", count))
