/*
 * traffic: see traffic.h
 *
 * A message gets its fate when it is sent: from the replayed trace, or drawn by the model.  What does not go at once
 * is copied and waits in the queue.  A delivery is told in the trace by the call that follows it, so that
 * traffic_undelivered can take it back.
 */
#include "cmd/netfault/network/traffic.h"
#include "lib/base/err.h"
#include "cmd/netfault/kit/names.h"
#include "cmd/netfault/network/packet_size.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* --- Beginning and end --- */

struct traffic *traffic_new(const struct traffic_options *o, size_t *bad, const char **why)
{
	struct fault_options fault = o->fault;
	struct fault_net *net;
	struct traffic *t;

	if (o->replay) {
		fault.orders = trace_replay_orders(o->replay, &fault.order_count);
		fault.settings = (struct fault_settings){ .set = 0 };
		fault.nemesis = 0;
		fault.heal_after_ns = 0;
		fault.calm_ns = FAULT_NEVER;
	}
	net = fault_net_new(&fault, bad, why);
	if (!net)
		return NULL;
	t = must_calloc(1, sizeof(*t));
	t->net = net;
	t->options = *o;
	return t;
}

/* Tells what the last call left to tell, and gives up what it lent. */
static inline void settle(struct traffic *t)
{
	struct traffic_copy *h = &t->handed;

	if (h->link && t->options.trace)
		trace_deliver(t->options.trace, t->handed_ns, h->link->names, h->seq, h->number);
	h->link = NULL;
	if (!t->taken)
		return;
	traffic_pool_put(&t->pool, t->taken, t->taken->room);
	t->taken = NULL;
	if (!t->queue.count)
		traffic_pool_empty(&t->pool);
}

static void drop(struct traffic *t, uint64_t now, struct traffic_copy c, const char *why)
{
	if (t->options.trace)
		trace_drop(t->options.trace, now, c.link->names, c.seq, c.number, why);
}

void traffic_close(struct traffic *t, uint64_t now_ns)
{
	for (settle(t); t->queue.count; settle(t)) {
		t->taken = traffic_queue_take(&t->queue);
		drop(t, now_ns, t->taken->copy, "asleep");
	}
	traffic_queue_release(&t->queue);
	traffic_pool_release(&t->pool);
	memory_release(&t->memory);
	fault_net_free(t->net);
	free(t);
}

struct trace *traffic_trace(struct traffic *t)
{
	settle(t);
	return t->options.trace;
}

bool traffic_idle(const struct traffic *t)
{
	const struct traffic_options *o = &t->options;

	return !o->trace && !o->replay && !o->chain && !o->delay_ns && !t->queue.count && fault_net_quiet(t->net);
}

/* --- Links --- */

static void find_ends(struct traffic_link *l, const struct fault_net *net)
{
	l->from_index = fault_net_node(net, l->names.src.p, l->names.src.len);
	l->to_index = fault_net_node(net, l->names.dest.p, l->names.dest.len);
	l->from_side = fault_net_end(net, l->names.src.p, l->names.src.len);
	l->to_side = fault_net_end(net, l->names.dest.p, l->names.dest.len);
}

struct traffic_link *traffic_link(struct traffic *t, struct wire_text from, struct wire_text to)
{
	uint64_t seed = t->options.fault.seed, hash = names_hash(names_hash(seed, from.p, from.len), to.p, to.len);
	struct traffic_link *l;
	uint32_t i;

	for (struct index_probe p = index_probe(&t->by_names, hash); index_next(&p, &i);)
		if (wire_text_equal(t->link[i]->names.src, from) && wire_text_equal(t->link[i]->names.dest, to))
			return t->link[i];
	if (t->links >= TRAFFIC_LINKS_MAX && !(wire_text_is(from, "?") && wire_text_is(to, "?")))
		return traffic_link(t, wire_text_of("?"), wire_text_of("?"));
	l = memory_array(&t->memory, 1, sizeof(*l) + from.len + to.len);
	if (!l || !MEMORY_RESERVE(&t->memory, t->link, t->room, t->links + 1) ||
	    !index_add(&t->by_names, &t->memory, hash, t->links))
		die(EXIT_SYSTEM, "no memory");
	l->names.src = (struct wire_text){ memcpy(l->text, from.p, from.len), from.len };
	l->names.dest = (struct wire_text){ memcpy(l->text + from.len, to.p, to.len), to.len };
	fault_link_init(&l->model, seed, from.p, from.len, to.p, to.len);
	find_ends(l, t->net);
	l->version = UINT64_MAX;
	return t->link[t->links++] = l;
}

