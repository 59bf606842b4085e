/* topics: see topics.h */
#include "cmd/kv-redis/commands/pubsub/topics.h"
#include "lib/base/err.h"
#include "cmd/kv-redis/data/encoding.h"
#include "cmd/kv-redis/protocol/pattern.h"
#include "cmd/kv-redis/commands/session.h"

#include <search.h>
#include <stdlib.h>

/* A topic exists while it has a subscription.  Its name follows it in memory. */
struct topic {
	enum topic_kind kind;
	struct wire_text name;
	struct linked_list subscriptions;
	size_t count;
	struct linked_node link;
};

struct subscription {
	struct topic *topic;
	struct redis_session *session;
	uint64_t after_index;
	struct linked_node topic_link, session_link;
};

/* --- Subscriptions --- */

static int compare_topics(const void *left, const void *right)
{
	const struct topic *a = left, *b = right;

	if (a->kind != b->kind)
		return (int)a->kind - (int)b->kind;
	if (a->name.len != b->name.len)
		return a->name.len < b->name.len ? -1 : 1;
	return memcmp(a->name.p, b->name.p, a->name.len);
}

static struct topic *find_topic(const struct topics *all, enum topic_kind kind, struct wire_text name)
{
	struct topic **found = tfind(&(struct topic){ .kind = kind, .name = name }, &all->tree, compare_topics);

	return found ? *found : nullptr;
}

static struct topic *add_topic(struct topics *all, enum topic_kind kind, struct wire_text name)
{
	struct topic *topic = must_malloc(sizeof(*topic) + name.len);

	*topic = (struct topic){ .kind = kind, .name = { memcpy(topic + 1, name.p, name.len), name.len } };
	if (!tsearch(topic, &all->tree, compare_topics))
		die(EXIT_SYSTEM, "out of memory");
	linked_list_prepend(&all->all[kind], &topic->link);
	all->count[kind]++;
	return topic;
}

static struct subscription *find_subscription(const struct topic *topic, const struct redis_session *session)
{
	struct subscription *s = topic ? LINKED_FIRST(&topic->subscriptions, struct subscription, topic_link) : nullptr;

	while (s && s->session != session)
		s = LINKED_NEXT(s, topic_link);
	return s;
}

static size_t subscription_bytes(const struct topic *topic)
{
	return sizeof(struct subscription) + sizeof(*topic) + topic->name.len;
}

void topics_subscribe(struct topics *all, struct redis_session *session, enum topic_kind kind, struct wire_text name, uint64_t index)
{
	struct topic *topic = find_topic(all, kind, name);
	struct subscription *s;

	if (find_subscription(topic, session))
		return;
	if (!topic)
		topic = add_topic(all, kind, name);
	s = must_malloc(sizeof(*s));
	*s = (struct subscription){ .topic = topic, .session = session, .after_index = index };
	linked_list_prepend(&topic->subscriptions, &s->topic_link);
	linked_list_prepend(&session->subscriber.subscriptions[kind], &s->session_link);
	topic->count++;
	session->subscriber.count++;
	session->subscriber.bytes += subscription_bytes(topic);
}

static void remove_subscription(struct topics *all, struct subscription *s)
{
	struct topic *topic = s->topic;

	s->session->subscriber.count--;
	s->session->subscriber.bytes -= subscription_bytes(topic);
	linked_list_remove(&s->topic_link);
	linked_list_remove(&s->session_link);
	free(s);
	if (--topic->count)
		return;
	tdelete(topic, &all->tree, compare_topics);
	linked_list_remove(&topic->link);
	all->count[topic->kind]--;
	free(topic);
}

void topics_unsubscribe(struct topics *all, struct redis_session *session, enum topic_kind kind, struct wire_text name)
{
	struct subscription *s = find_subscription(find_topic(all, kind, name), session);

	if (s)
		remove_subscription(all, s);
}

struct wire_text topics_any_name(const struct redis_session *session, enum topic_kind kind)
{
	const struct subscription *s = LINKED_FIRST(&session->subscriber.subscriptions[kind], struct subscription, session_link);

	return s ? s->topic->name : (struct wire_text){};
}

static void clear_notification(struct redis_session *session)
{
	if (session->subscriber.is_notified)
		linked_list_remove(&session->subscriber.notified_link);
	session->subscriber.is_notified = false;
}

void topics_unsubscribe_all(struct topics *all, struct redis_session *session)
{
	for (enum topic_kind kind = 0; kind < TOPIC_KINDS; kind++) {
		struct subscription *s = LINKED_FIRST(&session->subscriber.subscriptions[kind], struct subscription, session_link);

		for (struct subscription *next; s; s = next) {
			next = LINKED_NEXT(s, session_link);
			remove_subscription(all, s);
		}
	}
}

