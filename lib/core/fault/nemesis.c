/*
 * nemesis: faults at random.
 *
 * Its strike k comes of draws of its own, whatever else goes on: when, which kind, how long, and at whom.  From one to the next
 * are 0.5 .. 1.5 of `every`, evenly, and one lasts 0.2 .. 0.8 of it: so it may go on into the next one, but never
 * beyond that; where the next one is of the same kind, it ends there.  Links are the exception: they come back one by one, after
 * 0.2 .. 1.8 of it, so that nodes hear of each other by way of a third.
 *
 * A crash of all nodes can bring some of them back later, and can move the next strike into their recovery (stagger.c).
 */
#include "lib/core/fault/strike.h"

#include <assert.h>
#include <string.h>

/* Of that many nodes at the most, the links of two. */
enum { LINKED_MAX = 7 };

/* At once: a crash of all and of one are of one kind. */
enum { CRASHES = FAULT_NEMESIS_CRASHES };

#define STALL_NS_MIN (3000 * MS)

static struct fault_stream strike(const struct fault_net *net, uint64_t k)
{
	return (struct fault_stream){ fault_bits(net->nemesis.stream, k) };
}

/* From the strike before to this one. */
static uint64_t gap(const struct fault_net *net, uint64_t k)
{
	return (uint64_t)((double)net->options.every_ns * (0.5 + fault_unit(strike(net, k), GAP)));
}

static unsigned choose_kind(unsigned kinds, struct fault_stream s)
{
	unsigned count = 0, at;

	for (unsigned bits = kinds; bits; bits &= bits - 1)
		count++;
	at = (unsigned)fault_below(s, KIND, count);
	while (at--)
		kinds &= kinds - 1;
	return kinds & -kinds;
}

static unsigned kind(const struct fault_net *net, uint64_t k)
{
	return choose_kind(net->nemesis.kinds, strike(net, k));
}

static uint64_t length(const struct fault_net *net, uint64_t k)
{
	uint64_t for_ns = (uint64_t)((double)net->options.every_ns * (0.2 + 0.6 * fault_unit(strike(net, k), LENGTH)));
	uint64_t next = gap(net, k + 1);
	unsigned now = kind(net, k), then = kind(net, k + 1);

	if (for_ns > next && (now == then || (now & CRASHES && then & CRASHES)))
		for_ns = next;
	return for_ns ? for_ns : 1;
}

void fault_nemesis_init(struct fault_net *net)
{
	const struct fault_options *o = &net->options;
	unsigned kinds = o->nemesis & (FAULT_NEMESIS_ALL | FAULT_NEMESIS_LINKS | FAULT_NEMESIS_KILL | FAULT_NEMESIS_DISK | FAULT_NEMESIS_DAMAGE);
	unsigned links = FAULT_NEMESIS_LOSS | FAULT_NEMESIS_SLOW;

	if (o->node_count < 2)
		kinds &= ~(unsigned)(FAULT_NEMESIS_PARTITION | FAULT_NEMESIS_ISOLATE | FAULT_NEMESIS_ONE_WAY | FAULT_NEMESIS_LINKS);
	if (o->node_count == 1 && !o->clients)
		kinds &= ~links;
	if (!o->local_count)
		kinds &= ~(unsigned)(CRASHES | FAULT_NEMESIS_PAUSE);
	if (!o->local_count || !o->skew)
		kinds &= ~(unsigned)FAULT_NEMESIS_SKEW;
	if (!o->local_count || !o->disks)
		kinds &= ~(unsigned)(FAULT_NEMESIS_DISK | FAULT_NEMESIS_DAMAGE);
	net->nemesis.stream = fault_stream(o->seed, "nemesis", "", 0, "", 0);
	net->nemesis.kinds = o->every_ns ? kinds : 0;
	net->nemesis.next_ns = net->nemesis.kinds ? after(0, gap(net, 0)) : FAULT_NEVER;
}

/* --- What it does --- */

/* Draws one of the shapes that cut something here. */
static bool partition(struct fault_net *net, struct fault_stream s, struct fault_order *o)
{
	size_t n = net->options.node_count;
	enum fault_shape first = FAULT_HALVES, last = n < 3 ? FAULT_ONE : FAULT_BRIDGE;

	if (n < 2)                      /* others have gone */
		return false;
	o->kind = FAULT_ORDER_PARTITION;
	o->shape = first + (enum fault_shape)fault_below(s, SHAPE, last - first + 1);
	o->one_way = o->one_way || fault_below(s, WAY, 4) == 0 || (o->shape == FAULT_RING && n == 3);
	return true;
}

