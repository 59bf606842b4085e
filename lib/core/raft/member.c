/*
 * member: join, promotion and leave, one server at a time (dissertation 4.1, 4.2).
 *
 * "Majorities of the old and new configurations overlap" only while one server comes or goes at once: so a
 * change waits until the one before is committed, and until an entry of this term is, or two leaders could
 * have changes under way that do not see each other (Ongaro's note of 2015, "bug in single-server
 * membership changes").
 */
#include "lib/core/raft/core.h"

#include <assert.h>
#include <string.h>

static enum raft_refusal may_change(const struct raft *r)
{
	if (r->state != RAFT_IS_LEADER)
		return RAFT_NOT_LEADER;
	if (raft_transferring(r))
		return RAFT_TRANSFERRING;
	if (r->commit < r->term_start)
		return RAFT_TOO_EARLY;
	return raft_config_pending(r) ? RAFT_CHANGE_PENDING : RAFT_TAKEN;
}

static enum raft_refusal change(struct raft *r, const struct raft_config *config)
{
	if (!raft_append(r, RAFT_APPEND_CONFIG, config))
		return RAFT_LOG_FULL;
	raft_replicate_all(r);
	return RAFT_TAKEN;
}

/* 4.2.1: a new server first gets the log as a "non-voting member": it may have far to go. */
static enum raft_refusal join(struct raft *r, const char *name)
{
	struct raft_config config = *raft_config_latest(r);
	struct raft_member *m;

	if (raft_config_find(&config, name))
		return RAFT_ALREADY;
	if (config.count == RAFT_MEMBERS_MAX)
		return RAFT_TOO_MANY;
	m = &config.member[config.count++];
	memset(m, 0, sizeof(*m));
	raft_name_set(m->name, name);
	return change(r, &config);
}

void raft_join(struct raft *r, const char *name)
{
	assert(name[0]);
	r->out->refused = may_change(r);
	if (r->out->refused == RAFT_TAKEN)
		r->out->refused = join(r, name);
}

static uint32_t voters_of(const struct raft_config *config)
{
	uint32_t voters = 0;

	for (uint32_t i = 0; i < config->count; i++)
		voters += config->member[i].voter;
	return voters;
}

/*
 * Those who are left have to be a majority as they are now: who is not heard may have no vote yet, and who lost its directory
 * waits to be let in.
 */
static enum raft_refusal may_go_on(struct raft *r, const struct raft_config *config)
{
	uint32_t count = r->voter && raft_config_find(config, r->id);
	bool waits = false;

	for (uint32_t i = 0; i < r->peers; i++) {
		const struct raft_peer *p = &r->peer[i];

		if (!p->voter || !raft_config_find(config, p->name))
			continue;
		if (!raft_counts(p))
			waits = true;
		else if (p->match == 0 || raft_is_silent(r, p))
			r->out->missing = p->name;
		else
			count++;
	}
	if (count > voters_of(config) / 2)
		return RAFT_TAKEN;
	if (waits)
		return RAFT_CHANGE_PENDING;
	/* A new leader has not heard them all. */
	return r->now_ns - r->campaign_ns < r->options.election_min_ns ? RAFT_TOO_EARLY : RAFT_MISSING;
}

static enum raft_refusal leave(struct raft *r, const char *name)
{
	struct raft_config config = *raft_config_latest(r);
	const struct raft_member *m = raft_config_find(&config, name);
	enum raft_refusal refused = RAFT_TAKEN;
	bool voter = m && m->voter;
	size_t at;

	if (!m)
		return RAFT_NO_SUCH_MEMBER;
	if (voter && voters_of(&config) == 1)
		return RAFT_LAST_VOTER;
	at = (size_t)(m - config.member);
	config.count--;
	memmove(&config.member[at], &config.member[at + 1], (config.count - at) * sizeof(*config.member));
	if (voter)
		refused = may_go_on(r, &config);
	return refused ? refused : change(r, &config);
}

void raft_leave(struct raft *r, const char *name)
{
	r->out->refused = may_change(r);
	if (r->out->refused == RAFT_TAKEN)
		r->out->refused = leave(r, name);
}

/*
 * 4.2.1: "each round replicates all the log entries present in the leader's log at the start of the round
 * ... if the last round lasts less than an election timeout, then the leader adds the new server".
 */
void raft_catch_up(struct raft *r, struct raft_peer *p)
{
	uint64_t took = r->now_ns - p->catchup_ns, timeout = r->options.election_min_ns;

	if (p->voter || p->match < p->catchup_index)
		return;
	/* With a slow disk or link no round is that short under load, so a steady lag is enough. */
	p->caught_up = took <= timeout || (took <= p->catchup_took_ns + timeout && p->catchup_took_ns <= took + timeout);
	/* So is keeping up with the majority. */
	p->caught_up |= p->match < r->log.last && p->match >= r->commit;
	p->catchup_took_ns = took;
	p->catchup_index = r->log.last;
	p->catchup_ns = r->now_ns;
}

static bool needs_change(const struct raft *r, const struct raft_peer *p)
{
	if (!p->member || raft_is_silent(r, p))
		return false;
	return raft_lost(p) || (!p->voter && p->caught_up);
}

/* The first who lost its directory, and answers, becomes a learner; or the first learner that has caught up a voter. */
void raft_promote(struct raft *r)
{
	struct raft_config config;
	const struct raft_peer *p = NULL;

	if (r->out->append != RAFT_APPEND_NONE || may_change(r) != RAFT_TAKEN)
		return;
	for (uint32_t i = 0; i < r->peers && !p; i++)
		if (needs_change(r, &r->peer[i]))
			p = &r->peer[i];
	if (!p)
		return;
	config = *raft_config_latest(r);
	for (uint32_t i = 0; i < config.count; i++) {
		if (!raft_name_is(p->name, config.member[i].name))
			continue;
		config.member[i].voter = !raft_lost(p);
		config.member[i].incarnation = p->incarnation;
	}
	/* A full log takes no change: then it stays as it is. */
	if (raft_append(r, RAFT_APPEND_CONFIG, &config))
		raft_replicate_all(r);
}

/*
 * 4.2.2: a removed leader manages a cluster of which it is no part, "it does not count itself in
 * majorities", and "steps down once the Cnew entry is committed". Its followers are told of the commit, and
 * the one that has most is told to go ahead, so that nobody waits for a timeout.
 */
void raft_step_out(struct raft *r)
{
	struct raft_peer *next;

	if (r->voter || r->commit < r->term_start || raft_config_pending(r))
		return;
	next = raft_best_voter(r);
	if (next)
		raft_send_timeout_now(r, next);
	raft_become_follower(r, r->term, "");
}
