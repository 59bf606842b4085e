"""The commands that the differential test sends, and the parts of their replies that it compares.

To add a command, add a template to TEMPLATES. If Redis does not define its reply byte for byte, add a mask to MASKS.
"""
import re
import time

from resp import Reply

# Each template has a weight. A word in lower case is a placeholder: see `Vocabulary`.
# The suffix ? makes a word optional, and the suffix * repeats it up to three times.
TEMPLATES = [
    (20, "GET key"),
    (20, "SET key value"),
    (20, "SET key value set_option*"),
    (10, "SET key integer"),
    (5, "SETNX key value"),
    (5, "GETSET key value"),
    (5, "GETDEL key"),
    (8, "MGET key key*"),
    (5, "MSET pair pair*"),
    (5, "MSETNX pair pair*"),
    (8, "DEL key key*"),
    (3, "UNLINK key key*"),
    (5, "EXISTS key key*"),
    (10, "INCR key"),
    (5, "DECR key"),
    (10, "INCRBY key integer"),
    (10, "DECRBY key integer"),
    (10, "APPEND key value"),
    (5, "STRLEN key"),
    (5, "GETRANGE key integer integer"),
    (6, "INCRBYFLOAT key real"),
    (3, "TYPE key"),
    (8, "RENAME key key"),
    (5, "RENAMENX key key"),
    (12, "SET key value expiry set_option?"),
    (3, "SETEX key seconds value"),
    (3, "PSETEX key milliseconds value"),
    (6, "GETEX key getex_option*"),
    (6, "EXPIRE key seconds expire_option*"),
    (4, "PEXPIRE key milliseconds expire_option?"),
    (3, "EXPIREAT key unix_seconds expire_option?"),
    (3, "PEXPIREAT key unix_milliseconds expire_option*"),
    (4, "PERSIST key"),
    (12, "TTL key"),
    (6, "PTTL key"),
    (3, "EXPIRETIME key"),
    (3, "PEXPIRETIME key"),
    (12, "HSET key field value field_pair*"),
    (2, "HMSET key field_pair field_pair*"),
    (5, "HGET key field"),
    (3, "HMGET key field field*"),
    (6, "HGETALL key"),
    (6, "HDEL key field field*"),
    (2, "HEXISTS key field"),
    (2, "HLEN key"),
    (6, "HINCRBY key field integer"),
    (5, "HINCRBYFLOAT key field real"),
    (4, "HSETNX key field value"),
    (3, "HKEYS key"),
    (3, "HVALS key"),
    (3, "HSTRLEN key field"),
    (5, "HSCAN key cursor member_scan_option*"),
    (14, "SADD key member member*"),
    (6, "SREM key member member*"),
    (4, "SISMEMBER key member"),
    (6, "SMEMBERS key"),
    (3, "SCARD key"),
    (5, "SSCAN key cursor member_scan_option*"),
    (4, "PUBLISH key value"),
    (25, "EVAL script key_count key value*"),
    (3, "EVAL_RO script key_count key value*"),
    (20, "EVAL call_script 0 script_command"),
    (1, "TIME"),
    (10, "WATCH key key*"),
    (2, "UNWATCH"),
    (2, "MULTI"),
    (3, "EXEC"),
    (2, "DISCARD"),
    (8, "KEYS pattern"),
    (6, "SCAN cursor scan_option*"),
    (3, "DBSIZE"),
    (2, "FLUSHDB flush_option?"),
    (5, "SELECT database"),
    (2, "PING value?"),
    (2, "ECHO value"),
    (3, "HELLO protocol?"),
    (2, "HELLO protocol hello_option"),
    (1, "HELLO protocol AUTH user value SETNAME client_name"),
    (1, "AUTH user? value"),
    (1, "CLIENT ID"),
    (1, "CLIENT INFO"),
    (2, "CLIENT GETNAME"),
    (2, "CLIENT SETNAME client_name"),
    (1, "INFO info_section?"),
    (1, "COMMAND COUNT"),
    (1, "COMMAND INFO command_name command_name*"),
    (1, "COMMAND GETKEYS key_command key key*"),
    (1, "CONFIG GET parameter"),
    (1, "container unknown value?"),
    (1, "unknown value*"),
    (2, "RESET"),
    (1, "QUIT"),
]

