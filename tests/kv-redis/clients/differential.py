"""Sends the same random commands to kv-redis and to Redis, and compares the replies.

    differential.py KV-REDIS-SOCKET REDIS-SOCKET FIRST-SEED [LAST-SEED]

The test deletes all keys of both servers. A seed determines a plan: pipelines of commands on several connections.
Redis gets the commands one at a time, and kv-redis gets each pipeline as a whole. Several seeds run concurrently in
separate databases, so that the rounds of kv-redis mix connections. After a difference, the test shrinks the plan,
prints it and exits with status 1.
"""
import sys
from concurrent.futures import ThreadPoolExecutor
from random import Random
from typing import NamedTuple

import commands
from resp import CLOSED, OK, QUEUED, SILENT, Connection, Reply, as_array, as_inline

CONCURRENT_SEEDS = 3
CONNECTIONS = 3
PIPELINES = 60
INLINE_BYTES_MAX = 10000


class Command(NamedTuple):
    words: list  # empty for malformed input
    data: bytes

    @property
    def name(self):
        return b"".join(self.words[:1]).upper()


class Pipeline(NamedTuple):
    connection: int
    commands: list


class Difference(Exception):
    pass


def plain(*words):
    return Command(list(words), as_array(words))


def databases_of(seed):
    """Seeds that run concurrently have no database in common."""
    first = seed % CONCURRENT_SEEDS
    return [first, 15 - first]


class Planner:
    def __init__(self, seed):
        self.random = Random(seed)
        self.databases = databases_of(seed)
        self.vocabulary = commands.Vocabulary(self.random, self.databases)
        # Each seed favours other commands.
        self.weights = [weight * self.random.choice([0.2, 1, 1, 3]) for weight, _ in commands.TEMPLATES]

    def chance(self, probability):
        return self.random.random() < probability

    def words(self):
        _, template = self.random.choices(commands.TEMPLATES, self.weights)[0]
        words = self.vocabulary.expand(template)
        if self.chance(0.06) and not template.startswith(commands.FIXED_ARITY):
            words = self.random.choice([words[:-1] or words, [*words, self.vocabulary.unknown()]])
        if self.chance(0.2):
            recase = self.random.choice([bytes.lower, bytes.title])
            words = [recase(word) if len(word) > 1 and word.isalpha() and word.isupper() else word for word in words]
        return words

    def command(self):
        if self.chance(0.003):
            return Command([], self.random.choice(commands.MALFORMED))
        words = self.words()
        data = as_array(words)
        if self.chance(0.2) and len(data) < INLINE_BYTES_MAX:
            data = as_inline(words, self.random)
        if self.chance(0.02):
            data = self.random.choice(commands.EMPTY) + data
        return Command(words, data)

    def pipeline(self):
        chosen = [self.command() for _ in range(self.random.choice([1, 1, 1, 2, 3, 5, 20]))]
        if self.chance(0.25):
            chosen = [plain(b"MULTI"), *chosen[:5], plain(b"EXEC")]
        elif self.chance(0.15):
            chosen.append(plain(b"WATCH", self.vocabulary.key()))
        return Pipeline(self.random.randrange(CONNECTIONS), chosen)

    def final_reads(self, database):
        reads = [plain(b"SELECT", b"%d" % database), plain(b"KEYS", b"*"), plain(b"MGET", *self.vocabulary.keys)]
        timers = [plain(b"TTL", key) for key in self.vocabulary.keys]
        return Pipeline(CONNECTIONS, reads + timers)

    def plan(self):
        return [self.pipeline() for _ in range(PIPELINES)] + list(map(self.final_reads, self.databases))


def is_last_reply(command, reply):
    return reply.head.startswith(b"-ERR Protocol error") or (command.name == b"QUIT" and reply == OK)


def is_reset(command, reply):
    return command.name == b"RESET" and reply.type == b"+"


def whole_scan(connection, words, reply):
    """Follows the cursor to its end, and returns the keys, members or fields as a set."""
    name = words[0].upper()
    at = 1 if name == b"SCAN" else 2
    keys = set()
    while len(reply.elements) == 2:
        cursor, page = reply.elements
        if name == b"HSCAN":
            keys.update(Reply(b"", elements=page.elements[i:i + 2]) for i in range(0, len(page.elements), 2))
        else:
            keys.update(page.elements)
        if cursor.text == b"0":
            return Reply(b"(all pages)", elements=tuple(sorted(keys)))
        reply = connection.call(*words[:at], cursor.text, *words[at + 1:])
    return reply