static void nodes_changed(struct traffic *t)
{
	for (size_t i = 0; i < t->links; i++) {
		find_ends(t->link[i], t->net);
		t->link[i]->of = NULL;
	}
}

bool traffic_add_node(struct traffic *t, const char *name, int (*add)(struct fault_net *, const char *))
{
	bool added = add(t->net, name) >= 0;

	nodes_changed(t);
	return added;
}

void traffic_remove_node(struct traffic *t, const char *name)
{
	fault_net_remove(t->net, fault_net_node(t->net, name, strlen(name)));
	nodes_changed(t);
}

/* --- Arriving --- */

static void hand_over(struct traffic *t, uint64_t now, struct traffic_copy c)
{
	t->handed = c;
	t->handed_ns = now;
}

/* The message has reached the end of its link. Returns false if it is lost there. */
static inline bool arrives(struct traffic *t, uint64_t now, const struct traffic_message *m)
{
	const struct traffic_link *l = m->copy.link;
	const char *why = m->why;

	if (!why && !m->replayed && !t->options.cut_at_send && fault_net_cut(t->net, l->from_side, l->to_side))
		why = fault_why_text(FAULT_CUT);
	if (why)
		drop(t, now, m->copy, why);
	else
		hand_over(t, now, m->copy);
	return !why;
}

const struct traffic_message *traffic_take(struct traffic *t, uint64_t now_ns)
{
	for (settle(t); traffic_next(t) <= now_ns; settle(t)) {
		struct traffic_message *m = t->taken = traffic_queue_take(&t->queue);

		t->hops = m->hops;
		t->bytes -= m->len;
		t->of_clients -= m->of_client;
		if (arrives(t, now_ns, m))
			return m;
	}
	return NULL;
}

void traffic_undelivered(struct traffic *t, uint64_t now_ns, struct traffic_link *l, const char *why)
{
	assert(t->handed.link == l);
	drop(t, now_ns, t->handed, why);
	t->handed.link = NULL;
}

uint64_t traffic_next(const struct traffic *t)
{
	return traffic_queue_next(&t->queue);
}

size_t traffic_clients_under_way(const struct traffic *t)
{
	return t->of_clients;
}

/* --- Sending --- */

/* Queues a copy of the line with that head. `changed`: it is traced as corrupted, after the damage is done. */
__attribute__((always_inline))
static inline void enqueue(struct traffic *t, uint64_t now, const struct traffic_message *head, struct wire_text line,
			   const struct fault_copy *fate, bool changed)
{
	const struct traffic_copy c = head->copy;
	size_t room = sizeof(*head) + line.len + 1;
	struct traffic_message *m;

	if (t->options.bytes_max && t->bytes + t->queue.count * t->options.overhead_bytes + line.len > t->options.bytes_max) {
		drop(t, now, c, "queue");
		t->overflowed++;
		return;
	}
	m = traffic_pool_get(&t->pool, room);
	*m = (struct traffic_message){ .copy = c, .room = room, .why = head->why, .hops = t->hops, .replayed = head->replayed };
	m->of_client = c.link->from_index < 0 || c.link->to_index < 0;
	memcpy(m->line, line.p, line.len);
	m->len = changed ? fault_damage(fate, m->line, line.len) : line.len;
	m->line[m->len] = '\n';
	if (changed && t->options.trace)
		trace_corrupt(t->options.trace, now, c.link->names, c.seq, c.number, m->line, m->len);
	t->bytes += m->len;
	t->of_clients += m->of_client;
	traffic_queue_put(&t->queue, fate->delay_ns < FAULT_NEVER - now ? now + fate->delay_ns : FAULT_NEVER - 1, m);
}

/* Sends one copy, as traffic_send does. `other`: the line is not the one that was sent. */
__attribute__((always_inline))
static inline bool send_copy(struct traffic *t, uint64_t now, const struct traffic_message *head, struct wire_text line,
			     const struct fault_copy *fate, bool other)
{
	bool changed = other || fate->corrupt || fate->truncate;

	/* A message that is due already has to go first. */
	if (head->copy.number == 1 && !changed && !head->why && !fate->delay_ns && traffic_next(t) > now)
		return arrives(t, now, head);
	enqueue(t, now, head, line, fate, changed);
	return false;
}