# These commands affect all databases, so differential_pubsub.py runs one seed at a time. Keys serve as channels.
PUBSUB_TEMPLATES = [
    (10, "SUBSCRIBE key*"),
    (8, "PSUBSCRIBE channel_pattern*"),
    (10, "UNSUBSCRIBE key*"),
    (10, "PUNSUBSCRIBE channel_pattern*"),
    (30, "PUBLISH key value"),
    (2, "PUBLISH key value*"),
    (6, "EVAL call_script 0 PUBLISH key value"),
    (2, "EVAL_RO call_script 0 PUBLISH key value"),
    (1, "EVAL call_script 0 SUBSCRIBE key"),
    (4, "HELLO protocol"),
    (4, "RESET"),
    (1, "RESET value"),
    (1, "EVAL call_script 0 RESET"),
    (1, "CLIENT SETNAME client_name"),
    (4, "PING value*"),
    (4, "SELECT database"),
    (8, "SET key value"),
    (4, "GET key"),
    (4, "DBSIZE"),
    (2, "FLUSHALL flush_option*"),
    (1, "CLIENT GETNAME"),
    (1, "unknown value*"),
]

# Scripts also run the commands on keys, with undeclared keys, except those whose replies need a mask.
NOT_IN_SCRIPT = {"TTL", "PTTL", "EXPIRETIME", "PEXPIRETIME", "HGETALL", "HKEYS", "HVALS", "HSCAN", "SMEMBERS", "SSCAN"}
SCRIPT_TEMPLATES = [
    template for _, template in TEMPLATES
    if template.split()[1:2] in (["key"], ["pair"]) and template.split()[0] not in NOT_IN_SCRIPT
]

SCANS = {b"SCAN", b"HSCAN", b"SSCAN"}

# The test cannot follow a cursor in MULTI. kv-redis refuses the other commands there, and Redis does not.
NOT_IN_MULTI = {*SCANS, b"KEYS", b"DBSIZE", b"FLUSHDB"}

# Redis 7.0 applies the options of HELLO one by one, and kv-redis checks all of them first. Redis 7.0 also has its own
# error for COMMAND GETKEYS without a key. The arguments of these commands are therefore never changed at random.
FIXED_ARITY = ("HELLO protocol ", "COMMAND GETKEYS")

# Only the start of these errors is compared. kv-redis adds its subcommands or its limit, and shortens a long option.
ERROR_STARTS = re.compile(
    rb"-ERR (unknown subcommand '.*?'\.|Protocol error: invalid bulk length|Syntax error in HELLO option '.{128}"
    rb"|Unsupported option .{128})")

# Times are multiples of this many seconds, so that the speed of the test changes no reply.
TIME_STEP = 1000

# Both servers reply with a protocol error and close the connection.
MALFORMED = [
    b"*x\r\n", b"*01\r\n", b"*+1\r\n", b"*99999999999999999999\r\n", b"*1\r\n:1\r\n", b"*1\r\nPING\r\n",
    b"*1\r\n$x\r\n", b"*1\r\n$-1\r\n", b"*1\r\n$04\r\n", b"*1\r\n$\r\n", b"*1\r\n$9999999999\r\n", b"*1\r\n*1\r\n",
    b'GET "a\r\n', b"GET 'a\r\n", b'GET "a"b\r\n', b"GET 'a'b\r\n", b'GET "a\\\r\n',
]

# Both servers skip this input without a reply.
EMPTY = [b"\r\n", b"\n", b"  \r\n", b"*0\r\n", b"*-1\r\n"]

