"""The adapter of the recipe `beanstalkd`, for kvload --stay --mix add,admin:churn --keys 1.

An element of the set is a job that is never deleted.  The action `churn` puts a large job and deletes it.
"""
import socket
import sys

FILLER = "x" * 500


class Connection:
    def __init__(self) -> None:
        self.stream = socket.create_connection(("n1", 11300), timeout=0.5).makefile("rwb")

    def request(self, command: str, *expected: str) -> list[str]:
        """Returns the words of the reply's first line, which must start with an expected word."""
        self.stream.write(f"{command}\r\n".encode())
        self.stream.flush()
        words = self.stream.readline().decode().split()
        if not words or words[0] not in expected:
            raise OSError(f"unexpected reply {words}")
        return words

    def put(self, body: str) -> int:
        return int(self.request(f"put 0 0 60 {len(body)}\r\n{body}", "INSERTED")[1])

    def churn(self) -> int:
        """Returns the ID of the deleted job, which is above the IDs of all other jobs."""
        job = self.put(FILLER)
        self.request(f"delete {job}", "DELETED")
        return job

    def elements(self) -> list[str]:
        """Skips the fillers, and unacknowledged jobs in whose body a power failure has left zeros."""
        bodies = []
        for job in range(1, self.churn()):
            reply = self.request(f"peek {job}", "FOUND", "NOT_FOUND")
            if reply[0] == "FOUND":
                bodies.append(self.stream.read(int(reply[2]) + 2)[:-2])
        return [body.decode() for body in bodies if body.isdigit()]

    def perform(self, words: list[str]) -> list[str]:
        if words[0] == "read":
            return self.elements()
        if words[0] == "add":
            self.put(words[2])
        else:
            self.churn()
        return []


def main() -> None:
    connection = None
    for line in sys.stdin:
        try:
            connection = connection or Connection()
            print("ok", *connection.perform(line.split()), flush=True)
        except OSError:
            print("unknown" if connection else "fail", flush=True)
            connection = None


main()
