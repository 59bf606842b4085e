/* aim: see aim.h. */
#include "cmd/netfault/points/aim.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/core/fault/aimed.h"

#include <math.h>
#include <stdlib.h>

enum { CHANCE, MOMENT, ERROR, ORDER, REACTION };        /* the random numbers of a choice */

enum {
	WRITE = 1 << FAULT_CALL_WRITE, FLUSH = 1 << FAULT_CALL_FLUSH, CREATE = 1 << FAULT_CALL_CREATE, RENAME = 1 << FAULT_CALL_RENAME,
	UNLINK = 1 << FAULT_CALL_UNLINK, TRUNCATE = 1 << FAULT_CALL_TRUNCATE, SEND = 1 << FAULT_CALL_SEND,
};

enum {
	FOCUSES = 5,
	FOCUS_INTERVALS = 32,           /* of --every, after which a long run changes its focus */
	AIMED_NEMESES = FAULT_NEMESIS_CRASHES | FAULT_NEMESIS_DISK,
	REACTION_CALLS_MIN = 16,        /* after an error; up to 32 times as many */
};

static const double CHANCE_MAX = 0.7;
static const uint64_t PAUSE_NS = 20000000, RECOVERY_NS_MAX = 3000000000;

/* Most data is lost by a crash after a call that destroys something, or by an error of a flush. */
static const unsigned focus[POINT_FAULTS][FOCUSES] = {
	[POINT_CRASH] = { CREATE | FLUSH, UNLINK | SEND, WRITE | SEND, TRUNCATE | UNLINK, RENAME },
	[POINT_ERROR] = { WRITE, FLUSH, CREATE | RENAME | UNLINK | TRUNCATE, FLUSH, FLUSH | RENAME },
};

/* The number of faults follows that of the timed ones, so --every and --nemesis keep their meaning. */
void aim_open(struct aim *a, size_t nodes, bool is_ready)
{
	const uint64_t timed = fault_nemesis_count(a->net, AIMED_NEMESES, a->end_ns, FAULT_ORDERS_MAX / 4);

	a->faults_left = timed ? timed + 2 : 0;
	/* A fault before the first write tests little, and one in a setup script tests the script. */
	a->start_ns = is_ready ? earlier(a->every_ns / 2, a->end_ns / 8) : a->every_ns / 2;
	a->node = must_calloc(nodes + 1, sizeof(*a->node));
}

void aim_close(struct aim *a)
{
	free(a->node);
}

bool aim_is_active(const struct aim *a)
{
	return fault_nemesis_kinds(a->net) & AIMED_NEMESES;
}

/* --- The chance of a call --- */

/* Returns the fraction of the run's timed faults whose kinds can be aimed. */
static double aimed_fraction(const struct aim *a)
{
	const unsigned all = fault_nemesis_kinds(a->net);

	return (double)__builtin_popcount(all & AIMED_NEMESES) / __builtin_popcount(all);
}

/* Returns the call that fails, or the call after which the crash happens. */
static enum fault_call tested_type(const struct point_kind *kind, enum point_fault fault, enum fault_moment moment)
{
	return fault == POINT_CRASH && moment == FAULT_BEFORE ? kind->previous_call : kind->call;
}

/* A large server has hundreds of kinds, so these faults may grow only with the logarithm of their number. */
static double early_chance(uint64_t chances, uint64_t kinds_of_type)
{
	return fmin(0.6, 2 / fmax(1, (double)kinds_of_type)) / ((double)chances * (double)chances);
}

static double steady_chance(const struct aim *a, const struct file_call *c, uint64_t kinds)
{
	const double interval_ns = (double)c->at_ns / (double)c->kind->count;

	return aimed_fraction(a) * interval_ns / (double)a->every_ns / (double)(kinds + 1);
}

/* Returns the fraction of the time for faults that has passed. */
static double progress(const struct aim *a, const struct file_call *c)
{
	return (double)c->at_ns / (double)a->end_ns;
}

static bool is_in_focus(const struct aim *a, const struct file_call *c, enum point_fault fault, enum fault_call type)
{
	if (fault == POINT_CRASH && fault_nemesis_kinds(a->net) & FAULT_NEMESIS_DISK && fault_seed_favours_errors(a->seed))
		return false;
	/* Most servers exit if their log fails, before they flush another file.  So a seed spares half of the files. */
	if (fault == POINT_ERROR && type == FAULT_CALL_FLUSH && (!c->flushes_writes || splitmix_mix(c->kind->call_hash + a->seed) % 2))
		return false;
	return focus[fault][(a->seed + c->at_ns / a->every_ns / FOCUS_INTERVALS) % FOCUSES] >> type & 1;
}

static double chance_of(const struct aim *a, const struct file_call *c, enum point_fault fault, enum fault_call type)
{
	const bool is_focused = is_in_focus(a, c, fault, type);
	const uint64_t kinds = is_focused ? a->kinds_of_type[fault][type] : a->kinds->hashes.count;

	/* Only near the end is there nothing left to spare a call for. */
	if (!is_focused && progress(a, c) < 0.75)
		return 0;
	return fmin(CHANCE_MAX, early_chance(c->kind->chances[fault], kinds) + steady_chance(a, c, kinds));
}

/* --- The fault --- */

