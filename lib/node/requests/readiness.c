/* readiness: see readiness.h.  The leader's heartbeats cause enough turns, so the class needs no deadline. */
#include "lib/node/requests/readiness.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/requests/follower_links.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#define PROBATION_MS KNOB(PROBATION_MS, 3000)
#define PROBATION_TIMEOUTS KNOB(PROBATION_TIMEOUTS, 3)

enum {
	US = 1000, MS = 1000 * US,
	FIRST_POLL_ID = 1000,           /* other requests for a status have smaller ids */
	PROBES_PER_PROBATION = 3,
	WAIT_PER_PROBE_GAP = 8,         /* a probe appends a record, so probes become rarer during a long wait */
};

/* The missed polls are a moving sum.  A reply cancels a poll whenever it arrives, so a constant delay adds nothing. */
static const double MISSED_DECAY = 15.0 / 16, MISSED_AT_START = 2, MISSED_TOLERATED = 2.5, MISSED_MAX = 5;

struct polled_voter {
	double missed;
	bool is_distant;
};

struct readiness {
	uint64_t started_ns;            /* the first turn of this process */
	bool is_requested;
	uint64_t requested_ns;          /* since when */
	uint64_t measure_ns;            /* when the next measurement is due */
	uint64_t commit;                /* at the last measurement */
	struct members members;         /* at that time */
	struct polled_voter voter[MEMBERS_MAX]; /* by position */
	struct buf field;               /* the result of that measurement; empty if the node is not ready */
};

uint64_t readiness_probation_ns(const struct requests *r)
{
	return later((uint64_t)PROBATION_MS * MS, PROBATION_TIMEOUTS * r->env->options->election_max_ns);
}

void readiness_set_requested(struct requests *r, bool is_requested)
{
	struct readiness *self = r->readiness;

	if (is_requested == self->is_requested)
		return;
	self->is_requested = is_requested;
	self->requested_ns = r->env->now_ns;
	self->field.len = 0;
	for (size_t i = 0; i < MEMBERS_MAX; i++)
		self->voter[i] = (struct polled_voter){ .missed = MISSED_AT_START };
}

void readiness_put(const struct requests *r, struct buf *message)
{
	if (r->readiness->field.len)
		buf_add(message, r->readiness->field.at, r->readiness->field.len);
}

bool readiness_parse(struct wire_text text, const struct members *members, struct readiness_report *report)
{
	enum { UPTIME, FLUSH, UNREACHABLE, DISTANT, FIELDS };
	struct wire_value field[FIELDS];
	uint64_t uptime_ms, flush_us;

	if (!text.len || *text.p != '{')
		return false;
	wire_body(WIRE_NAMES("uptime_ms", "flush_us", "unreachable", "distant"), text, field);
	if (!wire_u64(&field[UPTIME], &uptime_ms) || !wire_u64(&field[FLUSH], &flush_us))
		return false;
	*report = (struct readiness_report){
		.uptime_ns = uptime_ms * MS, .flush_ns = flush_us * US,
		.unreachable = members_parse_set(members, &field[UNREACHABLE]), .distant = members_parse_set(members, &field[DISTANT]),
	};
	return true;
}

/* --- Measuring --- */

static bool is_polled(const struct requests *r, const struct member *member)
{
	return member->voter && !env_is_self(r->env, member->name);
}

/* The id of a poll is the time at which it was sent. */
static uint64_t poll_id_at_now(const struct requests *r)
{
	return FIRST_POLL_ID + r->env->now_ns / MS;
}

static void poll_voters(struct requests *r)
{
	struct readiness *self = r->readiness;

	for (uint32_t i = 0; i < self->members.count; i++) {
		const struct member *m = &self->members.member[i];

		if (!is_polled(r, m))
			continue;
		self->voter[i].missed = MIN(self->voter[i].missed, MISSED_MAX) * MISSED_DECAY + 1;
		buf_printf(outbox_begin(r->outbox, m->name, false), "\"type\":\"status\",\"msg_id\":%" PRIu64, poll_id_at_now(r));
		outbox_end(r->outbox);
	}
}

void readiness_note_reply(struct requests *r, const struct wire_line *line)
{
	struct readiness *self = r->readiness;
	uint64_t id;

	if (!self->is_requested || !wire_u64(&line->in_reply_to, &id) || id < FIRST_POLL_ID)
		return;
	for (uint32_t i = 0; i < self->members.count; i++) {
		if (!wire_text_is(line->src, self->members.member[i].name))
			continue;
		self->voter[i].missed--;
		self->voter[i].is_distant = poll_id_at_now(r) - id >= r->env->options->election_min_ns / MS;
	}
}

static void probe_disk(struct requests *r)
{
	uint64_t waited_ns = r->env->now_ns - r->readiness->requested_ns;
	uint64_t gap_ns = later(readiness_probation_ns(r) / PROBES_PER_PROBATION, waited_ns / WAIT_PER_PROBE_GAP);

	consensus_flush_if_idle(r->consensus, gap_ns);
}

bool readiness_is_fit(struct requests *r)
{
	if (r->env->is_rejoining || apply_pending_repair(r->apply) || apply_is_outvoted(r->apply))
		return false;
	return !space_is_stalled(r->space) && !space_is_low(r->space) && !space_is_unfit_to_lead(r->space);
}

static bool is_ready(struct requests *r)
{
	return readiness_is_fit(r) && apply_index(r->apply) >= r->readiness->commit && follower_links_carry_load(r);
}

static bool is_unreachable(const struct polled_voter *voter)
{
	return voter->missed > MISSED_TOLERATED;
}

static bool is_distant(const struct polled_voter *voter)
{
	return voter->is_distant;
}

static void write_names(struct readiness *self, const char *field, bool (*is_listed)(const struct polled_voter *))
{
	uint64_t set = 0;

	for (uint32_t i = 0; i < self->members.count; i++)
		set |= (uint64_t)is_listed(&self->voter[i]) << i;
	buf_printf(&self->field, ",\"%s\":", field);
	members_put_set(&self->field, &self->members, set);
}

static void write_field(struct requests *r)
{
	struct readiness *self = r->readiness;

	buf_printf(&self->field, ",\"readiness\":{\"uptime_ms\":%" PRIu64 ",\"flush_us\":%" PRIu64,
		   (r->env->now_ns - self->started_ns) / MS, storage_flush_time_ns(r->storage) / US);
	write_names(self, "unreachable", is_unreachable);
	write_names(self, "distant", is_distant);
	buf_putc(&self->field, '}');
}

static void measure(struct requests *r)
{
	struct readiness *self = r->readiness;

	self->measure_ns = r->env->now_ns + r->env->options->election_min_ns;
	self->field.len = 0;
	if (is_ready(r)) {
		consensus_members(r->consensus, &self->members);
		write_field(r);
		poll_voters(r);
		probe_disk(r);
	}
	self->commit = r->view->commit;
}

/* --- The class --- */

static struct queue *open_class(struct requests *r)
{
	r->readiness = must_calloc(1, sizeof(*r->readiness));
	return nullptr;
}

static void close_class(struct requests *r)
{
	buf_release(&r->readiness->field);
	free(r->readiness);
}

static void turn(struct requests *r)
{
	struct readiness *self = r->readiness;

	if (!self->started_ns)
		self->started_ns = r->env->now_ns;
	if (!self->is_requested)
		return;
	if (!consensus_can_forward(r->consensus))
		readiness_set_requested(r, false);
	else if (r->env->now_ns >= self->measure_ns)
		measure(r);
}

const struct wait_class readiness_class = { .open = open_class, .close = close_class, .turn = turn };
