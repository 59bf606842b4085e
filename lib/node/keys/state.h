/*
 * state: inside the kv module, the machine's parts, and every change of a key.
 */
#ifndef KEYS_STATE_H
#define KEYS_STATE_H

#include "lib/node/keys/kv.h"
#include "lib/base/json/answer.h"
#include "lib/node/keys/changes.h"
#include "lib/node/keys/deletions.h"
#include "lib/node/keys/expiry.h"
#include "lib/node/keys/lease.h"
#include "lib/node/keys/memory.h"
#include "lib/node/keys/records.h"
#include "lib/node/keys/request.h"
#include "lib/node/keys/rules.h"
#include "lib/node/keys/session.h"
#include "lib/node/keys/shrink.h"
#include "lib/node/keys/snapshot.h"

enum { KV_AHEAD = 16 };         /* a power of two, more than kv_expect is ahead of kv_apply */

/* A command that was read before its turn. */
struct expected {
	uint64_t index;                 /* 0: none */
	const char *body;
	const char *fault;
	struct request q;
};

struct kv {
	struct records records;
	struct sessions sessions;
	struct leases leases;
	struct expiry expiry;
	struct deletions deletions;
	struct snapshot snapshot;
	uint64_t snapshots;             /* how many have begun: the number of the last */
	uint32_t version;               /* kv_version */
	struct kv_rules rules;          /* of that version */
	struct changes *changes;
	struct shrink shrink;
	struct kv_limits limits;
	uint64_t applied;               /* the index of the last command, with the offset; 0 before the first */
	uint64_t offset, jumped;        /* kv_offset, kv_jumped */
	struct expected expected[KV_AHEAD];     /* by index */
};

/* Stores the value; r is the key's record or NULL.  Returns the record as it is then.  What the key went with is over. */
struct record *state_put(struct kv *, uint64_t index, const struct key *, struct record *r, struct value);
/* The same, but the key keeps its timer. */
struct record *state_update(struct kv *, uint64_t index, const struct key *, struct record *r, struct value);
/* With r NULL, this only records the deletion for `absent`. */
void state_delete(struct kv *, uint64_t index, const struct key *, struct record *r);

/* Sessions store the text of an error, so an old entry must get the text that it had. */
#define KV_LIMIT_TEXT(kv, text, limit) ((kv)->rules.names_limits ? text ": " limit : (text))

/* Parses a command, and hashes its key.  Returns NULL, or what is wrong with it.  The caller releases the request. */
const char *state_parse_request(const struct kv *, struct request *, const char *body, size_t len);
/* Applies the result of state_parse_request. */
void state_apply(struct kv *, uint64_t index, const struct request *, const char *fault, struct buf *answer);

/* The result of state_parse_request for a write that has only this canonical key and this value. */
static inline void state_prepare_write(const struct kv *kv, struct request *q, struct wire_text key, struct wire_text value)
{
	q->type = REQUEST_write;
	q->seq = q->ttl_ms = 0;
	q->second = false;
	q->needs = (struct wire_text){ 0 };
	q->scratch[0] = q->scratch[1] = (struct buf){ 0 };
	q->key = key;
	q->value = value;
	q->hash = key_make(&kv->records, key).hash;
}

/* Do all keys in the request's `needs` exist?  If not, it is answered. */
bool has_needs(const struct kv *, const struct request *, struct buf *answer);

/* Applies a mark of version 3 or later at kv->applied.  False: the command is another one. */
bool version_apply(struct kv *, struct wire_text command);
/* The first lines of a snapshot, from version 3 on. */
void version_write(const struct kv *, struct buf *lines);
/* Loads a line that has the field `version`.  False: it is invalid, and nothing has changed. */
__attribute__((warn_unused_result))
bool version_load(struct kv *, struct wire_text line, uint64_t *newest);

/* About how many bytes of a snapshot this many sessions take without their replies. */
uint64_t growth_session_bytes(const struct kv *, uint64_t count);

/* Parses `prefix`, `after` and `limit`. */
const char *list_parse(struct request *, const struct request_source *);

/* All or nothing; the kv is not changed where all operations read. */
void txn_apply(struct kv *, uint64_t index, const struct request *, struct buf *answer);
void txn_answer(const struct kv *, const struct request *, struct buf *answer);

#endif
