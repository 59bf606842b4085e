"""Runs every command of kv-redis with and without the right.  Usage: rights.py ROOT-SOCKET SHOP-SOCKET

The client shop may write shop/ and database 1, and read config/ and database 2.
"""
import hashlib
import sys

from resp import Connection

SCRIPTS = {"GETTER": b"return redis.call('get', KEYS[1])", "SETTER": b"return redis.pcall('set', ARGV[1], 1)"}
WORDS = SCRIPTS | {f"{name}_SHA": hashlib.sha1(text).hexdigest().encode() for name, text in SCRIPTS.items()}

# K is the key under test, and A a key that the client may write.  A comma separates the commands of one case.
READ = """get K; mget A K; exists A K; strlen K; getrange K 0 1; type K; ttl K; pttl K; hget K f; hmget K f; hgetall K;
    hexists K f; hlen K; watch K; keys K*; scan 0 match K*; eval GETTER 1 K; eval_ro GETTER 1 K; evalsha GETTER_SHA 1 K;
    evalsha_ro GETTER_SHA 1 K; multi, set A 1, get K, exec; expiretime K; pexpiretime K; hkeys K; hvals K;
    hstrlen K f; hscan K 0; sismember K m; smembers K; scard K; sscan K 0; subscribe A K; psubscribe K*"""
WRITE = """set K 1; set K 1 xx; setnx K 1; getset K 1; mset A 1 K 1; msetnx A 1 K 1; append K 1; del A K; unlink K;
    getdel K; delifeq K 2; incr K; decr K; incrby K 1; decrby K 1; incrbyfloat K 1; hset K f 1; hmset K f 1; hdel K f;
    hincrby K f 1; setex K 900 1; psetex K 900000 1; getex K; persist K; expire K 900; pexpire K 900000; expireat K 1;
    pexpireat K 1; eval SETTER 0 K; evalsha SETTER_SHA 0 K; multi, set A 1, set K 1, exec; rename K A; rename A K;
    renamenx A K; hsetnx K f 1; hincrbyfloat K f 1; sadd K m; srem K m; publish K m"""
READ_DATABASE = "dbsize; keys *; scan 0; get k; get \xff"
WRITE_DATABASE = "flushdb; set k 1; set \xff 1"
NOTHING = """ping; echo a; hello; auth a; select 3; reset; quit; client id; info; config get save; time; command count;
    unwatch; discard; script exists GETTER_SHA; script flush; unsubscribe; punsubscribe"""

root = Connection(sys.argv[1])
tested = set()


def run(case, key, database):
    """Returns the last reply."""
    shop = Connection(sys.argv[2])
    names = WORDS | {"A": b"shop/a", "K": key, "K*": key + b"*"}
    shop.call(b"select", b"%d" % database)
    for command in case.split(","):
        words = [names.get(word, word.encode("latin-1")) for word in command.split()]
        tested.add(words[0])
        reply = bytes(shop.call(*words))
    shop.close()
    return reply


def expect(is_allowed, cases, key=b"k", database=0):
    for case in cases.split(";"):
        for exists in False, True:
            root.call(b"del", b"shop/a", key)
            if exists:
                root.call(b"set", key, b"7")
            before = root.call(b"mget", b"shop/a", key)
            reply = run(case, key, database)
            if is_allowed:
                assert not any(text in reply for text in (b"NOPERM", b"NOSCRIPT", b"wrong number")), (case, key, reply)
            else:
                assert reply.startswith(b"-NOPERM client 'shop' may not"), (case, key, database, reply)
                assert root.call(b"mget", b"shop/a", key) == before, (case, key)


expect(True, "script load GETTER; script load SETTER")
for key, database, may_read, may_write in [(b"shop/k", 1, True, True), (b"config/k", 2, True, False),
                                           (b"billing/k", 0, False, False), (b"shop", 10, False, False)]:
    expect(may_read, READ, key)
    expect(may_write, WRITE, key)
    expect(may_read, READ_DATABASE, database=database)
    expect(may_write, WRITE_DATABASE, database=database)
expect(True, NOTHING)
expect(False, "flushall; psubscribe *")
assert run("flushall, exists \xff", b"", 1) == b":1\r\n"
commands = {name.text.split(b"|")[0] for name in root.call(b"command", b"list").elements}
assert commands == tested, f"commands without an entry: {commands ^ tested}"
