/*
 * backend: the requests of kv-redis to the cluster, one at a time.  Each call blocks, and runs the link's hook meanwhile.
 *
 * Invariants:
 * - A commit takes effect at most once, because all its tries have one session and seq.
 * - After BACKEND_UNKNOWN, no other request is sent until that commit has either run or become impossible.  For that
 *   the backend sends a fence: a read with the commit's session and seq.  The nodes run whichever arrives first.
 * - After any other outcome but BACKEND_OK, the commit has not taken effect and never will.
 */
#ifndef KV_REDIS_BACKEND_H
#define KV_REDIS_BACKEND_H

#include "lib/client/client.h"
#include "cmd/kv-redis/cluster/leader.h"
#include "cmd/kv-redis/cluster/stored_key.h"

enum backend_outcome {
	BACKEND_OK,
	BACKEND_MISSING,                /* error 20 */
	BACKEND_CONFLICT,               /* error 22 */
	BACKEND_REJECTED,               /* a retry cannot help, but a smaller request may succeed */
	BACKEND_FORBIDDEN,              /* error 40: the same, because the client lacks a right */
	BACKEND_OUTDATED,               /* error 11: a member keeps the store from the version that the request needs */
	BACKEND_FULL,                   /* the nodes lack disk space or memory, as `reason` shows */
	BACKEND_UNAVAILABLE,
	BACKEND_UNKNOWN,
};

/* True for a failure of the cluster, which the same request may not meet later. */
static inline bool backend_is_transient(enum backend_outcome outcome)
{
	return outcome == BACKEND_FULL || outcome == BACKEND_UNAVAILABLE || outcome == BACKEND_UNKNOWN;
}

enum { BACKEND_ERROR_BYTES = 1000 };

/* A key that is only read, and never exists. */
#define BACKEND_FENCE_KEY "[\"redis\",\"fence\"]"

struct backend {
	struct client client;
	const char *servers;            /* for messages */
	uint64_t timeout_ns;

	uint64_t waiting_since_ns;      /* set by the caller: since when its oldest command has been waiting */
	struct request request;         /* the caller appends its fields */
	const struct wire_line *reply;  /* after BACKEND_OK or BACKEND_CONFLICT of a query; of a commit, only the latter */
	char why[CLIENT_TEXT_BYTES];    /* after any other outcome: a clause */
	enum wire_reason reason;        /* of that failure */
	uint64_t round_trip_ns;         /* of the last request that needed no retry */
	bool is_restricted;             /* the last reply came through a socket with one client's rights */
	bool has_failed;                /* some client got TRYAGAIN, UNKNOWN, MISCONF or OOM */

	struct leader leader;
	struct request fence;           /* has a seq while a commit is unresolved */
	bool checked_for_ring;
	uint64_t replied_ns, timed_out_ns;      /* the last time of each */
	uint64_t session_expiry_ns;     /* a later commit starts a new session */
};

/* The caller has initialized the client and its link. */
void backend_init(struct backend *, const char *servers, uint64_t timeout_ns);
/* Tries once to connect, and warns if that fails.  Exits if the server is a ring. */
void backend_connect(struct backend *);
/*
 * Lets the observer see the input that arrives between requests.  A broadcast network would block otherwise, and a commit sent into a
 * closed connection would become unknown.
 */
void backend_drain(struct backend *);
/* Call between requests.  On a host with a memory limit, it frees the buffers of a long request and reply. */
void backend_trim(struct backend *);

/* Starts a request, to which the caller adds the fields. */
struct request *backend_begin(struct backend *, const char *type);
/* Sends a request that is safe to repeat. */
enum backend_outcome backend_query(struct backend *);
/* Sends a txn with changes. */
enum backend_outcome backend_commit(struct backend *);
/* Sends a request once, and does not wait for the reply.  Returns its msg_id, or 0 if it cannot be sent now. */
uint64_t backend_send(struct backend *);
/* The same with this msg_id, or a new one for 0.  It first connects, if necessary. */
void backend_post(struct backend *, uint64_t msg_id);
/* Closes the connection, so that the next request can reach another node. */
void backend_disconnect(struct backend *);

/* Appends `["NAME",KEY` to a txn request.  The caller appends any further element, and the closing bracket. */
[[gnu::always_inline]]
static inline void backend_put_operation(struct request *r, const char *name, struct wire_text key)
{
	if (r->members.len)
		buf_puts(&r->members, ",[\"");
	else
		buf_puts(&r->members, "\"txn\":[[\"");
	buf_puts(&r->members, name);
	buf_puts(&r->members, "\",");
	buf_add(&r->members, key.p, key.len);
}

/* Ends the operations, and sends the txn. */
enum txn_kind { TXN_COMMIT, TXN_QUERY, TXN_STALE_QUERY };
enum backend_outcome backend_send_txn(struct backend *, enum txn_kind);

/* Starts a walk over the only named field of the reply.  Returns false unless that field is an array. */
bool backend_walk_reply(const struct backend *, const struct wire_names *, struct wire_walk *);

/* Reads one key, given as JSON.  A missing key is BACKEND_OK with an absent value and the index 0. */
enum backend_outcome backend_read(struct backend *, struct wire_text key, struct stored_key *);

/* Returns a checksum of the rights to read with which this line has arrived, or 0 for all rights. */
uint64_t backend_rights_of(const struct wire_line *);

/* Sets `why`, and returns the outcome. */
[[gnu::format(printf, 3, 4)]]
enum backend_outcome backend_fail(struct backend *, enum backend_outcome, const char *format, ...);
/* The outcome after allowance_take has failed. */
enum backend_outcome backend_exceeds_allowance(struct backend *);
/* The outcome for a reply that lacks a field. */
enum backend_outcome backend_malformed(struct backend *);
/* Writes the Redis error for a failure, with `why`. */
void backend_describe(struct backend *, enum backend_outcome, char error[static BACKEND_ERROR_BYTES]);

#endif
