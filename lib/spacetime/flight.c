/*
 * spacetime_flight: the messages on their way, by link and number, so that what arrives can be told.
 *
 * A table of lists that grows with what is under way, up to SPACETIME_FLIGHTS_MAX; and a small one by link, which
 * knows whether the last word of a leader was a heartbeat, so that the answer to it is one too.
 */
#include <stdlib.h>

#include "lib/base/err.h"
#include "lib/spacetime/inside.h"

enum { LINKS = 1 << 13, BUCKETS_FIRST = 1 << 10 };

/* Where two links fall on one place the later one counts: a heartbeat may then be drawn as any message. */
struct link_memory { uint64_t key; uint64_t upto; bool idle; bool lost; };

struct flights {
	struct message **bucket;
	size_t buckets, n;
	struct link_memory *link;
};

uint64_t text_hash(uint64_t h, struct wire_text t)
{
	for (size_t i = 0; i < t.len; i++)
		h = (h ^ (unsigned char)t.p[i]) * UINT64_C(0x100000001b3);
	return (h ^ t.len) * SPLITMIX_GAMMA;
}

static uint64_t link_key(struct wire_text src, struct wire_text dest)
{
	uint64_t h = text_hash(text_hash(UINT64_C(0xcbf29ce484222325), src), dest);

	return h ^ h >> 29;
}

static struct message **bucket_of(const struct flights *f, struct wire_text src, struct wire_text dest, uint64_t seq)
{
	return &f->bucket[splitmix_mix(link_key(src, dest) + seq) & (f->buckets - 1)];
}

static void insert(struct flights *f, struct message *m)
{
	struct message **first = bucket_of(f, m->src, m->dest, m->seq);

	m->next = *first;
	*first = m;
}

struct flights *flights_new(void)
{
	struct flights *f = must_calloc(1, sizeof *f);

	f->buckets = BUCKETS_FIRST;
	f->bucket = must_calloc(f->buckets, sizeof *f->bucket);
	f->link = must_calloc(LINKS, sizeof *f->link);
	return f;
}

void message_free(struct message *m)
{
	free(m->hover);
	free(m->damage);
	free(m);
}

void flights_free(struct flights *f)
{
	for (size_t i = 0; i < f->buckets; i++)
		for (struct message *m = f->bucket[i], *next; m; m = next) {
			next = m->next;
			if (!m->kept)
				message_free(m);
		}
	free(f->bucket);
	free(f->link);
	free(f);
}

static void grow(struct flights *f)
{
	struct message **old = f->bucket;
	size_t buckets = f->buckets;

	f->buckets = 4 * buckets;
	f->bucket = must_calloc(f->buckets, sizeof *f->bucket);
	for (size_t i = 0; i < buckets; i++)
		for (struct message *m = old[i], *next; m; m = next) {
			next = m->next;
			insert(f, m);
		}
	free(old);
}

struct message *flights_find(const struct flights *f, const struct trace_event *e)
{
	for (struct message *m = *bucket_of(f, e->src, e->dest, e->seq); m; m = m->next)
		if (m->seq == e->seq && wire_text_equal(m->src, e->src) && wire_text_equal(m->dest, e->dest))
			return m;
	return NULL;
}

struct message *flights_add(struct flights *f, const struct trace_event *e)
{
	struct message *m;

	if (f->n >= SPACETIME_FLIGHTS_MAX || flights_find(f, e))
		return NULL;
	if (f->n >= 2 * f->buckets)
		grow(f);
	m = must_calloc(1, sizeof *m + e->src.len + e->dest.len + 2);
	m->src = (struct wire_text){ memcpy(m->names, e->src.p, e->src.len), e->src.len };
	m->dest = (struct wire_text){ memcpy(m->names + e->src.len + 1, e->dest.p, e->dest.len), e->dest.len };
	m->seq = e->seq;
	m->sent = e->at;
	m->from = m->to = LANE_NONE;
	m->copies = 1;
	body_read(&m->body, e->message);
	if (!e->message.len)
		text_type(m->body.type, e->text);
	insert(f, m);
	f->n++;
	return m;
}

void flights_settle(struct flights *f, struct message *m)
{
	struct message **p;

	for (unsigned i = 0; i < m->copies; i++)
		if (m->copy[i].fate == UNDER_WAY)
			return;
	for (p = bucket_of(f, m->src, m->dest, m->seq); *p && *p != m; p = &(*p)->next)
		;
	if (*p) {
		*p = m->next;
		f->n--;
	}
	if (!m->kept)
		message_free(m);
}

/* A message lost as it was sent is lost with all its copies: the trace has one line for them. */
struct copy *message_fate(struct message *m, const struct trace_event *e)
{
	struct copy *c;

	if (e->kind == TRACE_DUPLICATE) {
		m->copies = 2;
		return NULL;
	}
	if (e->copy < 1 || e->copy > 2)
		return NULL;
	if (e->copy == 2)
		m->copies = 2;
	c = &m->copy[e->copy - 1];
	if (e->kind == TRACE_CORRUPT) {
		c->corrupt = true;
		return c;
	}
	if (c->fate != UNDER_WAY)
		return NULL;
	c->at = e->at > m->sent ? e->at : m->sent;      /* an edited trace may be out of order */
	c->fate = e->kind == TRACE_DELIVER ? DELIVERED : LOST;
	if (e->kind == TRACE_DROP)
		snprintf(c->why, sizeof c->why, "%.*s", (int)(e->why.len < WHY_BYTES ? e->why.len : WHY_BYTES), e->why.p);
	return c;
}

static struct link_memory *memory_of(struct flights *f, uint64_t key)
{
	struct link_memory *l = &f->link[key % LINKS];

	if (l->key != key)
		*l = (struct link_memory){ .key = key, .upto = UINT64_MAX };
	return l;
}

/* The answer of a node whose leader's last word was a heartbeat is one too, if it does not refuse. */
bool flights_heartbeat(struct flights *f, struct message *m)
{
	static const char ok[] = "append_entries_ok";

	if (!strcmp(m->body.type, ok))
		return !m->body.refused && memory_of(f, link_key(m->dest, m->src))->idle;
	struct link_memory *l = memory_of(f, link_key(m->src, m->dest));
	bool idle = body_idle_lead(&m->body, &l->upto);

	if (!strcmp(m->body.type, "append_entries"))
		l->idle = idle;
	return idle;
}

bool flights_first_loss(struct flights *f, const struct message *m, bool lost)
{
	struct link_memory *l = memory_of(f, link_key(m->src, m->dest));
	bool before = l->lost;

	l->lost = lost;
	return lost && !before;
}
