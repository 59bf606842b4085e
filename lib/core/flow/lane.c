/* lane: see lane.h. */
#include "lib/core/flow/lane.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

static void append(struct flow_list *list, struct flow_copy *m)
{
	m->next = NULL;
	*(list->head ? &list->tail->next : &list->head) = m;
	list->tail = m;
}

static struct flow_copy *pop(struct flow_list *list)
{
	struct flow_copy *m = list->head;

	list->head = m->next;
	return m;
}

static void drop_first(struct flow_list *list, struct flow *flow)
{
	struct flow_copy *m = pop(list);

	flow->queued -= m->len;
	free(m);
}

void flow_lane_push(struct flow_lane *lane, struct flow *flow, const struct flow_message *message, uint64_t now_ns)
{
	struct flow_copy *m = malloc(sizeof(*m) + message->len);

	assert(m);
	*m = (struct flow_copy){
		.label = message->label, .gate = message->gate, .len = message->len, .tracked = message->tracked,
		.queued_ns = now_ns,
	};
	memcpy(m->text, message->text, message->len);
	append(&lane->waiting, m);
	lane->unsent += m->len;
	flow->queued += m->len;
}

struct flow_copy *flow_lane_pop(struct flow_lane *lane, struct flow *flow)
{
	struct flow_copy *m = pop(&lane->waiting);

	assert(!m->sent);
	lane->unsent -= m->len;
	lane->served += m->len;
	flow->queued -= m->len;
	return m;
}

static bool continues_character(char byte)
{
	return ((unsigned char)byte & 0xc0) == 0x80;
}

struct flow_fragment flow_lane_cut(struct flow_lane *lane, size_t most, uint64_t seq)
{
	struct flow_copy *m = lane->waiting.head;
	struct flow_fragment f = { .offset = m->sent, .total = m->len, .data = m->text + m->sent, .len = m->len - m->sent };

	if (f.len > most) {
		f.len = most;
		while (f.len > 1 && continues_character(f.data[f.len]))
			f.len--;
	}
	m->sent += f.len;
	m->end_seq = seq + 1;
	lane->unsent -= f.len;
	lane->served += f.len;
	if (m->sent == m->len)
		append(&lane->sent, pop(&lane->waiting));
	return f;
}

void flow_lane_acknowledge(struct flow_lane *lane, struct flow *flow, uint64_t seq)
{
	while (lane->sent.head && lane->sent.head->end_seq <= seq)
		drop_first(&lane->sent, flow);
}

/* The stream has no gaps, so the fragments that were cut from a cancelled message stay available for retransmission. */
void flow_lane_cancel(struct flow_lane *lane, struct flow *flow)
{
	if (lane->waiting.head && lane->waiting.head->sent)
		append(&lane->sent, pop(&lane->waiting));
	while (lane->waiting.head)
		drop_first(&lane->waiting, flow);
	lane->unsent = 0;
	for (struct flow_copy *m = lane->sent.head; m; m = m->next)
		m->cancelled = true;
}

/* A recent message may have left out what an old one carries, and then needs it. */
static bool is_stale(const struct flow_lane *lane, const struct flow_copy *m, uint64_t before_ns)
{
	uint64_t end;

	if (!m->label.subject || m->queued_ns >= before_ns)
		return false;
	end = flow_lane_find(lane, m->label.subject, m->label.first).end;
	for (const struct flow_copy *recent = lane->waiting.head; recent; recent = recent->next)
		if (recent->queued_ns >= before_ns && recent->label.subject == m->label.subject && recent->label.end == end)
			return false;
	return true;
}

void flow_lane_mark_stale(struct flow_lane *lane, uint64_t before_ns)
{
	for (struct flow_copy *m = lane->sent.head; m; m = m->next)
		m->cancelled |= is_stale(lane, m, before_ns);
	for (struct flow_copy *m = lane->waiting.head; m; m = m->next)
		m->cancelled |= is_stale(lane, m, before_ns);
}

static void requeue(struct flow_lane *lane, struct flow *flow, struct flow_list from)
{
	while (from.head) {
		if (from.head->cancelled) {
			drop_first(&from, flow);
			continue;
		}
		from.head->sent = 0;
		lane->unsent += from.head->len;
		append(&lane->waiting, pop(&from));
	}
}

void flow_lane_rewind(struct flow_lane *lane, struct flow *flow)
{
	struct flow_list sent = lane->sent, waiting = lane->waiting;

	lane->sent.head = lane->waiting.head = NULL;
	lane->unsent = 0;
	requeue(lane, flow, sent);
	requeue(lane, flow, waiting);
}

void flow_lane_clear(struct flow_lane *lane, struct flow *flow)
{
	flow_lane_cancel(lane, flow);
	flow_lane_acknowledge(lane, flow, UINT64_MAX);
}

static void extend(struct flow_transit *transit, const struct flow_copy *m, uint64_t subject, uint64_t *greatest_end)
{
	for (; m; m = m->next) {
		if (m->label.subject != subject || m->cancelled)
			continue;
		if (m->label.first <= transit->end && m->label.end > transit->end)
			transit->end = m->label.end;
		if (m->label.end > *greatest_end)
			*greatest_end = m->label.end;
	}
}

struct flow_transit flow_lane_find(const struct flow_lane *lane, uint64_t subject, uint64_t position)
{
	struct flow_transit transit = { .end = position };
	uint64_t greatest_end = 0;

	extend(&transit, lane->sent.head, subject, &greatest_end);
	extend(&transit, lane->waiting.head, subject, &greatest_end);
	transit.later = greatest_end > transit.end;
	return transit;
}
