"""memory_crowd VALUE_BYTES: 9,000 local clients connect to the empty host n1, and wait until it is full.

Each then sends 30 reads, and receives nothing.
"""
import json
import resource
import socket
import sys
import time
from contextlib import suppress

READS, STALL_SECONDS = 30, 5


def connect(host, name):
    connection = socket.socket(socket.AF_UNIX)
    connection.connect(f"{host}.run/{name}")
    return connection


def native(client, number, **body):
    return json.dumps({"src": client, "dest": "*", "body": {**body, "msg_id": number}}).encode() + b"\n"


def fill(connection, value):
    """Returns the number of keys."""
    replies, count = connection.makefile(), 0
    while True:
        connection.sendall(native("filler", count, type="write", key=f"crowd/{count}", value=value))
        reply = replies.readline()
        if "write_ok" not in reply:
            assert "out of memory" in reply and count, reply
            return count
        count += 1


def main():
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    filler = connect("n1", "clients")
    redis_pool = [connect("n1", "redis") for _ in range(5000)]
    native_pool = [connect("n1", "clients") for _ in range(4000)]
    count = fill(filler, "x" * int(sys.argv[1]))
    keys = [f"crowd/{n % count}" for n in range(READS)]
    for connection in redis_pool:
        with suppress(OSError):
            connection.sendall("".join(f"GET {key}\r\n" for key in keys).encode())
    for client, connection in enumerate(native_pool):
        with suppress(OSError):
            connection.sendall(b"".join(native(f"c{client}", n, type="read", key=key) for n, key in enumerate(keys)))
    time.sleep(STALL_SECONDS)
    print(f"the store had {count} values")


main()
