"""Plans for the search over kv's commands: how a seed draws one, its file format, and how it shrinks.

A plan is a list of dicts, one JSON object per line in a file.  The first has the settings of the cluster.  Each
other is a step: `do` names a method of commands_world.World, and `at` is its time in milliseconds.  A step that
starts a client names it in `id`, and a fault of that client refers to it in `who`.
"""
import json
import random

CLUSTER_FAULTS = ["loss", "partition", "crash", "transfer", "restore"]
CLIENT_FAULTS = ["crowd", "release", "pause", "kill", "mute", "drop", "late", "outage"]
FAULTS = CLUSTER_FAULTS + CLIENT_FAULTS
RETRIES = ["drop", "drop", "mute", "late", "crash", "loss"]
LOSSES = ["release", "release", "restore", "outage", "pause", "drop"]

# Each kind of work, with the faults that make it recover.  A seed adds one of these for each kind that it draws.
WORK = {"add": RETRIES, "cas": RETRIES, "delete": RETRIES, "batches": RETRIES, "lock": LOSSES, "elect": LOSSES,
        "lease": LOSSES, "bare_lease": RETRIES, "abandon": ["transfer"], "watch": RETRIES + ["pause", "restore"],
        "idle_watch": [], "wait_for": RETRIES + ["pause"], "twins": []}
CHANGES = "add", "cas", "delete", "batches"     # they can go through the ring
SETTINGS = ["paxos", "two_hosts", "few_sessions", "few_changes", "few_watches", "snapshots"]
FEATURES = [*WORK, "ring", *FAULTS, *SETTINGS]

# The types of the lines that a client of each kind sends and receives.
LINES = {
    "add": ["txn", "txn_ok", "txn_ok"],
    "cas": ["cas", "cas_ok", "cas_ok", "error"],
    "delete": ["delete", "delete_ok", "delete_ok"],
    "batches": ["txn", "txn_ok", "txn_ok"],
    "lock": ["lease", "lease_ok", "keep", "keep_ok", "release", "release_ok", "event"],
    "elect": ["lease", "lease_ok", "keep", "keep_ok", "release", "release", "event"],
    "lease": ["lease", "lease_ok", "keep", "keep_ok", "release", "release", "release_ok"],
    "bare_lease": ["lease", "lease_ok"],
    "watch": ["watch", "watch_ok", "watch_ok", "event"],
    "wait_for": ["watch", "watch_ok", "event", "txn", "error"],
}


