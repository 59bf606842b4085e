"""The node and the clients of netfault-memory.bats. The argument names a function."""
import fcntl
import json
import os
import select
import socket
import sys
import termios
import time

KIB, MIB = 1 << 10, 1 << 20
LARGEST = 16 * MIB - 256  # leaves room for the envelope


def line(src, dest, **body):
    return json.dumps({"src": src, "dest": dest, "body": body}, separators=(",", ":")).encode() + b"\n"


def node():
    """Replies to a write of [COUNT, SIZE, ...] with COUNT values of that size. They go to the names in `to`, if any."""
    for text in sys.stdin.buffer:
        message = json.loads(text)
        body, sender = message["body"], message["src"]
        count, size = body.get("value", [0, 0])[:2]
        reply = {"type": body["type"] + "_ok", "in_reply_to": body.get("msg_id")}
        for dest in body.get("to", [sender]) * count:
            sys.stdout.buffer.write(line("n1", dest, **reply, value="x" * size))
        sys.stdout.buffer.write(line("n1", sender, **reply))
        sys.stdout.buffer.flush()


class Client:
    count = 0

    def __init__(self, address):
        Client.count += 1
        self.name, self.key = f"c{Client.count}", f"{address}/k"
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(int(os.environ["PATIENCE"]))
        self.socket.connect(address)
        self.input = self.socket.makefile("rb")

    def request(self, count, size, padding=0, **fields):
        return line(self.name, "n1", type="write", msg_id=1, key=self.key, value=[count, size, "x" * padding], **fields)

    def send(self, data):
        try:
            self.socket.sendall(data)
        except ConnectionError:
            pass
        return self

    def ask(self, *arguments, **fields):
        return self.send(self.request(*arguments, **fields))

    def sizes(self):
        """Returns the sizes of the values up to the last reply."""
        sizes = []
        while value := json.loads(self.input.readline())["body"].get("value"):
            sizes.append(len(value))
        return sizes


def await_node():
    """The node replies in order, so netfault has then routed its replies to the earlier requests."""
    assert Client("local").ask(0, 0).sizes() == []


def stall(address, connections, count, size):
    clients = []
    for _ in range(connections):
        clients.append(Client(address).ask(count, size))
        clients[-1].socket.recv(1, socket.MSG_PEEK)
    await_node()
    return clients


def unread_replies():
    stalled = stall("shop", 10, 300, 100 * KIB)
    assert Client("billing").ask(1, 10).sizes() == [10]
    assert len(stalled[0].input.read()) < MIB


def many_small_connections():
    [large] = stall("billing", 1, 5, MIB)
    small = stall("shop", 300, 5, 100 * KIB)
    assert large.sizes() == [MIB] * 5
    assert len(small[0].input.read()) < 500 * KIB


def incomplete_lines():
    peer = Client("peers")
    request = peer.request(1, 10, 12 * MIB)
    peer.send(request[:-1])
    stalled = [Client("shop").send(b"x" * (15 * MIB)) for _ in range(20)]
    assert stalled[0].input.read() == b""
    assert Client("billing").ask(1, 10).sizes() == [10]
    peer.send(b"\n")
    assert peer.input.readline()


def largest_lines():
    stalled = stall("shop", 3, 20, 100 * KIB)
    time.sleep(2.1)  # after this time, netfault takes them for stalled
    for address in "billing", "local":
        client = Client(address)
        assert client.ask(1, 10, LARGEST).sizes() == [10]
        assert client.ask(1, LARGEST).sizes() == [LARGEST]
    assert len(stalled[0].input.read()) < MIB


def deaf_nodes():
    assert Client("local").ask(700, 100 * KIB, to=["d1", "d2", "d3", "d4"]).sizes() == []
    for _ in range(10):
        assert Client("billing").ask(1, MIB, MIB).sizes() == [MIB]


def concurrent_long_lines():
    """All clients have begun their line before any of them completes it."""
    clients = [Client("shop") for _ in range(32)]
    rest = {client.socket: memoryview(client.request(1, 10, MIB)) for client in clients}
    for connection in rest:
        connection.setblocking(False)
    while rest:
        for connection in select.select([], list(rest), [])[1]:
            rest[connection] = rest[connection][connection.send(rest[connection][:64 * KIB]):]
            if not rest[connection]:
                del rest[connection]
                connection.setblocking(True)
    assert [client.sizes() for client in clients] == [[10]] * 32


def unread_sockets():
    """Every fifth client reads for a while, which earns it a large buffer.  Most of the connections are then closed."""
    clients = []
    for i in range(200):
        clients += stall("shop", 1, 10, 100 * KIB)
        if i % 5 == 0:
            clients[-1].input.read(100 * KIB)
    unread = [int.from_bytes(fcntl.ioctl(c.socket, termios.FIONREAD, bytes(4)), sys.byteorder) for c in clients]
    assert 0 < sum(size > 32 * KIB for size in unread) <= 16, unread
    assert len(clients[0].input.read()) < 900 * KIB
    assert Client("billing").ask(5, MIB).sizes() == [MIB] * 5


def watch_as(client, numbers):
    """Sends a watch from a long name per number, and checks that the replies come to those names."""
    names = [f"{number:060}" for number in numbers]
    client.send(b"".join(line(name, "n1", type="watch", msg_id=1, prefix="shop/") for name in names))
    return all(json.loads(client.input.readline() or '{"dest":""}')["dest"] == name for name in names)


def long_watcher_names():
    client = Client("shop")
    assert watch_as(client, range(3000))
    try:
        assert not all(watch_as(client, range(first, first + 1000)) for first in range(3000, 130000, 1000))
    except ConnectionError:
        pass
    assert Client("billing").ask(1, 10).sizes() == [10]


def flood():
    assert Client("local").ask(3000, 100 * KIB, to=["d1"]).sizes() == []


def patient_reader():
    [client] = stall("shop", 1, 40, MIB)
    assert client.sizes() == [MIB] * 40


globals()[sys.argv[1]]()
