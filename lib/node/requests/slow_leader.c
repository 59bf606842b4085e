/* slow_leader: see slow_leader.h.  The heartbeats cause enough turns, so the class needs no deadline. */
#include "lib/node/requests/slow_leader.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/requests/backlog.h"
#include "lib/node/requests/follower_links.h"
#include "lib/node/requests/preference.h"
#include "lib/node/requests/progress.h"

#include <stdio.h>
#include <stdlib.h>

enum {
	HEARTBEAT_BYTES = 300,          /* they bypass the measurement of the links */
	PAUSE_PERIODS_MAX = 4,
	ROUND_TRIP_STEP_MS = 8,
	PROMPT_SURVEYS = 3,             /* one of all followers, and one of each half, without a pause */
	DISTRUST_FACTOR = 4,
	INPUT_SAMPLES = 8,
};

struct complaint {
	char follower[WIRE_NAME_BYTES_MAX + 1];
	bool is_about_replies;          /* else about its forwarded requests */
	uint64_t rate, received_ns;
	struct members fast;            /* the voters to which its links have carried that rate */
};

/* Sets of members have one bit per position in `members`. */
struct survey {
	uint64_t number, rate;
	bool is_for_own_links;          /* else a complaint has started it */
	uint64_t end_ns;                /* 0: none is running */
	struct members members;
	uint64_t voters, self, asked, awaited;
	uint64_t required;              /* a successor needs fast links to all of these */
	uint64_t fast[MEMBERS_MAX];     /* by position: the follower itself and the voters behind its fast links, or 0 */
	uint64_t round_trip_ms[MEMBERS_MAX];
};

struct slow_leader {
	uint64_t epoch;
	struct survey survey;
	unsigned fruitless;             /* the surveys of the present overload */
	unsigned turn;                  /* of the next one that asks half of the followers */
	uint64_t next_survey_ns, pause_ns;
	struct complaint complaint;     /* the latest */
	struct members slow_disks;      /* the followers that have reported one during the present overload */
	char failed[WIRE_NAME_BYTES_MAX + 1];   /* the target of the last transfer, which has failed if this node still leads */
	double input_share;             /* a moving average of the heartbeats at which this node had unread input */
};

