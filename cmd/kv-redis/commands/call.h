/*
 * call: one execution of a Redis command, and the table of commands.
 *
 * A command is a function of its arguments, its connection's state and the view.  It may run several times, so it must
 * change nothing but that state, the view and its reply.
 */
#ifndef KV_REDIS_CALL_H
#define KV_REDIS_CALL_H

#include "cmd/kv-redis/protocol/limits.h"
#include "cmd/kv-redis/cluster/health.h"
#include "cmd/kv-redis/commands/pubsub/topics.h"
#include "cmd/kv-redis/protocol/reply.h"
#include "cmd/kv-redis/protocol/resp.h"
#include "cmd/kv-redis/data/watch_set.h"

/* The Redis version whose replies these are.  Clients choose their commands by it. */
#define REDIS_VERSION "7.0.0"
enum { REDIS_VERSION_NUMBER = 0x070000 };

struct scripts;

/* The part of a connection that commands change.  A run works on a copy. */
struct call_state {
	size_t next;                    /* the offset of the next command in the parser's queue */
	size_t executed;                /* the number of commands before it, since the connection began */
	unsigned database;
	int protocol;
	bool quit;
	bool is_subscribed;
	bool watching;                  /* false: the watch set is to be cleared */
	bool watch_failed;              /* a pipeline ignores that error, so its EXEC must abort */
	/* The commands of a MULTI stay in the parser's queue, and EXEC reads them from there. */
	struct call_multi {
		bool open, failed;
		size_t first, count;    /* the offset of the first command, and the number queued */
		size_t operations;      /* an upper bound of the store operations */
		unsigned flags;         /* of all its commands */
	} multi;
	char name[REDIS_NAME_BYTES_MAX + 1];
};

/* The figures that INFO, CONFIG GET and PUBLISH report. */
struct call_statistics {
	uint64_t started_ns, connections_received, connections_rejected, commands;
	size_t connections, connections_max, buffer_bytes;
	unsigned port;
	struct cluster_health health;
	const struct topics *topics;
};

struct call {
	const struct redis_command *command;
	const struct wire_text *argv;
	size_t argc;

	struct call_state *state;
	struct view *view;              /* nullptr outside a round */
	struct buf *out;
	size_t reply_start;             /* in `out`; within an EXEC, that of the EXEC */
	enum { CALL_ALONE, CALL_IN_EXEC, CALL_IN_SCRIPT } context;
	bool is_refused;                /* call_refuse has written the reply */

	uint64_t client_id;
	const struct resp_parser *parser;
	struct watch_set *watches;
	const struct call_statistics *statistics;
	struct scripts *scripts;
};

enum {
	CALL_READS = 1 << 0,
	CALL_WRITES = 1 << 1,
	CALL_GROWS = 1 << 2,            /* it stores a value, which a full store refuses */
	CALL_STEPPED = 1 << 3,          /* it runs between rounds, and is refused in MULTI */
	CALL_UNQUEUED = 1 << 4,         /* it runs immediately in MULTI */
	CALL_NOT_IN_SCRIPT = 1 << 5,    /* CALL_STEPPED, CALL_UNQUEUED and CALL_SCRIPTING imply that */
	CALL_SCRIPTING = 1 << 6,        /* --no-scripts refuses it */
	CALL_SCRIPT_KEYS = 1 << 7,      /* an argument gives the number of its keys */
	CALL_SUBSCRIPTION = 1 << 8,     /* it subscribes or unsubscribes */
	CALL_USES_STORE = CALL_READS | CALL_WRITES,
};

typedef void call_function(struct call *);

struct redis_command {
	const char *name;               /* in lower case */
	call_function *run;             /* with CALL_STEPPED: nullptr, or its reply in MULTI */
	int arity;                      /* the number of arguments with the name; -N: at least N */
	unsigned flags;
	int first_key, last_key, key_step;      /* positions in the arguments; -1: the last; 0: no keys */
	const struct redis_command *subcommands;        /* ends with a null name; or nullptr */
};

/* Ends with a null name. */
extern const struct redis_command redis_commands[];