static bool isolate(struct fault_net *net, struct fault_stream s, struct fault_order *o)
{
	if (net->options.node_count < 2)
		return false;
	o->kind = FAULT_ORDER_ISOLATE;
	fault_names_pick(net, net->options.node_count, 1, s, TARGETS);
	o->nodes = fault_names_of_pool(net, 1);
	return o->nodes;
}

/* Are the two first of the pool, which are local, a minority of their group, or each of one of its own? */
static bool are_minority(const struct fault_net *net)
{
	const struct fault_options *o = &net->options;
	size_t fellows = 0;

	if (!o->group)
		return (o->node_count - 1) / 2 >= 2;
	for (size_t i = 0; i < o->local_count; i++)
		fellows += o->group[i] == o->group[net->pool[0]];
	return o->group[net->pool[0]] != o->group[net->pool[1]] || (fellows - 1) / 2 >= 2;
}

/* One or, rarely, two local nodes, a minority of their group or one: those of them on which it tells. */
static bool processes(struct fault_net *net, struct fault_stream s, bool all, struct fault_order *o)
{
	size_t local = net->options.local_count, count = all ? local : 1, left = 0;

	fault_names_pick(net, local, all ? 0 : local > 1 ? 2 : 1, s, TARGETS);
	if (!all && local > 1 && fault_below(s, SECOND, 4) == 0 && are_minority(net))
		count = 2;
	for (size_t i = 0; i < count; i++) {
		uint16_t node = net->pool[i];
		bool down = net->hold[FAULT_HOLD_CRASH][node], paused = net->hold[FAULT_HOLD_PAUSE][node];

		if (down ? o->kind == FAULT_ORDER_SKEW || o->kind == FAULT_ORDER_DISK : !(paused && o->kind == FAULT_ORDER_PAUSE))
			net->pool[left++] = node;
	}
	o->nodes = left ? fault_names_of_pool(net, left) : NULL;
	return o->nodes;
}

/* A jump of 1 ms to 10 s, each order of magnitude alike, ahead or behind; half the clocks then run up to a tenth wrong, too. */
static bool skew(struct fault_net *net, struct fault_stream s, struct fault_order *o)
{
	uint64_t jump_ms = (uint64_t)fault_exp(fault_log(10000) * fault_unit(s, HOW_MUCH)), drift = fault_below(s, DRIFT, 402);

	o->kind = FAULT_ORDER_SKEW;
	o->offset_ns = (int64_t)(jump_ms * MS) * (fault_below(s, HOW, 2) ? 1 : -1);
	o->drift = drift < 201 ? 1 : (double)(900 + drift - 201) / 1000;
	return processes(net, s, false, o);
}

/* Only the leader's stall may matter.  So one seed in three stalls each node in turn, before any disk error. */
static bool is_stalling_each_node(const struct fault_net *net)
{
	const struct fault_options *o = &net->options;

	return !fault_seed_favours_errors(o->seed) && o->calm_ns >= 4 * STALL_NS_MIN && o->calm_ns != FAULT_NEVER && net->nemesis.stalls < o->local_count;
}

/* Otherwise there is about one in a minute, however short `every` is. */
static bool is_long_stall(const struct fault_net *net, struct fault_stream s)
{
	return is_stalling_each_node(net) || fault_below(s, STALLS, 60000 * MS) < smaller(net->options.every_ns, 15000 * MS);
}

/*
 * The stall lasts 3 to 30 s, to outlast leases and election timeouts, but at most half of the time for faults.  The next strike
 * could end it, and so follows after a short recovery.
 */
static bool long_stall(struct fault_net *net, uint64_t at_ns, struct fault_stream s, struct fault_order *o)
{
	const uint64_t stall_ns = (uint64_t)((double)STALL_NS_MIN * fault_exp(fault_log(10) * fault_unit(s, HOW_MUCH))) / MS * MS;
	const uint64_t calm_ns = net->options.calm_ns, parts = is_stalling_each_node(net) ? net->options.local_count + 1 : 2;
	struct fault_nemesis_state *n = &net->nemesis;

	o->kind = FAULT_ORDER_DISK;
	o->for_ns = o->disk.delay_ns = smaller(stall_ns, smaller(calm_ns / parts, calm_ns - at_ns));
	o->nodes = fault_text_copy(net->name[(n->stream.key + n->stalls++) % net->options.local_count]);
	n->stall_end_ns = after(at_ns, o->for_ns);
	n->next_ns = after(n->stall_end_ns, o->for_ns / 4);
	return o->nodes;
}

