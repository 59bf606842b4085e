/* See entry.h. */
#include "cmd/paxos-node/codec/entry.h"

void paxos_ballot_write(struct buf *b, const struct paxos_ballot *ballot)
{
	if (!ballot->round) {
		buf_puts(b, "null");
		return;
	}
	buf_putc(b, '[');
	buf_u64(b, ballot->round);
	buf_putc(b, ',');
	wire_put_string(b, ballot->node, strlen(ballot->node));
	buf_putc(b, ']');
}

static bool parse_proposer(const struct wire_value *name, struct paxos_ballot *ballot)
{
	return wire_string(name, ballot->node, PAXOS_NAME_BYTES_MAX) && *ballot->node;
}

bool paxos_ballot_parse(const struct wire_value *value, struct paxos_ballot *ballot)
{
	struct wire_value item;
	struct wire_walk walk;

	*ballot = (struct paxos_ballot){};
	if (value->kind != WIRE_OTHER || !wire_walk_init(&walk, value->json))
		return false;
	if (!wire_walk_next(&walk, &item) || !wire_u64(&item, &ballot->round))
		return false;
	if (!wire_walk_next(&walk, &item) || !parse_proposer(&item, ballot))
		return false;
	return wire_walk_ended(&walk);
}

bool paxos_ballot_parse_nullable(const struct wire_value *value, struct paxos_ballot *ballot)
{
	return wire_null(value) || paxos_ballot_parse(value, ballot);
}

void paxos_entry_write_prefix(struct buf *b, paxos_slot slot, const struct paxos_ballot *ballot)
{
	buf_puts(b, "{\"slot\":");
	buf_u64(b, slot);
	buf_puts(b, ",\"ballot\":");
	paxos_ballot_write(b, ballot);
	buf_puts(b, ",\"value\":");
}

bool paxos_entry_parse(struct wire_text json, paxos_slot *slot, struct paxos_ballot *ballot, struct wire_text *value)
{
	struct wire_walk walk = { json.p, json.p + json.len };
	struct wire_value proposer;

	if (!WIRE_TAKE(&walk, "{\"slot\":") || !wire_take_u64(&walk, slot))
		return false;
	if (!WIRE_TAKE(&walk, ",\"ballot\":[") || !wire_take_u64(&walk, &ballot->round))
		return false;
	if (!WIRE_TAKE(&walk, ",") || !wire_take_string(&walk, &proposer) || !parse_proposer(&proposer, ballot))
		return false;
	/* The shortest value is {}, and the entry's own brace follows it. */
	if (!WIRE_TAKE(&walk, "],\"value\":") || walk.end - walk.p < 3 || walk.end[-1] != '}')
		return false;
	if (!*slot || *slot > PAXOS_SLOT_MAX || !ballot->round)
		return false;
	*value = (struct wire_text){ walk.p, (size_t)(walk.end - 1 - walk.p) };
	return true;
}
