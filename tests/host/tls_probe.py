"""TLS clients and a mock peer for host n1.  A HOLDER has the file HOLDER.pem, and `none` has no certificate.

    tls_probe.py ADDRESS PORT PROTOCOL COMMAND [ARGUMENT...]

PROTOCOL is `json` or `redis`.  The commands are the functions at the end of this file.  No client sends SNI.
"""
import contextlib
import ctypes
import itertools
import json
import os
import signal
import socket
import ssl
import struct
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

ADDRESS, PROTOCOL = (sys.argv[1], int(sys.argv[2])), sys.argv[3]
PATIENCE = int(os.environ.get("PATIENCE", "60"))
VERSIONS = (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3)
REFUSALS = (ConnectionError, ssl.SSLError)
REPLY = b"+PONG" if PROTOCOL == "redis" else b"status_ok"
serials = itertools.count()
socket.setdefaulttimeout(PATIENCE)


def new_context(holder, version=VERSIONS[1], side=ssl.PROTOCOL_TLS_CLIENT):
    context = ssl.SSLContext(side)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_REQUIRED
    context.minimum_version = context.maximum_version = version
    context.load_verify_locations("cluster/hosts.pem")
    if holder != "none":
        context.load_cert_chain(f"{holder}.pem")
    return context


def connect(context, **options):
    return context.wrap_socket(socket.create_connection(ADDRESS), **options)


def request():
    if PROTOCOL == "redis":
        return b"PING\r\n"
    line = {"src": f"c{os.getpid()}-{next(serials)}", "dest": "n1", "body": {"type": "status", "msg_id": 1}}
    return json.dumps(line).encode() + b"\n"


def is_served(connection):
    """Any other reply is an error, because a refused caller must get none."""
    connection.sendall(request())
    reply = connection.makefile("rb").readline()
    assert not reply or REPLY in reply, reply
    return bool(reply)


def net(*words):
    subprocess.run(["kv", "-s", "unix:n1/run/control", "-t", f"{PATIENCE}s", "net", *words], check=True)


def print_verdicts(attempt, holders):
    """Prints one word for each holder if both versions of TLS agree."""
    for holder in holders:
        verdicts = set()
        for version in VERSIONS:
            try:
                verdicts.add("accepted" if attempt(holder, version) else "refused")
            except REFUSALS:
                verdicts.add("refused")
        print(holder, *sorted(verdicts))


class Stepwise:
    """A client that sends its records only on request."""

    def __init__(self, context):
        self.socket = socket.create_connection(ADDRESS)
        self.incoming, self.outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self.tls = context.wrap_bio(self.incoming, self.outgoing)

    def flush(self):
        if self.outgoing.pending:
            self.socket.sendall(self.outgoing.read())

    def complete(self, operation):
        """After do_handshake, the client's certificate is still unsent."""
        while True:
            try:
                return operation()
            except ssl.SSLWantReadError:
                self.flush()
                if not self.incoming.write(self.socket.recv(1 << 16)):
                    raise ConnectionError("closed without close_notify") from None

    def say_hello(self):
        with contextlib.suppress(ssl.SSLWantReadError):
            self.tls.do_handshake()
        self.flush()

    def reset(self):
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.socket.close()


class Native:
    """A client that calls libssl, because Python offers neither KeyUpdate nor renegotiation."""

    def __init__(self, holder, version):
        set_max_proto_version, pem = 124, 1
        signal.alarm(2 * PATIENCE)
        self.library = lib = ctypes.CDLL("libssl.so.3")
        lib.TLS_method.restype = lib.SSL_CTX_new.restype = lib.SSL_new.restype = ctypes.POINTER(ctypes.c_char)
        self.ssl = lib.SSL_new(lib.SSL_CTX_new(lib.TLS_method()))
        self.socket = socket.create_connection(ADDRESS, None)
        assert self.call("ctrl", set_max_proto_version, ctypes.c_long(version), None) == 1
        assert self.call("use_certificate_chain_file", f"{holder}.pem".encode()) == 1
        assert self.call("use_PrivateKey_file", f"{holder}.pem".encode(), pem) == 1
        assert self.call("set_fd", self.socket.fileno()) == 1
        assert self.call("connect") == 1

    def call(self, name, *arguments):
        return getattr(self.library, f"SSL_{name}")(self.ssl, *arguments)

    def write(self, data):
        assert self.call("write", data, len(data)) == len(data)

    def read(self):
        buffer = ctypes.create_string_buffer(1 << 14)
        length = self.call("read", buffer, len(buffer))
        assert length > 0, "the host has closed the connection"
        return buffer[:length]