/*
 * A flush fails only if a write has succeeded before it, so most faults with EIO spare the writes.  A delay is 10 ms to
 * 5 s, each order of magnitude alike.  Replicas often share storage or fill up together, so one fault in four hits all.
 */
static bool disk(struct fault_net *net, struct fault_stream s, struct fault_order *o)
{
	static const struct fault_disk faults[] = {
		{ .error = FAULT_DISK_EIO, .only_flush = true }, { .error = FAULT_DISK_EIO, .only_flush = true },
		{ .error = FAULT_DISK_EIO }, { .error = FAULT_DISK_ENOSPC }, { .error = FAULT_DISK_WORKS },
	};

	o->kind = FAULT_ORDER_DISK;
	o->disk = faults[fault_below(s, HOW, sizeof(faults) / sizeof(*faults))];
	if (!o->disk.error)
		o->disk.delay_ns = (uint64_t)(10 * fault_exp(fault_log(500) * fault_unit(s, HOW_MUCH))) * MS;
	return processes(net, s, fault_below(s, WAY, 4) == 0, o);
}

/* Damage can be permanent, so all strikes of a run choose from the same minority.  One node is a minority of any group. */
static bool damage(struct fault_net *net, struct fault_stream s, struct fault_order *o)
{
	const struct fault_options *options = &net->options;
	const size_t victims = options->group ? 1 : fault_minority_of(options->local_count);

	fault_names_pick(net, options->local_count, victims, fault_stream(options->seed, "victims", "", 0, "", 0), 0);
	*o = (struct fault_order){ .kind = FAULT_ORDER_DAMAGE };
	o->nodes = fault_text_copy(net->name[net->pool[fault_below(s, TARGETS, victims)]]);
	return o->nodes;
}

/* Returns false if memory runs out. */
static bool set_link(struct fault_order *o, const char *from, bool both, const char *to)
{
	struct fault_text t = { 0 };

	fault_text_add(&t, from, strlen(from));
	fault_text_add(&t, both ? "<>" : ">", both ? 2 : 1);
	fault_text_add(&t, to, strlen(to));
	o->kind = FAULT_ORDER_LINK;
	o->nodes = t.at;
	return o->nodes;
}

/* All links of a node; or what it sends or hears, or what it sends to another one.  With no nodes there is one link. */
static bool links(struct fault_net *net, struct fault_stream s, bool all, struct fault_order *o)
{
	enum { ALL, SENT, HEARD, TO_ONE, WAYS } way;
	size_t n = net->options.node_count;
	const char *other = n < 2 ? "client" : "*", *one;

	way = !n ? SENT : all ? ALL : (int)fault_below(s, HOW, n < 2 ? TO_ONE : WAYS);
	fault_names_pick(net, n, n < 2 ? n : 2, s, TARGETS);
	one = n ? net->name[net->pool[0]] : other;
	if (way == TO_ONE)
		other = net->name[net->pool[1]];
	return way == HEARD ? set_link(o, other, false, one) : set_link(o, one, way == ALL, other);
}

/* 10 .. 90 % */
static bool loss(struct fault_net *net, struct fault_stream s, struct fault_order *o)
{
	o->settings.set = FAULT_SET_LOSS;
	o->settings.loss.p = (double)(10 + fault_below(s, HOW_MUCH, 81)) / 100;
	return links(net, s, false, o);
}

/* 10 .. 500 ms in the mean */
static bool slow(struct fault_net *net, struct fault_stream s, struct fault_order *o)
{
	o->settings.set = FAULT_SET_DELAY;
	o->settings.delay.distribution = FAULT_EXPONENTIAL;
	o->settings.delay.a_ns = (10 + fault_below(s, HOW_MUCH, 491)) * MS;
	return links(net, s, true, o);
}

