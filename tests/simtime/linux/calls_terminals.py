"""Pseudo-terminals of which the run has both ends."""
import os
import pty
import signal
import termios
import time
import tty

from linux import LONG, await_sleep, kernel, room, show, spawn, timed, unpack, when_blocked


def read_until(fd, end):
    text = b""
    while not text.endswith(end):
        text += os.read(fd, 1)
    return text


def on_terminal(action):
    pid, master = pty.fork()
    if not pid:
        action()
        os._exit(0)
    return pid, master


def case_controlling_terminal():
    def ask():
        fd, group = os.open("/dev/tty", os.O_RDWR), room()
        result = kernel.ioctl(fd, 0x5429, group)        # TIOCGSID
        os.write(fd, b"%r %r?" % (result, unpack("i", group)[0] == os.tcgetpgrp(fd) == os.getpid()))
        os.write(fd, os.read(fd, 99).upper())
        termios.tcdrain(fd)
        os.read(fd, 99)
    pid, master = on_terminal(ask)
    show(read_until(master, b"?"), os.tcgetpgrp(master) == pid, os.write(master, b"yes\n"),
         read_until(master, b"YES\r\n"))
    show(os.write(master, b"\4"), os.waitpid(pid, 0)[1], kernel.read(master, room(), 9))


def case_keys_and_hangup():
    def sleep():
        signal.signal(signal.SIGINT, signal.SIG_DFL)
        signal.signal(signal.SIGHUP, signal.SIG_DFL)
        os.write(1, b"!")
        time.sleep(LONG)
    for action in lambda fd: os.write(fd, b"\3"), lambda fd: os.write(fd, b"unread\n\3"), os.close:
        pid, master = on_terminal(sleep)
        read_until(master, b"!")
        await_sleep(pid)
        action(master)
        show(os.waitpid(pid, 0)[1])


def case_timeouts():
    master, slave = os.openpty()
    tty.setraw(slave)
    mode = termios.tcgetattr(slave)
    for tenths in 0, 1:
        mode[6][termios.VMIN], mode[6][termios.VTIME] = 0, tenths
        termios.tcsetattr(slave, termios.TCSANOW, mode)
        show(timed(lambda: kernel.read(slave, room(), 9), tenths / 10))
    when_blocked(lambda: (time.sleep(0.11), os.write(slave, b"x")))
    show(kernel.read(master, room(), 9))


def case_much_output():
    master, slave = os.openpty()
    child = spawn(lambda: os.write(slave, b"x" * 100000 + b"!"))
    size = 0
    while size < 100001:
        size += len(os.read(master, 3000))
    show(size, os.waitpid(child, 0)[1])
