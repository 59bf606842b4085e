"""transactions: generates transactions on lists and registers, and decides each level of lincheck(1) by search.

For the search, a recorded operation becomes a list of steps (f, key, argument).  A read, "r", has a function that
accepts the values that it can have seen, and the value itself if there is only one.
"""
from collections import namedtuple

from objects import Register, garbled
from timeline import NEVER, has_order

KEYS = "xyz"
LEVELS = ("strict-serializable", "serializable", "snapshot-isolation", "read-committed", "read-uncommitted")
SEVERAL = object()
Read = namedtuple("Read", "accepts value")


def exactly(value):
    return Read(lambda seen: seen == value, value)


def any_that(accepts):
    return Read(accepts, SEVERAL)


class Store:
    """Kinds: "list" (list-append), "register" (rw-register), and "mixed": conditions, adds and single operations."""

    def __init__(self, rng, kind):
        self.kind, self.keys = kind, KEYS[:rng.choice((1, 2, 2, 2, 3))]
        self.lists = {"list": KEYS, "register": "", "mixed": "z"}[kind]
        self.initial = tuple(() if key in self.lists else None for key in KEYS)
        self.register = Register(rng, False)
        self.register.repeats &= kind == "mixed" or rng.random() < 0.5
        self.appended, self.weak = 0, rng.choice((0, 0.5, 0.9))

    def refusals(self, op):
        return (0, 11)

    def request(self, rng, state):
        key = rng.choice(self.keys)
        if rng.random() < 0.5:
            return ["r", key, None]
        if key in self.lists:
            self.appended += 1
            return ["append", key, self.appended]
        f = rng.choice(("w", "w", "w", "d", "is", "missing")) if self.kind == "mixed" else "w"
        if f == "is":
            return [f, key, state[KEYS.index(key)] or self.register.any_element(rng)]
        return [f, key, self.register.element(rng)] if f == "w" else [f, key]

    def perform(self, rng, op, state, past):
        """With the probability `weak`, a transaction reads from a snapshot, or each read from a state of its own."""
        if self.kind == "mixed" and rng.random() < 0.35:
            return (self.register.perform(rng, op, state[0], past),) + state[1:]
        op.f, op.value, op.result = "txn", [self.request(rng, state) for _ in range(rng.choice((1, 2, 2, 3, 3, 4)))], []
        if self.kind == "mixed" and rng.random() < 0.15:
            op.value.append(["add", "x", rng.randint(1, 2)])
        sources = [state] if rng.random() >= self.weak else past[-3:] if rng.random() < 0.4 else [rng.choice(past[-3:])]
        own = {}
        for i, (f, key, *argument) in enumerate(op.value):
            seen = own.get(key, rng.choice(sources)[KEYS.index(key)])
            op.result.append([f, key, *argument])
            if f == "r":
                op.result[i][2] = (list(seen) or None) if key in self.lists else seen
            elif f == "append":
                own[key] = own.get(key, state[KEYS.index(key)]) + tuple(argument)
            elif f == "add":
                own[key] = (seen or 0) + argument[0]
                op.result[i].append(own[key])
            elif f in ("w", "d"):
                own[key] = argument[0] if argument else None
            elif seen != (argument[0] if argument else None):
                op.outcome, op.code, op.result = "fail", 22, op.value
                op.extra = {"operation": i, **({} if seen is None else {"found": seen})}
                return state
        return tuple(own.get(key, value) for key, value in zip(KEYS, state))

    def garble(self, rng, op):
        if op.f != "txn":
            return self.register.garble(rng, op)
        reads = [micro for micro in op.result if micro[0] == "r"]
        for micro in rng.sample(reads, min(1, len(reads))):
            if micro[1] in self.lists:
                micro[2] = garbled(rng, micro[2] or [], rng.randint(1, self.appended + 1)) or None
            else:
                micro[2] = self.register.any_element(rng) if rng.random() < 0.8 else None


def spread(rng, store, ops):
    """Rewrites the reads as a store without isolation would: each key orders its writers in its own way."""
    txns = [op for op in ops if op.f == "txn" and op.outcome != "fail"]
    for key in store.keys:
        versions = [(op, values) for op in rng.sample(txns, len(txns))
                    if (values := [m[2] for m in op.value if m[0] in ("w", "append") and m[1] == key])]
        for op in (op for op in txns if op.outcome == "ok"):
            own, position = [], next((i for i, version in enumerate(versions) if version[0] is op), len(versions))
            for micro in (micro for micro in op.result if micro[1] == key):
                if micro[0] in ("w", "append"):
                    own.append(micro[2])
                elif micro[0] == "r":
                    visible = versions[:position if own or rng.random() < 0.5 else rng.randint(0, position)]
                    seen = [value for _, values in visible for value in values] + own
                    micro[2] = (seen if key in store.lists else seen[-1]) if seen else None


# ---- From recorded operations to steps ----

def steps_of_single(op):
    if op.code == 20:
        return [("r", "x", exactly(None))]
    if op.code == 22:
        return [("r", "x", any_that(lambda seen: seen not in (None, op.value[0])))]
    if op.f == "read":
        return [("r", "x", exactly(op.result))] if op.outcome == "ok" else []
    if op.f == "write":
        return [("w", "x", op.value)]
    if op.f == "delete":
        return [("r", "x", any_that(lambda seen: seen is not None)), ("w", "x", None)]
    read = any_that(lambda seen: seen in (None, op.value[0])) if op.create else exactly(op.value[0])
    return [("r", "x", read), ("w", "x", op.value[1])]


