/* turn: see turn.h */
#include "lib/kv/redis/turn.h"

#include <stdio.h>

/* A lease must outlast its grant, a fetch and a commit.  It also delays the other processes if its holder dies. */
enum { TTL_ROUND_TRIPS = 6, TTL_MIN_MS = 500, TTL_MAX_MS = 3000 };

static const uint64_t AWAIT_FREE_NS = 10 * MS_NS;
static const uint64_t POLL_MIN_NS = MS_NS / 5, POLL_MAX_NS = 10 * MS_NS;

/* Pauses for a small part of the time waited so far.  Returns false once that time exceeds the limit. */
static bool pause_before_poll(struct backend *b, uint64_t start_ns, uint64_t limit_ns)
{
	uint64_t now = monotonic_ns(), waited_ns = now - start_ns;

	if (waited_ns >= limit_ns)
		return false;
	link_pause_until(&b->client.link, now + earlier(POLL_MIN_NS + waited_ns / 8, POLL_MAX_NS));
	return true;
}

enum backend_outcome turn_await_free(struct backend *b)
{
	uint64_t start_ns = monotonic_ns(), index;
	struct wire_value holder;

	do {
		if (backend_read(b, wire_text_of(TURN_KEY), &holder, &index) == BACKEND_UNAVAILABLE)
			return BACKEND_UNAVAILABLE;
	} while (holder.kind && pause_before_poll(b, start_ns, AWAIT_FREE_NS));
	return BACKEND_OK;
}

/* Each lease has a new name, so a late copy of a request cannot affect a later turn. */
static enum backend_outcome enqueue(struct turn *t, struct backend *b)
{
	uint64_t ttl_ms = earlier(later(TTL_ROUND_TRIPS * b->round_trip_ns / MS_NS, TTL_MIN_MS), TTL_MAX_MS);
	struct request *r = backend_begin(b, "lease");

	snprintf(t->lease, sizeof(t->lease), "%s-redis-%ju", b->client.name, (uintmax_t)++t->leases);
	request_string(r, "lease", t->lease);
	request_number(r, "ttl", ttl_ms);
	request_json(r, "lock", wire_text_of(TURN_KEY));
	return backend_query(b);
}

enum backend_outcome turn_acquire(struct turn *t, struct backend *b)
{
	uint64_t start_ns = monotonic_ns(), token;
	enum backend_outcome outcome = enqueue(t, b);

	while (outcome == BACKEND_OK && !client_number(b->reply, "token", &token) &&
	       pause_before_poll(b, start_ns, b->timeout_ns)) {
		request_string(backend_begin(b, "keep"), "lease", t->lease);
		outcome = backend_query(b);
	}
	if (outcome == BACKEND_UNAVAILABLE)
		return outcome;
	t->held = true;
	return BACKEND_OK;
}

/* If the request is lost, the lease expires. */
void turn_release(struct turn *t, struct backend *b)
{
	if (*t->lease) {
		request_string(backend_begin(b, "release"), "lease", t->lease);
		backend_notify(b);
	}
	*t->lease = '\0';
	t->held = false;
}
