"""timeline: generates tiny concurrent histories by running a model, and searches for a linearization."""
import json
from dataclasses import dataclass, field
from typing import Any

NEVER = float("inf")


@dataclass
class Op:
    process: int
    start: float
    end: float
    outcome: str            # ok, fail, info, or open: the history has no second line
    f: str = ""
    value: Any = None       # in the invocation
    result: Any = None      # in the completion
    code: int = 0
    extra: dict = field(default_factory=dict)       # further fields of the completion
    create: bool = False

    @property
    def unknown(self):
        return self.outcome in ("info", "open")

    @property
    def deadline(self):
        return NEVER if self.unknown else self.end


def schedule(rng, count):
    """Returns operations that have a process, an interval and an outcome, but no request yet."""
    clients = [[rng.random(), process] for process in range(rng.randint(1, 4))]
    lost, failed = rng.choice((0, 0.15, 0.3, 0.5)), rng.choice((0, 0.1, 0.2))
    ops = []
    for i in range(count):
        client = min(clients)
        start = client[0]
        end = start + 0.01 + rng.expovariate(1)
        outcome = rng.choice(("info", "open")) if rng.random() < lost else "fail" if rng.random() < failed else "ok"
        ops.append(Op(client[1], start, end, outcome))
        client[:] = end + 0.01 + rng.expovariate(1.5), 10 + i if ops[-1].unknown else client[1]
    return ops


def moment(rng, op, slack):
    late = rng.expovariate(0.5) if op.unknown else 0
    return rng.uniform(op.start - slack, op.end + late + slack)


def execute(rng, model, count, faulty):
    """Runs random requests.  A faulty run misplaces effects in time, uses old states, and loses or keeps effects."""
    ops = schedule(rng, count)
    moments = [moment(rng, op, 3 if faulty and rng.random() < 0.3 else 0) for op in ops]
    states = [model.initial]
    for _, op in sorted(zip(moments, ops), key=lambda pair: pair[0]):
        intended = op.outcome
        stale = faulty and rng.random() < 0.25
        after = model.perform(rng, op, rng.choice(states) if stale else states[-1], states)
        happens = intended == "ok" or (intended != "fail" and rng.random() < 0.65)
        if happens != (faulty and rng.random() < 0.15):
            states.append(after)
        if intended != "ok":        # the model's reply is lost or replaced
            op.outcome, op.result, op.extra = intended, op.value, {}
            op.code = rng.choice(model.refusals(op)) if intended == "fail" else 0
    return ops


def mutate(rng, model, ops):
    """Changes one result or outcome, or makes one operation instantaneous."""
    op, choice = rng.choice(ops), rng.random()
    answered = [other for other in ops if other.outcome == "ok"]
    if choice < 0.7 and answered:
        model.garble(rng, rng.choice(answered))
    elif choice < 0.85:
        op.outcome, op.result, op.extra, op.code = "fail", op.value, {}, 0
    else:
        op.start = rng.uniform(op.start, op.end)
        op.end = op.start + 1e-9


def text(ops):
    """Returns the history in the format of faultline-history(5)."""
    lines = []
    for op in ops:
        line = {"process": op.process, "type": "invoke", "f": op.f, "value": op.value}
        if op.f != "txn":
            line["key"] = "x"
        if op.create:
            line["create_if_not_exists"] = True
        lines.append((op.start, line))
        if op.outcome != "open":
            code = {"code": op.code} if op.code else {}
            lines.append((op.end, {**line, "type": op.outcome, "value": op.result, **code, **op.extra}))
    return "".join(json.dumps(line) + "\n" for _, line in sorted(lines, key=lambda pair: pair[0]))


def has_order(events, initial, step, real_time=True):
    """Tries every order of the events (Herlihy and Wing, 1990).

    An event is (start, deadline, action, index of an event that must precede it, or None).  An event without a deadline
    is optional.  step(state, action) returns the states that can follow.
    """
    required = sum(1 << i for i, event in enumerate(events) if event[1] != NEVER)
    after = [sum(1 << j for j, other in enumerate(events) if (real_time and other[1] < start) or j == previous)
             for start, _, _, previous in events]
    seen = {(0, initial)}
    work = list(seen)
    while work:
        done, state = work.pop()
        if not required & ~done:
            return True
        for i, event in enumerate(events):
            if done >> i & 1 or after[i] & ~done:
                continue
            for following in step(state, event[2]):
                if (node := (done | 1 << i, following)) not in seen:
                    seen.add(node)
                    work.append(node)
    return False