static enum fault_moment choose_moment(const struct file_call *c, enum point_fault fault, struct fault_stream s)
{
	if (c->type == FAULT_CALL_SEND)
		return FAULT_AFTER;
	if (fault == POINT_CRASH && c->type == FAULT_CALL_WRITE && c->spans_pages && fault_below(s, MOMENT, 2))
		return FAULT_DURING;
	return FAULT_BEFORE;
}

static struct fault_order make_order(const struct aim *a, const struct file_call *c, unsigned nemeses, struct fault_stream s)
{
	struct fault_order o = fault_nemesis_aim(a->net, c->at_ns, nemeses, c->node, (struct fault_stream){ fault_bits(s, ORDER) });

	if (!o.nodes)
		die_of_memory(FAULT_HOST_BYTES_MAX);
	/* A write to allocated blocks cannot run out of space. */
	if (o.disk.error && c->type == FAULT_CALL_CREATE && fault_below(s, ERROR, 2))
		o.disk.error = FAULT_DISK_ENOSPC;
	o.trigger.call = c->type;
	o.trigger.moment = choose_moment(c, o.disk.error ? POINT_ERROR : POINT_CRASH, s);
	kinds_pattern(o.trigger.file, c->path);
	return o;
}

/* --- Recoveries: a server that is hit again and again serves no request --- */

static void track_recovery(struct aim_node *n, uint64_t at_ns)
{
	if (n->state == NODE_DOWN) {
		n->state = NODE_RECOVERING;
		n->recovery_start_ns = at_ns;
	} else if (n->state == NODE_RECOVERING && (at_ns > n->last_call_ns + PAUSE_NS || at_ns > n->recovery_start_ns + RECOVERY_NS_MAX)) {
		n->state = NODE_RUNNING;
		n->spared_until_ns = n->last_call_ns + (n->last_call_ns - n->recovery_start_ns) / 2;
	}
	n->last_call_ns = later(n->last_call_ns, at_ns);
}

/* A recovery is interrupted only once, and a slow one is followed by a rest. */
static bool is_spared(const struct aim_node *n, uint64_t at_ns)
{
	return n->state == NODE_RECOVERING ? n->was_interrupted : at_ns < n->spared_until_ns;
}

/* --- The choice --- */

static struct fault_stream stream_of(const struct aim *a, enum point_fault fault)
{
	return (struct fault_stream){ fault_bits(fault_stream(a->seed, "aim", "", 0, "", 0), a->calls * POINT_FAULTS + fault) };
}

static bool choose_among(struct aim *a, const struct file_call *c, unsigned nemeses, struct fault_order *o)
{
	const enum point_fault fault = nemeses == FAULT_NEMESIS_DISK ? POINT_ERROR : POINT_CRASH;
	const struct fault_stream s = stream_of(a, fault);
	const enum fault_call type = tested_type(c->kind, fault, choose_moment(c, fault, s));

	if (!c->kind->chances[fault]++ && is_in_focus(a, c, fault, type))
		a->kinds_of_type[fault][type]++;
	if (c->kind->count == c->kind->spared || fault_unit(s, CHANCE) >= chance_of(a, c, fault, type))
		return false;
	c->kind->spared = c->kind->count + 1;
	a->faults_left--;
	if (fault == POINT_ERROR)
		a->reaction = (struct aim_reaction){ c->node, (uint64_t)REACTION_CALLS_MIN << fault_below(s, REACTION, 6) };
	*o = make_order(a, c, nemeses, s);
	return true;
}

/* A server that continues after an error is not disturbed for a while.  A power failure then shows what it has lost. */
static bool end_reaction(struct aim *a, const struct file_call *c, unsigned nemeses, struct fault_order *o)
{
	const unsigned power_failures = nemeses & (FAULT_NEMESIS_CRASH | FAULT_NEMESIS_CRASH_ALL);

	if (c->node != a->reaction.node || (--a->reaction.calls_left && progress(a, c) < 0.9))
		return false;
	a->reaction.calls_left = 0;
	if (power_failures)
		*o = make_order(a, c, power_failures, stream_of(a, POINT_CRASH));
	return power_failures;
}

bool aim_choose(struct aim *a, const struct file_call *c, struct fault_order *o)
{
	const unsigned nemeses = c->at_ns < a->start_ns ? 0 : fault_nemesis_aimable(a->net, c->at_ns);
	const unsigned crashes = nemeses & FAULT_NEMESIS_CRASHES;

	a->calls++;
	track_recovery(&a->node[c->node], c->at_ns);
	if (!nemeses || (!a->faults_left && !a->reaction.calls_left))
		return false;
	fault_nemesis_skip(a->net, c->at_ns);
	if (a->reaction.calls_left)
		return end_reaction(a, c, nemeses, o);
	if (is_spared(&a->node[c->node], c->at_ns))
		return false;
	if (crashes && choose_among(a, c, crashes, o))
		return true;
	return nemeses & FAULT_NEMESIS_DISK && call_can_fail(c) && choose_among(a, c, FAULT_NEMESIS_DISK, o);
}

void aim_note_exit(struct aim *a, size_t node)
{
	struct aim_node *n = &a->node[node];

	if (n->state != NODE_DOWN)
		n->was_interrupted = n->state == NODE_RECOVERING;
	n->state = NODE_DOWN;
	if (node == a->reaction.node)
		a->reaction.calls_left = 0;
}
