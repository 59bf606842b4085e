"""Publishes and subscribes through three kv-redis processes while netfault injects faults, and checks the messages.

Each transaction appends its message to the key `log`, and publishes the message. The log is
therefore the exact sequence that each subscriber must receive, whatever replies the publishers got.
"""
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from resp import Connection

SOCKETS = ["n1.redis", "n2.redis", "n3.redis"]
END = time.monotonic() + float(sys.argv[1])
SCRIPT = b"redis.call('append', KEYS[1], ARGV[1]) return {redis.call('publish', 'news', ARGV[1])}"


def subscribe(path, protocol, *command):
    connection = Connection(path)
    connection.call(b"HELLO", protocol)
    reply = connection.call(*command)
    assert reply.elements, reply
    return connection


def read_log(path):
    connection = Connection(path)
    while (reply := connection.call(b"GET", b"log")).type != b"$":
        assert reply.type == b"-", reply
    return reply.text.split()


def publish(path):
    """Returns each message with the reply to its transaction or script."""
    connection = Connection(path)
    replies = {}
    while time.monotonic() < END:
        message = f"{path}-{len(replies)} ".encode()
        if len(replies) % 2:
            reply = connection.call(b"EVAL", SCRIPT, b"1", b"log", message)
        else:
            connection.call(b"MULTI")
            connection.call(b"APPEND", b"log", message)
            connection.call(b"PUBLISH", b"news", message)
            reply = connection.call(b"EXEC")
        assert reply.head.startswith((b"*", b"-TRYAGAIN", b"-UNKNOWN")), reply
        replies[message.strip()] = reply
        time.sleep(0.1)
    read_log(path)  # This settles an unknown outcome.
    return replies


def join_late(path):
    """Subscribes during the faults. Returns each connection with the bounds of its first position in the log."""
    subscribers = []
    while time.monotonic() < END:
        time.sleep(3)
        earliest = len(read_log(path))
        connection = subscribe(path, b"2", b"SUBSCRIBE", b"news")
        subscribers.append((connection, earliest, len(read_log(path))))
    return subscribers


def received(connection):
    messages = []
    while True:
        reply = connection.receive()
        assert reply.elements, f"a subscriber got {bytes(reply)} after {len(messages)} messages"
        if reply.elements[-1].text == b"end":
            return messages
        messages.append(reply.elements[-1].text.strip())


def main():
    subscribers = [
        (subscribe(path, *words), 0, 0)
        for path in SOCKETS for words in [(b"2", b"SUBSCRIBE", b"news"), (b"3", b"PSUBSCRIBE", b"n*")]
    ]
    with ThreadPoolExecutor(2 * len(SOCKETS)) as pool:
        late = pool.map(join_late, SOCKETS)
        replies = [pair for published in pool.map(publish, SOCKETS) for pair in published.items()]
        subscribers += sum(late, [])
    log = read_log(SOCKETS[0])
    assert Connection(SOCKETS[0]).call(b"PUBLISH", b"news", b"end").type == b":"

    assert len(set(log)) == len(log) > 30, log
    for message, reply in replies:
        assert reply.head.startswith(b"-UNKNOWN") or (message in log) == (reply.type == b"*"), (message, reply)
    for connection, earliest, latest in subscribers:
        messages = received(connection)
        first = len(log) - len(messages)
        assert earliest <= first <= latest and messages == log[first:], (earliest, latest, messages, log)
    with open("checked", "w") as summary:
        print(f"{len(log)} of {len(replies)} messages reached {len(subscribers)} subscribers", file=summary)


main()
