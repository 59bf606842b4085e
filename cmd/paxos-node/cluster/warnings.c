/* See warnings.h. */
#include "cmd/paxos-node/cluster/warnings.h"
#include "lib/base/err.h"

static const uint64_t GRACE_NS = 3 * UINT64_C(1000000000);

void vote_warnings_init(struct vote_warnings *warnings, const struct voter *voter)
{
	*warnings = (struct vote_warnings){ .voter = voter, .started_ns = node_now(voter->node) };
}

void vote_warnings_log_readmission(const struct vote_warnings *warnings)
{
	/* It is normal for a joiner to wait for admission. */
	if (warnings->voter->is_joiner || node_was_outsider(warnings->voter->node))
		return;
	warn("node '%s' has lost its directory or missed the cluster's first start: "
	     "it does not vote until the other members re-admit it", node_id(warnings->voter->node));
}

static bool is_in_grace_period(const struct vote_warnings *warnings)
{
	return node_now(warnings->voter->node) - warnings->started_ns < GRACE_NS;
}

static void check_quorum_conflict(struct vote_warnings *warnings)
{
	const char *name = paxos_quorums_conflict(warnings->voter->core);
	const char *self;

	if (!name || is_in_grace_period(warnings))
		return;
	self = node_id(warnings->voter->node);
	warnings->logged_conflict = true;
	if (strcmp(name, self) == 0) {
		warn("node '%s' uses the cluster's quorums: its own options apply once all members have them", self);
		return;
	}
	if (paxos_conflict_is_size(warnings->voter->core))
		warn("node '%s' does not vote: '%s' was started with other initial members; give all nodes the same list", self, name);
	else
		warn("node '%s' does not vote: its quorum options differ from those of '%s'", self, name);
	/* The conflict is why the node waits, so the other warning would mislead. */
	warnings->logged_waiting = true;
}

/* The list of names helps an operator who has started only some of the initial members. */
static void check_missing_peers(struct vote_warnings *warnings)
{
	const struct paxos *core = warnings->voter->core;
	struct buf names = {};

	if (!paxos_unheard(core, 0) || is_in_grace_period(warnings))
		return;
	warnings->logged_waiting = true;
	for (size_t i = 0; paxos_unheard(core, i); i++) {
		if (i)
			buf_puts(&names, ", ");
		buf_printf(&names, "'%s'", paxos_unheard(core, i));
	}
	warn("node '%s' has an empty directory and does not vote until it hears from %.*s, "
	     "in case it has voted before%s", node_id(warnings->voter->node), (int)names.len, names.at,
	     node_knows_of_data(warnings->voter->node) ? "" : "; " PAXOS_FOUNDING_ADVICE);
	buf_release(&names);
}

void vote_warnings_check(struct vote_warnings *warnings)
{
	if (node_was_outsider(warnings->voter->node) || node_has_other_initial_members(warnings->voter->node))
		return;
	if (!warnings->logged_conflict)
		check_quorum_conflict(warnings);
	if (!warnings->logged_waiting && !warnings->voter->may_vote && !warnings->voter->is_joiner)
		check_missing_peers(warnings);
}
