"""rounds: sends the requests of the headline benchmarks in rounds, and waits for all replies after each round.

    rounds.py SOCKET NODE write|read IN_FLIGHT ROUNDS
"""
import socket
import sys

KEYS = 10000


def request(node: str, kind: str, client: int, number: int) -> bytes:
    value = f',"value":"{number:064}"' if kind == "write" else ""
    body = f'{{"type":"{kind}","msg_id":{number},"key":"{number * 7919 % KEYS:016}"{value}}}'
    return f'{{"src":"c00000000-{client}","dest":"{node}","body":{body}}}\n'.encode()


def main(path: str, node: str, kind: str, in_flight: int, rounds: int) -> None:
    with socket.socket(socket.AF_UNIX) as connection, connection.makefile("rb") as replies:
        connection.settimeout(120)
        connection.connect(path)
        for first in range(0, in_flight * rounds, in_flight):
            connection.sendall(b"".join(request(node, kind, client, first + client) for client in range(in_flight)))
            for _ in range(in_flight):
                reply = replies.readline().decode()
                if f'"{kind}_ok"' not in reply:
                    sys.exit(f"rounds: unexpected reply: {reply}")


main(sys.argv[1], sys.argv[2], sys.argv[3], int(sys.argv[4]), int(sys.argv[5]))
