"""etcd_watch.py SECONDS: watches a key at each member under heavy load, and fails if a watch repeats an event.

A member receives a snapshot only if it lags by more than 5000 log entries.  The JSON gateway is too slow for that
many, so the load consists of pipelined gRPC calls, in the few HTTP/2 frames that they need (RFC 9113).
"""
import contextlib
import socket
import struct
import sys
import time

from etcd_client import PORT, Gateway, run

WATCHED_KEY = "a2V5"  # base64
BATCH_CALLS = 500
BATCH_INTERVAL_S = 0.5
DATA, HEADERS, SETTINGS = 0, 1, 4
END_STREAM, END_HEADERS = 1, 4


def frame(kind, flags, stream, payload=b""):
    return len(payload).to_bytes(3, "big") + struct.pack("!BBI", kind, flags, stream) + payload


def encode_batch():
    """Returns all bytes of one connection.  Each call deletes a missing key, which adds only a log entry."""
    fields = {":method": "POST", ":scheme": "http", ":path": "/etcdserverpb.KV/DeleteRange", ":authority": "etcd",
              "content-type": "application/grpc"}
    headers = "".join(f"\0{len(name):c}{name}{len(value):c}{value}" for name, value in fields.items()).encode()
    request = b"\x0a\x01x"  # protobuf: key = "x"
    message = struct.pack("!BI", 0, len(request)) + request
    parts = [b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", frame(SETTINGS, 0, 0)]
    for stream in range(1, 2 * BATCH_CALLS, 2):
        parts += frame(HEADERS, END_HEADERS, stream, headers), frame(DATA, END_STREAM, stream, message)
    return b"".join(parts)


def write(member):
    """Sends a batch after each successful write of the watched key.  The replies to the batch do not matter."""
    gateway = Gateway(member, timeout=0.5)
    batch = encode_batch()
    while True:
        with contextlib.suppress(OSError), socket.socket() as server:
            if gateway.call("kv/put", key=WATCHED_KEY):
                server.settimeout(1)
                server.connect((member, PORT))
                server.sendall(batch)
            time.sleep(BATCH_INTERVAL_S)


def watch(member):
    gateway = Gateway(member, timeout=None)
    while True:
        latest = 0
        for reply in gateway.stream("watch", create_request={"key": WATCHED_KEY}):
            for event in reply.get("events", []):
                revision = int(event["kv"]["mod_revision"])
                if revision <= latest:
                    return f"repeated event: the watch at {member} received revision {revision} after {latest}"
                latest = revision
        time.sleep(0.5)


run(float(sys.argv[1]), watch, write)
