"""anomalies: decides whether a history proves a name, by the definitions in faultline-models(7) and Adya (1999).

A history leaves open which transactions of unknown outcome committed, which write each read saw, and the order of each
key's versions.  A cycle's name is proved if the dependency graph has such a cycle for every way to fill this in.
"""
from collections import defaultdict
from itertools import chain, combinations, permutations, product

from timeline import NEVER


def reads(txn):
    """Yields (key, read, the transaction's writes of the key before the read)."""
    for i, (f, key, read) in enumerate(txn.steps):
        if f == "r":
            yield key, read, writes(txn.steps[:i], key)


def writes(steps, key):
    return [value for f, k, value in steps if f != "r" and k == key]


def is_possible(txn):
    """False if the outcome is unknown and a condition contradicts the transaction's own write."""
    return txn.deadline < NEVER or all(not own or read.accepts(own[-1]) for _, read, own in reads(txn))


# ---- Cycles ----

def list_orders(h, txns, key):
    """Yields each order of the appends, as (transaction, element), of which every read is a prefix."""
    appends = [(t, value) for t in txns for value in writes(h.txns[t].steps, key)]
    seen = [tuple(v for v in read.value if (key, v) not in h.failed)
            for t in txns for k, read, _ in reads(h.txns[t]) if k == key]
    longest, writer = max(seen, key=len, default=()), {value: t for t, value in appends}
    if set(longest) <= set(writer):
        rest = [(t, value) for t, value in appends if value not in longest]
        for order in permutations({t for t, _ in rest}):
            yield [(writer[value], value) for value in longest] + [a for t in order for a in rest if a[0] == t]


def list_edges(h, txns, key):
    for order in list_orders(h, txns, key):
        edges = [("ww", a, b, key) for (a, _), (b, _) in zip(order, order[1:])]
        for t in txns:
            for k, read, own in reads(h.txns[t]):
                if k == key and not own:
                    n = sum((key, v) not in h.failed for v in read.value)
                    edges += [("wr", a, t, key) for a, _ in order[:n][-1:]]
                    edges += [("rw", t, b, key) for b, _ in order[n:n + 1]]
        yield edges


def register_edges(h, txns, key, free, real_time):
    """Unless the order is `free`, a write follows what its transaction read, and with `real_time` earlier writes."""
    final = {t: values[-1] for t, txn in enumerate(h.txns) if is_possible(txn) and (values := writes(txn.steps, key))}
    final[None] = None
    writers, choices = [t for t in txns if t in final], []
    for t in txns:
        for k, read, own in reads(h.txns[t]):
            if k == key and not own and (sources := [w for w, v in final.items() if w != t and read.accepts(v)]):
                choices.append([(w, t) for w in sources if w is None or w in txns])
    for seen in product(*choices):
        forced = [(w, t) for w, t in seen if t in writers]
        forced += [(a, b) for a in writers for b in writers if real_time and h.txns[a].deadline < h.txns[b].start]
        for order in permutations(writers):
            order = (None,) + order
            if free or all(order.index(a) < order.index(b) for a, b in forced):
                following = dict(zip(order, order[1:]))
                yield ([("ww", a, b, key) for a, b in following.items()] + [("wr", w, t, key) for w, t in seen] +
                       [("rw", t, following[w], key) for w, t in seen if w in following])


def graphs(h, free, real_time):
    """Yields each possible dependency graph, as a list of edges (kind, from, to, key)."""
    certain = [t for t, txn in enumerate(h.txns) if txn.deadline < NEVER]
    unknown = [t for t, txn in enumerate(h.txns) if txn.deadline == NEVER and is_possible(txn)]
    for more in chain.from_iterable(combinations(unknown, n) for n in range(len(unknown) + 1)):
        txns = certain + list(more)
        times = [("rt", a, b, None) for a in txns for b in txns if real_time and h.txns[a].deadline < h.txns[b].start]
        keys = sorted({key for t in txns for _, key, _ in h.txns[t].steps})
        for parts in product(*({frozenset(edges) for edges in (
                list_edges(h, txns, key) if key in h.lists else register_edges(h, txns, key, free, real_time))}
                for key in keys)):
            yield [edge for edge in chain(times, *parts) if edge[1] is not None and edge[1] != edge[2]]


def has_cycle(edges, first, rest):
    """True if an edge of the kinds `first` and a path of the kinds `rest` form a cycle."""
    following = defaultdict(set)
    for kind, a, b, _ in edges:
        if kind in rest:
            following[a].add(b)
    for kind, a, b, _ in edges:
        reached = [b] if kind in first else []
        for t in reached:
            reached += following[t] - set(reached)
        if a in reached:
            return True
    return False


