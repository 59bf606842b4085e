/* backlog: see backlog.h.  Heartbeats and acknowledgments cause enough turns, so the class needs no deadline. */
#include "lib/node/requests/backlog.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/requests/flood.h"
#include "lib/node/requests/uncommitted.h"
#include "lib/node/requests/write.h"

#include <stdio.h>
#include <stdlib.h>

static const uint64_t PERIOD_MIN_NS = 1'000'000'000;

enum {
	UNMEASURED_LIMIT = 256 << 10, LIMIT_MIN = 16 << 10,
	PEAK_PERIODS = 4, SERIES_PERIODS = 4,
	DELAY_SCORE_MIN = 16, DELAY_SCORE_MAX = 26,
	SHORT_BYTES = 1024,
	IN_FLIGHT_BYTES = 32 << 10,     /* about what the smallest window and a value beyond it put into the network */
};

struct episode {
	uint64_t first_ns, last_ns;     /* of its congested samples; 0: there is no episode */
	uint64_t saturated_ns;          /* of the last one in which data had waited for most of a second */
	uint64_t mean_rate;             /* over about a request timeout, so that a brief stall causes no refusal */
	uint64_t admitted, refused;     /* bytes; the first includes the backlog at its start */
	unsigned delay_score;           /* rises by 2 with each poll that finds a long delay, and falls by 1 with any other */
	bool had_long_delays;
	uint64_t largest;               /* of its writes */
	uint64_t remains, remains_ns;   /* the backlog at some time after that write has left it; 0: it has not */
};

/* The episodes before the present one that had long delays, and followed each other closely. */
struct series {
	uint64_t last_ns, admitted, largest;
};

struct backlog {
	uint64_t epoch, epoch_ns;
	struct uncommitted entries;     /* at a leader */

	/* These describe the last sample.  The first two include the writes that were admitted since. */
	uint64_t bytes, largest;
	uint64_t rate, limit;
	uint64_t throughput;            /* the rate with the idle time */
	uint64_t sampled_ns;
	bool is_fresh;                  /* a write of this turn has caused it */
	bool is_saturated, is_lossy, is_holding;
	struct episode episode;
	struct series series;
	uint64_t peak[2], peak_number;  /* the highest measured rates in this and the previous span of PEAK_PERIODS */
};

uint64_t backlog_period_ns(const struct requests *r)
{
	return later(PERIOD_MIN_NS, r->env->options->election_max_ns);
}

static void follow_epoch(struct requests *r)
{
	struct backlog *b = r->backlog;

	if (b->epoch == r->view->epoch)
		return;
	uncommitted_release(&b->entries);
	*b = (struct backlog){ .epoch = r->view->epoch, .epoch_ns = r->env->now_ns };
}

void backlog_add_entries(struct requests *r, uint64_t first_index, const struct wire_text *entry, size_t count)
{
	struct backlog *b = r->backlog;

	follow_epoch(r);
	uncommitted_drop(&b->entries, r->view->commit);
	uncommitted_add(&b->entries, first_index, entry, count);
}

/* --- Samples --- */

/* Returns the highest rate that all members of some quorum reach, or 0. */
static uint64_t quorum_rate(const struct requests *r, const uint64_t *rate, size_t count, uint64_t voters)
{
	uint64_t best = 0;

	for (size_t i = 0; i < count; i++) {
		uint64_t subset = 0;

		for (size_t other = 0; other < count; other++)
			subset |= (uint64_t)(rate[other] >= rate[i]) << other;
		if (rate[i] > best && consensus_can_commit(r->consensus, subset & voters, voters))
			best = rate[i];
	}
	return best;
}

/* Only the followers that have all committed entries count.  The link to one with a hung disk is idle, but of no help. */
static bool sample_followers(struct requests *r)
{
	uint64_t capacity[MEMBERS_MAX], voters = 0, spare = 0, bottleneck;
	struct backlog *b = r->backlog;
	struct uncommitted_size size;
	struct standing standing;

	b->rate = b->throughput = outbox_highest_rate(r->outbox);
	if (!outbox_lane_waits(r->outbox, LANE_ENTRIES))
		return false;
	consensus_standing(r->consensus, &standing);
	for (uint32_t i = 0; i < standing.members.count; i++) {
		const struct member *m = &standing.members.member[i];

		voters |= (uint64_t)m->voter << i;
		capacity[i] = 0;
		if (env_is_self(r->env, m->name)) {
			capacity[i] = UINT64_MAX;
			spare |= UINT64_C(1) << i;
		} else if (consensus_voter_replies(r->consensus, &standing, i) && standing.match[i] > r->view->commit) {
			struct flow_load load = outbox_link_load(r->outbox, m->name, LANE_ENTRIES);

			spare |= (uint64_t)!load.capacity << i;
			b->is_lossy |= load.is_lossy;
			capacity[i] = load.unsent ? later(later(load.rate, load.capacity), 1) : UINT64_MAX;
		}
	}
	bottleneck = quorum_rate(r, capacity, standing.members.count, voters);
	if (!bottleneck || bottleneck == UINT64_MAX)
		return false;
	b->rate = bottleneck;
	b->is_saturated = !consensus_can_commit(r->consensus, spare & voters, voters);
	size = uncommitted_size(&b->entries, r->view->commit);
	b->bytes = size.bytes;
	b->largest = size.largest;
	return true;
}

