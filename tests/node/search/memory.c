/*
 * Tiny memory budgets. They may delay or refuse a write that grows the state, but no read, renewal or delete. The state of a
 * node stays within its budget. The other checks cover the rest: a refused write has no effect, a small minority does not stop
 * the others, and all requests work again with a larger budget.
 */
#include "tests/node/search/judge.h"

#include <inttypes.h>
#include <sys/param.h>

enum {
	AMPLE_KB = 1 << 20,             /* so that no run depends on the machine */
	REQUESTS_BEYOND = 3,            /* of the largest size, by which the state may exceed the budget */
};

bool memory_is_tight(const struct node *n)
{
	return n->budget_kb || n->bit & set.weak_memory || (set.memory_kb && n->bit & set.tight && !world.ending);
}

uint64_t memory_budget_kb(const struct node *n)
{
	if (!memory_is_tight(n))
		return AMPLE_KB;
	if (n->bit & set.weak_memory)
		return set.weak_memory_kb;
	return n->budget_kb ? n->budget_kb : set.memory_kb;
}

/* A node reads its budget only at its start. */
void memory_lift_budgets(void)
{
	EACH_NODE(n, set.memory_kb ? set.tight & running_nodes() : 0)
		operator_crash(n, 0, false);
}

/* The state may take three fifths of a tiny budget.  The copies of the largest register count as state too. */
void memory_limit_to_state(struct node *n)
{
	n->budget_kb = ((2 * n->report.state_bytes + 8 * n->report.register_bytes) >> 10) + 64;
	world.lacked_memory = true;
	operator_crash(n, 0, false);
}

bool memory_may_lack(void)
{
	return set.memory_kb || set.weak_memory || world.lacked_memory;
}

bool memory_is_refusal(const json_t *reply)
{
	return code_of(reply) == UNAVAILABLE && has_reason(reply, "memory_full");
}

/* A node with less room than its leader may have stalled, and the quorum may need it.  Registers differ between the nodes. */
static bool all_have_equal_room(void)
{
	EACH_NODE(n, world.all)
		if (!(n->bit & set.tight) || n->report.register_bytes)
			return false;
	return true;
}

void memory_judge_refusal(const struct call *c)
{
	bool adds_nothing = has_type(c->request, "read") || has_type(c->request, "list") || has_type(c->request, "keep") ||
			    has_type(c->request, "delete") || has_type(c->request, "release");

	if (!set.memory_kb && !set.weak_memory)
		found("a request is refused although a quorum has memory", "%s gets %s", shown(c->request), shown(c->reply));
	else if (adds_nothing && all_have_equal_room())
		found("full memory refuses a request that adds nothing", "%s gets %s", shown(c->request), shown(c->reply));
}

/* A follower accepts entries until its leader has learned that it is short of room, so all of one burst may arrive. */
static size_t tolerated_excess_bytes(void)
{
	static size_t measured, burst, most;

	for (; measured < call_count; measured++) {
		size_t bytes = json_dumpb(calls[measured]->request, nullptr, 0, 0);
		bool continues_burst = measured && calls[measured]->sent_ns == calls[measured - 1]->sent_ns;

		burst = bytes + (continues_burst ? burst : 0);
		most = MAX(most, MAX(burst + bytes, REQUESTS_BEYOND * bytes));
	}
	return most;
}

/* A restored state may be above the budget from the start. */
void memory_judge_use(const struct node *n)
{
	uint64_t budget = memory_budget_kb(n) << 10;

	if (n->report.state_bytes > budget && !n->budget_kb && !history->inherited &&
	    n->report.state_bytes > budget + tolerated_excess_bytes())
		found("the state exceeds the memory budget", "%s has %" PRIu64 " of %" PRIu64 " bytes", n->name,
		      n->report.state_bytes, budget);
}
