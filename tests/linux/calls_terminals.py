"""Pseudo-terminals of which the run has both ends."""
import os
import pty
import signal
import time

from linux import LONG, await_sleep, show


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
