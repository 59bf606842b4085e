/*
 * joiner: checks that a joining node is reachable and fit to join.
 *
 * While a join waits, the leader sends the node `status`, which every release answers, and adds it after a reply.  The
 * join fails if the node falls silent before it becomes a voter, or if it belongs to another cluster, whose log ours
 * would overwrite.  A member that lost its directory is exempt: the protocol re-admits it after any absence.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/inside.h"

#include <stdio.h>
#include <stdlib.h>

enum { JOINERS_MAX = MEMBERS_MAX, WHY_BYTES = WIRE_NAME_BYTES_MAX + 160 };

static const uint64_t SILENCE_NS = 5 * UINT64_C(1000000000);

struct joiner {
	char name[WIRE_NAME_BYTES_MAX + 1];
	uint64_t asked_ns;              /* time of the last status request */
	uint64_t heard_ns;              /* time of the last reply, or else of the first request */
	bool is_there;                  /* it has sent an acceptable status */
	char why[WHY_BYTES];            /* why the join fails, or "" */
};

static struct joiner *find(struct node *n, const char *name)
{
	for (size_t i = 0; i < n->joiners; i++)
		if (!strcmp(n->joiner[i].name, name))
			return &n->joiner[i];
	return NULL;
}

static struct joiner *add(struct node *n, const char *name)
{
	struct joiner *j;

	if (!n->joiner)
		n->joiner = must_calloc(JOINERS_MAX, sizeof(*n->joiner));
	if (n->joiners == JOINERS_MAX)
		return NULL;
	j = &n->joiner[n->joiners++];
	*j = (struct joiner){ .asked_ns = n->now_ns, .heard_ns = n->now_ns };
	snprintf(j->name, sizeof(j->name), "%s", name);
	version_ask(n, name);
	return j;
}

bool joiner_is_there(struct node *n, const char *name, uint64_t deadline_ns, const char **why)
{
	struct members all;
	const struct member *m;
	struct joiner *j = find(n, name);
	/* The node that forwarded the request waits for one request timeout, so a silence is reported earlier. */
	uint64_t silence = earlier(n->options->request_timeout_ns / 5 * 4, SILENCE_NS);
	uint64_t left = deadline_ns > n->now_ns ? deadline_ns - n->now_ns : 0;

	*why = NULL;
	n->protocol->members(n->p, &all);
	m = members_find(&all, name);
	if (!strcmp(name, n->id) || (m && m->incarnation))
		return true;
	if (!j && !(j = add(n, name)))
		return false;
	if (n->now_ns - j->asked_ns >= silence / 8) {
		version_ask(n, name);
		j->asked_ns = n->now_ns;
	}
	/* A node is silent while it loads a large snapshot, so allow it more time. */
	if ((j->is_there || m) && silence < left / 2)
		silence = left / 2;
	if (!*j->why && n->now_ns - j->heard_ns >= silence)
		snprintf(j->why, sizeof(j->why), j->is_there || m ?
			 "node '%s' stopped answering before it had caught up, and was not taken in" :
			 "node '%s' does not answer, and was not taken in: is it started with --join, and does each netfault "
			 "know it (kv net peer)?", name);
	*why = *j->why ? j->why : NULL;
	return j->is_there && !*why;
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

enum { VOTERS, CLUSTER, BALLOT, CLUSTER_ID, LAST_INDEX, FIELDS };

/* Clusters are told apart by their ids (identity.c), else by their numbers (cluster.c), else by their members. */
static bool is_elsewhere(struct node *n, const struct wire_value *field)
{
	uint64_t number = 0, id = 0, last = 0;
	struct members ours;
	bool any, known;

	wire_u64(&field[CLUSTER], &number);
	wire_u64(&field[CLUSTER_ID], &id);
	wire_u64(&field[LAST_INDEX], &last);
	n->protocol->members(n->p, &ours);
	known = knows_voters(&field[VOTERS], &ours, &any);
	if (!any && !last)
		return false;           /* a blank node follows any leader */
	if (id)
		return id != n->identity.id;
	if (number != n->cluster)
		return number || any;
	return !number && any && !known;
}

static uint64_t needed_version(const struct node *n)
{
	if (identity_is_id(n->identity.id))
		return NODE_VERSION;
	return n->machine->version && version_is_there(n) ? 2 : 0;
}

static void look_at(struct node *n, struct joiner *j, const struct wire_line *line)
{
	struct wire_value field[FIELDS];
	bool paxos = !strcmp(n->protocol->name, "paxos");

	wire_body(WIRE_NAMES("voters", "cluster", "ballot", "cluster_id", "last_index"), line->body, field);
	if (paxos != (field[BALLOT].kind != WIRE_ABSENT))
		snprintf(j->why, sizeof(j->why), "node '%s' is a %s-node, and the members are not", j->name, paxos ? "raft" : "paxos");
	else if (is_elsewhere(n, field))
		snprintf(j->why, sizeof(j->why), "node '%s' belongs to another cluster: to join this one it needs an empty directory "
			 "and --join", j->name);
}

bool joiner_heard(struct node *n, const struct wire_line *line)
{
	char name[WIRE_NAME_BYTES_MAX + 1];
	struct joiner *j;
	bool status = wire_text_is(line->type, "status_ok");

	/* A node that is still loading replies with an error. */
	if (line->in_reply_to.kind == WIRE_ABSENT || (!status && !wire_text_is(line->type, "error")))
		return false;
	if (status)
		node_heard_version(n, line);
	snprintf(name, sizeof(name), "%.*s", (int)line->src.len, line->src.p);
	j = find(n, name);
	if (!j)
		return true;
	j->heard_ns = n->now_ns;
	*j->why = '\0';
	/* Do not check a learner: its log may so far reach only to an old configuration. */
	if (status && !j->is_there && !driver_member(n, name))
		look_at(n, j, line);
	if (status && !*j->why && version_says(line) < needed_version(n))
		snprintf(j->why, sizeof(j->why), "node '%s' is of an older release, which does not understand what the log here has: "
			 "upgrade it first", j->name);
	j->is_there |= status && !*j->why;
	n->changed = true;
	return true;
}

/* --- Cleanup --- */

void joiner_forget(struct node *n)
{
	for (size_t i = n->joiners; i-- > 0;)
		if (!admin_joins(n, n->joiner[i].name))
			n->joiner[i] = n->joiner[--n->joiners];
}

void joiner_release(struct node *n)
{
	free(n->joiner);
}
