/*
 * request: a pending request, and the timer of its retries.  Nothing here blocks; client_send sends one try.
 *
 * Invariants:
 * - All tries of a change have the same session, seq and stamp, so the nodes apply the change at most once.
 * - A reply to any try is a reply to the request.
 * - Silence closes the connection and doubles the patience.  A failure causes a pause and doubles the next pause.
 *
 * The owner of a request runs this cycle, and decides which replies are final:
 *
 *     retry_start, client_send -+-> a final reply -----------------------------> done, or retry_rest
 *          ^                    +-> an error or no connection: retry_fail -+
 *          |                    +-> silence -------------------------------+
 *          +---------------- retry_end, and wait until due_ns <------------+
 *
 * client_ask waits for one request.  A pipeline has eight requests and one timer, because they share a connection.
 * A lease and a watch run the cycle from their own event loops, and repeat their requests to renew them.
 */
#ifndef KV_REQUEST_H
#define KV_REQUEST_H

#include "lib/base/json/wire.h"
#include "lib/client/link.h"

struct request {
	const char *type;
	const char *to;                 /* nullptr: the client's destination */
	const char *first_to;           /* replaces that for the first try, or nullptr */
	struct buf members;             /* after type and msg_id, as `"key":"x"`; may be empty */
	bool is_one_line;               /* `members` has no line break or tab, so it is sent unexamined */
	bool once;                      /* it is a change, and needs a session */
	bool unicast;                   /* it has no session, and only one node may run it: see unicast.h */
	bool idempotent;                /* with `unicast`: on several nodes it wastes work, but has the same effect */
	bool marks_retries;             /* each try after the first has `"retry":true` */
	bool (*is_final)(const struct wire_line *);     /* selects errors that are not to be retried; or nullptr */

	/* client_send sets these; 0: not sent yet. */
	uint64_t first_id, last_id;     /* the msg_ids of the tries */
	uint64_t seq, stamp;            /* of a change */
};

/* Appends `"NAME":`, after a comma if needed.  The caller appends the value to the returned buffer. */
struct buf *request_field(struct request *, const char *name);
/* These append a whole field.  A flag is left out if it is false. */
void request_string(struct request *, const char *name, const char *text);
void request_json(struct request *, const char *name, struct wire_text json);
void request_number(struct request *, const char *name, uint64_t number);
void request_flag(struct request *, const char *name, bool set);

/* The bytes that are known to cross the link: the request, and for a txn the reply, which repeats it. */
size_t request_traffic(const struct request *);

/* Makes the next try a new request with the same members.  Replies to earlier tries do not count for it. */
void request_restart(struct request *);
/* Returns the msg_id of the try that the line replies to, or 0 if it is not a reply to this request. */
uint64_t request_replied(const struct request *, const struct wire_line *);

struct retry {
	uint64_t (*clock)(void);
	uint64_t patience_ns, patience_max_ns;  /* how long a try waits for its reply */
	uint64_t pause_ns, pause_max_ns;        /* between a failure and the next try */

	enum { RETRY_IDLE, RETRY_WAITING, RETRY_FAILED } state;
	uint64_t due_ns;                /* of the next try, unless a reply comes first */
	bool leave;                     /* the failure calls for a new connection, even to the same address */
};

/* Starts to wait for a reply.  A second call restarts the wait. */
void retry_start(struct retry *);
void retry_fail(struct retry *, bool leave);
/* Ends a try that failed or had no reply.  With several addresses, the next try goes to the next address. */
void retry_end(struct retry *, struct link *);
/* No try is pending, and the next request is due at this time. */
void retry_rest(struct retry *, uint64_t due_ns);

#endif
