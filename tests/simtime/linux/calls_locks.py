"""File locks, System V IPC and POSIX message queues."""
import fcntl
import os
import signal
import time
from fcntl import F_GETLK, F_OFD_GETLK, F_OFD_SETLKW, F_SETLK, F_SETLKW, F_UNLCK, F_WRLCK

from linux import (BAD, CLOSED, LONG, SHORT, await_sleep, bad_times, block, interrupt, kernel, pack, room, show, spawn,
                   timed, timespec, unpack, when_blocked)

NOWAIT, REMOVE, STAT = 0o4000, 0, 2


def open_file():
    return os.open("lock", os.O_RDWR | os.O_CREAT)


def byte(number, kind=F_WRLCK):
    return pack("hhqqi4x", kind, 0, number, 1, 0)


def is_now(memory, offset):
    return abs(unpack("q", memory, offset)[0] - time.time()) < LONG


def case_flock():
    first, second = open_file(), open_file()
    show(kernel.flock(first, fcntl.LOCK_EX), kernel.flock(second, fcntl.LOCK_SH | fcntl.LOCK_NB))
    show(kernel.flock(CLOSED, fcntl.LOCK_EX), kernel.flock(first, 0))
    show(interrupt(lambda: kernel.flock(second, fcntl.LOCK_EX), lambda: kernel.flock(first, fcntl.LOCK_UN)))


def case_record_locks():
    fd, other = open_file(), open_file()
    show(kernel.fcntl(fd, F_SETLKW, BAD), kernel.fcntl(CLOSED, F_SETLKW, byte(0)),
         kernel.fcntl(fd, F_SETLKW, byte(0, 9)))
    holder = spawn(lambda: (kernel.fcntl(fd, F_SETLKW, byte(0)), signal.pause()))
    await_sleep(holder)
    for command in F_GETLK, F_OFD_GETLK:
        show(kernel.fcntl(fd, command, lock := byte(0)), unpack("i", lock, 24) == (holder,))
        show(kernel.fcntl(fd, command, lock := byte(1)), unpack("hhqqi", lock))
    show(kernel.fcntl(fd, F_SETLK, byte(0)))
    show(interrupt(lambda: kernel.fcntl(fd, F_SETLKW, byte(0)), lambda: os.kill(holder, signal.SIGKILL)))
    show(kernel.fcntl(fd, F_OFD_SETLKW, byte(1)), kernel.fcntl(other, F_GETLK, lock := byte(1)), unpack("i", lock, 24))
    show(interrupt(lambda: kernel.fcntl(other, F_OFD_SETLKW, byte(1)),
                   lambda: kernel.fcntl(fd, F_OFD_SETLKW, byte(1, F_UNLCK))))


def case_deadlock():
    fd = open_file()
    for length in 1, 3:
        kernel.fcntl(fd, F_SETLKW, byte(0))
        children = []
        for number in range(1, length + 1):
            children.append(spawn(lambda: [kernel.fcntl(fd, F_SETLKW, byte(n)) for n in (number, number - 1)]))
            await_sleep(children[-1])
        show(kernel.fcntl(fd, F_SETLKW, byte(length)), kernel.fcntl(fd, F_SETLK, byte(0, F_UNLCK)))
        show([os.waitpid(child, 0)[1] for child in children])


def case_lock_of_a_process_that_a_timer_kills():
    fd = open_file()
    source, sink = os.pipe()
    spawn(lambda: (kernel.fcntl(fd, F_SETLKW, byte(0)), os.write(sink, b"x"), signal.setitimer(0, SHORT),
                   signal.pause()))
    show(os.read(source, 1), kernel.fcntl(fd, F_SETLKW, byte(0)))


def case_messages():
    queue, message = kernel.msgget(0, 0o600), pack("q8s", 1, b"text")
    show(kernel.msgrcv(queue, room(), 8, 0, NOWAIT), kernel.msgsnd(queue, BAD, 8, 0),
         kernel.msgrcv(-1, room(), 8, 0, 0))
    show(interrupt(lambda: kernel.msgrcv(queue, room(), 8, 0, 0)))
    child = when_blocked(lambda: kernel.msgsnd(queue, message, 8, 0))
    show(kernel.msgrcv(queue, room(), 8, 0, 0), os.waitpid(child, 0)[1])
    while not kernel.msgsnd(queue, pack("q4096x", 1), 4096, NOWAIT):
        pass
    when_blocked(lambda: kernel.msgctl(queue, REMOVE))
    show(kernel.msgsnd(queue, pack("q4096x", 1), 4096, 0))


def case_semaphores():
    semaphore, down, up = kernel.semget(0, 1, 0o600), pack("Hhh", 0, -1, 0), pack("Hhh", 0, 1, 0)
    show(kernel.semop(semaphore, pack("Hhh", 0, -1, NOWAIT), 1), kernel.semop(semaphore, BAD, 1),
         kernel.semop(semaphore, up, 0))
    show(timed(lambda: kernel.semtimedop(semaphore, down, 1, timespec(SHORT))), unpack("Hhh", down))
    show([kernel.semtimedop(semaphore, down, 1, bad) for bad in bad_times()])
    show(interrupt(lambda: kernel.semop(semaphore, down, 1)))
    child = when_blocked(lambda: kernel.semop(semaphore, up, 1))
    show(kernel.semop(semaphore, down, 1), os.waitpid(child, 0)[1], kernel.semctl(semaphore, 0, 11) == os.getpid())
    when_blocked(lambda: kernel.semctl(semaphore, 0, REMOVE))
    show(kernel.semop(semaphore, down, 1))


def case_shared_memory():
    segment, status = kernel.shmget(0, 4096, 0o600), room()
    show(kernel.shmctl(segment, STAT, status), unpack("qqq", status, 48), is_now(status, 72),
         kernel.shmctl(segment, STAT, BAD))
    show(unpack("iiq", status, 80) == (os.getpid(), 0, 0), kernel.shmctl(segment, REMOVE))


def case_posix_queue():
    name = os.path.basename(os.getcwd()).encode() + os.environ["LINUX_RUN"].encode()
    fd = kernel.mq_open(name, os.O_RDWR | os.O_CREAT, 0o600, pack("8q", 0, 1, 8, 0, 0, 0, 0, 0))
    nonblocking = kernel.mq_open(name, os.O_RDWR | os.O_NONBLOCK)
    kernel.mq_unlink(name)

    def send(deadline=0):
        return kernel.mq_timedsend(fd, b"text", 4, 0, deadline)

    def receive(deadline=0):
        return kernel.mq_timedreceive(fd, room(), 8, 0, deadline)
    show(kernel.mq_timedreceive(nonblocking, room(), 8), kernel.mq_timedsend(CLOSED))
    show([receive(bad) for bad in bad_times()], receive(timespec(0)),
         timed(lambda: receive(timespec(time.time() + SHORT))))
    show(interrupt(lambda: receive(timespec(time.time() + LONG)), send))
    show(send(timespec(0)), timed(lambda: send(timespec(time.time() + SHORT))), interrupt(send, receive), receive())
    block(signal.SIGUSR2)
    show(kernel.mq_notify(fd, pack("qii48x", 0, signal.SIGUSR2, 0)))
    child = when_blocked(lambda: (send(), signal.pause()))
    show(signal.sigwaitinfo([signal.SIGUSR2]).si_pid == child)
    os.kill(child, signal.SIGKILL)