# The store keeps JSON, so strings that resemble JSON or are not UTF-8 are the likeliest to change.
STRINGS = [
    b"", b" ", b"a", b"b", b"ab", b"abc", b"A", b"a b", b"a*", b"a?c", b"[a]", b"a-c", b"^", b"\\", b"'", b'"', b"/",
    b"1", b"1.0", b"null", b"true", b'"a"', b"[1]", b"{}", b'{"base64":"/w=="}', b'["db",1,"a"]', b"\\u0061",
    b"\0", b"a\0b", b"\r\n", b"\x1f\x7f", "é".encode(), "\u2028\uffff".encode(), "a😀".encode(),
    b"\xff", b"a\xff", b"\xc3", b"\xa9", b"\xc0\x80", b"\xed\xa0\x80", b"\xf4\x90\x80\x80",
]
INTEGERS = [
    sign * magnitude + offset
    for sign in (1, -1) for magnitude in (2**31, 2**53, 2**63, 2**64) for offset in (-1, 0, 1)
]
NOT_INTEGERS = [b"", b"-", b"-0", b"+1", b"01", b"-01", b" 1", b"1 ", b"1.0", b"1e3", b"0x10", b"1\0", b"9" * 30]
GLOB_PARTS = [
    b"*", b"*", b"*", b"?", b"a", b"b", b"c", b"1", b"\xff", b"\xc3", b"\0", b"[ab]", b"[^a]", b"[a-c]", b"[c-a]",
    b"[a-]", b"[]", b"[^]", b"[\\]]", b"[\x80-\xff]", b"[", b"]", b"\\", b"\\*", b"\\a",
]
LUA_VALUES = [
    "nil", "true", "false", "0", "-1.9", "2^53", "1e15", "0.1", "''", "'a\\0b'", "'a b\\r\\nc'", "KEYS", "ARGV",
    "KEYS[1]", "ARGV[1]", "#ARGV", "tonumber(ARGV[1])", "type", "{}", "no_such_global",
]
# Each placeholder is another expression.
LUA_EXPRESSIONS = [
    "{%s, %s}", "{%s, {%s}, %s}", "{ok = tostring(#{%s})}", "{err = 'E ' .. type(%s)}", "{double = %s}",
    "{map = {a = %s}}", "{set = {a = %s}}", "{big_number = '1'}", "{verbatim_string = {format = 'txt', string = %s}}",
    "type(%s)", "{pcall(error, %s)}", "redis.sha1hex(%s)", "redis.status_reply('a')", "redis.error_reply('a')",
    "redis.error_reply('-A b')", "redis.call('echo', %s)", "redis.call('get', KEYS[1])", "redis.pcall('get', %s)",
    "redis.call('set', KEYS[1], %s)", "redis.pcall('incrby', KEYS[1], %s)", "#redis.call('hgetall', KEYS[1])",
    "redis.call('hset', KEYS[1], 'a', %s)", "{pcall(redis.call, 'incr', KEYS[1])}", "redis.pcall('multi')",
    "redis.call('get')", "{redis.setresp(3)}", "{unpack(ARGV)}", "error('x')",
]
COMMAND_NAMES = sorted({
    template.split()[0].encode() for _, template in TEMPLATES + PUBSUB_TEMPLATES if template[0].isupper()
})


