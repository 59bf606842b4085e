/* turn: see turn.h */
#include "cmd/kv-redis/cluster/turn.h"

#include <stdio.h>

/* A lease must outlast the requests between its renewals.  It also delays the other processes if its holder dies. */
static const uint64_t TTL_ROUND_TRIPS = 6, TTL_MIN_NS = 500 * MS_NS, TTL_MAX_NS = 3 * SECOND_NS;
/* No renewal is possible while a slow script runs. */
static const uint64_t TTL_RUNS = 2;
/* The time for several turns of other processes. */
static const uint64_t PATIENCE_ROUND_TRIPS = 32, PATIENCE_MIN_NS = 100 * MS_NS, PATIENCE_MAX_NS = SECOND_NS;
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

enum backend_outcome turn_await(struct turn *t, struct backend *b, uint64_t since_ns)
{
	uint64_t patience_ns = earlier(later(PATIENCE_ROUND_TRIPS * b->round_trip_ns, PATIENCE_MIN_NS), PATIENCE_MAX_NS);
	struct stored_key holder;

	while (pause_before_poll(b, since_ns, patience_ns)) {
		if (backend_read(b, wire_text_of(TURN_KEY), &holder) == BACKEND_UNAVAILABLE)
			return BACKEND_UNAVAILABLE;
		if (!holder.value.kind)
			return BACKEND_OK;
	}
	return turn_acquire(t, b);
}

/* Each lease has a new name, so a late copy of a request cannot affect a later turn. */
static enum backend_outcome enqueue(struct turn *t, struct backend *b)
{
	struct request *r = backend_begin(b, "lease");

	t->ttl_ns = earlier(later(TTL_ROUND_TRIPS * b->round_trip_ns, TTL_MIN_NS), TTL_MAX_NS) + TTL_RUNS * t->run_ns;
	snprintf(t->lease, sizeof(t->lease), "%s-redis-%ju", b->client.name, (uintmax_t)++t->leases);
	request_string(r, "lease", t->lease);
	request_number(r, "ttl", t->ttl_ns / MS_NS);
	request_json(r, "lock", wire_text_of(TURN_KEY));
	return backend_query(b);
}

enum backend_outcome turn_acquire(struct turn *t, struct backend *b)
{
	uint64_t start_ns = monotonic_ns(), token;
	enum backend_outcome outcome = enqueue(t, b);

	/* `kv import` can copy the lock as an ordinary key, which never expires.  The store refuses to delete a real lock. */
	if (outcome == BACKEND_REJECTED) {
		request_json(backend_begin(b, "delete"), "key", wire_text_of(TURN_KEY));
		backend_send(b);
	}
	while (outcome == BACKEND_OK && !client_number(b->reply, "token", &token) &&
	       pause_before_poll(b, start_ns, b->timeout_ns)) {
		request_string(backend_begin(b, "keep"), "lease", t->lease);
		outcome = backend_query(b);
	}
	if (outcome == BACKEND_UNAVAILABLE)
		return outcome;
	t->held = true;
	t->acquired_ns = t->renewed_ns = monotonic_ns();
	return BACKEND_OK;
}

void turn_renew(struct turn *t, struct backend *b)
{
	if (!t->held || monotonic_ns() - t->renewed_ns < t->ttl_ns / 4)
		return;
	t->renewed_ns = monotonic_ns();
	request_string(backend_begin(b, "keep"), "lease", t->lease);
	backend_send(b);
}

/* If the request is lost, the lease expires. */
void turn_release(struct turn *t, struct backend *b)
{
	if (*t->lease) {
		request_string(backend_begin(b, "release"), "lease", t->lease);
		backend_send(b);
	}
	*t->lease = '\0';
	t->held = false;
}
