/* preference: see preference.h.  The heartbeats cause enough turns, so the class needs no deadline. */
#include "lib/node/requests/preference.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/requests/backlog.h"
#include "lib/node/requests/readiness.h"

#include <stdio.h>
#include <stdlib.h>

/* In units of the probation. */
enum { HOLD = 20, BACKOFF_FACTOR = 3, BACKOFF_MAX = 81, FAILURES_EXPIRE = 200 };

/* A member that has stated a priority. */
struct ranked_peer {
	char name[WIRE_NAME_BYTES_MAX + 1];
	uint64_t priority;
	uint64_t backoff, failed_ns;    /* in units of the probation; the time of the last failure */
	/* At a leader: */
	struct buf readiness;           /* of its latest message */
	const char *obstacle;           /* at the last survey, or else what it waits for */
	uint64_t obstacle_ns;           /* when it last had one */
};

struct preference {
	struct ranked_peer peer[MEMBERS_MAX];
	size_t peers;
	char expected[WIRE_NAME_BYTES_MAX + 1]; /* the last known leader, or the target of this module's transfer */
	uint64_t hold_until_ns;
	/* At a leader, which surveys its followers once per shortest election timeout: */
	uint64_t epoch, first_survey_ns, next_survey_ns;
	uint64_t commit[2];             /* at the last two surveys, the latest first */
	uint64_t silent_ns[MEMBERS_MAX];        /* when the member at this position was last found silent, or 0 */
};

/* Sets of members have one bit per position in the configuration. */
struct survey {
	struct standing standing;
	uint64_t voters, current;       /* current: the voters that reply and do not lag */
	uint64_t settled;               /* the voters that have replied for a while, so a candidate must reach them too */
};

/* --- The table --- */

static struct ranked_peer *find_peer(struct preference *p, struct wire_text name)
{
	for (size_t i = 0; i < p->peers; i++)
		if (wire_text_is(name, p->peer[i].name))
			return &p->peer[i];
	return nullptr;
}

/* Returns nullptr for a sender that is not a member.  A full table reuses the row of a former member. */
static struct ranked_peer *add_peer(struct requests *r, struct wire_text sender)
{
	struct preference *p = r->preference;
	struct ranked_peer added = { .backoff = 1, .obstacle_ns = r->env->now_ns }, *row = p->peer;

	snprintf(added.name, sizeof(added.name), "%.*s", (int)sender.len, sender.p);
	if (consensus_membership(r->consensus, added.name) == NOT_A_MEMBER)
		return nullptr;
	if (p->peers < MEMBERS_MAX)
		row += p->peers++;
	else
		while (consensus_membership(r->consensus, row->name) != NOT_A_MEMBER)
			row++;
	buf_release(&row->readiness);
	*row = added;
	return row;
}

uint64_t preference_priority_of(const struct requests *r, const char *name)
{
	const struct ranked_peer *peer = find_peer(r->preference, wire_text_of(name));

	if (env_is_self(r->env, name))
		return r->env->options->priority;
	return peer ? peer->priority : 0;
}

static bool is_candidate(const struct requests *r, const char *name)
{
	return r->view->leads && preference_priority_of(r, name) > r->env->options->priority;
}

/* --- Holds and failures --- */

/* The hold replaces the backoffs.  They include earlier planned transfers, which a follower cannot tell from failures. */
void preference_hold(struct requests *r)
{
	struct preference *p = r->preference;

	p->hold_until_ns = r->env->now_ns + HOLD * readiness_probation_ns(r);
	for (size_t i = 0; i < p->peers; i++)
		p->peer[i].backoff = 1;
}

static bool holds(const struct requests *r)
{
	return r->env->now_ns < r->preference->hold_until_ns;
}

static uint64_t backoff_of(const struct requests *r, const struct ranked_peer *peer)
{
	return r->env->now_ns - peer->failed_ns < FAILURES_EXPIRE * readiness_probation_ns(r) ? peer->backoff : 1;
}

static void expect_leader(struct preference *p, const char *name)
{
	snprintf(p->expected, sizeof(p->expected), "%s", name);
}

static void count_failure(struct requests *r, struct ranked_peer *peer)
{
	peer->backoff = earlier(BACKOFF_FACTOR * backoff_of(r, peer), BACKOFF_MAX);
	peer->failed_ns = r->env->now_ns;
	if (r->view->leads && r->preference->epoch == r->view->epoch && !r->env->options->quiet)
		warn("node '%s' could not transfer leadership to '%s', which has a higher priority: it retries in %.0f s",
		     r->env->id, peer->name, (double)(peer->backoff * readiness_probation_ns(r)) / 1e9);
}

