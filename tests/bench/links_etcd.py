"""Runs the experiments of links_client.py against etcd, on the hosts of `netfault --hosts`.

    links_etcd.py node              runs this host's member, and kills or restarts it on request
    links_etcd.py ARGUMENT...       is the client, with the arguments of links_client.py

etcd and etcdload have to be in PATH.  Reads and writes use gRPC, through `etcdload relay`.
"""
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


def fetch_metrics(node):
    connection = http.client.HTTPConnection(node, CLIENT_PORT, timeout=REPLY_SECONDS_MAX)
    connection.request("GET", "/metrics")
    return connection.getresponse().read().decode()


def metric(text, name):
    return sum(float(line.split()[-1]) for line in text.splitlines() if line.startswith(name))


def status(node):
    """Returns those fields of a faultline node's status that the experiments use."""
    metrics = fetch_metrics(node)
    return {"role": "leader" if metric(metrics, "etcd_server_is_leader") else "follower",
            "last_applied": metric(metrics, "etcd_server_proposals_applied_total"),
            "counters": {"bytes_in": metric(metrics, "etcd_network_peer_received_bytes_total"),
                         "snapshots_installed": metric(metrics, "etcd_network_snapshot_receive_success")}}


def post(node, path, fields):
    connection = http.client.HTTPConnection(node, CLIENT_PORT, timeout=REPLY_SECONDS_MAX)
    connection.request("POST", f"/v3/maintenance/{path}", json.dumps(fields))
    return json.load(connection.getresponse())


def control(node, kind, fields):
    """Performs a request that is not a read or a write, and returns the reply."""
    try:
        if kind == "status":
            return {"type": "ok"} | status(node)
        if kind == "transfer":
            post(node, "transfer-leadership", {"targetID": post(fields["to"], "status", {})["header"]["member_id"]})
            return {"type": "ok"}
        socket.create_connection((fields["node"], CONTROL_PORT)).close()
        return {"type": "ok"}
    except (OSError, http.client.HTTPException) as error:
        return {"type": "error", "text": str(error)}


def in_background(function):
    threading.Thread(target=function, daemon=True).start()


class EtcdClient(Client):
    def __init__(self):
        super().__init__()
        self.replies = queue.Queue()
        self.start_ns = time.monotonic_ns()
        self.now_ns = 0
        self.relay = subprocess.Popen(["etcdload", "relay"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        in_background(self.collect_replies)

    def collect_replies(self):
        for reply in map(json.loads, self.relay.stdout):
            self.replies.put((reply["id"], reply))

    def send(self, node, kind, fields=""):
        number = next(self.numbers)
        self.pending[number] = Request(self.now_ns, len(fields))
        fields = json.loads(f"{{{fields}}}")
        if kind in ("read", "write"):
            request = {"id": number, "endpoint": f"{node}:{CLIENT_PORT}", "type": kind} | fields
            print(json.dumps(request), file=self.relay.stdin, flush=True)
        else:
            in_background(lambda: self.replies.put((number, control(node, kind, fields))))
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
