"""A RESP client for the suites of kv-redis.  As a program, it empties the databases and checks the dialogue on stdin:

    SET k "a b\\xff"      -> +OK
    GET k                -> $4 a b\\xff
    b> INCR k ; GET no   -> -ERR value is not... $-1
    $ kv get no          -> ...

Words are quoted as in the shell, and \\xNN, \\r and \\n are bytes.  Commands that ";" separates are sent in one write.
A reply is written as on the wire, with a space for each CRLF, and "..." matches any text.  NAME> selects another
connection, and the connection `other` goes to a second process.  "$" runs a shell command, and compares its output.

With --twice, the dialogue then runs again on emptied databases, with all commands in one write.
"""
import re
import shlex
import socket
import sys

PATIENCE = 60
KIB = 1 << 10
MIB = 1 << 20
OK = '+OK'
QUEUED = '+QUEUED'


def encode(*words):
    words = [word if isinstance(word, bytes) else str(word).encode() for word in words]
    return b'*%d\r\n' % len(words) + b''.join(b'$%d\r\n%b\r\n' % (len(word), word) for word in words)


def equal(got, expected):
    assert got == expected, f'got {got!r:.600}, expected {expected!r:.600}'


def starts(reply, prefix):
    assert isinstance(reply, str) and reply.startswith(prefix), f'got {reply!r:.600}, expected {prefix}...'


class Client:
    """A reply is bytes, an int, None, a list or a dict.  A status or an error is a str, with its + or -."""

    def __init__(self, address='../redis'):
        if isinstance(address, socket.socket):
            self.socket = address
        else:
            self.socket = socket.socket(socket.AF_UNIX if isinstance(address, str) else socket.AF_INET)
            self.socket.connect(address)
        self.socket.settimeout(PATIENCE)
        self.input = self.socket.makefile('rb')

    def __call__(self, *words):
        return self.pipeline([words])[0]

    def pipeline(self, commands):
        self.send(*commands)
        return self.replies(len(commands))

    def send(self, *commands):
        self.write(b''.join(encode(*words) for words in commands))

    def write(self, data):
        self.socket.sendall(data)

    def offer(self, data):
        """Writes until the server closes the connection."""
        try:
            self.write(data)
        except ConnectionError:
            pass

    def replies(self, count):
        return [self.reply() for _ in range(count)]

    def reply(self, wire=None):
        """Appends the reply's lines to the list `wire`, if there is one."""
        line = self.input.readline()
        assert line.endswith(b'\r\n'), f'the connection closed after {line!r}'
        kind, text = line[:1], line[1:-2]
        if wire is not None:
            wire.append(line[:-2])
        if kind in b'+-':
            return line[:-2].decode('latin-1')
        if kind == b':':
            return int(text)
        if kind == b'_' or text == b'-1':
            return None
        if kind in b'*~>':
            return [self.reply(wire) for _ in range(int(text))]
        if kind == b'%':
            return {self.reply(wire): self.reply(wire) for _ in range(int(text))}
        assert kind in b'$=', line
        data = self.input.read(int(text))
        equal(self.input.read(2), b'\r\n')
        if wire is not None:
            wire.append(data)
        return data

    def rest(self):
        """Returns what arrives until the server closes the connection."""
        parts = []
        try:
            while part := self.input.read1(MIB):
                parts.append(part)
        except ConnectionResetError:
            pass
        return b''.join(parts)

    def close(self):
        self.input.close()
        self.socket.close()

    def scan(self, *options):
        cursor, keys = self('SCAN', 0, *options)
        while cursor != b'0':
            cursor, more = self('SCAN', cursor, *options)
            keys += more
        return keys


def empty_databases():
    """Empties the databases that the tests use."""
    commands = [command for number in (0, 1, 10, 11, 15) for command in (['SELECT', number], ['FLUSHDB'])]
    equal(set(Client().pipeline(commands)), {OK})


def unescape(text):
    named = {b'\\r': b'\r', b'\\n': b'\n'}
    return re.sub(rb'\\x(..)|\\[rn]', lambda found: named.get(found[0]) or bytes([int(found[1], 16)]), text.encode())


def commands_of(text):
    return [[unescape(word) for word in shlex.split(command)] for command in text.split(' ; ')]


def compare(request, got, expected):
    pattern = b'.*'.join(re.escape(unescape(part)) for part in expected.split('...'))
    if not re.fullmatch(pattern, got, re.DOTALL):
        sys.exit(f'{request}\n     got {repr(got)[2:-1]}\nexpected {expected}')


def compare_replies(client, request, expected):
    wire = []
    for _ in commands_of(request):
        client.reply(wire)
    compare(request, b' '.join(wire), expected)


def converse(steps):
    clients = {}
    for request, expected in steps:
        if request.startswith('$ '):
            import subprocess
            output = subprocess.check_output(['bash', '-c', request[2:]])
            compare(request, b' '.join(output.splitlines()), expected)
            continue
        name, request = re.fullmatch(r'(?:(\w+)> )?(.*)', request).groups()
        if name not in clients:
            clients[name] = Client('../other' if name == 'other' else '../redis')
        clients[name].send(*commands_of(request))
        compare_replies(clients[name], request, expected)


def converse_pipelined(steps):
    client = Client()
    client.send(*(command for request, _ in steps for command in commands_of(request)))
    for request, expected in steps:
        compare_replies(client, request, expected)


if __name__ == '__main__':
    dialogue = [[half.strip() for half in line.split(' ->')] for line in sys.stdin if line.strip()]
    empty_databases()
    converse(dialogue)
    if '--twice' in sys.argv:
        empty_databases()
        converse_pipelined(dialogue)
