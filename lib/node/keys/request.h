/*
 * request: inside the kv module, what a request's body asks for, read in one pass and checked.
 */
#ifndef KEYS_REQUEST_H
#define KEYS_REQUEST_H

#include "lib/base/json/wire.h"
#include "lib/base/json/canon.h"
#include "lib/node/keys/kv.h"
#include "lib/node/keys/op.h"

enum request_type {
	REQUEST_WRITE, REQUEST_READ, REQUEST_CAS, REQUEST_DELETE, REQUEST_LIST, REQUEST_SESSIONS, REQUEST_TXN,
	REQUEST_MGET, REQUEST_LEASE, REQUEST_KEEP, REQUEST_RELEASE, REQUEST_EXPIRE, REQUEST_TICK, REQUEST_DROP_REPLIES,
	REQUEST_UNKNOWN,
};

/* Slices of the body, but for a key that did not come in canonical form. */
struct request {
	enum request_type type;
	struct wire_text key;           /* in canonical form; of write, read, cas, delete; of lease the lock, or p NULL */
	uint64_t hash;                  /* of the key; apply.c has it made */
	struct wire_text value;         /* of write */
	struct wire_text from, to;      /* of cas */
	bool create;                    /* of cas; of lease: nobody else may have begun it */
	struct wire_text prefix;        /* of list: the stem of canon_stem */
	struct wire_text after;         /* in canonical form; p NULL: none */
	uint64_t limit;
	struct wire_text keys;          /* of mget: an array, whose elements mget.c checks */
	struct op_list ops;             /* of txn */
	bool is_single_pass;            /* of txn: the operations were parsed in the same pass as the fields */
	bool reads_only;                /* no operation changes anything */
	bool appends_deep;              /* one of them makes a list too deep to move */
	bool with_index;                /* of read: the answer has the index of the last change */
	bool second;                    /* release 0.1.0 does not know it, or answers it in another way: KV_WRITE_2 */
	const char *fourth;             /* NULL, or the name of a feature that makes it a KV_WRITE_4 */
	bool has_long_ttl;              /* beyond KV_TTL_MS_4_MAX, which makes it a KV_WRITE_5 */
	struct wire_value outline;      /* of txn, if is_single_pass */
	bool brief;                     /* of txn: the reply has only the operations that return something */
	const char *ttl_fault;          /* refuses a new request; an older leader may have logged one, and ignored its `ttl` */
	struct wire_text needs;         /* an array of keys that have to exist, as they came; p NULL: it does not say */
	char lease[KV_LEASE_BYTES_MAX + 1];     /* of lease, keep, release, expire, where it may be empty */
	uint64_t ttl_ms;                /* of lease; of write and cas, where 0 is none */
	uint64_t index, since;          /* of expire */
	struct wire_text body;          /* of the types that have rare fields */
	struct wire_value lease_name, lease_id; /* of these: the fields as they came; lease.c reads them */
	struct wire_value stamp;        /* as it came; true in a read without a session asks for kv_stamp */
	uint64_t seq;                   /* 0: no session */
	char session[KV_SESSION_ID_BYTES_MAX + 1];      /* of sessions, which is no request of one: after which to go on, or empty */
	struct buf scratch[2];          /* keys made canonical */
};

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
	if (q->type == REQUEST_TXN)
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