def steps_of_refused(op):
    """The earlier conditions held, and the failed one saw `found`, unless the transaction had changed the key."""
    steps, changed = [], set()
    for i, (f, key, *argument) in enumerate(op.value[:op.extra["operation"] + 1]):
        if f in ("w", "d", "add"):
            changed.add(key)
        elif f in ("is", "missing") and key not in changed:
            seen = op.extra.get("found") if i == op.extra["operation"] else argument[0] if argument else None
            steps.append(("r", key, exactly(seen)))
    return steps


def steps_of(op, lists):
    if op.f != "txn":
        return steps_of_single(op)
    steps = []
    for f, key, *argument in op.result if op.outcome == "ok" else op.value:
        value = argument[0] if argument else None
        if f == "add" and op.outcome == "ok":
            before = argument[1] - value
            read = exactly(before) if before else any_that(lambda seen: not seen)
            steps += [("r", key, read), ("w", key, argument[1])]
        elif f in ("w", "d", "append") or (f == "add" and op.outcome != "fail"):
            steps.append(("w" if f == "d" else f, key, value))
        elif f in ("is", "missing") or (f == "r" and op.outcome == "ok"):
            steps.append(("r", key, exactly(tuple(value or ()) if key in lists else value)))
    return steps


Txn = namedtuple("Txn", "start deadline steps")


class History:
    """`txns` committed or may have.  `failed` has the writes, as (key, value), of transactions that did not commit."""

    def __init__(self, store, ops):
        self.lists, self.initial, self.txns, self.failed = store.lists, store.initial, [], set()
        self.summed = set()     # keys that an add without a sum may have given any value
        for op in ops:
            steps = steps_of(op, self.lists)
            if op.f == "txn" and op.outcome != "ok":
                self.summed |= {micro[1] for micro in op.value if micro[0] == "add"}
            if op.outcome == "fail":
                self.failed |= {(key, value) for f, key, value in steps if f != "r"}
                steps = steps_of_refused(op) if op.extra else steps if op.code in (20, 22) else []
            if steps:
                self.txns.append(Txn(op.start, op.deadline, steps))

    def run(self, steps, latest, visible):
        """Commits on top of `latest`, with each read from one of the `visible` states.  None if a read does not fit."""
        own = {}
        for f, key, argument in steps:
            k = KEYS.index(key)
            if f == "w":
                own[k] = argument
            elif f == "append":
                own[k] = own.get(k, latest[k]) + (argument,)
            elif f == "add":
                own[k] = (own.get(k, latest[k]) or 0) + argument
            elif not (argument.accepts(own[k]) if k in own else any(argument.accepts(old[k]) for old in visible)):
                return None
        return tuple(own.get(k, value) for k, value in enumerate(latest))

    def serial(self, state, steps):
        after = self.run(steps, state, (state,))
        return [after] if after else []

    def snapshot(self, commits, steps):
        """Berenson et al., 1995: one snapshot, and no commit since then has written a key of this transaction."""
        keys = frozenset(key for f, key, _ in steps if f != "r")
        for state, written in reversed(commits):
            if after := self.run(steps, commits[-1][0], (state,)):
                return [commits + ((after, keys),) if keys else commits]
            if written & keys:
                break
        return []

    def committed(self, states, steps):
        """Adya's PL-2: each read sees the final write of a transaction that is earlier in one order of commits."""
        after = self.run(steps, states[-1], states)
        return [states + (after,) if after != states[-1] else states] if after else []

    def uncommitted(self):
        """Adya's PL-1: the lists show one order of writers, and each value that was read was written."""
        certain = [step for txn in self.txns if txn.deadline < NEVER for step in txn.steps]
        written = self.failed | {(key, value) for txn in self.txns for f, key, value in txn.steps if f != "r"}
        lists = []
        for _, key, read in (step for step in certain if step[0] == "r"):
            if key in self.lists:
                lists.append((key, read.value))
            elif key not in self.summed and not any(read.accepts(v) for k, v in written | {(key, None)} if k == key):
                return False

        def fits(final, key, seen):
            """An element that is written but not in the final list was rolled back, and may appear anywhere."""
            kept = tuple(v for v in seen if v in final or (key, v) not in written)
            return final[:len(kept)] == kept and len(set(seen)) == len(seen)

        def step(state, steps):
            if state == ():
                return []
            if steps is None:
                return [()] if all(fits(state[KEYS.index(key)], key, seen) for key, seen in lists) else []
            return self.serial(state, [step for step in steps if step[0] == "append"])
        events = [(0, txn.deadline, txn.steps, None) for txn in self.txns]
        return has_order(events + [(0, 0, None, None)], self.initial, step, False)

    def abort_unknown(self):
        self.failed |= {(key, value) for txn in self.txns for f, key, value in txn.steps
                        if f != "r" and txn.deadline == NEVER}
        self.txns = [txn for txn in self.txns if txn.deadline < NEVER]

    def allows(self, level):
        if level == "read-uncommitted":
            return self.uncommitted()
        initial, step = {"snapshot-isolation": (((self.initial, frozenset()),), self.snapshot),
                         "read-committed": ((self.initial,), self.committed)}.get(level, (self.initial, self.serial))
        events = [(txn.start, txn.deadline, txn.steps, None) for txn in self.txns]
        return has_order(events, initial, step, level == "strict-serializable")
