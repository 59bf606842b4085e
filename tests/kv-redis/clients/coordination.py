"""Coordinates the clients of two kv-redis processes. The arguments are a function's name and the two Unix sockets."""
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from uuid import uuid4

import celery
import redis
import tooz.coordination

SOCKETS = sys.argv[2:]
HOUR_MS = 3600_000


def celery_result():
    worker, caller = (celery.Celery(broker="memory://", backend=f"redis+socket://{path}") for path in SOCKETS)

    def store():
        while not redis.Redis(unix_socket_path=SOCKETS[1]).info("stats")["pubsub_channels"]:
            time.sleep(0.05)
        worker.backend.store_result("task", 42, "SUCCESS")

    with ThreadPoolExecutor() as pool:
        pool.submit(store)
        assert caller.AsyncResult("task").get() == 42
    assert worker.AsyncResult("task").state == "SUCCESS"


def tooz_group():
    names = [b"first", b"second"]
    first, second = members = [
        tooz.coordination.get_coordinator(f"redis://{path}?timeout=3600", name) for path, name in zip(SOCKETS, names)
    ]
    for member in members:
        member.start()
    first.create_group(b"workers").get()
    assert list(second.get_groups().get()) == [b"workers"]

    elections = []
    for member in members:
        member.join_group(b"workers").get()
        member.watch_elected_as_leader(b"workers", elections.append)
        member.run_watchers()
    assert first.get_members(b"workers").get() == set(names)
    assert [event.member_id for event in elections] == [b"first"]

    for member in members:
        member.leave_group(b"workers").get()
    second.delete_group(b"workers").get()
    assert not list(first.get_groups().get())


class NotifyingLock:
    """A reentrant lock that sends the commands of Redisson's. A hash counts the owner's acquisitions."""

    NAMES = "local lock, channel, owner, lease = KEYS[1], KEYS[2], ARGV[1], ARGV[2]"
    ACQUIRE = """
        local is_taken = redis.call('EXISTS', lock) > 0 and redis.call('HEXISTS', lock, owner) < 1
        if is_taken then return redis.call('PTTL', lock) end
        redis.call('HINCRBY', lock, owner, 1)
        redis.call('PEXPIRE', lock, lease)"""
    RENEW = """
        return redis.call('HEXISTS', lock, owner) > 0 and redis.call('PEXPIRE', lock, lease)"""
    # The receipt lets a client repeat a release whose reply was lost.
    RELEASE = """
        local receipt = KEYS[3]
        local outcome = redis.call('GET', receipt)
        if outcome or redis.call('HEXISTS', lock, owner) < 1 then return outcome or 'foreign' end
        outcome = redis.call('HINCRBY', lock, owner, -1) < 1 and 'free' or 'held'
        if outcome == 'free' then
            redis.call('DEL', lock)
            redis.call('PUBLISH', channel, 0)
        else
            redis.call('PEXPIRE', lock, lease)
        end
        redis.call('SET', receipt, outcome, 'PX', lease)
        return outcome"""

    def __init__(self, owner):
        self.owner = owner
        self.server = redis.Redis(unix_socket_path=SOCKETS[owner % 2])

    def run(self, script, lease_ms=HOUR_MS):
        return self.server.eval(self.NAMES + script, 3, "lock", "released:{lock}", uuid4().hex, self.owner, lease_ms)

    def acquire(self):
        """Tries again only after the confirmation or a message, so a lost message can block the test."""
        if self.run(self.ACQUIRE) is None:
            return
        with self.server.pubsub() as subscriber:
            subscriber.subscribe("released:{lock}")
            for _ in subscriber.listen():
                if self.run(self.ACQUIRE) is None:
                    break
            subscriber.unsubscribe("released:{lock}")


def notifying_lock_ownership():
    owner, other = NotifyingLock(0), NotifyingLock(1)
    owner.acquire()
    owner.acquire()
    assert owner.run(owner.RENEW, 3 * HOUR_MS)
    assert other.run(other.ACQUIRE) > 2 * HOUR_MS
    assert not other.run(other.RENEW)
    assert other.run(other.RELEASE) == b"foreign"
    assert [owner.run(owner.RELEASE) for _ in range(2)] == [b"held", b"free"]
    assert other.run(other.ACQUIRE) is None


def notifying_lock_contention():
    def increment(owner):
        lock = NotifyingLock(owner)
        lock.acquire()
        count = int(lock.server.get("count") or 0)
        lock.server.set("count", count + 1)
        assert lock.run(lock.RELEASE) == b"free"
        return count

    with ThreadPoolExecutor(4) as pool:
        assert sorted(pool.map(increment, range(40))) == list(range(40))


globals()[sys.argv[1]]()
