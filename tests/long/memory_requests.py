"""memory_requests: the requests of memory_load.py, for both ports.  Each size is random, up to its documented limit.

A function of NATIVE or REDIS returns the requests that one connection sends as a pipeline.
"""
import base64
import os

KIB, MIB = 1 << 10, 1 << 20
LINE = 12 * MIB - 70 * KIB
TEXT = base64.b64encode(os.urandom(12 * MIB)).decode()
NATIVE, REDIS = {}, {}


def register(table):
    return lambda function: table.setdefault(function.__name__.rstrip("_"), function)


def size(rng, most):
    """A quarter of the sizes are the limit, and the others favour its last orders of magnitude."""
    return most if rng.random() < 0.25 else max(int(most ** rng.random() ** 0.4), 1)


def text(rng, length):
    start = rng.randrange(len(TEXT) - length + 1)
    return TEXT[start:start + length]


def big_key(rng):
    return f"big/{rng.randrange(4)}"


def filled_keys(rng, most):
    first = rng.randrange(1000)
    return [f"fill/{n}" for n in range(first, first + size(rng, most))]


def new_keys(rng, most, total_bytes):
    count = size(rng, most)
    padding = text(rng, size(rng, max(min(total_bytes // count - 24, 63 * KIB), 1)))
    return [f"new/{n}/{padding}" for n in range(count)]


# --- The port for clients ---

@register(NATIVE)
def write(rng):
    key = big_key(rng)
    return [dict(type="write", key=key, value=text(rng, size(rng, LINE)), ttl=5000), dict(type="read", key=key)]


@register(NATIVE)
def read(rng):
    return [dict(type="read", key=big_key(rng)) for _ in range(size(rng, 20))]


@register(NATIVE)
def cas(rng):
    value = text(rng, size(rng, LINE // 2))
    return [{"type": "cas", "key": big_key(rng), "from": value, "to": value, "create_if_not_exists": True, "ttl": 5000}]


@register(NATIVE)
def delete(rng):
    return [dict(type="delete", key=big_key(rng)), dict(type="txn", txn=[["d", key] for key in filled_keys(rng, 300)])]


@register(NATIVE)
def mget(rng):
    return [dict(type="mget", keys=filled_keys(rng, 100000))]


@register(NATIVE)
def list_(rng):
    return [dict(type="list", limit=size(rng, 10000)) for _ in range(size(rng, 10))]


@register(NATIVE)
def txn(rng):
    operation = rng.choice([["w", 1], ["append", 1], ["add", 1], ["get"], ["r", None], ["missing"], ["d"]])
    keys = new_keys(rng, 100000, LINE // 2)
    return [dict(type="txn", txn=[[name, key, *rest] for key in keys]) for name, *rest in (operation, ["d"])]


@register(NATIVE)
def ttl(rng):
    return [dict(type="txn", txn=[["ttl", key, 3600000] for key in filled_keys(rng, 100000)])]


@register(NATIVE)
def session(rng):
    name, keys = text(rng, 20), filled_keys(rng, 400)
    return [dict(type="txn", session=name, seq=n + 1, txn=[["r", key, None] for key in keys]) for n in range(16)]


@register(NATIVE)
def sessions(rng):
    return [dict(type="sessions", limit=size(rng, 10000))]


@register(NATIVE)
def lock(rng):
    names, prefix = new_keys(rng, 5000, 32 * MIB), text(rng, 20)
    if rng.random() < 0.5:
        names = names[:1] * len(names)
    return [dict(type="lease", lease=f"{prefix}{n}", ttl=4000, lock=f"lock/{name}") for n, name in enumerate(names)]


@register(NATIVE)
def bind(rng):
    name = text(rng, 20)
    operations = [op for key in new_keys(rng, 10000, LINE // 4) for op in (["w", key, 1], ["bind", key, name])]
    return [dict(type="lease", lease=name, ttl=5000), dict(type="txn", txn=operations),
            dict(type="keep", leases=[name] * size(rng, 65536)), dict(type="release", lease=name)]


@register(NATIVE)
def watch(rng):
    prefixes = [key[:size(rng, len(key))] for key in new_keys(rng, 20000, 16 * MIB)]
    return [{"type": "watch", "prefix": prefix, "for": 3000} for prefix in prefixes]


@register(NATIVE)
def change(rng):
    """Only paxos-node has registers."""
    name, value = big_key(rng), text(rng, size(rng, LINE))
    return [{"type": "change", "instance": name, "from": old, "to": new} for old, new in ((None, value), (value, None))]


# --- The Redis port ---

def redis_value(rng, most=4 * MIB):
    length = size(rng, most)
    return rng.randbytes(length) if rng.random() < 0.3 else text(rng, length)


@register(REDIS)
def set_(rng):
    key = big_key(rng)
    return [["SET", key, redis_value(rng), "EX", 5], ["APPEND", key, redis_value(rng)], ["GET", key],
            ["RENAME", key, big_key(rng)]]


@register(REDIS)
def get(rng):
    return [["GET", key] for key in filled_keys(rng, 20000)]


@register(REDIS)
def mget_(rng):
    return [["MGET", *rng.choice([filled_keys(rng, 100000), filled_keys(rng, 6500), [big_key(rng)] * size(rng, 1000)])]]


@register(REDIS)
def mset(rng):
    keys = new_keys(rng, 50000, LINE // 2)
    value = redis_value(rng, min(LINE // 3 // len(keys), 4 * MIB))
    return [["MSET", *(part for key in keys for part in (key, value))], ["DEL", *keys]]


@register(REDIS)
def hash_(rng):
    key, count = f"hash/{rng.randrange(2)}", size(rng, 250000)
    return [["HSET", key, *(part for n in range(count) for part in (n, 1))], ["EXPIRE", key, 5],
            ["HGETALL", key], ["HSCAN", key, 0]]


@register(REDIS)
def members(rng):
    key = f"set/{rng.randrange(2)}"
    return [["SADD", key, *range(size(rng, 290000))], ["EXPIRE", key, 5], ["SMEMBERS", key], ["SSCAN", key, 0]]


@register(REDIS)
def keys(rng):
    return [["KEYS", "*"], *[["SCAN", 0, "MATCH", "new/*", "COUNT", size(rng, 100)]] * size(rng, 200), ["DBSIZE"]]


@register(REDIS)
def eval_(rng):
    return [["EVAL", rng.choice([
        "local t = {} for i = 1, ARGV[1] * 60 do t[i] = string.rep('x', 1000) .. i end return #t",
        "local t, s = {}, string.rep('x', 65000) for i = 1, ARGV[1] do t[i] = s end return t",
        "local s = string.rep('x', 65000) for i = 1, ARGV[1] do redis.call('set', 'new/' .. i, s, 'ex', 2) end",
        "local t = {} for i = 1, ARGV[1] * 6 do t[i] = 'fill/' .. i end return redis.call('mget', unpack(t))",
    ]), 0, size(rng, 1000)]]


@register(REDIS)
def script(rng):
    length = size(rng, 4 * MIB - 20)
    return [["EVAL", f"return #'{text(rng, length)}'", 0] for _ in range(min(32 * MIB // length, 1000))]


@register(REDIS)
def multi(rng):
    command = rng.choice([["GET", big_key(rng)], ["HGETALL", "hash/0"], ["COMMAND"], ["SET", "k", text(rng, 1000)]])
    return [["WATCH", *new_keys(rng, 1000, 15 * MIB)], ["MULTI"], *[command] * size(rng, 15000), ["EXEC"]]


@register(REDIS)
def subscribe(rng):
    return [[rng.choice(["SUBSCRIBE", "PSUBSCRIBE"]), *new_keys(rng, 200000, 8 * MIB)]]


@register(REDIS)
def publish(rng):
    return [["PUBLISH", "news", redis_value(rng)]]


@register(REDIS)
def echo(rng):
    return [rng.choice([["ECHO", text(rng, size(rng, 16 * MIB - 4))], ["EXISTS", *["k"] * size(rng, MIB - 1)]])]
