"""Processes of kv-redis for one test, and a relay that disturbs their link to the cluster."""
import atexit
import json
import os
import re
import signal
import socket
import subprocess
import sys
import threading
import time

from kv_redis_client import PATIENCE, Client, equal

children = []


def kill_children():
    for child in children:
        child.kill()
        child.wait()


atexit.register(kill_children)
signal.signal(signal.SIGTERM, lambda *_: sys.exit('timed out'))


def spawn(*words, **options):
    children.append(subprocess.Popen(words, **{'stdin': subprocess.DEVNULL, **options}))
    return children[-1]


def eventually(condition):
    """Returns the first result that is true."""
    deadline = time.monotonic() + PATIENCE
    while not (result := condition()):
        assert time.monotonic() < deadline, 'the condition does not hold'
        time.sleep(0.02)
    return result


def kv(*words):
    return subprocess.check_output(['kv', '-t', '60s', *words], text=True).strip()


def run_stdio(commands, *options):
    return subprocess.run(['kv-redis', '-t', '60s', *options], input=commands, capture_output=True)


def in_background(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


def accepts(path):
    with socket.socket(socket.AF_UNIX) as probe:
        return probe.connect_ex(path) == 0


def is_failure(reply):
    return isinstance(reply, str) and reply.startswith(('-TRYAGAIN', '-UNKNOWN'))


def insist(client, *words):
    """Repeats an idempotent command until it succeeds.  With a short -t, a busy machine can make it fail."""
    return eventually(lambda: [reply for reply in [client(*words)] if not is_failure(reply)])[0]


class Server:
    """A kv-redis that listens at a Unix socket.  `prefix` is a command that starts it."""

    def __init__(self, *options, timeout='60s', prefix=()):
        self.path = f'redis{len(children)}'
        command = ['kv-redis', '-t', timeout, '--listen', f'unix:{self.path}', *options]
        with open(f'{self.path}.log', 'w') as log:
            self.process = spawn(*prefix, *command, stderr=log)
        eventually(lambda: accepts(self.path) or self.process.poll() is not None)
        assert self.process.poll() is None, self.log()

    def log(self):
        with open(f'{self.path}.log') as log:
            return log.read()

    def tcp_address(self):
        return '127.0.0.1', int(eventually(lambda: re.search(r"listening at 'tcp:127.0.0.1:(\d+)'\n", self.log()))[1])

    def client(self):
        return Client(self.path)


def is_commit(body):
    return body['type'] == 'txn' and 'session' in body


class Relay:
    """Forwards lines between its clients and FAULTLINE_SERVER.

    A test replaces `on_request` and `on_reply`.  They get a message's body, and return how many copies to forward.
    They may block.  `requests` has all bodies that the clients have sent.
    `rewrite` can change each line in either direction.
    """

    def __init__(self, path='relay'):
        self.address = f'unix:{path}'
        self.requests = []
        self.rewrite = lambda line: line
        self.heal()
        self.listener = socket.socket(socket.AF_UNIX)
        self.listener.bind(path)
        self.listener.listen()
        in_background(self.accept)

    def heal(self):
        self.on_request = self.on_reply = lambda body: 1

    def accept(self):
        while True:
            near, _ = self.listener.accept()
            far = connect_to_cluster()
            in_background(self.forward, near, far, self.filter_request)
            in_background(self.forward, far, near, lambda body: self.on_reply(body))

    def filter_request(self, body):
        self.requests.append(body)
        return self.on_request(body)

    def forward(self, source, sink, copies):
        try:
            for line in source.makefile('rb'):
                sink.sendall(self.rewrite(line) * copies(json.loads(line)['body']))
        except (OSError, json.JSONDecodeError):
            pass
        try:
            sink.shutdown(socket.SHUT_RDWR)
        except OSError:
            pass

    def hold(self, selects):
        """Holds the selected requests.  Returns two functions, which wait for the first and release them all."""
        held, released = threading.Event(), threading.Event()

        def on_request(body):
            if selects(body):
                held.set()
                released.wait()
            return 1

        self.on_request = on_request
        return lambda: equal(held.wait(PATIENCE), True), released.set


def connect_to_cluster():
    connection = socket.socket(socket.AF_UNIX)
    connection.connect(os.environ['FAULTLINE_SERVER'].removeprefix('unix:'))
    return connection


def request(body):
    """Sends one request to the cluster, as a native client.  Returns the body of the reply."""
    message = {'src': f'test-{os.urandom(8).hex()}', 'dest': '*', 'body': {**body, 'msg_id': 1}}
    with connect_to_cluster() as connection:
        connection.settimeout(PATIENCE)
        connection.sendall(json.dumps(message).encode() + b'\n')
        return json.loads(connection.makefile('rb').readline())['body']
