/*
 * request_table: describes each request to raft-node and paxos-node in one row.
 *
 * The nodes, --salvage, netfault's listeners and rights, and the shard router all read this table.  lib/README.md has the
 * recipe for a new request.  The order of the rows has no meaning, except that a search finds the first rows soonest.
 */
#ifndef FORMAT_REQUEST_TABLE_H
#define FORMAT_REQUEST_TABLE_H

#include "lib/base/json/wire.h"

/* The newest version of the store.  A node logs a request only after every member has stated that it knows the row's version. */
enum { KV_VERSION = 6 };

/*
 * The columns are the type, the first store version that can log it, its effect, its sender, its reply and its fields.
 *
 * A STORE row belongs to the key-value store, and lib/node/keys defines its handler as TYPE_handler.  An OTHER row belongs to a
 * wait class of lib/node/requests or to a --machine program.  It never enters the store's log, so its version is 0.
 *
 * A row omits the fields that all requests may have, such as `session`.  Under rights, netfault drops any other unlisted field.
 */
#define REQUEST_TABLE(STORE, OTHER) \
	STORE(write,        1, WRITES,  CLIENT,       SHORT, KEY("key"), PLAIN("value"), PLAIN("ttl")) \
	STORE(read,         1, READS,   CLIENT,       LONG,  PROBED_KEY("key"), PLAIN("index")) \
	STORE(txn,          1, WRITES,  CLIENT,       LONG,  OPERATIONS("txn"), PLAIN("brief"), KEYS("writes"), LEASE("lease"), \
							     PLAIN("lease_id"), PLAIN("outline"), READ_KEYS("reads"), \
							     CHANNEL_PREFIXES("prefixes")) \
	STORE(mget,         5, READS,   CLIENT,       LONG,  KEYS("keys")) \
	STORE(cas,          1, WRITES,  CLIENT,       SHORT, PROBED_KEY("key"), PLAIN("from"), PLAIN("to"), \
							     PLAIN("create_if_not_exists"), PLAIN("ttl")) \
	STORE(delete,       1, REMOVES, CLIENT,       SHORT, KEY("key")) \
	STORE(list,         1, READS,   CLIENT,       LONG,  PREFIX("prefix"), PLAIN("after"), PLAIN("limit"), PLAIN("outline"), \
							     PLAIN("sizes")) \
	STORE(lease,        2, WRITES,  WRITER,       SHORT, LEASE("lease"), KEY("lock"), PLAIN("ttl"), PLAIN("new"), \
							     PLAIN("lease_id")) \
	STORE(keep,         2, NOTHING, WRITER,       SHORT, LEASE("lease"), LEASES("leases"), PLAIN("lease_id"), \
							     PLAIN("lease_ids")) \
	STORE(release,      2, REMOVES, WRITER,       SHORT, LEASE("lease"), PLAIN("lease_id")) \
	STORE(leases,       2, READS,   CLIENT,       LONG,  LEASE("scope"), PLAIN("prefix"), PLAIN("after"), PLAIN("limit")) \
	STORE(locks,        2, READS,   CLIENT,       LONG,  PREFIX("prefix"), PLAIN("after"), PLAIN("limit")) \
	STORE(sessions,     2, READS,   UNRESTRICTED, LONG,  NO_FIELDS) \
	STORE(expire,       2, REMOVES, LEADER,       SHORT, NO_FIELDS) \
	STORE(tick,         4, REMOVES, LEADER,       SHORT, NO_FIELDS) \
	STORE(drop_replies, 5, REMOVES, LEADER,       SHORT, NO_FIELDS) \
	OTHER(watch,        0, READS,   CLIENT,       LONG,  PREFIX("prefix"), WATCHED_KEY("key"), WATCHED_VALUE("value"), \
							     PLAIN("from"), PLAIN("for")) \
	OTHER(unwatch,      0, NOTHING, CLIENT,       SHORT, PLAIN("watch")) \
	OTHER(propose,      0, WRITES,  CLIENT,       LONG,  KEY("instance"), PLAIN("value")) \
	OTHER(change,       0, WRITES,  CLIENT,       LONG,  KEY("instance"), PLAIN("from"), PLAIN("to")) \
	OTHER(apply,        0, WRITES,  ALL_KEYS,     LONG,  PLAIN("command")) \
	OTHER(status,       0, NOTHING, ANYONE,       LONG,  PLAIN("pending")) \
	OTHER(join,         0, NOTHING, ADMIN,        SHORT, NO_FIELDS) \
	OTHER(leave,        0, NOTHING, ADMIN,        SHORT, NO_FIELDS) \
	OTHER(transfer,     0, NOTHING, ADMIN,        SHORT, NO_FIELDS) \
	OTHER(snapshot,     0, NOTHING, ADMIN,        SHORT, NO_FIELDS) \
	OTHER(scrub,        0, NOTHING, ADMIN,        SHORT, NO_FIELDS) \
	OTHER(backup,       0, NOTHING, ADMIN,        LONG,  NO_FIELDS)

