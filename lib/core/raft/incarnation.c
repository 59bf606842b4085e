/*
 * incarnation: decides whose votes and acknowledgements count, and re-admits a node that has lost its directory.
 *
 * Such a node has forgotten its vote and its acknowledgements.  To Raft it is a new server with the name of an old one.
 * So each directory has an incarnation, and a server is a name plus an incarnation.  A reply counts only if it carries
 * the incarnation that the configuration records.  The initial members' directories have incarnations too, but replies
 * and configurations omit them, so they look like nodes of a release without incarnations.
 *
 * - A joiner states its incarnation in each reply, and the entry that makes it a voter records it.
 * - An initial member with a new directory neither votes nor counts for commitment until it knows that it is the first
 *   of its name.  It sends hello to all voters.  Each stores the incarnation durably, then replies whether it knows
 *   another.  The node becomes a voter for good once a majority, counting itself, or all voters of a later
 *   configuration know no other.  It keeps sending hello to the voters that have not replied.
 * - A node "forgot" if a peer or the configuration has another incarnation for its name.  It waits for re-admission:
 *   the leader makes it a learner, by an entry that records the new incarnation and that a majority of the others
 *   commits, and makes it a voter once it has caught up.
 *
 * To Raft, one server leaves for good and another joins, one at a time (dissertation 4.1).  Counting the node as soon
 * as it has caught up would be unsafe: its predecessor's vote in a later term may still be in flight, and could elect a
 * leader that lacks what the new incarnation helped to commit.  With the entry, a candidate that has it ignores that
 * vote.  A candidate without it finds no majority, because a node that committed the entry would have to vote for a
 * shorter log.  Re-admission needs a majority without the node, so neither of two voters can re-admit the other.
 *
 * With founding_wait_ns a majority is not enough, because two empty directories would confirm each other.  The node
 * votes when all initial members have replied.  If some stay silent for the whole wait, it asks for re-admission if it
 * has seen a running cluster.  Otherwise it votes with the majority, unless wait_for_all is set.
 *
 * Limits: a majority cannot know of a member that none of its nodes has met.  Without the wait, suppose that n1 and n2
 * start, n1 loses its directory before n3 ever runs, and n1 returns while n2 is down.  Then n1 votes, and writes that
 * n1 and n2 acknowledged may be lost.  A re-admitted node has lost its list of incarnations, but knows that the cluster
 * exists, so it reports every initial member as known.  A sole initial member has nobody to ask: if others have joined
 * since, it must return as a joiner.
 */
#include "lib/core/raft/core.h"

#include <assert.h>

/* --- Known incarnations of peers --- */

static struct raft_member *find_met(struct raft *r, const char *name)
{
	for (uint32_t i = 0; i < r->mets; i++)
		if (raft_name_is(r->met[i].name, name))
			return &r->met[i];
	return NULL;
}

/* When the table is full, the entry of a former member is replaced. */
void raft_load_met(struct raft *r, const char *name, uint64_t incarnation)
{
	struct raft_member *met = find_met(r, name);

	for (uint32_t i = 0; !met && r->mets == RAFT_PEERS_MAX && i < r->mets; i++)
		if (!raft_config_find(raft_config_latest(r), r->met[i].name))
			met = &r->met[i];
	if (!met)
		met = &r->met[r->mets++];
	assert(r->mets <= RAFT_PEERS_MAX);
	raft_name_set(met->name, name);
	met->incarnation = incarnation;
}

static void record_met(struct raft *r, const char *name, uint64_t incarnation)
{
	if (incarnation == 0 || find_met(r, name))
		return;
	raft_load_met(r, name, incarnation);
	r->out->met = find_met(r, name);
}

const struct raft_member *raft_met_at(const struct raft *r, size_t at)
{
	return at < r->mets ? &r->met[at] : NULL;
}

/* --- This node's own status --- */

void raft_load_incarnation(struct raft *r, uint64_t incarnation)
{
	assert(!r->started);
	r->incarnation = incarnation;
	r->born = false;
	raft_config_use(r);
}

