"""The lists of sockets in /proc/net and in sock_diag.  Each case prints only its own sockets, by their roles."""
import os
import select
import socket
import struct
import time
from socket import AF_INET, AF_INET6, IPPROTO_TCP, IPPROTO_UDP, SOCK_DGRAM

from linux import LONG, SHORT, show

NETLINK_SOCK_DIAG, SOCK_DIAG_BY_FAMILY, REQUEST_DUMP, DONE = 4, 20, 0x301, 3
LISTEN, ALL_STATES = 10, 0xfff


def proc_rows(path):
    """Yields the ports, the state, both queues, the user and the inode."""
    with open(path) as table:
        for words in [line.split() for line in table][1:]:
            numbers = [words[1].split(":")[1], words[2].split(":")[1], words[3], *words[4].split(":")]
            yield *[int(number, 16) for number in numbers], int(words[7]), int(words[9])


def diag_rows(family=AF_INET, protocol=IPPROTO_TCP, states=ALL_STATES):
    """The same from sock_diag, read with a buffer of one page."""
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, NETLINK_SOCK_DIAG) as link:
        link.send(struct.pack("IHHII BBxxI48x", 72, SOCK_DIAG_BY_FAMILY, REQUEST_DUMP, 1, 0, family, protocol, states))
        while data := link.recv(os.sysconf("SC_PAGE_SIZE")):
            while data:
                length, kind = struct.unpack_from("IH", data)
                if kind <= DONE:
                    return
                received, sent, user, inode = struct.unpack_from("4I", data, 72)
                yield *struct.unpack_from("!HH", data, 20), data[17], sent, received, user, inode
                data = data[length:]


def port(end):
    return end.getsockname()[1]


def describe(rows, ports, ends):
    """`ports` and `ends` map the names of the roles to port numbers and to sockets."""
    port_names = {number: name for name, number in ports.items()}
    inode_names = {os.fstat(end.fileno()).st_ino: name for name, end in ends.items() if end.fileno() >= 0}
    return sorted((port_names[local], port_names.get(remote, ""), state, sent, received, user == os.geteuid(),
                   inode_names.get(inode, str(inode)))
                  for local, remote, state, sent, received, user, inode in rows if local in port_names)


def await_acknowledgments(ports):
    while any(row[3] for row in describe(proc_rows("/proc/net/tcp"), ports, {})):
        time.sleep(SHORT)


def show_tcp(ports, **ends):
    await_acknowledgments(ports)
    show(describe(proc_rows("/proc/net/tcp"), ports, ends))
    show(describe(diag_rows(), ports, ends))


def case_connection():
    server = socket.create_server(("127.0.0.1", 0), backlog=7)
    client = socket.create_connection(server.getsockname())
    ports = {"server": port(server), "client": port(client)}
    client.send(b"hello")
    show_tcp(ports, server=server, client=client)
    peer = server.accept()[0]
    peer.recv(2)
    show_tcp(ports, server=server, client=client, peer=peer)
    client.shutdown(socket.SHUT_WR)
    show_tcp(ports, server=server, client=client, peer=peer)
    peer.recv(9), peer.close(), client.close(), server.close()
    await_acknowledgments(ports)
    show([row[:5] for row in describe(proc_rows("/proc/net/tcp"), ports, {})])


def case_datagrams():
    idle, bound, connected = (socket.socket(type=SOCK_DGRAM) for _ in range(3))
    bound.bind(("127.0.0.1", 0)), connected.connect(bound.getsockname())
    ports = {"bound": port(bound), "connected": port(connected)}
    ends = {"idle": idle, "bound": bound, "connected": connected}
    show(describe(proc_rows("/proc/net/udp"), ports, ends), describe(diag_rows(protocol=IPPROTO_UDP), ports, ends))
    connected.send(b"x"), select.select([bound], [], [], LONG)
    show([row[4] > 0 for row in describe(proc_rows("/proc/net/udp"), ports, ends)])


def case_ipv6():
    if not socket.has_dualstack_ipv6():
        return
    server = socket.create_server(("::", 0), family=AF_INET6, dualstack_ipv6=True, backlog=7)
    client = socket.create_connection(("127.0.0.1", port(server)))
    ports = {"server": port(server), "client": port(client)}
    ends = {"server": server, "client": client, "peer": server.accept()[0]}
    show(describe(proc_rows("/proc/net/tcp"), ports, ends), describe(proc_rows("/proc/net/tcp6"), ports, ends))
    show(describe(diag_rows(AF_INET6, states=1 << LISTEN), ports, ends))
    with open("/proc/net/tcp6") as table:
        show(sorted(line.split()[1][:32] for line in table if f":{port(server):04X} " in line))


def case_paths():
    server = socket.create_server(("127.0.0.1", 0))
    for directory in "self", "thread-self", os.getpid(), os.getppid():
        show(describe(proc_rows(f"/proc/{directory}/net/tcp"), {"server": port(server)}, {"server": server}))
    os.chdir("/proc/net")
    show(describe(proc_rows("tcp"), {"server": port(server)}, {"server": server}))


def case_long_list():
    servers = [socket.create_server(("127.0.0.1", 0)) for _ in range(300)]
    inodes = {os.fstat(server.fileno()).st_ino for server in servers}
    show([len(inodes & {row[-1] for row in rows}) for rows in (proc_rows("/proc/net/tcp"), diag_rows())])


def case_unix():
    tcp, unix = socket.create_server(("127.0.0.1", 0)), socket.socket(socket.AF_UNIX)
    unix.bind("a name"), unix.listen()
    with open("/proc/net/unix") as table:
        rows = {int(words[6]): words[2:6] + words[7:] for words in map(str.split, list(table)[1:])}
    show(rows.get(os.fstat(unix.fileno()).st_ino), rows.get(os.fstat(tcp.fileno()).st_ino))
