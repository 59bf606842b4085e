/* lane: see lane.h. */
#include "lib/core/flow/lane.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

static struct flow_copy *last(const struct flow_list *list)
{
	return list->head ? list->tail : nullptr;
}

/* A null `previous` makes the message the first one. */
static void insert_after(struct flow_list *list, struct flow_copy *previous, struct flow_copy *m)
{
	m->previous = previous;
	m->next = previous ? previous->next : list->head;
	*(previous ? &previous->next : &list->head) = m;
	*(m->next ? &m->next->previous : &list->tail) = m;
}

static void append(struct flow_list *list, struct flow_copy *m)
{
	insert_after(list, last(list), m);
}

static struct flow_copy *detach(struct flow_list *list, struct flow_copy *m)
{
	*(m == list->head ? &list->head : &m->previous->next) = m->next;
	*(m->next ? &m->next->previous : &list->tail) = m->previous;
	return m;
}

static struct flow_copy *pop(struct flow_list *list)
{
	return detach(list, list->head);
}

/* Removes a message of one of the lane's lists from the lane. */
static struct flow_copy *remove_message(struct flow_lane *lane, struct flow_list *list, struct flow_copy *m)
{
	flow_labels_remove(&lane->labels, &m->item);
	lane->bytes -= sizeof(*m) + m->len;
	return detach(list, m);
}

static struct flow_copy *remove_first(struct flow_lane *lane, struct flow_list *list)
{
	return remove_message(lane, list, list->head);
}

static bool can_expire(const struct flow_copy *m)
{
	return m && m->expires && !m->sent;
}

static void expire(struct flow_lane *lane, struct flow_copy *m)
{
	lane->unsent -= m->len;
	free(remove_message(lane, &lane->waiting, m));
}

static void expire_last_of(struct flow_lane *lane, uint64_t subject)
{
	struct flow_labelled *item = flow_labels_last(&lane->labels, subject);
	struct flow_copy *m = item ? (struct flow_copy *)((char *)item - offsetof(struct flow_copy, item)) : nullptr;

	if (can_expire(m))
		expire(lane, m);
}

static void cancel(struct flow_lane *lane, struct flow_copy *m)
{
	flow_labels_remove(&lane->labels, &m->item);
	m->cancelled = true;
}

void flow_lane_push(struct flow_lane *lane, const struct flow_message *message, uint64_t open_gate, uint64_t now_ns)
{
	struct flow_copy *m = malloc(sizeof(*m) + message->len), *previous;

	assert(m);
	if (message->expires)
		expire_last_of(lane, message->label.subject);
	*m = (struct flow_copy){
		.item = { .label = message->label, .queued_ns = now_ns }, .gate = message->gate, .len = message->len,
		.tracked = message->tracked, .expires = message->expires,
	};
	memcpy(m->text, message->text, message->len);
	previous = last(&lane->waiting);
	while (previous && previous->gate > open_gate && m->gate <= open_gate)
		previous = previous->previous;
	insert_after(&lane->waiting, previous, m);
	flow_labels_add(&lane->labels, &m->item);
	lane->unsent += m->len;
	lane->bytes += sizeof(*m) + m->len;
}

struct flow_copy *flow_lane_pop(struct flow_lane *lane)
{
	struct flow_copy *m = remove_first(lane, &lane->waiting);

	assert(!m->sent);
	lane->unsent -= m->len;
	lane->served += m->len;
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

void flow_lane_acknowledge(struct flow_lane *lane, uint64_t seq)
{
	while (lane->sent.head && lane->sent.head->end_seq <= seq)
		free(remove_first(lane, &lane->sent));
}

static bool ends_at(const struct flow_copy *m, uint64_t subject, uint64_t end)
{
	return subject && m->item.label.subject == subject && m->item.label.end == end;
}

/* The stream has no gaps, so the fragments that were cut from a cancelled message stay available for retransmission. */
void flow_lane_cancel_after(struct flow_lane *lane, uint64_t subject, uint64_t end)
{
	while (lane->waiting.head) {
		struct flow_copy *m = lane->waiting.tail;

		if (ends_at(m, subject, end))
			return;
		lane->unsent -= m->len - m->sent;
		if (m->sent)
			append(&lane->sent, pop(&lane->waiting));
		else
			free(remove_message(lane, &lane->waiting, m));
	}
	for (struct flow_copy *m = last(&lane->sent); m && !ends_at(m, subject, end); m = m->previous)
		cancel(lane, m);
}

void flow_lane_cancel(struct flow_lane *lane)
{
	flow_lane_cancel_after(lane, 0, 0);
}

/* A recent message may have left out what an old one carries, and then needs it. */
static bool is_stale(const struct flow_lane *lane, const struct flow_labelled *item, uint64_t before_ns)
{
	uint64_t subject = item->label.subject;

	if (!subject || item->queued_ns >= before_ns)
		return false;
	return !flow_labels_ends_at(&lane->labels, subject, flow_labels_find(&lane->labels, subject, item->label.first).end, before_ns);
}

static void cancel_stale(struct flow_lane *lane, struct flow_copy *m, uint64_t before_ns)
{
	for (; m; m = m->next)
		if (is_stale(lane, &m->item, before_ns))
			cancel(lane, m);
}

void flow_lane_mark_stale(struct flow_lane *lane, uint64_t before_ns)
{
	cancel_stale(lane, lane->sent.head, before_ns);
	cancel_stale(lane, lane->waiting.head, before_ns);
}

static void requeue(struct flow_lane *lane, struct flow_list from)
{
	while (from.head) {
		if (from.head->cancelled) {
			free(remove_first(lane, &from));
			continue;
		}
		from.head->sent = 0;
		lane->unsent += from.head->len;
		append(&lane->waiting, pop(&from));
	}
}

void flow_lane_rewind(struct flow_lane *lane)
{
	struct flow_list sent = lane->sent, waiting = lane->waiting;

	lane->sent.head = lane->waiting.head = nullptr;
	lane->unsent = 0;
	requeue(lane, sent);
	requeue(lane, waiting);
}

void flow_lane_expire(struct flow_lane *lane, uint64_t before_ns)
{
	while (can_expire(lane->waiting.head) && lane->waiting.head->item.queued_ns < before_ns)
		expire(lane, lane->waiting.head);
}

void flow_lane_expire_unlabelled(struct flow_lane *lane)
{
	for (struct flow_copy *m = lane->waiting.head, *next; m; m = next) {
		next = m->next;
		if (can_expire(m) && !m->item.label.subject)
			expire(lane, m);
	}
}

void flow_lane_clear(struct flow_lane *lane)
{
	flow_lane_cancel(lane);
	flow_lane_acknowledge(lane, UINT64_MAX);
}