void raft_load_votes(struct raft *r, bool votes)
{
	assert(!r->started);
	r->born = votes;
	r->forgot = !votes;
	raft_config_use(r);
}

bool raft_votes(const struct raft *r)
{
	return r->born;
}

bool raft_forgot(const struct raft *r)
{
	return r->stranger && r->forgot;
}

void raft_incarnation_config(struct raft *r, const struct raft_member *self)
{
	r->named = self ? self->incarnation : 0;
	r->word = r->born && r->named == 0 ? 0 : r->incarnation;
	r->voter = self && self->voter && r->named == r->word;
	r->stranger = self ? self->voter && !r->voter : r->incarnation && raft_config_latest(r)->count == 0;
	r->forgot |= r->stranger && r->named;
	if (r->incarnation)
		r->hello_ns = r->now_ns;
}

static void decide_voting(struct raft *r, bool votes)
{
	r->born = votes;
	r->forgot = !votes;
	r->out->votes = true;
	raft_config_use(r);
}

/*
 * A node that a committed configuration made a voter by incarnation stays one if a later configuration records no
 * incarnations, because that leader did not support them.  An uncommitted configuration may be undone, so it does not
 * count.  The node also records its own name as met: it then never vouches for an unknown directory, even after it has
 * left and joined again without being named.
 */
void raft_incarnation_committed(struct raft *r)
{
	const struct raft_member *self = raft_config_find(raft_config_committed(r), r->id);

	if (!self || !self->voter || self->incarnation != r->incarnation)
		return;
	r->out->votes |= !r->born;
	r->born = true;
	r->forgot = false;
	record_met(r, r->id, r->incarnation);
}

/* True if there are other current voters and all have vouched for this node.  Most initial members may have left. */
static bool all_vouched(const struct raft *r)
{
	bool any = false;

	for (uint32_t i = 0; i < r->peers; i++) {
		if (r->peer[i].voter && !r->peer[i].told)
			return false;
		any |= r->peer[i].voter;
	}
	return any;
}

void raft_load_established(struct raft *r)
{
	assert(!r->started);
	r->established = true;
}

void raft_incarnation_established(struct raft *r, const char *peer)
{
	if (r->forgot || !r->options.founding_wait_ns)
		return;
	r->established = true;
	/* The cluster has outgrown the initial members, so their replies prove nothing. */
	if (r->options.initial.count && !raft_config_find(&r->options.initial, peer))
		decide_voting(r, false);
}

static void check_with_wait(struct raft *r, bool all, bool majority)
{
	/* If all initial members lost their directories, later members need a moment to make contact. */
	bool listens = r->options.wait_for_all && r->peers > 0 && !r->established;

	if (all) {
		if (!listens || r->now_ns - r->started_ns >= 2 * r->options.election_max_ns)
			decide_voting(r, true);
		return;
	}
	if (!r->wait_ends_ns && (majority || r->established))
		r->wait_ends_ns = r->now_ns + r->options.founding_wait_ns;
	if (r->wait_ends_ns && r->now_ns >= r->wait_ends_ns && (r->established || !r->options.wait_for_all))
		decide_voting(r, !r->established);
}

const char *raft_unheard(const struct raft *r, size_t at)
{
	for (uint32_t i = 0; i < r->peers; i++)
		if (r->peer[i].voter && !r->peer[i].told && at-- == 0)
			return r->peer[i].name;
	return NULL;
}

/*
 * Decides whether a new directory may vote.  It needs a majority of the initial members or, for a joiner that became a
 * voter without its incarnation, of the current voters, of which it may be the only one left.  But the leader of an
 * established cluster records each joiner's incarnation: a configuration without it is old, and means an earlier
 * directory.
 */
void raft_incarnation_check(struct raft *r)
{
	const struct raft_config *all = r->options.initial.count ? &r->options.initial : raft_config_latest(r);
	uint32_t voters = 0, told = 0;

	if (!r->stranger || r->forgot)
		return;
	for (uint32_t i = 0; i < all->count; i++) {
		const struct raft_peer *p = raft_peer_find(r, all->member[i].name);

		voters += all->member[i].voter;
		told += all->member[i].voter && (raft_name_is(r->id, all->member[i].name) || (p && p->told));
	}
	if (r->options.founding_wait_ns && r->options.initial.count)
		check_with_wait(r, told == voters || all_vouched(r), told > voters / 2);
	else if (told > voters / 2 || all_vouched(r))
		decide_voting(r, !r->established);
}