def on_one_key(edges, first, rest):
    return any(has_cycle([e for e in edges if e[3] == key], first, rest) for key in {e[3] for e in edges})


CYCLES = {
    "G0": ("ww rt", "ww rt"),
    "G1c": ("ww wr rt", "ww wr rt"),
    "G-single": ("rw", "ww wr rt"),
    "G-single-or-worse": ("ww wr rw rt", "ww wr rt"),
    "G2": ("rw", "ww wr rw rt"),
}

# An rw edge leads to the next version, so a common name allows ww edges behind it.
COMMON = {
    "dirty write": lambda edges: has_cycle(edges, "ww", "ww"),
    "lost or reordered write": lambda edges: has_cycle(edges, "ww rt", "ww rt"),
    "circular information flow": lambda edges: has_cycle(edges, "ww wr", "ww wr"),
    "lost update": lambda edges: on_one_key(edges, "rw", "ww"),
    "non-repeatable read": lambda edges: on_one_key(edges, "rw", "ww wr"),
    "read skew": lambda edges: has_cycle(edges, "rw", "ww wr rt") and has_cycle(edges, "wr", "ww wr rw rt"),
    "stale read": lambda edges: has_cycle(edges, "rw", "ww wr rt"),
    "write skew": lambda edges: has_cycle(edges, "rw", "ww wr rw rt"),
}


def proves_cycle(h, name, common):
    base = name.removesuffix("-realtime")
    if base == "G2-or-worse":
        return not common and not h.allows("serializable" if base == name else "strict-serializable")
    return all(has_cycle(edges, *CYCLES[base]) and (not common or (common in COMMON and COMMON[common](edges)))
               for edges in graphs(h, base in ("G0", "G1c"), base != name))


# ---- Anomalies of single reads ----

def origins(h, t, key, accepts, last):
    """Returns the kinds of writes that can explain a value.  `last` is false for an inner element of a list."""
    found = {"aborted" for k, v in h.failed if k == key and accepts(v)}
    found |= {"final"} if key not in h.lists and accepts(None) else set()
    for w, txn in enumerate(h.txns):
        values = writes(txn.steps, key)
        for i in (i for i, v in enumerate(values) if accepts(v)):
            final = i == len(values) - 1 or not last
            found.add("aborted" if not is_possible(txn) else "own" if w == t else "final" if final else "intermediate")
    return found


def read_anomalies(h):
    """Yields the name of each read that is wrong in any version order."""
    for t, txn in enumerate(h.txns):
        for key, read, own in reads(txn):
            if key not in h.lists:
                found = [origins(h, t, key, read.accepts, True)]
                if own and not read.accepts(own[-1]):
                    yield "internal"
            else:
                others = len(read.value) - len(own)
                found = [origins(h, t, key, v.__eq__, i == others - 1) for i, v in enumerate(read.value)]
                found = [kinds for v, kinds in zip(read.value, found) if v not in own]
                if own and list(read.value[-len(own):]) != own:
                    yield "internal"
                if len(set(read.value)) < len(read.value):
                    yield "duplicate-elements"
            for kinds in (kinds for kinds in found if kinds or key not in h.summed):
                if "own" in kinds and "final" not in kinds:
                    yield "future-read"
                yield {"": "garbage-read", "aborted": "G1a", "intermediate": "G1b",
                       "aborted intermediate": "G1"}.get(" ".join(sorted(kinds - {"own"} or kinds)))


def has_incompatible_order(h):
    """True if two reads of a list disagree, or a read skips or reorders the appends of one transaction."""
    for key in h.lists:
        seen = [[v for v in read.value if (key, v) not in h.failed]
                for txn in h.txns for k, read, _ in reads(txn) if k == key]
        if any(a[:len(b)] != b[:len(a)] for a, b in combinations(seen, 2)):
            return True
        for read, own in product(seen, (writes(txn.steps, key) for txn in h.txns)):
            if (shown := [v for v in read if v in own]) != own[:len(shown)]:
                return True
    return False


def proves(h, name, common):
    """`name` is the JSON field `anomaly`; `common` is the name that follows it in the sentence, or None."""
    if name == "no-order":
        return not common
    if name == "incompatible-order":
        return has_incompatible_order(h)
    if name.startswith(("G0", "G1c", "G-single", "G2")):
        return proves_cycle(h, name, common)
    return name in read_anomalies(h) and common == {"G1a": "aborted read", "G1b": "intermediate read"}.get(name)
