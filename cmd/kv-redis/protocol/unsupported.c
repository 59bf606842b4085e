/* unsupported: see unsupported.h */
#include "cmd/kv-redis/protocol/unsupported.h"
#include "cmd/kv-redis/protocol/resp.h"

static const char *const queue_commands[] = {
	"blmove", "blmpop", "blpop", "brpop", "brpoplpush", "bzmpop", "bzpopmax", "bzpopmin", "lindex", "linsert", "llen",
	"lmove", "lmpop", "lpop", "lpos", "lpush", "lpushx", "lrange", "lrem", "lset", "ltrim", "rpop", "rpoplpush",
	"rpush", "rpushx", "xack", "xadd", "xautoclaim", "xclaim", "xdel", "xgroup", "xinfo", "xlen", "xpending", "xrange",
	"xread", "xreadgroup", "xrevrange", "xsetid", "xtrim", "zadd", "zcard", "zcount", "zdiff", "zdiffstore", "zincrby",
	"zinter", "zintercard", "zinterstore", "zlexcount", "zmpop", "zmscore", "zpopmax", "zpopmin", "zrandmember",
	"zrange", "zrangebylex", "zrangebyscore", "zrangestore", "zrank", "zrem", "zremrangebylex", "zremrangebyrank",
	"zremrangebyscore", "zrevrange", "zrevrangebylex", "zrevrangebyscore", "zrevrank", "zscan", "zscore", "zunion",
	"zunionstore", nullptr,
};

static const char *const other_commands[] = {
	"asking", "bitcount", "bitfield", "bitfield_ro", "bitop", "bitpos", "cluster", "copy", "dump", "geoadd", "geodist",
	"geohash", "geopos", "georadius", "georadius_ro", "georadiusbymember", "georadiusbymember_ro", "geosearch",
	"geosearchstore", "getbit", "hrandfield", "lastsave", "lcs", "lolwut", "memory", "migrate", "move", "object",
	"pfadd", "pfcount", "pfdebug", "pfmerge", "pfselftest", "pubsub", "randomkey", "readonly", "readwrite", "restore",
	"restore-asking", "sdiff", "sdiffstore", "setbit", "setrange", "sinter", "sintercard", "sinterstore", "slowlog",
	"smismember", "smove", "sort", "sort_ro", "spop", "spublish", "srandmember", "substr", "sunion", "sunionstore",
	"swapdb", "touch", nullptr,
};

static bool is_among(const char *const *names, struct wire_text name)
{
	while (*names && !resp_is_word(name, *names))
		names++;
	return *names;
}

const char *unsupported_reason(struct wire_text name)
{
	if (is_among(queue_commands, name))
		return "kv-redis has no lists, sorted sets or streams, so job queues are not supported";
	return is_among(other_commands, name) ? "kv-redis does not support this command" : nullptr;
}

bool unsupported_is_help(const struct wire_text *argv, size_t argc)
{
	static const char *const parents[] = { "acl", "client", "config", "function", "latency", "module", "script", nullptr };

	return argc == 2 && resp_is_word(argv[1], "help") && is_among(parents, argv[0]);
}

bool unsupported_may_have_keys(struct wire_text name)
{
	return unsupported_reason(name) || resp_is_word(name, "fcall") || resp_is_word(name, "fcall_ro");
}
