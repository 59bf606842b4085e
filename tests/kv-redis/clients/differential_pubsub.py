"""Sends the same random pub/sub commands to kv-redis and to Redis, and compares the output of every connection.

    differential_pubsub.py KV-REDIS-SOCKET REDIS-SOCKET FIRST-SEED [LAST-SEED]

The test deletes all keys of both servers. After a difference, it prints the seed's commands and exits with status 1.
"""
import sys
from itertools import groupby
from random import Random

import commands
from differential import Difference, described, expect, plain
from resp import CLOSED, SILENT, Connection, Reply

PROTOCOLS = [b"2", b"2", b"3", b"3"]
STEPS = 150
MARK = b"end of the step"


def kind(reply):
    return reply.elements[0].text if reply.elements else None


def is_message(reply):
    return kind(reply) in (b"message", b"pmessage")


def output(connection, messages=0):
    """Returns the pending output, and waits until it has this many messages."""
    connection.send(plain(b"PING", MARK).data)
    replies = []
    has_mark = False
    while not has_mark or sum(map(is_message, replies)) < messages:
        reply = connection.receive()
        if MARK in bytes(reply):
            has_mark = True
        else:
            replies.append(reply)
        if reply in (CLOSED, SILENT):
            break
    return replies


def comparable(command, received):
    """Redis does not define the order of a message's copies, or of the names when a client unsubscribes from all."""
    replies = [commands.masked(command.words, reply) for reply in received if not is_message(reply)]
    if command.words in ([b"UNSUBSCRIBE"], [b"PUNSUBSCRIBE"]):
        names = sorted(name for reply in replies for name in reply.elements[1:2])
        replies = names + [reply._replace(elements=reply.elements[::2]) for reply in replies]
    for _, copies in groupby(filter(is_message, received), lambda message: message.elements[-2:]):
        replies += sorted(copies)
    return Reply(b"", elements=tuple(replies))


def plan(seed):
    """Yields the number of a connection and its pipeline."""
    random = Random(seed)
    vocabulary = commands.Vocabulary(random, [0, 1, 15])
    weights, templates = zip(*commands.PUBSUB_TEMPLATES)
    yield 0, [plain(b"FLUSHALL")]
    for number, protocol in enumerate(PROTOCOLS):
        yield number, [plain(b"HELLO", protocol)]
    for _ in range(STEPS):
        number, chosen = random.randrange(len(PROTOCOLS)), random.choices(templates, weights)
        # Redis 7.0 puts a client's own messages inside the reply of EXEC, so this connection never subscribes.
        if random.random() < 0.1:
            number = len(PROTOCOLS)
            chosen = ["MULTI", "PUBLISH key value", "INCR key", "PUBLISH key value", random.choice(["EXEC", "DISCARD"])]
        yield number, [plain(*vocabulary.expand(template)) for template in chosen]
    for number in range(len(PROTOCOLS)):
        yield number, [plain(b"UNSUBSCRIBE")]
        yield number, [plain(b"PUNSUBSCRIBE")]


def run(paths, seed):
    pairs = [list(map(Connection, paths)) for _ in range(len(PROTOCOLS) + 1)]
    log = []
    try:
        for number, pipeline in plan(seed):
            log.append(f"  connection {number}: " + " ; ".join(map(described, pipeline)))
            for connection in pairs[number]:
                connection.send(b"".join(command.data for command in pipeline))
            for ours, redis in pairs[number:] + pairs[:number]:
                expected = output(redis)
                actual = output(ours, sum(map(is_message, expected)))
                expect(pipeline[-1], comparable(pipeline[-1], expected), comparable(pipeline[-1], actual))
    except Difference as difference:
        sys.exit("\n".join([f"seed {seed} fails:", *log, str(difference)]))
    for ours, redis in pairs:
        ours.close()
        redis.close()


def main():
    if len(sys.argv) not in (4, 5):
        sys.exit(__doc__)
    seeds = range(int(sys.argv[3]), int(sys.argv[-1]) + 1)
    for seed in seeds:
        run(sys.argv[1:3], seed)
    print(f"seeds {seeds[0]} to {seeds[-1]}: no difference")


if __name__ == "__main__":
    main()
