/* follower_links: see follower_links.h.  The leader's heartbeats cause enough turns, so the class needs no deadline. */
#include "lib/node/requests/follower_links.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/requests/backlog.h"
#include "lib/node/requests/flood.h"
#include "lib/node/requests/link_probe.h"
#include "lib/node/requests/readiness.h"
#include "lib/node/requests/slow_leader.h"

#include <stdio.h>
#include <stdlib.h>

enum {
	ABSTAIN_PERIODS = 9, KEPT_PERIODS = 4, LOAD_PERIODS = 2,
	HOPELESS_FACTOR = 4,
	HOPELESS_PERIODS = 3,           /* less than the leader's longest pause, so that a recovered node misses no rare survey */
};

enum purpose : uint8_t { FOR_NOTHING, FOR_SURVEY, FOR_COMPLAINT, FOR_RETURN };

/* The bytes that this node's log gains per second. */
struct write_load {
	uint64_t since_ns, total_bytes; /* at the start of the running measurement */
	uint64_t rate;                  /* of the earlier ones; it falls slowly, because a load may come in bursts */
};

/* A survey that this node has passed just before an epoch.  It is kept once the node has led for a while without congestion. */
struct promise {
	uint64_t epoch, rate;
	uint64_t congested_ns;
};

/* The latest surveys in a row in which all links of this node were far too slow. */
struct failures {
	unsigned count;
	uint64_t last_ns, bytes;        /* of the last one: its end, and what the best link has delivered */
};

struct follower_links {
	uint64_t epoch;
	enum purpose purpose;           /* of the last probe in that epoch */
	char leader[WIRE_NAME_BYTES_MAX + 1];   /* at its start */
	uint64_t survey;                /* the number of the latest in that epoch */
	uint64_t next_probe_ns, pause_ns;       /* a survey does not wait for that */
	struct failures failures;

	uint64_t gave_way_ns;           /* that of the view, when this class last saw it */
	bool is_doubted;                /* this node has given way, or has failed in a survey */
	uint64_t proven_rate;           /* the load that its links have been seen to carry since */
	struct write_load load;
	struct promise promise;
};

static void follow_epoch(struct requests *r)
{
	const struct probe_result *result = link_probe_result(r);
	struct follower_links *f = r->follower_links;

	if (f->epoch == r->view->epoch)
		return;
	f->epoch = r->view->epoch;
	if (f->purpose == FOR_SURVEY && result->finished_ns && result->reaches_quorum &&
	    r->env->now_ns - result->finished_ns < 2 * r->env->options->request_timeout_ns)
		f->promise = (struct promise){ .epoch = f->epoch, .rate = result->rate, .congested_ns = r->env->now_ns };
	f->purpose = FOR_NOTHING;
	f->survey = f->next_probe_ns = f->pause_ns = 0;
	f->failures = (struct failures){};
}

uint64_t follower_links_promised_rate(const struct requests *r)
{
	const struct promise *p = &r->follower_links->promise;

	return p->epoch == r->view->epoch ? p->rate : 0;
}

static void review_promise(struct requests *r)
{
	struct promise *p = &r->follower_links->promise;

	if (backlog_is_measured(r))
		p->congested_ns = r->env->now_ns;
	else if (r->env->now_ns - p->congested_ns >= KEPT_PERIODS * backlog_period_ns(r))
		p->rate = 0;
}

/* --- Probes --- */

static bool is_far_below(const struct requests *r, uint64_t bytes, uint64_t rate)
{
	return HOPELESS_FACTOR * bytes < link_bytes_in(rate, backlog_period_ns(r));
}

/* Call it before the result is replaced. */
static void retire_result(struct requests *r)
{
	const struct probe_result *result = link_probe_result(r);
	struct follower_links *f = r->follower_links;

	if (f->purpose == FOR_SURVEY && result->finished_ns) {
		bool continues = result->finished_ns - f->failures.last_ns < 2 * (uint64_t)ABSTAIN_PERIODS * backlog_period_ns(r);

		f->failures = (struct failures){ continues ? f->failures.count + 1 : 1, result->finished_ns, result->most_bytes };
		if (!is_far_below(r, result->most_bytes, result->rate))
			f->failures.count = 0;
	}
	f->purpose = FOR_NOTHING;
}

static void probe(struct requests *r, enum purpose purpose, uint64_t rate)
{
	struct follower_links *f = r->follower_links;

	retire_result(r);
	f->purpose = purpose;
	snprintf(f->leader, sizeof(f->leader), "%s", r->view->leader);
	link_probe_start(r, rate);
}

