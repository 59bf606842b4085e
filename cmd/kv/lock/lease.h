/*
 * lease: acquires and renews a lease, and optionally its lock, from the caller's event loop.
 *
 * The lease is timed from when the last acknowledged request was first sent, because the nodes start its full TTL later
 * than that.  Times are nanoseconds of run_now_ns.
 */
#ifndef KV_LEASE_H
#define KV_LEASE_H

#include "cmd/kv/command/command.h"
#include "cmd/kv/lock/run.h"

enum { LEASE_NAME_BYTES_MAX = 64 };

enum lease_state {
	LEASE_ASKED,            /* no reply yet */
	LEASE_WAITS,            /* for its lock */
	LEASE_HELD,
	LEASE_REFUSED,          /* or ended: see code and text; WIRE_PRECONDITION: only the token is void */
};

struct lease {
	struct client *client;
	const char *lock;               /* a key, the caller's; nullptr: none */
	char name[LEASE_NAME_BYTES_MAX + 1];
	uint64_t ttl_ns;
	enum lease_state state;
	uint64_t id;                    /* 0: not known yet */
	uint64_t token;                 /* the fencing token, while the lock is held */
	uint64_t code;
	enum wire_reason reason;
	char text[CLIENT_TEXT_BYTES];
	struct retry retry;             /* call lease_go_on at its due_ns */

	uint64_t sure_ns;               /* the nodes started the current TTL after this time */
	uint64_t first_ns;              /* when the pending request was first sent; 0: none */
	struct request request;         /* the pending lease or keep; has members only while sent */
	bool asked_held;                /* the lease was held before the first try */
	bool doubtful;                  /* a try in a forgotten session may have created it */
	uint64_t from, watch_id;        /* watch for the lock from this index (0: from `id`) */
};

/* Makes a unique name that identifies the holder to people: HOST.PID.RANDOM. */
void lease_make_name(char name[static LEASE_NAME_BYTES_MAX + 1]);

/* The caller sets only name, lock and ttl_ns. */
void lease_begin(struct lease *, struct client *);
/* Processes the replies that have arrived, and sends any request that is due. */
void lease_go_on(struct lease *, const struct command *);
/* True if the lease is held and more than two thirds of its TTL remain. */
bool lease_is_sure(const struct lease *);
/* Returns when the command must be stopped if no further renewal succeeds. */
struct run_limit lease_limit(const struct lease *);

/* These append the fields of requests about a lease. */
void lease_put_name(struct request *, const char *name, uint64_t id);   /* id 0: any with this name */
void lease_put_begin(struct request *, const char *name, const char *lock, uint64_t ttl_ns);

/* The id of the lease that the user means by this name: from --lease-id or the environment.  0: unknown. */
uint64_t lease_given_id(const struct command *, const char *name);
/* If the txn binds a key to a lease whose id is given, appends the fields that require this id. */
void lease_put_guard(struct request *txn, const struct command *);

#endif
