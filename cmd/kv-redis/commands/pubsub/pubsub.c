/* pubsub: see pubsub.h */
#include "cmd/kv-redis/commands/pubsub/pubsub.h"
#include "lib/base/err.h"
#include "cmd/kv-redis/data/encoding.h"
#include "cmd/kv-redis/data/fetch.h"
#include "cmd/kv-redis/protocol/pattern.h"
#include "cmd/kv-redis/protocol/allowance.h"

static bool are_names_short(const struct call *c, size_t end)
{
	for (size_t i = 1; i < end; i++)
		if (c->argv[i].len > REDIS_KEY_BYTES_MAX)
			return false;
	return true;
}

#define LONG_NAME_TEXT "a channel or pattern has at most 64 KiB"

void redis_publish(struct call *c)
{
	if (!are_names_short(c, 2)) {
		call_refuse(c, LONG_NAME_TEXT);
		return;
	}
	view_publish(c->view, c->argv[1], c->argv[2]);
	resp_put_integer(c->out, (int64_t)topics_count_receivers(c->statistics->topics, c->argv[1]));
}

/* --- Subscribing --- */

static void confirm(struct call *c, struct wire_text name, size_t subscriptions)
{
	resp_put_push(c->out, c->state->protocol, 3);
	resp_put_string(c->out, c->command->name);
	if (name.p)
		resp_put_bulk(c->out, name);
	else
		resp_put_null(c->out, c->state->protocol);
	resp_put_integer(c->out, (int64_t)subscriptions);
	c->state->is_subscribed = subscriptions;
}

/* Appends the `prefix` of a listing of the keys that could have the names of the pattern's channels. */
static void put_prefix(struct buf *out, struct wire_text pattern)
{
	struct buf literal = {};

	pattern_put_text_prefix(&literal, pattern);
	if (literal.len)
		wire_put_string(out, literal.at, literal.len);
	else
		buf_puts(out, "{\"json\":\"\\\"\"}");
	buf_release(&literal);
}

/* Begins a request for the current log index. */
static struct request *begin_index_request(struct backend *b)
{
	struct request *r = backend_begin(b, "txn");

	backend_put_operation(r, "get", wire_text_of(BACKEND_FENCE_KEY));
	buf_putc(&r->members, ']');
	return r;
}

/* Lists the topics for the check of the client's rights. */
static void put_topics(struct request *r, const struct call *c, enum topic_kind kind)
{
	buf_puts(&r->members, kind == TOPIC_PATTERN ? "],\"prefixes\":" : "],\"reads\":");
	for (size_t i = 1; i < c->argc; i++) {
		buf_putc(&r->members, i == 1 ? '[' : ',');
		if (kind == TOPIC_PATTERN)
			put_prefix(&r->members, c->argv[i]);
		else
			encoding_put_key(&r->members, 0, c->argv[i]);
	}
}

static enum backend_outcome send_index_request(struct backend *b, uint64_t *index)
{
	enum backend_outcome outcome = backend_send_txn(b, TXN_QUERY);
	struct stored_key fence;
	struct wire_walk walk;

	if (outcome != BACKEND_OK)
		return outcome;
	if (!backend_walk_reply(b, WIRE_NAMES("txn"), &walk) || !fetch_parse_get(&walk, &fence))
		return backend_malformed(b);
	if (fence.value.kind)
		return backend_fail(b, BACKEND_REJECTED, "the reserved key " BACKEND_FENCE_KEY " exists: delete it");
	*index = fence.index;
	return BACKEND_OK;
}

/* The feed omits the channels that the client may not read. */
static void note_rights(struct pubsub *p, const struct wire_line *line)
{
	uint64_t rights = backend_rights_of(line);

	if (rights && rights != p->rights)
		topics_fail_all(&p->topics, "the client's rights have changed");
	p->rights = rights;
}

