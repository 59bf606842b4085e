/* readmission: see readmission.h. */
#include "lib/core/raft/extensions/readmission.h"
#include "lib/core/raft/rules/term.h"
#include "lib/core/raft/state/cluster.h"
#include "lib/core/raft/state/output.h"

#include <assert.h>

static const struct raft_config *latest_config(const struct raft_server *s)
{
	return raft_configs_latest(&s->configs);
}

static bool is_undecided(const struct raft_server *s)
{
	return s->self.is_unconfirmed && !s->self.needs_readmission;
}

static bool awaits_readmission(const struct raft_server *s)
{
	return s->self.is_unconfirmed && s->self.needs_readmission;
}

/* --- The decision of a new directory --- */

static void decide(struct raft_server *s, bool may_vote)
{
	assert(is_undecided(s));
	s->self.may_vote = may_vote;
	s->self.needs_readmission = !may_vote;
	s->out->votes = true;
	raft_cluster_configure(s);
}

/* True if there are other voters, and all have vouched.  This case matters after most initial members have left. */
static bool all_voters_have_vouched(const struct raft_server *s)
{
	bool has_voter = false;

	for (uint32_t i = 0; i < s->peer_count; i++) {
		if (!s->peer[i].is_voter)
			continue;
		if (!s->peer[i].identity.has_vouched)
			return false;
		has_voter = true;
	}
	return has_voter;
}

/* This server counts too. */
static uint32_t count_vouching_voters(struct raft_server *s, const struct raft_config *config)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < config->count; i++) {
		const struct raft_member *m = &config->member[i];
		const struct raft_peer *p = raft_peer_find(s, m->name);

		if (m->voter && (raft_name_is(m->name, s->self.name) || (p && p->identity.has_vouched)))
			count++;
	}
	return count;
}

static uint32_t count_emptied_voters(const struct raft_server *s)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < s->peer_count; i++)
		count += s->peer[i].is_voter && s->peer[i].identity.is_emptied && !s->peer[i].identity.has_vouched;
	return count;
}

/* If all initial members have lost their directories, the later members need time to make contact. */
static bool listens_for_later_members(const struct raft_readmission *readmission)
{
	const struct raft_server *s = readmission->server;

	return s->options.wait_for_all && s->peer_count > 0 && !readmission->is_established && !readmission->has_no_later_members &&
	       s->now_ns - readmission->started_ns < 2 * s->options.election_max_ns;
}

static void decide_with_wait(struct raft_readmission *readmission, bool all_have_vouched, bool majority_has_vouched)
{
	struct raft_server *s = readmission->server;

	if (all_have_vouched) {
		if (!listens_for_later_members(readmission))
			decide(s, true);
		return;
	}
	if (readmission->wait_ends_ns == 0 && (majority_has_vouched || readmission->is_established))
		readmission->wait_ends_ns = s->now_ns + s->options.founding_wait_ns;
	if (readmission->wait_ends_ns == 0 || s->now_ns < readmission->wait_ends_ns)
		return;
	if (readmission->is_established)
		decide(s, false);
	else if (!s->options.wait_for_all && !readmission->is_postponed)
		decide(s, true);
}

/*
 * An initial member needs a majority of the initial members.  A joiner that a stored configuration promotes without its
 * incarnation needs a majority of the current voters.  But the leader of an established cluster records every joiner's
 * incarnation, so there a configuration without it is old, and means a former directory.
 */
static void try_to_decide(struct raft_readmission *readmission)
{
	struct raft_server *s = readmission->server;
	bool is_initial_member = s->options.initial.count > 0;
	const struct raft_config *config = is_initial_member ? &s->options.initial : latest_config(s);
	uint32_t voters, vouching;
	bool all_have_replied;

	if (!is_undecided(s))
		return;
	voters = raft_config_count_voters(config);
	vouching = count_vouching_voters(s, config);
	all_have_replied = vouching == voters ||
			   (vouching > voters / 2 && vouching + count_emptied_voters(s) == voters && !readmission->is_established);
	if (is_initial_member && s->options.founding_wait_ns > 0)
		decide_with_wait(readmission, all_have_replied || all_voters_have_vouched(s), vouching > voters / 2);
	else if (vouching > voters / 2 || all_voters_have_vouched(s))
		decide(s, !readmission->is_established);
}

/* The directories that vouched for this server were empty, and their members have their data again. */
static void give_up_vote(struct raft_server *s)
{
	s->self.may_vote = false;
	s->self.needs_readmission = true;
	s->out->votes = true;
	raft_cluster_configure(s);
	raft_become_follower(s);
}

void raft_readmission_start(struct raft_readmission *readmission)
{
	readmission->started_ns = readmission->server->now_ns;
	try_to_decide(readmission);
}

void raft_readmission_note_established(struct raft_readmission *readmission, const char *sender)
{
	struct raft_server *s = readmission->server;

	if (!is_undecided(s) || s->options.founding_wait_ns == 0)
		return;
	readmission->is_established = true;
	/* The cluster has grown beyond its initial members, so their replies prove nothing. */
	if (s->options.initial.count > 0 && !raft_config_find(&s->options.initial, sender))
		decide(s, false);
}

/* --- Sending hello --- */

