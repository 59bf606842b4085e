/* link_probe: see link_probe.h. */
#include "lib/node/requests/link_probe.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/requests/backlog.h"

#include <stdlib.h>

static const uint64_t QUEUE_NS = 30'000'000, STEP_NS = 10'000'000;

enum {
	FIRST_PIECE_BYTES = 2 << 10,
	PIECE_BYTES_MIN = 9 << 10,      /* it travels in fragments, and so is repeated after a loss, as entries are */
	PIECE_BYTES_MAX = 64 << 10, PIECES_PER_QUEUE = 4,
	SHORT_TRIPS_PER_TIMEOUT = 5,
};

/* Positions count the bytes that the link has delivered in total. */
struct probed_link {
	uint64_t first, sent;           /* the positions before and after the padding so far */
	uint64_t round_trip_ns;         /* of the first piece; 0: it has not arrived */
	uint64_t end_ns, goal;          /* a fast link reaches that position by that time; 0: not set yet */
};

struct link_probe {
	uint64_t started_ns, step_ns;
	struct members members;
	struct probed_link link[MEMBERS_MAX];   /* by position */
	uint64_t voters, leader, silent, running, fast;  /* one bit per position; this node counts as fast */
	uint64_t shortfall;             /* of the spared link to the leader, which the other links must make up for */
	struct probe_result result;
};

static uint64_t delivered(const struct requests *r, const char *peer)
{
	return outbox_link_load(r->outbox, peer, LANE_TRANSFERS).delivered;
}

static void send_piece(struct requests *r, const char *peer, struct probed_link *link, size_t len)
{
	struct buf *b = outbox_begin(r->outbox, peer, false);

	len = earlier(len, later(r->env->options->line_max, FIRST_PIECE_BYTES));
	buf_puts(b, "\"type\":\"tick\",\"padding\":\"");
	memset(buf_room(b, len), '.', len);
	b->len += len;
	buf_putc(b, '"');
	outbox_ship(r->outbox, &(struct shipment){ .lane = LANE_TRANSFERS, .tracked = true, .expires = true });
	link->sent += len;
}

/* A link that is far slower than the rate would otherwise stay full for seconds after the probe. */
static void drop_padding(struct requests *r)
{
	outbox_expire_unlabelled(r->outbox, LANE_TRANSFERS);
}

void link_probe_start(struct requests *r, uint64_t rate)
{
	struct link_probe *p = r->link_probe;

	link_probe_stop(r);
	*p = (struct link_probe){ .started_ns = r->env->now_ns, .step_ns = r->env->now_ns + STEP_NS, .result.rate = rate };
	consensus_members(r->consensus, &p->members);
	for (uint32_t i = 0; i < p->members.count; i++) {
		const struct member *m = &p->members.member[i];

		p->voters |= (uint64_t)m->voter << i;
		p->leader |= (uint64_t)!strcmp(m->name, r->view->leader) << i;
		p->fast |= (uint64_t)(m->voter && env_is_self(r->env, m->name)) << i;
		if (!m->voter || env_is_self(r->env, m->name))
			continue;
		p->link[i].first = p->link[i].sent = delivered(r, m->name);
		send_piece(r, m->name, &p->link[i], FIRST_PIECE_BYTES);
		outbox_measure_link(r->outbox, m->name);
	}
	p->running = p->voters & ~p->fast;
}

void link_probe_stop(struct requests *r)
{
	if (r->link_probe->running)
		drop_padding(r);
	r->link_probe->running = 0;
}

bool link_probe_is_running(const struct requests *r)
{
	return r->link_probe->running;
}

const struct probe_result *link_probe_result(const struct requests *r)
{
	return &r->link_probe->result;
}

/* Pads up to the position that is due.  A link that is busy with forwarded requests shows its rate without padding. */
static void fill_link(struct requests *r, const char *peer, struct probed_link *link, uint64_t due)
{
	uint64_t rate = r->link_probe->result.rate, queue_ns = strcmp(peer, r->view->leader) ? r->env->options->election_min_ns : QUEUE_NS;
	size_t piece = earlier(later(link_bytes_in(rate, QUEUE_NS) / PIECES_PER_QUEUE, PIECE_BYTES_MIN), PIECE_BYTES_MAX);
	uint64_t window = later(link_bytes_in(rate, link->round_trip_ns + queue_ns), 2 * piece);
	uint64_t position = delivered(r, peer), end = earlier(position + window, due);

	if (outbox_link_load(r->outbox, peer, LANE_FORWARDS).unsent)
		return;
	link->sent = later(link->sent, position);
	end = earlier(end, link->sent + NODE_STAGE_BYTES);
	while (link->sent < end && outbox_wants_more(r->outbox, peer, LANE_TRANSFERS))
		send_piece(r, peer, link, piece);
}

/* True if the voters that have replied, or may still do so, could commit without the leader. */
static bool others_may_suffice(const struct requests *r)
{
	const struct link_probe *p = r->link_probe;

	return consensus_can_commit(r->consensus, p->voters & ~p->silent & ~p->leader, p->voters);
}

