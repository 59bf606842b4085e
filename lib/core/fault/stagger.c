/* stagger: crashes of all nodes, after which they restart at different times. */
#include "lib/core/fault/strike.h"

/* A plain crash of all nodes makes them equal again.  So one seed in three has only staggered ones, except after disk errors. */
bool fault_always_staggers(const struct fault_net *net)
{
	return net->options.local_count > 1 && net->options.seed % 3 == 2;
}

bool fault_is_staggered(const struct fault_net *net, unsigned chosen, struct fault_stream s)
{
	if (chosen != FAULT_NEMESIS_CRASH_ALL || net->options.local_count < 2)
		return false;
	return fault_always_staggers(net) || net->nemesis.interrupts || !fault_below(s, STAGGERS, 3);
}

/* Returns the time of a second fault: just before the late nodes restart, or 1 to 500 ms after, each order of magnitude alike. */
static uint64_t interruption_time(const struct fault_net *net, uint64_t restart_ns, struct fault_stream s)
{
	const uint64_t delay_ns = (uint64_t)fault_exp(fault_log(500) * fault_unit(s, INTERRUPTION)) * MS;

	if (fault_below(s, HOW, 3))
		return restart_ns - smaller(MS, net->options.every_ns / 8);
	return after(restart_ns, smaller(delay_ns, net->options.every_ns / 2));
}

/* Returns the length of a phase of the recovery.  Real servers need about a second for an election, whatever `every` is. */
static uint64_t phase_length(const struct fault_net *net, struct fault_stream s, uint64_t draw)
{
	const double every_ns = (double)net->options.every_ns;
	const double mean_ns = net->options.disks ? fault_sqrt(every_ns * 1e9) : every_ns / 2;

	return (uint64_t)(mean_ns * (0.7 + 0.6 * fault_unit(s, draw)));
}

/* Crashes the running nodes of the minority that `s` chooses, or those of the rest. */
static void crash_side(struct fault_net *net, uint64_t at_ns, uint64_t for_ns, struct fault_stream s, bool of_minority)
{
	const size_t count = net->options.local_count, minority = 1 + fault_below(s, LATE_NODES, fault_minority_of(count));
	struct fault_order o = { .kind = FAULT_ORDER_CRASH, .for_ns = for_ns };
	size_t running = 0;

	fault_names_pick(net, count, minority, s, TARGETS);
	for (size_t i = 0; i < count; i++)
		if ((i < minority) == of_minority && !net->hold[FAULT_HOLD_CRASH][net->pool[i]])
			net->pool[running++] = net->pool[i];
	o.nodes = fault_names_of_pool(net, running);
	if (o.nodes && !fault_full(net))
		(void)!fault_carry_out(net, at_ns, &o, s);
	fault_order_release(&o);
}

/*
 * Crashes all nodes, and restarts some of them one phase after the others.  The late nodes are mostly a
 * minority, so that the others continue without them.  If the next strike interrupts that recovery with another such crash, the
 * stale minority restarts first, and gets its chance to overrule the others.
 */
bool fault_crash_staggered(struct fault_net *net, uint64_t at_ns, uint64_t length_ns, struct fault_stream s)
{
	struct fault_nemesis_state *n = &net->nemesis;
	const bool minority_first = n->interrupts || (n->count == 1 && fault_always_staggers(net));
	const bool interrupts = !minority_first && fault_below(s, INTERRUPTS, 6);
	const uint64_t early_ns = 1 + length_ns / 4;
	const uint64_t late_ns = early_ns + phase_length(net, s, LATENESS);
	const uint64_t restart_ns = after(at_ns, late_ns);

	if (!n->interrupts)
		n->sides = s;
	crash_side(net, at_ns, early_ns, n->sides, minority_first);
	crash_side(net, at_ns, late_ns, n->sides, !minority_first);
	n->next_ns = interrupts ? interruption_time(net, restart_ns, s) : after(restart_ns, phase_length(net, s, REST));
	return interrupts;
}
