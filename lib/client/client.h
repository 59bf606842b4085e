/*
 * client: requests that are sent until they are answered, and done once however often that is.
 *
 * A request that changes something carries a session, its number there, and a stamp (lib/node/keys/session.h), so the state
 * machine applies it at most once.  So a connection that is lost, an answer that does not come, and one that leaves
 * the outcome open (timeout, temporarily unavailable, crash) are all treated alike: the request is sent
 * again, to the next address where there are several, until the deadline.
 *
 * Silence is not a failure while a transfer makes progress: a long line is leaving or arriving, or the node reports
 * that a long request is crossing the links between the nodes.  To learn the latter, the client sends `status` with
 * "pending":true (a probe) while it waits.
 */
#ifndef KV_CLIENT_H
#define KV_CLIENT_H

#include "lib/client/unicast.h"

enum { CLIENT_TEXT_BYTES = 512 };       /* of an error */

struct client {
	struct link link;
	const char *to;                 /* the dest of requests; the caller's, kept */
	char name[32];                  /* the src, unlike any other's */
	char session[24];
	uint64_t seq, msg_id;           /* the greatest used */
	uint64_t ahead_us;              /* how far the nodes' greatest stamp was ahead of our clock */
	char ring[WIRE_NAME_BYTES_MAX + 1];     /* the name of the ring that we talk to, or empty */
	uint64_t patience_ns;           /* how long the first try waits for an answer */
	bool extends;                   /* progress moves the deadlines: the user has set no timeout */
	bool probes;                    /* send probes even for short requests, which start a long transfer */
	bool awaits_probe;              /* client_hear also returns the replies to probes and greetings */
	bool sent_long;                 /* a long request may still be pending */
	bool repeats;                   /* the last request has had so many tries that sending it is not progress */
	uint64_t pending_ns;            /* when a reply last reported progress; 0: never */
	uint64_t transit_ns;            /* until then the last long request may be moving unseen */
	char dest[WIRE_NAME_BYTES_MAX + 1];     /* of the last request */
	struct unicast unicast;
	struct buf line;
	struct wire_line reply;         /* what client_ask and client_try return */
	const char *why;                /* there was no answer: a clause, or NULL where just nothing came */
	const char *connect_error;      /* why the last attempt to connect failed, or NULL */
	char answered[CLIENT_TEXT_BYTES];       /* where that was an answer that leaves the outcome open: its text */
	enum wire_reason answered_reason;
	bool refused;                   /* and it says that nothing happened: it may be asked for again */
	bool is_full;                   /* client_ask has failed, and the write was refused for lack of disk space or memory */
	void (*observe)(void *observer, const struct wire_line *);      /* gets each message for us; or NULL */
	void *observer;
};

/* May a node be called so? */
bool client_names_node(const char *name);

/* The link is to be made by the caller: link_init or link_init_given. */
void client_init(struct client *, const char *to);
void client_release(struct client *);

/* The next request starts a fresh session.  Earlier requests must not be sent again after this. */
void client_new_session(struct client *);
/* Is it the error 13 that no retry cures, because the nodes may have forgotten the session? */
bool client_is_forgotten(const struct wire_line *);
/* Was the request rejected before its session was looked up, as by a ring?  Then an earlier try may still have run. */
bool client_is_early_refusal(const struct client *, const struct wire_line *);

/*
 * Retries until there is a final reply: a success, a definite error, or client_is_forgotten.  The reply is valid until
 * the client is used again.  Returns NULL, and sets `why`, after the deadline or when the link is gone.
 * Each call sends a new request, and each change has a session of its own.
 */
__attribute__((warn_unused_result))
const struct wire_line *client_ask(struct client *, struct request *, uint64_t deadline_ns);

/*
 * The same within the current session.  A change that has a seq keeps it.  If the result is NULL and the change has a
 * seq, it may still run.  Replies to the tries of earlier calls are ignored.
 */
__attribute__((warn_unused_result))
const struct wire_line *client_ask_in_session(struct client *, struct request *, uint64_t deadline_ns);

/* The same with a single try, for a request without a session. */
__attribute__((warn_unused_result))
const struct wire_line *client_try(struct client *, struct request *, uint64_t deadline_ns);

/* The fields of a read that any node serves, and that a ring refuses with error 14. */
#define CLIENT_RING_PROBE "\"key\":null,\"stale\":true,\"probe\":true"
/* Asks whether requests reach the nodes without a ring.  False also without a reply.  Other messages are dropped. */
bool client_is_direct(struct client *);

/* Connects, if it is not connected.  0, or -1 and why. */
__attribute__((warn_unused_result))
int client_open(struct client *, uint64_t deadline_ns);

/*
 * Sends one try with this msg_id, or with a new one if that is 0.  Returns the msg_id, or 0 and sets `why`.
 * Before the first request of a session it asks a node for its greatest stamp.  It waits at most 250 ms for that, and
 * drops other messages meanwhile.  Before a unicast request it probes for a node, as unicast_find does.
 */
__attribute__((warn_unused_result))
uint64_t client_send(struct client *, struct request *, uint64_t msg_id, uint64_t deadline_ns);

/* The next message for us: 1, or 0 when it is too late, or -1 and why.  It is valid until the next call. */
__attribute__((warn_unused_result))
int client_hear(struct client *, struct wire_line *, uint64_t deadline_ns);
/* The same until `until_ns`, or up to client_deadline while a transfer makes progress. */
int client_await(struct client *, struct wire_line *, uint64_t until_ns, uint64_t deadline_ns);
/* Returns the reason of the error whose text is `why`, if the client has received one. */
static inline enum wire_reason client_why_reason(const struct client *c)
{
	return c->why == c->answered ? c->answered_reason : REASON_NONE;
}
/* Returns the deadline, or with `extends` a later one while a long transfer may be running. */
uint64_t client_deadline(const struct client *, uint64_t deadline_ns);

/* Sends a probe to the dest of the last request, if the link is open.  Like a greeting, it has the msg_id 0. */
void client_probe(struct client *, uint64_t deadline_ns);
/* True for the reply to a probe if it reports progress. */
bool client_is_pending(const struct wire_line *);

/* Returns a timer with the client's patience, and pauses from 10 to 500 ms. */
struct retry client_retry(const struct client *);
/* The time that so many bytes take at a little under 2 Mbit/s.  A proxy's buffers can hide that they are moving. */
uint64_t client_transit_ns(size_t bytes);
/* True if the reply is an error that a retry may cure.  Then sets `why` and `refused`. */
bool client_must_retry(struct client *, const struct wire_line *);
/* Does an error with this code leave open what happened, or may it be otherwise in a moment? */
bool client_may_ask_again(uint64_t code);

/* Is it the type? */
bool client_is(const struct wire_line *, const char *type);
/* Is it the successful reply, TYPE_ok, to a request of this type? */
bool client_is_ok(const struct wire_line *, const char *type);
bool client_is_reply(const struct wire_line *, uint64_t msg_id);

/* A field of the body. */
struct wire_value client_field(const struct wire_line *, const char *name);
/* Reads a field of the body that is a whole number. */
bool client_number(const struct wire_line *, const char *name, uint64_t *);

/* Is it an error?  Then its code, and its text unless `text` is NULL. */
bool client_error(const struct wire_line *, uint64_t *code, char text[CLIENT_TEXT_BYTES]);
/* Is it an error with this code? */
bool client_is_error(const struct wire_line *, enum wire_code);

#endif
