"""objects: the models of faultline-models(7), each as a generator of operations and as a sequential specification.

`perform` invents a request, fills in a correct reply, and returns the next state.  `garble` makes a reply slightly
wrong.  `step` returns the states that can follow a recorded operation.  Only `step` and `events` decide a verdict.
"""
import json

from timeline import has_order


def garbled(rng, items, element):
    """Returns the list with one element dropped, inserted or moved."""
    items = list(items)
    if items and rng.random() < 0.7:
        element = items.pop(rng.randrange(len(items)))
        if rng.random() < 0.6:
            return items
    items.insert(rng.randint(0, len(items)), element)
    return items


class Model:
    start = None        # the value of --initial
    observers = ()      # operations for which code 20 is an observation

    def __init__(self, rng, given):
        self.given, self.counter, self.repeats = given, 2, rng.random() < 0.5
        self.initial = self.state_of(self.start if given else None)

    @classmethod
    def options(cls, given):
        return ["--model", cls.__name__.lower()] + (["--initial", json.dumps(cls.start)] if given else [])

    def element(self, rng):
        self.counter += 1
        return rng.randint(1, 3) if self.repeats else self.counter

    def any_element(self, rng):
        return rng.randint(1, 3 if self.repeats else self.counter)

    def refusals(self, op):
        """Returns the codes with which the operation can fail without observing anything."""
        return (0, 11, 22) if op.f in self.observers else (0, 11, 20, 22)

    def matters(self, op):
        return op.outcome != "fail" or op.code not in self.refusals(op)

    def events(self, ops):
        return [(op.start, op.deadline, op, None) for op in ops if self.matters(op)]

    def allows(self, ops):
        return has_order(self.events(ops), self.initial, self.step)


def refuse(op, code):
    op.outcome, op.code, op.result = "fail", code, op.value


class Register(Model):
    start = 1

    def state_of(self, value):
        return value

    def refusals(self, op):
        return (0, 11)

    def perform(self, rng, op, state, past):
        op.f = rng.choice(("read", "read", "read", "write", "write", "cas", "cas", "read" if self.given else "delete"))
        if op.f == "read":
            op.result = state
            if state is None and rng.random() < 0.5:
                refuse(op, 20)
            return state
        if op.f == "write":
            op.value = op.result = self.element(rng)
            return op.value
        if op.f == "cas":
            op.value = op.result = [state if state and rng.random() < 0.6 else self.any_element(rng), self.element(rng)]
            op.create = rng.random() < 0.3
        if state is None and not op.create:
            refuse(op, 20)
        elif op.f == "cas" and state not in (None, op.value[0]):
            refuse(op, 22)
        return state if op.code else op.value and op.value[1]

    def garble(self, rng, op):
        if op.f == "read":
            op.result = self.any_element(rng) if self.given or rng.random() < 0.8 else None
        elif op.f == "cas":
            refuse(op, 22 if self.given or op.create else rng.choice((20, 22)))

    def step(self, state, op):
        if op.code:
            return [state] if (state is None if op.code == 20 else state not in (None, op.value[0])) else []
        if op.f == "read":
            return [state] if op.result == state else []
        if op.f == "write":
            return [op.value]
        if op.f == "delete":
            return [None] if state is not None else []
        return [op.value[1]] if state == op.value[0] or (op.create and state is None) else []


class Set(Model):
    start = [1, 2]
    observers = ("remove",)

    def state_of(self, value):
        return frozenset(value or ())

    def perform(self, rng, op, state, past):
        op.f = rng.choice(("add", "add", "remove", "read", "read"))
        if op.f == "read":
            op.result = rng.sample(sorted(state), len(state))
            return state
        op.value = op.result = self.element(rng) if op.f == "add" else self.any_element(rng)
        if op.f == "remove" and op.value not in state and rng.random() < 0.5:
            refuse(op, 20)
        return state | {op.value} if op.f == "add" else state - {op.value}

    def garble(self, rng, op):
        if op.f == "read":
            op.result = garbled(rng, op.result, self.any_element(rng))
        elif op.f == "remove":
            refuse(op, 20)

    def step(self, state, op):
        if op.f == "read":
            return [state] if not op.unknown and sorted(op.result) == sorted(state) else []
        if op.code:
            return [] if op.value in state else [state]
        return [state | {op.value} if op.f == "add" else state - {op.value}]


