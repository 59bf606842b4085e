/*
 * flight: the messages on their way, by link and number, so that what arrives can be told.
 *
 * A search tree holds the messages in flight, up to SPACETIME_FLIGHTS_MAX.  A small table by link
 * knows whether the last word of a leader was a heartbeat, so that the answer to it is one too.
 */
#include <search.h>
#include <stdlib.h>

#include "lib/base/err.h"
#include "cmd/spacetime/inside.h"

static int compare_text(struct wire_text a, struct wire_text b)
{
	return a.len != b.len ? (a.len > b.len) - (a.len < b.len) : memcmp(a.p, b.p, a.len);
}

static int compare(const void *first, const void *second)
{
	const struct message *a = first, *b = second;
	int order = a->seq != b->seq ? (a->seq > b->seq) - (a->seq < b->seq) : compare_text(a->src, b->src);

	return order ? order : compare_text(a->dest, b->dest);
}

void message_free(struct message *m)
{
	free(m->hover);
	free(m->damage);
	free(m);
}

static void free_unless_kept(void *m)
{
	if (!((struct message *)m)->kept)
		message_free(m);
}

void flights_release(struct flights *f)
{
	tdestroy(f->tree, free_unless_kept);
	memory_release(&f->filter.memory);
	memory_release(&f->labels.memory);
}

struct message *flights_find(const struct flights *f, const struct trace_event *e)
{
	struct message key = { .src = e->src, .dest = e->dest, .seq = e->seq };
	struct message **found = tfind(&key, &f->tree, compare);

	return found ? *found : NULL;
}

/* twalk passes no context. */
static struct visitor {
	void (*visit)(struct message *, void *);
	void *context;
} visitor;

static void visit_node(const void *node, VISIT order, int depth)
{
	(void)depth;
	if (order == postorder || order == leaf)
		visitor.visit(*(struct message *const *)node, visitor.context);
}

void flights_each(const struct flights *f, void (*visit)(struct message *, void *), void *context)
{
	visitor = (struct visitor){ visit, context };
	twalk(f->tree, visit_node);
}

static struct link_memory *memory_of(struct flights *f, struct wire_text src, struct wire_text dest)
{
	uint64_t key = trace_link_hash((struct trace_link){ src, dest });
	struct link_memory *l = &f->link[key % LINKS];

	if (l->key != key)
		*l = (struct link_memory){ .key = key, .upto = UINT64_MAX, .acknowledged = UINT64_MAX };
	return l;
}

static void note_append(struct link_memory *l, const struct body *b)
{
	l->idle = !b->entries;
	l->has_indexes = b->has_prev_log_index;
	if (!l->has_indexes)
		return;
	if (l->idle)
		l->heartbeat_index = b->prev_log_index;
	else if (b->prev_log_index < l->acknowledged)
		l->acknowledged = b->prev_log_index;
}

/* Heartbeats and entries can be in flight together, so the latest request decides only if the messages have no indexes. */
static bool replies_to_heartbeat(struct link_memory *l, const struct body *b)
{
	if (!l->has_indexes || !b->has_match_index)
		return l->idle;
	if (b->match_index <= l->acknowledged)
		return l->idle || b->match_index <= l->heartbeat_index;
	l->acknowledged = b->match_index;
	return false;
}

/* A heartbeat only says "I lead": no entries, or no new slot.  The answer to one is one too, if it does not refuse. */
static bool is_heartbeat(struct flights *f, const struct message *m)
{
	const struct body *b = &m->body;
	struct link_memory *l;

	if (!strcmp(b->type, "append_entries_ok"))
		return !b->refused && replies_to_heartbeat(memory_of(f, m->dest, m->src), b);
	if (!strcmp(b->type, "accepted") && *b->reign && !b->is_register)
		return !b->has_slot && memory_of(f, m->dest, m->src)->upto != UINT64_MAX;
	l = memory_of(f, m->src, m->dest);
	/* Each heartbeat of Paxos probes the slots in flight, with an accept request that proposes nothing. */
	if (!strcmp(b->type, "accept") && b->has_slot && l->upto != UINT64_MAX)
		return b->has_values && !b->entries && !b->repeats_values;
	if (!strcmp(b->type, "append_entries")) {
		note_append(l, b);
		return l->idle;
	}
	if (!strcmp(b->type, "chosen") && b->has_upto) {
		bool same = l->upto == b->upto;

		l->upto = b->upto;
		return same;
	}
	return !strcmp(b->type, "heartbeat") || !strcmp(b->type, "ping") || !strcmp(b->type, "pong");
}

struct message *flights_add(struct flights *f, const struct trace_event *e)
{
	struct message *m;

	if (f->n >= SPACETIME_FLIGHTS_MAX || flights_find(f, e))
		return NULL;
	m = must_calloc(1, sizeof *m + e->src.len + e->dest.len + 2);
	m->src = (struct wire_text){ memcpy(m->names, e->src.p, e->src.len), e->src.len };
	m->dest = (struct wire_text){ memcpy(m->names + e->src.len + 1, e->dest.p, e->dest.len), e->dest.len };
	m->seq = e->seq;
	m->sent = e->at;
	m->copies = 1;
	m->is_off_key = !key_filter_passes(&f->filter, e);
	body_read(&m->body, &f->labels, e->message);
	if (f->packets)
		packet_read(&m->body, e->message);
	if (!e->message.len)
		text_type(m->body.type, e->text);
	m->heartbeat = is_heartbeat(f, m);
	if (!tsearch(m, &f->tree, compare))
		die_of_memory(sizeof *m);
	f->n++;
	return m;
}

void flights_settle(struct flights *f, struct message *m)
{
	struct message **found = tfind(m, &f->tree, compare);

	for (unsigned i = 0; i < m->copies; i++)
		if (m->copy[i].fate == UNDER_WAY)
			return;
	if (found && *found == m) {
		tdelete(m, &f->tree, compare);
		f->n--;
	}
	free_unless_kept(m);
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
		snprintf(c->why, sizeof c->why, "%.*s", (int)e->why.len, e->why.p);
	return c;
}

bool flights_first_loss(struct flights *f, const struct message *m, bool lost)
{
	struct link_memory *l = memory_of(f, m->src, m->dest);
	bool before = l->lost;

	l->lost = lost;
	return lost && !before;
}