/* Probes for more than this rate.  The leader has two periods for the result of the last probe. */
static void probe_if_due(struct requests *r, enum purpose purpose, uint64_t rate)
{
	struct follower_links *f = r->follower_links;

	if (r->env->now_ns < f->next_probe_ns || link_probe_is_running(r))
		return;
	if (r->env->now_ns - f->next_probe_ns > f->pause_ns)
		f->pause_ns = 0;
	rate = slow_leader_faster_rate(r, rate, !f->pause_ns);
	f->pause_ns = slow_leader_next_pause_ns(r, f->pause_ns);
	f->next_probe_ns = r->env->now_ns + 2 * backlog_period_ns(r) + f->pause_ns;
	probe(r, purpose, rate);
}

/* The padding would delay a successor's requests for votes, or the acknowledgments for another follower's probe. */
static void pause_probes(struct requests *r)
{
	struct follower_links *f = r->follower_links;

	link_probe_stop(r);
	f->next_probe_ns = later(f->next_probe_ns, r->env->now_ns + backlog_period_ns(r));
}

static bool may_succeed(struct requests *r)
{
	uint64_t gave_way_ns = r->follower_links->gave_way_ns;

	return (!gave_way_ns || r->env->now_ns - gave_way_ns >= ABSTAIN_PERIODS * backlog_period_ns(r)) &&
	       readiness_is_fit(r) && !storage_is_stuck(r->storage);
}

/* On an uplink that is far too slow, each probe delays the acknowledgments that the leader needs.  One failure may be a brief outage. */
static bool is_hopeless(const struct requests *r, uint64_t rate)
{
	const struct failures *f = &r->follower_links->failures;

	return f->count >= 2 && r->env->now_ns - f->last_ns < HOPELESS_PERIODS * backlog_period_ns(r) && is_far_below(r, f->bytes, rate);
}

static void join_survey(struct requests *r, uint64_t survey, uint64_t rate)
{
	struct follower_links *f = r->follower_links;

	follow_epoch(r);
	if (survey <= f->survey)
		return;
	retire_result(r);
	f->survey = survey;
	f->next_probe_ns = later(f->next_probe_ns, r->env->now_ns + 2 * backlog_period_ns(r));
	if (may_succeed(r) && !is_hopeless(r, rate))
		probe(r, FOR_SURVEY, rate);
}

/* --- The return of a preferred node --- */

static void measure_load(struct requests *r)
{
	struct write_load *load = &r->follower_links->load;
	uint64_t elapsed_ns = r->env->now_ns - load->since_ns, total_bytes = storage_total_bytes(r->storage), rate;

	if (elapsed_ns < LOAD_PERIODS * backlog_period_ns(r))
		return;
	rate = (uint64_t)((double)(total_bytes - earlier(total_bytes, load->total_bytes)) * 1e9 / (double)elapsed_ns);
	*load = (struct write_load){ .since_ns = r->env->now_ns, .total_bytes = total_bytes, .rate = later(rate, load->rate / 4 * 3) };
}

bool follower_links_carry_load(struct requests *r)
{
	const struct probe_result *result = link_probe_result(r);
	struct follower_links *f = r->follower_links;

	/* The queue of its forwarded requests would delay its election.  If only the leader's downlink is slow, it complains. */
	if (backlog_is_overloaded(r))
		return false;
	if (!f->is_doubted)
		return true;
	if (f->purpose == FOR_RETURN && result->finished_ns && result->reaches_quorum)
		f->proven_rate = later(f->proven_rate, result->rate / 8 * 7);
	if (f->load.rate <= f->proven_rate)
		return true;
	probe_if_due(r, FOR_RETURN, f->load.rate);
	return false;
}

/* The load starts at the rate that was too much. */
static void doubt(struct requests *r, uint64_t proven_rate, uint64_t load)
{
	struct follower_links *f = r->follower_links;

	f->is_doubted = true;
	f->proven_rate = proven_rate;
	f->load = (struct write_load){ .since_ns = r->env->now_ns, .total_bytes = storage_total_bytes(r->storage), .rate = load };
}

static void find_doubts(struct requests *r)
{
	const struct probe_result *result = link_probe_result(r);
	struct follower_links *f = r->follower_links;

	if (f->gave_way_ns != r->view->gave_way_ns)
		doubt(r, backlog_rate(r) / 4 * 3, backlog_rate(r));
	else if (!f->is_doubted && f->purpose == FOR_SURVEY && result->finished_ns && !result->reaches_quorum)
		doubt(r, result->rate / 8, result->rate);
	f->gave_way_ns = r->view->gave_way_ns;
}

/* --- Messages --- */

/* The other links may have proved fast only because this node's uplink has recovered meanwhile. */
static bool is_still_overloaded(const struct requests *r, const struct probe_result *result)
{
	return backlog_is_overloaded(r) && backlog_is_measured(r) && backlog_rate(r) < result->rate;
}