static enum backend_outcome subscribe(struct pubsub *p, struct backend *b, struct redis_session *s, struct call *c, enum topic_kind kind)
{
	enum backend_outcome outcome;
	enum { TOPIC_BYTES = 256, TOPIC_COPIES = 4 };   /* in the request, its line, the topic and the reply */
	uint64_t index = 0;
	size_t bytes = 0;

	if (!are_names_short(c, c->argc))
		return backend_fail(b, BACKEND_REJECTED, LONG_NAME_TEXT);
	for (size_t i = 1; i < c->argc; i++)
		bytes += TOPIC_BYTES + TOPIC_COPIES * c->argv[i].len;
	if (!allowance_take(bytes))
		return backend_exceeds_allowance(b);
	put_topics(begin_index_request(b), c, kind);
	outcome = send_index_request(b, &index);
	if (outcome != BACKEND_OK)
		return outcome;
	redis_session_begin_step(s, c);         /* the wait has invalidated the arguments */
	note_rights(p, b->reply);
	feed_start(&p->feed, index + 1);
	for (size_t i = 1; i < c->argc; i++) {
		topics_subscribe(&p->topics, s, kind, c->argv[i], index);
		confirm(c, c->argv[i], s->subscriber.count);
	}
	return BACKEND_OK;
}

/* In an outage, a pipeline of UNSUBSCRIBE commands would otherwise wait for one timeout each. */
static bool has_just_timed_out(const struct backend *b)
{
	return b->timed_out_ns > b->replied_ns && monotonic_ns() - b->timed_out_ns < 100 * MS_NS;
}

void pubsub_catch_up(struct pubsub *p, struct backend *b)
{
	uint64_t index = 0;

	if (!p->feed.next || has_just_timed_out(b))
		return;
	begin_index_request(b);
	if (send_index_request(b, &index) == BACKEND_OK)
		feed_await(&p->feed, b, index);
}

static void unsubscribe_all(struct topics *topics, struct redis_session *s, struct call *c, enum topic_kind kind)
{
	struct wire_text name = topics_any_name(s, kind);

	if (!name.p)
		confirm(c, name, s->subscriber.count);
	for (; name.p; name = topics_any_name(s, kind)) {
		confirm(c, name, s->subscriber.count - 1);
		topics_unsubscribe(topics, s, kind, name);
	}
}

enum backend_outcome pubsub_step(struct pubsub *p, struct backend *b, struct redis_session *s, struct call *c)
{
	enum topic_kind kind = *c->command->name == 'p' ? TOPIC_PATTERN : TOPIC_CHANNEL;

	if (c->command->flags & CALL_READS)
		return subscribe(p, b, s, c, kind);
	if (s->subscriber.count) {
		pubsub_catch_up(p, b);
		redis_session_begin_step(s, c);
	}
	if (c->command->run == redis_reset) {
		topics_unsubscribe_all(&p->topics, s);
		redis_reset(c);
		return BACKEND_OK;
	}
	if (c->argc == 1)
		unsubscribe_all(&p->topics, s, c, kind);
	for (size_t i = 1; i < c->argc; i++) {
		topics_unsubscribe(&p->topics, s, kind, c->argv[i]);
		confirm(c, c->argv[i], s->subscriber.count);
	}
	return BACKEND_OK;
}

/* --- Receiving --- */

void pubsub_observe(struct pubsub *p, const struct wire_line *line)
{
	struct wire_text batch;
	uint64_t index = feed_observe(&p->feed, line, &batch);

	if (index || client_is(line, "watch_ok"))
		note_rights(p, line);
	if (index)
		topics_deliver(&p->topics, index, batch);
}

void pubsub_maintain(struct pubsub *p, struct backend *b)
{
	if (*p->feed.failure) {
		warn("%s: cannot resume the messages at index %ju: %s", b->servers, (uintmax_t)p->feed.next, p->feed.failure);
		topics_fail_all(&p->topics, "it may have missed a message");
	}
	if (*p->feed.failure || !p->topics.tree)
		feed_stop(&p->feed, b);
	else
		feed_maintain(&p->feed, b);
}
