/* aim: see aim.h. */
#include "lib/netfault/points/aim.h"
#include "lib/base/err.h"
#include "lib/core/fault/aimed.h"

#include <math.h>

enum { CHANCE, MOMENT, ERROR, ORDER };  /* the random numbers of a choice */

enum {
	WRITE = 1 << FAULT_CALL_WRITE, FLUSH = 1 << FAULT_CALL_FLUSH, CREATE = 1 << FAULT_CALL_CREATE, RENAME = 1 << FAULT_CALL_RENAME,
	UNLINK = 1 << FAULT_CALL_UNLINK, TRUNCATE = 1 << FAULT_CALL_TRUNCATE, SEND = 1 << FAULT_CALL_SEND,
};

enum {
	FOCUSES = 5,
	FIRST_CALLS = 8,                /* of a run: there is little to lose yet */
	SPARED_CALLS = 8,               /* of a kind after its fault, so that the server makes progress */
	RECURRING_MIN = 12,             /* keeps faults for the kinds that have not appeared yet */
};

/* Most data is lost by a crash after a call that destroys something, or by an error of a flush. */
static const unsigned focus[POINT_FAULTS][FOCUSES] = {
	[POINT_CRASH] = { CREATE | FLUSH, UNLINK | SEND, WRITE | SEND, TRUNCATE | UNLINK, RENAME },
	[POINT_ERROR] = { WRITE, FLUSH, CREATE | RENAME | UNLINK | TRUNCATE, FLUSH, FLUSH | RENAME },
};

bool aim_is_active(const struct aim *a)
{
	return fault_nemesis_kinds(a->net) & (FAULT_NEMESIS_CRASHES | FAULT_NEMESIS_DISK);
}

/* Returns the fraction of the run's timed faults that these nemeses start. */
static double fraction_of(const struct aim *a, unsigned nemeses)
{
	return (double)__builtin_popcount(nemeses) / __builtin_popcount(fault_nemesis_kinds(a->net));
}

/* Returns the call that fails, or the call after which the crash happens. */
static enum fault_call tested_type(const struct point_kind *kind, enum point_fault fault, enum fault_moment moment)
{
	return fault == POINT_CRASH && moment == FAULT_BEFORE ? kind->previous_call : kind->call;
}

static double cube(double x)
{
	return x * x * x;
}

/* Near the end of the faults, there is nothing left to spare a call for. */
static double weight_of(const struct aim *a, const struct file_call *c, enum point_fault fault, enum fault_call type)
{
	if (!(focus[fault][a->seed % FOCUSES] >> type & 1))
		return cube((double)c->at_ns / (double)a->end_ns);
	return a->calls > FIRST_CALLS ? 1 : 0.25;
}

/* A large server has hundreds of kinds, so these faults may grow only with the logarithm of their number. */
static double early_chance(uint64_t chances, uint64_t kinds_of_type)
{
	return fmin(0.7, 2.5 / fmax(1, (double)kinds_of_type)) / cube((double)chances);
}

static double steady_chance(const struct aim *a, const struct file_call *c, const struct point_kind *kind)
{
	const double interval_ns = (double)c->at_ns / (double)kind->count;

	return fmin(0.5, interval_ns / (double)a->every_ns / fmax(RECURRING_MIN, (double)a->kinds->recurring));
}

static enum fault_moment choose_moment(const struct file_call *c, enum point_fault fault, struct fault_stream s)
{
	if (c->type == FAULT_CALL_SEND)
		return FAULT_AFTER;
	if (fault == POINT_CRASH && c->type == FAULT_CALL_WRITE && c->spans_pages && fault_below(s, MOMENT, 2))
		return FAULT_DURING;
	return FAULT_BEFORE;
}

static struct fault_order make_order(struct aim *a, const struct file_call *c, unsigned nemeses, struct fault_stream s)
{
	struct fault_order o = fault_nemesis_aim(a->net, c->at_ns, nemeses, c->node, (struct fault_stream){ fault_bits(s, ORDER) });
	const bool needs_space = c->type == FAULT_CALL_WRITE || c->type == FAULT_CALL_CREATE;

	if (!o.nodes)
		die_of_memory(FAULT_HOST_BYTES_MAX);
	if (o.disk.error && needs_space && fault_below(s, ERROR, 2))
		o.disk.error = FAULT_DISK_ENOSPC;
	o.trigger.call = c->type;
	kinds_pattern(o.trigger.file, c->path);
	return o;
}

static bool choose_among(struct aim *a, const struct file_call *c, struct point_kind *kind, unsigned nemeses, struct fault_order *o)
{
	const enum point_fault fault = nemeses == FAULT_NEMESIS_DISK ? POINT_ERROR : POINT_CRASH;
	const struct fault_stream s = { fault_bits(fault_stream(a->seed, "aim", "", 0, "", 0), a->calls * POINT_FAULTS + fault) };
	const enum fault_moment moment = choose_moment(c, fault, s);
	const enum fault_call type = tested_type(kind, fault, moment);
	double chance;

	if (!kind->chances[fault]++)
		a->kinds_of_type[fault][type]++;
	chance = early_chance(kind->chances[fault], a->kinds_of_type[fault][type]) + steady_chance(a, c, kind);
	chance *= weight_of(a, c, fault, type) * fmin(1, 2 * fraction_of(a, nemeses));
	if (a->calls <= a->spared_until[0])
		chance /= 4;
	if (kind->count <= kind->spared_until || fault_unit(s, CHANCE) >= chance)
		return false;
	kind->spared_until = kind->count + SPARED_CALLS;
	a->spared_until[0] = a->spared_until[1];
	a->spared_until[1] = a->calls + 2 * (uint64_t)SPARED_CALLS;
	*o = make_order(a, c, nemeses, s);
	o->trigger.moment = moment;
	return true;
}

bool aim_choose(struct aim *a, const struct file_call *c, struct point_kind *kind, struct fault_order *o)
{
	const unsigned nemeses = c->at_ns < a->start_ns ? 0 : fault_nemesis_aimable(a->net, c->at_ns);
	const unsigned crashes = nemeses & FAULT_NEMESIS_CRASHES;

	a->calls++;
	if (nemeses)
		fault_nemesis_skip(a->net, c->at_ns);
	if (crashes && choose_among(a, c, kind, crashes, o))
		return true;
	return nemeses & FAULT_NEMESIS_DISK && c->type != FAULT_CALL_SEND && choose_among(a, c, kind, FAULT_NEMESIS_DISK, o);
}