void topics_remove_session(struct topics *all, struct redis_session *session)
{
	topics_unsubscribe_all(all, session);
	clear_notification(session);
}

/* --- Delivery --- */

static enum pattern_result match(const struct topic *pattern, struct wire_text channel)
{
	int64_t steps_left = REDIS_CHANNEL_MATCH_STEPS_MAX;

	/* In Redis, even `*` does not match the empty channel. */
	if (!channel.len && pattern->name.len)
		return PATTERN_DIFFERS;
	return pattern_match(pattern->name, channel, &steps_left);
}

size_t topics_count_receivers(const struct topics *all, struct wire_text channel)
{
	const struct topic *topic = find_topic(all, TOPIC_CHANNEL, channel);
	size_t count = topic ? topic->count : 0;

	LINKED_EACH(topic, &all->all[TOPIC_PATTERN], link)
		if (match(topic, channel) == PATTERN_MATCHES)
			count += topic->count;
	return count;
}

static void notify(struct topics *all, struct redis_session *session)
{
	if (!session->subscriber.is_notified)
		linked_list_prepend(&all->notified, &session->subscriber.notified_link);
	session->subscriber.is_notified = true;
}

static void fail_topic(struct topics *all, const struct topic *topic, const char *why)
{
	struct subscription *s;

	LINKED_EACH(s, &topic->subscriptions, topic_link) {
		s->session->subscriber.failure = why;
		notify(all, s->session);
	}
}

void topics_fail_all(struct topics *all, const char *why)
{
	const struct topic *topic;

	for (enum topic_kind kind = 0; kind < TOPIC_KINDS; kind++)
		LINKED_EACH(topic, &all->all[kind], link)
			fail_topic(all, topic, why);
}

static void push_message(struct topics *all, struct redis_session *session)
{
	struct buf *message = &all->message;

	static_assert(REDIS_UNREAD_MESSAGE_BYTES_MAX == 32 << 20, "the text states the limit");
	if (session->final_bytes + message->len > REDIS_UNREAD_MESSAGE_BYTES_MAX) {
		session->subscriber.failure = "it has not read 32 MiB of messages";
	} else if (all->notified_bytes > all->notified_bytes_max) {
		session->subscriber.failure = "the copies of its messages for all subscribers exceed the limit of all buffers";
	} else {
		*message->at = session->state.protocol == 2 ? '*' : '>';
		redis_session_push(session, (struct wire_text){ message->at, message->len });
		all->notified_bytes += message->len;
		all->on_message(all->owner, session);
	}
	notify(all, session);
}

static void deliver_to_topic(struct topics *all, const struct topic *topic, uint64_t index, struct wire_text channel,
			     const struct wire_value *payload)
{
	bool is_pattern = topic->kind == TOPIC_PATTERN;
	struct subscription *s;

	all->message.len = 0;
	resp_put_array(&all->message, is_pattern ? 4 : 3);
	resp_put_string(&all->message, is_pattern ? "pmessage" : "message");
	if (is_pattern)
		resp_put_bulk(&all->message, topic->name);
	resp_put_bulk(&all->message, channel);
	resp_put_bulk(&all->message, encoding_decode_value(payload, &all->payload));
	LINKED_EACH(s, &topic->subscriptions, topic_link)
		if (index > s->after_index && !s->session->subscriber.failure && !s->session->state.quit)
			push_message(all, s->session);
}

static void deliver_message(struct topics *all, uint64_t index, const struct wire_value pair[2])
{
	struct wire_text channel = encoding_decode_value(&pair[0], &all->channel);
	const struct topic *topic = find_topic(all, TOPIC_CHANNEL, channel);

	if (topic)
		deliver_to_topic(all, topic, index, channel, &pair[1]);
	LINKED_EACH(topic, &all->all[TOPIC_PATTERN], link) {
		enum pattern_result result = match(topic, channel);

		if (result == PATTERN_MATCHES)
			deliver_to_topic(all, topic, index, channel, &pair[1]);
		else if (result == PATTERN_TOO_COSTLY)
			fail_topic(all, topic, PATTERN_TOO_COSTLY_TEXT);
	}
}

void topics_deliver(struct topics *all, uint64_t index, struct wire_text batch)
{
	struct wire_value pair[2];
	struct wire_text json;
	struct wire_walk walk;

	for (bool is_array = wire_walk_init(&walk, batch); is_array && !wire_walk_ended(&walk); )
		if (wire_walk_tuple(&walk, &json, pair, 2) == 2)
			deliver_message(all, index, pair);
}

struct redis_session *topics_next_notified(struct topics *all)
{
	struct redis_session *session = LINKED_FIRST(&all->notified, struct redis_session, subscriber.notified_link);

	if (session)
		clear_notification(session);
	else
		all->notified_bytes = 0;
	return session;
}