def bulk(value):
    return b"$%d\r\n%s\r\n" % (len(value), value)


# --- Commands ---


def call(*holders):
    def attempt(holder, version):
        with connect(new_context(holder, version)) as connection:
            return is_served(connection)

    print_verdicts(attempt, holders)


def accept_tls(server, context):
    """After a failed handshake, waits until netfault closes the socket, because it has logged the cause by then."""
    with server.accept()[0] as plain:
        try:
            return context.wrap_socket(plain.dup(), server_side=True)
        except ssl.SSLError:
            while plain.recv(1 << 16):
                pass
            raise


def serve(*holders):
    """Acts as the peer n2, at a new port for each attempt."""
    def attempt(holder, version):
        context = new_context(holder, version, ssl.PROTOCOL_TLS_SERVER)
        names = []
        context.sni_callback = lambda _connection, name, _context: names.append(name)
        with socket.create_server(ADDRESS) as server:
            net("peer", f"n2=tls:{ADDRESS[0]}:{server.getsockname()[1]}")
            with accept_tls(server, context) as connection:
                assert set(names) == {"n2"}, names
                return is_served(connection)

    print_verdicts(attempt, holders)


def resume(holder):
    for version in VERSIONS:
        context = new_context(holder, version)
        first = connect(context)
        assert is_served(first)
        assert not first.session.has_ticket
        second = connect(context, session=first.session)
        assert is_served(second)
        assert not second.session_reused


def renegotiate(holder):
    client = Native(holder, VERSIONS[0])
    client.write(request())
    assert REPLY in client.read()
    assert client.call("renegotiate") == 1
    assert client.call("do_handshake") != 1


def close_early(holder):
    """Sends requests and close_notify in one segment, and expects all replies and close_notify."""
    for version in VERSIONS:
        client, replies = Stepwise(new_context(holder, version)), b""
        client.complete(client.tls.do_handshake)
        for _ in range(3):
            client.tls.write(request())
        with contextlib.suppress(ssl.SSLWantReadError):
            client.tls.unwrap()
        with contextlib.suppress(ssl.SSLZeroReturnError):
            while data := client.complete(client.tls.read):
                replies += data
        assert replies.count(REPLY) == 3, replies


def interrupt(holder, *command):
    """Runs the command and a reload in the middle of a handshake."""
    client, reply = Stepwise(new_context(holder)), b""
    client.complete(client.tls.do_handshake)
    subprocess.run(command, check=True)
    net("rights")
    client.tls.write(request())
    with contextlib.suppress(*REFUSALS):
        reply = client.complete(client.tls.read)
    print("accepted" if reply else "refused")


def update_keys(holder):
    """Requests new keys while the replies of Redis fill the socket."""
    client, value = Native(holder, VERSIONS[1]), bulk(os.urandom(100_000))
    client.write(b"*3\r\n" + bulk(b"SET") + bulk(b"big") + value)
    assert client.read() == b"+OK\r\n"
    client.write(b"GET big\r\n" * 40)
    replies = bytearray(client.read())
    for _ in range(10):
        time.sleep(0.05)
        assert client.call("key_update", 1) == 1
        client.write(request())
    expected = value * 40 + b"+PONG\r\n" * 10
    while len(replies) < len(expected):
        replies += client.read()
    assert replies == expected


def churn(holder, count):
    """Resets connections at each stage, during reloads.  Those that stay must get all replies to their pipelines."""
    contexts = [new_context(holder, version) for version in VERSIONS]

    def visit(number):
        client, stage = Stepwise(contexts[number % 2]), number % 5
        if stage >= 1:
            client.say_hello()
        if stage >= 2:
            client.complete(client.tls.do_handshake)
        if stage >= 3:
            client.tls.write(request() * 200)
        client.flush()
        replies = b""
        while stage == 4 and replies.count(REPLY) < 200:
            data = client.complete(lambda: client.tls.read(1 << 14))
            assert data
            replies += data
        client.reset()

    with ThreadPoolExecutor(16) as pool:
        visits = [pool.submit(visit, number) for number in range(int(count))]
        while not all(each.done() for each in visits):
            net("rights")
        for each in visits:
            each.result()


def stop(holder, pid):
    """Stops the host while it has handshakes at each stage."""
    context = new_context(holder)
    clients = [Stepwise(context) for _ in range(200)]
    clients[0].complete(clients[0].tls.do_handshake)
    for client in clients[10:]:
        client.say_hello()
    os.kill(int(pid), signal.SIGTERM)
    for client in clients:
        with contextlib.suppress(ConnectionError):
            while client.socket.recv(1 << 16):
                pass


globals()[sys.argv[4]](*sys.argv[5:])
