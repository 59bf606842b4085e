"""names: decides whether a history of a register or another object proves a name, by the table in lincheck(1)."""
from collections import Counter
from dataclasses import replace
from itertools import combinations, permutations, product

from objects import Bank, Counter as Sum, Lock, Log, Queue, Register, Stack
from timeline import NEVER, Op

WRITES_MAX = 5          # of a register, for the names that need a search of the version orders


# ---- Registers ----

def stores(op):
    """Returns the value that the operation stores if it takes effect, in a tuple."""
    return () if op.f == "read" else (op.value[1] if op.f == "cas" else op.value,)


def observes(op):
    """Returns the one value that the operation must have found, in a tuple."""
    if op.code == 20:
        return (None,)
    if op.outcome != "ok":
        return ()
    return (op.result,) if op.f == "read" else (op.value[0],) if op.f == "cas" and not op.create else ()


def is_unknown_cas(op):
    return op.unknown and op.f == "cas" and not op.create


def version_orders(writes, reads):
    """Yields each order of the writes that real time allows, and the place in it of the version that each read saw.

    A write of unknown outcome is in the order only if it was read.  Such a cas follows a write of the value it expects.
    """
    choices = [[w for w in writes if w is not r and stores(w) == observes(r) and w.start < r.end] for r in reads]
    reads = [r for r, sources in zip(reads, choices) if sources]
    for seen in product(*filter(None, choices)):
        done = {id(w): min([w.deadline] + [r.end for r, s in zip(reads, seen) if s is w]) for w in writes}
        for order in permutations(w for w in writes if done[id(w)] < NEVER):
            if all(a.start < done[id(b)] for a, b in combinations(order, 2)) and all(
                    not is_unknown_cas(w) or any(stores(a) == (w.value[0],) for a in order[:i])
                    for i, w in enumerate(order)):
                place = {id(w): i for i, w in enumerate(order)}
                yield order, [(r, place[id(w)]) for r, w in zip(reads, seen)]


def backwards(seen):
    return [(a, b) for a, new in seen for b, old in seen if a.end < b.start and old < new]


IN_EVERY_ORDER = {
    "stale read": lambda order, seen: backwards(seen) or any(
        w.deadline < r.start for r, i in seen for w in order[i + 1:]),
    "non-monotonic read": lambda order, seen: any(a.process == b.process for a, b in backwards(seen)),
    "lost update": lambda order, seen: any(
        r.f == "cas" and r.outcome == "ok" and not any(w is r for w in order[i + 1:i + 2]) for r, i in seen) or any(
        is_unknown_cas(w) and stores(a) != (w.value[0],) for a, w in zip(order, order[1:])),
}


def register_proves(model, ops, name):
    ops = [replace(op, create=False) for op in ops] if model.given else ops     # no key is missing
    writes = [Op(-1, -2, -1, "ok", "write", model.initial)] + [op for op in ops if stores(op) and op.outcome != "fail"]
    reads = [op for op in ops if observes(op)]
    if name in IN_EVERY_ORDER:
        return len(writes) > WRITES_MAX or all(IN_EVERY_ORDER[name](*each) for each in version_orders(writes, reads))
    for r in reads:
        starts = [w.start for w in writes if w is not r and stores(w) == observes(r)]
        failed = any(op.outcome == "fail" and op is not r and stores(op) == observes(r) and op.start < r.end
                     for op in ops)
        if all(r.end < start for start in starts) and name == (
                "read of a failed write" if failed else "future read" if starts else NEVER_WRITTEN):
            return True
    return False


# ---- Sets, logs, queues and stacks ----

NEVER_WRITTEN = "read of a value that was never written"


def returned(op):
    if op.outcome != "ok" or op.f not in ("read", "drain", "dequeue", "pop") or op.result is None:
        return []
    return op.result if op.f in ("read", "drain") else [op.result]


