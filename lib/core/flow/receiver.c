/*
 * receiver: puts the fragments of one peer in order, and joins them to messages.
 *
 * The first fragment of a message reserves room for all of it, so a message that has started can always finish.  A
 * fragment that arrives early needs room of its own, within half of the limit.  Without room it is not acknowledged,
 * and will come again.
 */
#include "lib/core/flow/flow.h"
#include "lib/core/kit/memory.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* A sender's streams have increasing ids.  Those of another process are almost certainly further away than this. */
enum { NEARBY_IDS = 1 << 20 };

struct partial {
	char *text;                     /* nullptr: the lane is between messages, or skips one */
	size_t len, total;
};

struct early {
	struct flow_fragment fragment;
	char *copy;                     /* of its data */
};

struct flow_receiver {
	struct flow *flow;
	bool trusted;
	struct flow_usage held;
	uint64_t id, stream;            /* 0: there is no stream */
	uint64_t next;
	uint64_t arrived_ns;
	bool must_ack;
	struct partial partial[FLOW_LANES];
	struct flow_fragment current;   /* has the number `next`, and the caller's data */
	bool has_current;
	struct early *early;            /* by descending seq */
	size_t early_count, early_room;
};

struct flow_receiver *flow_receiver_new(struct flow *flow)
{
	struct flow_receiver *r = calloc(1, sizeof(*r));

	assert(r);
	r->flow = flow;
	return r;
}

/* --- Memory --- */

static void add_usage(struct flow_usage *total, struct flow_usage part)
{
	total->bytes += part.bytes;
	total->early += part.early;
}

static void subtract_usage(struct flow_usage *total, struct flow_usage part)
{
	total->bytes -= part.bytes;
	total->early -= part.early;
}

void flow_receiver_set_trusted(struct flow_receiver *r, bool trusted)
{
	if (trusted != r->trusted)
		(trusted ? subtract_usage : add_usage)(&r->flow->untrusted, r->held);
	r->trusted = trusted;
}

static bool reserve(struct flow_receiver *r, struct flow_usage wanted)
{
	struct flow_usage total = r->trusted ? r->held : r->flow->untrusted;

	add_usage(&total, wanted);
	if (total.bytes > r->flow->partial_bytes || (wanted.early && total.early > r->flow->partial_bytes / 2))
		return false;
	add_usage(&r->held, wanted);
	add_usage(&r->flow->held, wanted);
	if (!r->trusted)
		add_usage(&r->flow->untrusted, wanted);
	return true;
}

static void release(struct flow_receiver *r, struct flow_usage freed)
{
	subtract_usage(&r->held, freed);
	subtract_usage(&r->flow->held, freed);
	if (!r->trusted)
		subtract_usage(&r->flow->untrusted, freed);
}

static bool has_memory_for_message(const struct flow *flow, size_t len)
{
	size_t most = flow->memory_bytes, others = flow->held.bytes - flow->held.early;

	return !most || len <= most / 4 || (len <= most && others + len <= most + most / 2);
}

static bool has_memory_for_early(const struct flow *flow, size_t len)
{
	return !flow->memory_bytes || flow->held.early + len <= flow->memory_bytes / 2;
}

static struct flow_usage early_usage(const struct flow_fragment *f)
{
	size_t bytes = sizeof(struct early) + f->len;

	return (struct flow_usage){ .bytes = bytes, .early = bytes };
}

static char *take_partial(struct flow_receiver *r, struct partial *p)
{
	char *text = p->text;

	release(r, (struct flow_usage){ .bytes = p->total });
	*p = (struct partial){};
	return text;
}

static void drop_first_early(struct flow_receiver *r)
{
	struct early *e = &r->early[--r->early_count];

	release(r, early_usage(&e->fragment));
	free(e->copy);
}

static void forget_stream(struct flow_receiver *r)
{
	for (unsigned i = 0; i < FLOW_LANES; i++)
		free(take_partial(r, &r->partial[i]));
	while (r->early_count)
		drop_first_early(r);
	free(r->early);
	*r = (struct flow_receiver){ .flow = r->flow, .trusted = r->trusted };
}

void flow_receiver_free(struct flow_receiver *r)
{
	forget_stream(r);
	free(r);
}

static bool is_abandoned(const struct flow_receiver *r, uint64_t now_ns)
{
	return now_ns - r->arrived_ns > 2 * r->flow->abandon_ns;
}

/* A stream that is merely idle is kept, so that its next message does not have to start again. */
void flow_receiver_expire(struct flow_receiver *r, uint64_t now_ns)
{
	if (r->held.bytes && is_abandoned(r, now_ns))
		forget_stream(r);
}

/* --- Fragments --- */