/* Returns the entry with this name, or nullptr. */
const struct redis_command *call_find(const struct redis_command *table, struct wire_text name);
bool call_is_watch(const struct call *);
bool call_has_arity(const struct redis_command *, size_t argc);
/* Returns the position after the last key. */
size_t call_keys_end(const struct redis_command *, size_t argc);
/* Returns the number of keys that a command with CALL_SCRIPT_KEYS declares, or 0 if that argument is invalid. */
enum { CALL_SCRIPT_FIRST_KEY = 3 };
size_t call_script_keys(const struct wire_text *argv, size_t argc);

/*
 * Sets `command` from the arguments.  Returns false, and writes the error's text without its prefix, if the command is
 * unknown, has the wrong number of arguments, or exceeds a limit.
 */
enum { CALL_ERROR_BYTES = 512 };
bool call_resolve(struct call *, char error[static CALL_ERROR_BYTES]);

/* Returns the entry of the key at this position of the arguments, valid until the next call. */
static inline struct view_entry *call_key(struct call *c, size_t position)
{
	return view_entry(c->view, c->state->database, c->argv[position]);
}

/* Reads the key.  Returns its value, or p nullptr. */
static inline struct wire_text call_value(struct call *c, struct view_entry *e)
{
	return view_get(c->view, e, c->command->flags & CALL_WRITES);
}

/* Reads the key's type and timer, but not its value. */
static inline bool call_exists(struct call *c, struct view_entry *e)
{
	return view_exists(c->view, e, c->command->flags & CALL_WRITES);
}

/* RESP2 cannot tell replies from messages, so such a connection has only a few commands. */
static inline bool call_is_resp2_subscriber(const struct call *c)
{
	return c->state->is_subscribed && c->state->protocol == 2;
}

/* Replies with an ERR that Redis would not raise.  An EXEC then fails as a whole.  For a script, see script/refusal.h. */
[[gnu::format(printf, 2, 3)]]
void call_refuse(struct call *, const char *format, ...);

/* Reads the key.  Replies with an error, and returns false, if it holds a hash or a set. */
bool call_require_string(struct call *, struct view_entry *);
/* Replies with an error, and returns false, unless the arguments from this position on are pairs. */
bool call_require_pairs(struct call *, size_t first);

/* Replies with a value, or with null if p is nullptr. */
void call_put_value(struct call *, struct wire_text value);
/* Returns true, and fails the run, if the reply has exceeded its limit, or the run its allowance. */
bool call_reply_is_too_long(struct call *);

/* strings.c */
call_function redis_get, redis_mget, redis_set, redis_setnx, redis_getset, redis_getdel, redis_mset, redis_msetnx,
	redis_delifeq, redis_append, redis_strlen, redis_getrange, redis_setex, redis_psetex;

/* keyspace.c */
call_function redis_del, redis_exists, redis_type, redis_rename, redis_renamenx;

/* counters.c */
call_function redis_incr, redis_decr, redis_incrbyfloat, redis_hincrbyfloat;

/* hashes.c */
call_function redis_hget, redis_hmget, redis_hgetall, redis_hexists, redis_hlen, redis_hset, redis_hmset, redis_hdel,
	redis_hincrby, redis_hsetnx, redis_hkeys, redis_hvals, redis_hstrlen, redis_hscan;

/* sets.c */
call_function redis_sadd, redis_srem, redis_sismember, redis_smembers, redis_scard, redis_sscan;

/* pubsub/pubsub.c */
call_function redis_publish;

/* expiry.c */
call_function redis_expire, redis_pexpire, redis_expireat, redis_pexpireat, redis_ttl, redis_pttl, redis_persist,
	redis_getex, redis_expiretime, redis_pexpiretime;

/* multi.c */
call_function redis_multi, redis_exec, redis_discard, redis_watch_in_multi, redis_unwatch;
/* Ends the MULTI and the watches. */
void redis_multi_end(struct call_state *);

/* script/scripts.c */
call_function redis_eval, redis_evalsha, redis_script_load, redis_script_exists, redis_script_flush, redis_time;

/* handshake.c */
call_function redis_ping, redis_echo, redis_hello, redis_auth, redis_select, redis_quit, redis_reset, redis_client_id,
	redis_client_getname, redis_client_setname, redis_client_setinfo, redis_client_info;

/* info.c */
call_function redis_info, redis_config_get, redis_command_all, redis_command_count, redis_command_list,
	redis_command_info, redis_command_docs, redis_command_getkeys;
/* True for an INFO that reports whether the cluster is reachable. */
bool redis_info_needs_health(const struct call *);

#endif
