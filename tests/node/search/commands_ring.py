"""A second group and a ring for commands_world.py.  The ring has one slot, which moves as in faultline-protocol(7).

The groups are named by their sockets: `cluster` has three nodes and all faults, and `other` has one node.
"""
import json
import os

SLOT = '["slot",0]'


class Ring:
    def __init__(self, world):
        self.world, self.owner, self.moving = world, "cluster", False

    def run(self, *argv):
        statuses = []
        self.world.loop.spawn(list(argv), statuses.append, "network")
        yield (lambda: statuses), 10000

    def kv(self, group, *argv):
        """Runs kv until it succeeds, and returns the file with its output."""
        for _ in range(10):
            client = self.world.operator("mover", "-t", "20s", *argv, group=group)
            yield (lambda: client.status is not None), 60000
            if client.status == 0:
                break
        else:
            self.world.note("broken", text="keys cannot be moved", id=client.id)
        return client.id

    def route(self, group):
        os.link(group + ".ring", "new.ring")
        os.rename("new.ring", "ring")

    def start(self):
        world = self.world
        for group in "cluster", "other":
            yield from self.run("hashring", "--update", "--state", group + ".ring", "-a", "slots", "--capacity", "1",
                                "-n", group)
        self.route(self.owner)
        world.loop.spawn(["netfault", "-n", "1", "--listen", "unix:other", "--", world.settings["node"], "--data",
                          "data-other"], lambda status: None, "network")
        yield from world.insist(type="write", key=json.loads(SLOT), value=True)
        yield from self.kv("other", "wait", "leader")
        world.loop.spawn(["netfault", "-n", "ring=hashring --state ring --reload --requests --needs", "--group",
                          "cluster=unix:cluster", "--group", "other=unix:other", "--listen", "unix:ring.socket"],
                         lambda status: None, "network")

    def move(self, early):
        """With `early` the ring names the new group before the keys are there, otherwise some time afterwards."""
        if self.moving:
            return
        old, new, self.moving = self.owner, "other" if self.owner == "cluster" else "cluster", True
        self.world.note("fault", ms=500, who="ring")
        if early:
            self.route(new)
        yield from self.kv(old, "txn", f'["d",{SLOT}]')
        yield from self.kv(new, "import", "--operations", (yield from self.kv(old, "list", "--sessions")))
        yield from self.kv(new, "import", (yield from self.kv(old, "list", "--json", "sum/")))
        yield from self.kv(new, "txn", f'["w",{SLOT},true]')
        yield from self.kv(old, "delete", "--prefix", "sum/")
        if not early:
            self.route(new)
        self.owner, self.moving = new, False
        self.world.note("fault", ms=500, who="ring")

    def items(self):
        """The keys of the second group, once no move is in progress."""
        yield (lambda: not self.moving), 90000
        with open((yield from self.kv("other", "list", "--json", "sum/"))) as file:
            return [json.loads(line) for line in file]
