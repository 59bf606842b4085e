"""Uses kv-redis through Debian's python3-redis. The test deletes the keys of databases 0 and 1.

    client.py URL
"""
import asyncio
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor

import redis
import redis.asyncio

URL = sys.argv.pop(1)


class Client(unittest.TestCase):
    def setUp(self):
        self.store = self.connect()
        self.store.flushdb()

    def connect(self, **options):
        client = redis.from_url(URL, **options)
        self.addCleanup(client.connection_pool.disconnect)
        return client

    def test_conditional_writes(self):
        self.assertIsNone(self.store.set("owner", "ann", xx=True))
        self.assertTrue(self.store.set("owner", "ann", nx=True))
        self.assertFalse(self.store.setnx("owner", "bob"))
        self.assertFalse(self.store.msetnx({"owner": "bob", "deputy": "eve"}))
        self.assertEqual(self.store.set("owner", "bob", get=True), b"ann")
        self.assertEqual(self.store.getdel("owner"), b"bob")
        self.assertEqual(self.store.mget("owner", "deputy"), [None, None])

    def test_binary_key_with_a_large_value(self):
        key = bytes(range(256))
        self.store[key] = key * 1000
        self.assertEqual(self.store.append(key, b"\0"), 256001)
        self.assertEqual(self.store[key], key * 1000 + b"\0")
        self.assertEqual(self.store.keys(), [key])

    def test_counter_has_64_bits(self):
        self.assertEqual(self.store.incr("count", 2**63 - 1), 2**63 - 1)
        with self.assertRaisesRegex(redis.ResponseError, "overflow"):
            self.store.incr("count")
        self.assertEqual(self.store.decr("count", 2), 2**63 - 3)

    def test_pipeline_continues_after_an_error(self):
        for transaction in (True, False):
            pipeline = self.store.pipeline(transaction).set("word", "x").incr("word").append("word", "y")
            stored, error, length = pipeline.execute(raise_on_error=False)
            self.assertEqual((stored, type(error), length), (True, redis.ResponseError, 2))

    def test_changed_key_raises_watch_error(self):
        with self.store.pipeline() as pipeline:
            pipeline.watch("stock")
            self.store.set("stock", 1)
            pipeline.multi()
            self.assertRaises(redis.WatchError, pipeline.set("stock", 2).execute)
        self.assertEqual(self.store.get("stock"), b"1")

    def test_concurrent_transfers_lose_no_update(self):
        def transfer(pipeline):
            source, target = map(int, pipeline.mget("source", "target"))
            pipeline.multi()
            pipeline.mset({"source": source - 1, "target": target + 1})

        self.store.mset({"source": 100, "target": 0})
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda _: self.store.transaction(transfer, "source", "target"), range(40)))
        self.assertEqual(self.store.mget("source", "target"), [b"60", b"40"])

    def test_scan_survives_deletions_between_pages(self):
        self.store.mset({f"{kind}:{number}": number for kind in ("page", "user") for number in range(30)})
        for key in self.store.scan_iter("page:*", count=7):
            self.store.unlink(key)
        self.assertEqual((self.store.keys("page:*"), self.store.dbsize()), ([], 30))

    def test_flushdb_spares_other_databases(self):
        cache = self.connect(db=1, client_name="cache")
        self.store.set("key", "data")
        cache.set("key", "copy")
        cache.flushdb(asynchronous=True)
        self.assertEqual((self.store.get("key"), cache.get("key")), (b"data", None))
        self.assertEqual(cache.client_getname(), "cache")

    def test_client_parses_the_server_descriptions(self):
        info = self.store.info()
        self.assertRegex(info["redis_version"], r"^7\.0\.")
        self.assertEqual(info["loading"], 0)
        self.assertEqual(self.store.client_info()["id"], self.store.client_id())
        self.assertEqual(self.store.config_get("databases"), {"databases": "16"})
        commands = self.store.command()
        self.assertEqual((commands["mset"]["arity"], commands["mset"]["step_count"]), (-3, 2))
        self.assertEqual(len(commands), self.store.command_count())

    def test_asyncio_tasks_get_distinct_numbers(self):
        async def count():
            client = redis.asyncio.from_url(URL)
            numbers = await asyncio.gather(*(client.incr("ticket") for _ in range(20)))
            await client.connection_pool.disconnect()
            return numbers

        self.assertEqual(sorted(asyncio.run(count())), list(range(1, 21)))


unittest.main()
