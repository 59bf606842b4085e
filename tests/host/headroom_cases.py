"""headroom_cases FUNCTION [ARGUMENT...]: the clients of host-headroom.bats.  kv-redis listens at ./redis."""
import json
import os
import select
import socket
import ssl
import sys
import time
from contextlib import suppress
from pathlib import Path

MIB = 1 << 20
PATIENCE = 60
VALUE = "x" * 100000
KEYS = [f"k{n}" for n in range(40)]


def use(mib):
    """The processes measure again after 10 ms."""
    with open("cgroup/memory.current", "r+") as file:
        file.write(f"{(mib + 100) * MIB:<20}\n")
    time.sleep(0.02)


def connect(path):
    connection = socket.socket(socket.AF_UNIX)
    connection.settimeout(PATIENCE)
    connection.connect(path)
    return connection


def encode(*command):
    return (f"*{len(command)}\r\n" + "".join(f"${len(str(part))}\r\n{part}\r\n" for part in command)).encode()


def redis(*commands):
    """Returns the lines of the replies, or none if the connection is closed."""
    with suppress(ConnectionError), connect("redis") as connection:
        connection.sendall(b"".join(encode(*command) for command in (*commands, ["QUIT"])))
        return connection.makefile().read().splitlines()[:-1]
    return []


def native(client="c", **body):
    return json.dumps({"src": client, "dest": "n1", "body": {**body, "msg_id": 1}}).encode() + b"\n"


def store_values():
    assert redis(*(["SET", key, VALUE] for key in KEYS)) == ["+OK"] * len(KEYS)


def large_commands():
    store_values()
    assert redis(["SADD", "set", *range(50000)], ["MSET", *(f"{n // 2}{VALUE[:50000]}" for n in range(60))])[1] == "+OK"
    pipelines = [
        [["MGET", *KEYS]],
        [["MGET", *["k0"] * 40]],
        [["EXISTS", *range(50000)]],
        [["SMEMBERS", "set"]],
        [["KEYS", "*"]],
        [["MULTI"], *[["COMMAND"]] * 1000, ["DEL", "k0"], ["EXEC"]],
        [["EVAL", "redis.call('del', 'k1') return #string.rep('x', 4e6)", 0]],
        [["EVAL", "local s, t = string.rep('x', 1e4), {} for i = 1, 400 do t[i] = s end return t", 0]],
        [["SUBSCRIBE", *range(20000)]],
    ]
    use(250)
    for pipeline in pipelines:
        reply = redis(*pipeline)[-1]
        assert reply.startswith("-OOM ") and "split the command" in reply, (pipeline[-1][0], reply[:200])
    assert redis(["GET", "k0"], ["GET", "k1"], ["DEL", "k39"])[1::2] == [VALUE, VALUE]
    use(20)
    for pipeline in pipelines:
        assert not any(line.startswith("-OOM") for line in redis(*pipeline)), pipeline[-1][0]


def growing_buffers():
    assert redis(["ECHO", VALUE * 50])
    use(250)
    assert not redis(["ECHO", VALUE * 50])
    held = [connect("redis") for _ in range(70)]
    assert held[-1].recv(200).startswith(b"-ERR max number of clients reached: the host is near its memory limit")
    held[0].sendall(encode("PING"))
    assert held[0].recv(200) == b"+PONG\r\n"


def cushion():
    """At this usage, about 10 MiB remain above the margin of a large command."""
    use(178)
    assert redis(["SET", "k", VALUE], ["MGET", *["k"] * 30])[-1] == VALUE
    assert redis(["MGET", *["k"] * 300])[0].startswith("-OOM ")
    use(20)
    assert redis(["MGET", *["k"] * 300])[-1] == VALUE


def unread_bytes(path, request):
    with connect(path) as connection:
        connection.sendall(request)
        assert select.select([connection], [], [], PATIENCE)[0]
        redis(["GET", "k1"])
        unread = len(connection.recv(MIB, socket.MSG_PEEK))
        replies = connection.makefile()
        assert VALUE in replies.readline() or VALUE in replies.readline()
        return unread


def unread_sockets():
    store_values()
    for mib, expected in (20, range(10000, MIB)), (196, range(1000, 10000)), (250, range(1000)):
        use(mib)
        for path, request in ("redis", encode("GET", "k0")), ("n1/run/clients", native(type="read", key="k0")):
            assert (unread := unread_bytes(path, request)) in expected, (mib, path, unread)


def is_served(connection, request):
    with suppress(ConnectionError):
        connection.sendall(request)
        return bool(connection.recv(MIB))
    return False