class Draw:
    def __init__(self, seed, on, off):
        self.random = r = random.Random(seed)
        work = r.sample(list(WORK), r.choice([2, 2, 3, 4]))
        features = work + [r.choice(WORK[name]) for name in work if WORK[name]]
        features += r.sample(FAULTS, r.choice([0, 1, 1, 2, 3]))
        features += ["ring"] * (any(name in CHANGES for name in work) and r.random() < 0.35)
        features += ["few_sessions"] * ("crowd" in features)
        features += [name for name in SETTINGS if r.random() < (0.5 if name in ("paxos", "few_sessions") else 0.25)]
        self.features = [name for name in FEATURES if (name in features or name in on) and name not in off]
        if "ring" in self.features and "restore" in self.features:      # a backup of one group can have a stale slot
            self.features.remove("restore")
        self.length = r.choice([3000, 6000, 10000])
        self.ttl = r.choice([1000, 1500, 3000])
        self.steps = []
        self.clients = []

    def time(self):
        return self.random.randrange(self.length)

    def step(self, do, at, **fields):
        self.steps.append({"at": at, "do": do, **fields})

    def client(self, do, at, **fields):
        self.step(do, at, id=f"{do}{len(self.steps)}", host=self.random.randrange(2), **fields)
        self.clients.append(self.steps[-1])

    def times(self, most):
        return [self.time() for _ in range(self.random.randint(1, most))]

    def duration(self):
        return self.random.choice([100, 400, self.ttl // 2, self.ttl, self.ttl + 500, 2 * self.ttl + 1000])

    def settings(self):
        r, has = self.random, self.features.__contains__
        knobs = {}
        if has("few_sessions"):
            name, values = r.choice([("KV_SESSIONS_MAX", [2, 4, 8]), ("KV_SESSION_ENTRIES", [8, 20]),
                                     ("KV_SESSIONS_TOLD_MAX", [1, 4]) if has("ring") else ("KV_SESSIONS_MAX", [16]),
                                     ("KV_ANSWERS_BYTES_MAX", [600, 2000])])
            knobs[name] = r.choice(values)
        if has("few_changes"):
            knobs.update(CHANGES_PIECE_BYTES=1024, KV_CHANGES_BYTES_MAX=r.choice([2048, 8192]),
                         WATCH_PIECE_BYTES=r.choice([1, 400]), CHANGES_A_TURN=r.choice([1, 5]))
        if has("few_watches"):
            knobs["NODE_WATCHES_MAX"] = r.choice([3, 6])
        return {"node": "paxos-node" if has("paxos") else "raft-node", "seed": r.randrange(1, 1 << 30),
                "hosts": 2 if has("two_hosts") else 1, "ring": has("ring"), "knobs": knobs,
                "snapshot_every": r.choice([5, 30]) if has("snapshots") else 0}

    # --- Work ---

    def change(self, do, at, **fields):
        self.client(do, at, timeout=self.random.choice([1000, 5000, 10000]), **fields)

    def add(self):
        for at in self.times(8):
            self.change("add", at)

    def cas(self):
        for race, at in enumerate(self.times(2)):
            for _ in range(self.random.randint(1, 3)):
                self.change("cas", at + self.random.choice([0, 2, 300]), race=race)

    def delete(self):
        for at in self.times(3):
            self.change("delete", at, count=self.random.choice([2, 9, 20]))

    def batches(self):
        for at in self.times(2):
            self.change("batches", at, count=self.random.choice([2, 4, 10]))

    def ring(self):
        """The keys move between two groups, often while a client waits for a reply."""
        r = self.random
        soon = [c["at"] + r.choice([0, 20, 100]) for c in self.clients if c["do"] in CHANGES]
        for at in self.times(3):
            self.step("move", r.choice(soon) if soon and r.random() < 0.7 else at, early=r.random() < 0.5)

    def wait_for(self):
        for at in self.times(3):
            self.client("wait_for", at, after=self.random.choice([0, 10, 600, 1500]), brief=self.random.random() < 0.5)

    def holder(self, do, at, hold):
        self.client(do, at, ttl=self.ttl, hold=hold, stubborn=self.random.random() < 0.5)

    def lock(self):
        for at in self.times(5):
            self.holder("lock", at, self.duration())

    def elect(self):
        for at in self.times(3):
            self.holder("elect", at // 4, 3600000)

    def lease(self):
        for at in self.times(4):
            self.holder("lease", at, self.duration() * self.random.choice([1, 3]))
            if self.random.random() < 0.5:
                self.holder("lease", at + self.duration(), self.duration() * 3)

    def bare_lease(self):
        for at in self.times(3):
            self.client("bare_lease", at)

    def abandon(self):
        self.step("abandon", self.time() // 4, id="abandoned", ttl=self.ttl)

    def watch(self):
        for at in self.times(2):
            self.client("watch", at // 4, first=self.random.random() < 0.5)
        self.step("writes", 0, every=self.random.choice([150, 400, 1500]), pairs=self.random.random() < 0.5)

    def idle_watch(self):
        """A watch of few changes.  kv stands still until the node has forgotten the watch, and then loses lines."""
        r = self.random
        self.client("watch", 0, first=True)
        if "watch" not in self.features:
            self.step("writes", 0, every=3600000, pairs=False)
        who, before = self.clients[-1]["id"], r.randrange(3)
        self.step("burst", 200, count=before)
        self.step("pause", r.choice([300, 1200]), who=who, ms=11000)
        self.step("drop", 11250, who=who, types=["event", "watch_ok"], count=before + r.choice([1, 2, 2, 3]))
        self.step("burst", r.choice([11250, 12150]), count=before + r.choice([1, 2, 3]))

    def twins(self):
        r = self.random
        for at in self.times(3):
            node = r.randint(1, 3)
            if r.random() < 0.7:
                self.step("net", at, type="pause", node=f"n{node}", **{"for": "100ms"})
            for _ in range(r.randint(2, 4)):
                at += r.choice([1, 20, 120, 120])
                self.step("twin", at, id=f"twin{len(self.steps)}", host=r.randrange(2),
                          node=r.choice([f"n{node}", f"n{r.randint(1, 3)}", "*"]), type=r.choice(["txn", "watch"]),
                          then=r.choice(["stay", "stay", "shutdown", "close", "close"]))

    # --- Faults of the cluster ---

    def net(self, at, **fields):
        self.step("net", at, **fields, **{"for": f"{self.duration()}ms"})

    def loss(self):
        for at in self.times(2):
            self.net(at, type="link", link="n*<>n*", loss=self.random.choice([0.05, 0.3]), duplicate=0.1,
                     delay="exponential:20ms")

    def partition(self):
        for at in self.times(3):
            self.net(at, type="isolate", node=self.random.choice(["?", "?", "*"]), one_way=self.random.random() < 0.3)

    def crash(self):
        for at in self.times(3):
            self.net(at, type=self.random.choice(["crash", "crash", "pause"]), node=self.random.choice(["?", "?", "*"]))

    def transfer(self):
        every = self.random.choice([self.ttl * 2 // 3, 2500])
        self.step("transfers", 0, every=every, count=max(self.length, 5 * self.ttl + 2000) // every + 1)

    def restore(self):
        at = self.time()
        self.step("backup", at // self.random.choice([1, 2, 8]))
        self.step("restore", at + self.duration())

    def crowd(self):
        for at in self.times(4):
            self.step("crowd", at)

    def release(self):
        for at in self.times(3):
            self.step("release", at, of=self.random.choice([c["do"] for c in self.clients if "ttl" in c] or ["lock"]))
        for client in [c for c in self.clients if c["do"] == "lease"][:2]:
            at = client["at"] + self.random.choice([100, 400])
            self.step("release", at, of="lease")
            self.holder("lease", at + self.random.choice([50, 200]), self.duration() * 3)

    # --- Faults of clients ---

    def victims(self):
        """Some clients, each with a time at which it probably runs."""
        most = max(len(self.clients) * 2 // 3, 2)
        for client in self.random.choices(self.clients, k=self.random.randint(2, most)) if self.clients else []:
            lasts = self.length if client["do"] in ("elect", "watch") else client.get("hold", client.get("after", 0))
            yield client, client["at"] + (self.random.randrange(lasts + 1) if self.random.random() < 0.7 else 0)

    def lose(self, client, at, types):
        """Loses the next lines of the types, and often lets other clients evict the session meanwhile."""
        self.step("drop", at, who=client["id"], types=types, count=self.random.choice([1, 2, 2, 3, 6]),
                  after=self.random.choice([0, 0, 1, 3]) if "count" in client else 0)
        if self.random.random() < 0.2:
            self.step("drop", at, who=client["id"], types=["status"], count=1)      # kv's greeting
        if "crowd" in self.features or "few_sessions" in self.features:
            self.step("crowd", at + self.random.choice([60, 250]))

    def pause(self):
        for client, at in self.victims():
            ms = self.duration()
            self.step("pause", at + self.random.choice([10, 100]), who=client["id"], ms=ms)
            if "drop" in self.features or self.random.random() < 0.4:
                self.lose(client, at + ms, sorted(set(LINES[client["do"]]) - {"watch"}))

    def kill(self):
        for client, at in self.victims():
            self.step("kill", at + 30, who=client["id"])

    def mute(self):
        for client, at in self.victims():
            self.step("mute", at, who=client["id"], ms=self.duration(), way=self.random.choice(["in", "out", "both"]))

    def drop(self):
        for client, at in self.victims():
            self.lose(client, at, sorted(set(self.random.choices(LINES[client["do"]], k=2))))

    def late(self):
        for client, at in self.victims():
            self.step("late", at, who=client["id"], types=[self.random.choice(LINES[client["do"]])],
                      ms=self.duration(), twice=self.random.random() < 0.5)

    def outage(self):
        """A client stands still until its lease is nearly over, and then reaches nobody."""
        for client, at in self.victims():
            ms = self.random.choice([self.ttl * 9 // 10, self.ttl + 300])
            self.step("pause", at + 100, who=client["id"], ms=ms)
            self.step("mute", at + ms, who=client["id"], ms=self.duration() + self.ttl, way="both")


def draw(seed, on=(), off=()):
    d = Draw(seed, on, off)
    settings = d.settings()
    for name in d.features:
        if name not in SETTINGS:
            getattr(d, name)()
    return [settings] + sorted(d.steps, key=lambda step: step["at"])


def read(path):
    with open(path) as file:
        return [json.loads(line) for line in file if line.strip() and not line.startswith("#")]


def write(path, plan, comment):
    with open(path, "w") as file:
        file.write(f"# {comment}\n")
        file.writelines(json.dumps(line, separators=(",", ":")) + "\n" for line in plan)


def shrink(plan, fails):
    """A plan with fewer steps and more usual settings for which `fails` is still true."""
    settings, steps = plan[0], plan[1:]
    size = max(len(steps) // 2, 1)
    while size:
        at = 0
        while at < len(steps):
            fewer = steps[:at] + steps[at + size:]
            if fails([settings] + fewer):
                steps = fewer
            else:
                at += size
        size //= 2
    for name, usual in ("knobs", {}), ("hosts", 1), ("snapshot_every", 0), ("ring", False):
        if settings.get(name, usual) != usual and fails([{**settings, name: usual}] + steps):
            settings = {**settings, name: usual}
    return [settings] + steps
