"""memory_load: fills the three hosts of memory-trial, and then mixes requests, connections and operators' commands.

    memory_load.py SEED SECONDS SUBNET CGROUP...

The seed selects the data, whether clients have rules, and each thread's actions.  The timing is not reproducible.
The program prints what it has covered, and fails if the kernel has killed a process or a host no longer serves.
"""
import json
import random
import re
import resource
import socket
import ssl
import subprocess
import sys
import threading
import time
from collections import Counter, defaultdict
from contextlib import suppress
from functools import partial
from pathlib import Path

from memory_requests import KIB, MIB, NATIVE, REDIS, big_key, size, text

CLIENTS_PORT, PEERS_PORT, HTTP_PORT, REDIS_PORT = 7000, 7001, 7002, 6379
HOSTS = ["n1", "n2", "n3"]
PATIENCE, REQUEST_THREADS = 5, 5
seed, seconds, subnet, cgroups = int(sys.argv[1]), int(sys.argv[2]), sys.argv[3], [Path(path) for path in sys.argv[4:]]
outcomes = defaultdict(Counter)
peaks = Counter()
finished = threading.Event()


# --- The cgroups ---

def fields(path):
    return {name: int(value) for name, value in map(str.split, path.read_text().splitlines())}


def first_of(cgroup, *names):
    return next(cgroup / name for name in names if (cgroup / name).exists())


def unreclaimable_bytes(cgroup):
    stat = fields(cgroup / "memory.stat")
    usage = int(first_of(cgroup, "memory.current", "memory.usage_in_bytes").read_text())
    return usage - stat["active_file"] - stat["inactive_file"]


def kills():
    return sum(fields(first_of(cgroup, "memory.events", "memory.oom_control"))["oom_kill"] for cgroup in cgroups)