static bool add_early(struct flow_receiver *r, const struct flow_fragment *f)
{
	size_t at = 0;
	char *copy;
	bool has_room;

	while (at < r->early_count && r->early[at].fragment.seq > f->seq)
		at++;
	if (at < r->early_count && r->early[at].fragment.seq == f->seq)
		return false;
	if (!has_memory_for_early(r->flow, f->len) || !reserve(r, early_usage(f)))
		return false;
	has_room = MEMORY_RESERVE(nullptr, r->early, r->early_room, r->early_count + 1);
	copy = malloc(f->len + 1);
	assert(has_room && copy);
	if (f->len)
		memcpy(copy, f->data, f->len);
	memmove(&r->early[at + 1], &r->early[at], (r->early_count++ - at) * sizeof(struct early));
	r->early[at] = (struct early){ *f, copy };
	r->early[at].fragment.data = copy;
	return true;
}

bool flow_receiver_add(struct flow_receiver *r, const struct flow_fragment *f, uint64_t now_ns)
{
	assert(f->lane < FLOW_LANES);
	assert(!r->has_current);
	if (f->stream < r->stream && r->stream - f->stream < NEARBY_IDS && !is_abandoned(r, now_ns))
		return false;
	if (f->stream != r->stream) {
		forget_stream(r);
		r->stream = f->stream;
		r->id = r->flow->next_id++;
	}
	r->arrived_ns = now_ns;
	r->must_ack = true;
	if (f->seq < r->next || f->seq - r->next >= FLOW_SPAN_MAX)
		return false;
	if (f->seq > r->next)
		return add_early(r, f) && f->len > 0;
	r->current = *f;
	r->has_current = true;
	return f->len > 0;
}

/* --- Messages --- */

static struct flow_delivery start_without_memory(const struct flow_fragment *f)
{
	size_t len = MIN(f->len, (size_t)FLOW_START_BYTES);
	char *text = calloc(1, len + 1);

	assert(text);
	memcpy(text, f->data, len);
	return (struct flow_delivery){ FLOW_NO_MEMORY, text, f->total };
}

/* Returns false if the message is refused. */
static bool start_message(struct flow_receiver *r, const struct flow_fragment *f, struct flow_delivery *out)
{
	struct partial *p = &r->partial[f->lane];

	/* The sender has cancelled the message before. */
	free(take_partial(r, p));
	if (f->total > r->flow->message_bytes) {
		*out = (struct flow_delivery){ FLOW_TOO_LONG, nullptr, f->total };
	} else if (!has_memory_for_message(r->flow, f->total)) {
		*out = start_without_memory(f);
	} else if (!reserve(r, (struct flow_usage){ .bytes = f->total })) {
		*out = (struct flow_delivery){ FLOW_NO_ROOM, nullptr, f->total };
	} else {
		*p = (struct partial){ .text = malloc(f->total + 1), .total = f->total };
		if (p->text)
			return true;
		take_partial(r, p);
		*out = start_without_memory(f);
	}
	return false;
}

/* Returns true if the fragment completes a message, or starts one that is refused. */
static bool join(struct flow_receiver *r, const struct flow_fragment *f, struct flow_delivery *out)
{
	struct partial *p = &r->partial[f->lane];

	if (!f->len)
		return false;
	if (!f->offset && !start_message(r, f, out))
		return true;
	if (!p->text || f->offset != p->len || f->total != p->total || f->len > p->total - p->len) {
		free(take_partial(r, p));
		return false;
	}
	memcpy(p->text + p->len, f->data, f->len);
	p->len += f->len;
	if (p->len < p->total)
		return false;
	*out = (struct flow_delivery){ FLOW_COMPLETE, take_partial(r, p), f->total };
	return true;
}

bool flow_receiver_next(struct flow_receiver *r, struct flow_delivery *out)
{
	bool found = false;

	if (r->has_current) {
		r->has_current = false;
		r->next++;
		found = join(r, &r->current, out);
	}
	while (!found && r->early_count && r->early[r->early_count - 1].fragment.seq == r->next) {
		r->next++;
		found = join(r, &r->early[r->early_count - 1].fragment, out);
		drop_first_early(r);
	}
	return found;
}

/* With more gaps than ranges, the sender waits for the later ones until the earlier ones are filled. */
bool flow_receiver_ack(struct flow_receiver *r, struct flow_ack *ack)
{
	if (!r->must_ack)
		return false;
	r->must_ack = false;
	ack->stream = r->stream;
	ack->receiver = r->id;
	ack->next = r->next;
	ack->ranges = 0;
	for (size_t i = r->early_count; i-- > 0;) {
		uint64_t seq = r->early[i].fragment.seq;

		if (ack->ranges && ack->range[ack->ranges - 1].last + 1 == seq)
			ack->range[ack->ranges - 1].last = seq;
		else if (ack->ranges < FLOW_RANGES_MAX)
			ack->range[ack->ranges++] = (struct flow_range){ seq, seq };
	}
	return true;
}