class Counter(Model):
    start = 2

    def state_of(self, value):
        return value or 0

    def perform(self, rng, op, state, past):
        if rng.random() < 0.5:
            op.f, op.result = "read", state
            return state
        op.f = "add"
        op.value = op.result = rng.randint(-2 if self.repeats else 1, 3)
        return state + op.value

    def garble(self, rng, op):
        if op.f == "read":
            op.result += rng.choice((-2, -1, 1, 2))

    def step(self, state, op):
        return [state + op.value] if op.f == "add" else [state] if op.result == state else []


class String(Model):
    start = "ab"

    def state_of(self, value):
        return value or ""

    def perform(self, rng, op, state, past):
        op.f = rng.choice(("get", "get", "append", "append", "put"))
        if op.f == "get":
            op.result = state
            return state
        op.value = op.result = rng.choice(("", "a", "b", "ab", '"'))
        return self.step(state, op)[0]

    def garble(self, rng, op):
        if op.f == "get":
            op.result = "".join(garbled(rng, op.result, rng.choice("ab")))

    def step(self, state, op):
        if op.f == "get":
            return [state] if op.result == state else []
        return [op.value if op.f == "put" else state + op.value]


class Stack(Model):
    start = [1, 2]
    put, take = "push", "pop"
    observers = (take,)

    def state_of(self, value):
        return tuple(value or ())

    def split(self, state):
        return state[-1], state[:-1]

    def perform(self, rng, op, state, past):
        if rng.random() < 0.45:
            op.f = self.put
            op.value = op.result = self.element(rng)
            return state + (op.value,)
        op.f = self.take
        if state:
            op.result, state = self.split(state)
        elif rng.random() < 0.5:
            refuse(op, 20)
        return state

    def garble(self, rng, op):
        if op.f == self.take:
            op.result = self.any_element(rng) if rng.random() < 0.8 else None

    def step(self, state, op):
        if op.f == self.put:
            return [state + (op.value,)]
        element, rest = self.split(state) if state else (None, state)
        return [rest] if op.unknown or op.result == element else []


class Queue(Stack):
    put, take = "enqueue", "dequeue"
    observers = (take,)

    def split(self, state):
        return state[0], state[1:]

    def perform(self, rng, op, state, past):
        if not op.unknown and rng.random() < 0.15:
            op.f, op.result = "drain", list(state)
            return ()
        return super().perform(rng, op, state, past)

    def garble(self, rng, op):
        if op.f == "drain":
            op.result = garbled(rng, op.result, self.any_element(rng))
        super().garble(rng, op)

    def events(self, ops):
        """A drain is a series of dequeues, of which the last finds the queue empty."""
        events = super().events([op for op in ops if op.f != "drain"])
        for op in ops:
            for i, element in enumerate(op.result + [None] if op.f == "drain" and op.outcome == "ok" else []):
                dequeue = type(op)(op.process, op.start, op.end, "ok", self.take, result=element)
                events.append((op.start, op.end, dequeue, len(events) - 1 if i else None))
        return events


