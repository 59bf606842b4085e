/* comparison: see comparison.h. */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/apply/state.h"

#include <inttypes.h>

#define MILLISECOND_NS UINT64_C(1000000)
#define EVERY_NS (KNOB(COMPARISON_EVERY_MS, 3600000) * MILLISECOND_NS)
#define SLICE_BYTES KNOB(COMPARISON_SLICE_BYTES, 1 << 18)
#define FIELD_BEGIN ",\"state\":{\"release\":\"" FAULTLINE_VERSION "\""

static const uint64_t SLICE_PAUSE_NS = MILLISECOND_NS, REVIEW_LEAST_NS = 5000 * MILLISECOND_NS;

enum {
	REVIEW_PAUSE_PER_WALK = 60,
	REQUEST_ROUNDS_MAX = 8,
	REQUEST_EXCHANGES_MAX = 10,     /* without progress */
};

/* The time within which a leader and a follower normally have each other's field. */
static uint64_t exchange_ns(const struct apply *a)
{
	return later(CHECKSUM_EVERY_NS, 2 * a->env->options->election_max_ns);
}

static bool is_quiet(const struct apply *a, unsigned exchanges)
{
	return a->env->now_ns - a->comparison.active_ns >= exchanges * exchange_ns(a);
}

static bool is_busy(const struct apply *a)
{
	return a->comparison.is_walking || a->snapshots.taking;
}

static bool is_any_peer_busy(const struct apply *a)
{
	for (size_t i = 0; i < a->checksum.peers; i++)
		if (a->env->now_ns < a->checksum.peer[i].state.busy_until_ns)
			return true;
	return false;
}

static uint32_t count_other_members(const struct apply *a)
{
	struct members members;

	consensus_members(a->consensus, &members);
	return members.count - (members_find(&members, a->env->id) != nullptr);
}

/* --- Comparing --- */

/* A follower compares only with its leader, so its other mismatches could never end.  The leader reports those that remain. */
static void forget_other_mismatches(struct apply *a, const struct checksum_peer *leader)
{
	for (struct checksum_peer *p = a->checksum.peer; p < a->checksum.peer + a->checksum.peers; p++)
		if (p != leader && p->state.differs < leader->state.compared)
			p->state.differs = 0;
}

static void compare(struct apply *a, struct checksum_peer *p)
{
	const struct comparison *c = &a->comparison;
	struct comparison_peer *theirs = &p->state;
	bool is_leader = !strcmp(p->name, a->view->leader);

	if (!c->has_sum || theirs->index != c->round || (!is_leader && consensus_can_forward(a->consensus)))
		return;
	theirs->compared = c->round;
	outvoted_note_sums(a, &p->difference[DIFFERENCE_OF_STATE], c->round, theirs->sum, c->sum);
	if (is_leader)
		forget_other_mismatches(a, p);
	if (theirs->sum != c->sum && !theirs->differs) {
		warn("node '%s' differs from '%s': their states differ at index %" PRIu64 "; " CHECKSUM_ADVICE, a->env->id, p->name,
		     apply_visible_index(a, c->round));
		theirs->differs = c->round;
	} else if (theirs->sum == c->sum && theirs->differs) {
		warn("node '%s' has the same state as '%s' again", a->env->id, p->name);
		theirs->differs = 0;
	}
}

/* --- Walking --- */

void comparison_stop_walk(struct apply *a)
{
	if (a->comparison.is_walking)
		kv_snapshot_abandon(apply_keys(a));
	a->comparison.is_walking = false;
}

void comparison_forget_sum(struct apply *a)
{
	comparison_stop_walk(a);
	a->comparison.has_sum = false;
}

void comparison_start_round(struct apply *a)
{
	struct comparison *c = &a->comparison;

	comparison_forget_sum(a);
	c->round = a->applied;
	c->rounds_since_request++;
	c->round_ns = c->slice_ns = c->active_ns = a->env->now_ns;
	c->hourly_ns = a->env->now_ns + EVERY_NS;
	c->review_ns = a->env->now_ns + REVIEW_LEAST_NS;
	if (!apply_keys(a) || a->snapshots.taking)
		return;
	c->sum = kv_digest_begin(apply_keys(a));
	c->is_walking = true;
	checksum_send_soon(a);
}

static void walk_slice(struct apply *a)
{
	struct comparison *c = &a->comparison;
	uint64_t now_ns = a->env->now_ns;

	c->slice_ns = now_ns + SLICE_PAUSE_NS;
	c->review_ns = later(c->review_ns, now_ns + REVIEW_PAUSE_PER_WALK * (now_ns - c->round_ns));
	if (kv_digest_next(apply_keys(a), SLICE_BYTES, &c->sum))
		return;
	c->sum &= CHECKSUM_MASK;
	c->is_walking = false;
	c->has_sum = true;
	for (size_t i = 0; i < a->checksum.peers; i++)
		compare(a, &a->checksum.peer[i]);
	checksum_send_soon(a);
}

uint64_t apply_comparison_deadline(const struct apply *a)
{
	return a->comparison.is_walking ? a->comparison.slice_ns : UINT64_MAX;
}

/* --- Requests --- */

