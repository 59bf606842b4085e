"""TLS clients of host n1 for host-clients.bats. They use the certificate in ./alice.

    tls_clients.py ADDRESS PORT crowd COUNT    holds COUNT connections, tries one more, and waits for stdin to end
    tls_clients.py ADDRESS PORT pause SECONDS  requests the key `big` 60 times, and pauses before it reads the replies
"""
import json
import resource
import socket
import ssl
import sys
import time

address, port, command, number = sys.argv[1], int(sys.argv[2]), sys.argv[3], int(sys.argv[4])
tls = ssl.create_default_context(cafile="alice/certs/hosts.pem")
tls.load_cert_chain("alice/certs/own.pem")


def connect():
    return tls.wrap_socket(socket.create_connection((address, port), 120), server_hostname="n1")


def send(connection, name, **body):
    connection.sendall(json.dumps({"src": name, "dest": "n1", "body": body}).encode() + b"\n")


def is_served(connection, name):
    try:
        send(connection, name, type="status", msg_id=1)
        return b"status_ok" in connection.makefile("rb").readline()
    except (ConnectionError, ssl.SSLError):
        return False


def crowd():
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    # The limit does not depend on the kind of handshake, and this kind is the cheapest.
    tls.maximum_version = ssl.TLSVersion.TLSv1_2
    tls.options |= ssl.OP_NO_TICKET
    held = []
    for i in range(number + 1):
        connection = connect()
        if is_served(connection, f"c{i}"):
            held.append(connection)
    print("served", len(held), flush=True)
    sys.stdin.read()


def pause():
    connection = connect()
    for i in range(60):
        send(connection, "c", type="read", key="big", msg_id=i + 1)
    time.sleep(number)
    replies = connection.makefile("rb")
    print("replies", sum(b"read_ok" in replies.readline() for _ in range(60)))


{"crowd": crowd, "pause": pause}[command]()