static void send_hello(struct raft_server *s, const char *peer)
{
	struct raft_message *hello = raft_send(s, peer, RAFT_HELLO);

	hello->forgot = awaits_readmission(s);
	hello->after_persist = true;
}

/* A confirmed initial member still greets the initial members that it has never seen, so that each knows the other. */
static bool needs_hello(const struct raft_server *s, const struct raft_peer *p)
{
	if (!p->is_voter)
		return false;
	if (s->self.is_unconfirmed)
		return s->self.needs_readmission || !p->identity.has_vouched;
	return s->self.is_voter && s->self.reported_incarnation == 0 && p->identity.configured_incarnation == 0 &&
	       !p->identity.has_vouched && !raft_identity_find_known(&s->self, p->name);
}

void raft_readmission_tick(struct raft_readmission *readmission)
{
	struct raft_server *s = readmission->server;

	if (s->now_ns < s->self.review_ns)
		return;
	s->self.review_ns = UINT64_MAX;
	try_to_decide(readmission);
	/* The wait for later members ends without any message. */
	if (is_undecided(s) && s->options.wait_for_all && s->options.initial.count > 0)
		s->self.review_ns = s->now_ns + s->options.heartbeat_ns;
	for (uint32_t i = 0; i < s->peer_count; i++) {
		if (!needs_hello(s, &s->peer[i]))
			continue;
		send_hello(s, s->peer[i].name);
		s->self.review_ns = s->now_ns + (s->self.is_unconfirmed ? s->options.heartbeat_ns : s->options.election_max_ns);
	}
}

/*
 * The candidate may be missing from this server's configuration, and would then never get a hello.  A server without any
 * configuration has lost its directory, because a joiner receives one before it becomes a voter.
 */
void raft_readmission_note_candidate(struct raft_readmission *readmission, const char *candidate)
{
	struct raft_server *s = readmission->server;

	if (!s->self.is_unconfirmed || s->self.incarnation == 0)
		return;
	if (is_undecided(s) && latest_config(s)->count == 0)
		decide(s, false);
	send_hello(s, candidate);
	election_timer_reset(&s->timer, s->now_ns);
}

/* --- Receiving hello and its reply --- */

static bool knows_another_directory(const struct raft_server *s, const struct raft_peer *p, uint64_t incarnation)
{
	const struct raft_member *known = raft_identity_find_known(&s->self, p->name);
	/* A server that was admitted by incarnation has missed the cluster's start, so it may know only a replacement. */
	bool has_joined_later = s->self.configured_incarnation != 0 || raft_identity_find_known(&s->self, s->self.name);

	if (p->identity.configured_incarnation != 0)
		return p->identity.configured_incarnation != incarnation;
	return has_joined_later || (known && known->incarnation != incarnation);
}

static void reply_to_hello(struct raft_server *s, const struct raft_peer *p, const struct raft_message *hello)
{
	bool is_known = !p->is_voter || knows_another_directory(s, p, hello->incarnation);
	struct raft_message *reply = raft_send(s, p->name, RAFT_HELLO_OK);

	reply->asked = hello->incarnation;
	reply->known = is_known;
	reply->after_persist = true;
	if (is_known)
		return;
	raft_identity_add_known(&s->self, latest_config(s), p->name, hello->incarnation, s->out);
	/* The sender may be able to vote now. */
	if (s->state == RAFT_IS_PRE_CANDIDATE)
		raft_expedite_election(s);
}

static void reply_as_emptied(struct raft_server *s, const struct raft_message *hello)
{
	struct raft_message *reply = raft_send(s, hello->peer, RAFT_HELLO_OK);

	reply->asked = hello->incarnation;
	reply->forgot = true;
	reply->after_persist = true;
}

bool raft_readmission_receive_hello(struct raft_readmission *readmission, const struct raft_message *hello)
{
	struct raft_server *s = readmission->server;
	struct raft_peer *p = raft_peer_find(s, hello->peer);

	if (!p || !p->is_member || hello->incarnation == 0)
		return false;
	if (hello->forgot) {
		p->identity.unadmitted_incarnation = hello->incarnation;
		return true;
	}
	/* A server that has lost its directory cannot vouch.  Nor can a removed one, which knows no later members. */
	if (!awaits_readmission(s) && raft_config_find(latest_config(s), s->self.name))
		reply_to_hello(s, p, hello);
	else if (awaits_readmission(s) && s->options.wait_for_all && !readmission->is_established && s->log.last == 0)
		reply_as_emptied(s, hello);
	return false;
}

void raft_readmission_receive_hello_reply(struct raft_readmission *readmission, const struct raft_message *reply)
{
	struct raft_server *s = readmission->server;
	struct raft_peer *p = raft_peer_find(s, reply->peer);

	if (s->self.incarnation == 0 || reply->asked != s->self.incarnation)
		return;
	if (p && reply->forgot)
		p->identity.is_emptied = true;
	else if (p)
		p->identity.has_vouched = !reply->known;
	if (!reply->forgot)
		raft_identity_add_known(&s->self, latest_config(s), reply->peer, reply->incarnation, s->out);
	if (reply->known && is_undecided(s))
		decide(s, false);
	else if (reply->known && reply->established && s->self.may_vote && s->log.last == 0)
		give_up_vote(s);
	try_to_decide(readmission);
}
