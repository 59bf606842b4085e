/*
 * joiner: checks that a joining node is reachable and fit to join.
 *
 * While a join waits, the leader sends the node `status`, which every release answers, and adds it after a reply.  The
 * join fails if the node falls silent before it becomes a voter, or if it belongs to another cluster, whose log ours
 * would overwrite.  A member that lost its directory is exempt: the protocol re-admits it after any absence.
 */
#include "lib/node/requests/joiner.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/requests/progress.h"

#include <stdio.h>
#include <stdlib.h>

enum { JOINERS_MAX = MEMBERS_MAX, WHY_BYTES = WIRE_NAME_BYTES_MAX + 192 };

static const uint64_t SILENCE_NS = 5 * UINT64_C(1000000000);

struct joiner {
	char name[WIRE_NAME_BYTES_MAX + 1];
	uint64_t asked_ns;              /* time of the last status request */
	uint64_t replied_ns;            /* time of the last reply, or else of the first request */
	uint64_t round_index, round_ns; /* it is catching up to the commit index of that time */
	uint64_t caught_up_ns;          /* when it finished a short round; 0: not yet */
	bool is_fit;                    /* it has sent an acceptable status */
	char why[WHY_BYTES];            /* why the join fails, or "" */
};

struct joiners {
	const struct requests *requests;
	struct joiner *joiner;
	size_t count;
};

struct joiners *joiners_new(const struct requests *r)
{
	struct joiners *all = must_calloc(1, sizeof(*all));

	all->requests = r;
	return all;
}

void joiners_free(struct joiners *all)
{
	free(all->joiner);
	free(all);
}

void joiners_retain(struct joiners *all, bool (*is_wanted)(const struct requests *, const char *name))
{
	for (size_t i = all->count; i-- > 0;)
		if (!is_wanted(all->requests, all->joiner[i].name))
			all->joiner[i] = all->joiner[--all->count];
}

static struct joiner *find(struct joiners *all, struct wire_text name)
{
	for (size_t i = 0; i < all->count; i++)
		if (wire_text_is(name, all->joiner[i].name))
			return &all->joiner[i];
	return nullptr;
}

/* --- Catching up --- */

static uint64_t complete_index(const struct requests *r, const char *name)
{
	struct standing standing;
	const struct member *member;

	consensus_standing(r->consensus, &standing);
	member = members_find(&standing.members, name);
	return member ? standing.complete[member - standing.members.member] : 0;
}

/* A learner that keeps up receives new entries for ever.  That is not progress of a join that waits for something else. */
uint64_t joiner_progress_ns(struct joiners *all, const char *name)
{
	const struct requests *r = all->requests;
	struct joiner *j = find(all, wire_text_of(name));
	uint64_t now_ns = r->env->now_ns, delivered_ns = outbox_entries_delivered_ns(r->outbox, name);

	if (!j || !delivered_ns)
		return 0;
	if (!j->caught_up_ns && complete_index(r, name) >= j->round_index) {
		if (j->round_index && now_ns - j->round_ns < r->env->options->request_timeout_ns)
			j->caught_up_ns = now_ns;
		j->round_index = r->view->commit;
		j->round_ns = now_ns;
	}
	if (!j->caught_up_ns)
		return delivered_ns;
	return later(earlier(delivered_ns, j->caught_up_ns), outbox_delivered_ns(r->outbox, name, LANE_TRANSFERS));
}

/* --- Checking --- */

static struct joiner *add(struct joiners *all, const char *name)
{
	const struct requests *r = all->requests;
	struct joiner *j;

	if (!all->joiner)
		all->joiner = must_calloc(JOINERS_MAX, sizeof(*all->joiner));
	if (all->count == JOINERS_MAX)
		return nullptr;
	j = &all->joiner[all->count++];
	*j = (struct joiner){ .asked_ns = r->env->now_ns, .replied_ns = r->env->now_ns };
	snprintf(j->name, sizeof(j->name), "%s", name);
	consensus_ask_status(r->consensus, name);
	return j;
}

