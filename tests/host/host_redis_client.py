"""redis-py over TLS, for host-redis-peers.bats: host_redis_client.py HOST PORT CERTS CASE"""
import os
import socket
import ssl
import sys
import time

import redis

host, port, certs, case = sys.argv[1:]
client = redis.Redis(host, int(port), ssl=True, ssl_check_hostname=True, ssl_ca_certs=f"{certs}/hosts.pem",
                     ssl_certfile=f"{certs}/own.pem", socket_timeout=120)


def large_value():
    value = os.urandom(4 << 20)
    client.set("large", value)
    assert client.get("large") == value


def long_pipeline():
    """redis-py sends all commands before it reads a reply, so the buffers fill up in both directions."""
    value = b"x" * 100_000
    pipeline = client.pipeline(transaction=False)
    for _ in range(300):
        pipeline.echo(value)
    assert pipeline.execute() == [value] * 300


def idle_connection():
    """The pause is longer than the listener's handshake timeout and its keepalive period."""
    before = client.client_id()
    time.sleep(13)
    assert client.client_id() == before


def strict_verification():
    """Python 3.13 sets this flag by default."""
    context = ssl.create_default_context(cafile=f"{certs}/hosts.pem")
    context.verify_flags |= ssl.VERIFY_X509_STRICT
    context.load_cert_chain(f"{certs}/own.pem")
    with context.wrap_socket(socket.create_connection((host, int(port))), server_hostname=host) as connection:
        connection.sendall(b"PING\r\n")
        assert connection.recv(7) == b"+PONG\r\n"


globals()[case]()
