/* step: see step.h */
#include "lib/kv/redis/step.h"
#include "lib/kv/redis/encoding.h"
#include "lib/kv/redis/listing.h"

static enum backend_outcome too_many_watched_keys(struct backend *b)
{
	return backend_fail(b, BACKEND_REJECTED, "too many keys: a connection watches at most %d", REDIS_OPERATIONS_MAX);
}

static enum backend_outcome watch_key(struct stepper *st, struct watch_set *set, struct wire_text key)
{
	enum backend_outcome outcome;
	struct wire_value value;
	uint64_t index;

	if (watch_set_has(set, key))
		return BACKEND_OK;
	if (set->count == REDIS_OPERATIONS_MAX)
		return too_many_watched_keys(st->backend);
	outcome = backend_read(st->backend, key, &value, &index);
	if (outcome != BACKEND_OK)
		return outcome;
	if (index)
		watch_sets_notice_key(st->watch_sets, key);
	watch_set_add(set, st->watch_sets, key, index);
	return BACKEND_OK;
}

/* Watches one more key.  Each step reads the arguments again, because a wait for the store invalidates them. */
static enum backend_outcome step_watch(struct stepper *st, struct redis_session *s, struct call *c, bool *is_complete)
{
	enum backend_outcome outcome;
	struct buf key = { 0 };

	/* The set must survive the runs between the steps. */
	s->state.watching = s->draft.watching = true;
	encoding_put_key(&key, c->state->database, c->argv[++s->steps]);
	if (c->argc - 1 > REDIS_OPERATIONS_MAX)
		outcome = too_many_watched_keys(st->backend);
	else
		outcome = watch_key(st, &s->watches, (struct wire_text){ key.at, key.len });
	buf_release(&key);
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

void stepper_run(struct stepper *st, struct redis_session *s)
{
	char error[BACKEND_ERROR_BYTES];
	enum backend_outcome outcome;
	bool is_complete;
	struct call c;

	redis_session_begin_step(s, &c);
	if (call_is_watch(&c))
		outcome = step_watch(st, s, &c, &is_complete);
	else
		outcome = step_listing(st, s, &c, &is_complete);
	if (outcome == BACKEND_OK && !is_complete)
		return;
	if (outcome != BACKEND_OK) {
		backend_describe(st->backend, outcome, error);
		resp_put_error(c.out, "%s", error);
	}
	if (outcome == BACKEND_UNAVAILABLE || outcome == BACKEND_UNKNOWN)
		redis_session_refuse_received(s);
	listing_free(s->listing);
	s->listing = NULL;
	s->steps = 0;
	redis_session_accept(s);
}
