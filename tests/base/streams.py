"""The kinds of stream that a tool can inherit, and the processes of the cases that use them."""
import contextlib
import fcntl
import os
import pty
import select
import socket
import subprocess
import tempfile
import termios
import time
import tty
from typing import Callable, Iterator

PATIENCE = int(os.environ.get('PATIENCE', '60'))
# A tool cannot open a sealed pipe through /proc, just as it cannot open another user's.
KINDS = ['socket', 'pipe', 'sealed', 'fifo', 'terminal']
UNPRIVILEGED = [] if os.geteuid() else ['setpriv', '--bounding-set=-dac_override', '--inh-caps=-dac_override']


def eventually(condition: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < deadline, f'timed out: {what}'
        time.sleep(0.01)


class Stream:
    """The tool inherits the descriptor `theirs`, and the test uses `ours`."""

    def __init__(self, kind: str, is_input: bool = False) -> None:
        self.kind = kind
        self.received = b''
        if kind == 'socket':
            self.ours, self.theirs = (end.detach() for end in socket.socketpair())
        elif kind == 'terminal':
            self.ours, self.theirs = pty.openpty()
            tty.setraw(self.theirs)
        else:
            reader, writer = open_fifo() if kind == 'fifo' else os.pipe()
            self.ours, self.theirs = (writer, reader) if is_input else (reader, writer)
        if kind == 'sealed':
            os.fchmod(self.theirs, 0)

    def stall(self) -> None:
        """Stops a terminal as Ctrl-S does, and fills any other stream with NUL bytes."""
        if self.kind == 'terminal':
            termios.tcflow(self.theirs, termios.TCOOFF)
            return
        os.set_blocking(self.theirs, False)
        with contextlib.suppress(BlockingIOError):
            while True:
                os.write(self.theirs, bytes(4096))
        os.set_blocking(self.theirs, True)

    def receive(self) -> bytes:
        """Ends a stall, and returns all output so far."""
        if self.kind == 'terminal':
            termios.tcflow(self.theirs, termios.TCOON)
        while select.select([self.ours], [], [], 0.01)[0]:
            self.received += os.read(self.ours, 1 << 16).replace(b'\0', b'')
        return self.received

    def await_text(self, text: bytes) -> None:
        eventually(lambda: text in self.receive(), f'{text!r} on a {self.kind}')

    def await_exit(self, process: 'subprocess.Popen[bytes]') -> bytes:
        eventually(lambda: self.receive() is not None and process.poll() is not None, f'the exit of {process.args!r}')
        return self.receive()

    def feed(self, data: bytes) -> None:
        """Returns when the tool has read the data."""
        os.write(self.ours, data)
        eventually(lambda: not any(fcntl.ioctl(self.theirs, termios.FIONREAD, bytes(4))), f'a read from a {self.kind}')


def open_fifo() -> 'tuple[int, int]':
    path = tempfile.mkdtemp(dir='.') + '/fifo'
    os.mkfifo(path)
    reader = os.open(path, os.O_RDONLY | os.O_NONBLOCK)
    os.set_blocking(reader, True)
    return reader, os.open(path, os.O_WRONLY)


@contextlib.contextmanager
def running(command: 'list[str]', stdin: int = subprocess.DEVNULL, stdout: int = subprocess.DEVNULL,
            stderr: 'int | None' = None) -> Iterator['subprocess.Popen[bytes]']:
    process = subprocess.Popen(UNPRIVILEGED + command, stdin=stdin, stdout=stdout, stderr=stderr)
    try:
        yield process
    finally:
        process.kill()
        process.wait()


def await_rest(process: 'subprocess.Popen[bytes]') -> None:
    """Returns when the process sleeps or has exited."""
    def is_at_rest() -> bool:
        with open(f'/proc/{process.pid}/stat', encoding='ascii') as stat:
            return stat.read().rpartition(')')[2].split()[0] in 'SZ'
    eventually(is_at_rest, f'a wait of {process.args!r}')
