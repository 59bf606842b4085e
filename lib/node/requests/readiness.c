/* readiness: see readiness.h.  The leader's heartbeats cause enough turns, so the class needs no deadline. */
#include "lib/node/requests/readiness.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"

#include <inttypes.h>
#include <stdlib.h>

#define PROBATION_MS KNOB(PROBATION_MS, 3000)
#define PROBATION_TIMEOUTS KNOB(PROBATION_TIMEOUTS, 3)

enum {
	US = 1000, MS = 1000 * US,
	LOST_POLLS = 3,                 /* a voter is unreachable after this many */
	PROBES_PER_PROBATION = 3,
	WAIT_PER_PROBE_GAP = 8,         /* a probe appends a record, so probes become rarer during a long wait */
};

struct readiness {
	uint64_t started_ns;            /* the first turn of this process */
	bool is_requested;
	uint64_t requested_ns;          /* since when */
	uint64_t measure_ns, poll_ns;   /* when each is due next */
	uint64_t commit;                /* at the last measurement */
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
}

void readiness_put(const struct requests *r, struct buf *message)
{
	if (r->readiness->field.len)
		buf_add(message, r->readiness->field.at, r->readiness->field.len);
}

bool readiness_parse(struct wire_text text, const struct members *members, struct readiness_report *report)
{
	enum { UPTIME, FLUSH, UNREACHABLE, FIELDS };
	struct wire_value field[FIELDS], name;
	struct wire_walk names;
	uint64_t uptime_ms, flush_us;

	if (!text.len || *text.p != '{')
		return false;
	wire_body(WIRE_NAMES("uptime_ms", "flush_us", "unreachable"), text, field);
	if (!wire_u64(&field[UPTIME], &uptime_ms) || !wire_u64(&field[FLUSH], &flush_us) ||
	    field[UNREACHABLE].kind != WIRE_OTHER || !wire_walk_init(&names, field[UNREACHABLE].json))
		return false;
	*report = (struct readiness_report){ .uptime_ns = uptime_ms * MS, .flush_ns = flush_us * US };
	while (wire_walk_next(&names, &name))
		for (uint32_t i = 0; i < members->count; i++)
			report->unreachable |= (uint64_t)wire_is(&name, members->member[i].name) << i;
	return true;
}

/* --- Measuring --- */

/* The leader is not polled: it observes that link itself. */
static bool is_polled(const struct requests *r, const struct member *member)
{
	return member->voter && !env_is_self(r->env, member->name) && strcmp(member->name, r->view->leader) != 0;
}

/* Every release replies to the request for its version. */
static void poll_voters(struct requests *r, const struct members *members)
{
	if (r->env->now_ns < r->readiness->poll_ns)
		return;
	r->readiness->poll_ns = r->env->now_ns + r->env->options->election_max_ns;
	for (const struct member *m = members->member; m < members->member + members->count; m++)
		if (is_polled(r, m))
			consensus_ask_version(r->consensus, m->name);
}

static void probe_disk(struct requests *r)
{
	uint64_t waited_ns = r->env->now_ns - r->readiness->requested_ns;
	uint64_t gap_ns = later(readiness_probation_ns(r) / PROBES_PER_PROBATION, waited_ns / WAIT_PER_PROBE_GAP);

	consensus_flush_if_idle(r->consensus, gap_ns);
}

static bool is_ready(struct requests *r)
{
	if (r->env->is_rejoining || apply_pending_repair(r->apply) || apply_is_outvoted(r->apply))
		return false;
	return apply_index(r->apply) >= r->readiness->commit && !space_is_stalled(r->space) && !space_is_low(r->space);
}

static void write_field(struct requests *r, const struct members *members)
{
	uint64_t now_ns = r->env->now_ns, silence_ns = LOST_POLLS * r->env->options->election_max_ns;
	struct buf *field = &r->readiness->field;
	const char *separator = "";

	buf_printf(field, ",\"readiness\":{\"uptime_ms\":%" PRIu64 ",\"flush_us\":%" PRIu64 ",\"unreachable\":[",
		   (now_ns - r->readiness->started_ns) / MS, storage_flush_time_ns(r->storage) / US);
	for (const struct member *m = members->member; m < members->member + members->count; m++) {
		if (!is_polled(r, m) || now_ns - consensus_peer_version(r->consensus, m->name).replied_ns < silence_ns)
			continue;
		buf_puts(field, separator);
		wire_put_string(field, m->name, strlen(m->name));
		separator = ",";
	}
	buf_puts(field, "]}");
}

static void measure(struct requests *r)
{
	struct readiness *self = r->readiness;
	struct members members;

	self->measure_ns = r->env->now_ns + r->env->options->election_min_ns;
	self->field.len = 0;
	if (is_ready(r)) {
		consensus_members(r->consensus, &members);
		poll_voters(r, &members);
		probe_disk(r);
		write_field(r, &members);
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