def sample_usage():
    while not finished.wait(0.01):
        peaks["MiB"] = max(peaks["MiB"], *(unreclaimable_bytes(cgroup) // MIB for cgroup in cgroups))


# --- Connections ---

def tls_context(client):
    tls = ssl.create_default_context(cafile="cluster/hosts.pem")
    tls.load_cert_chain(client / "certs/own.pem")
    tls.set_ecdh_curve("prime256v1")
    return tls


contexts = [tls_context(client) for client in sorted(Path("cluster/clients").iterdir())]


def choose_host(rng):
    """One host gets most of the load."""
    return rng.choice(HOSTS + [HOSTS[seed % 3]] * 6)


def connect_tcp(host, port):
    connection = socket.create_connection((f"{subnet}.{host[1]}", port), PATIENCE)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return connection


def connect_unix(host, name):
    connection = socket.socket(socket.AF_UNIX)
    connection.settimeout(PATIENCE)
    connection.connect(f"{host}.run/{name}")
    return connection


def connector(rng, is_redis, host=None):
    """Returns a function that connects to one host, by TLS or at its Unix socket."""
    host, tls = host or choose_host(rng), rng.choice(contexts)
    if rng.random() < 0.25:
        return partial(connect_unix, host, "redis" if is_redis else "clients")
    return lambda: tls.wrap_socket(connect_tcp(host, REDIS_PORT if is_redis else CLIENTS_PORT), server_hostname=host)


def encode_native(bodies):
    name = f"c{random.getrandbits(48)}"
    messages = ({"src": name, "dest": "*", "body": {**body, "msg_id": n}} for n, body in enumerate(bodies))
    return "".join(json.dumps(message, separators=",:") + "\n" for message in messages).encode()


def encode_redis(commands):
    parts = []
    for command in commands:
        arguments = [part if isinstance(part, bytes) else str(part).encode() for part in command]
        parts += [b"*%d\r\n" % len(arguments), *(b"$%d\r\n%s\r\n" % (len(part), part) for part in arguments)]
    return b"".join(parts)


# --- Requests ---

def native_outcome(connection, bodies):
    connection.sendall(encode_native(bodies))
    outcome, waiting = "served", len(bodies)
    for line in connection.makefile("rb"):
        waiting -= b'"in_reply_to"' in line[:200] + line[-200:]
        if b"out of memory" in line[:300]:
            outcome = "refused"
        elif re.search(rb'"type":"error","code":(?!20|22)', line[:200]) and outcome == "served":
            outcome = "error"
        if not waiting:
            return outcome
    return "closed"


def redis_outcome(connection, commands):
    connection.sendall(encode_redis([*commands, ["QUIT"]]))
    outcome, replies = "served", b"\n"
    while chunk := connection.recv(MIB):
        replies = replies[-20:] + chunk
        if b"\n-OOM " in replies:
            outcome = "refused"
        elif outcome == "served" and re.search(rb"\n-[A-Z]{3,} ", replies):
            outcome = "error"
    return outcome if replies.endswith(b"+OK\r\n") else "closed"


def request(rng):
    is_redis = rng.random() < 0.5
    name, build = rng.choice(list((REDIS if is_redis else NATIVE).items()))
    requests, connect = build(rng), connector(rng, is_redis)
    try:
        with connect() as connection:
            outcome = (redis_outcome if is_redis else native_outcome)(connection, requests)
    except TimeoutError:
        outcome = "timeout"
    except OSError:
        outcome = "closed"
    outcomes[f"{'redis' if is_redis else 'native'} {name}"][outcome] += 1


# --- Connections that hold memory.  Each kind returns a connector, a limit, and what each connection sends. ---

def idle(rng, host=None):
    is_redis = rng.random() < 0.6
    greeting = b"PING\r\n" if is_redis else encode_native([dict(type="read", key="absent", stale=True)])
    return connector(rng, is_redis, host), 5000, greeting


def reads(rng, is_redis):
    keys = rng.choice([[big_key(rng)], [f"fill/{n}" for n in range(400, 440)]])
    if is_redis:
        return encode_redis(["GET", key] for key in keys)
    return encode_native(dict(type="read", key=key) for key in keys)


def unread(rng):
    is_redis = rng.random() < 0.5
    return connector(rng, is_redis), 2000, reads(rng, is_redis)


def silent(rng, host, name):
    return partial(connect_unix, host, name), 4000, b""


def subscribers(rng):
    return connector(rng, True), 2000, encode_redis([["SUBSCRIBE", "news"]])


def unfinished(rng):
    is_redis, length = rng.random() < 0.5, size(rng, 11 * MIB)
    start = b"*2\r\n$4\r\nECHO\r\n$16000000\r\n" if is_redis else b'{"src":"'
    return connector(rng, is_redis), min(200 * MIB // length, 2000), start + b"x" * length


def handshakes(rng):
    """Each sends most of a TLS record."""
    port = rng.choice([CLIENTS_PORT, PEERS_PORT, REDIS_PORT])
    return partial(connect_tcp, choose_host(rng), port), 1000, b"\x16\x03\x01\x40\x00" + bytes(16000)


def http(rng):
    greeting = rng.choice([b"GET /", b"GET /readyz HTTP/1.1\r\n\r\n"])
    return partial(connect_tcp, choose_host(rng), HTTP_PORT), 500, greeting


def hold(rng, kind, held, wanted=None, **options):
    """Adds connections to `held`, until the host has refused some or the time is over."""
    connect, most, greeting = kind(rng, **options)
    refusals, until = 0, time.monotonic() + 2 * PATIENCE
    for _ in range(wanted or size(rng, most)):
        try:
            connection = connect()
            connection.sendall(greeting)
            if kind is idle and (not (reply := connection.recv(KIB)) or reply.startswith(b"-ERR")):
                raise ConnectionError
            held.append(connection)
            outcomes[f"connections {kind.__name__}"]["served"] += 1
        except OSError:
            outcomes[f"connections {kind.__name__}"]["closed"] += 1
            refusals += 1
        if refusals == 20 or finished.is_set() or time.monotonic() > until:
            break


def hold_connections(rng, held):
    hold(rng, rng.choice([idle, idle, unread, unread, subscribers, unfinished, handshakes, http]), held)
    finished.wait(rng.random())
    if rng.random() < 0.3 or len(held) > 5000:
        while held:
            held.pop().close()


def activate_idle(rng):
    """The host admits these local connections while they cost little.  They then request output, and never read."""
    host, pools = choose_host(rng), {True: [], False: []}
    for is_redis, pool in pools.items():
        hold(rng, silent, pool, 4000, host=host, name="redis" if is_redis else "clients")
    for is_redis, pool in pools.items():
        for connection in pool:
            with suppress(OSError):
                connection.sendall(reads(rng, is_redis))
                outcomes["connections activated"]["served"] += 1
    finished.wait(PATIENCE)
    for connection in pools[True] + pools[False]:
        connection.close()


# --- The data and the operator ---

def fill(rng, length, first=0):
    """Writes until the nodes refuse.  Returns the number of the next key."""
    count = max(400 * KIB // (length + 100), 1)
    with suppress(OSError), connect_unix(HOSTS[(seed + 1) % 3], "clients") as connection:
        while not finished.is_set():
            operations = [["w", f"fill/{n}", text(rng, length)] for n in range(first, first + count)]
            if native_outcome(connection, [dict(type="txn", txn=operations, brief=True)]) == "refused":
                break
            first += count
    return first


def kv(host, *arguments):
    command = ["kv", "-s", f"unix:{host}.run/control", "-t", "60s", *arguments]
    return subprocess.run(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL).returncode == 0


def operate(rng):
    host = choose_host(rng)
    commands = {"snapshot": ["snapshot"], "backup": ["backup", "saved"], "restart": ["net", "restart", host]}
    name = rng.choice(list(commands))
    outcomes[f"operator {name}"]["served" if kv(host, *commands[name]) else "error"] += 1
    Path("saved").unlink(missing_ok=True)
    finished.wait(rng.uniform(1, 4))


def add_rules():
    for host in HOSTS:
        settings = Path(f"cluster/hosts/{host}/host")
        with settings.open("a") as file:
            file.writelines(f"allow {client.name} write *\n" for client in Path("cluster/clients").iterdir())
    reloads = [subprocess.Popen(["faultline-host", "-f", f"cluster/hosts/{host}/host", "reload"]) for host in HOSTS]
    assert [reload.wait() for reload in reloads] == [0, 0, 0]


def prepare(rng, held):
    """Fills the store, and then frees a part of it, so that some writes succeed.  Returns a description."""
    length, free_mib = rng.choice([200, 1000, 10000, 100000]), rng.choice([0, 4, 16, 48])
    if seed % 2:
        add_rules()
    if seed % 4 < 2:
        for host in HOSTS[1:]:
            hold(rng, idle, held, 2000, host=host)
    count = fill(rng, length)
    freed = [f"fill/{n}" for n in range(max(count - free_mib * MIB // (length + 100), 0), count)]
    with connect_unix("n1", "clients") as connection:
        for first in range(0, len(freed), 1000):
            native_outcome(connection, [dict(type="txn", txn=[["d", key] for key in freed[first:first + 1000]])])
    return (f"{'with' if seed % 2 else 'no'} rules, {len(held)} connections before {count} values of {length} bytes, "
            f"{free_mib} MiB freed")


def repeat(action, name):
    rng = random.Random(f"{seed} {name}")
    try:
        while not finished.is_set():
            action(rng)
    except BaseException:
        peaks["failed threads"] += 1
        raise


def report(description):
    print(f"seed {seed}: {description}")
    columns = ["served", "refused", "closed", "error", "timeout"]
    print(f"{'':24}" + "".join(f"{column:>9}" for column in columns))
    for kind, counts in sorted(outcomes.items()):
        print(f"{kind:24}" + "".join(f"{counts[column]:9}" for column in columns))
    print(f"peak: {peaks['MiB']} MiB without the page cache; {kills()} processes killed")


def main():
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    threading.Thread(target=sample_usage, daemon=True).start()
    held = []
    description = prepare(random.Random(seed), held)
    holders = [partial(hold_connections, held=connections) for connections in (held, [])]
    if seed % 4 == 3:
        holders[1] = activate_idle
    actions = [*[request] * REQUEST_THREADS, *holders, operate]
    threads = [threading.Thread(target=repeat, args=(action, n)) for n, action in enumerate(actions)]
    for thread in threads:
        thread.start()
    time.sleep(seconds)
    finished.set()
    for thread in threads:
        thread.join()
    report(description)
    sys.exit(1 if kills() or peaks["failed threads"] else 0)


main()
