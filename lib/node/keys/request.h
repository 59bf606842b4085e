/*
 * request: inside the kv module, what a request's body asks for, read in one pass and checked.
 */
#ifndef KEYS_REQUEST_H
#define KEYS_REQUEST_H

#include "lib/base/json/wire.h"
#include "lib/base/json/canon.h"
#include "lib/format/request_table.h"
#include "lib/node/keys/kv.h"
#include "lib/node/keys/op.h"

/* Slices of the body, but for a key that did not come in canonical form. */
struct request {
	enum request_id type;           /* REQUEST_UNKNOWN unless it has a handler */
	struct wire_text body;
	struct wire_text key;           /* in canonical form; of lease the lock; p NULL: it has no single key */
	uint64_t hash;                  /* of the key; apply.c has it made */
	struct wire_text value;         /* that it stores; p NULL: none */
	struct wire_text from;          /* of cas */
	bool create;                    /* of cas; of lease: nobody else may have begun it */
	struct wire_text prefix;        /* of list: the stem of canon_stem */
	struct wire_text after;         /* in canonical form; p NULL: none */
	uint64_t limit;
	struct wire_text keys;          /* of mget: an array, whose elements mget.c checks */
	struct op_list ops;             /* of txn */
	bool is_single_pass;            /* of txn: the operations were parsed in the same pass as the fields */
	bool reads_only;                /* by its row; of txn: no operation changes anything */
	bool appends_deep;              /* one of them makes a list too deep to move */
	bool with_index;                /* of read: the answer has the index of the last change */
	bool second;                    /* applying it raises the store from version 1 to 2 */
	uint8_t version;                /* of the store, that its log entry needs */
	struct wire_value outline;      /* of txn, if is_single_pass */
	bool brief;                     /* of txn: the reply has only the operations that return something */
	const char *ttl_fault;          /* refuses a new request; an older leader may have logged one, and ignored its `ttl` */
	struct wire_text needs;         /* an array of keys that have to exist, as they came; p NULL: it does not say */
	char lease[KV_LEASE_BYTES_MAX + 1];     /* of lease, keep, release, expire, where it may be empty */
	uint64_t ttl_ms;                /* of lease; of write and cas, where 0 is none */
	uint64_t index, since;          /* of expire */
	struct wire_value lease_name, lease_id; /* of txn, lease and release: the fields as they came; lease.c reads them */
	struct wire_value stamp;        /* as it came; true in a read without a session asks for kv_stamp */
	uint64_t seq;                   /* 0: no session */
	char session[KV_SESSION_ID_BYTES_MAX + 1];      /* of sessions, which is no request of one: after which to go on, or empty */
	struct buf scratch[2];          /* keys made canonical */
};

/* The fields that the most frequent requests have.  They are found in one pass, before the handler runs. */
enum { FIELD_TYPE, FIELD_KEY, FIELD_VALUE, FIELD_FROM, FIELD_TO, FIELD_CREATE, FIELD_SESSION, FIELD_SEQ, FIELD_INDEX, FIELD_NEEDS,
       FIELD_STAMP, FIELD_TTL };

struct request_source {
	struct wire_value field[WIRE_FIELDS_MAX];
	struct wire_text body;
	const struct wire_line *line;   /* that has the body, or NULL */
};

/* The code for one STORE row of request_table.h.  Each function appends the fields of its reply to `answer`. */
struct request_handler {
	/* Optional.  Fills in the request, and returns NULL or the text for error 12.  It cannot depend on the state. */
	const char *(*parse)(struct request *, const struct request_source *);
	/* For a request that can write.  Every node runs it for the same log entry, so it must be deterministic. */
	void (*apply)(struct kv *, uint64_t index, const struct request *, struct buf *answer);
	/* For a request that only reads. */
	void (*read)(const struct kv *, const struct request *, struct buf *answer);
	/* Optional.  Returns false if this request cannot enlarge the state, although its row WRITES. */
	bool (*grows)(const struct kv *, const struct request *);
	/* `read` needs the timers of the leases, so a follower forwards the request. */
	bool reads_at_leader;
};

#define REQUEST_DECLARE_HANDLER(type, ...) extern const struct request_handler type##_handler;
REQUEST_TABLE(REQUEST_DECLARE_HANDLER, REQUEST_IGNORE)

/* By enum request_id.  NULL unless the row belongs to the store. */
extern const struct request_handler *const request_handlers[REQUEST_UNKNOWN + 1];

/* For a handler's `parse`.  Finds other fields, in the order of their names. */
void request_find_fields(const struct request_source *, const struct wire_names *, struct wire_value *fields);
/* Sets `key` from the field `key`, or from the given field. */
const char *request_parse_key(struct request *, const struct request_source *);
const char *request_parse_key_field(struct request *, const struct wire_value *field);

/* Notes that a feature of the request needs this version of the store. */
static inline void request_needs_version(struct request *q, uint8_t version)
{
	if (version > q->version)
		q->version = version;
}

/* NULL, or a clause for error 12 and then only the type is to be used.  To be released in any case. */
__attribute__((warn_unused_result))
const char *request_read(struct request *, const char *body, size_t len);

/*
 * The fast path for the most common entry: a valid write with only type, msg_id, key and value, in this order and without
 * white space.  Returns false for any other body.
 */
bool request_locate_write(struct wire_text body, struct kv_places *);

static inline void request_release(struct request *q)
{
	if (q->type == REQUEST_txn)
		op_list_release(&q->ops);
	if (q->scratch[0].at || q->scratch[1].at) {
		buf_release(&q->scratch[0]);
		buf_release(&q->scratch[1]);
	}
}

/* Is it one short key in canonical form, [["slot",17]], as most are?  Told without a walk. */
static inline bool request_needs_one(struct wire_text needs, struct wire_text *key)
{
	enum { SHORT = 64 };

	if (needs.len < 4 || needs.len > SHORT || needs.p[0] != '[' || needs.p[1] != '[' ||
	    (const char *)memchr(needs.p, ']', needs.len) != needs.p + needs.len - 2)
		return false;
	*key = (struct wire_text){ needs.p + 1, needs.len - 2 };
	return canon_is_plain(*key);
}

/* The same of a keep, which comes often: its lease's name, of KV_LEASE_BYTES_MAX + 1 bytes; or "", and a list of them. */
__attribute__((warn_unused_result))
const char *request_keep(struct wire_text body, char *name, struct wire_walk *names);

static inline bool request_ttl_is_good(uint64_t ttl_ms)
{
	return ttl_ms >= KV_LEASE_TTL_MS_MIN && ttl_ms <= KV_LEASE_TTL_MS_MAX;
}

/* Parses the time to live of a key. */
#define REQUEST_TTL_RANGE "an integer from 1 to 3155760000000 (milliseconds, up to 100 years)"
static inline bool request_parse_ttl(const struct wire_value *value, uint64_t *ttl_ms)
{
	return wire_u64(value, ttl_ms) && *ttl_ms >= 1 && *ttl_ms <= WIRE_TTL_MS_MAX;
}

/* NULL, or what is wrong with a key or a value. */
const char *request_key_fault(struct wire_text canonical);
const char *request_value_fault(struct wire_text);
/* True if a list with this element could not move to another group. */
bool request_is_too_deep_to_append(struct wire_text);

#endif
