"""expiry: the client of the benchmark section `expiry`, for a cluster or for Redis.

    expiry.py SOCKET LEADER|redis lateness SECONDS    prints the median and p99 in ms, and the number of early keys
    expiry.py SOCKET LEADER|redis fill KEYS [TTL_MS]  stores the keys
    expiry.py SOCKET LEADER|redis together KEYS       lets these keys expire together; see together() for the output
"""
import itertools
import json
import math
import os
import random
import socket
import sys
import time
from concurrent.futures import ThreadPoolExecutor

BATCH_KEYS = 1000
TIMEOUT_SECONDS = 120
HOUR_MS = 3600000
VALUE = "v" * 64


def now_ms():
    return time.monotonic() * 1000


def sleep_until(moment_ms):
    time.sleep(max(0, moment_ms - now_ms()) / 1000)


class Connection:
    def __init__(self, path):
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(TIMEOUT_SECONDS)
        self.socket.connect(path)
        self.input = self.socket.makefile("rb")


class Cluster(Connection):
    ids = itertools.count(1)

    def __init__(self, path, leader):
        super().__init__(path)
        self.envelope = {"src": f"expiry-{os.getpid()}-{next(self.ids)}", "dest": leader}

    def receive(self):
        body = json.loads(self.input.readline())["body"]
        if body["type"] == "error":
            sys.exit(f"expiry: {body}")
        return body

    def call(self, **body):
        message = {**self.envelope, "body": {**body, "msg_id": next(self.ids)}}
        self.socket.sendall(json.dumps(message, separators=(",", ":")).encode() + b"\n")
        return self.receive()

    def put(self, keys, ttl_ms=None):
        operations = [["w", key, VALUE] for key in keys]
        if ttl_ms:
            operations += [["ttl", key, ttl_ms] for key in keys]
        self.call(type="txn", txn=operations, brief=True)

    def expire_at(self, keys, deadline_ms):
        # A timer starts after its commit, so a slow request is repeated.
        for _ in range(5):
            start_ms = now_ms()
            ttl_ms = round(deadline_ms - start_ms)
            self.call(type="txn", txn=[["ttl", key, ttl_ms] for key in keys], brief=True)
            if now_ms() - start_ms < 20:
                return

    def remaining_ms(self, key):
        return self.call(type="txn", txn=[["get", key]])["txn"][0][4]

    def count_keys(self):
        return self.call(type="status")["keys"]

    def subscribe(self):
        self.call(type="watch", prefix="key:")

    def next_expired(self):
        while True:
            event = self.receive()
            if event.get("deleted"):
                return event["key"]


class Redis(Connection):
    def receive(self):
        line = self.input.readline().decode().rstrip()
        kind, text = line[0], line[1:]
        if kind == "-":
            sys.exit(f"expiry: {text}")
        if kind == "*":
            return [self.receive() for _ in range(int(text))]
        if kind == "$":
            return self.input.readline().decode().rstrip()
        return text

    def call(self, *commands):
        self.socket.sendall("".join(f"{command}\r\n" for command in commands).encode())
        return [self.receive() for _ in commands][-1]

    def put(self, keys, ttl_ms=None):
        option = f" PX {ttl_ms}" if ttl_ms else ""
        self.call(*(f"SET {key} {VALUE}{option}" for key in keys))

    def expire_at(self, keys, deadline_ms):
        unix_ms = round(time.time() * 1000 + deadline_ms - now_ms())
        self.call(*(f"PEXPIREAT {key} {unix_ms}" for key in keys))

    def remaining_ms(self, key):
        return int(self.call(f"PTTL {key}"))

    def count_keys(self):
        return int(self.call("DBSIZE"))

    def subscribe(self):
        self.call("CONFIG SET notify-keyspace-events Ex", "SUBSCRIBE __keyevent@0__:expired")

    def next_expired(self):
        return self.receive()[2]


def connect():
    path, server = sys.argv[1:3]
    if server == "redis":
        return Redis(path)
    return Cluster(path, server)


def key_name(number):
    return f"key:{number:012}"


def batches(count):
    for first in range(0, count, BATCH_KEYS):
        yield [key_name(number) for number in range(first, min(first + BATCH_KEYS, count))]


def expiry_times(watcher, count):
    times = {}
    while len(times) < count:
        key = watcher.next_expired()
        times[key] = now_ms()
    return times


def lateness(seconds):
    interval_ms = 4
    count = seconds * 1000 // interval_ms
    store, watcher = connect(), connect()
    store.put(["warm-up"], HOUR_MS)
    watcher.subscribe()
    random.seed(1)
    due = {}
    with ThreadPoolExecutor() as pool:
        expired = pool.submit(expiry_times, watcher, count)
        start_ms = now_ms()
        for number in range(count):
            sleep_until(start_ms + number * interval_ms)
            key, ttl_ms = key_name(number), random.randint(100, 2000)
            due[key] = now_ms() + ttl_ms
            store.put([key], ttl_ms)
    late = sorted(moment - due[key] for key, moment in expired.result().items())
    early = sum(delay < 0 for delay in late)
    print(f"{late[count // 2]:.1f} {late[math.ceil(count * 0.99) - 1]:.1f} {early}")


def fill(count, ttl_ms=None):
    store = connect()
    for keys in batches(count):
        store.put(keys, ttl_ms)


def align_deadlines(store, count):
    """Returns the earliest and the latest deadline.  A first pass shows how long it takes to set all timers."""
    start_ms = now_ms()
    for keys in batches(count):
        store.expire_at(keys, start_ms + HOUR_MS)
    deadline_ms = now_ms() + 2 * (now_ms() - start_ms) + 8000
    for keys in batches(count):
        store.expire_at(keys, deadline_ms)
    deadlines = [store.remaining_ms(key_name(first)) + now_ms() for first in range(0, count, BATCH_KEYS)]
    return min(deadlines), max(deadlines)


def longest_write_ms(store, is_done):
    longest_ms = 0
    while not is_done():
        start_ms = now_ms()
        store.put(["other"])
        longest_ms = max(longest_ms, now_ms() - start_ms)
    return longest_ms


def wait_until_expired(store):
    """Returns the time at which only the writer's key is left."""
    limit_ms = now_ms() + TIMEOUT_SECONDS * 1000
    while store.count_keys() > 1:
        if now_ms() > limit_ms:
            sys.exit("expiry: the keys do not expire")
        time.sleep(0.02)
    return now_ms()


def together(count):
    """Prints the deadlines' spread, the expiry's duration, and the longest write before and during it, in ms."""
    store = connect()
    first_ms, last_ms = align_deadlines(store, count)
    start_ms = first_ms - 100
    control_ms = start_ms - 2000
    if now_ms() > control_ms:
        sys.exit("expiry: setting the timers took too long")
    sleep_until(control_ms)
    before_ms = longest_write_ms(store, lambda: now_ms() >= start_ms)
    with ThreadPoolExecutor() as pool:
        end = pool.submit(wait_until_expired, connect())
        during_ms = longest_write_ms(store, end.done)
    print(f"{last_ms - first_ms:.0f} {end.result() - first_ms:.0f} {before_ms:.1f} {during_ms:.1f}")


if __name__ == "__main__":
    measurements = {"lateness": lateness, "fill": fill, "together": together}
    measurements[sys.argv[3]](*map(int, sys.argv[4:]))
