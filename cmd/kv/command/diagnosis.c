/* diagnosis: see diagnosis.h. */
#include "cmd/kv/command/diagnosis.h"
#include "lib/client/exits.h"

#include <string.h>

#define DELAY "5s"
static const uint64_t DELAY_NS = 5 * SECOND_NS, PROBE_NS = 300 * MS_NS;

static struct {
	uint64_t due_ns;
	bool may_give_up;
} diagnosis;

static bool knows_leader(struct client *probe)
{
	struct request status = { .type = "status" };
	const struct wire_line *reply = client_try(probe, &status, monotonic_ns() + PROBE_NS);

	return reply && client_field(reply, "leader").kind == WIRE_STRING;
}

/* A node holds other requests back while it waits for a leader, but it refuses a stale read immediately. */
static bool refuses_founding(struct command *c, struct client *probe)
{
	struct request read = { .type = "read" };

	buf_puts(&read.members, CLIENT_RING_PROBE);
	if (!client_try(probe, &read, monotonic_ns() + PROBE_NS) && client_why_reason(probe) == REASON_DATA_ELSEWHERE) {
		c->client.why = memcpy(c->client.answered, probe->answered, sizeof(probe->answered));
		c->client.answered_reason = REASON_DATA_ELSEWHERE;
	}
	buf_release(&read.members);
	return client_why_reason(&c->client) == REASON_DATA_ELSEWHERE;
}

/* Returns how many nodes and peers netfault has, or SIZE_MAX. */
static size_t count_nodes(struct client *probe)
{
	struct request nodes = { .type = "nodes", .to = "net" };
	const struct wire_line *reply = client_try(probe, &nodes, monotonic_ns() + PROBE_NS);
	struct wire_value node;
	struct wire_walk walk;
	size_t count = 0;

	if (!reply || !client_is(reply, "nodes_ok") || !wire_walk_init(&walk, client_field(reply, "nodes").json))
		return SIZE_MAX;
	while (wire_walk_next(&walk, &node))
		count++;
	return count;
}

/* True if no node that has exited will return, and the others are none, or refuse to start a cluster without them. */
static bool is_hopeless(struct command *c, struct client *probe, const json_t *exits)
{
	const json_t *exit;
	size_t i;

	json_array_foreach(exits, i, exit)
		if (json_object_get(exit, "restarts"))
			return false;
	return (c->addresses == 1 && count_nodes(probe) == json_array_size(exits)) || refuses_founding(c, probe);
}

static void report(struct command *c, struct client *probe)
{
	json_t *exits = command_exits(c, false);
	struct buf cause = {};

	if (json_array_size(exits) && diagnosis.may_give_up && is_hopeless(c, probe, exits)) {
		c->timeout = DELAY;
		json_decref(exits);
		command_no_answer(c);
	}
	if (json_array_size(exits) || probe->connect_error) {
		command_explain_silence(c, probe->connect_error, &cause);
		warn("waiting up to %s for %s, which has no leader yet%.*s", c->timeout, c->servers, (int)cause.len,
		     cause.len ? cause.at : "");
	}
	buf_release(&cause);
	json_decref(exits);
}

static void diagnose(void *command)
{
	struct command *c = command;
	struct client probe;

	if (monotonic_ns() < diagnosis.due_ns)
		return;
	diagnosis.due_ns = UINT64_MAX;
	c->client.link.while_waiting = nullptr;
	client_init(&probe, c->client.to);
	link_init(&probe.link, c->address, c->addresses);
	if (!knows_leader(&probe))
		report(c, &probe);
	client_release(&probe);
}

void diagnosis_schedule(struct command *c, bool may_give_up)
{
	if (!c->patient || !c->addresses || c->timeout_ns <= DELAY_NS)
		return;
	diagnosis.due_ns = monotonic_ns() + DELAY_NS;
	diagnosis.may_give_up = may_give_up;
	c->client.link.while_waiting = diagnose;
	c->client.link.owner = c;
}
