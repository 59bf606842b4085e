/* limits: the limits that kv-redis(1) states. */
#ifndef KV_REDIS_LIMITS_H
#define KV_REDIS_LIMITS_H

enum {
	/* Beyond these, the connection is closed. */
	REDIS_COMMAND_BYTES_MAX = 16 << 20,     /* the sum of a command's arguments */
	REDIS_ARGUMENTS_MAX = 1 << 20,
	REDIS_INLINE_BYTES_MAX = 64 << 10,
	REDIS_UNREAD_BYTES_MAX = 64 << 20,      /* the replies of a client that has stopped reading */
	REDIS_UNREAD_MESSAGE_BYTES_MAX = 32 << 20,      /* the output of a subscriber */
	REDIS_CHANNEL_MATCH_STEPS_MAX = 1 << 24,        /* of its pattern against one channel */
	/* The commands and replies of all connections: a part of the process's memory, within these bounds. */
	REDIS_BUFFERS_DIVISOR = 4, REDIS_BUFFERS_BYTES_MIN = 20 << 20, REDIS_BUFFERS_BYTES_MAX = 512 << 20,
	REDIS_CONNECTIONS_MAX = 10000,

	/* Beyond these, the command fails. */
	REDIS_KEY_BYTES_MAX = 64 << 10,         /* as JSON; the store's limit */
	REDIS_VALUE_BYTES_MAX = 4 << 20,
	REDIS_OPERATIONS_MAX = 100000,          /* of a transaction; the store's limit */
	REDIS_WATCHED_KEYS_MAX = 1000,          /* of a connection */
	REDIS_COMMAND_NAMES_MAX = 1000,         /* of COMMAND INFO */
	REDIS_COMMIT_BYTES_MAX = 12 << 20,      /* of a transaction as JSON; the nodes' default limit */
	REDIS_REPLY_BYTES_MAX = 64 << 20,       /* also of the values that one command reads */
	REDIS_MULTI_BYTES_MAX = 16 << 20,
	REDIS_NAME_BYTES_MAX = 255,             /* of CLIENT SETNAME */
	REDIS_KEY_MATCH_STEPS_MAX = 1 << 24,    /* of a pattern against one key */
	REDIS_CONFIG_MATCH_STEPS_MAX = 1 << 20, /* of all patterns of a CONFIG GET */
	REDIS_DATABASES = 16,
	REDIS_SCRIPT_MS_MAX = 1000,             /* of CPU time */
	REDIS_SCRIPT_MEMORY_BYTES_MAX = 64 << 20,       /* of Lua; also of the values that a script writes */
	REDIS_SCRIPT_KEY_BYTES_MAX = 16 << 20,  /* of all its keys as JSON */
	REDIS_SCRIPT_DISCOVERIES = 16,          /* fetches of undeclared keys; more only within REDIS_SCRIPT_MS_MAX */

	/* Beyond these, old scripts are forgotten. */
	REDIS_LOADED_SCRIPTS_MAX = 10000,
	REDIS_SCRIPT_CACHE_BYTES_MAX = 32 << 20,

	REDIS_CURSORS_MAX = 4096,               /* beyond this, an old cursor of SCAN expires */
};

#endif
