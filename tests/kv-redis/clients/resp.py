"""A Redis connection that keeps every byte of a reply, and the two encodings of a command."""
import socket
from typing import NamedTuple

TIMEOUT_S = 60
BULK_TYPES = b"$=!"
ELEMENTS_PER_COUNT = {b"*": 1, b"~": 1, b">": 1, b"%": 2}
ESCAPES = {ord(byte): b"\\" + letter.encode() for byte, letter in zip('"\\\n\r\t\a\b', '"\\nrtab')}


class Reply(NamedTuple):
    """Two replies are equal exactly if their bytes are equal."""
    head: bytes  # the first line, with its type byte and its CRLF
    body: bytes = b""  # the content of a bulk string, with its CRLF
    elements: tuple = ()

    @property
    def type(self):
        return self.head[:1]

    @property
    def text(self):
        return self.body[:-2]

    def __bytes__(self):
        return self.head + self.body + b"".join(map(bytes, self.elements))


OK = Reply(b"+OK\r\n")
QUEUED = Reply(b"+QUEUED\r\n")
CLOSED = Reply(b"(connection closed)")
SILENT = Reply(b"(no reply)")


class Connection:
    def __init__(self, path):
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(TIMEOUT_S)
        self.socket.connect(path)
        self.input = self.socket.makefile("rb")

    def close(self):
        self.input.close()
        self.socket.close()

    def send(self, data):
        try:
            self.socket.sendall(data)
        except ConnectionError:
            pass  # The next call of `receive` returns CLOSED.

    def receive(self):
        try:
            return self.parse()
        except (ConnectionError, EOFError):
            return CLOSED
        except TimeoutError:
            return SILENT

    def parse(self):
        head = self.input.readline()
        if not head:
            raise EOFError
        kind, count = head[:1], head[1:-2]
        if kind in BULK_TYPES and count.isdigit():
            return Reply(head, body=self.input.read(int(count) + 2))
        if kind in ELEMENTS_PER_COUNT and count.isdigit():
            return Reply(head, elements=tuple(self.parse() for _ in range(int(count) * ELEMENTS_PER_COUNT[kind])))
        return Reply(head)

    def call(self, *words):
        self.send(as_array(words))
        return self.receive()


def as_array(words):
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)


def double_quoted(word):
    def escaped(byte):
        if byte in ESCAPES:
            return ESCAPES[byte]
        if 32 <= byte < 127:
            return bytes([byte])
        return b"\\x%02x" % byte
    return b'"' + b"".join(map(escaped, word)) + b'"'


def as_inline(words, random):
    """Chooses the quotes, the separators and the end of the line at random."""
    def spelled(word):
        forms = [double_quoted(word)]
        if not set(word) & set(b"\0\r\n\\"):
            forms.append(b"'" + word.replace(b"'", b"\\'") + b"'")
        if word and all(byte > 32 and byte not in b"\"'" for byte in word):
            forms += [word] * 4
        return random.choice(forms)
    separator = random.choice([b" ", b" ", b"  ", b"\t"])
    margin = random.choice([b"", b"", b" "])
    return margin + separator.join(map(spelled, words)) + margin + random.choice([b"\r\n", b"\n"])