static bool sample_leader(struct requests *r)
{
	struct flow_load load = outbox_link_load(r->outbox, r->view->leader, LANE_FORWARDS);
	struct backlog *b = r->backlog;

	b->throughput = load.rate;
	b->rate = later(load.rate, load.capacity);
	b->is_saturated = load.capacity;
	b->is_lossy |= load.is_lossy;
	b->bytes = load.unsent;
	b->largest = load.largest;
	return load.unsent;
}

static uint64_t blend(uint64_t mean, uint64_t value, double weight)
{
	return weight >= 1 ? value : (uint64_t)((1 - weight) * (double)mean + weight * (double)value);
}

/* A large write explains the backlog that has built up behind it, for as long as that shrinks. */
static void track_largest(struct requests *r)
{
	struct backlog *b = r->backlog;
	struct episode *e = &b->episode;
	bool is_due = e->remains_ns && r->env->now_ns - e->remains_ns >= 2 * backlog_period_ns(r);

	if (b->largest > e->largest || (is_due && b->bytes >= e->remains / 16 * 15))
		e->largest = b->largest;
	if (b->largest >= e->largest / 4) {
		e->remains_ns = 0;
	} else if (is_due || !e->remains_ns) {
		e->remains = b->bytes;
		e->remains_ns = r->env->now_ns;
	}
}

static void end_episode(struct backlog *b)
{
	struct episode *e = &b->episode;

	if (e->had_long_delays)
		b->series = (struct series){ e->last_ns, b->series.admitted + e->admitted, later(b->series.largest, e->largest) };
	*e = (struct episode){};
}

static void start_episode(struct requests *r)
{
	struct backlog *b = r->backlog;

	b->episode = (struct episode){ .first_ns = r->env->now_ns, .admitted = b->bytes };
	if (r->env->now_ns - b->series.last_ns > SERIES_PERIODS * backlog_period_ns(r))
		b->series = (struct series){};
}

static void continue_episode(struct requests *r, bool is_congested)
{
	const struct node_options *options = r->env->options;
	struct backlog *b = r->backlog;
	struct episode *e = &b->episode;
	uint64_t now_ns = r->env->now_ns;

	if (now_ns - e->last_ns > backlog_period_ns(r))
		end_episode(b);
	if (!is_congested)
		return;
	if (!e->first_ns)
		start_episode(r);
	if (now_ns - e->first_ns <= backlog_period_ns(r))
		e->mean_rate = b->rate;
	else
		e->mean_rate = blend(e->mean_rate, b->rate, (double)(now_ns - e->last_ns) / (double)options->request_timeout_ns);
	e->last_ns = now_ns;
	if (b->is_saturated)
		e->saturated_ns = now_ns;
	track_largest(r);
}

bool backlog_is_measured(const struct requests *r)
{
	const struct backlog *b = r->backlog;

	return b->is_saturated && b->episode.last_ns == b->sampled_ns &&
	       b->episode.last_ns - b->episode.first_ns >= backlog_period_ns(r);
}

/* Links that have been full for a whole second count even before the episode is that old, as at a former follower. */
static void track_peak(struct requests *r)
{
	struct backlog *b = r->backlog;
	uint64_t number = r->env->now_ns / (PEAK_PERIODS * backlog_period_ns(r));

	if (number != b->peak_number) {
		b->peak[1] = number == b->peak_number + 1 ? b->peak[0] : 0;
		b->peak[0] = 0;
		b->peak_number = number;
	}
	if (backlog_is_measured(r) || (b->is_saturated && b->rate <= b->throughput + b->throughput / 16))
		b->peak[0] = later(b->peak[0], b->rate);
}

