/*
 * joiner: is the node there that is to join?
 *
 * While a join waits at the leader, it asks that node for its status, which nodes of every release tell to whoever asks.  It is
 * taken in once it has answered.  One that then falls silent before it votes is given up, and so is one that belongs elsewhere:
 * it would take our log in place of its own.
 *
 * A member that lost its directory is none of them: the protocol takes it in anew, however long it is away.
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
	uint64_t asked_ns;              /* the last time */
	uint64_t heard_ns;              /* its last answer; before the first, when it was first asked */
	bool is_there;                  /* it has told its status */
	char why[WHY_BYTES];            /* it is given up; "": it is not */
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
	/* One that loads a large snapshot says nothing meanwhile. */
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

/* --- Its answer --- */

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

	/* One that is still loading says so by an error. */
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
	/* A learner may have read no further than to members of long ago. */
	if (status && !j->is_there && !driver_member(n, name))
		look_at(n, j, line);
	if (status && !*j->why && version_says(line) < needed_version(n))
		snprintf(j->why, sizeof(j->why), "node '%s' is of an older release, which does not understand what the log here has: "
			 "upgrade it first", j->name);
	j->is_there |= status && !*j->why;
	n->changed = true;
	return true;
}

/* --- The end --- */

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