/* A long round trip to the leader shows slow links with a queue.  Padding would delay its acknowledgments and lease renewals there. */
static bool spares_leader(const struct requests *r, const struct probed_link *link)
{
	uint64_t round_trip_ns = link->round_trip_ns ? link->round_trip_ns : r->env->now_ns - r->link_probe->started_ns;

	return round_trip_ns > r->env->options->election_min_ns / SHORT_TRIPS_PER_TIMEOUT && others_may_suffice(r);
}

/* If all links share one uplink, the others must prove their rate beside this one.  This rate fits into a link like the leader's. */
static void load_lightly(struct requests *r, const char *peer, struct probed_link *link)
{
	struct link_probe *p = r->link_probe;
	uint64_t rate = p->result.rate / 4 * 3, elapsed_ns = r->env->now_ns - p->started_ns;
	uint64_t expected = link->first + link_bytes_in(rate, elapsed_ns - link->round_trip_ns);

	fill_link(r, peer, link, link->first + link_bytes_in(rate, elapsed_ns));
	p->shortfall = expected - earlier(expected, delivered(r, peer));
}

static void note_fast(struct link_probe *p, uint32_t i)
{
	p->fast |= UINT64_C(1) << i;
	members_add(&p->result.fast, wire_text_of(p->members.member[i].name));
}

/* Returns false once the link has proved fast or slow. */
static bool advance(struct requests *r, uint32_t i)
{
	struct link_probe *p = r->link_probe;
	struct probed_link *link = &p->link[i];
	const char *peer = p->members.member[i].name;
	uint64_t now_ns = r->env->now_ns, period_ns = backlog_period_ns(r), position = delivered(r, peer), bit = UINT64_C(1) << i;
	uint64_t goal, paced_ns;
	bool awaits_replies = now_ns - p->started_ns <= r->env->options->election_max_ns;

	if (!link->round_trip_ns && position >= link->first + FIRST_PIECE_BYTES)
		link->round_trip_ns = later(now_ns - p->started_ns, 1);
	if (!link->end_ns && p->leader & bit && spares_leader(r, link)) {
		load_lightly(r, peer, link);
		return p->running & ~bit;
	}
	if (!link->round_trip_ns) {
		p->silent |= awaits_replies ? 0 : bit;
		return awaits_replies;
	}
	if (!link->end_ns) {
		link->end_ns = now_ns + period_ns;
		link->goal = position + link_bytes_in(p->result.rate, period_ns);
	}
	if (now_ns > link->end_ns)
		return false;
	goal = link->goal + (p->leader & bit ? 0 : p->shortfall / (later((uint64_t)__builtin_popcountll(p->voters), 3) - 2));
	if (position >= goal) {
		note_fast(p, i);
		if (!(p->leader & bit))
			p->result.round_trip_ns = later(p->result.round_trip_ns, link->round_trip_ns);
		return false;
	}
	/* The padding leaves a third faster than the rate.  A burst would silence this node's replies on a slow link. */
	paced_ns = earlier((period_ns - (link->end_ns - now_ns)) / 3 * 4, period_ns);
	fill_link(r, peer, link, goal - link_bytes_in(p->result.rate, period_ns - paced_ns));
	return true;
}

/* A quorum is fast, so the probe does not wait for this link.  If it has kept pace, it must not appear slow to the leader. */
static void stop_link_to_leader(struct requests *r)
{
	struct link_probe *p = r->link_probe;

	for (uint32_t i = 0; i < p->members.count; i++) {
		const struct probed_link *link = &p->link[i];
		const char *peer = p->members.member[i].name;

		if ((p->running & p->leader) >> i & 1 && link->end_ns &&
		    delivered(r, peer) + link_bytes_in(p->result.rate, backlog_period_ns(r) / 8) >= link->goal)
			note_fast(p, i);
	}
	p->running &= ~p->leader;
}

static void finish_probe(struct requests *r)
{
	struct link_probe *p = r->link_probe;

	p->result.finished_ns = r->env->now_ns;
	for (uint32_t i = 0; i < p->members.count; i++)
		if (p->link[i].sent)
			p->result.most_bytes = later(p->result.most_bytes, delivered(r, p->members.member[i].name) - p->link[i].first);
	drop_padding(r);
}

/* --- The class --- */

static struct queue *open_class(struct requests *r)
{
	r->link_probe = must_calloc(1, sizeof(*r->link_probe));
	return nullptr;
}

static void close_class(struct requests *r)
{
	free(r->link_probe);
}

static void turn(struct requests *r)
{
	struct link_probe *p = r->link_probe;

	/* The padding would delay a new leader's entries, and the promises of an election. */
	if (p->running && !consensus_can_forward(r->consensus))
		link_probe_stop(r);
	if (!p->running)
		return;
	p->step_ns = r->env->now_ns + STEP_NS;
	for (uint32_t i = 0; i < p->members.count; i++)
		if (p->running >> i & 1 && !advance(r, i))
			p->running &= ~(UINT64_C(1) << i);
	p->result.reaches_quorum = consensus_can_commit(r->consensus, p->fast, p->voters);
	if (p->result.reaches_quorum)
		stop_link_to_leader(r);
	if (!p->running)
		finish_probe(r);
}

static uint64_t deadline(const struct requests *r)
{
	return r->link_probe->running ? r->link_probe->step_ns : UINT64_MAX;
}

const struct wait_class link_probe_class = { .open = open_class, .close = close_class, .turn = turn, .deadline = deadline };
