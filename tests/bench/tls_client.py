"""tls_client: opens connections with mutual TLS to 127.0.0.1, and reads one key on each.

    tls_client.py CERTS PORT json|redis|grpc COUNT CONCURRENCY [hold]

With `hold`, it prints a line when all are open, and keeps them until stdin ends.
Otherwise it closes each after its reply.
"""
import resource
import socket
import ssl
import sys
from concurrent.futures import ThreadPoolExecutor

DATA, HEADERS, SETTINGS = 0, 1, 4
END_STREAM, END_HEADERS = 1, 4


def frame(kind, flags, stream, payload):
    return len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload


def read_grpc(connection, replies):
    fields = {b":method": b"POST", b":scheme": b"https", b":path": b"/etcdserverpb.KV/Range", b":authority": b"etcd",
              b"content-type": b"application/grpc", b"te": b"trailers"}
    headers = b"".join(bytes([0, len(name)]) + name + bytes([len(value)]) + value for name, value in fields.items())
    range_of_key_0 = b"\0\0\0\0\3\x0a\x010"
    connection.sendall(b"".join([b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", frame(SETTINGS, 0, 0, b""),
                                 frame(HEADERS, END_HEADERS, 1, headers), frame(DATA, END_STREAM, 1, range_of_key_0)]))
    while (head := replies.read(9))[3] != DATA:
        replies.read(int.from_bytes(head[:3], "big"))


def read_json(connection, replies):
    connection.sendall(b'{"src":"c%d","dest":"n1","body":{"type":"read","key":"00000000000000","msg_id":1}}\n'
                       % connection.getsockname()[1])
    assert b"read_ok" in replies.readline()


def read_redis(connection, replies):
    connection.sendall(b"EXISTS 00000000000000\r\n")
    assert replies.readline() == b":1\r\n"


def main():
    certs, port, protocol, count, concurrency, *hold = sys.argv[1:]
    tls = ssl.create_default_context(cafile=f"{certs}/hosts.pem")
    tls.load_cert_chain(f"{certs}/own.pem")
    tls.set_alpn_protocols(["h2"])

    def connect(_):
        plain = socket.create_connection(("127.0.0.1", int(port)), 60)
        connection = tls.wrap_socket(plain, server_hostname="127.0.0.1")
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with connection.makefile("rb") as replies:
            {"grpc": read_grpc, "json": read_json, "redis": read_redis}[protocol](connection, replies)
        return connection if hold else connection.close()

    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    with ThreadPoolExecutor(int(concurrency)) as threads:
        connections = list(threads.map(connect, range(int(count))))
    if hold:
        print(len(connections), flush=True)
        sys.stdin.read()


main()
