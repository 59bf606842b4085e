/*
 * duplicate: retries of a large write that is still pending.
 *
 * A retry has the session and sequence number of the original, so the state machine would only repeat its reply.  That
 * does not hold for a refusal, which a later copy might not get.  So a retry gets the indefinite error code 0 if the
 * original is refused, or leaves its queue without a result.
 *
 * The originals are found in a small hash table, whose entries are not removed but checked on use.  A write that finds
 * no room there is not recognized later, which costs only bandwidth.
 */
#include "lib/node/requests/duplicate.h"
#include "lib/base/err.h"
#include "lib/core/kit/knob.h"
#include "lib/node/keys/session.h"
#include "lib/node/requests/progress.h"

#include <stdlib.h>

enum { SLOTS = 1024, PROBES = 4 };
/* Shorter writes are not examined. */
#define LARGE_BYTES KNOB(DUPLICATE_BYTES, 8 << 10)

#define ERROR_NOT_SHARED "an earlier attempt of this request ended without a result: it may have taken effect"

/* Where an original waits.  If it was not queued, another request has that position, but not that arrival and number. */
struct original {
	enum wait_class_number class;
	uint64_t position;
	uint64_t arrival, forward;
};

struct slot {
	char session[KV_SESSION_ID_BYTES_MAX + 1];
	uint64_t seq;                   /* 0: the slot is unused */
	struct original original;
};

struct duplicates {
	struct queue queue;             /* body: a struct original */
	struct slot *slot;              /* nullptr until the first large write */
};

/* Returns nullptr unless the original is still waiting. */
static struct waiting *find(const struct requests *r, const struct original *o)
{
	struct waiting *w = queue_at(r->queue[o->class], o->position);

	return w && !w->done && w->arrival == o->arrival && w->forward == o->forward ? w : nullptr;
}

static struct waiting *original_of(const struct requests *r, const struct waiting *retry, struct original *o)
{
	memcpy(o, waiting_body(retry).p, sizeof(*o));
	return find(r, o);
}

/* Returns the slot with this session and sequence number, or else a free one, or else nullptr. */
static struct slot *slot_for(const struct requests *r, const struct slot *wanted)
{
	struct slot *free_slot = nullptr;
	uint64_t hash = wanted->seq * PROBES;

	for (const char *p = wanted->session; *p; p++)
		hash = hash * 31 + (unsigned char)*p;
	for (size_t i = 0; i < PROBES; i++) {
		struct slot *s = &r->duplicates->slot[(hash + i) % SLOTS];

		if (s->seq == wanted->seq && !strcmp(s->session, wanted->session))
			return s;
		if (!free_slot && (!s->seq || !find(r, &s->original)))
			free_slot = s;
	}
	return free_slot;
}

/* A forward or its reply can be lost, and only a new copy repairs that. */
static bool is_alive(struct requests *r, enum wait_class_number class, const struct waiting *w)
{
	return class == WAIT_CLASS_writes || progress_is_recent(r, w->deadline_ns - r->env->options->request_timeout_ns) ||
	       progress_is_recent(r, r->class[class]->progress(r, w));
}

bool duplicate_attach(struct requests *r, const struct origin *from, struct wire_text body)
{
	enum wait_class_number class = r->view->leads ? WAIT_CLASS_writes : WAIT_CLASS_forwarded;
	struct duplicates *d = r->duplicates;
	struct wire_value field[2];
	struct waiting *pending;
	struct slot write, *s;

	if (body.len <= LARGE_BYTES)
		return false;
	wire_body(WIRE_NAMES("session", "seq"), body, field);
	if (session_of(&field[0], &field[1], write.session, &write.seq) || !write.seq)
		return false;
	if (!d->slot)
		d->slot = must_calloc(SLOTS, sizeof(*d->slot));
	s = slot_for(r, &write);
	if (!s)
		return false;
	pending = s->seq && s->original.class == class ? find(r, &s->original) : nullptr;
	if (pending && is_alive(r, class, pending)) {
		queue_push(&d->queue, 0, from, (struct wire_text){ (const char *)&s->original, sizeof(s->original) });
		return true;
	}
	write.original = (struct original){ class, queue_position(r->queue[class], nullptr), from->arrival, from->forward };
	*s = write;
	return false;
}

void duplicate_forget(struct requests *r, uint64_t position)
{
	for (size_t i = 0; r->duplicates->slot && i < SLOTS; i++) {
		struct slot *s = &r->duplicates->slot[i];

		if (s->original.class == WAIT_CLASS_writes && s->original.position >= position)
			s->seq = 0;
	}
}

/* True for the error codes 1 and 10 to 14.  Those from 20 on are results, which a session repeats. */
static bool is_refusal(struct wire_text fields)
{
	static const char error[] = "\"type\":\"error\",\"code\":1";

	return fields.len >= strlen(error) && !memcmp(fields.p, error, strlen(error));
}

void duplicate_share_reply(struct requests *r, const struct waiting *original, struct wire_text fields)
{
	struct queue *queue = &r->duplicates->queue;
	struct original o;

	if (!queue->count || is_refusal(fields))
		return;
	for (struct waiting *w = queue_front(queue); w; w = queue_next(queue, w))
		if (!w->done && original_of(r, w, &o) == original)
			wait_reply(r, w, fields);
}

/* --- The class --- */

static struct queue *open_class(struct requests *r)
{
	r->duplicates = must_calloc(1, sizeof(*r->duplicates));
	return &r->duplicates->queue;
}

static void close_class(struct requests *r)
{
	free(r->duplicates->slot);
	free(r->duplicates);
}

static void turn(struct requests *r)
{
	struct queue *queue = &r->duplicates->queue;
	struct original o;

	if (!queue->count)
		return;
	for (struct waiting *w = queue_front(queue); w; w = queue_next(queue, w))
		if (!w->done && !original_of(r, w, &o))
			wait_fail(r, w, WIRE_TIMEOUT, ERROR_NOT_SHARED);
	queue_pop_done(queue);
}

static void expire(struct requests *r)
{
	wait_expire(r, &r->duplicates->queue, WIRE_TIMEOUT, ERROR_NO_RESULT);
}

static uint64_t progress(struct requests *r, const struct waiting *w)
{
	struct original o;
	const struct waiting *original = original_of(r, w, &o);

	return original ? r->class[o.class]->progress(r, original) : 0;
}

const struct wait_class duplicates_class = {
	.open = open_class, .close = close_class, .limited = true, .turn = turn, .expire = expire, .progress = progress,
};