/* A node that makes way for one with a higher priority has not failed. */
static void note_leader(struct requests *r)
{
	struct preference *p = r->preference;
	struct ranked_peer *replaced;

	if (!*r->view->leader || view_hands_over(r->view) || !strcmp(r->view->leader, p->expected))
		return;
	if (!r->view->leads)
		p->hold_until_ns = 0;
	replaced = find_peer(p, wire_text_of(p->expected));
	if (replaced && !holds(r) && replaced->priority >= preference_priority_of(r, r->view->leader))
		count_failure(r, replaced);
	expect_leader(p, r->view->leader);
}

/* --- Messages --- */

bool requests_transfers_for_priority(const struct requests *r)
{
	return view_hands_over(r->view) && is_candidate(r, r->preference->expected);
}

void requests_put_priority(struct requests *r, const char *dest, struct buf *message)
{
	wire_put_unless_zero(message, "priority", r->env->options->priority);
	if (r->env->options->priority && !strcmp(dest, r->view->leader))
		readiness_put(r, message);
	if (!r->preference->peers || holds(r) || !is_candidate(r, dest))
		return;
	if (!strcmp(dest, r->preference->expected))
		buf_puts(message, ",\"preferred\":true");
	else
		buf_puts(message, ",\"candidate\":true");
}

/* A leader whose links are too slow has failed, so its transfer starts no hold. */
static bool gives_way(const struct requests *r, struct wire_text sender)
{
	char name[WIRE_NAME_BYTES_MAX + 1];

	snprintf(name, sizeof(name), "%.*s", (int)sender.len, sender.p);
	return consensus_is_slow(r->consensus, name);
}

void requests_read_priority(struct requests *r, const struct wire_line *line, const struct wire_value *priority)
{
	enum { CANDIDATE, PREFERRED, READINESS, FIELDS };
	bool is_transfer = wire_text_is(line->type, r->env->options->protocol->transfer_type);
	struct ranked_peer *peer = find_peer(r->preference, line->src);
	struct wire_value field[FIELDS];

	if (!is_transfer && !peer && !priority->kind && !r->env->options->priority)
		return;
	if (!consensus_is_same_cluster(r->consensus, line))
		return;
	if (line->in_reply_to.kind != WIRE_ABSENT) {
		readiness_note_reply(r, line);
		return;
	}
	wire_line_body(WIRE_NAMES("candidate", "preferred", "readiness"), line, field);
	if (is_transfer && !wire_true(&field[PREFERRED]) && !gives_way(r, line->src))
		preference_hold(r);
	if (wire_text_is(line->src, r->view->leader))
		readiness_set_requested(r, wire_true(&field[CANDIDATE]));
	if (!peer && priority->kind)
		peer = add_peer(r, line->src);
	if (!peer)
		return;
	if (!wire_u64(priority, &peer->priority))
		peer->priority = 0;
	peer->readiness.len = 0;
	if (field[READINESS].kind == WIRE_OTHER)
		buf_add(&peer->readiness, field[READINESS].json.p, field[READINESS].json.len);
}

/* --- The leader's decision --- */

/* A Paxos follower confirms that it has no gaps only after it has learned of the commit, which takes another heartbeat. */
static bool lags(const struct preference *p, const struct standing *standing, uint32_t i)
{
	return standing->match[i] <= p->commit[0] || standing->complete[i] < p->commit[1];
}

static void survey_followers(struct requests *r, struct survey *v)
{
	uint64_t now_ns = r->env->now_ns, timeout_ns = r->env->options->election_max_ns;
	uint64_t recovery_ns = READINESS_RECOVERY_POLLS * (r->env->options->election_min_ns + r->env->options->heartbeat_ns);
	struct preference *p = r->preference;

	if (p->epoch != r->view->epoch)
		p->first_survey_ns = now_ns;
	consensus_standing(r->consensus, &v->standing);
	v->voters = v->current = v->settled = 0;
	for (uint32_t i = 0; i < v->standing.members.count; i++) {
		const struct member *m = &v->standing.members.member[i];
		uint64_t bit = (uint64_t)m->voter << i;

		v->voters |= bit;
		if (env_is_self(r->env, m->name))
			v->current |= storage_is_stuck(r->storage) ? 0 : bit;
		else if (now_ns - v->standing.heard_ns[i] > timeout_ns)
			p->silent_ns[i] = now_ns;
		else if (!lags(p, &v->standing, i))
			v->current |= bit;
		if (!p->silent_ns[i] || now_ns - p->silent_ns[i] > recovery_ns)
			v->settled |= bit;
	}
	p->epoch = r->view->epoch;
	p->commit[1] = p->commit[0];
	p->commit[0] = r->view->commit;
}

