#!/usr/bin/env python3
"""watches.py BIN ROUNDS: prints what idle watches cost one volatile raft-node, as lines of `what<TAB>figure`.

All costs are CPU time of the process, and the least of the rounds.
"""
import glob
import json
import os
import socket
import subprocess
import sys
import tempfile
import threading
import time
from typing import Any, Callable

WRITES, BATCH, CONNECTIONS = 300000, 5000, 500
Body = dict[str, Any]

# kvload writes the keys 0 to 9999.  None of these filters matches one of its writes.
FILTERS: dict[str, Callable[[int], Body]] = {
    'distinct prefixes': lambda i: {'prefix': f'services/{i}/'},
    'prefixes of 200 lengths that start like the keys': lambda i: {'prefix': {'json': f'{i}/' + 'x' * (i % 200)}},
    'all keys, and distinct values': lambda i: {'value': f'{i}'},
    'one key': lambda i: {'key': 'configuration'},
}


def sender(number: int) -> str:
    return f'kv-{number * 0x9e3779b97f4a7c15 % 2**64:016x}'


def cpu_us(pid: int) -> float:
    total = 0
    for path in glob.glob(f'/proc/{pid}/task/*/schedstat'):
        with open(path) as file:
            total += int(file.read().split()[0])
    return total / 1000


class Store:
    def __init__(self, directory: str) -> None:
        self.path = f'{directory}/socket'
        node = f'n1=echo $$ >{directory}/pid; exec raft-node --volatile --quiet'
        os.environ['FAULTLINE_SERVER'] = address = f'unix:{self.path}'
        self.network = subprocess.Popen(['netfault', '-n', node, '--listen', address], stdin=subprocess.DEVNULL)
        subprocess.run(['kv', '-t', '30s', 'wait', 'leader'], check=True, stdout=subprocess.DEVNULL)
        with open(f'{directory}/pid') as file:
            self.pid = int(file.read())
        self.connection = self.connect()
        self.replies = self.connection.makefile('rb')

    def connect(self) -> socket.socket:
        connection = socket.socket(socket.AF_UNIX)
        connection.connect(self.path)
        return connection

    def call(self, first: int, bodies: list[Body]) -> float:
        """Sends each request from a sender of its own.  Returns the node's CPU time per request."""
        lines = ''.join(json.dumps({'src': sender(i), 'dest': 'n1', 'body': body}) + '\n'
                        for i, body in enumerate(bodies, first))
        before = cpu_us(self.pid)
        threading.Thread(target=self.connection.sendall, args=(lines.encode(),)).start()
        for _ in bodies:
            reply = self.replies.readline()
            assert b'watch_ok' in reply, reply
        return (cpu_us(self.pid) - before) / len(bodies)

    def watch(self, first: int, count: int, fields: Callable[[int], Body]) -> float:
        request = {'type': 'watch', 'msg_id': 1, 'for': 3600000}
        return self.call(first, [request | fields(i) for i in range(first, first + count)])

    def write(self) -> float:
        before = cpu_us(self.pid)
        subprocess.run(['kvload', '--clients', '1000', '--mix', 'write=1', '--ops', str(WRITES)],
                       check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        return (cpu_us(self.pid) - before) / WRITES

    def status(self) -> Body:
        with self.connect() as connection:
            connection.sendall(b'{"src":"status","dest":"n1","body":{"type":"status","msg_id":1}}\n')
            body: Body = json.loads(connection.makefile('rb').readline())['body']
            return body

    def reconnect(self) -> float:
        before = cpu_us(self.network.pid)
        for _ in range(CONNECTIONS):
            self.status()
        time.sleep(0.1)
        return (cpu_us(self.network.pid) - before) / CONNECTIONS

    def resident_bytes(self) -> int:
        with open(f'/proc/{self.pid}/statm') as file:
            return int(file.read().split()[1]) * os.sysconf('SC_PAGE_SIZE')


def measure(count: int, kind: str) -> dict[str, float]:
    """The last BATCH of the watches are started, renewed and ended."""
    with tempfile.TemporaryDirectory() as directory:
        store, fields = Store(directory), FILTERS[kind]
        try:
            others, resident = max(count - BATCH, 0), store.resident_bytes()
            for first in range(0, others, BATCH):
                store.watch(first, BATCH, fields)
            costs = {'start': store.watch(others, BATCH, fields), 'renew': store.watch(others, BATCH, fields),
                     'end': store.call(others, [{'type': 'unwatch', 'msg_id': 2}] * BATCH)}
            if count:
                store.watch(others, BATCH, fields)
                costs['counted'] = store.status()['watch_bytes'] / count
                costs['resident'] = (store.resident_bytes() - resident) / count
            store.write()
            return costs | {'write': store.write(), 'reconnect': store.reconnect()}
        finally:
            store.network.terminate()
            store.network.wait()


def main() -> None:
    os.environ['PATH'] = f'{sys.argv[1]}:{os.environ["PATH"]}'
    usual = next(iter(FILTERS))
    sizes = [0, 10000, 100000]
    cases = [(count, usual) for count in sizes] + [(10000, kind) for kind in FILTERS if kind != usual]
    rounds = [{case: measure(*case) for case in cases} for _ in range(int(sys.argv[2]))]
    least = {case: {name: min(costs[case][name] for costs in rounds) for name in rounds[0][case]} for case in cases}
    plain = least[0, usual]['write']
    print(f'a write without watches: µs\t{plain:.2f}')
    for count, kind in cases[1:]:
        goal = ' (goal: 1.25×)' if count == 10000 else ''
        print(f'{count:,} watches, {kind}: relative{goal}\t{least[count, kind]["write"] / plain:.2f}×')
    for name, what in [('start', 'starting a watch'), ('renew', 'renewing it'), ('end', 'ending it'),
                       ('reconnect', 'a short connection, in netfault')]:
        figures = ' / '.join(f'{least[count, usual][name]:.1f}' for count in sizes)
        print(f'{what}, among 0 / 10,000 / 100,000: µs\t{figures}')
    most = least[100000, usual]
    print(f'bytes per watch, counted / resident\t{most["counted"]:.0f} / {most["resident"]:.0f}')


if __name__ == '__main__':
    main()