bool joiner_is_fit(struct joiners *all, const char *name, uint64_t deadline_ns, const char **why)
{
	const struct requests *r = all->requests;
	struct members members;
	const struct member *m;
	struct joiner *j = find(all, wire_text_of(name));
	/* The node that forwarded the request waits for one request timeout, so a silence is reported earlier. */
	uint64_t silence = earlier(r->env->options->request_timeout_ns / 5 * 4, SILENCE_NS);
	uint64_t now_ns = r->env->now_ns, left = deadline_ns > now_ns ? deadline_ns - now_ns : 0;

	*why = nullptr;
	consensus_members(r->consensus, &members);
	m = members_find(&members, name);
	if (env_is_self(r->env, name) || (m && m->incarnation))
		return true;
	if (!j)
		j = add(all, name);
	if (!j)
		return false;
	if (now_ns - j->asked_ns >= silence / 8) {
		consensus_ask_status(r->consensus, name);
		j->asked_ns = now_ns;
	}
	/* A node is silent while it loads a large snapshot, so allow it more time. */
	if ((j->is_fit || m) && silence < left / 2)
		silence = left / 2;
	if (!*j->why && now_ns - j->replied_ns >= silence)
		snprintf(j->why, sizeof(j->why), j->is_fit || m ?
			 "node '%s' was not added: it stopped responding before it caught up" :
			 "node '%s' was not added: it does not respond; "
			 "check that it runs (kv net start, or --join at a hub) and that each netfault has its address (kv net peer)", name);
	*why = *j->why ? j->why : nullptr;
	return j->is_fit && !*why;
}

/* --- The joiner's reply --- */

static bool knows_voters(const struct wire_value *voters, const struct members *ours, bool *any)
{
	struct wire_walk walk;
	struct wire_value item;
	char name[WIRE_NAME_BYTES_MAX + 1];

	*any = false;
	if (voters->kind != WIRE_OTHER || !wire_walk_init(&walk, voters->json))
		return false;
	while (wire_walk_next(&walk, &item)) {
		*any = true;
		if (wire_string(&item, name, WIRE_NAME_BYTES_MAX) && members_find(ours, name))
			return true;
	}
	return false;
}

enum { VOTERS, CLUSTER, BALLOT, CLUSTER_ID, LAST_INDEX, ROLE, FIELDS };

/* Clusters differ in their cluster ids, or else in their restore ids, or else in their members. */
static bool is_in_other_cluster(const struct requests *r, const char *name, const struct wire_value *field)
{
	uint64_t restore_id = 0, id = 0, last = 0;
	struct members ours;
	bool any, known;

	wire_u64(&field[CLUSTER], &restore_id);
	wire_u64(&field[CLUSTER_ID], &id);
	wire_u64(&field[LAST_INDEX], &last);
	consensus_members(r->consensus, &ours);
	known = knows_voters(&field[VOTERS], &ours, &any);
	if (!any && !last)
		return false;           /* a blank node follows any leader */
	if (id)
		return id != r->view->cluster_id;
	if (!last && !restore_id && consensus_has_met_outsider(r->consensus, name))
		return false;           /* an outsider does not vote, so it is blank too */
	if (restore_id != r->view->restore_id)
		return restore_id || any;
	return !restore_id && any && !known;
}

static void check_cluster(const struct requests *r, struct joiner *j, const struct wire_line *line)
{
	struct wire_value field[FIELDS];
	bool paxos = !strcmp(r->env->options->protocol->name, "paxos");

	wire_body(WIRE_NAMES("voters", "cluster", "ballot", "cluster_id", "last_index", "role"), line->body, field);
	/* A damaged node does not state its protocol.  Once it is a learner, it checks the leader before it gives up its files. */
	if (!wire_is(&field[ROLE], "damaged") && paxos != (field[BALLOT].kind != WIRE_ABSENT))
		snprintf(j->why, sizeof(j->why), "node '%s' runs %s-node, but the cluster uses the other protocol",
			 j->name, paxos ? "raft" : "paxos");
	else if (is_in_other_cluster(r, j->name, field))
		snprintf(j->why, sizeof(j->why),
			 "node '%s' belongs to another cluster: to add it, start it with an empty directory and --join",
			 j->name);
}

bool joiner_receive_status(struct joiners *all, const struct wire_line *line)
{
	const struct requests *r = all->requests;
	struct joiner *j = find(all, line->src);

	if (!j)
		return false;
	j->replied_ns = r->env->now_ns;
	*j->why = '\0';
	if (!wire_text_is(line->type, "status_ok"))
		return true;
	/* Do not check a learner: its log may so far reach only to an old configuration. */
	if (!j->is_fit && consensus_membership(r->consensus, j->name) == NOT_A_MEMBER)
		check_cluster(r, j, line);
	if (!*j->why && consensus_stated_release(line) == RELEASE_REFUSED)
		snprintf(j->why, sizeof(j->why), "node '%s' " CONSENSUS_REFUSED_RELEASE, j->name);
	j->is_fit |= !*j->why;
	return true;
}
