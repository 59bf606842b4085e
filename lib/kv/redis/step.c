/* step: see step.h */
#include "lib/kv/redis/step.h"
#include "lib/kv/redis/encoding.h"
#include "lib/kv/redis/listing.h"

static enum backend_outcome too_many_watched_keys(struct backend *b)
{
	return backend_fail(b, BACKEND_REJECTED, "too many keys: a connection watches at most %d", REDIS_OPERATIONS_MAX);
}

/* Returns the key at this position of the arguments as JSON, valid until the next call. */
static struct wire_text encode_key(struct stepper *st, const struct call *c, size_t position)
{
	st->key.len = 0;
	encoding_put_key(&st->key, c->state->database, c->argv[position]);
	return (struct wire_text){ st->key.at, st->key.len };
}

void stepper_begin_pass(struct stepper *st, struct redis_session *const *sessions, size_t count)
{
	struct prefetch *p = &st->prefetch;
	size_t reads = 0;
	struct call c;

	prefetch_clear(p);
	for (size_t i = 0; i < count && p->count < PREFETCH_KEYS_MAX; i++) {
		redis_session_begin_step(sessions[i], &c);
		if (!call_is_watch(&c))
			continue;
		for (size_t k = sessions[i]->steps + 1; k < c.argc; k++) {
			if (!prefetch_add(p, encode_key(st, &c, k)))
				break;
			reads++;
		}
	}
	if (reads > PREFETCH_ROUND_TRIPS)
		prefetch_run(p, st->backend);
}

static bool is_next_key_prefetched(struct stepper *st, const struct redis_session *s, const struct call *c)
{
	uint64_t index;

	return call_is_watch(c) && prefetch_find(&st->prefetch, encode_key(st, c, s->steps + 1), &index);
}

static enum backend_outcome watch_key(struct stepper *st, struct watch_set *set, struct wire_text key)
{
	enum backend_outcome outcome = BACKEND_OK;
	struct wire_value value;
	uint64_t index;

	if (watch_set_has(set, key))
		return BACKEND_OK;
	if (set->count == REDIS_OPERATIONS_MAX)
		return too_many_watched_keys(st->backend);
	if (!prefetch_find(&st->prefetch, key, &index))
		outcome = backend_read(st->backend, key, &value, &index);
	if (outcome != BACKEND_OK)
		return outcome;
	if (index)
		watch_sets_notice_key(st->watch_sets, key);
	watch_set_add(set, st->watch_sets, key, index);
	return BACKEND_OK;
}

/* Watches the next keys as far as they are prefetched, or else one key.  A wait for the store invalidates the arguments. */
static enum backend_outcome watch_next_keys(struct stepper *st, struct redis_session *s, const struct call *c)
{
	enum backend_outcome outcome = BACKEND_OK;

	if (c->argc - 1 > REDIS_OPERATIONS_MAX)
		return too_many_watched_keys(st->backend);
	if (!is_next_key_prefetched(st, s, c))
		return watch_key(st, &s->watches, encode_key(st, c, ++s->steps));
	while (outcome == BACKEND_OK && s->steps + 1 < c->argc && is_next_key_prefetched(st, s, c))
		outcome = watch_key(st, &s->watches, encode_key(st, c, ++s->steps));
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
		s->listing = listing_new(c, &st->cursors, st->watch_sets);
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
	bool is_complete;
	struct call c;

	redis_session_begin_step(s, &c);
	if (!may_wait && !is_next_key_prefetched(st, s, &c))
		return false;
	if (call_is_watch(&c))
		outcome = step_watch(st, s, &c, &is_complete);
	else
		outcome = step_listing(st, s, &c, &is_complete);
	if (outcome == BACKEND_OK && !is_complete)
		return true;
	if (outcome != BACKEND_OK) {
		backend_describe(st->backend, outcome, error);
		resp_put_error(c.out, "%s", error);
	}
	if (outcome == BACKEND_UNAVAILABLE || outcome == BACKEND_UNKNOWN)
		redis_session_refuse_received(s);
	listing_free(s->listing);
	s->listing = NULL;
	s->steps = 0;
	s->is_at_step = false;
	redis_session_accept(s);
	return true;
}
