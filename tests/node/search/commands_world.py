"""Carries out a plan (commands_plan.py) inside simtime, and writes what happened to the file `history`.

    kv ... kv  <->  this process  <->  [netfault without nodes]  <->  netfault with three nodes

With the setting `ring`, changes go through hashring to whichever of two groups has the only slot (commands_ring.py).
Each kv has a socket of its own here, so that its lines can be lost, delayed and repeated by type.  A command that
runs under a lock keeps a FIFO open, which shows exactly when it starts and when it is dead.  Nothing is judged here.
"""
import _signal as signal
import json
import os
import sys

from commands_loop import Connection, Loop, listen
from commands_ring import Ring

SETTLE_MS = 4000        # after a fault, until everything has to work again
LEASE_NAME = "job"
CHANGES = "add", "cas", "delete", "batches"     # their keys start with sum/


def doomed(step):
    """The keys of a `delete` step, which exist from the start."""
    return [f"sum/{step['id']}/{i}" for i in range(step["count"])]


class Client:
    """One kv process and the faults of its lines."""

    def __init__(self, world, step, argv):
        self.world, self.id, self.step = world, step["id"], step
        self.status = self.holds = self.near = self.far = None
        self.rules = world.rules.setdefault(self.id, [])
        listen(world.loop, self.id + ".socket", self.accepted)
        world.note("start", **{name: value for name, value in step.items() if name != "at"})
        self.pid = world.loop.spawn(["kv", "-s", f"unix:{self.id}.socket", *argv], self.exited, self.id)

    def exited(self, status):
        self.status = status
        self.world.note("exit", id=self.id, status=status)

    def signal(self, number):
        if self.status is None:
            os.kill(self.pid, number)

    def accepted(self, fd):
        loop = self.world.loop
        self.near = near = Connection(loop, fd, lambda line: self.carry(line, far, "out"))
        self.far = far = Connection(loop, self.world.address(self.step), lambda line: self.carry(line, near, "in"))
        if not far.open:
            near.close()

    def carry(self, line, to, way):
        if line is None:
            to.close()
            return
        kind = line.partition(b'"type":"')[2].partition(b'"')[0].decode()
        rule = next((rule for rule in self.rules if rule(kind, way, line)), None)
        self.world.trace(self.id, "lost" if rule else way, line)
        if not rule:
            to.send(line)

    def deliver_late(self, line, way):
        self.world.note("fault", who=self.id, ms=0)
        self.world.trace(self.id, "late", line)
        to = self.near if way == "in" else self.far
        if way == "out" and not to.open:
            to = Connection(self.world.loop, self.world.address(self.step), lambda line: None)
        to.send(line)

    def open_fifo(self):
        fd = os.open(self.id + ".fifo", os.O_RDONLY | os.O_NONBLOCK)
        self.world.loop.readers[fd] = lambda: self.read_fifo(fd)

    def read_fifo(self, fd):
        try:
            words = os.read(fd, 4096).decode().split()
        except BlockingIOError:
            return
        if words:
            self.holds = words[0]
            self.world.note("holds", id=self.id, lease=words[0], token=int(words[1]) if words[1:] else None)
            return
        if self.holds:
            self.world.note("dead", id=self.id)
        self.holds = None
        del self.world.loop.readers[fd]
        os.close(fd)
        self.open_fifo()


