"""Checks the history of a run (commands_world.py) against what kv(1) promises.

Safety is checked under all faults.  A command also has to succeed if no fault touched it.
Each check yields (FINDING, DETAIL); the finding is the same text for each occurrence of one kind of failure.
"""
import json
import os
import re

SETTLE_MS = 4000        # a fault can have effects for so long after its end
FOREVER = float("inf")
CHANGES = "add", "cas", "delete", "batches"


class Judge:
    def __init__(self, settings, directory):
        self.settings, self.directory = settings, directory
        self.history = json.loads(self.text("history"))
        self.state = self.all("end")[0]["state"]
        self.restores = [fault["at"] for fault in self.all("fault") if fault.get("restore")]
        self.clients = {start["id"]: {**start, "end": FOREVER, "status": None} for start in self.all("start")}
        self.holds = []
        for event in self.history:
            client = self.clients.get(event.get("id"))
            if event["what"] == "exit":
                client.update(end=event["at"], status=event["status"])
            elif event["what"] == "killed":
                client["killed"] = True
            elif event["what"] == "holds":
                client["hold_now"] = {**event, "client": client, "end": FOREVER}
                self.holds.append(client["hold_now"])
            elif event["what"] == "dead":
                client["hold_now"]["end"] = event["at"]

    def text(self, name):
        with open(os.path.join(self.directory, name), errors="replace") as file:
            return file.read()

    def all(self, what):
        return [event for event in self.history if event["what"] == what]

    def of(self, *kinds):
        return [client for client in self.clients.values() if client["do"] in kinds]

    def told(self, client):
        return f"{client['id']}: status {client['status']}: {self.text(client['id'] + '.err').strip()[-300:]}"

    def faults(self, start, end, who=None):
        """The faults that can have had an effect on the client in that time."""
        return [fault for fault in self.all("fault") if fault.get("who") in (None, who) and not fault.get("brief")
                and fault["at"] <= end and start <= fault["at"] + fault["ms"] + SETTLE_MS]

    def released(self, hold):
        """Can an operator have released this lease?  A release without a reply can take effect at any later time."""
        return any(r["lease"] == hold["lease"] and r["at"] <= hold["end"] and
                   (r["end"] >= hold["client"]["at"] or r["status"] not in (0, 1) or self.faults(r["at"], r["end"]))
                   for r in self.of("release"))

    def restored(self, start, end):
        return any(start <= at <= end for at in self.restores)

    def may_forget_changes(self):
        return self.restores or self.settings["snapshot_every"] or "KV_CHANGES_BYTES_MAX" in self.settings["knobs"]

    def disturbed(self, client):
        # With few sessions, other clients evict a session within one round trip.
        knobs = self.settings["knobs"]
        crowded = any(name in knobs for name in ("KV_SESSIONS_MAX", "KV_SESSION_ENTRIES", "KV_ANSWERS_BYTES_MAX"))
        return (client.get("killed") or self.faults(client["at"], client["end"], client["id"]) or
                (client["do"] in CHANGES and self.faults(client["at"], client["end"], "ring")) or
                (crowded and any(client["at"] - 50 <= c["at"] <= client["end"] for c in self.all("crowd"))) or
                (crowded and any(client["at"] <= c["end"] and c["at"] <= client["end"] and c is not client
                                 for c in self.of(*CHANGES))) or
                any(self.released(hold) for hold in self.holds if hold["client"] is client))

    # --- The checks ---

    def check_processes(self):
        for event in self.all("broken"):
            yield event["text"], self.told(self.clients[event["id"]]) if "id" in event else ""
        for line in self.text("network.err").splitlines():
            if re.match(r"netfault: node .* (ended|killed by signal (?!9|15))", line) or "Sanitizer" in line:
                yield "a node exits", line
        for client in self.clients.values():
            if client["status"] not in (None, 0, 1, 4) and not client.get("killed"):
                yield f"kv {client['do']} exits with a status that it must not have", self.told(client)

    def check_success(self):
        for client in self.of("add", "delete", "batches", "lock", "lease", "abandon", "bare_lease"):
            refused = client["status"] == 1 and client["do"] in ("lease", "bare_lease") and "hold_now" not in client
            rivals = [other for other in self.of(client["do"]) if other is not client and other["at"] <= client["end"]]
            if client["status"] and not (refused and rivals) and not self.disturbed(client):
                yield f"kv {client['do']} fails without a fault", self.told(client)
        for client in self.of("elect"):
            if client["status"] is not None and not client.get("killed"):
                yield "kv elect exits", self.told(client)
        for hold in self.holds:
            client = hold["client"]
            if client["do"] == "elect" and hold is not client["hold_now"] and not self.released(hold) and \
                    not self.faults(hold["at"], hold["end"], client["id"]):
                yield "kv elect stops its command without a fault", self.told(client)
        for client in self.of("lock", "lease"):
            if client["status"] == 0 and "hold_now" not in client:
                yield f"kv {client['do']} succeeds without running its command", self.told(client)

    def check_adds(self):
        for client in self.of("add"):
            total = self.state.get("sum/" + client["id"], 0)
            if total > 1 or self.text(client["id"]) not in ("", "1\n"):
                yield "an add happens twice", self.told(client)
            if client["status"] == 0 and not total and not self.restored(client["at"], FOREVER):
                yield "an acknowledged add is lost", self.told(client)
            if client["status"] == 1 and total:
                yield "a refused add has happened", self.told(client)

    def check_races(self):
        for client in self.of("cas"):
            winner = self.state.get(f"sum/race{client['race']}")
            if client["status"] == 1 and winner == client["id"]:
                yield "a refused cas has happened", self.told(client)
            if self.restores:
                continue
            if client["status"] == 0 and winner != client["id"]:
                yield "an acknowledged cas is not the winner", self.told(client)
            if (client["status"] == 1 and not winner) or (client["status"] == 4 and not self.disturbed(client)):
                yield "kv cas fails without a reason", self.told(client)

    def check_deletes(self):
        for client in self.of("delete") if not self.restores else []:
            left = [key for key in self.state if key.startswith(f"sum/{client['id']}/")]
            if client["status"] == 0 and left:
                yield "an acknowledged delete is lost", f"{left}: {self.told(client)}"
            if client["status"] == 1 or "does not exist" in self.text(client["id"] + ".err"):
                yield "kv delete is refused for a key that existed", self.told(client)

    def check_imports(self):
        for client in self.of("batches"):
            stored = self.state.get("sum/" + client["id"], [])
            detail = f"{stored}: {self.told(client)}"
            claim = re.search(r"lines up to (\d+) are stored", self.text(client["id"] + ".err"))
            claimed = client["count"] if client["status"] == 0 else int(claim[1]) // 1000 if claim else 0
            if stored != sorted(set(stored)):
                yield "kv import stores lines twice or out of order", detail
            if not self.restores and (stored != list(range(len(stored))) or len(stored) < claimed):
                yield "kv import leaves out lines", detail
            if not self.restores and client["status"] == 1:
                yield "kv import is refused", detail

    def check_waits(self):
        for write in self.all("awaited"):
            client = self.clients[write["id"]]
            begun = client["after"] >= 500 and not self.faults(client["at"], client["at"] + 500, client["id"])
            if client["status"] == 0 and client["end"] < write["at"]:
                yield "kv wait-for returns too early", self.told(client)
            timed_out = "to have this value" in self.text(client["id"] + ".err")
            calm = not self.faults(client["end"] - 1000, client["end"], client["id"])
            if timed_out and calm and (begun or not client["brief"]) and not self.restores:
                yield "kv wait-for misses its value", self.told(client)
            if client["status"] and not timed_out and not self.disturbed(client) and not self.may_forget_changes():
                yield "kv wait-for fails without a fault", self.told(client)

    def check_holders(self):
        for i, second in enumerate(self.holds):
            for first in self.holds[:i]:
                kind, ttl = first["client"]["do"], first["client"]["ttl"]
                if kind != second["client"]["do"]:
                    continue
                detail = f"{first['id']} from {first['at']} to {first['end']} ms, {second['id']} from {second['at']} ms"
                # A holder learns of a release or a restore when it renews its lease, or fails to.  That can also be
                # the second one, if the reply that granted its lease was late.
                restored = self.restored(second["at"] - 2 * ttl, second["at"])
                taken = restored or self.released(first) or (kind == "lease" and self.released(second))
                if min(first["end"], second["end"]) > second["at"] + (ttl if taken else 0):
                    yield f"two commands of kv {kind} run at once", detail
                late = self.restored(second["at"] - ttl, first["at"])
                if kind != "lease" and second["token"] <= first["token"] and not late:
                    yield "a fencing token does not grow", f"{first['token']}, then {second['token']}: {detail}"

    def check_restores(self):
        for hold in self.holds:
            if hold["token"] and self.restores and hold["at"] < self.restores[0] and \
                    hold["end"] > self.restores[-1] + hold["client"]["ttl"]:
                yield "a command runs on with a token from before a restore", self.told(hold["client"])

    def check_leases(self):
        begun = [client for client in self.of("bare_lease") if client["status"] == 0]
        if len(begun) > 1 and not self.restores:
            yield "a second kv lease of one name succeeds", self.told(begun[1])
        for key in self.state:
            if key.startswith("lock/"):
                yield "a lease that nobody renews does not expire", key
        for probe in self.all("probe"):
            client = self.clients[probe["id"]]
            if not probe["there"] and probe["at"] < client["at"] + client["ttl"] and not self.restores:
                yield "a lease expires early", f"started at {client['at']} ms, gone at {probe['at']} ms"
            if probe["there"] and probe["asked"] > client["end"] + 4 * client["ttl"] + 1000 and \
                    all(fault.get("transfer") for fault in self.faults(client["at"], probe["at"])):
                yield "a lease that nobody renews does not expire", f"still there at {probe['asked']} ms"

    def check_watches(self):
        keys = next((event["keys"] for event in self.all("writes")), ["watched/a"])
        for client in self.of("watch"):
            events = [json.loads(line) for line in self.text(client["id"]).splitlines()]
            # Every write adds 1 to each key, so the changes have consecutive ranks.
            ranks = [(event["value"] - 1) * len(keys) + keys.index(event["key"]) for event in events]
            first = 0 if client["first"] or not ranks else ranks[0] // len(keys) * len(keys)
            last = self.state.get(keys[0], 0) * len(keys) - 1
            runs = client["status"] is None and not client.get("killed")
            if ranks != list(range(first, first + len(ranks))):
                yield "kv watch misses or repeats a change", f"{client['id']} prints the changes {ranks}"
            elif runs and (ranks or client["first"]) and (ranks or [-1])[-1] != last:
                yield "kv watch is silent about a change", f"{client['id']} prints {ranks}, and the last is {last}"
            if not runs and not client.get("killed") and (client["status"] != 4 or not self.may_forget_changes()) and \
                    (events or not self.disturbed(client)):
                yield "kv watch exits though no change is forgotten", self.told(client)

    def check_twins(self):
        for twin in self.all("twin"):
            lines = [event["line"] for event in self.all("heard") if event["id"] == twin["id"]]
            types = [line["body"]["type"] for line in lines]
            for line in lines:
                body = line["body"]
                key = body.get("key") or body.get("txn", [[0, "twin/" + twin["id"]]])[0][1]
                if key != "twin/" + twin["id"] or line["dest"] != "c1" or \
                        body["type"] not in ("error", "event", twin["type"] + "_ok") or types.count("watch_ok") > 1:
                    yield "a connection gets the line of another with its name", f"{twin['id']}: {json.dumps(line)}"
            due = [twin["type"] + "_ok"] + ["event"] * (twin["type"] == "watch" and twin["then"] == "stay")
            if twin["then"] != "close" and types[:len(due)] != due and "error" not in types and \
                    not self.faults(twin["at"], twin["at"] + 1000):
                yield "a connection that shares its name gets no reply", f"{twin['id']} gets {types}"


def findings(settings, directory):
    judge = Judge(settings, directory)
    return [found for name in vars(Judge) if name.startswith("check_") for found in getattr(judge, name)()]