/* One way, the other, both, or not at all. */
static bool cut_link(struct fault_net *net, uint64_t at_ns, struct fault_stream s, size_t a, size_t b, uint64_t n)
{
	enum { NONE, FORTH, BOTH, BACK, WAYS };
	uint64_t way = fault_below(s, OF_LINKS + 2 * n, WAYS);
	struct fault_order o = { .settings = { .set = FAULT_SET_LOSS, .loss.p = 1 } };
	bool done;

	if (way == NONE || fault_full(net))
		return true;
	o.for_ns = 1 + (uint64_t)((double)net->options.every_ns * (0.2 + 1.6 * fault_unit(s, OF_LINKS + 2 * n + 1)));
	done = set_link(&o, net->name[way == BACK ? b : a], way == BOTH, net->name[way == BACK ? a : b]) &&
	       fault_carry_out(net, at_ns, &o, s);
	fault_order_release(&o);
	return done;
}

/* All links of two nodes: with luck, of who leads and who would lead next. */
static void cut_links(struct fault_net *net, uint64_t at_ns, struct fault_stream s)
{
	size_t count = net->options.node_count < LINKED_MAX ? net->options.node_count : LINKED_MAX;
	uint64_t n = 0;

	/* The pool stays intact, because an order for a link draws no names. */
	fault_names_pick(net, net->options.node_count, count, s, TARGETS);
	for (size_t a = 0; a < 2; a++)
		for (size_t b = a + 1; b < count; b++, n++)
			if (!cut_link(net, at_ns, s, net->pool[a], net->pool[b], n))
				return;
}

/* False: there is nothing that it would tell on, or no memory. */
static bool choose(struct fault_net *net, uint64_t at_ns, unsigned kinds, struct fault_stream s, struct fault_order *o)
{
	switch (kinds) {
	case FAULT_NEMESIS_PARTITION:
		return partition(net, s, o);
	case FAULT_NEMESIS_ISOLATE:
		return isolate(net, s, o);
	case FAULT_NEMESIS_ONE_WAY:
		o->one_way = true;
		return fault_below(s, WAY, 2) ? isolate(net, s, o) : partition(net, s, o);
	case FAULT_NEMESIS_CRASH:
	case FAULT_NEMESIS_CRASH_ALL:
	case FAULT_NEMESIS_KILL:
		o->kind = FAULT_ORDER_CRASH;
		o->kills = kinds == FAULT_NEMESIS_KILL;
		return processes(net, s, kinds == FAULT_NEMESIS_CRASH_ALL, o);
	case FAULT_NEMESIS_PAUSE:
		o->kind = FAULT_ORDER_PAUSE;
		return processes(net, s, false, o);
	case FAULT_NEMESIS_SKEW:
		return skew(net, s, o);
	case FAULT_NEMESIS_DISK:
		return is_long_stall(net, s) ? long_stall(net, at_ns, s, o) : disk(net, s, o);
	case FAULT_NEMESIS_DAMAGE:
		return damage(net, s, o);
	case FAULT_NEMESIS_LOSS:
		return loss(net, s, o);
	case FAULT_NEMESIS_SLOW:
		return slow(net, s, o);
	}
	assert(!"one kind");
	return false;
}

/* --- A strike --- */

/* Later writes soon hide what a failed flush has lost.  So half of these faults are followed by a crash, 2 to 200 ms later. */
static void plan_crash(struct fault_net *net, uint64_t at_ns, struct fault_stream s, const struct fault_order *o)
{
	const uint64_t delay_ns = (uint64_t)(2 * fault_exp(fault_log(100) * fault_unit(s, HOW_MUCH))) * MS;

	net->nemesis.follows = o->disk.error == FAULT_DISK_EIO && fault_below(s, DRIFT, 2) &&
		net->nemesis.kinds & (FAULT_NEMESIS_CRASH | FAULT_NEMESIS_CRASH_ALL);
	if (net->nemesis.follows)
		net->nemesis.next_ns = after(at_ns, o->for_ns + delay_ns);
}

void fault_nemesis_strike(struct fault_net *net)
{
	const uint64_t k = net->nemesis.count++, at_ns = net->nemesis.next_ns;
	struct fault_order o = { .for_ns = length(net, k) };
	struct fault_stream s = strike(net, k);
	unsigned chosen = kind(net, k);
	bool interrupts = false;

	/* The draws of the disk fault choose its nodes again. */
	if (net->nemesis.follows) {
		s = strike(net, k - 1);
		chosen = net->nemesis.kinds & FAULT_NEMESIS_CRASH_ALL ? FAULT_NEMESIS_CRASH_ALL : FAULT_NEMESIS_CRASH;
		o.for_ns = smaller(o.for_ns, gap(net, k + 1));
	}
	net->nemesis.next_ns = after(at_ns, gap(net, k + 1));
	/* A strike that fails is not tried again. */
	if (chosen == FAULT_NEMESIS_LINKS)
		cut_links(net, at_ns, s);
	else if (fault_is_staggered(net, chosen, s))
		interrupts = fault_crash_staggered(net, at_ns, length(net, k), s);
	else if (!fault_full(net) && choose(net, at_ns, chosen, s, &o))
		(void)!fault_carry_out(net, at_ns, &o, (struct fault_stream){ fault_bits(s, TARGETS) });
	net->nemesis.interrupts = interrupts;
	plan_crash(net, at_ns, s, &o);
	fault_order_release(&o);
}

