/*
 * lease: a lease that this process has, and the lock that it may stand in the queue of; it is begun and kept while other things
 * go on.
 *
 * What counts is when the last request that was answered had been sent: the nodes give the lease its full time later than that.
 * Times are nanoseconds of run_now_ns.
 */
#ifndef KV_LEASE_H
#define KV_LEASE_H

#include "lib/kv/command.h"
#include "lib/kv/run.h"

enum { LEASE_NAME_BYTES_MAX = 64 };

enum lease_state {
	LEASE_ASKED,            /* no answer yet */
	LEASE_WAITS,            /* for its lock */
	LEASE_HELD,
	LEASE_REFUSED,          /* or over: code and text; WIRE_PRECONDITION: it exists, but its token is void */
};

struct lease {
	struct client *client;
	const char *lock;               /* a key, the caller's; NULL: none */
	char name[LEASE_NAME_BYTES_MAX + 1];
	uint64_t ttl_ns;
	enum lease_state state;
	uint64_t id;                    /* 0: not known yet */
	uint64_t token;                 /* of the lock that is held */
	uint64_t code;
	char text[CLIENT_TEXT_BYTES];
	struct retry retry;             /* lease_go_on has to be called at its due_ns */

	uint64_t sure_ns;               /* the nodes had it after that */
	uint64_t first_ns;              /* when there was the first try of the request that has no answer yet; 0: there is none */
	struct request request;         /* the pending lease or keep; it has members only while a try is sent */
	bool asked_held;                /* it was held before the first try */
	bool doubtful;                  /* a try in a forgotten session may have begun it */
	uint64_t from, watch_id;        /* the lock comes at this index (0: the id) or a later one */
};

/* A name unlike any other's that tells people who it is: HOST.PID.RANDOM. */
void lease_make_name(char name[static LEASE_NAME_BYTES_MAX + 1]);

/* Name, lock and ttl are set; the rest is not. */
void lease_begin(struct lease *, struct client *);
/* Takes what the nodes have said, and says what is due. */
void lease_go_on(struct lease *, const struct command *);
/* Is it held, with most of its time before it? */
bool lease_is_sure(const struct lease *);
/* How long it holds without a word from the nodes. */
struct run_limit lease_limit(const struct lease *);

/* The members of requests about it. */
void lease_put_name(struct request *, const char *name, uint64_t id);   /* id 0: whichever lease has the name */
void lease_put_begin(struct request *, const char *name, const char *lock, uint64_t ttl_ns);

/* The id of the lease that the user means by this name: from --lease-id or the environment.  0: unknown. */
uint64_t lease_given_id(const struct command *, const char *name);
/* If the txn binds a key to a lease whose id is given, appends the fields that require this id. */
void lease_put_guard(struct request *txn, const struct command *);

#endif
