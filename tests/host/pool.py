"""pool: holds named groups of TLS connections to host n1, for pool.bash.  It replies to each line of stdin.

    pool.py ADDRESS REDIS_PORT

    open GROUP CLIENT PORT COUNT   connects with the certificate in ./CLIENT, and prints how many connections are served
    served GROUP                   prints how many of the group's connections are still served
    close GROUP                    closes them all
    silent GROUP PORT COUNT        connects without starting a handshake
    closed GROUP                   prints how many of these the host has closed
    flood GROUP KEY                requests the key on each connection, and reads no reply
    stuff GROUP                    sends requests on each connection until its socket is full, and reads no reply
    pipeline GROUP COUNT           sends COUNT Redis commands of 10 KB before it reads, and counts the right replies
"""
import json
import resource
import select
import socket
import ssl
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

PATIENCE = 60
address, redis_port = sys.argv[1], int(sys.argv[2])
groups = {}


def request(connection, **body):
    return json.dumps({"src": f"c{connection.fileno()}", "dest": "n1", "body": body}).encode() + b"\n"


def is_served(connection):
    try:
        is_redis = connection.getpeername()[1] == redis_port
        connection.sendall(b"PING\r\n" if is_redis else request(connection, type="status", msg_id=1))
        with connection.makefile("rb") as replies:
            return (b"+PONG" if is_redis else b"status_ok") in replies.readline()
    except OSError:
        return False


def connect(tls, port):
    try:
        connection = tls.wrap_socket(socket.create_connection((address, port), PATIENCE), server_hostname="n1")
    except OSError:
        return None
    return connection if is_served(connection) else None


def open_group(group, client, port, count):
    tls = ssl.create_default_context(cafile=f"{client}/certs/hosts.pem")
    tls.load_cert_chain(f"{client}/certs/own.pem")
    with ThreadPoolExecutor(min(int(count), 200)) as threads:
        groups[group] = list(filter(None, threads.map(lambda _: connect(tls, int(port)), range(int(count)))))
    return len(groups[group])


def served(group):
    return sum(map(is_served, groups[group]))


def close(group):
    for connection in groups[group]:
        connection.close()
    return len(groups.pop(group))


def silent(group, port, count):
    groups[group] = [socket.create_connection((address, int(port)), PATIENCE) for _ in range(int(count))]
    return count


def closed(group):
    poll = select.poll()
    for connection in groups[group]:
        poll.register(connection, select.POLLRDHUP)
    return len(poll.poll(0))


def flood(group, key):
    for connection in groups[group]:
        with suppress(OSError):
            connection.sendall(request(connection, type="read", key=key, msg_id=2))
    return len(groups[group])


def stuff(group):
    for connection in groups[group]:
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 1 << 16)
        connection.setblocking(False)
        with suppress(OSError):
            while True:
                connection.sendall(request(connection, type="read", key="k" * 10000))
    return len(groups[group])


def pipeline(group, count):
    connection, text = groups[group][0], b"$10000\r\n" + b"x" * 10000 + b"\r\n"
    connection.sendall((b"*2\r\n$4\r\nECHO\r\n" + text) * int(count))
    with connection.makefile("rb") as replies:
        return sum(replies.read(len(text)) == text for _ in range(int(count)))


def main():
    commands = {"open": open_group, **{f.__name__: f for f in (served, close, silent, closed, flood, stuff, pipeline)}}
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    for line in sys.stdin:
        name, *arguments = line.split()
        print(commands[name](*arguments), flush=True)


main()
