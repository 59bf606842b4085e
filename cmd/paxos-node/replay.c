/* See replay.h. */
#include "cmd/paxos-node/replay.h"
#include "cmd/paxos-node/codec/config.h"
#include "cmd/paxos-node/codec/entry.h"
#include "cmd/paxos-node/instance.h"

/* These are the fields of the records that have no value, in the order of the names in load_state_record. */
enum { PROMISED, RESERVED, COUNTED, INCARNATION, QUORUMS, VOTES, SYNCED, LAST, CHOSEN, FROM, UPTO, BALLOT, FIELDS };

const char *paxos_driver_load_snapshot(void *driver, struct wire_text header, uint64_t bytes)
{
	struct paxos_driver *d = driver;
	struct paxos_snapshot snapshot = { .bytes = bytes };
	struct paxos_config config;

	if (!paxos_header_parse(header, &snapshot.index, &config))
		return "its first record is not a Paxos snapshot header";
	slot_store_load_snapshot(&d->slots, &snapshot, &config);
	return nullptr;
}

/* Returns false if the record is not one of those in state/voter.h. */
static bool load_voter_record(struct voter *voter, const struct wire_value *field)
{
	char name[PAXOS_NAME_BYTES_MAX + 1];
	struct paxos_ballot ballot;
	uint64_t round, incarnation;

	if (paxos_ballot_parse(&field[PROMISED], &ballot))
		paxos_load_promise(voter->core, &ballot);
	else if (wire_u64(&field[RESERVED], &round))
		paxos_load_reserved(voter->core, round);
	else if (wire_string(&field[COUNTED], name, PAXOS_NAME_BYTES_MAX) && wire_u64(&field[INCARNATION], &incarnation))
		paxos_load_counted(voter->core, name, incarnation);
	else if (wire_u64(&field[INCARNATION], &incarnation))
		voter_load_incarnation(voter, incarnation, &field[QUORUMS]);
	else if (wire_true(&field[VOTES]))
		voter_load_votes(voter);
	else
		return false;
	return true;
}

static const char *load_slot_range(struct slot_store *slots, const struct wire_value *field)
{
	static const char missing[] = "slots before this record are missing";
	struct paxos_ballot ballot;
	paxos_slot from, upto;

	if (wire_u64(&field[LAST], &upto))
		return upto > slots->last ? missing : nullptr;
	if (wire_u64(&field[CHOSEN], &upto)) {
		if (upto > slots->last)
			return missing;
		slot_store_load_chosen(slots, upto);
		return nullptr;
	}
	if (!wire_u64(&field[FROM], &from) || !wire_u64(&field[UPTO], &upto) || !paxos_ballot_parse(&field[BALLOT], &ballot))
		return "not a valid Paxos record";
	if (upto > slots->last)
		return missing;
	paxos_load_again(slots->core, from, upto, &ballot);
	return nullptr;
}

static const char *load_state_record(struct paxos_driver *d, struct wire_text json)
{
	struct wire_value field[FIELDS];
	uint64_t epoch;

	wire_body(WIRE_NAMES("promised", "reserved", "counted", "incarnation", "quorums", "votes", "synced", "last", "chosen",
			     "from", "upto", "ballot"), json, field);
	if (load_voter_record(&d->voter, field))
		return nullptr;
	if (wire_u64(&field[SYNCED], &epoch)) {
		paxos_load_synced(d->core, epoch);
		return nullptr;
	}
	return load_slot_range(&d->slots, field);
}

const char *paxos_driver_load_record(void *driver, struct wire_text json, struct store_pos pos)
{
	struct paxos_driver *d = driver;
	struct paxos_ballot ballot;
	struct wire_text value;
	paxos_slot slot;

	if (paxos_entry_parse(json, &slot, &ballot, &value)) {
		slot_store_load_entry(&d->slots, slot, &ballot, value, pos);
		return nullptr;
	}
	if (register_store_is_record(json))
		return register_store_load(&d->registers.store, json, pos);
	return load_state_record(d, json);
}

void paxos_driver_load_commit(void *driver, uint64_t index)
{
	struct paxos_driver *d = driver;

	paxos_load_chosen(d->core, index);
}