/* If all disks are slow, the leader's is no reason to keep the leadership. */
static bool is_slow_flush(const struct requests *r, uint64_t flush_ns)
{
	return flush_ns > r->env->options->election_min_ns / 2 && storage_is_faster_than(r->storage, flush_ns / 2);
}

/* Returns nullptr, and fills in the report, if the member at this position could lead now. */
static const char *find_obstacle(const struct requests *r, const struct survey *v, uint32_t position,
				 const struct ranked_peer *peer, struct readiness_report *report)
{
	if (!(v->voters >> position & 1))
		return "not_voter";
	if (r->preference->silent_ns[position] == r->env->now_ns)
		return "silent";
	if (!(v->current >> position & 1))
		return "lagging";
	if (holds(r))
		return "hold";
	if (!readiness_parse((struct wire_text){ peer->readiness.at, peer->readiness.len }, &v->standing.members, report))
		return "not_ready";
	if (is_slow_flush(r, report->flush_ns))
		return "slow_disk";
	if (report->unreachable & v->settled)
		return "cut_off";
	/* With flexible quorums, a leader can commit although too few voters are left for an election. */
	if (!consensus_is_quorum(r->consensus, v->current & ~report->unreachable & ~report->distant, v->voters))
		return "no_quorum";
	return nullptr;
}

/* Returns when the candidate's probation and backoff end, or UINT64_MAX if it has an obstacle. */
static uint64_t review_candidate(struct requests *r, const struct survey *v, uint32_t position, struct ranked_peer *peer)
{
	uint64_t now_ns = r->env->now_ns, probation_ns = readiness_probation_ns(r), stable_since_ns;
	struct readiness_report report;

	peer->obstacle = find_obstacle(r, v, position, peer, &report);
	if (peer->obstacle) {
		peer->obstacle_ns = now_ns;
		return UINT64_MAX;
	}
	stable_since_ns = later(r->preference->silent_ns[position], now_ns - earlier(now_ns, report.uptime_ns));
	stable_since_ns = later(stable_since_ns, later(peer->failed_ns, r->preference->first_survey_ns));
	peer->obstacle = backoff_of(r, peer) > 1 ? "backoff" : "probation";
	return later(peer->obstacle_ns + probation_ns, stable_since_ns + backoff_of(r, peer) * probation_ns);
}

/* A candidate waits for one with a higher priority that is nearly due, which saves an election. */
static void transfer_to_best_candidate(struct requests *r)
{
	uint64_t soon_ns = r->env->now_ns + readiness_probation_ns(r) / 3, best_due_ns = UINT64_MAX;
	const struct ranked_peer *best = nullptr;
	struct survey v;

	survey_followers(r, &v);
	for (uint32_t i = 0; i < v.standing.members.count; i++) {
		const char *name = v.standing.members.member[i].name;
		struct ranked_peer *peer = find_peer(r->preference, wire_text_of(name));
		uint64_t due_ns = is_candidate(r, name) ? review_candidate(r, &v, i, peer) : UINT64_MAX;

		if (due_ns <= soon_ns && (!best || peer->priority > best->priority)) {
			best = peer;
			best_due_ns = due_ns;
		}
	}
	/* The queues of overloaded links would delay the election.  A survey prefers the candidate if its links are faster. */
	if (best_due_ns > r->env->now_ns || backlog_is_overloaded(r))
		return;
	/* note_leader counts a refusal as a failure, as for a Paxos node that is not a proposer. */
	expect_leader(r->preference, best->name);
	if (!consensus_transfer(r->consensus, best->name))
		note_leader(r);
}

const char *preference_obstacle(const struct requests *r, const char *name)
{
	const struct ranked_peer *peer = find_peer(r->preference, wire_text_of(name));

	if (!is_candidate(r, name))
		return nullptr;
	return peer->obstacle ? peer->obstacle : "probation";
}

/* --- The class --- */

static struct queue *open_class(struct requests *r)
{
	r->preference = must_calloc(1, sizeof(*r->preference));
	return nullptr;
}

static void close_class(struct requests *r)
{
	for (size_t i = 0; i < r->preference->peers; i++)
		buf_release(&r->preference->peer[i].readiness);
	free(r->preference);
}

static void turn(struct requests *r)
{
	struct preference *p = r->preference;

	if (!p->peers)
		return;
	note_leader(r);
	if (!view_can_propose(r->view) || r->view->draining || r->env->now_ns < p->next_survey_ns)
		return;
	p->next_survey_ns = r->env->now_ns + r->env->options->election_min_ns;
	transfer_to_best_candidate(r);
}

const struct wait_class preference_class = { .open = open_class, .close = close_class, .turn = turn };
