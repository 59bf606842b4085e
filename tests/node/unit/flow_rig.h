/* flow_rig: a sender and a receiver of lib/core/flow, and a simulated link between them. */
#ifndef TESTS_FLOW_RIG_H
#define TESTS_FLOW_RIG_H

#include "lib/core/flow/flow.h"
#include "lib/core/kit/splitmix.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <cmocka.h>

#define MS UINT64_C(1000000)
#define SECOND (1000 * MS)
#define FLOW_TEST(test) cmocka_unit_test_teardown(test, rig_teardown)

enum { HEADER_BYTES = 150, MESSAGES_MAX = 1 << 14, PATTERN_BYTES = 4 << 20 };

struct link {
	unsigned mbit;                  /* 0: unlimited */
	uint64_t round_trip_ns, jitter_ns;      /* the jitter adds to each direction, and reorders */
	unsigned loss, duplicates;      /* percent */
	size_t queue_bytes;             /* 0: unlimited */
};

struct packet {
	struct packet *next;
	uint64_t due_ns;
	enum { WHOLE, FRAGMENT, ACK } kind;
	struct flow_fragment fragment;
	struct flow_ack *ack;
	char data[];
};

static struct pair {
	struct link link;
	struct flow here, there;
	struct flow_sender *sender;
	struct flow_receiver *receiver;
	bool is_peer_down;
	bool expires;                   /* of the messages that are offered next */
	uint64_t now_ns, random;
	uint64_t free_ns;               /* of the first pair: when the link has sent its queue */
	struct packet *packets;         /* by due_ns */

	/* A message starts with its number, and continues with a part of the pattern. */
	char *pattern, *text;
	struct { size_t len; unsigned lane, deliveries; uint64_t delivered_ns; } message[MESSAGES_MAX];
	unsigned messages, delivered, overtaken, refused;
	unsigned last_delivered[FLOW_LANES];

	unsigned wholes, fragments, probes;
	size_t data_bytes;              /* in fragments */
	uint64_t wait_ns;               /* the longest that a heartbeat would have waited */
} rigs[2], *current = rigs;

/* Most scenarios have one pair of ends.  A second pair shares the link with the first. */
#define rig (*current)

static inline uint64_t draw(uint64_t below)
{
	return below ? splitmix_next(&rig.random) % below : 0;
}

/* Characters of one, two, three and four bytes. */
static inline void fill_pattern(void)
{
	static const char characters[] = "a\303\251\342\202\254\360\237\230\200";

	rig.pattern = malloc(PATTERN_BYTES);
	rig.text = malloc(PATTERN_BYTES);
	for (size_t at = 0; at < PATTERN_BYTES; at++)
		rig.pattern[at] = characters[at % (sizeof(characters) - 1)];
}

static inline void rig_start(struct link link)
{
	rig.link = link;
	rig.now_ns = 100 * SECOND;
	rig.here = rig.there = (struct flow){
		.short_bytes = 8192, .fragment_bytes = 4096, .window_bytes = 32768, .message_bytes = PATTERN_BYTES,
		.partial_bytes = 64 << 20, .retry_ns = 50 * MS, .reorder_max_ns = 600 * MS, .abandon_ns = 10 * SECOND, .next_id = 1,
	};
	rig.sender = flow_sender_new(&rig.here);
	rig.receiver = flow_receiver_new(&rig.there);
	fill_pattern();
}

static inline size_t queued_bytes(void)
{
	size_t bytes = 0;

	for (unsigned i = 0; i < FLOW_LANES; i++)
		bytes += flow_sender_bytes(rig.sender, i);
	return bytes;
}

static inline void free_packet(struct packet *p)
{
	free(p->ack);
	free(p);
}

static inline int rig_teardown(void **state)
{
	(void)state;
	for (struct packet *p = rig.packets, *next; p; p = next) {
		next = p->next;
		free_packet(p);
	}
	if (rig.sender) {
		flow_sender_free(rig.sender);
		flow_receiver_free(rig.receiver);
	}
	assert_int_equal(rig.there.untrusted.bytes, 0);
	free(rig.pattern);
	free(rig.text);
	memset(&rig, 0, sizeof(rig));
	return 0;
}

/* --- The link --- */

static inline uint64_t wire_ns(size_t bytes)
{
	return rig.link.mbit ? bytes * 8000 / rig.link.mbit : 0;
}

static inline void put_copy(int kind, const struct flow_fragment *f, const struct flow_ack *ack)
{
	uint64_t wait_ns = MAX(rigs->free_ns, rig.now_ns) - rig.now_ns, due_ns = rig.now_ns;
	size_t len = f ? f->len : 0;
	struct packet *p, **at = &rig.packets;

	if (kind != ACK) {
		if (rig.link.queue_bytes && wait_ns && wait_ns + wire_ns(len) > wire_ns(rig.link.queue_bytes))
			return;
		rigs->free_ns = due_ns = rig.now_ns + wait_ns + wire_ns(len + (kind == WHOLE ? 0 : HEADER_BYTES));
		rig.wait_ns = MAX(rig.wait_ns, due_ns - rig.now_ns);
	}
	p = malloc(sizeof(*p) + len);
	*p = (struct packet){ .due_ns = due_ns + rig.link.round_trip_ns / 2 + draw(rig.link.jitter_ns), .kind = kind };
	if (f) {
		p->fragment = *f;
		p->fragment.data = len ? memcpy(p->data, f->data, len) : nullptr;
	}
	if (ack)
		p->ack = memcpy(malloc(sizeof(*ack)), ack, sizeof(*ack));
	while (*at && (*at)->due_ns <= p->due_ns)
		at = &(*at)->next;
	p->next = *at;
	*at = p;
}