class World:
    def __init__(self, settings, verbose):
        self.loop, self.settings, self.verbose = Loop(), settings, verbose
        self.history, self.clients, self.rules, self.replies = [], {}, {}, {}
        self.own = self.network = self.stopping = self.ring = None
        self.requests = self.clusters = self.calm_at = 0
        self.ending, self.keys = False, ["watched/a"]

    def note(self, what, **fields):
        self.history.append({"at": self.loop.now, "what": what, **fields})
        if what == "fault":
            self.calm_at = max(self.calm_at, self.loop.now + fields["ms"])

    def trace(self, who, how, line):
        if self.verbose:
            self.note("line", id=who, how=how, text=line.decode())

    # --- The cluster, and requests that do not come from kv ---

    def address(self, step):
        if "group" in step:
            return step["group"]
        if self.ring and step["do"] in CHANGES:
            return "ring.socket"
        return "front" if step.get("host") and self.settings["hosts"] > 1 else "cluster"

    def start_cluster(self, *options):
        s = self.settings
        self.clusters += 1
        if s["snapshot_every"]:
            options += ("--snapshot-every", str(s["snapshot_every"]))
        self.network = self.loop.spawn(
            ["netfault", "-n", "3", "--seed", str(s["seed"]), "--delay", "uniform:1ms,4ms", "--listen", "unix:cluster",
             "--", s["node"], "--data", f"data{self.clusters}-{{id}}", "--election-timeout", "300ms-500ms", *options],
            self.cluster_exited, "network")

    def cluster_exited(self, status):
        self.network = None
        if not self.stopping:
            self.note("broken", text=f"netfault exits with status {status}")

    def connection(self):
        def heard(line):
            body = json.loads(line)["body"] if line else {}
            if line and b'"dest":"world-' in line:
                self.replies[body.get("in_reply_to")] = body
        if not (self.own and self.own.open):
            self.own = Connection(self.loop, "cluster", heard)
        return self.own

    def post(self, dest="*", **body):
        self.requests += 1
        line = {"src": "world-" + 16 * "0", "dest": dest, "body": {**body, "msg_id": self.requests}}
        self.connection().send(json.dumps(line).encode())
        return self.requests

    def ask(self, **body):
        """The reply, or an empty dict."""
        number = self.post(**body)
        yield (lambda: number in self.replies), 300
        return self.replies.pop(number, {})

    def insist(self, **body):
        """The first definite reply within 15 s."""
        deadline = self.loop.now + 15000
        while self.loop.now < deadline:
            reply = yield from self.ask(**body)
            if reply and reply.get("code") not in (0, 11, 13):
                return reply
            yield 100
        self.note("broken", text=f"the healthy cluster does not serve '{body['type']}'")
        return {}

    # --- Steps: work ---

    def kv(self, step, *argv):
        self.clients[step["id"]] = client = Client(self, step, argv)
        return client

    def operator(self, do, *argv, **fields):
        return self.kv({"id": f"{do}-{len(self.clients)}", "do": do, **fields}, *argv)

    def change(self, step, *argv):
        self.kv(step, "-t", f"{step['timeout']}ms", *argv)

    def add(self, step):
        self.change(step, "add", "sum/" + step["id"])

    def cas(self, step):
        self.change(step, "cas", "--create", f"sum/race{step['race']}", "0", step["id"])

    def delete(self, step):
        self.change(step, "delete", *doomed(step))

    def batches(self, step):
        """An import.  Each thousand lines, which are one request, append their number to a list."""
        with open(step["id"] + ".lines", "w") as file:
            file.writelines(f'["append","sum/{step["id"]}",{i}]\n' + 999 * '["d",0]\n' for i in range(step["count"]))
        self.change(step, "import", "--operations", step["id"] + ".lines")

    def wait_for(self, step):
        """The key gets the awaited value, and with `brief` loses it again immediately."""
        key = "awaited/" + step["id"]
        self.kv(step, "-t", "12s", "wait-for", key, "1")
        yield step["after"]
        self.note("awaited", id=step["id"])
        for value in [1, 2] if step["brief"] else [1]:
            yield from self.insist(type="write", key=key, value=value)

    def holder(self, step, name):
        os.mkfifo(step["id"] + ".fifo")
        script = "trap '' TERM; " if step["stubborn"] else ""
        script += (f"exec 3>{step['id']}.fifo; "
                   f"echo $FAULTLINE_LEASE $FAULTLINE_TOKEN >&3; exec sleep {step['hold'] / 1000}")
        self.kv(step, step["do"], "--ttl", f"{step['ttl']}ms", name, "--", "sh", "-c", script).open_fifo()

    def lock(self, step):
        self.holder(step, "lock/lock")

    def elect(self, step):
        self.holder(step, "lock/elect")

    def lease(self, step):
        self.holder(step, LEASE_NAME)

    def bare_lease(self, step):
        self.kv(step, "lease", "--ttl", "10m", "bare")

    def abandon(self, step):
        """Starts a lease with a key and never renews it."""
        client = self.kv(step, "lease", "--ttl", f"{step['ttl']}ms", step["id"])
        yield (lambda: client.status is not None), 10000
        key = "lock/" + step["id"]
        reply = yield from self.ask(type="txn", txn=[["w", key, 1], ["bind", key, step["id"]]])
        while reply.get("type") == "txn_ok" and not self.ending:
            yield step["ttl"] / 4
            asked = self.loop.now
            read = yield from self.ask(type="read", key=key)
            if read.get("type") == "read_ok" or read.get("code") == 20:
                self.note("probe", id=step["id"], asked=asked, there="value" in read)
            if read.get("code") == 20:
                return

    def watch(self, step):
        self.kv(step, "watch", "watched/", *(["--from", "1"] if step["first"] else []))

    def writes(self, step):
        self.keys = ["watched/a", "watched/b"] if step["pairs"] else ["watched/a"]
        self.note("writes", keys=self.keys)
        while not self.ending:
            self.burst({"count": 1})
            yield (lambda: self.ending), step["every"]
        yield from self.insist(type="txn", txn=[["add", key, 1] for key in self.keys])

    def burst(self, step):
        for _ in range(step["count"]):
            self.post(type="txn", txn=[["add", key, 1] for key in self.keys])

    def twin(self, step):
        """A connection named c1, whose every reply and event has its own id as a key."""
        def heard(line):
            if line:
                self.note("heard", id=step["id"], line=json.loads(line))
        key = "twin/" + step["id"]
        fields = {"key": key} if step["type"] == "watch" else {"txn": [["r", key, None]]}
        line = {"src": "c1", "dest": step["node"], "body": {"type": step["type"], "msg_id": 1, **fields}}
        connection = Connection(self.loop, self.address(step), heard)
        connection.send(json.dumps(line, separators=(",", ":")).encode())
        self.note("twin", id=step["id"], type=step["type"], then=step["then"])
        if step["then"] != "stay":
            getattr(connection, step["then"])()
        yield 400
        yield from self.ask(type="write", key=key, value=1)

    # --- Steps: faults ---

    def net(self, step):
        order = {name: value for name, value in step.items() if name not in ("at", "do")}
        ms = int(step["for"][:-2])
        self.note("fault", ms=ms, brief=step["type"] == "pause" and ms <= 100)
        self.post("net", **order)

    def move(self, step):
        return self.ring and self.ring.move(step["early"])

    def transfers(self, step):
        for _ in range(step["count"]):
            yield step["every"]
            self.note("fault", ms=0, transfer=True)
            self.post(type="transfer")

    def backup(self, step):
        self.operator("backup", "-t", "3s", "backup", "backup")

    def restore(self, step):
        if not os.path.exists("backup"):
            return
        self.note("fault", ms=500, restore=True)
        self.stopping = True
        os.kill(self.network, signal.SIGTERM)
        yield (lambda: not self.network), 10000
        self.stopping = False
        self.note("fault", ms=500, restore=True)
        self.start_cluster("--restore", "backup")

    def crowd(self, step):
        self.note("crowd")
        for _ in range(24):
            self.post(type="txn", txn=[["w", "crowd", 100 * "x"]], session=f"crowd{self.requests}", seq=1)

    def release(self, step):
        names = [c.holds for c in self.clients.values() if c.holds and c.step["do"] == step["of"]]
        for name in names[-1:]:
            self.operator("release", "release", name, lease=name)

    def pause(self, step):
        client = self.clients.get(step["who"])
        if client and client.status is None:
            self.note("fault", who=client.id, ms=step["ms"])
            client.signal(signal.SIGSTOP)
            yield step["ms"]
            client.signal(signal.SIGCONT)

    def kill(self, step):
        if step["who"] in self.clients:
            self.note("killed", id=step["who"])
            self.clients[step["who"]].signal(signal.SIGKILL)

    def rule(self, step, rule):
        """`rule` returns true for a line of the client that is not delivered now."""
        self.rules.setdefault(step["who"], []).append(lambda *line: not self.ending and rule(*line))

    def mute(self, step):
        until = self.loop.now + step["ms"]
        self.note("fault", who=step["who"], ms=step["ms"])
        self.rule(step, lambda kind, way, line: self.loop.now < until and step["way"] in (way, "both"))

    def drop(self, step):
        def rule(kind, way, line):
            if kind not in step["types"]:
                return False
            seen.append(line)
            if not 0 < len(seen) - step.get("after", 0) <= step["count"]:
                return False
            self.note("fault", who=step["who"], ms=0)
            return True
        seen = []
        self.rule(step, rule)

    def late(self, step):
        def rule(kind, way, line):
            if kind not in step["types"] or held:
                return False
            held.append(line)
            self.note("fault", who=step["who"], ms=step["ms"])
            self.loop.later(step["ms"], lambda: self.clients[step["who"]].deliver_late(line, way))
            return not step["twice"]
        held = []
        self.rule(step, rule)

    # --- The run ---

    def running(self, *kinds):
        return [c for c in self.clients.values() if c.status is None and c.step["do"] in kinds]

    def elect_each(self):
        """Stops one elected candidate after the other: each of them has to get its turn."""
        while candidates := self.running("elect"):
            yield (lambda: any(c.holds for c in candidates)), SETTLE_MS + 3 * candidates[0].step["ttl"]
            elected = [c for c in candidates if c.holds]
            if not elected and self.running("elect"):
                self.note("broken", text="nobody is elected in a healthy cluster", id=candidates[0].id)
            for client in elected or candidates:
                self.note("killed", id=client.id)
                client.signal(signal.SIGKILL if client.step["stubborn"] or not elected else signal.SIGTERM)
                yield (lambda: client.status is not None), 10000

    def finish(self, ttl):
        brief = *CHANGES, "wait_for", "lock", "lease", "bare_lease", "abandon", "release", "backup", "mover"
        yield (lambda: not self.running(*brief) or self.loop.now > self.calm_at + 1000), 60000
        while self.loop.now < self.calm_at + 500:
            yield self.calm_at + 500 - self.loop.now
        self.ending = True
        yield (lambda: not self.running(*brief)), 90000
        for client in self.running(*brief):
            self.note("broken", text=f"kv {client.step['do']} does not finish in a healthy cluster", id=client.id)
        yield from self.insist(type="write", key="end", value=1)
        yield from self.elect_each()
        if self.running("watch"):
            yield SETTLE_MS + 1500
        deadline = self.loop.now + 2 * ttl + SETTLE_MS
        while (yield from self.insist(type="list", prefix="lock/")).get("items") and self.loop.now < deadline:
            yield 500
        items = (yield from self.ring.items()) if self.ring else []
        items += (yield from self.insist(type="list")).get("items", [])
        self.note("end", state={key: value for key, value in items if isinstance(key, str)})

    def main(self, steps):
        self.start_cluster()
        keys = ["start", *(key for step in steps if step["do"] == "delete" for key in doomed(step))]
        yield from self.insist(type="txn", txn=[["w", key, 1] for key in keys])
        if self.settings.get("ring"):
            self.ring = Ring(self)
            yield from self.ring.start()
        if self.settings["hosts"] > 1:
            peers = [word for i in (1, 2, 3) for word in ("--peer", f"n{i}=unix:cluster")]
            self.loop.spawn(["netfault", "--listen", "unix:front", *peers], lambda status: None, "network")
        yield 100
        began = self.loop.now
        for step in steps:
            yield max(began + step["at"] - self.loop.now, 0)
            task = getattr(self, step["do"])(step)
            if step["do"] in ("transfers", "restore"):
                self.calm_at = max(self.calm_at, self.loop.now + step.get("every", 0) * step.get("count", 0) + 500)
            self.loop.start(task)
        yield 500
        yield from self.finish(max([step.get("ttl", 0) for step in steps] + [0]))


def main():
    with open("plan") as file:
        settings, *steps = json.load(file)
    world = World(settings, "--lines" in sys.argv)
    world.loop.run(world.main(steps))
    with open("history", "w") as file:
        json.dump(world.history, file)
    os._exit(0)                 # simtime ends the other processes


if __name__ == "__main__":
    main()
