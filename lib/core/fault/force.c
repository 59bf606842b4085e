/*
 * force: faults begin, go on, and end.
 *
 * Those that go on are a list in the order they began; those that end by time are in the heap too.  A node is held by one
 * crash, one pause, one skew and one disk fault at most, the newest: an older one that loses its last node is over, and has no end of
 * its own to tell of.  A node that is down is not paused: its process is gone.
 */
#include "lib/core/fault/inside.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* --- The list --- */

bool fault_full(const struct fault_net *net)
{
	return net->forces.count >= FAULT_ORDERS_MAX;
}

static bool is_cut(const struct fault_order *o)
{
	return o->kind == FAULT_ORDER_PARTITION || o->kind == FAULT_ORDER_ISOLATE;
}

/* Ends it with nothing told; what it held of nodes is the caller's to let go. */
static void drop(struct fault_net *net, struct fault_force *f)
{
	if (f->due.at_ns != FAULT_NEVER)
		fault_heap_remove(&net->heap, &f->due);
	if (f->order.kind == FAULT_ORDER_LINK) {
		net->version++;
		net->biting -= !fault_settings_none(&f->order.settings);
	}
	if (is_cut(&f->order) && !net->stale_cut)
		fault_cut_count(net, &f->order, false);
	net->in_force[f->order.kind] -= !f->order.permanent;
	fault_lookup_remove(&net->lookup, f);
	if (f->before)
		f->before->after = f->after;
	else
		net->forces.first = f->after;
	if (f->after)
		f->after->before = f->before;
	else
		net->forces.last = f->before;
	net->forces.count--;
	fault_order_release(&f->order);
	free(f);
}

void fault_forces_release(struct fault_net *net)
{
	net->stale_cut = true;
	while (net->forces.first)
		drop(net, net->forces.first);
}

/* --- What is told --- */

static bool reserve_told(struct fault_net *net, size_t more)
{
	return MEMORY_RESERVE(&net->memory, net->told.order, net->told.room, net->told.count + more);
}

/* Takes the text. */
static void tell(struct fault_net *net, const struct fault_order *o)
{
	assert(net->told.count < net->told.room);
	net->told.order[net->told.count++] = *o;
}

static void tell_end(struct fault_net *net, uint64_t at_ns, enum fault_kind kind, uint64_t id, char *nodes)
{
	tell(net, &(struct fault_order){ .kind = kind, .at_ns = at_ns, .id = id, .nodes = nodes, .ends = true,
					 .drift = kind == FAULT_ORDER_SKEW ? 1 : 0 });
}

/* --- Nodes held --- */

static enum fault_hold hold_of(enum fault_kind kind)
{
	switch (kind) {
	case FAULT_ORDER_CRASH: case FAULT_ORDER_RESTART: return FAULT_HOLD_CRASH;
	case FAULT_ORDER_PAUSE: case FAULT_ORDER_RESUME: return FAULT_HOLD_PAUSE;
	case FAULT_ORDER_SKEW: return FAULT_HOLD_SKEW;
	case FAULT_ORDER_DISK: return FAULT_HOLD_DISK;
	default: return FAULT_HOLDS;
	}
}

static void let_go(struct fault_net *net, enum fault_hold hold, size_t node)
{
	struct fault_force *f = net->hold[hold][node];

	if (!f)
		return;
	net->hold[hold][node] = NULL;
	if (!fault_names_remove(f->order.nodes, net->options.nodes[node], net->name_len[node]))
		drop(net, f);
}

/* All nodes of a fault that is to be dropped. */
static void let_all_go(struct fault_net *net, const struct fault_force *f)
{
	enum fault_hold hold = hold_of(f->order.kind);
	size_t count = hold < FAULT_HOLDS ? fault_names_read(net, f->order.nodes) : 0;

	for (size_t i = 0; i < count; i++)
		net->hold[hold][net->member[i]] = NULL;
}

/* A new fault of processes takes its nodes over from older ones.  It is in the list; those that it cannot hold leave it. */
static void take_over(struct fault_net *net, struct fault_force *f)
{
	enum fault_hold hold = hold_of(f->order.kind);
	size_t count = hold < FAULT_HOLDS ? fault_names_read(net, f->order.nodes) : 0;

	for (size_t i = 0; i < count; i++) {
		size_t node = net->member[i];
		bool down = hold == FAULT_HOLD_PAUSE && net->hold[FAULT_HOLD_CRASH][node];

		if (!down)
			let_go(net, hold, node);
		if (hold == FAULT_HOLD_CRASH)
			let_go(net, FAULT_HOLD_PAUSE, node);
		net->hold[hold][node] = f;
		if (down)
			let_go(net, hold, node);
	}
}

