"""Runs a lock or rate-limit library for Python. The arguments are a function's name and the server's port."""
import sys
from concurrent.futures import ThreadPoolExecutor
from unittest import TestCase

import limits
import redis
from django.conf import settings
from django.core.cache import cache

URL = f"redis://127.0.0.1:{sys.argv[2]}"
HOUR = 3600
THREADS = 4
raises = TestCase().assertRaises


def concurrently(function, count):
    with ThreadPoolExecutor(THREADS) as pool:
        return list(pool.map(lambda _: function(), range(count)))


def lock_ownership():
    server = redis.from_url(URL)
    first = server.lock("lock", timeout=HOUR)
    second = server.lock("lock", timeout=HOUR)
    assert first.acquire(blocking=False)
    assert not second.acquire(blocking=False)

    first.extend(HOUR)
    assert HOUR < server.ttl("lock") <= 2 * HOUR
    first.reacquire()
    assert 0 < server.ttl("lock") <= HOUR

    # The library has to load its script again.
    server.script_flush()
    first.release()
    assert second.acquire(blocking=False)


def lock_expiry():
    server = redis.from_url(URL)
    expired = server.lock("lock", timeout=0.05)
    successor = server.lock("lock", timeout=HOUR)
    assert expired.acquire()
    assert successor.acquire()
    with raises(redis.exceptions.LockNotOwnedError):
        expired.extend(HOUR)
    with raises(redis.exceptions.LockNotOwnedError):
        expired.release()
    assert successor.owned()


def lock_contention():
    server = redis.from_url(URL)

    def increment():
        with server.lock("lock", timeout=HOUR, sleep=0.01):
            server.set("count", int(server.get("count") or 0) + 1)

    concurrently(increment, 40)
    assert server.get("count") == b"40"


def fixed_window():
    storage = limits.storage.storage_from_string(URL)
    limiter = limits.strategies.FixedWindowRateLimiter(storage)
    limit = limits.parse("25/hour")
    assert concurrently(lambda: limiter.hit(limit, "alice"), 40).count(True) == 25
    assert limiter.hit(limit, "bob")
    assert limiter.get_window_stats(limit, "bob")[1] == 24

    limiter.clear(limit, "alice")
    assert limiter.hit(limit, "alice")


def configure_django():
    settings.configure(CACHES={"default": {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": URL}})


def django_counter():
    configure_django()
    with raises(ValueError):
        cache.incr("visits")
    cache.set("visits", 0, HOUR)
    # Without scripts, the library falls back to GET and SET, and returns some numbers twice.
    assert sorted(concurrently(lambda: cache.incr("visits"), 40)) == list(range(1, 41))
    assert cache.decr("visits", 10) == 30
    assert 0 < cache.ttl("visits") <= HOUR


def django_lock():
    configure_django()
    with cache.lock("report", timeout=HOUR):
        assert not cache.lock("report").acquire(blocking=False)
    assert cache.lock("report").acquire(blocking=False)


globals()[sys.argv[1]]()
