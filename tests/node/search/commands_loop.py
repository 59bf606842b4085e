"""A small event loop for commands_world.py.

Each system call costs a stop of the tracer under simtime, so asyncio would take longer to import than a seed to run.
A task is a generator.  It yields the milliseconds that it sleeps, or (PREDICATE, MS) to wait at most that long.
"""
import _signal as signal
import _socket as socket
import os
import select
import time


class Loop:
    def __init__(self):
        self.began = time.monotonic()
        self.now = 0.0
        self.tasks = []                 # [due, predicate, generator]
        self.readers = {}
        self.children = {}
        reader, writer = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
        signal.signal(signal.SIGCHLD, lambda *_: None)
        signal.set_wakeup_fd(writer)
        self.readers[reader] = lambda: self.reap(reader)

    def start(self, task):
        if task:
            self.tasks.append([self.now, None, task])

    def later(self, ms, call):
        def task():
            yield ms
            call()
        self.start(task())

    def spawn(self, argv, exited, output):
        """Starts a program; `exited` gets its status, which is negative for a signal."""
        flags = os.O_WRONLY | os.O_CREAT | os.O_APPEND
        files = [(os.POSIX_SPAWN_OPEN, fd, path, flags, 0o600) for fd, path in ((1, output), (2, output + ".err"))]
        pid = os.posix_spawnp(argv[0], argv, os.environ, file_actions=files, setsigdef=[signal.SIGPIPE])
        self.children[pid] = exited
        return pid

    def reap(self, reader):
        os.read(reader, 4096)
        while self.children:
            pid, status = os.waitpid(-1, os.WNOHANG)
            if not pid:
                return
            self.children.pop(pid)(os.waitstatus_to_exitcode(status))

    def resume_due(self):
        """True if a task ran."""
        due = [task for task in self.tasks if task[0] <= self.now or (task[1] and task[1]())]
        for task in due:
            wait = next(task[2], None)
            if wait is None:
                self.tasks.remove(task)
            else:
                task[1], ms = wait if isinstance(wait, tuple) else (None, wait)
                task[0] = self.now + ms
        return bool(due)

    def run(self, main):
        self.start(main)
        while main.gi_frame:
            if self.resume_due():
                continue
            wait = min(task[0] for task in self.tasks) - self.now
            ready = select.select(list(self.readers), [], [], wait / 1000 + 1e-5)[0]
            self.now = round((time.monotonic() - self.began) * 1000, 3)
            for fd in ready:
                if fd in self.readers:
                    self.readers[fd]()


class Connection:
    """Lines over a Unix socket.  `heard` gets each line, and None at the end."""

    def __init__(self, loop, where, heard):
        self.loop, self.heard, self.rest = loop, heard, b""
        accepted = isinstance(where, int)
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM, 0, where if accepted else None)
        self.open = accepted or self.socket.connect_ex(where) == 0
        if self.open:
            loop.readers[self.socket.fileno()] = self.read

    def read(self):
        try:
            data = self.socket.recv(1 << 16, socket.MSG_DONTWAIT)
        except BlockingIOError:
            return
        except ConnectionError:
            data = b""
        *lines, self.rest = (self.rest + data).split(b"\n")
        for line in lines:
            self.heard(line)
        if not data:
            self.close()
            self.heard(None)

    def send(self, line):
        try:
            if self.open:
                self.socket.send(line + b"\n", socket.MSG_DONTWAIT)
        except (BlockingIOError, ConnectionError):
            pass

    def shutdown(self):
        if self.open:
            self.socket.shutdown(socket.SHUT_WR)

    def close(self):
        if self.open:
            del self.loop.readers[self.socket.fileno()]
        self.open = False
        self.socket.close()


def listen(loop, path, accepted):
    """`accepted` gets the descriptor of each connection."""
    listener = socket.socket(socket.AF_UNIX)
    listener.bind(path)
    listener.listen(64)
    loop.readers[listener.fileno()] = lambda: accepted(listener._accept()[0])
