"""The client of `links`: runs one experiment as a lockstep process, and prints its results on stderr as JSON.

    links_client.py EXPERIMENT BYTES-PER-SECOND VALUE-BYTES VARIANT

An experiment is a generator.  It yields a number to sleep for that many seconds, or a Request to wait for its reply.
"""
import glob
import heapq
import itertools
import json
import os
import sys

NODES = ("n1", "n2", "n3")
SECOND_NS = 10**9
POLL_SECONDS = 0.05
REPLY_SECONDS_MAX = 300
CATCH_UP_SECONDS_MAX = 60

MESSAGE_BYTES = 320         # what a write adds to its value on a link, if it travels alone
LOAD = 0.45                 # fractions of the bandwidth
BACKGROUND_LOAD = 0.25
BACKGROUND_PERIOD_SECONDS = 0.05
LOAD_SECONDS = 5
LOAD_WRITES_MIN, LOAD_WRITES_MAX = 3, 5000
BACKLOG_SECONDS = 10        # a follower lacks what its link carries in this time
OVERLOAD = 1.6
OVERLOAD_SECONDS = 300
SMALL_PERIOD_SECONDS, SMALL_LIMIT_SECONDS = 0.25, 1


class Request:
    def __init__(self, sent_ns, body_bytes):
        self.sent_ns = sent_ns
        self.body_bytes = body_bytes
        self.reply = None
        self.seconds = None
        self.waiter = None

    def succeeded(self):
        return self.reply is not None and self.reply["type"] != "error"


class Client:
    """Runs generators in virtual time."""

    def __init__(self):
        self.now_ns = None      # until the first line
        self.numbers = itertools.count(1)
        self.timers = []
        self.pending = {}

    def send(self, node, kind, fields=""):
        number = next(self.numbers)
        body = f'{{"type":"{kind}","msg_id":{number}{fields and ","}{fields}}}'
        name = "reader" if kind == "read" else "c1"     # the leader orders a read after its own client's writes
        sys.stdout.write(f'{{"src":"{name}","dest":"{node}","body":{body}}}\n')
        self.pending[number] = Request(self.now_ns, len(body))
        return self.pending[number]

    def write(self, node, key, value_bytes):
        return self.send(node, "write", f'"key":"{key}","value":"{"x" * value_bytes}"')

    def resume(self, task):
        for awaited in task:
            if not isinstance(awaited, Request):
                heapq.heappush(self.timers, (self.now_ns + round(awaited * SECOND_NS), next(self.numbers), task))
                return
            if awaited.reply is None:
                awaited.waiter = task
                return

    def finish(self, number, reply):
        request = self.pending.pop(number, None)
        if request:
            request.reply = reply
            request.seconds = (self.now_ns - request.sent_ns) / SECOND_NS
            if request.waiter:
                self.resume(request.waiter)

    def expire_requests(self):
        while True:
            yield 1
            for number, request in list(self.pending.items()):
                if self.now_ns - request.sent_ns > REPLY_SECONDS_MAX * SECOND_NS:
                    self.finish(number, {"type": "error", "text": "no reply"})

    def receive(self, wake_ns):
        """Waits for a line or for that time.  Returns the time, the number of a request or None, and its reply."""
        if self.now_ns is not None:
            print(f'{{"src":"c1","dest":"net","body":{{"type":"idle","wake":{wake_ns}}}}}', flush=True)
        message = json.loads(sys.stdin.readline() or sys.exit(1))
        return message["at"], message["body"].get("in_reply_to"), message["body"]

    def run(self, task):
        """Runs until a task exits the process."""
        self.timers = [(0, -1, task), (0, 0, self.expire_requests())]
        while True:
            self.now_ns, number, reply = self.receive(self.timers[0][0])
            self.finish(number, reply)
            while self.timers[0][0] <= self.now_ns:
                self.resume(heapq.heappop(self.timers)[2])


