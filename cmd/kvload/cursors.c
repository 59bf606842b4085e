/* cursors: see cursors.h */
#include "cmd/kvload/cursors.h"
#include "lib/base/err.h"
#include "lib/core/kit/lower_bound.h"
#include "lib/core/stream/stream.h"

#include <stdlib.h>

enum {
	JUMP_ONE_IN = 3,
	RECENT_POSITIONS = 8,
	LOAD_STRIDE = 2, FINAL_STRIDE = 16,     /* a compacted reader passes 1/STRIDE of the remaining positions */
	EXTENSIONS_MAX = 100,           /* a broken stream may have no end */
};

struct cursor {
	uint64_t next;
	uint64_t received;              /* one above the highest position that a poll has returned */
	uint64_t overdue_ns;            /* from then on, the end is overdue; 0: the reader is not waiting */
	uint32_t extensions;            /* how often the final reads have continued after they had reached the known end */
	bool rereads;                   /* the final reads have returned to position 0 */
	bool at_end;                    /* they have ended at the known end */
	bool got_event;                 /* in their current poll */
};

/* The positions that were the highest of a stream when they became known. */
struct marks {
	struct mark { uint64_t position; } *at;
	size_t count, room;
};

struct cursors {
	uint64_t keys, random;
	uint32_t clients;
	struct marks *marks;            /* by key */
	struct cursor *cursor;          /* by key and client */
};

struct cursors *cursors_new(uint64_t keys, uint32_t clients, uint64_t seed)
{
	struct cursors *s = must_calloc(1, sizeof(*s));

	*s = (struct cursors){ .keys = keys, .clients = clients, .random = seed };
	s->marks = must_calloc(keys, sizeof(*s->marks));
	s->cursor = must_calloc(keys * clients, sizeof(*s->cursor));
	return s;
}

void cursors_free(struct cursors *s)
{
	if (!s)
		return;
	for (uint64_t key = 0; key < s->keys; key++)
		free(s->marks[key].at);
	free(s->marks);
	free(s->cursor);
	free(s);
}

static struct cursor *cursor_of(const struct cursors *s, const struct op *op)
{
	return &s->cursor[(size_t)op->key * s->clients + op->client % s->clients];
}

static bool is_past_end(const struct marks *m, uint64_t position)
{
	return !m->count || position > m->at[m->count - 1].position;
}

static void aim(struct op *op, const struct cursor *c)
{
	op->from = c->next < STREAM_POSITION_MAX ? c->next : STREAM_POSITION_MAX;
}

void cursors_aim(struct cursors *s, struct op *op)
{
	const struct marks *m = &s->marks[op->key];
	struct cursor *c = cursor_of(s, op);
	size_t recent = m->count < RECENT_POSITIONS ? m->count : RECENT_POSITIONS;

	if (op->client % 2 == 0 && recent && !workload_below(&s->random, JUMP_ONE_IN))
		c->next = m->at[m->count - 1 - workload_below(&s->random, recent)].position;
	aim(op, c);
}

void cursors_aim_final(struct cursors *s, struct op *op, uint64_t now_ns)
{
	struct cursor *c = cursor_of(s, op);

	if (!c->rereads && (!c->next || is_past_end(&s->marks[op->key], c->next)))
		*c = (struct cursor){ .received = c->received, .rereads = true };
	c->got_event = false;
	op->overdue = c->overdue_ns && now_ns >= c->overdue_ns;
	aim(op, c);
}

void cursors_record_known(struct cursors *s, uint64_t key, uint64_t position)
{
	struct marks *m = &s->marks[key];

	if (!is_past_end(m, position))
		return;
	MUST_RESERVE(m->at, m->room, m->count + 1);
	m->at[m->count++].position = position;
}

void cursors_record_position(struct cursors *s, const struct op *op, uint64_t position)
{
	struct cursor *c = cursor_of(s, op);

	cursors_record_known(s, op->key, position);
	if (op->kind != WORKLOAD_POLL)
		return;
	if (position >= c->next) {
		c->next = position + 1;
		c->got_event = true;
	}
	if (position >= c->received)
		c->received = position + 1;
}

void cursors_record_compacted(struct cursors *s, const struct op *op, uint64_t first)
{
	const struct marks *m = &s->marks[op->key];
	struct cursor *c = cursor_of(s, op);
	size_t later = LOWER_BOUND(m->at, 0, m->count, position, op->from + 1);
	size_t stride = c->rereads ? FINAL_STRIDE : LOAD_STRIDE;

	if (first > op->from)
		c->next = first;
	else if (later < m->count)
		c->next = m->at[later + (m->count - later) / stride].position;
	else
		c->next = op->from + 1;
}

enum cursors_progress cursors_end_final(struct cursors *s, const struct op *op, bool succeeded, uint64_t due_ns)
{
	struct cursor *c = cursor_of(s, op);

	/* A poll beyond the known end may fail, once this reader has had a result. */
	if (c->rereads && (succeeded || c->next) && is_past_end(&s->marks[op->key], c->next)) {
		c->overdue_ns = 0;
		c->at_end = !c->got_event || c->next > STREAM_POSITION_MAX || c->extensions++ >= EXTENSIONS_MAX;
		return c->at_end ? CURSORS_DONE : CURSORS_MOVED;
	}
	if (!succeeded || c->next > op->from) {
		c->overdue_ns = 0;
		return succeeded ? CURSORS_MOVED : CURSORS_WAITING;
	}
	if (!c->overdue_ns)
		c->overdue_ns = due_ns;
	return op->overdue ? CURSORS_DONE : CURSORS_WAITING;
}

bool cursors_resume(struct cursors *s, uint64_t key, uint32_t client)
{
	struct cursor *c = &s->cursor[key * s->clients + client];

	if (!c->at_end || is_past_end(&s->marks[key], c->next) || c->extensions >= EXTENSIONS_MAX)
		return false;
	c->extensions++;
	c->at_end = false;
	return true;
}

bool cursors_skipped_end(const struct cursors *s, uint32_t client)
{
	for (uint64_t key = 0; key < s->keys; key++) {
		const struct cursor *c = &s->cursor[key * s->clients + client];

		if (is_past_end(&s->marks[key], c->next) && !is_past_end(&s->marks[key], c->received))
			return true;
	}
	return false;
}
