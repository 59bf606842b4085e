/* See rollback.h. */
#include "cmd/paxos-node/log/rollback.h"
#include "lib/base/cli/value.h"

#include <inttypes.h>

enum { STORED, STORED_BY, LOST, FIELDS };

void rollback_init(struct rollback *rollback, const struct voter *voter)
{
	*rollback = (struct rollback){ .voter = voter };
}

void rollback_start(struct rollback *rollback)
{
	rollback->unconfirmed = node_next_position(rollback->voter->node);
}

static bool is_heartbeat_reply(const struct paxos_message *m)
{
	return m->type == PAXOS_ACCEPTED && !m->slot && m->incarnation;
}

static struct rollback_follower *find_follower(struct rollback *rollback, const char *name)
{
	for (size_t i = 0; i < rollback->followers; i++)
		if (!strcmp(rollback->follower[i].name, name))
			return &rollback->follower[i];
	return nullptr;
}

/* --- Sending --- */

static void put_position(struct buf *line, struct store_pos position)
{
	buf_printf(line, ",\"stored\":[%" PRIu32 ",%" PRIu32 "]", position.segment, position.offset);
}

void rollback_put_fields(struct rollback *rollback, struct buf *line, const struct paxos_message *m)
{
	const struct rollback_follower *follower = m->type == PAXOS_CHOSEN ? find_follower(rollback, m->peer) : nullptr;
	struct store_pos stored = rollback->voter->recorder->durable_step_start;

	if (follower) {
		put_position(line, follower->stored);
		wire_put_unless_zero(line, "stored_by", follower->incarnation);
	}
	if (!is_heartbeat_reply(m))
		return;
	if (stored.segment) {
		put_position(line, stored);
		rollback->unconfirmed = (struct store_pos){ stored.segment, stored.offset + 1 };
	}
	if (rollback->has_lost)
		buf_puts(line, ",\"lost\":true");
}

/* --- Receiving --- */

/* Returns segment 0 if the field is absent or invalid. */
static struct store_pos parse_position(struct wire_value field)
{
	struct wire_value element[2];
	uint64_t segment, offset;

	if (value_elements(field, element, 2) != 2 || !wire_u64(&element[0], &segment) || !wire_u64(&element[1], &offset) ||
	    segment > UINT32_MAX || offset > UINT32_MAX)
		return (struct store_pos){};
	return (struct store_pos){ (uint32_t)segment, (uint32_t)offset };
}

static void receive_heartbeat(struct rollback *rollback, const struct wire_value *field)
{
	uint64_t incarnation;

	if (wire_u64(&field[STORED_BY], &incarnation) && incarnation == rollback->voter->incarnation &&
	    !store_pos_is_before(parse_position(field[STORED]), rollback->unconfirmed))
		rollback->has_lost = true;
}

/* Members come and go.  A full table starts again, and the next replies refill it. */
static struct rollback_follower *add_follower(struct rollback *rollback, const char *name)
{
	struct rollback_follower *follower;

	rollback->followers %= PAXOS_MEMBERS_MAX;
	follower = &rollback->follower[rollback->followers++];
	*follower = (struct rollback_follower){};
	memcpy(follower->name, name, sizeof(follower->name));
	return follower;
}

static void receive_reply(struct rollback *rollback, const struct paxos_message *m, const struct wire_value *field)
{
	struct rollback_follower *follower = find_follower(rollback, m->peer);
	struct store_pos stored = parse_position(field[STORED]);
	bool has_lost = wire_true(&field[LOST]);

	if (!stored.segment && !has_lost)
		return;
	if (!follower)
		follower = add_follower(rollback, m->peer);
	if (has_lost && !follower->has_lost)
		node_report_lost_entries(m->peer);
	if (has_lost || follower->incarnation != m->incarnation || store_pos_is_before(follower->stored, stored))
		follower->stored = stored;
	follower->incarnation = m->incarnation;
	follower->has_lost = has_lost;
}

void rollback_receive(struct rollback *rollback, const struct wire_line *line, const struct paxos_message *m)
{
	struct wire_value field[FIELDS];

	if (m->instance || (m->type != PAXOS_CHOSEN && !is_heartbeat_reply(m)))
		return;
	wire_line_body(WIRE_NAMES("stored", "stored_by", "lost"), line, field);
	if (m->type == PAXOS_CHOSEN)
		receive_heartbeat(rollback, field);
	else
		receive_reply(rollback, m, field);
}
