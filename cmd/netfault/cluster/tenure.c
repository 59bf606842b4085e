/* tenure: see tenure.h */
#include "cmd/netfault/cluster/tenure.h"
#include "lib/base/err.h"

enum { NAMED_MAX = 3 };         /* nodes of a cluster, and clusters, in a refusal */

struct group {
	struct tenant *const *tenant;
	size_t count;
};

/* A cluster with nodes that are up.  The nodes that have no id and no relation to another cluster count as one. */
struct claimant {
	const struct tenant *first;
	size_t voters, voters_up;
	bool has_data, has_served, is_rejected, has_restore_option;
};

static bool lists(const struct tenant *t, const struct tenant *other)
{
	struct wire_value voter;
	struct wire_walk walk;

	if (!t->voter_count || !wire_walk_init(&walk, (struct wire_text){ t->voters.at, t->voters.len }))
		return false;
	while (wire_walk_next(&walk, &voter))
		if (wire_is(&voter, other->end->name))
			return true;
	return false;
}

/* --- The clusters --- */

/* A node without an id that lists a cluster's node, or is listed by one, is about to enter that cluster or to be refused by it. */
static bool stands_for_cluster(struct group g, const struct tenant *t)
{
	if (!t->is_current || t->cluster_id)
		return t->is_current;
	for (size_t i = 0; i < g.count; i++) {
		const struct tenant *other = g.tenant[i];

		if (other->is_current && other->cluster_id && (lists(t, other) || lists(other, t)))
			return false;
	}
	return t->voter_count || t->has_data;
}

static void add_node(struct claimant *c, const struct tenant *t)
{
	if (t->voter_count > c->voters) {
		c->first = t;
		c->voters = t->voter_count;
	}
	c->voters_up += lists(t, t);
	c->has_data |= t->has_data;
	c->has_served |= t->has_served;
	c->is_rejected |= t->is_rejected;
	c->has_restore_option |= t->has_restore_option;
}

/* A cluster that has served through a node that is now down, or has another directory, has still served. */
static void note_service(struct group g)
{
	bool has_served = false;

	for (size_t i = 0; i < g.count; i++)
		has_served |= g.tenant[i]->is_holder && (g.tenant[i]->has_served || g.tenant[i]->end->was_chosen);
	for (size_t i = 0; i < g.count; i++)
		g.tenant[i]->has_served = has_served && g.tenant[i]->is_holder;
}

/* `found` has room for one claimant per tenant.  Returns their number. */
static size_t find_claimants(struct group g, struct claimant *found)
{
	size_t count = 0;

	note_service(g);
	for (size_t i = 0; i < g.count; i++) {
		const struct tenant *t = g.tenant[i];
		size_t at = 0;

		if (!stands_for_cluster(g, t))
			continue;
		while (at < count && found[at].first->cluster_id != t->cluster_id)
			at++;
		if (at == count)
			found[count++] = (struct claimant){ .first = t };
		add_node(&found[at], t);
	}
	return count;
}

static bool is_node_of(const struct claimant *c, const struct tenant *t)
{
	return t->is_current && t->cluster_id == c->first->cluster_id;
}

/* Counts the voters of `former` that are now nodes of the claimant. */
static size_t count_taken(struct group g, const struct claimant *c, const struct tenant *former)
{
	size_t taken = 0;

	for (size_t i = 0; i < g.count; i++)
		taken += is_node_of(c, g.tenant[i]) && lists(former, g.tenant[i]);
	return taken;
}

static bool has_quorum(const struct claimant *c)
{
	return 2 * c->voters_up > c->voters;
}

/* --- The rules --- */

/*
 * True if the cluster of `former` has lost its majority to the claimant for good.  A claimant that is neither restored nor lists
 * that node may consist of emptied nodes with a wrong list.
 */
static bool displaces(struct group g, const struct claimant *c, const struct tenant *former)
{
	if (!c->first->is_restored && !lists(c->first, former))
		return false;
	return c->first->cluster_id && has_quorum(c) && 2 * count_taken(g, c, former) > former->voter_count;
}

/* True if the operator has made a node of the rival the start of a new cluster, and the rival cannot serve. */
static bool succeeds(struct group g, const struct claimant *c, const struct claimant *rival)
{
	return c->first->is_restored && has_quorum(c) && !has_quorum(rival) && count_taken(g, c, rival->first);
}

/* A cluster that has data, or is the larger one, may be the one that the clients mean. */
static bool outweighs(const struct claimant *c, const struct claimant *rival)
{
	if (rival->has_data)
		return c->has_served && c->voters > rival->voters;
	if (!rival->first->cluster_id)
		return c->has_served || c->has_data || c->voters >= rival->voters;
	if (!c->first->cluster_id && rival->has_served)
		return false;
	return c->voters > rival->voters || (c->voters == rival->voters && (c->has_data || c->has_served));
}

static bool prevails(struct group g, const struct claimant *c, const struct claimant *rival)
{
	if (displaces(g, c, rival->first) != displaces(g, rival, c->first))
		return displaces(g, c, rival->first);
	if (c->is_rejected != rival->is_rejected)
		return rival->is_rejected;
	if (succeeds(g, c, rival) != succeeds(g, rival, c))
		return succeeds(g, c, rival);
	return outweighs(c, rival) && !outweighs(rival, c);
}