/* The effect on the replicated state.  It also decides which right the keys need. */
enum request_effect {
	EFFECT_NOTHING,
	EFFECT_READS,                   /* needs no log entry, unless it has a session */
	EFFECT_REMOVES,                 /* changes the state, but cannot enlarge it, so a full store accepts it */
	EFFECT_WRITES,
};

enum request_sender {
	SENDER_ANYONE,                  /* a client or an administrator */
	SENDER_CLIENT,                  /* under rights, a client with the right to the request's keys */
	SENDER_WRITER,                  /* the same, if it may write some key */
	SENDER_ALL_KEYS,                /* the same, if it may write every key */
	SENDER_UNRESTRICTED,            /* a client to which no rights apply */
	SENDER_ADMIN,                   /* not at --listen-clients */
	SENDER_LEADER,                  /* nobody: only the leader creates this log entry */
};

enum request_reply {
	REPLY_SHORT,                    /* it has no value, so the request can share a log entry with others */
	REPLY_LONG,
};

/* What a field holds.  A row writes ROLE_KEY as KEY("name"). */
enum field_role {
	ROLE_PLAIN,                     /* neither a key nor a lease */
	ROLE_KEY, ROLE_KEYS,            /* a key, and an array of keys */
	ROLE_PREFIX,                    /* a prefix of keys; without the field, all keys */
	ROLE_LEASE, ROLE_LEASES,        /* the name of a lease, and an array of names */
	ROLE_OPERATIONS,                /* an array of operations: see operation_table.h */
	ROLE_READ_KEYS,                 /* an array of keys that are only read */
	ROLE_PROBED_KEY,                /* a key; a probe without the right to it uses a key of its client instead */
	ROLE_WATCHED_KEY, ROLE_WATCHED_VALUE, ROLE_CHANNEL_PREFIXES,    /* see netfault's rights/pass.c */
	FIELD_ROLES,
};

struct request_field {
	struct wire_text name;          /* an empty name ends the list */
	enum field_role role;
};

struct request_row {
	struct wire_text type;
	bool is_of_store;
	uint8_t version;
	enum request_effect effect;
	enum request_sender sender;
	enum request_reply reply;
	const struct request_field *fields;
};

#define REQUEST_IGNORE(...)
#define REQUEST_ID(type, ...) REQUEST_##type,
enum request_id { REQUEST_TABLE(REQUEST_ID, REQUEST_ID) REQUEST_UNKNOWN };

/* The row of REQUEST_UNKNOWN has no fields and no effect, and only a client without rights may send it. */
extern const struct request_row request_rows[];

enum request_id request_id_of(struct wire_text type);
/* The same for the JSON value of a field `type`, which may have escapes or be absent. */
enum request_id request_id_of_value(const struct wire_value *type);

static inline bool request_row_writes(const struct request_row *row)
{
	return row->effect == EFFECT_REMOVES || row->effect == EFFECT_WRITES;
}

/* Returns the row's first field with this role, or nullptr. */
const struct request_field *request_row_field(const struct request_row *, enum field_role);
/* True if the store's request concerns the key in its field `key`, and nothing else. */
bool request_row_has_single_key(const struct request_row *);

#endif