/* The successor of a slow leader sheds the writes that have queued meanwhile, or they would delay all later ones for long. */
static uint64_t limit_ns(const struct requests *r)
{
	uint64_t timeout_ns = r->env->options->request_timeout_ns;

	if (r->view->leads && r->view->has_slow_peers && r->env->now_ns - r->backlog->epoch_ns < timeout_ns)
		return timeout_ns / 8;
	return timeout_ns / 4 * 3;
}

static void sample(struct requests *r)
{
	struct backlog *b = r->backlog;
	bool is_congested = false;

	follow_epoch(r);
	b->bytes = b->largest = b->rate = 0;
	b->is_saturated = b->is_lossy = false;
	if (r->view->leads)
		is_congested = sample_followers(r);
	else if (consensus_can_forward(r->consensus))
		is_congested = sample_leader(r);
	continue_episode(r, is_congested);
	b->sampled_ns = r->env->now_ns;
	track_peak(r);
	b->bytes += write_batch(r).bytes;
	b->limit = later(link_bytes_in(later(b->rate, b->episode.mean_rate), limit_ns(r)),
			 backlog_is_measured(r) && b->rate > 1 ? LIMIT_MIN : UNMEASURED_LIMIT);
}

/* --- Admission --- */

/* The writes that a leader has not proposed yet, because of a transfer or a small memory budget. */
static uint64_t held_bytes(const struct requests *r)
{
	return r->view->leads ? r->queue[WAIT_CLASS_unrouted]->bytes.len : 0;
}

bool backlog_is_short(size_t len)
{
	return len <= SHORT_BYTES;
}

static bool has_room_for_any(const struct backlog *b)
{
	return b->bytes - b->largest <= b->limit / 2;
}

/* Writes of the usual size would take each gap, so shorter and longer ones have a sixth more room. */
static bool fits(const struct backlog *b, uint64_t bytes)
{
	uint64_t rest = b->bytes - b->largest;

	if (has_room_for_any(b) || rest + bytes <= b->limit || bytes >= 2 * b->largest)
		return true;
	return (backlog_is_short(bytes - ENVELOPE_BYTES) || bytes > b->largest + b->largest / 16) && rest <= b->limit / 6 * 7;
}

static void refuse_with(struct requests *r, const struct origin *from, size_t len, const char *text)
{
	outbox_reply_unavailable(r->outbox, from, REASON_BUSY, text);
	if (from->forward)
		flood_note_refusal(r, len);
}

static void refuse(struct requests *r, const struct origin *from, size_t len)
{
	char text[200];

	snprintf(text, sizeof(text), "too many writes are waiting for the %s of node '%s' to %s, at %.3g Mbit/s",
		 r->view->leads ? "links" : "link", r->env->id, r->view->leads ? "its followers" : "the leader",
		 (double)r->backlog->rate * 8 / 1e6);
	refuse_with(r, from, len, text);
}

[[gnu::noinline]]
static enum backlog_verdict judge(struct requests *r, const struct origin *from, uint64_t bytes)
{
	struct backlog *b = r->backlog;

	if (!b->is_fresh)
		sample(r);
	b->is_fresh = true;
	if (fits(b, bytes))
		return BACKLOG_ACCEPT;
	if (backlog_is_measured(r)) {
		b->episode.refused += bytes;
		refuse(r, from, bytes - ENVELOPE_BYTES);
		return BACKLOG_REFUSE;
	}
	b->is_holding = r->view->leads;
	return b->is_holding ? BACKLOG_HOLD : BACKLOG_ACCEPT;
}

enum backlog_verdict backlog_admit(struct requests *r, const struct origin *from, size_t len)
{
	struct backlog *b = r->backlog;
	uint64_t bytes = len + ENVELOPE_BYTES;
	enum backlog_verdict verdict = b->bytes + bytes <= b->limit ? BACKLOG_ACCEPT : judge(r, from, bytes);

	if (verdict == BACKLOG_ACCEPT) {
		b->bytes += bytes;
		b->episode.admitted += bytes;
		b->largest = later(b->largest, bytes);
	}
	return verdict;
}

