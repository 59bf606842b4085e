"""What the etcd workloads share: a client of the JSON gateway, and a way to run concurrent tasks."""
import http.client
import json
import queue
import sys
import threading

MEMBERS = ("n1", "n2", "n3")
PORT = 2379
ERRORS = (OSError, ValueError, http.client.HTTPException)


class Gateway(http.client.HTTPConnection):
    def __init__(self, member, timeout):
        super().__init__(member, PORT, timeout=timeout)

    def stream(self, method, **fields):
        """Yields the replies to one request, until the last one or an error."""
        try:
            self.request("POST", "/v3/" + method, json.dumps(fields).encode())
            with self.getresponse() as response:
                for reply in map(json.loads, response):
                    yield reply.get("result", reply)
        except ERRORS:
            self.close()

    def call(self, method, **fields):
        """Returns the reply, or None if the request has failed."""
        replies = list(self.stream(method, **fields))
        return replies[0] if replies and "header" in replies[0] else None


def run(seconds, *tasks):
    """Runs each task once per member, in threads.  A task that returns a verdict, or raises an error, fails the run."""
    verdicts = queue.SimpleQueue()

    def report(task, member):
        verdicts.put(task(member))

    threading.excepthook = lambda error: verdicts.put(repr(error.exc_value))
    for task in tasks:
        for member in MEMBERS:
            threading.Thread(target=report, args=(task, member), daemon=True).start()
    try:
        sys.exit(verdicts.get(timeout=seconds))
    except queue.Empty:
        pass