uint64_t slow_leader_faster_rate(const struct requests *r, uint64_t rate, bool is_wide)
{
	rate += HEARTBEAT_BYTES * UINT64_C(1'000'000'000) / r->env->options->heartbeat_ns;
	if (backlog_is_lossy(r))
		return 2 * rate;
	return rate + rate / (is_wide ? 2 : 6);
}

uint64_t slow_leader_next_pause_ns(const struct requests *r, uint64_t pause_ns)
{
	return earlier(later(2 * pause_ns, backlog_period_ns(r)), PAUSE_PERIODS_MAX * backlog_period_ns(r));
}

/* --- Messages --- */

bool slow_leader_surveys(const struct requests *r)
{
	return r->slow_leader->survey.end_ns && r->view->leads && r->slow_leader->epoch == r->view->epoch;
}

static bool is_asked(const struct survey *v, const char *name)
{
	const struct member *m = members_find(&v->members, name);

	return m && v->asked >> (m - v->members.member) & 1;
}

bool slow_leader_surveys_others(const struct requests *r, const char *follower)
{
	return slow_leader_surveys(r) && !is_asked(&r->slow_leader->survey, follower);
}

void slow_leader_put_survey(const struct requests *r, const char *dest, struct buf *b)
{
	const struct survey *v = &r->slow_leader->survey;

	if (!slow_leader_surveys(r))
		return;
	wire_put_unless_zero(b, "survey", v->number);
	if (is_asked(v, dest))
		wire_put_unless_zero(b, "rate", v->rate);
}

static void note_complaint(struct requests *r, struct wire_text follower, uint64_t rate, bool is_about_replies)
{
	struct complaint *c = &r->slow_leader->complaint;

	*c = (struct complaint){ .is_about_replies = is_about_replies, .rate = rate, .received_ns = r->env->now_ns };
	snprintf(c->follower, sizeof(c->follower), "%.*s", (int)follower.len, follower.p);
}

void slow_leader_note_slow_replies(struct requests *r, const char *follower, uint64_t capacity)
{
	note_complaint(r, wire_text_of(follower), slow_leader_faster_rate(r, capacity, true), true);
}

static void receive_complaint(struct requests *r, struct wire_text follower, const struct reported_result *result)
{
	struct members members;
	uint64_t fast;

	note_complaint(r, follower, result->rate, false);
	consensus_members(r->consensus, &members);
	fast = members_parse_set(&members, result->fast);
	for (uint32_t i = 0; i < members.count; i++)
		if (fast >> i & 1)
			members_add(&r->slow_leader->complaint.fast, wire_text_of(members.member[i].name));
}

void slow_leader_receive_result(struct requests *r, struct wire_text sender, const struct reported_result *result)
{
	struct slow_leader *s = r->slow_leader;
	struct survey *v = &s->survey;

	if (result->has_slow_disk)
		members_add(&s->slow_disks, sender);
	if (!result->survey) {
		receive_complaint(r, sender, result);
		return;
	}
	if (result->is_overloaded && wire_text_is(sender, s->complaint.follower) && !s->complaint.is_about_replies && v->end_ns)
		s->complaint.received_ns = r->env->now_ns;
	for (uint32_t i = 0; i < v->members.count && v->end_ns && result->survey == v->number && result->rate == v->rate; i++) {
		if (!wire_text_is(sender, v->members.member[i].name))
			continue;
		v->awaited &= ~(UINT64_C(1) << i);
		v->fast[i] |= members_parse_set(&v->members, result->fast) | UINT64_C(1) << i;
		v->round_trip_ms[i] = result->round_trip_ms;
	}
}

/* --- The survey --- */

/* A leader that is short of processor time also has congested links, and every idle follower would seem faster. */
static void sample_input(struct requests *r)
{
	struct slow_leader *s = r->slow_leader;
	bool had_input = r->env->now_ns - r->view->backlogged_ns < r->env->options->heartbeat_ns;

	s->input_share += (had_input - s->input_share) / INPUT_SAMPLES;
}

static bool has_complaint(const struct requests *r)
{
	const struct slow_leader *s = r->slow_leader;

	return s->complaint.received_ns && r->env->now_ns - s->complaint.received_ns < 2 * backlog_period_ns(r);
}

/* After the prompt surveys, two with the narrow margin alternate with two with the wide one. */
static bool has_narrow_margin(const struct slow_leader *s)
{
	return s->fruitless >= PROMPT_SURVEYS && (s->fruitless - PROMPT_SURVEYS) % 4 < 2;
}

/* Returns the rate that a successor must reach, or 0 if there is no reason for one. */
static uint64_t wanted_rate(const struct requests *r)
{
	uint64_t promised = follower_links_promised_rate(r), rate = 0;

	if (r->slow_leader->input_share > 0.5)
		return 0;
	if (backlog_is_overloaded(r))
		rate = slow_leader_faster_rate(r, backlog_rate(r), !has_narrow_margin(r->slow_leader));
	else if (has_complaint(r))
		rate = later(r->slow_leader->complaint.rate, backlog_rate(r));
	/* A leader that is slower than its own probe has shown cannot trust the others' probes, unless they are much faster. */
	return rate && rate <= promised / 2 * 3 ? later(rate, DISTRUST_FACTOR * promised) : rate;
}

/* The padding of a slow follower delays its acknowledgments to a fast one.  So repeated surveys ask the followers in turns. */
static uint64_t half_of(uint64_t set, uint64_t turn)
{
	uint64_t half = 0;

	for (uint64_t rest = set; rest; rest &= rest - 1)
		half |= turn++ % 2 ? rest & -rest : 0;
	return half ? half : set;
}

static uint64_t asked_in_repetition(struct slow_leader *s)
{
	const struct survey *v = &s->survey;
	const struct member *complainant = members_find(&v->members, s->complaint.follower);

	if (v->is_for_own_links)
		return half_of(v->asked, s->turn++);
	if (complainant && !s->complaint.is_about_replies && s->fruitless % 2)
		return v->asked & UINT64_C(1) << (complainant - v->members.member);
	return v->asked;
}

/* The probe behind a recent complaint has measured the same as a survey, and without the padding of other followers. */
static void credit_complaint(struct requests *r)
{
	const struct complaint *c = &r->slow_leader->complaint;
	struct survey *v = &r->slow_leader->survey;
	const struct member *complainant = members_find(&v->members, c->follower);

	if (!complainant || !c->fast.count || c->rate < v->rate || r->env->now_ns - c->received_ns > PAUSE_PERIODS_MAX * backlog_period_ns(r))
		return;
	for (uint32_t i = 0; i < v->members.count; i++)
		if (members_find(&c->fast, v->members.member[i].name) || &v->members.member[i] == complainant)
			v->fast[complainant - v->members.member] |= UINT64_C(1) << i;
}

static void start_survey(struct requests *r, uint64_t rate)
{
	struct survey *v = &r->slow_leader->survey;
	struct standing standing;

	consensus_standing(r->consensus, &standing);
	*v = (struct survey){
		.number = v->number + 1, .rate = earlier(rate, WIRE_NUMBER_MAX), .members = standing.members,
		.is_for_own_links = backlog_is_overloaded(r),
		.end_ns = r->env->now_ns + backlog_period_ns(r) + 2 * r->env->options->election_max_ns,
	};
	for (uint32_t i = 0; i < v->members.count; i++) {
		v->voters |= (uint64_t)v->members.member[i].voter << i;
		v->self |= (uint64_t)env_is_self(r->env, v->members.member[i].name) << i;
		v->asked |= (uint64_t)consensus_voter_replies(r->consensus, &standing, i) << i;
	}
	/* The links of one uplink share it unevenly, so some of them can exceed a narrow margin by chance. */
	if (v->is_for_own_links && has_narrow_margin(r->slow_leader))
		v->required = v->asked;
	if (r->slow_leader->fruitless)
		v->asked = asked_in_repetition(r->slow_leader);
	else
		r->slow_leader->slow_disks.count = 0;
	v->awaited = v->asked;
	if (v->is_for_own_links)
		credit_complaint(r);
}

/* --- The successor --- */

static bool reaches(const struct survey *v, uint32_t from, uint32_t to)
{
	return v->fast[from] >> to & 1;
}

/* If no other follower has a fast link to this one, its own downlink is slow, and it would be a worse leader. */
static bool has_fast_downlink(const struct survey *v, uint32_t position)
{
	for (uint32_t i = 0; i < v->members.count; i++)
		if (i != position && reaches(v, i, position))
			return true;
	return false;
}

/* After a complaint, the successor must also be of help to that follower.  A slow one would move the leadership in circles. */
static bool serves_better(const struct requests *r, uint32_t position)
{
	const struct slow_leader *s = r->slow_leader;
	const struct survey *v = &s->survey;
	const struct member *follower = members_find(&v->members, s->complaint.follower);
	uint32_t complainant;

	if (!consensus_can_commit(r->consensus, v->fast[position] & v->voters, v->voters) || v->required & ~v->fast[position])
		return false;
	if (v->is_for_own_links || !follower)
		return v->is_for_own_links;
	if (consensus_is_slow(r->consensus, v->members.member[position].name))
		return false;
	complainant = (uint32_t)(follower - v->members.member);
	if (s->complaint.is_about_replies)
		return reaches(v, position, complainant) && has_fast_downlink(v, complainant);
	return reaches(v, complainant, position) && !(v->fast[complainant] & v->self);
}

struct merit {
	uint64_t criterion[8];          /* the most important first; more is better */
};

/* A successor that forwards much of the load saves that hop. */
static struct merit merit_of(const struct requests *r, const struct standing *standing, uint32_t position)
{
	const struct slow_leader *s = r->slow_leader;
	const char *name = s->survey.members.member[position].name;
	const struct member *now = members_find(&standing->members, name);

	return (struct merit){ {
		strcmp(name, s->failed) != 0,
		!members_find(&s->slow_disks, name),
		(uint64_t)__builtin_popcountll(s->survey.fast[position] & ~s->survey.self),
		!consensus_is_slow(r->consensus, name),
		preference_priority_of(r, name),
		progress_is_recent(r, outbox_arrived_ns(r->outbox, name, LANE_FORWARDS)),
		UINT64_MAX - s->survey.round_trip_ms[position] / ROUND_TRIP_STEP_MS,
		now ? standing->match[now - standing->members.member] : 0,
	} };
}

static bool exceeds(struct merit a, struct merit b)
{
	for (size_t i = 0; i < sizeof(a.criterion) / sizeof(*a.criterion); i++)
		if (a.criterion[i] != b.criterion[i])
			return a.criterion[i] > b.criterion[i];
	return false;
}

/* Returns MEMBERS_MAX if no follower serves better. */
static uint32_t best_successor(const struct requests *r)
{
	uint32_t best = MEMBERS_MAX;
	struct standing standing;

	consensus_standing(r->consensus, &standing);
	for (uint32_t i = 0; i < r->slow_leader->survey.members.count; i++)
		if (serves_better(r, i) && (best == MEMBERS_MAX || exceeds(merit_of(r, &standing, i), merit_of(r, &standing, best))))
			best = i;
	return best;
}

/* The core refuses some targets, such as a Paxos node without the proposer role. */
static void give_way(struct requests *r)
{
	struct slow_leader *s = r->slow_leader;

	for (uint32_t i; (i = best_successor(r)) != MEMBERS_MAX; s->survey.fast[i] &= UINT64_C(1) << i) {
		const char *name = s->survey.members.member[i].name;

		if (!consensus_give_way(r->consensus, name))
			continue;
		snprintf(s->failed, sizeof(s->failed), "%s", name);
		if (!r->env->options->quiet)
			warn("node '%s' is transferring leadership: its links cannot carry the load, and those of '%s' are faster",
			     r->env->id, name);
		return;
	}
}

/* The leader's links may have become faster during the survey, or the load may have ended. */
static bool cause_persists(const struct requests *r)
{
	const struct survey *v = &r->slow_leader->survey;

	if (!v->is_for_own_links && has_complaint(r))
		return true;
	return backlog_is_overloaded(r) && backlog_mean_rate(r) <= v->rate / 8 * 7 && backlog_rate(r) < v->rate;
}

/* The leader waits for up to another period: for results that congested links delay, or for the end of a break in the load. */
static bool survey_is_over(const struct requests *r)
{
	const struct survey *v = &r->slow_leader->survey;

	if (r->env->now_ns >= v->end_ns + backlog_period_ns(r))
		return true;
	if (v->awaited && r->env->now_ns < v->end_ns)
		return false;
	return best_successor(r) == MEMBERS_MAX ? !v->awaited : cause_persists(r);
}

static void finish_survey(struct requests *r)
{
	struct slow_leader *s = r->slow_leader;

	s->survey.end_ns = 0;
	if (++s->fruitless > PROMPT_SURVEYS || !s->survey.is_for_own_links)
		s->pause_ns = slow_leader_next_pause_ns(r, s->pause_ns);
	s->next_survey_ns = r->env->now_ns + s->pause_ns;
	if (cause_persists(r) && !view_hands_over(r->view))
		give_way(r);
}

bool slow_leader_has_slow_nominee(const struct requests *r)
{
	const struct survey *v = &r->slow_leader->survey;
	struct standing standing;
	const char *name;

	consensus_standing(r->consensus, &standing);
	name = consensus_nominee(r->consensus, &standing);
	if (is_asked(v, name) && consensus_is_slow(r->consensus, r->env->id))
		return !serves_better(r, (uint32_t)(members_find(&v->members, name) - v->members.member));
	return consensus_is_slow(r->consensus, name);
}

/*
 * A priority is not worth failing writes, and a requested transfer waits for one large write.  A node that resigns has the
 * longest log, so the others must be able to elect a leader without it, and without any vote that a slow disk delays.
 */
static bool must_abandon_backlog(const struct requests *r)
{
	bool gives_way;

	if (!r->view->draining || requests_transfers_for_priority(r))
		return false;
	gives_way = consensus_is_slow(r->consensus, r->env->id);
	return (gives_way ? backlog_outlasts_timeout(r) : backlog_is_excessive(r)) &&
	       consensus_is_replaceable(r->consensus, gives_way ? &r->slow_leader->slow_disks : nullptr) &&
	       !slow_leader_has_slow_nominee(r);
}

/* --- The class --- */

static struct queue *open_class(struct requests *r)
{
	r->slow_leader = must_calloc(1, sizeof(*r->slow_leader));
	return nullptr;
}

static void close_class(struct requests *r)
{
	free(r->slow_leader);
}

static void poll(struct requests *r)
{
	struct slow_leader *s = r->slow_leader;
	uint64_t now_ns = r->env->now_ns, rate;

	if (!r->view->leads)
		return;
	if (s->epoch != r->view->epoch)
		*s = (struct slow_leader){ .epoch = r->view->epoch };
	sample_input(r);
	if (must_abandon_backlog(r)) {
		consensus_resign(r->consensus);
	} else if (s->survey.end_ns) {
		if (survey_is_over(r))
			finish_survey(r);
	} else if (now_ns >= s->next_survey_ns && !view_hands_over(r->view)) {
		if (now_ns - s->next_survey_ns > PAUSE_PERIODS_MAX * backlog_period_ns(r))
			s->pause_ns = s->fruitless = 0;
		rate = wanted_rate(r);
		if (rate)
			start_survey(r, rate);
	}
}

const struct wait_class slow_leader_class = { .open = open_class, .close = close_class, .poll = poll };