static inline void put(int kind, const struct flow_fragment *f, const struct flow_ack *ack)
{
	if (draw(100) < rig.link.loss)
		return;
	put_copy(kind, f, ack);
	if (draw(100) < rig.link.duplicates)
		put_copy(kind, f, ack);
}

/* --- The two ends --- */

static inline void deliver(const char *text, size_t len)
{
	unsigned number = (unsigned)strtoul(text, nullptr, 10), lane;

	assert_in_range(number, 1, rig.messages);
	assert_int_equal(len, rig.message[number].len);
	assert_true(!memcmp(text + 10, rig.pattern + 10, len - 10));
	lane = rig.message[number].lane;
	if (rig.message[number].deliveries++)
		return;
	rig.delivered++;
	rig.overtaken += number < rig.last_delivered[lane];
	rig.last_delivered[lane] = MAX(rig.last_delivered[lane], number);
	rig.message[number].delivered_ns = rig.now_ns;
}

static inline void receive_fragment(const struct flow_fragment *f)
{
	struct flow_delivery delivery;
	struct flow_ack ack;

	assert_true(!f->len || (f->data[0] & 0xc0) != 0x80);
	flow_receiver_add(rig.receiver, f, rig.now_ns);
	while (flow_receiver_next(rig.receiver, &delivery)) {
		if (delivery.kind == FLOW_COMPLETE)
			deliver(delivery.text, delivery.len);
		else
			rig.refused++;
		free(delivery.text);
	}
	assert_true(rig.there.untrusted.bytes <= rig.there.partial_bytes);
	if (flow_receiver_ack(rig.receiver, &ack))
		put(ACK, nullptr, &ack);
}

static inline void arrive(const struct packet *p)
{
	if (p->kind == ACK)
		flow_sender_ack(rig.sender, p->ack, rig.now_ns);
	else if (p->kind == WHOLE && !rig.is_peer_down)
		deliver(p->data, p->fragment.len);
	else if (p->kind == FRAGMENT && !rig.is_peer_down)
		receive_fragment(&p->fragment);
}

static inline void run_sender(void)
{
	struct flow_output out;

	while (flow_sender_next(rig.sender, rig.now_ns, &out)) {
		if (out.kind == FLOW_WHOLE) {
			rig.wholes++;
			put(WHOLE, &out.fragment, nullptr);
		} else {
			++*(out.fragment.len ? &rig.fragments : &rig.probes);
			rig.data_bytes += out.fragment.len;
			put(FRAGMENT, &out.fragment, nullptr);
		}
	}
	assert_true(flow_sender_deadline(rig.sender) > rig.now_ns);
}

static inline void restart_receiver(void)
{
	flow_receiver_free(rig.receiver);
	rig.receiver = flow_receiver_new(&rig.there);
}

/* --- Scenarios --- */

/* The length is rounded down to whole characters.  Returns the message's number, which is also its position. */
static inline unsigned offer_gated(unsigned lane, size_t len, uint64_t gate)
{
	unsigned number = ++rig.messages;
	struct flow_message m = {
		.text = rig.text, .len = len / 10 * 10, .lane = lane, .label = { lane == 0, number, number + 1 }, .gate = gate,
		.tracked = rig.link.loss || rig.link.queue_bytes, .expires = rig.expires,
	};

	assert_true(number < MESSAGES_MAX);
	memcpy(rig.text, rig.pattern, m.len);
	snprintf(rig.text, 10, "%09u", number);
	rig.text[9] = ' ';
	rig.message[number].len = m.len;
	rig.message[number].lane = lane;
	if (flow_sender_offer(rig.sender, &m, rig.now_ns)) {
		rig.wholes++;
		put(WHOLE, &(struct flow_fragment){ .data = m.text, .len = m.len }, nullptr);
	}
	run_sender();
	return number;
}

static inline unsigned offer(unsigned lane, size_t len)
{
	return offer_gated(lane, len, 0);
}

static inline uint64_t next_event_ns(const struct pair *r)
{
	return MIN(flow_sender_deadline(r->sender), r->packets ? r->packets->due_ns : UINT64_MAX);
}

/* Handles the next event, or returns false if there is none up to that time. */
static inline bool step(uint64_t until_ns)
{
	struct packet *p = rig.packets;
	uint64_t at_ns = next_event_ns(current);

	rig.now_ns = MIN(at_ns, until_ns);
	if (at_ns > until_ns)
		return false;
	if (p && p->due_ns == at_ns) {
		rig.packets = p->next;
		arrive(p);
		free_packet(p);
	}
	run_sender();
	return true;
}

static inline void run_for(uint64_t ns)
{
	uint64_t until_ns = rig.now_ns + ns;

	while (step(until_ns))
		continue;
}

/* Returns how long the message took. */
static inline uint64_t run_until_delivered(unsigned number)
{
	uint64_t start_ns = rig.now_ns;

	while (!rig.message[number].deliveries)
		assert_true(step(start_ns + 1000 * SECOND));
	return rig.now_ns - start_ns;
}

/* Keeps the link busy for this long.  Returns the delivered bytes, in percent of what the link can carry. */
static inline unsigned saturate(uint64_t ns)
{
	uint64_t until_ns = rig.now_ns + ns;
	size_t len = MAX(20000, 1000 * (size_t)rig.link.mbit);
	unsigned before = rig.delivered;

	do {
		while (flow_sender_wants_more(rig.sender, 0))
			offer(0, len);
	} while (step(until_ns));
	return (unsigned)(100 * wire_ns((rig.delivered - before) * len) / ns);
}

#endif