static const struct claimant *find_winner(struct group g, const struct claimant *all, size_t count)
{
	for (const struct claimant *c = all; c < all + count; c++) {
		size_t beaten = 0;

		for (const struct claimant *rival = all; rival < all + count; rival++)
			beaten += rival != c && prevails(g, c, rival);
		if (beaten == count - 1)
			return c;
	}
	return nullptr;
}

/* True if the claimant has appeared while this node of the holder is down, and nothing shows that it is meant to replace it. */
static bool is_newcomer(struct group g, const struct claimant *c, const struct tenant *holder)
{
	if (holder->is_current || (!holder->has_served && !holder->has_data))
		return false;
	if (c->has_restore_option || (c->first->is_restored && count_taken(g, c, holder)))
		return false;
	/* A node without an id that lists the holder's node waits for it by itself. */
	return c->first->cluster_id || !lists(c->first, holder);
}

/* Returns a node of the holder for whose return another cluster must wait, or nullptr. */
static const struct tenant *find_absent_holder(struct group g, const struct claimant *c)
{
	for (size_t i = 0; i < g.count; i++) {
		const struct tenant *t = g.tenant[i];

		if (t->is_holder && t->cluster_id != c->first->cluster_id && (c->is_rejected || is_newcomer(g, c, t)) && !displaces(g, c, t))
			return t;
	}
	return nullptr;
}

/* True if the node is down, and its cluster has other nodes that are up, none of which has it as a voter. */
static bool has_left(struct group g, const struct tenant *t)
{
	bool has_witness = false;

	for (size_t i = 0; i < g.count && !t->is_current; i++) {
		const struct tenant *other = g.tenant[i];

		if (!other->is_current || other->cluster_id != t->cluster_id)
			continue;
		if (lists(other, t))
			return false;
		has_witness |= lists(other, other);
	}
	return has_witness;
}

/* A cluster without an id may never get one, so it rejects no rival. */
static void install(struct group g, const struct tenant *winner)
{
	for (size_t i = 0; i < g.count; i++) {
		struct tenant *t = g.tenant[i];

		t->is_holder = t->cluster_id == winner->cluster_id && (t->cluster_id || stands_for_cluster(g, t)) && !has_left(g, t);
		if (t->is_holder) {
			t->is_rejected = false;
			continue;
		}
		t->end->was_chosen &= t->is_current && !t->cluster_id;
		t->is_rejected |= t->is_current && t->cluster_id && winner->cluster_id;
	}
}

/* A cluster that has merely connected first is no better than its rivals, so the operator may stop either. */
static void release_unused_holder(struct group g)
{
	for (size_t i = 0; i < g.count; i++)
		g.tenant[i]->is_holder &= g.tenant[i]->has_served;
}

/* --- Refusals --- */

static void put_nodes(struct buf *text, struct group g, const struct claimant *c)
{
	size_t named = 0;

	for (size_t i = 0; i < g.count; i++) {
		const struct tenant *t = g.tenant[i];

		if (!is_node_of(c, t) || !stands_for_cluster(g, t) || named > NAMED_MAX)
			continue;
		buf_puts(text, named ? "," : "");
		buf_puts(text, named++ < NAMED_MAX ? t->end->name : "...");
	}
}

static void explain_ambiguity(struct buf *text, struct group g, const struct claimant *all, size_t count)
{
	buf_printf(text, "the nodes at this address belong to %zu clusters (", count);
	for (size_t i = 0; i < count && i < NAMED_MAX; i++) {
		buf_puts(text, i ? "; " : "");
		put_nodes(text, g, &all[i]);
	}
	buf_puts(text, "): stop the nodes of the wrong cluster, or select a node with --to");
}

static void explain_absence(struct buf *text, struct group g, const struct claimant *rejected, const struct tenant *holder)
{
	buf_printf(text, "the cluster of '%s' is down, and another cluster (", holder->end->name);
	put_nodes(text, g, rejected);
	buf_puts(text, ") does not replace it: start its nodes");
	if (holder->end->role == ROUTER_PEER)
		buf_puts(text, ", or remove each with 'kv net forget'");
}

/* --- The verdict --- */

struct tenure_verdict tenure_decide(struct tenant *const *all, size_t count, struct buf *refusal)
{
	const struct group g = { all, count };
	struct claimant *claimants = must_calloc(count + 1, sizeof(*claimants));
	const size_t clusters = find_claimants(g, claimants);
	const struct claimant *winner = find_winner(g, claimants, clusters);
	const struct tenant *absent = winner ? find_absent_holder(g, winner) : nullptr;
	struct tenure_verdict verdict = { .has_clusters = clusters > 0 };

	if (absent) {
		explain_absence(refusal, g, winner, absent);
	} else if (winner) {
		verdict.winner = winner->first;
		install(g, verdict.winner);
	} else if (clusters) {
		explain_ambiguity(refusal, g, claimants, clusters);
		release_unused_holder(g);
	}
	free(claimants);
	return verdict;
}

/* A node that waits to join has no voters, and refuses requests by itself. */
bool tenure_admits(const struct tenant *winner, const struct tenant *t)
{
	if (!t->is_current)
		return false;
	if (t->cluster_id || t->is_holder)
		return t->is_holder;
	return lists(t, winner) || (!t->voter_count && !t->has_data);
}