/* Traces the loss of the whole message, unless `why` is NULL, or its duplication. Returns how many of n copies go. */
static inline unsigned copies_left(struct traffic *t, uint64_t now, struct traffic_link *l, const char *why, unsigned n)
{
	if (why)
		drop(t, now, (struct traffic_copy){ l, l->seq, 1 }, why);
	else if (n > 1 && t->options.trace)
		trace_duplicate(t->options.trace, now, l->names, l->seq);
	return why ? 0 : n;
}

/* Returns the bytes that count against the link's rate. */
static size_t rated_bytes(const struct traffic *t, const struct traffic_link *l, struct wire_text line)
{
	return t->options.packets && l->settings.set & FAULT_SET_RATE ? packet_size(line) : line.len + 1;
}

static bool send_drawn(struct traffic *t, uint64_t now, struct traffic_link *l, struct wire_text line)
{
	const struct traffic_options *o = &t->options;
	struct fault_fate fate = { .why = FAULT_PASSES, .copies = 1 };
	bool goes = false;

	if (t->faults_held) {
		l->perfect = true;
	} else if (l->version != fault_net_version(t->net)) {
		l->version = fault_net_version(t->net);
		fault_net_settings(t->net, l->names.src.p, l->names.src.len, l->from_index,
				   l->names.dest.p, l->names.dest.len, l->to_index, &l->settings);
		l->perfect = fault_settings_none(&l->settings);
	}
	l->model.messages = l->seq - 1;
	if (o->cut_at_send && fault_net_cut(t->net, l->from_side, l->to_side))
		fate.why = FAULT_CUT;
	else if (!o->replay && !l->perfect && !(l->elsewhere && l->from_index >= 0))
		fault_fate(&l->model, &l->settings, now, rated_bytes(t, l, line), &fate);
	fate.copies = copies_left(t, now, l, fate.why ? fault_why_text(fate.why) : NULL, fate.copies);
	for (unsigned i = 0; i < fate.copies; i++) {
		const struct traffic_message head = { .copy = { l, l->seq, i + 1 } };

		if (o->replay || !(l->settings.set & FAULT_SET_DELAY))
			fate.copy[i].delay_ns += o->delay_ns;
		goes |= send_copy(t, now, &head, line, &fate.copy[i], false);
	}
	return goes;
}

static bool send_replayed(struct traffic *t, uint64_t now, struct traffic_link *l, struct wire_text line,
			  const struct trace_fate *fate)
{
	bool goes = false;

	for (unsigned i = 0, copies = copies_left(t, now, l, fate->why, fate->copies); i < copies; i++) {
		const struct traffic_message head = {
			.copy = { l, l->seq, i + 1 }, .why = fate->copy[i].why, .replayed = true,
		};
		const struct wire_text text = { fate->copy[i].text, fate->copy[i].text_len };
		const struct fault_copy delayed = { .delay_ns = fate->copy[i].delay_ns };
		bool other = text.p && !wire_text_equal(text, line);

		if (fate->copy[i].when_sent)
			drop(t, now, head.copy, head.why);
		else
			goes |= send_copy(t, now, &head, other ? text : line, &delayed, other);
	}
	return goes;
}

/* Gives the line the next number on its link. */
static inline void begin(struct traffic *t, uint64_t now, struct traffic_link *l, const char *line, size_t len)
{
	settle(t);
	l->seq++;
	if (t->options.trace)
		trace_send(t->options.trace, now, l->names, l->seq, line, len);
}

bool traffic_send(struct traffic *t, uint64_t now_ns, struct traffic_link *l, const char *line, size_t len)
{
	struct trace_fate told;

	begin(t, now_ns, l, line, len);
	if (t->options.chain)
		chain_observe(t->options.chain, now_ns, l->from_index, l->to_index, line, len);
	if (t->options.replay && trace_replay_fate(t->options.replay, l->names, l->seq, &told))
		return send_replayed(t, now_ns, l, (struct wire_text){ line, len }, &told);
	return send_drawn(t, now_ns, l, (struct wire_text){ line, len });
}

void traffic_tell(struct traffic *t, uint64_t now_ns, struct traffic_link *l, const char *line, size_t len)
{
	begin(t, now_ns, l, line, len);
	hand_over(t, now_ns, (struct traffic_copy){ l, l->seq, 1 });
}
