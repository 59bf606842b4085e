"""Runs the experiments of links_client.py against etcd, on the hosts of `netfault --hosts`.

    links_etcd.py node              runs this host's member, and kills or restarts it on request
    links_etcd.py ARGUMENT...       is the client, with the arguments of links_client.py
"""
import base64
import http.client
import json
import queue
import socket
import subprocess
import sys
import threading
import time

from links_client import NODES, REPLY_SECONDS_MAX, SECOND_NS, Client, Request, measure

CLIENT_PORT, CONTROL_PORT = 2379, 7


def supervise():
    name = socket.gethostname()
    command = ["etcd", "--name", name, "--data-dir", name, "--logger", "zap",
               "--initial-cluster", ",".join(f"{node}=http://{node}:2380" for node in NODES),
               "--listen-peer-urls", "http://0.0.0.0:2380", "--initial-advertise-peer-urls", f"http://{name}:2380",
               "--listen-client-urls", f"http://0.0.0.0:{CLIENT_PORT}",
               "--advertise-client-urls", f"http://{name}:{CLIENT_PORT}"]
    control = socket.create_server(("", CONTROL_PORT))
    while True:
        member = subprocess.Popen(command)
        control.accept()
        member.kill()
        member.wait()
        control.accept()


def call(node, path, body=None):
    connection = http.client.HTTPConnection(node, CLIENT_PORT, timeout=REPLY_SECONDS_MAX)
    connection.request("GET" if body is None else "POST", path, body and json.dumps(body))
    return connection.getresponse().read().decode()


def metric(text, name):
    return sum(float(line.split()[-1]) for line in text.splitlines() if line.startswith(name))


def encode(text):
    return base64.b64encode(text.encode()).decode()


def status(node):
    """Returns those fields of a faultline node's status that the experiments use."""
    metrics = call(node, "/metrics")
    return {"role": "leader" if metric(metrics, "etcd_server_is_leader") else "follower",
            "last_applied": metric(metrics, "etcd_server_proposals_applied_total"),
            "counters": {"bytes_in": metric(metrics, "etcd_network_peer_received_bytes_total"),
                         "snapshots_installed": metric(metrics, "etcd_network_snapshot_receive_success")}}


def perform(node, kind, fields):
    if kind == "status":
        return status(node)
    if node == "net":
        socket.create_connection((fields["node"], CONTROL_PORT)).close()
        return {}
    path = "/v3/kv/put" if kind == "write" else "/v3/kv/range"
    reply = json.loads(call(node, path, {name: encode(text) for name, text in fields.items()}))
    return {"type": "error", "text": reply["error"]} if "error" in reply else {}


class EtcdClient(Client):
    """Performs each request in a thread of its own."""

    def __init__(self):
        super().__init__()
        self.replies = queue.Queue()
        self.start_ns = time.monotonic_ns()
        self.now_ns = 0

    def send(self, node, kind, fields=""):
        def work():
            try:
                reply = {"type": "ok"} | perform(node, kind, json.loads(f"{{{fields}}}"))
            except (OSError, http.client.HTTPException) as error:
                reply = {"type": "error", "text": str(error)}
            self.replies.put((number, reply))

        number = next(self.numbers)
        self.pending[number] = Request(self.now_ns, len(fields))
        threading.Thread(target=work, daemon=True).start()
        return self.pending[number]

    def receive(self, wake_ns):
        try:
            number, reply = self.replies.get(timeout=max(0, wake_ns - self.now_ns) / SECOND_NS)
        except queue.Empty:
            number, reply = None, None
        return time.monotonic_ns() - self.start_ns, number, reply


if sys.argv[1] == "node":
    supervise()
client = EtcdClient()
client.run(measure(client, *sys.argv[1:]))