class Lock(Model):
    """A state is the holder, the holder's token (0: none; None: unknown), and the greatest token shown so far."""
    observers = ("release",)

    def state_of(self, value):
        return None, None, 0

    def perform(self, rng, op, state, past):
        holder, token, last = state
        if holder is None and rng.random() < 0.85:
            op.f, token = "acquire", last + rng.randint(1, 2)
            op.result = None if self.repeats and rng.random() < 0.7 else token
            return op.process, token, token
        if holder is None:
            op.f = "release"
            refuse(op, 20)
        elif holder == op.process:
            op.f = "release"
        elif rng.random() < 0.7:
            op.f, op.value, op.result = "expire", token, token
        else:
            op.f = "acquire"
            refuse(op, 11)
            return state
        return None, None, last

    def garble(self, rng, op):
        if op.f == "release":
            refuse(op, 20)
        elif op.f == "expire":
            op.value = op.result = max(1, op.value + rng.choice((-1, 1)))
        elif op.result:
            op.result = max(1, op.result + rng.choice((-2, -1, 1, 2)))

    def events(self, ops):
        """A lease can expire from the start of the acquire that got its token."""
        def start(op):
            return min([op.start] + [other.start for other in ops if op.f == "expire" and other.f == "acquire" and
                                     other.outcome == "ok" and other.result == op.value])
        return [(start(op), op.deadline, op, None) for op in ops if self.matters(op)]

    def step(self, state, op):
        holder, token, last = state
        if op.f == "acquire":
            fits = holder is None and (op.result is None or op.result > last)
            return [(op.process, None if op.unknown else op.result or 0, op.result or last)] if fits else []
        if op.f == "release":
            return [(None, None, last)] if holder == (None if op.code else op.process) else []
        fits = holder is not None and (op.value > last if token is None else op.value == token)
        return [(None, None, op.value)] if fits else []


class Bank(Model):
    start = {"a": 2, "b": 1}
    accounts = "abc"

    def state_of(self, value):
        return tuple((value or {}).get(account, 0) for account in self.accounts)

    def moved(self, state, value):
        return tuple(balance + value["amount"] * ((account == value["to"]) - (account == value["from"]))
                     for account, balance in zip(self.accounts, state))

    def perform(self, rng, op, state, past):
        if rng.random() < 0.5:
            op.f = "read"
            op.result = {name: balance for name, balance in zip(self.accounts, state) if balance or self.repeats}
            return state
        op.f = "transfer"
        op.value = op.result = self.transfer(rng)
        return self.moved(state, op.value)

    def transfer(self, rng):
        return {"from": rng.choice(self.accounts), "to": rng.choice(self.accounts), "amount": rng.randint(1, 2)}

    def garble(self, rng, op):
        if op.f == "read":
            op.result = dict(zip(self.accounts, self.moved(self.state_of(op.result), self.transfer(rng))))
            op.result["a"] += rng.random() < 0.2

    def allows(self, ops):
        return has_order(self.events(ops), self.initial if self.given else None, self.step)

    def step(self, state, op):
        if op.f == "transfer":
            return [state and self.moved(state, op.value)]
        return [self.state_of(op.result)] if not op.unknown and state in (None, self.state_of(op.result)) else []


class Log(Model):
    """A state is the elements and the lowest free position."""
    start = [1, 2]

    def __init__(self, rng, given):
        super().__init__(rng, given)
        self.positions = rng.choice((0, 0.6, 1, 1))

    def state_of(self, value):
        return tuple(value or ()), 0

    def perform(self, rng, op, state, past):
        elements, free = state
        if rng.random() < 0.4:
            op.f, op.result = "read", list(elements)
            return state
        op.f, op.value, position = "append", self.element(rng), free + (rng.random() < 0.2)
        op.result = [position, op.value] if rng.random() < self.positions else op.value
        return elements + (op.value,), position + 1

    def garble(self, rng, op):
        if op.f == "read":
            op.result = garbled(rng, op.result, self.any_element(rng))
        elif op.result != op.value:
            op.result[0] = max(0, op.result[0] + rng.choice((-2, -1, -1, 1)))

    def step(self, state, op):
        elements, free = state
        if op.f == "read":
            return [state] if op.result == list(elements) else []
        position = free if op.result == op.value else op.result[0]
        return [(elements + (op.value,), position + 1)] if position >= free else []


MODELS = (Register, Set, Counter, String, Queue, Stack, Lock, Bank, Log)