/* --- Faults at calls --- */

unsigned fault_nemesis_kinds(const struct fault_net *net)
{
	return net->nemesis.kinds;
}

uint64_t fault_nemesis_count(const struct fault_net *net, unsigned kinds, uint64_t end_ns, uint64_t most)
{
	uint64_t count = 0, at_ns = 0;

	for (uint64_t k = 0; net->nemesis.kinds & kinds && count < most && (at_ns = after(at_ns, gap(net, k))) < end_ns; k++)
		count += (kind(net, k) & kinds) != 0;
	return count;
}

unsigned fault_nemesis_aimable(const struct fault_net *net, uint64_t at_ns)
{
	/* A closer strike has already shortened the hosts' turns, so a replay would differ if it were replaced. */
	const uint64_t soon_ns = at_ns + 2 * MS;
	const struct fault_nemesis_state *n = &net->nemesis;
	const unsigned errors = is_stalling_each_node(net) ? 0 : FAULT_NEMESIS_DISK;

	if (net->calm || soon_ns >= net->options.calm_ns || soon_ns >= n->next_ns || at_ns < n->stall_end_ns || n->follows)
		return 0;
	for (size_t i = 0; i < net->options.local_count; i++)
		if (net->hold[FAULT_HOLD_CRASH][i])
			return n->kinds & errors;
	if (fault_always_staggers(net) && !(n->kinds & FAULT_NEMESIS_DISK))
		return n->kinds & (FAULT_NEMESIS_CRASH | FAULT_NEMESIS_KILL);
	return n->kinds & (CRASHES | errors);
}

/* A third of these strikes keep their times in any case. */
static bool is_next_replaceable(const struct fault_net *net)
{
	const struct fault_stream s = strike(net, net->nemesis.count);
	const unsigned next = kind(net, net->nemesis.count);

	if (net->nemesis.interrupts || fault_is_staggered(net, next, s))
		return false;
	return fault_below(s, REPLACEABLE, 3) && (next & CRASHES || (next == FAULT_NEMESIS_DISK && !is_long_stall(net, s)));
}

/* The first fault of a run is never skipped, because it might be the only one. */
void fault_nemesis_skip(struct fault_net *net, uint64_t at_ns)
{
	struct fault_nemesis_state *n = &net->nemesis;

	while ((net->last_id || n->has_aimed) && n->next_ns - at_ns < 2 * net->options.every_ns && is_next_replaceable(net))
		n->next_ns = after(n->next_ns, gap(net, ++n->count));
}

/* From 1 % to 80 % of `every`, each order of magnitude alike: a run can have many of these crashes, and needs time for its load. */
static uint64_t aimed_length(const struct fault_net *net, uint64_t at_ns, struct fault_stream s)
{
	const double for_ns = (double)net->options.every_ns / 100 * fault_exp(fault_log(80) * fault_unit(s, LENGTH));
	const uint64_t for_ms = 1 + (uint64_t)for_ns / MS, left_ms = (net->nemesis.next_ns - at_ns) / MS;

	return smaller(for_ms, left_ms) * MS;
}

struct fault_order fault_nemesis_aim(struct fault_net *net, uint64_t at_ns, unsigned kinds, size_t node, struct fault_stream s)
{
	const unsigned chosen = choose_kind(kinds, s);
	struct fault_order o = { .at_ns = at_ns, .nodes = fault_text_copy(chosen == FAULT_NEMESIS_CRASH_ALL ? "*" : net->name[node]) };

	net->nemesis.has_aimed = true;
	if (chosen == FAULT_NEMESIS_DISK) {
		o.kind = FAULT_ORDER_DISK;
		o.disk.error = FAULT_DISK_EIO;
		return o;
	}
	o.kind = FAULT_ORDER_CRASH;
	o.kills = chosen == FAULT_NEMESIS_KILL;
	o.for_ns = aimed_length(net, at_ns, s);
	return o;
}