/* After the wait, the write needs time to reach the successor.  Long ones would also give that node a backlog from the start. */
bool backlog_refuse_for_drain(struct requests *r, const struct origin *from, size_t len)
{
	const struct backlog *b = r->backlog;
	uint64_t timeout_ns = r->env->options->request_timeout_ns;
	bool is_full;

	if (r->view->throttling && !consensus_throttle_admits(r->consensus, len + ENVELOPE_BYTES, backlog_is_short(len))) {
		refuse_with(r, from, len, "the leader limits writes until the target of a transfer has caught up");
		return true;
	}
	if (backlog_is_short(len))
		is_full = b->bytes > link_bytes_in(b->rate, timeout_ns / 2);
	else
		is_full = b->bytes + held_bytes(r) > link_bytes_in(b->rate, timeout_ns / 5);
	if (!is_full || !(backlog_is_measured(r) || backlog_is_overloaded(r)))
		return false;
	refuse(r, from, len);
	return true;
}

bool backlog_is_holding(const struct requests *r)
{
	return r->backlog->is_holding;
}

/* --- Queries --- */

uint64_t backlog_rate(const struct requests *r)
{
	const struct backlog *b = r->backlog;

	return later(b->rate, later(b->peak[0], b->peak[1]));
}

bool backlog_is_lossy(const struct requests *r)
{
	return r->backlog->is_lossy;
}

uint64_t backlog_mean_rate(const struct requests *r)
{
	return r->backlog->episode.mean_rate;
}

/* True unless the episode's largest write, and a load that the links could carry without it, explain the backlog. */
static bool has_lasting_cause(const struct backlog *b)
{
	const struct episode *e = &b->episode;

	if (e->admitted + e->refused >= e->largest + link_bytes_in(later(b->rate, e->mean_rate), e->last_ns - e->first_ns) / 8 * 9)
		return true;
	return !e->remains_ns && 2 * (b->series.admitted + e->admitted) >= 5 * later(b->series.largest, e->largest);
}

bool backlog_is_overloaded(const struct requests *r)
{
	const struct episode *e = &r->backlog->episode;

	return e->last_ns - e->first_ns >= backlog_period_ns(r) && e->delay_score >= DELAY_SCORE_MIN &&
	       has_lasting_cause(r->backlog);
}

static bool takes_longer(const struct requests *r, uint64_t bytes, uint64_t rate, uint64_t ns)
{
	return backlog_is_measured(r) && bytes > later(link_bytes_in(rate, ns), 2 * (uint64_t)LIMIT_MIN);
}

bool backlog_outlasts_timeout(const struct requests *r)
{
	return takes_longer(r, r->backlog->bytes, r->backlog->rate, r->env->options->request_timeout_ns);
}

bool backlog_is_excessive(const struct requests *r)
{
	return takes_longer(r, r->backlog->bytes - r->backlog->largest, backlog_rate(r), r->env->options->request_timeout_ns / 4 * 5);
}

/* --- The class --- */

static struct queue *open_class(struct requests *r)
{
	r->backlog = must_calloc(1, sizeof(*r->backlog));
	return nullptr;
}

static void close_class(struct requests *r)
{
	uncommitted_release(&r->backlog->entries);
	free(r->backlog);
}

static void turn(struct requests *r)
{
	struct backlog *b = r->backlog;

	b->is_fresh = false;
	if (!b->is_holding)
		return;
	sample(r);
	if (has_room_for_any(b) || backlog_is_measured(r)) {
		b->is_holding = false;
		env_repeat_turn(r->env);
	}
}

/* On very slow links, the entries in flight cause long delays even while no data waits at the leader. */
static bool is_delayed_in_flight(struct requests *r, uint64_t delay_ns)
{
	struct backlog *b = r->backlog;
	const struct episode *e = &b->episode;
	uint64_t tolerated = link_bytes_in(e->mean_rate, delay_ns);

	if (!r->view->leads || !e->saturated_ns || r->env->now_ns - e->saturated_ns > SERIES_PERIODS * backlog_period_ns(r) ||
	    tolerated > IN_FLIGHT_BYTES)
		return false;
	return uncommitted_size(&b->entries, r->view->commit).bytes > tolerated;
}

static void poll(struct requests *r)
{
	uint64_t delay_ns = earlier(r->env->options->election_max_ns / 2 * 3, r->env->options->request_timeout_ns / 4);
	struct backlog *b = r->backlog;
	unsigned *score = &b->episode.delay_score;

	sample(r);
	if ((b->is_saturated && b->bytes + held_bytes(r) >= link_bytes_in(earlier(b->rate, b->throughput), delay_ns)) ||
	    is_delayed_in_flight(r, delay_ns))
		*score = (unsigned)earlier(*score + 2, DELAY_SCORE_MAX);
	else
		*score -= *score > 0;
	b->episode.had_long_delays |= *score >= DELAY_SCORE_MIN;
}

const struct wait_class backlog_class = { .open = open_class, .close = close_class, .turn = turn, .poll = poll };