class Experiments:
    def __init__(self, client, rate, value_bytes):
        self.client = client
        self.rate = rate
        self.value_bytes = value_bytes
        self.period = (value_bytes + MESSAGE_BYTES) / (LOAD * rate)
        self.leader = self.follower = self.third = None

    def status(self, node):
        request = self.client.send(node, "status")
        yield request
        return request.reply

    def await_leader(self):
        """Waits until one node has led for three seconds."""
        previous = None
        while not self.leader:
            yield 3
            for node in NODES:
                if (yield from self.status(node)).get("role") == "leader":
                    self.leader = node if node == previous else None
                    previous = node
                    break
        self.follower, self.third = (node for node in NODES if node != self.leader)

    def write_series(self, node, keys):
        writes = []
        for key in keys:
            writes.append(self.client.write(node, key, self.value_bytes))
            yield self.period
        yield from writes
        return writes

    def load(self, entry):
        """Writes through the leader or a follower, in an open loop."""
        count = round(LOAD_SECONDS / self.period)
        count = min(max(count, LOAD_WRITES_MIN), LOAD_WRITES_MAX)
        writes = yield from self.write_series(getattr(self, entry), (number % 3 for number in range(count)))
        return summary(writes) | {"write_seconds": max(write.seconds for write in writes)}

    def wait(self, entry):
        """Reads another key at every node during one write."""
        yield self.client.write(self.leader, "small", 1)
        write = self.client.write(getattr(self, entry), "large", self.value_bytes)
        reads = []
        while write.reply is None or self.client.now_ns < write.sent_ns + (write.seconds + 1) * SECOND_NS:
            reads += [self.client.send(node, "read", '"key":"small"') for node in NODES]
            yield 0.1
        yield from reads
        return summary([write] + reads) | {
            "write_seconds": write.seconds, "read_seconds": max(read.seconds for read in reads)}

    def drop_logs(self):
        """Makes the running nodes delete their logs.  Returns the size of the leader's snapshot."""
        for _ in range(2):
            yield self.client.write(self.leader, "small", 1)
            yield 1
            yield self.client.send(self.leader, "snapshot")
            yield self.client.send(self.follower, "snapshot")
        return os.path.getsize(max(glob.glob(f"{self.leader}/*snap*")))

    def background(self, writes):
        value_bytes = round(BACKGROUND_LOAD * self.rate * BACKGROUND_PERIOD_SECONDS) - MESSAGE_BYTES
        while True:
            writes.append(self.client.write(self.leader, "background", value_bytes))
            yield BACKGROUND_PERIOD_SECONDS

    def catch_up(self, source):
        """Restarts a follower that lacks a backlog, while other writes continue."""
        yield self.client.send("net", "crash", f'"node":"{self.third}"')
        count = round(BACKLOG_SECONDS * self.rate / (self.value_bytes + 64))
        backlog = yield from self.write_series(self.leader, range(count))
        lacked = sum(write.body_bytes for write in backlog if write.succeeded())
        if source == "snapshot":
            lacked = yield from self.drop_logs()
        yield 2
        yield self.client.send("net", "restart", f'"node":"{self.third}"')
        start_ns = self.client.now_ns
        writes = []
        self.client.resume(self.background(writes))
        while True:
            yield POLL_SECONDS
            status = yield from self.status(self.third)
            goal = yield from self.status(self.follower)
            seconds = (self.client.now_ns - start_ns) / SECOND_NS
            caught_up = status.get("last_applied", 0) >= goal["last_applied"]
            if caught_up or seconds > CATCH_UP_SECONDS_MAX:
                break
        meanwhile = list(writes)
        yield 2     # copies that are still in flight count too
        counters = (yield from self.status(self.third))["counters"]
        written = sum(write.body_bytes for write in writes if write.succeeded())
        yield from meanwhile
        return summary(backlog + meanwhile) | {
            "seconds": seconds, "lacked": lacked, "snapshots": counters["snapshots_installed"],
            "share": caught_up * lacked / (seconds * self.rate * (1 - BACKGROUND_LOAD)),
            "ratio": (counters["bytes_in"] - written) / max(lacked, 1)}

    def overload(self, slow_node):
        """Writes more through a follower than the leader's uplink carries, and times small writes meanwhile."""
        if self.leader != slow_node:
            yield self.client.send(self.leader, "transfer", f'"to":"{slow_node}"')
        yield 3
        assert (yield from self.status(slow_node))["role"] == "leader"
        print("the experiment starts", file=sys.stderr, flush=True)
        entry = next(node for node in NODES if node != slow_node)
        start_ns = self.client.now_ns
        self.period = self.value_bytes / (OVERLOAD * self.rate)
        self.client.resume(self.write_series(entry, itertools.repeat("large")))
        small = []
        for _ in range(round(OVERLOAD_SECONDS / SMALL_PERIOD_SECONDS)):
            small.append(self.client.write(entry, "small", 1))
            yield SMALL_PERIOD_SECONDS
        yield SMALL_LIMIT_SECONDS
        late = [write for write in small if not write.succeeded() or write.seconds >= SMALL_LIMIT_SECONDS]
        recovered_ns = late[-1].sent_ns + SMALL_PERIOD_SECONDS * SECOND_NS if late else start_ns
        return {"late": len(late) / len(small), "recovery_seconds": (recovered_ns - start_ns) / SECOND_NS}


def summary(requests):
    errors = [request.reply.get("text") for request in requests if not request.succeeded()]
    return {"requests": len(requests), "failed": len(errors), "first_error": errors[0] if errors else None}


def measure(client, name, rate, value_bytes, variant):
    experiments = Experiments(client, float(rate), int(value_bytes))
    yield from experiments.await_leader()
    print("the experiment starts", file=sys.stderr, flush=True)
    results = yield from getattr(experiments, name)(variant)
    print("results:", json.dumps(results), file=sys.stderr, flush=True)
    sys.exit()


if __name__ == "__main__":
    client = Client()
    client.run(measure(client, *sys.argv[1:]))