static void put_result(struct requests *r, struct buf *b)
{
	const struct probe_result *result = link_probe_result(r);
	const struct follower_links *f = r->follower_links;

	if (!result->finished_ns || r->env->now_ns - result->finished_ns >= backlog_period_ns(r) ||
	    !(f->purpose == FOR_SURVEY || (f->purpose == FOR_COMPLAINT && result->reaches_quorum && is_still_overloaded(r, result))))
		return;
	wire_put_unless_zero(b, "survey", f->purpose == FOR_SURVEY ? f->survey : 0);
	wire_put_unless_zero(b, "rate", result->rate);
	wire_put_unless_zero(b, "round_trip_ms", result->round_trip_ns / 1'000'000);
	if (is_still_overloaded(r, result))
		buf_puts(b, ",\"overloaded\":true");
	if (storage_flush_time_ns(r->storage) > r->env->options->election_min_ns)
		buf_puts(b, ",\"slow_disk\":true");
	buf_puts(b, ",\"fast\":");
	members_put_set(b, &result->fast, UINT64_MAX);
}

[[gnu::noinline]]
static void put_links(struct requests *r, const char *dest, struct buf *message)
{
	bool has_result = r->follower_links->purpose && !strcmp(dest, r->follower_links->leader);
	bool is_slow = r->view->gave_way_ns && consensus_is_slow(r->consensus, r->env->id);
	size_t start = message->len, fields;

	buf_puts(message, ",\"links\":");
	fields = message->len;
	if (has_result)
		put_result(r, message);
	slow_leader_put_survey(r, dest, message);
	wire_put_unless_zero(message, "flood", flood_announced_len(r));
	if (r->view->draining || slow_leader_surveys_others(r, dest))
		buf_puts(message, ",\"quiet\":true");
	if (is_slow)
		buf_puts(message, ",\"slow\":true");
	if (message->len == fields) {
		message->len = start;
		return;
	}
	message->at[fields] = '{';      /* in place of the first comma */
	buf_putc(message, '}');
}

void requests_put_links(struct requests *r, const char *dest, struct buf *message)
{
	if (r->follower_links->purpose || r->view->gave_way_ns || r->view->draining || slow_leader_surveys(r) || flood_announced_len(r))
		put_links(r, dest, message);
}

[[gnu::noinline]]
static void read_links(struct requests *r, const struct wire_line *line, const struct wire_value *links)
{
	enum { SLOW, FLOOD, QUIET, SURVEY, RATE, FAST, ROUND_TRIP, OVERLOADED, SLOW_DISK, FIELDS };
	struct wire_value field[FIELDS] = {};
	struct reported_result result = { .fast = &field[FAST] };
	uint64_t flood_len;

	if (line->in_reply_to.kind || !consensus_is_same_cluster(r->consensus, line))
		return;
	if (links->kind == WIRE_OTHER && *links->json.p == '{')
		wire_body(WIRE_NAMES("slow", "flood", "quiet", "survey", "rate", "fast", "round_trip_ms", "overloaded", "slow_disk"),
			  links->json, field);
	consensus_note_slow(r->consensus, line->src, wire_true(&field[SLOW]));
	if (wire_u64(&field[FLOOD], &flood_len) && wire_text_is(line->src, r->view->leader))
		flood_receive(r, flood_len);
	if (field[SURVEY].kind && !wire_u64(&field[SURVEY], &result.survey))
		return;
	if (wire_true(&field[QUIET]) && wire_text_is(line->src, r->view->leader)) {
		/* A message that has waited for the link may be older than this node's survey. */
		if (!result.survey || result.survey >= r->follower_links->survey)
			pause_probes(r);
		return;
	}
	if (!wire_u64(&field[RATE], &result.rate))
		return;
	if (!wire_u64(&field[ROUND_TRIP], &result.round_trip_ms))
		result.round_trip_ms = 0;
	result.is_overloaded = wire_true(&field[OVERLOADED]);
	result.has_slow_disk = wire_true(&field[SLOW_DISK]);
	if (field[FAST].kind && r->view->leads)
		slow_leader_receive_result(r, line->src, &result);
	else if (!field[FAST].kind && wire_text_is(line->src, r->view->leader) && consensus_can_forward(r->consensus))
		join_survey(r, result.survey, result.rate);
}

void requests_read_links(struct requests *r, const struct wire_line *line, const struct wire_value *links)
{
	if (links->kind || r->view->has_slow_peers)
		read_links(r, line, links);
}

/* --- The class --- */

static struct queue *open_class(struct requests *r)
{
	r->follower_links = must_calloc(1, sizeof(*r->follower_links));
	return nullptr;
}

static void close_class(struct requests *r)
{
	free(r->follower_links);
}

static void poll(struct requests *r)
{
	follow_epoch(r);
	find_doubts(r);
	if (r->view->leads) {
		review_promise(r);
		return;
	}
	if (r->follower_links->is_doubted)
		measure_load(r);
	if (backlog_is_overloaded(r) && may_succeed(r))
		probe_if_due(r, FOR_COMPLAINT, backlog_rate(r));
}

const struct wait_class follower_links_class = { .open = open_class, .close = close_class, .poll = poll };
