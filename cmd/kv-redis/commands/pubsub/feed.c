/* feed: see feed.h */
#include "cmd/kv-redis/commands/pubsub/feed.h"

#include <stdio.h>

enum {
	WATCH_MS = 10000,
	RENEW_BYTES = 256 << 10,        /* a node sends 1 MiB between two requests */
	REFUSALS_MAX = 5,               /* a node that has restarted lacks changes that the others have */
	DOUBLINGS_MAX = 2,
};
enum { WATCH, INDEX, START, NUMBER, EVENTS, VALUE, CLUSTER_ID, FIELDS };

static const uint64_t RENEW_NS = 200 * MS_NS, PATIENCE_NS = 500 * MS_NS;

/* --- Requests --- */

static struct request *begin_request(const struct feed_watch *w, struct backend *b, const char *type)
{
	struct request *r = backend_begin(b, type);

	r->to = *w->node ? w->node : nullptr;
	return r;
}

/* If the request is lost, the watch expires. */
static void end_watch(struct feed_watch *w, struct backend *b)
{
	if (w->id && b->client.link.out >= 0) {
		request_number(begin_request(w, b, "unwatch"), "watch", w->id);
		backend_post(b, 0);
	}
	*w = (struct feed_watch){};
}

static void send_watch(struct feed *f, struct backend *b)
{
	struct feed_watch *w = &f->watch;
	struct request *r = begin_request(w, b, "watch");

	request_json(r, "key", wire_text_of(WIRE_MESSAGES_KEY));
	request_number(r, "from", f->next);
	request_number(r, "for", WATCH_MS);
	backend_post(b, w->id);
	w->bytes = 0;
	w->sent_ns = monotonic_ns();
	if (!w->silent_ns)
		w->silent_ns = w->sent_ns;
}

static bool is_silent(const struct feed *f, const struct backend *b)
{
	uint64_t patience_ns = (PATIENCE_NS << earlier(f->silences, DOUBLINGS_MAX)) + 2 * b->round_trip_ns;

	return f->watch.silent_ns && monotonic_ns() > later(f->watch.silent_ns, b->client.link.received_ns) + patience_ns;
}

void feed_start(struct feed *f, uint64_t index)
{
	if (!f->next)
		f->next = index;
}

void feed_stop(struct feed *f, struct backend *b)
{
	end_watch(&f->watch, b);
	*f = (struct feed){};
}

/* The watch prefers the leader, which applies an entry first, and which receives the commits of this process. */
void feed_maintain(struct feed *f, struct backend *b)
{
	struct feed_watch *w = &f->watch;
	const char *leader;

	if (w->is_refused || is_silent(f, b)) {
		f->silences += !w->is_refused;
		end_watch(w, b);
		backend_disconnect(b);
	}
	leader_probe(&b->leader, monotonic_ns() + b->timeout_ns);
	leader = f->refusals || f->silences ? nullptr : leader_name(&b->leader);
	if (w->has_gap || (leader && strcmp(leader, w->node) != 0))
		end_watch(w, b);
	if (!w->id) {
		w->id = ++b->client.msg_id;
		snprintf(w->node, sizeof(w->node), "%s", leader ? leader : "");
	}
	if (!w->sent_ns || w->bytes >= RENEW_BYTES || monotonic_ns() - w->sent_ns >= RENEW_NS)
		send_watch(f, b);
}

/* The confirmation of a renewal moves `next` past the entries without messages. */
void feed_await(struct feed *f, struct backend *b, uint64_t index)
{
	uint64_t deadline_ns = monotonic_ns() + b->timeout_ns;
	struct wire_line line;

	while (f->next <= index && !*f->failure && monotonic_ns() < deadline_ns) {
		if (!f->watch.silent_ns)
			f->watch.sent_ns = 0;
		feed_maintain(f, b);
		if (b->client.link.in < 0 || client_hear(&b->client, &line, monotonic_ns() + RENEW_NS) < 0)
			link_pause_until(&b->client.link, monotonic_ns() + RENEW_NS);
	}
}

/* --- Replies and events --- */

static uint64_t number_of(const struct wire_value *value)
{
	uint64_t number;

	return wire_u64(value, &number) ? number : 0;
}

/* True if all that a node has sent before this line has arrived.  A node that lost the watch counts from a later start. */
static bool is_in_sequence(struct feed *f, uint64_t start, uint64_t earlier_events)
{
	struct feed_watch *w = &f->watch;

	if (start != w->start && !earlier_events && start <= f->next) {
		w->start = start;
		w->events = 0;
	}
	w->has_gap |= start != w->start || earlier_events > w->events;
	w->silent_ns = 0;
	return !w->has_gap;
}

static void receive_confirmation(struct feed *f, const struct wire_value *field)
{
	uint64_t cluster_id = number_of(&field[CLUSTER_ID]);

	if (cluster_id && f->cluster_id && cluster_id != f->cluster_id)
		snprintf(f->failure, sizeof(f->failure), "the server is another cluster now");
	if (cluster_id)
		f->cluster_id = cluster_id;
	f->refusals = f->silences = 0;
	if (is_in_sequence(f, number_of(&field[START]), number_of(&field[EVENTS])))
		f->next = later(f->next, number_of(&field[INDEX]));
}

/* A temporary error counts as silence. */
static void receive_error(struct feed *f, const struct wire_line *line)
{
	char text[CLIENT_TEXT_BYTES];
	uint64_t code;

	if (!client_error(line, &code, text) || client_may_ask_again(code) || f->watch.is_refused)
		return;
	f->watch.is_refused = true;
	if (++f->refusals == REFUSALS_MAX)
		memcpy(f->failure, text, sizeof(text));
}

static uint64_t receive_event(struct feed *f, const struct wire_value *field)
{
	uint64_t number = number_of(&field[NUMBER]), index = number_of(&field[INDEX]);

	if (!is_in_sequence(f, number_of(&field[START]), number - 1))
		return 0;
	f->watch.events = later(f->watch.events, number);
	if (index < f->next)
		return 0;
	f->next = index + 1;
	return field[VALUE].kind == WIRE_ABSENT ? 0 : index;
}

uint64_t feed_observe(struct feed *f, const struct wire_line *line, struct wire_text *batch)
{
	struct wire_value field[FIELDS];

	if (!f->watch.id || *f->failure)
		return 0;
	wire_line_body(WIRE_NAMES("watch", "index", "start", "number", "events", "value", "cluster_id"), line, field);
	if (client_is(line, "event") && number_of(&field[WATCH]) == f->watch.id) {
		f->watch.bytes += line->body.len;
		*batch = field[VALUE].json;
		return receive_event(f, field);
	}
	if (!client_is_reply(line, f->watch.id))
		return 0;
	if (client_is(line, "watch_ok"))
		receive_confirmation(f, field);
	else
		receive_error(f, line);
	return 0;
}
