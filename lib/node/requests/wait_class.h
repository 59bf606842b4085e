/*
 * wait_class: the interface of one kind of waiting request, and the table of all kinds.
 *
 * To add a kind `foo`, write foo.c with a private `struct foo` and a `const struct wait_class foo_class`, and add
 * X(foo) to WAIT_CLASSES.  Dispatch, limits, timers, expiry and shutdown then include it.  read_index.c is the
 * smallest example, and protocol_request.c the smallest with a queue.
 */
#ifndef NODE_REQUESTS_WAIT_CLASS_H
#define NODE_REQUESTS_WAIT_CLASS_H

#include "lib/node/kit/queue.h"
#include "lib/node/requests/requests.h"

/* The classes run, and expire, in this order. */
#define WAIT_CLASSES(X) \
	X(writes) \
	X(unrouted) \
	X(late_forwards) \
	X(forwarded) \
	X(duplicates) \
	X(progress_times) \
	X(overtaking) \
	X(protocol_requests) \
	X(upgrade_wait) \
	X(client_shares) \
	X(reply_drop) \
	X(local_state) \
	X(reads) \
	X(held_reads) \
	X(read_index) \
	X(lease_timers) \
	X(ticks) \
	X(inspection) \
	X(admin) \
	X(rounds) \
	X(round_trip) \
	X(delay_watch) \
	X(flood) \
	X(backlog) \
	X(link_probe) \
	X(slow_replies) \
	X(slow_leader) \
	X(follower_links) \
	X(handover) \
	X(readiness) \
	X(preference) \
	X(backups) \
	X(watches)

/* Any function may be nullptr, except that a class with a queue needs `expire`. */
struct wait_class {
	/* Allocates the private struct and stores it in `struct requests`.  Returns its queue, or nullptr if it has none. */
	struct queue *(*open)(struct requests *);
	/* Frees the private struct.  The queue is already released. */
	void (*close)(struct requests *);
	/* The queue counts against the limit in `struct requests`. */
	bool limited;

	/*
	 * Offers a request that the state machine does not know.  Returns false if its type belongs to another class.
	 * The origin has `admin` set.  Clear that in a copy if the request reads or writes data.
	 */
	bool (*receive)(struct requests *, const struct origin *, struct wire_text type, struct wire_text body);
	/*
	 * Continues a request that this class has passed to read_barrier (read.h).  The entries up to `index` are applied.
	 * It must not call read_barrier again.
	 */
	void (*resume)(struct requests *, const struct origin *, struct wire_text body, uint64_t index);
	/* Runs in each turn, after the committed entries were applied. */
	void (*turn)(struct requests *);
	/* Runs after that, but only in the first turn of each tenth of a second, or of an epoch. */
	void (*poll)(struct requests *);
	/* When the class needs a turn for another reason than a request's deadline, or UINT64_MAX. */
	uint64_t (*deadline)(const struct requests *);
	/* Fails the requests whose deadline has passed, usually with wait_expire. */
	void (*expire)(struct requests *);
	/* When a request in the queue last made progress, or 0.  Its timeout counts from then: see progress.h. */
	uint64_t (*progress)(struct requests *, const struct waiting *);
};

#define WAIT_CLASS_NUMBER(name) WAIT_CLASS_##name,
enum wait_class_number { WAIT_CLASSES(WAIT_CLASS_NUMBER) WAIT_CLASS_COUNT };

#define WAIT_CLASS_DECLARATION(name) extern const struct wait_class name##_class;
WAIT_CLASSES(WAIT_CLASS_DECLARATION)

/* The modules that the classes use, and each class's private struct, which only its own file defines. */
#define WAIT_CLASS_STATE(name) struct name *name;
struct requests {
	const struct node_env *env;
	struct storage *storage;
	struct outbox *outbox;
	struct consensus *consensus;
	const struct consensus_view *view;
	struct apply *apply;
	struct space *space;

	const struct wait_class *class[WAIT_CLASS_COUNT];
	const struct queue *limited[WAIT_CLASS_COUNT + 1];      /* the queues of the limited classes, then nullptr */
	struct load_limit limit;                                /* of those queues together */
	struct ledger ledger;                                   /* of those queues */
	struct queue *queue[WAIT_CLASS_COUNT];
	/* The parts of the classes that each turn visits.  Each list ends with nullptr. */
	struct queue *queues[WAIT_CLASS_COUNT + 1];
	void (*turns[WAIT_CLASS_COUNT + 1])(struct requests *);
	uint64_t (*deadlines[WAIT_CLASS_COUNT + 1])(const struct requests *);
	uint64_t poll_ns, polled_epoch;                         /* when the classes are next polled; the epoch at the last time */
	struct forward_history *forward_history;                /* forward_receive.c */
	WAIT_CLASSES(WAIT_CLASS_STATE)
};

/* The text of the indefinite error for a write that has timed out. */
#define ERROR_NO_RESULT "the request timed out: it may have taken effect or may do so later"
#define ERROR_NOT_MEMBER "this node is not a member of a cluster: use another node"

/* These send the reply, and mark the request as done. */
void wait_reply(struct requests *, struct waiting *, struct wire_text fields);
void wait_fail(struct requests *, struct waiting *, enum wire_code, const char *text);
void wait_fail_with(struct requests *, struct waiting *, struct wire_failure);
/*
 * Fails the requests that have timed out with this error, or as indefinite if origin.sent is set.  They stay queued.
 * A request that has made progress within the timeout is postponed instead.
 */
void wait_fail_overdue(struct requests *, struct queue *, struct wire_failure);
/* Does the same, and then pops the requests that are done. */
void wait_expire(struct requests *, struct queue *, enum wire_code, const char *text);
/* Refuses the request, and returns true, if the limited queues have no room for its client. */
bool wait_refuse_if_full(struct requests *, const struct origin *, struct wire_text body);
/* Replies that too many requests of this kind are pending. */
void wait_refuse_too_many(struct requests *, const struct origin *, const char *kind, size_t count_max);
/* Refuses a client's request, and returns true, if this node is not a member and knows no leader. */
bool wait_refuse_if_outside(struct requests *, const struct origin *);

/* Returns the sender's last waiting request in the queue, if the body has `"retry":true`.  Otherwise returns nullptr. */
const struct waiting *wait_find_retried(const struct queue *, const struct origin *, struct wire_text body);

/* Clients are hashed to slots to remember their last write.  A collision can delay a request, but never reorders one. */
enum { CLIENT_SLOTS = 256 };

static inline unsigned wait_client_slot(const struct origin *from)
{
	unsigned hash = 0;

	for (size_t i = 0; i < from->src.len; i++)
		hash = hash * 31 + (unsigned char)from->src.p[i];
	return hash % CLIENT_SLOTS;
}

#endif