/* --- Beginning --- */

static bool is_taken(const struct fault_net *net, uint64_t id)
{
	return (id <= net->last_id || (id >= FAULT_OPTIONS_ID && id <= net->options_id)) && fault_lookup_id(&net->lookup, id);
}

/* Returns the wanted id, as of a replay, if it is free.  Otherwise returns the next new id that is free. */
static uint64_t free_id(const struct fault_net *net, uint64_t wanted)
{
	if (!wanted || wanted >= FAULT_IDS || is_taken(net, wanted))
		for (wanted = net->last_id + 1; is_taken(net, wanted);)
			wanted++;
	return wanted;
}

struct fault_force *fault_force_new(struct fault_net *net, const struct fault_order *o, uint64_t id)
{
	struct fault_force *f = calloc(1, sizeof *f);

	/* fault_net_list takes a const network, so it cannot allocate its result. */
	if (!f || !MEMORY_RESERVE(&net->memory, net->listed, net->listed_room, net->forces.count + 1) ||
	    !fault_order_copy(&f->order, o)) {
		free(f);
		return NULL;
	}
	if (o->kind == FAULT_ORDER_LINK) {
		if (!fault_pattern_read(&f->pattern, f->order.nodes))
			assert(!"checked before");
		f->pattern.open = id == FAULT_OPTIONS_ID && o->permanent ? net->options.clients : net->options.open;
		net->biting += !fault_settings_none(&o->settings);
		net->version++;
	}
	f->order.id = id;
	f->due.at_ns = FAULT_NEVER;
	f->before = net->forces.last;
	if (f->before)
		f->before->after = f;
	else
		net->forces.first = f;
	net->forces.last = f;
	net->forces.count++;
	net->in_force[o->kind] += !o->permanent;
	fault_lookup_add(&net->lookup, f);
	return f;
}

/* `o` is as it will be told; its text is taken where that succeeds. */
static bool begin(struct fault_net *net, struct fault_order *o)
{
	struct fault_force *f;
	uint64_t id = free_id(net, o->id);

	if (!o->for_ns)
		o->for_ns = net->options.heal_after_ns;
	if (!MEMORY_RESERVE(&net->memory, net->heap.due, net->heap.room, net->heap.count + 1) ||
	    (is_cut(o) && !fault_cut_reserve(net)) || !(f = fault_force_new(net, o, id)))
		return false;
	o->id = id;
	net->last_id = id > net->last_id ? id : net->last_id;
	f->due.number = ++net->numbers;
	f->due.at_ns = !o->for_ns || o->for_ns > FAULT_NEVER - o->at_ns ? FAULT_NEVER : o->at_ns + o->for_ns;
	if (f->due.at_ns != FAULT_NEVER)
		fault_heap_add(&net->heap, &f->due);
	tell(net, o);
	if (is_cut(o))
		fault_cut_count(net, o, true);
	take_over(net, f);
	return true;
}

/* --- Ending --- */

/* There is room to tell of it. */
static void end(struct fault_net *net, uint64_t at_ns, struct fault_force *f)
{
	static const enum fault_kind kind[] = { FAULT_ORDER_RESTART, FAULT_ORDER_RESUME, FAULT_ORDER_SKEW, FAULT_ORDER_DISK };
	enum fault_hold hold = hold_of(f->order.kind);

	if (hold == FAULT_HOLDS) {
		tell_end(net, at_ns, FAULT_ORDER_HEAL, f->order.id, NULL);
	} else {
		let_all_go(net, f);
		tell_end(net, at_ns, kind[hold], f->order.id, f->order.nodes);
		f->order.nodes = NULL;
	}
	drop(net, f);
}

bool fault_force_ends(struct fault_net *net, uint64_t at_ns, struct fault_force *f)
{
	if (!reserve_told(net, 1))
		return false;
	end(net, at_ns, f);
	return true;
}

/* Removes the name from the fault.  Returns false if the fault cannot continue without it. */
static bool remove_name(struct fault_force *f, const char *name, size_t len)
{
	const struct fault_side *from = &f->pattern.from, *to = &f->pattern.to;

	if (f->order.kind != FAULT_ORDER_LINK)
		return fault_names_remove(f->order.nodes, name, len);
	return (from->len != len || memcmp(from->at, name, len)) && (to->len != len || memcmp(to->at, name, len));
}

void fault_force_forget(struct fault_net *net, const char *name)
{
	net->stale_cut = true;
	for (struct fault_force *f = net->forces.first, *next; f; f = next) {
		next = f->after;
		if (remove_name(f, name, strlen(name)))
			continue;
		if (reserve_told(net, 1))
			tell_end(net, net->now_ns, FAULT_ORDER_HEAL, f->order.id, NULL);
		drop(net, f);
	}
}