def surplus_names(model, ops, puts):
    taken = isinstance(model, Stack)
    for op in ops:
        got = Counter(x for other in ops if other is op or (taken and other.end < op.end) for x in returned(other))
        for x in returned(op):
            count = list(model.initial[0] if isinstance(model, Log) else model.initial).count(x)
            count += sum(put.value == x and put.start < op.end for put in puts)
            if got[x] > count > 0:
                yield f"duplicate {model.take}" if taken else "duplicate element"
            elif not count:
                yield "future read" if any(put.value == x for put in puts) else NEVER_WRITTEN


def sequence_names(model, ops, puts):
    everything = [x for op in ops for x in returned(op)]
    for put, op in product(puts, ops):
        empty = op.f == "drain" or (op.f == model.take and not returned(op))
        if empty and not op.unknown and model.matters(op) and put.deadline < op.start and put.value not in everything:
            yield "lost element"
    # Order is the cause if every element that was taken can have been present.
    if any(a.deadline < b.start and a.value != b.value and (b if isinstance(model, Queue) else a).value in everything
           for a, b in permutations(puts, 2)):
        yield f"out-of-order {model.take}"


def read_names(model, ops, puts):
    reads = [op for op in ops if op.f == "read" and op.outcome == "ok"]
    removes = [op for op in ops if op.f == "remove" and op.outcome != "fail"]

    def none(calls, x, since, until):
        return not any(op.value == x and op.deadline > since and op.start < until for op in calls)
    for r, op in product(reads, puts + removes):
        x, since = op.value, op.start
        if op.deadline < r.start and op.f == "remove" and x in r.result and none(puts, x, since, r.end):
            yield "stale read"
        if op.deadline < r.start and op.f != "remove" and x not in r.result and none(removes, x, since, r.end):
            lost = none(removes, x, since, NEVER) and all(x not in later.result for later in reads
                                                          if later.end > r.start)
            yield "lost write" if lost else "stale read"
    for a, b in permutations(reads, 2):
        if isinstance(model, Log) and a.result[:len(b.result)] != b.result[:len(a.result)]:
            yield "incompatible order"
        for x in set(a.result) - set(b.result) if a.end < b.start else ():
            if none(removes, x, a.start, b.end) and (not none(puts, x, 0, a.end) or not none(removes, x, 0, b.end)):
                yield "stale read"
                # After a remove, the state without the element may be the newer one.
                if a.process == b.process and none(removes, x, 0, b.end):
                    yield "non-monotonic read"


# ---- Locks, counters and banks ----

def lock_names(ops):
    acquires = [op for op in ops if op.f == "acquire" and op.outcome == "ok"]
    expired = {op.value for op in ops if op.f == "expire" and op.outcome != "fail"}
    for a, b in permutations(acquires, 2):
        if a.end < b.start and a.result and b.result and b.result <= a.result:
            yield "non-monotonic fencing token"
        released = any(op.f == "release" and op.outcome != "fail" and a.end < op.start < b.end and
                       op.process == a.process for op in ops)
        if a.process != b.process and a.end < b.end and not released and not expired & {a.result, b.result}:
            yield "two holders of a lock"


def counter_names(model, ops):
    adds = [op for op in ops if op.f == "add" and op.outcome != "fail"]
    for r in (op for op in ops if op.f == "read" and op.outcome == "ok"):
        sums = [model.initial + sum(amounts) for amounts in product(*(
            (op.value,) if op.deadline < r.start else (0, op.value) for op in adds if op.start < r.end))]
        if not min(sums) <= r.result <= max(sums):
            yield "counter out of bounds"


def proves(model, ops, name):
    """`name` is the JSON field `anomaly`."""
    if name == "no-order":
        return True
    if isinstance(model, Register):
        return register_proves(model, ops, name)
    if isinstance(model, Lock):
        return name in lock_names(ops)
    if isinstance(model, Sum):
        return name in counter_names(model, ops)
    if isinstance(model, Bank):
        totals = {sum(op.result.values()) for op in ops if op.f == "read" and op.outcome == "ok"}
        return name == "wrong total" and len(totals | ({sum(model.initial)} if model.given else set())) > 1
    puts = [op for op in ops if op.f in ("add", "append", "enqueue", "push") and op.outcome != "fail"]
    others = sequence_names if isinstance(model, Stack) else read_names
    return name in surplus_names(model, ops, puts) or name in others(model, ops, puts)