void apply_request_comparison(struct apply *a)
{
	struct comparison *c = &a->comparison;

	if (!count_other_members(a) && consensus_membership(a->consensus, a->env->id) != NOT_A_MEMBER)
		c->outcome = COMPARISON_ALONE;
	else
		c->outcome = apply_keys(a) ? COMPARISON_PENDING : COMPARISON_UNSUPPORTED;
	c->requested_after = a->submitted;
	c->rounds_since_request = 0;
	c->active_ns = a->env->now_ns;
	checksum_send_soon(a);
}

const char *apply_comparison_outcome(const struct apply *a)
{
	static const char *const names[] = {
		[COMPARISON_PENDING] = "pending", [COMPARISON_DONE] = "done", [COMPARISON_FAILED] = "failed",
		[COMPARISON_ALONE] = "alone", [COMPARISON_UNSUPPORTED] = "unsupported",
	};

	return names[a->comparison.outcome];
}

static uint32_t count_compared_peers(const struct apply *a)
{
	uint32_t count = 0;

	for (size_t i = 0; i < a->checksum.peers; i++)
		count += a->checksum.peer[i].state.compared > a->comparison.requested_after;
	return count;
}

/* A leader waits for the followers that take part, but not for those that are down. */
static void review_request(struct apply *a)
{
	struct comparison *c = &a->comparison;
	uint32_t compared = count_compared_peers(a);

	if (compared && (!a->view->leads || compared >= count_other_members(a) || is_quiet(a, 1)))
		c->outcome = COMPARISON_DONE;
	else if (!compared && (c->rounds_since_request > REQUEST_ROUNDS_MAX || is_quiet(a, REQUEST_EXCHANGES_MAX)))
		c->outcome = COMPARISON_FAILED;
}

void comparison_turn(struct apply *a)
{
	struct comparison *c = &a->comparison;

	/* In lockstep, the time comes with the first line. */
	if (!c->hourly_ns)
		c->hourly_ns = a->env->now_ns + EVERY_NS;
	if (c->is_walking && apply_is_congested(a)) {
		walk_slice(a);
		env_repeat_turn(a->env);
	} else if (a->env->now_ns >= apply_comparison_deadline(a)) {
		walk_slice(a);
	}
	if (c->outcome != COMPARISON_PENDING)
		return;
	if (is_busy(a) || is_any_peer_busy(a))
		c->active_ns = a->env->now_ns;
	review_request(a);
}

/* --- Starting rounds --- */

static bool has_mismatch(const struct apply *a)
{
	for (const struct checksum_peer *p = a->checksum.peer; p < a->checksum.peer + a->checksum.peers; p++)
		if (p->state.differs && checksum_reports_peer(a, p))
			return true;
	return false;
}

static bool wants_round(const struct apply *a)
{
	const struct comparison *c = &a->comparison;

	if (is_busy(a))
		return false;
	if (c->outcome == COMPARISON_PENDING && !count_compared_peers(a) && (c->round <= c->requested_after || is_quiet(a, 1)))
		return true;
	return a->env->now_ns >= c->review_ns && ((c->round && has_mismatch(a)) || (a->view->leads && outvoted_needs_round(a)));
}

static bool follower_wants_round(const struct apply *a)
{
	return a->comparison.wanted_after && a->comparison.wanted_after >= a->comparison.round;
}

bool apply_comparison_is_due(struct apply *a)
{
	struct comparison *c = &a->comparison;
	bool is_hourly = c->hourly_ns && a->env->now_ns >= c->hourly_ns;

	if (!(is_hourly || follower_wants_round(a) || wants_round(a)) || is_busy(a) || is_any_peer_busy(a))
		return false;
	if (apply_keys(a) && count_other_members(a))
		return true;
	c->hourly_ns = a->env->now_ns + EVERY_NS;
	c->wanted_after = 0;
	return false;
}

/* --- The field --- */

/* A follower's snapshot does not delay a round, because its disk may hang. */
void comparison_put_field(const struct apply *a, struct buf *b)
{
	const struct comparison *c = &a->comparison;
	bool busy = c->is_walking || (a->view->leads && a->snapshots.taking && follower_wants_round(a));
	bool wanted = !a->view->leads && wants_round(a);

	if (!c->has_sum && !busy && !wanted)
		return;
	buf_puts(b, FIELD_BEGIN);
	if (c->has_sum)
		buf_printf(b, ",\"index\":%" PRIu64 ",\"sum\":%" PRIu64, c->round, c->sum);
	if (busy)
		buf_puts(b, ",\"busy\":true");
	if (wanted)
		buf_printf(b, ",\"wanted\":%" PRIu64, a->submitted);
	buf_putc(b, '}');
}

void comparison_read_field(struct apply *a, struct checksum_peer *p, struct wire_walk w)
{
	struct comparison *c = &a->comparison;
	uint64_t index, wanted;

	p->state.index = p->state.busy_until_ns = 0;
	if (!WIRE_TAKE(&w, FIELD_BEGIN))
		return;
	if (WIRE_TAKE(&w, ",\"index\":") && wire_take_u64(&w, &index) && WIRE_TAKE(&w, ",\"sum\":") &&
	    wire_take_u64(&w, &p->state.sum))
		p->state.index = index;
	if (WIRE_TAKE(&w, ",\"busy\":true"))
		p->state.busy_until_ns = a->env->now_ns + 2 * exchange_ns(a);
	if (a->view->leads && WIRE_TAKE(&w, ",\"wanted\":") && wire_take_u64(&w, &wanted))
		c->wanted_after = later(c->wanted_after, earlier(wanted, storage_last_index(a->storage)));
	compare(a, p);
}