class Vocabulary:
    """Each placeholder is a method that returns a word or a list of words."""

    def __init__(self, random, databases):
        self.random = random
        self.databases = databases
        self.keys = random.sample(STRINGS, random.randint(2, 8)) + [random.randbytes(random.randint(1, 40))]
        self.patterns = [self.pattern() for _ in range(4)]

    def expand(self, template):
        words = []
        for word in template.split():
            count = self.random.choice({"?": [0, 1], "*": [0, 1, 1, 2, 3]}.get(word[-1], [1]))
            name = word.rstrip("?*")
            for _ in range(count):
                chosen = getattr(self, name)() if name.islower() else name.encode()
                words += chosen if isinstance(chosen, list) else [chosen]
        return words

    def one_of(self, *templates):
        return self.expand(self.random.choice(templates))

    def key(self):
        return self.random.choice(self.keys)

    def value(self):
        kind = self.random.random()
        if kind < 0.4:
            return self.integer()
        if kind < 0.85:
            return self.random.choice(STRINGS)
        if kind < 0.99:
            return self.random.randbytes(self.random.randint(1, 200))
        return self.random.choice(STRINGS) * 5000

    def pair(self):
        return [self.key(), self.value()]

    def real(self):
        return self.random.choice([b"0.1", b"-1.5e3", b"1e-18", b"1e4000", b"1e5000", b"inf", b"nan", self.integer()])

    def field(self):
        return self.random.choice(self.keys[:3])

    def member(self):
        return self.one_of("field", "field", "value")

    def channel_pattern(self):
        return self.random.choice(self.patterns)

    def field_pair(self):
        return [self.field(), self.value()]

    def lua_expression(self, depth):
        if not depth or self.random.random() < 0.25:
            return self.random.choice(LUA_VALUES)
        form = self.random.choice(LUA_EXPRESSIONS)
        return form % tuple(self.lua_expression(depth - 1) for _ in range(form.count("%s")))

    def script(self):
        return f"local first = {self.lua_expression(2)}\nreturn {self.lua_expression(3)}".encode()

    def key_count(self):
        return self.random.choice([b"1"] * 20 + [b"0", b"2", b"9", b"-1", b"x"])

    def call_script(self):
        return self.random.choice([b"return redis.call(unpack(ARGV))", b"return redis.pcall(unpack(ARGV))"])

    def script_command(self):
        return self.one_of(*SCRIPT_TEMPLATES)

    def integer(self):
        kind = self.random.random()
        if kind < 0.5:
            return b"%d" % self.random.randint(-3, 12)
        if kind < 0.7:
            return b"%d" % self.random.choice([-2**63, -2**63 + 1, 2**63 - 2, 2**63 - 1])
        if kind < 0.9:
            return b"%d" % self.random.choice(INTEGERS)
        return self.random.choice(NOT_INTEGERS)

    def pattern(self):
        if self.random.random() < 0.3:
            key = self.key()
            return key[:self.random.randint(0, len(key))] + self.random.choice([b"*", b"?", b""])
        pattern = b"".join(self.random.choices(GLOB_PARTS, k=self.random.randint(1, 3)))
        if not pattern.strip(b"*"):
            return b"*"  # In Redis, * matches the empty key and ** does not. In kv-redis, both match it.
        return pattern

    def database(self):
        if self.random.random() < 0.8:
            return b"%d" % self.random.choice(self.databases)
        return self.random.choice([b"16", b"-1", b"%d" % 2**31, b"%d" % 2**63, *NOT_INTEGERS])

    def cursor(self):
        return self.random.choice([b"0"] * 20 + [b"x", b"0x", b" 0", b"9" * 30])

    def protocol(self):
        return self.random.choice([b"2", b"3"] * 5 + [b"1", b"4", b"-1", b"03", b"x"])

    def user(self):
        return self.random.choice([b"default", b"Default", b"alice"])

    def client_name(self):
        return self.random.choice([b"app", b"worker-1", b"", b"a b", b"a\n", b"\xff", b"~!"])

    def command_name(self):
        return self.random.choice([*COMMAND_NAMES, b"nosuch"])

    def key_command(self):
        return self.one_of("GET", "SET", "MGET", "MSET", "DEL", "INCRBY", "WATCH", "PING", "unknown")

    def parameter(self):
        return self.random.choice([b"databases", b"Databas?s", b"nosuch", b"nosuch*"])

    def unknown(self):
        return self.random.choice([b"nosuch", b"", b"GETT", b"no\r\nsuch", b"no\0such", b"\xff", b"x" * 200])

    def container(self):
        return self.one_of("CLIENT", "COMMAND", "CONFIG")

    def set_option(self):
        return self.one_of("NX", "XX", "GET", "NX", "XX", "GET", "unknown", "KEEPTTL", "KEEPTTL", "expiry")

    def expiry_time(self, units_per_second, origin):
        if self.random.random() < 0.15:
            return self.random.choice([b"0", b"-1", b"%d" % -2**63, b"%d" % 2**63, b"", b"1.5"])
        return b"%d" % ((origin + TIME_STEP * self.random.randint(1, 3000000)) * units_per_second)

    def seconds(self):
        return self.expiry_time(1, 0)

    def milliseconds(self):
        return self.expiry_time(1000, 0)

    def unix_seconds(self):
        return self.expiry_time(1, time.time())

    def unix_milliseconds(self):
        return self.expiry_time(1000, time.time())

    def expiry(self):
        return self.one_of("EX seconds", "PX milliseconds", "EXAT unix_seconds", "PXAT unix_milliseconds")

    def getex_option(self):
        # Only GETEX gets a past Unix time: after such a SET, Redis' DBSIZE counts the key for a while.
        return self.one_of("expiry", "expiry", "expiry", "PERSIST", "PERSIST", "PXAT 1", "KEEPTTL")

    def expire_option(self):
        return self.one_of("NX", "XX", "GT", "LT", "GT", "LT", "unknown")

    def scan_option(self):
        return self.one_of(*["member_scan_option"] * 4, "TYPE STRING", "TYPE HASH", "TYPE SET")

    def member_scan_option(self):
        return self.one_of("MATCH pattern", "MATCH pattern", "COUNT integer", "unknown")

    def flush_option(self):
        return self.one_of("SYNC", "ASYNC", "unknown")

    def hello_option(self):
        return self.one_of("SETNAME client_name", "AUTH user value", "unknown")

    def info_section(self):
        return self.one_of("SERVER", "PERSISTENCE", "unknown")


