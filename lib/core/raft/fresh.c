/*
 * fresh: whose word counts, and what a node does that has lost its directory.
 *
 * It has forgotten its vote and what it acknowledged, and so it is another server to Raft, which happens to have the name of
 * one that is gone.  So a directory has an incarnation, and a server is a name and an incarnation: an answer counts where it
 * names the one that the configuration names.  The directories of the first members have it too, but neither name it: their
 * answers, and those of nodes that know no incarnations, are as they always were.
 *
 *	a joiner        names its own in each answer; the entry that makes it a voter names that
 *	a new directory of a first member       does not vote, nor does what it acknowledges count, before it knows that it is
 *	                the first of its name: it asks all voters (hello).  Who is asked notes the incarnation, for good, and then
 *	                answers whether it knows another.  A majority that knows none, itself counted, lets it vote, for good,
 *	                and so do all voters of a later configuration; it goes on saying hello to those who have not answered yet
 *	one that forgot, as somebody knows another, or as the configuration names another      waits to be let in anew: the
 *	                leader makes it a learner, by an entry that names its new incarnation and that a majority of the others
 *	                commits, and a voter once it has caught up
 *
 * To Raft that is one server that leaves, for good, and one that joins, one at a time (dissertation 4.1).  It would not do to
 * count it as soon as it has caught up: the vote that the one before it gave in a later term may be on its way still, and
 * makes a leader that does not know what the new one helped to commit.  Now who has the entry does not count that vote, and
 * who has it not finds no majority: of those who committed it one would have to vote for a shorter log.
 *
 * Those who let it in are a majority: of two voters neither can be let in by the other.
 *
 * With founding_wait_ns a majority is not enough, because two empty directories would confirm each other.  The node votes when all
 * initial members have replied.  If some stay silent for the whole wait, it asks to be let in where it has seen a running cluster.
 * Otherwise it votes with the majority, unless wait_for_all is set.
 *
 * What a majority cannot know: that a member took part that none of them ever heard of.  So without the wait, where one of three
 * begins with the second, loses its directory before the third was ever there, and comes back while the second is away, it votes, and
 * what the two had acknowledged may be lost.  Who was let in itself has lost what it noted, but it knows that there is a cluster: it
 * says of each first member that it knows it.  The only first member has nobody to ask: if others have joined it since, it
 * has to come back as one that joins.
 */
#include "lib/core/raft/core.h"

#include <assert.h>

/* --- Whom we have met --- */

static struct raft_member *find_met(struct raft *r, const char *name)
{
	for (uint32_t i = 0; i < r->mets; i++)
		if (raft_name_is(r->met[i].name, name))
			return &r->met[i];
	return NULL;
}

/* Where there is no room one that is a member no more gives way. */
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

static void note(struct raft *r, const char *name, uint64_t incarnation)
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

/* --- What we are --- */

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

void raft_fresh_config(struct raft *r, const struct raft_member *self)
{
	r->named = self ? self->incarnation : 0;
	r->word = r->born && r->named == 0 ? 0 : r->incarnation;
	r->voter = self && self->voter && r->named == r->word;
	r->stranger = self ? self->voter && !r->voter : r->incarnation && raft_config_latest(r)->count == 0;
	r->forgot |= r->stranger && r->named;
	if (r->incarnation)
		r->hello_ns = r->now_ns;
}

static void found_out(struct raft *r, bool votes)
{
	r->born = votes;
	r->forgot = !votes;
	r->out->votes = true;
	raft_config_use(r);
}

/*
 * Who was a voter by its incarnation stays one where a later configuration names none: the leader of that knew none.  What is
 * not committed may be undone, and then it is a stranger again.  It notes its own name: it never vouches for an unknown
 * directory, even after it has left and joined again without being named.
 */
void raft_fresh_committed(struct raft *r)
{
	const struct raft_member *self = raft_config_find(raft_config_committed(r), r->id);

	if (!self || !self->voter || self->incarnation != r->incarnation)
		return;
	r->out->votes |= !r->born;
	r->born = true;
	r->forgot = false;
	note(r, r->id, r->incarnation);
}

