"""Forms a MongoDB replica set, writes a document at the primary, and reads it at the secondaries.

    mongodb_client.py HOST...

MongoDB's server package has no client, so this one implements OP_MSG and the part of BSON that the replies need.
"""
import socket
import struct
import sys
import time
from typing import Any

PORT = 27017
OP_MSG = 2013
DOUBLE, STRING, DOCUMENT, ARRAY, BINARY, BOOLEAN, INT32, INT64 = 1, 2, 3, 4, 5, 8, 16, 18
NUMBERS = {DOUBLE: "<d", BOOLEAN: "<?", INT32: "<i", INT64: "<q"}
OPAQUE_BYTES = {7: 12, 9: 8, 10: 0, 17: 8}      # object id, date, null and timestamp


def encode_value(value: Any) -> tuple[int, bytes]:
    if isinstance(value, dict):
        return DOCUMENT, encode(value)
    if isinstance(value, list):
        return ARRAY, encode({str(index): item for index, item in enumerate(value)})
    if isinstance(value, str):
        return STRING, struct.pack("<i", len(value) + 1) + value.encode() + b"\0"
    return INT32, struct.pack("<i", value)


def encode(document: dict[str, Any]) -> bytes:
    body = b""
    for name, value in document.items():
        kind, data = encode_value(value)
        body += bytes([kind]) + name.encode() + b"\0" + data
    return struct.pack("<i", len(body) + 5) + body + b"\0"


def decode_value(kind: int, data: bytes) -> tuple[Any, int]:
    """Returns the value at the start of the data, and its size."""
    if kind in NUMBERS:
        return struct.unpack_from(NUMBERS[kind], data)[0], struct.calcsize(NUMBERS[kind])
    if kind in OPAQUE_BYTES:
        return None, OPAQUE_BYTES[kind]
    size, = struct.unpack_from("<i", data)
    if kind == STRING:
        return data[4:size + 3].decode(), size + 4
    if kind == BINARY:
        return None, size + 5
    if kind == ARRAY:
        return list(decode(data).values()), size
    return decode(data), size


def decode(data: bytes) -> dict[str, Any]:
    document = {}
    data = data[4:]
    while kind := data[0]:
        name, _, data = data[1:].partition(b"\0")
        document[name.decode()], size = decode_value(kind, data)
        data = data[size:]
    return document


def request(host: str, database: str, command: dict[str, Any]) -> dict[str, Any]:
    body = encode({**command, "$db": database, "$readPreference": {"mode": "nearest"}})
    with socket.create_connection((host, PORT)) as link, link.makefile("rb") as replies:
        link.sendall(struct.pack("<iiiiIB", 21 + len(body), 1, 0, OP_MSG, 0, 0) + body)
        size, = struct.unpack("<i", replies.read(4))
        return decode(replies.read(size - 4)[17:])


def run(host: str, database: str, command: dict[str, Any]) -> dict[str, Any]:
    """Retries the command until it succeeds.  The option --until of netfault ends the wait."""
    while True:
        try:
            reply = request(host, database, command)
            if reply["ok"]:
                return reply
            print(host, reply["errmsg"], file=sys.stderr)
        except ConnectionRefusedError:
            pass
        time.sleep(1)


def form(hosts: list[str]) -> list[str]:
    """Returns the hosts of the new replica set, the primary first."""
    for host in hosts:
        run(host, "admin", {"ping": 1})
    members = [{"_id": index, "host": host} for index, host in enumerate(hosts)]
    run(hosts[0], "admin", {"replSetInitiate": {"_id": "set", "members": members}})
    while True:
        status = run(hosts[0], "admin", {"replSetGetStatus": 1})
        states = sorted((member["stateStr"], member["name"].partition(":")[0]) for member in status["members"])
        if [state for state, _ in states] == ["PRIMARY", "SECONDARY", "SECONDARY"]:
            return [host for _, host in states]
        time.sleep(1)


def main(hosts: list[str]) -> None:
    primary, *secondaries = form(hosts)
    print("members:", 1 + len(secondaries))
    run(primary, "d", {"insert": "t", "documents": [{"_id": "hello"}], "writeConcern": {"w": len(hosts)}})
    for host in secondaries:
        while not (found := run(host, "d", {"find": "t"})["cursor"]["firstBatch"]):
            time.sleep(0.1)
        print(host, "has", found[0]["_id"])


main(sys.argv[1:])
