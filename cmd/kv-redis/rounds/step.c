/* step: see step.h */
#include "cmd/kv-redis/rounds/step.h"
#include "cmd/kv-redis/data/encoding.h"
#include "cmd/kv-redis/data/fetch.h"
#include "cmd/kv-redis/commands/listing.h"
#include "cmd/kv-redis/protocol/allowance.h"

enum { PREFETCH_KEYS = 1000, PREFETCH_KEY_BYTES = 256 << 10 };

static const uint64_t RETRY_PAUSE_NS = 100 * MS_NS;

static enum backend_outcome too_many_watched_keys(struct backend *b)
{
	return backend_fail(b, BACKEND_REJECTED, "too many keys: a connection watches at most %d", REDIS_WATCHED_KEYS_MAX);
}

/* Returns the key at this position of the arguments as JSON, valid until the next call. */
static struct wire_text encode_key(struct stepper *st, const struct call *c, size_t position)
{
	st->key.len = 0;
	encoding_put_key(&st->key, c->state->database, c->argv[position]);
	return (struct wire_text){ st->key.at, st->key.len };
}

static const struct view_entry *want_key(struct view *v, const struct call *c, size_t position)
{
	struct view_entry *e = view_entry(v, c->state->database, c->argv[position]);

	view_exists(v, e, false);
	return e;
}

static bool is_full(const struct view *prefetched)
{
	return prefetched->count == PREFETCH_KEYS || prefetched->keys.len > PREFETCH_KEY_BYTES;
}

void stepper_begin_pass(struct stepper *st, struct redis_session *const *sessions, size_t count)
{
	struct view *v = &st->prefetched;
	size_t reads = 0;
	struct call c;

	view_clear(v);
	allowance_reset();
	for (size_t i = 0; i < count && !is_full(v); i++) {
		redis_session_begin_step(sessions[i], &c);
		if (!call_is_watch(&c))
			continue;
		for (size_t k = sessions[i]->steps + 1; k < c.argc && !is_full(v); k++, reads++)
			want_key(v, &c, k);
	}
	/* After a failure, each key is read alone, which reports any error. */
	if (reads > 1 && fetch_batch(st->backend, v) != BACKEND_OK)
		view_clear(v);
}

static const struct stored_key *find_prefetched(const struct stepper *st, struct wire_text key)
{
	const struct view_entry *e = view_find(&st->prefetched, key);

	return e && e->fetched ? &e->stored : nullptr;
}

static bool is_next_key_prefetched(struct stepper *st, const struct redis_session *s, const struct call *c)
{
	return call_is_watch(c) && find_prefetched(st, encode_key(st, c, s->steps + 1));
}

static enum backend_outcome read_single(struct stepper *st, const struct call *c, size_t position, struct stored_key *stored)
{
	const struct view_entry *e = want_key(&st->single, c, position);
	enum backend_outcome outcome = fetch_batch(st->backend, &st->single);

	*stored = e->stored;
	view_clear(&st->single);
	return outcome;
}

static enum backend_outcome watch_next_key(struct stepper *st, struct redis_session *s, const struct call *c)
{
	struct wire_text key = encode_key(st, c, ++s->steps);
	const struct stored_key *prefetched = find_prefetched(st, key);
	enum backend_outcome outcome = BACKEND_OK;
	struct stored_key stored;

	if (watch_set_has(&s->watches, key))
		return BACKEND_OK;
	if (s->watches.count == REDIS_WATCHED_KEYS_MAX)
		return too_many_watched_keys(st->backend);
	if (prefetched)
		stored = *prefetched;
	else
		outcome = read_single(st, c, s->steps, &stored);
	if (outcome == BACKEND_OK)
		watch_set_add(&s->watches, st->watch_sets, key, &stored);
	return outcome;
}

/* Watches the next keys as far as they are prefetched, or else one key.  A wait for the store invalidates the arguments. */
static enum backend_outcome watch_next_keys(struct stepper *st, struct redis_session *s, const struct call *c)
{
	enum backend_outcome outcome = BACKEND_OK;

	if (c->argc - 1 > REDIS_WATCHED_KEYS_MAX)
		return too_many_watched_keys(st->backend);
	if (!is_next_key_prefetched(st, s, c))
		return watch_next_key(st, s, c);
	while (outcome == BACKEND_OK && s->steps + 1 < c->argc && is_next_key_prefetched(st, s, c))
		outcome = watch_next_key(st, s, c);
	return outcome;
}

static enum backend_outcome step_watch(struct stepper *st, struct redis_session *s, struct call *c, bool *is_complete)
{
	enum backend_outcome outcome;

	/* The set must survive the runs between the steps. */
	s->state.watching = s->draft.watching = true;
	outcome = watch_next_keys(st, s, c);
	c->state->watch_failed |= outcome != BACKEND_OK;
	*is_complete = s->steps + 1 == c->argc;
	if (outcome == BACKEND_OK && *is_complete)
		resp_put_status(c->out, "OK");
	return outcome;
}

static enum backend_outcome step_listing(struct stepper *st, struct redis_session *s, struct call *c, bool *is_complete)
{
	enum backend_outcome outcome;

	if (!s->listing)
		s->listing = listing_new(c, &st->cursors);
	*is_complete = !s->listing;
	if (*is_complete)
		return BACKEND_OK;
	outcome = listing_step(s->listing, st->backend);
	*is_complete = listing_is_complete(s->listing);
	if (outcome == BACKEND_OK && *is_complete)
		listing_put_reply(s->listing, &st->cursors, c->out);
	return outcome;
}

bool stepper_run(struct stepper *st, struct redis_session *s, bool may_wait)
{
	char error[BACKEND_ERROR_BYTES];
	enum backend_outcome outcome;
	bool is_complete = true;
	struct call c;

	allowance_reset();
	redis_session_begin_step(s, &c);
	if (!may_wait && !is_next_key_prefetched(st, s, &c))
		return false;
	if (call_is_watch(&c))
		outcome = step_watch(st, s, &c, &is_complete);
	else if (c.command->flags & CALL_SUBSCRIPTION)
		outcome = pubsub_step(st->pubsub, st->backend, s, &c);
	else
		outcome = step_listing(st, s, &c, &is_complete);
	if (outcome == BACKEND_OK && !is_complete)
		return true;
	if (backend_is_transient(outcome) && redis_session_outlasts_outage(s, &c)) {
		s->retry_ns = monotonic_ns() + RETRY_PAUSE_NS;
		return true;
	}
	if (outcome != BACKEND_OK) {
		backend_describe(st->backend, outcome, error);
		resp_put_error(c.out, "%s", error);
	}
	if (outcome == BACKEND_UNAVAILABLE || outcome == BACKEND_UNKNOWN)
		redis_session_refuse_received(s);
	listing_free(s->listing);
	s->listing = nullptr;
	s->steps = 0;
	s->retry_ns = 0;
	s->is_at_step = false;
	redis_session_accept(s);
	return true;
}