/* All other voters of now, if there are any: most of the first members may have left. */
static bool all_told(const struct raft *r)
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

void raft_fresh_established(struct raft *r, const char *peer)
{
	if (r->forgot || !r->options.founding_wait_ns)
		return;
	r->established = true;
	/* The cluster has outgrown the initial members, so their replies prove nothing. */
	if (r->options.initial.count && !raft_config_find(&r->options.initial, peer))
		found_out(r, false);
}

static void judge_with_wait(struct raft *r, bool all, bool majority)
{
	/* Where all initial members lost their directories, later members need a moment to make themselves heard. */
	bool listens = r->options.wait_for_all && r->peers > 0 && !r->established;

	if (all) {
		if (!listens || r->now_ns - r->started_ns >= 2 * r->options.election_max_ns)
			found_out(r, true);
		return;
	}
	if (!r->wait_ends_ns && (majority || r->established))
		r->wait_ends_ns = r->now_ns + r->options.founding_wait_ns;
	if (r->wait_ends_ns && r->now_ns >= r->wait_ends_ns && (r->established || !r->options.wait_for_all))
		found_out(r, !r->established);
}

const char *raft_unheard(const struct raft *r, size_t at)
{
	for (uint32_t i = 0; i < r->peers; i++)
		if (r->peer[i].voter && !r->peer[i].told && at-- == 0)
			return r->peer[i].name;
	return NULL;
}

/*
 * The majority is one of the first members; of a joiner that was made a voter without its incarnation, of those now.  If the
 * others have left since, it is the only one.  But the leader of an established cluster names each joiner: a configuration
 * that does not is an old one, which has an earlier directory as its voter.
 */
void raft_fresh_judge(struct raft *r)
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
		judge_with_wait(r, told == voters || all_told(r), told > voters / 2);
	else if (told > voters / 2 || all_told(r))
		found_out(r, !r->established);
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

void raft_fresh_tick(struct raft *r)
{
	if (r->now_ns < r->hello_ns)
		return;
	r->hello_ns = UINT64_MAX;
	raft_fresh_judge(r);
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
 * Who asks for our vote may have joined since the configuration that we know; it asks again when we say hello.  And who has not
 * even one forgot: a joiner is given one before it is a voter.
 */
void raft_asked_in_vain(struct raft *r, const char *peer)
{
	if (r->incarnation == 0)
		return;
	if (!r->forgot && raft_config_latest(r)->count == 0)
		found_out(r, false);
	hello(r, peer);
	raft_start_timer(r);
}

void raft_recv_hello(struct raft *r, const struct raft_message *m)
{
	struct raft_peer *p = raft_peer_find(r, m->peer);
	const struct raft_member *met = find_met(r, m->peer);
	struct raft_message *reply;
	/* A named directory has not seen the first start, so the one that it met may already have been a replacement. */
	bool late = r->named != 0 || find_met(r, r->id);

	if (!p || !p->member || m->incarnation == 0)
		return;
	if (m->forgot) {
		p->forgot = m->incarnation;
		raft_promote(r);
		return;
	}
	/* Who forgot itself cannot tell, nor who has left: nobody told it of those who came since. */
	if ((r->stranger && r->forgot) || !raft_config_find(raft_config_latest(r), r->id))
		return;
	reply = raft_send(r, m->peer, RAFT_HELLO_OK);
	reply->asked = m->incarnation;
	reply->incarnation = r->incarnation;
	reply->known = p->named ? p->named != m->incarnation : late || (met && met->incarnation != m->incarnation);
	reply->after_persist = true;
	if (reply->known)
		return;
	note(r, m->peer, m->incarnation);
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
	note(r, m->peer, m->incarnation);
	if (m->known && r->stranger && !r->forgot)
		found_out(r, false);
	raft_fresh_judge(r);
}

/* --- Answers --- */

/* What another directory of it acknowledged says nothing of this one. */
void raft_take_word(struct raft *r, struct raft_peer *p, uint64_t incarnation)
{
	if (incarnation == p->incarnation)
		return;
	raft_peer_begin(r, p);
	p->incarnation = incarnation;
}
