/* topics: the channels and patterns to which the connections of this process subscribe, and the delivery to them. */
#ifndef KV_REDIS_PUBSUB_TOPICS_H
#define KV_REDIS_PUBSUB_TOPICS_H

#include "lib/base/buf.h"
#include "lib/base/json/value.h"
#include "lib/core/kit/linked.h"

enum topic_kind { TOPIC_CHANNEL, TOPIC_PATTERN, TOPIC_KINDS };

struct redis_session;

/* The part of a session that belongs to this module.  All zero has no subscription. */
struct subscriber {
	struct linked_list subscriptions[TOPIC_KINDS];
	size_t count, bytes;
	const char *failure;            /* not nullptr: it has missed a message, gets no more, and must be disconnected */
	bool is_notified;
	struct linked_node notified_link;
};

/* All zero has no topics. */
struct topics {
	void *tree;                     /* of tsearch(3) */
	struct linked_list all[TOPIC_KINDS];
	size_t count[TOPIC_KINDS];
	struct linked_list notified;    /* the sessions with new output or a failure */
	size_t notified_bytes, notified_bytes_max;      /* their new output; the owner sets its limit */
	void (*on_message)(void *owner, struct redis_session *);        /* the session has got one; it must not be released here */
	void *owner;
	struct buf channel, payload, message;
};

/* The session receives the messages after this log index.  A repeated subscription changes nothing. */
void topics_subscribe(struct topics *, struct redis_session *, enum topic_kind, struct wire_text name, uint64_t index);
void topics_unsubscribe(struct topics *, struct redis_session *, enum topic_kind, struct wire_text name);
void topics_unsubscribe_all(struct topics *, struct redis_session *);
/* Returns the name of one of the session's subscriptions, or p nullptr. */
struct wire_text topics_any_name(const struct redis_session *, enum topic_kind);
/* Call this before the session is released. */
void topics_remove_session(struct topics *, struct redis_session *);

size_t topics_count_receivers(const struct topics *, struct wire_text channel);
/* The batch is [[CHANNEL,PAYLOAD],...].  This is safe during any wait for the store. */
void topics_deliver(struct topics *, uint64_t index, struct wire_text batch);
void topics_fail_all(struct topics *, const char *why);
/* Removes and returns a session that has new output or a failure, or returns nullptr. */
struct redis_session *topics_next_notified(struct topics *);

static inline bool topics_has_notified(const struct topics *all)
{
	return all->notified.first;
}

#endif