static bool of_network(const struct fault_order *o)
{
	return is_cut(o) || o->kind == FAULT_ORDER_LINK;
}

static void heal(struct fault_net *net, const struct fault_order *o)
{
	struct fault_force *f = o->id ? fault_lookup_id(&net->lookup, o->id) : NULL, *next;

	tell(net, o);
	if (f && of_network(&f->order))
		drop(net, f);
	else if (f)
		end(net, o->at_ns, f);
	if (o->id)
		return;
	for (f = net->forces.first; f; f = next) {
		next = f->after;
		if (of_network(&f->order) && !f->order.permanent)
			drop(net, f);
	}
}

/* The names of all that are held so, NULL where nobody is; false: no memory. */
static bool held(struct fault_net *net, enum fault_hold hold, char **nodes)
{
	size_t count = 0;

	for (size_t i = 0; i < net->options.node_count; i++)
		if (net->hold[hold][i])
			net->pool[count++] = (uint16_t)i;
	*nodes = count ? fault_names_of_pool(net, count) : NULL;
	return *nodes || !count;
}

static bool calm(struct fault_net *net, const struct fault_order *o)
{
	bool networks = false;
	char *down = NULL, *paused = NULL, *skewed = NULL, *failing = NULL;

	if (!reserve_told(net, 6) || !held(net, FAULT_HOLD_CRASH, &down) || !held(net, FAULT_HOLD_PAUSE, &paused) ||
	    !held(net, FAULT_HOLD_SKEW, &skewed) || !held(net, FAULT_HOLD_DISK, &failing)) {
		free(down);
		free(paused);
		free(skewed);
		return false;
	}
	for (struct fault_force *f = net->forces.first; f; f = net->forces.first) {
		networks |= of_network(&f->order) && !f->order.permanent;
		let_all_go(net, f);
		drop(net, f);
	}
	net->version++;
	net->calm = true;
	net->nemesis.next_ns = FAULT_NEVER;
	tell(net, o);
	if (networks)
		tell_end(net, o->at_ns, FAULT_ORDER_HEAL, 0, NULL);
	if (failing)
		tell_end(net, o->at_ns, FAULT_ORDER_DISK, 0, failing);
	if (paused)
		tell_end(net, o->at_ns, FAULT_ORDER_RESUME, 0, paused);
	if (down)
		tell_end(net, o->at_ns, FAULT_ORDER_RESTART, 0, down);
	if (skewed)
		tell_end(net, o->at_ns, FAULT_ORDER_SKEW, 0, skewed);
	return true;
}

/* Restart, resume, a clock set right and a repaired disk. */
static void undo(struct fault_net *net, const struct fault_order *o)
{
	size_t count = fault_names_read(net, o->nodes);

	for (size_t i = 0; i < count; i++)
		let_go(net, hold_of(o->kind), net->member[i]);
	tell(net, o);
}

static bool do_drawn(struct fault_net *net, struct fault_order *o)
{
	bool sets_right = o->kind == FAULT_ORDER_SKEW && !o->offset_ns && o->drift >= 1 && o->drift <= 1;
	bool repairs = o->kind == FAULT_ORDER_DISK && !o->disk.error && !o->disk.delay_ns;

	if (o->kind == FAULT_ORDER_CALM)
		return calm(net, o);
	if (o->kind == FAULT_ORDER_HEAL)
		heal(net, o);
	else if (o->kind == FAULT_ORDER_DAMAGE)
		tell(net, o);
	else if (o->kind == FAULT_ORDER_RESTART || o->kind == FAULT_ORDER_RESUME || sets_right || repairs)
		undo(net, o);
	else
		return begin(net, o);
	return true;
}

bool fault_carry_out(struct fault_net *net, uint64_t at_ns, const struct fault_order *order, struct fault_stream s)
{
	struct fault_order o = *order;
	bool none = o.kind == FAULT_ORDER_HEAL || o.kind == FAULT_ORDER_CALM, done;

	o.at_ns = at_ns;
	o.ends = o.permanent = false;
	o.nodes = NULL;
	if (!reserve_told(net, 2))
		return false;
	if (o.kind == FAULT_ORDER_LINK)
		o.nodes = fault_text_copy(order->nodes);
	else if (o.kind == FAULT_ORDER_PARTITION && (!order->nodes || !*order->nodes))
		o.nodes = fault_shape_drawn(net, order, s);
	else if (!none)
		o.nodes = fault_names_drawn(net, order, s);
	if (!none && !o.nodes)
		return false;
	done = do_drawn(net, &o);
	if (!done)
		fault_order_release(&o);
	return done;
}