def type_only(reply):
    return Reply(reply.type)


def unordered(reply):
    return reply._replace(elements=tuple(sorted(reply.elements)))


def unordered_pairs(reply):
    """Redis keeps the order of insertion only while all fields and values are short."""
    pairs = sorted(zip(reply.elements[::2], reply.elements[1::2]))
    return reply._replace(elements=tuple(element for pair in pairs for element in pair))


def in_steps(units_per_second, origin=lambda: 0):
    """Rounds the time since the origin to a multiple of TIME_STEP."""
    def mask(reply):
        if int(reply.head[1:]) < 0:
            return reply
        return Reply(b"(%d steps)" % round((int(reply.head[1:]) / units_per_second - origin()) / TIME_STEP))
    return mask


def without_identity(reply):
    """Masks the fields of HELLO that differ between servers."""
    elements = list(reply.elements)
    for at in range(0, len(elements), 2):
        if elements[at].text in (b"server", b"version", b"id"):
            elements[at + 1] = type_only(elements[at + 1])
    return reply._replace(elements=tuple(elements))


def arity_and_keys(reply):
    """Keeps the name, the arity and the key positions of each command in COMMAND INFO."""
    def masked(command):
        return Reply(command.type, elements=command.elements[:2] + command.elements[3:6])
    return reply._replace(elements=tuple(map(masked, reply.elements)))


# A mask applies to a command or a subcommand, and never to an error reply.
MASKS = {
    b"KEYS": unordered,
    b"TTL": in_steps(1),
    b"PTTL": in_steps(1000),
    b"EXPIRETIME": in_steps(1, time.time),
    b"PEXPIRETIME": in_steps(1000, time.time),
    b"HKEYS": unordered,
    b"HVALS": unordered,
    b"SMEMBERS": unordered,
    b"HGETALL": unordered_pairs,
    b"TIME": type_only,
    b"HELLO": without_identity,
    b"INFO": type_only,
    b"CLIENT ID": type_only,
    b"CLIENT INFO": type_only,
    b"COMMAND": type_only,
    b"COMMAND COUNT": type_only,
    b"COMMAND INFO": arity_and_keys,
    b"COMMAND GETKEYS": lambda reply: reply,
}


def masked(words, reply):
    if start := ERROR_STARTS.match(reply.head):
        return Reply(start[0])
    mask = MASKS.get(b" ".join(words[:2]).upper()) or MASKS.get(b"".join(words[:1]).upper())
    if not mask or reply.type == b"-":
        return reply
    if mask is arity_and_keys and len(words) == 2:
        return type_only(reply)  # The reply lists all commands of the server.
    return mask(reply)