class Client:
    """One connection to each server."""

    def __init__(self, paths, database):
        self.ours, self.redis = map(Connection, paths)
        self.queue = None  # the commands that Redis has queued since MULTI
        self.closed = False
        self.select = plain(b"SELECT", b"%d" % database)
        self.run([self.select])

    def close(self):
        self.ours.close()
        self.redis.close()
        self.closed = True

    def follow_transaction(self, command, reply):
        if reply == QUEUED:
            self.queue.append(command)
        elif command.name == b"MULTI" and reply == OK:
            self.queue = []
        elif command.name == b"EXEC" or (command.name == b"DISCARD" and reply == OK) or is_reset(command, reply):
            self.queue = None

    def run(self, pipeline):
        pending = []
        for command in pipeline:
            queue = self.queue
            if queue is not None and command.name in commands.NOT_IN_MULTI:
                continue
            self.redis.send(command.data)
            reply = self.redis.receive()
            self.follow_transaction(command, reply)
            pending.append((command, queue, comparable(self.redis, command, queue, reply)))
            if is_last_reply(command, reply):
                self.compare(pending)
                expect(command, self.redis.receive(), self.ours.receive())
                self.close()
                return
            if command.name in commands.SCANS:
                self.compare(pending)
                pending = []
            # Database 0 may belong to another seed.
            if is_reset(command, reply):
                pending.append((self.select, None, self.redis.call(*self.select.words)))
        self.compare(pending)

    def compare(self, pending):
        self.ours.send(b"".join(command.data for command, _, _ in pending))
        for command, queue, expected in pending:
            expect(command, expected, comparable(self.ours, command, queue, self.ours.receive()))


def comparable(connection, command, queue, reply):
    if reply in (QUEUED, CLOSED, SILENT):
        return reply
    if command.name in commands.SCANS:
        return whole_scan(connection, command.words, reply)
    if command.name == b"EXEC" and queue and len(queue) == len(reply.elements):
        elements = (commands.masked(queued.words, element) for queued, element in zip(queue, reply.elements))
        return reply._replace(elements=tuple(elements))
    return commands.masked(command.words, reply)


def shown(data):
    text = repr(data)[1:]
    if len(text) > 400:
        return f"{text[:400]}... ({len(data)} bytes)"
    return text


def described(command):
    if command.data != as_array(command.words):
        return "raw " + shown(command.data)
    return " ".join(word.decode() if word.isalnum() and len(word) < 40 else shown(word) for word in command.words)


def expect(command, expected, actual):
    if actual != expected:
        raise Difference(f"command:  {described(command)}\n"
                         f"Redis:    {shown(bytes(expected))}\n"
                         f"kv-redis: {shown(bytes(actual))}")


def first_difference(paths, seed, plan):
    """Runs the plan on empty databases. Returns the description of a difference, or None."""
    databases = databases_of(seed)
    clients = {}
    flushes = [Pipeline(CONNECTIONS, [plain(b"SELECT", b"%d" % number), plain(b"FLUSHDB")]) for number in databases]
    try:
        for number, pipeline in flushes + plan:
            if number not in clients or clients[number].closed:
                clients[number] = Client(paths, databases[0])
            clients[number].run(pipeline)
    except Difference as difference:
        return str(difference)
    finally:
        for client in clients.values():
            client.close()
    return None


def shrunk_list(items, still_fails):
    """Removes ever shorter slices while the failure remains."""
    size = len(items)
    while size > 1:
        size = (size + 1) // 2
        for start in reversed(range(0, len(items), size)):
            candidate = items[:start] + items[start + size:]
            if still_fails(candidate):
                items = candidate
    return items


def shrunk(paths, seed, plan):
    def regrouped(numbered):
        return [
            Pipeline(pipeline.connection, chosen) for at, pipeline in enumerate(plan)
            if (chosen := [command for origin, command in numbered if origin == at])
        ]
    numbered = [(at, command) for at, pipeline in enumerate(plan) for command in pipeline.commands]
    return regrouped(shrunk_list(numbered, lambda candidate: first_difference(paths, seed, regrouped(candidate))))


def report(paths, seed, difference):
    plan = Planner(seed).plan()
    print(f"seed {seed} fails:\n{difference}", flush=True)
    if SILENT.head.decode() in difference:
        print("The plan is not shrunk, because each attempt would wait for the timeout.")
    elif first_difference(paths, seed, plan):
        plan = shrunk(paths, seed, plan)
        print(f"after shrinking:\n{first_difference(paths, seed, plan)}")
    else:
        print("The seed passes when it runs alone.")
    print(f"The plan has one pipeline per line. Each connection starts in database {databases_of(seed)[0]}.")
    for number, pipeline in plan:
        print(f"  connection {number}:", " ; ".join(map(described, pipeline)))


def first_failure(paths, seeds):
    for seed in seeds:
        if difference := first_difference(paths, seed, Planner(seed).plan()):
            return seed, difference
    return None


def main():
    if len(sys.argv) not in (4, 5):
        sys.exit(__doc__)
    paths, seeds = sys.argv[1:3], range(int(sys.argv[3]), int(sys.argv[-1]) + 1)
    with ThreadPoolExecutor(CONCURRENT_SEEDS) as pool:
        results = pool.map(lambda start: first_failure(paths, seeds[start::CONCURRENT_SEEDS]), range(CONCURRENT_SEEDS))
        failures = sorted(filter(None, results))
    for seed, difference in failures:
        report(paths, seed, difference)
    if failures:
        sys.exit(1)
    print(f"seeds {seeds[0]} to {seeds[-1]}: no difference")


if __name__ == "__main__":
    main()