/* --- Hello --- */

static bool is_asked(struct raft *r, const struct raft_peer *p)
{
	if (!p->voter)
		return false;
	if (r->stranger)
		return r->forgot || !p->told;
	return r->voter && r->word == 0 && p->named == 0 && !p->told && !find_met(r, p->name);
}

static void hello(struct raft *r, const char *peer)
{
	struct raft_message *m = raft_send(r, peer, RAFT_HELLO);

	m->incarnation = r->incarnation;
	m->forgot = r->stranger && r->forgot;
	m->after_persist = true;
}

void raft_incarnation_tick(struct raft *r)
{
	if (r->now_ns < r->hello_ns)
		return;
	r->hello_ns = UINT64_MAX;
	raft_incarnation_check(r);
	if (r->stranger && !r->forgot && r->options.wait_for_all && r->options.initial.count)
		r->hello_ns = r->now_ns + r->options.heartbeat_ns;
	for (uint32_t i = 0; i < r->peers; i++) {
		if (!is_asked(r, &r->peer[i]))
			continue;
		hello(r, r->peer[i].name);
		r->hello_ns = r->now_ns + (r->stranger ? r->options.heartbeat_ns : r->options.election_max_ns);
	}
}

/*
 * Handles a vote request that this node may not answer.  The candidate may be missing from the configuration known
 * here; hello makes it ask again.  A node without any configuration forgot: a joiner gets one before it is a voter.
 */
void raft_incarnation_vote_requested(struct raft *r, const char *peer)
{
	if (r->incarnation == 0)
		return;
	if (!r->forgot && raft_config_latest(r)->count == 0)
		decide_voting(r, false);
	hello(r, peer);
	raft_start_timer(r);
}

void raft_recv_hello(struct raft *r, const struct raft_message *m)
{
	struct raft_peer *p = raft_peer_find(r, m->peer);
	const struct raft_member *met = find_met(r, m->peer);
	struct raft_message *reply;
	/* A named directory missed the cluster's first start, so the incarnation that it met may be a replacement. */
	bool late = r->named != 0 || find_met(r, r->id);

	if (!p || !p->member || m->incarnation == 0)
		return;
	if (m->forgot) {
		p->forgot = m->incarnation;
		raft_promote(r);
		return;
	}
	/* A node that forgot cannot vouch for others.  Nor can one that has left, which knows no later members. */
	if ((r->stranger && r->forgot) || !raft_config_find(raft_config_latest(r), r->id))
		return;
	reply = raft_send(r, m->peer, RAFT_HELLO_OK);
	reply->asked = m->incarnation;
	reply->incarnation = r->incarnation;
	reply->known = p->named ? p->named != m->incarnation : late || (met && met->incarnation != m->incarnation);
	reply->after_persist = true;
	if (reply->known)
		return;
	record_met(r, m->peer, m->incarnation);
	if (r->state == RAFT_IS_PRE_CANDIDATE)
		raft_hurry(r);
}

void raft_recv_hello_ok(struct raft *r, const struct raft_message *m)
{
	struct raft_peer *p = raft_peer_find(r, m->peer);

	if (m->asked != r->incarnation || r->incarnation == 0)
		return;
	if (p)
		p->told = !m->known;
	record_met(r, m->peer, m->incarnation);
	if (m->known && r->stranger && !r->forgot)
		decide_voting(r, false);
	raft_incarnation_check(r);
}

/* --- Replies --- */

/* Resets a peer's progress when its incarnation changes: the old directory's acknowledgements no longer count. */
void raft_peer_set_incarnation(struct raft *r, struct raft_peer *p, uint64_t incarnation)
{
	if (incarnation == p->incarnation)
		return;
	raft_peer_begin(r, p);
	p->incarnation = incarnation;
}