def is_closed_by(connection, unfinished):
    with suppress(ConnectionError):
        connection.sendall(unfinished)
        return not connection.recv(1)
    return True


def crowd(path, request):
    """The host closes a connection only when it becomes active, and not already for lack of headroom."""
    held = [connect(path) for _ in range(600)]
    assert is_served(held[-1], request)
    use(220)
    assert is_served(held[-2], request)
    use(250)
    assert is_closed_by(held[-3], request[:5])
    assert is_served(held[0], request)
    use(20)
    assert is_served(held[-4], request)


def crowds():
    crowd("redis", encode("PING"))
    crowd("n1/run/clients", native(type="status"))
    redis(["SET", "k", "v"])
    held = [connect("n1/run/clients") for _ in range(600)]
    assert is_served(held[-1], native("watcher", type="watch", key="k"))
    use(250)
    assert is_served(held[0], native(type="delete", key="k"))
    assert b"delete" not in held[-1].makefile("rb").read()


def unfinished_records(address, *ports):
    """OpenSSL buffers such a record, and returns no input."""
    tls = ssl.create_default_context(cafile="alice/certs/hosts.pem")
    tls.load_cert_chain("alice/certs/own.pem")
    held = [connect("n1/run/clients") for _ in range(600)]
    assert is_served(held[-1], native(type="status"))
    remote = [socket.create_connection((address, port), PATIENCE) for port in ports]
    remote = [tls.wrap_socket(connection, server_hostname="n1") for connection in remote]
    assert is_served(remote[0], native(type="status")) and is_served(remote[1], encode("PING"))
    use(250)
    for connection in remote:
        os.write(connection.fileno(), b"\x17\x03\x03\x40\x00" + bytes(1000))
        with suppress(ConnectionError, ssl.SSLEOFError):
            assert not connection.recv(1)


def small_limit_buffers():
    """The limit is 64 MiB."""
    use(50)
    assert redis(["ECHO", VALUE * 6])
    use(62)
    assert redis(["ECHO", VALUE])
    assert not redis(["ECHO", VALUE * 6])


def probes(address, port):
    held = [connect("n1/run/clients") for _ in range(70)]
    assert all(is_served(connection, native(type="status")) for connection in held)
    use(200)
    assert is_closed_by(connect("n1/run/clients"), native(type="status"))
    for path in "livez", "readyz":
        with socket.create_connection((address, port), PATIENCE) as probe:
            probe.sendall(f"GET /{path} HTTP/1.1\r\n\r\n".encode())
            assert (reply := probe.recv(500)).startswith(b"HTTP/1.1 200"), reply


def long_cursors():
    redis(["MSET", "a" * 1000, 1, "b" * 1000, 1, "c" * 1000, 1])
    cursor = redis(["SCAN", 0, "COUNT", 1])[2]
    use(250)
    redis(["SCAN", 0, "COUNT", 1])
    assert redis(["SCAN", cursor])[0].startswith("-ERR invalid cursor")


def is_answered(path):
    with suppress(ConnectionError), connect(path) as connection:
        connection.sendall(native(type="status", padding=VALUE * 80))
        return bool(connection.recv(1))
    return False


def growing_lines():
    assert is_answered("n1/run/clients")
    use(250)
    assert not is_answered("n1/run/clients")
    assert is_answered("n1/run/control")


def waiting_connections():
    use(250)
    held = [connect("all") for _ in range(70)]
    deadline = time.monotonic() + PATIENCE
    while "new connections wait at 'unix:all', because 64 are open" not in Path("n1.log").read_text():
        assert time.monotonic() < deadline
        time.sleep(0.02)
    use(20)
    held[-1].sendall(native(type="status"))
    assert b"status_ok" in held[-1].recv(MIB)


def slow_requests(address, port):
    """With the usual deadline, each request would hold its process for 2 s, and so all of them for over a minute."""
    slow = [socket.create_connection((address, port)) for _ in range(520)]
    for n, connection in enumerate(slow):
        connection.sendall(b"GET /absent HTTP/1.1\r\n" if n % 2 else b"GET /")
    with socket.create_connection((address, port), PATIENCE) as probe:
        probe.sendall(b"GET /livez HTTP/1.1\r\n\r\n")
        assert probe.recv(200).startswith(b"HTTP/1.1 200")
    statuses = [connection.recv(200).split()[1] for connection in slow]
    assert set(statuses[::2]) == {b"408"} and b"404" in statuses[1::2]


globals()[sys.argv[1]](*sys.argv[2:])
