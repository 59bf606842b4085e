/*
 * raft_load: builds a Raft node from its options and its directory.
 *
 * The snapshot is loaded first, and only later entries of the log count.  An entry at an index that is already loaded
 * was written by a later leader, and replaces the entries from that index on.
 */
#include "lib/base/err.h"
#include "lib/node/kit/budget.h"
#include "cmd/raft-node/inside.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#define LEAST_INCARNATION (RAFT_INDEX_MAX / 2)  /* so all have 16 digits */
/* More than the largest value, so that a long link does not idle between two of them. */
#define WINDOW_BYTES KNOB(WINDOW_BYTES, 16 << 20)
#define WINDOW_MESSAGES KNOB(WINDOW_MESSAGES, 256)
#define MESSAGE_BYTES KNOB(MESSAGE_BYTES, 256 << 10)

static_assert(sizeof(struct members) == sizeof(struct raft_config) &&
	       offsetof(struct member, voter) == offsetof(struct raft_member, voter) &&
	       offsetof(struct member, incarnation) == offsetof(struct raft_member, incarnation), "one is a copy of the other");

bool raft_header_read(struct wire_text header, struct raft_snapshot *s, struct raft_config *config)
{
	struct wire_value field[2];

	wire_body(WIRE_NAMES("last_included_index", "last_included_term"), header, field);
	return wire_u64(&field[0], &s->index) && wire_u64(&field[1], &s->term) && raft_config_read(header, config);
}

uint64_t raft_new_incarnation(const struct node *node)
{
	return node_directory_seed(node) % LEAST_INCARNATION + LEAST_INCARNATION;
}

void *raft_driver_open(struct node *node, const struct node_options *o, const struct members *members, const char **why)
{
	struct raft_driver *d = must_calloc(1, sizeof(*d));
	struct raft_options options = {
		.id = node_id(node), .election_min_ns = o->election_min_ns, .election_max_ns = o->election_max_ns,
		.heartbeat_ns = o->heartbeat_ns, .window_bytes = budget_share(o, BUDGET_WINDOW, 0, WINDOW_BYTES),
		.window_messages = WINDOW_MESSAGES,
		.message_bytes = MESSAGE_BYTES, .pre_vote = true, .check_quorum = true, .lease_reads = o->lease_reads,
		.seed = node_seed(node), .founding_wait_ns = RAFT_FOUNDING_WAIT_NS, .wait_for_all = !o->start_with_majority,
	};

	memcpy(&options.initial, members, sizeof(*members));
	*why = raft_options_wrong(&options);
	if (*why) {
		free(d);
		return nullptr;
	}
	d->node = node;
	d->is_volatile = o->is_volatile;
	d->starts_with_majority = o->start_with_majority;
	d->joins = !members->count;
	d->names = raft_names_new();
	d->core = raft_new(&options, node_now(node));
	return d;
}

void raft_driver_close(void *p)
{
	struct raft_driver *d = p;

	raft_free(d->core);
	raft_names_free(d->names);
	raft_texts_release(&d->in);
	raft_texts_release(&d->own);
	buf_release(&d->text);
	buf_release(&d->entries);
	free(d);
}

const char *raft_driver_load_snapshot(void *p, struct wire_text header, uint64_t bytes)
{
	struct raft_driver *d = p;
	struct raft_snapshot snapshot = { .bytes = bytes };
	struct raft_config config;

	if (!raft_header_read(header, &snapshot, &config))
		return "its first record is not a Raft snapshot header";
	raft_load_snapshot(d->core, &snapshot, &config);
	d->loaded_last = snapshot.index;
	return nullptr;
}

/*
 * Terms never decrease along a log.  So an entry after the snapshot with a term below the snapshot's last term was
 * replaced by entries that the snapshot includes.  Their records come later in the log, or were never flushed.
 */
static bool is_replaced(const struct raft_driver *d, raft_index index, raft_term term)
{
	raft_index included = raft_snapshot_index(d->core);

	return index <= included || (included && term < raft_term_at(d->core, included));
}

/* A record whose index the snapshot covers still removes the entries after the snapshot. */
static void load_truncate(struct raft_driver *d, raft_index from)
{
	from = from > raft_snapshot_index(d->core) ? from : raft_snapshot_index(d->core) + 1;
	raft_load_truncate(d->core, from);
	node_truncate(d->node, from);
	d->loaded_last = from - 1;
}

static const char *load_entry(struct raft_driver *d, raft_index index, raft_term term, struct wire_text command,
			      struct store_pos pos)
{
	if (index <= d->loaded_last)
		load_truncate(d, index);
	/* Replaced entries can also have a newer term than the snapshot (Raft, Figure 8). */
	d->gap = !is_replaced(d, index, term) && index > d->loaded_last + 1;
	if (d->gap && !raft_snapshot_index(d->core))
		return "entries before this one are missing";
	if (d->gap || is_replaced(d, index, term))
		return nullptr;
	if (term < raft_term_at(d->core, index - 1))
		return "the entry's term is lower than the previous entry's";
	raft_texts_clear(&d->own);
	raft_texts_add(&d->own, term, command);
	raft_load_entry(d->core, d->own.entry);
	node_loaded(d->node, index, command, pos);
	d->loaded_last = index;
	return nullptr;
}

/* Loads a `votes`, `met` or `incarnation` record.  Returns false for a record of another kind. */
static bool load_incarnation(struct raft_driver *d, const struct wire_value *incarnation, const struct wire_value *met,
			     const struct wire_value *votes)
{
	char name[RAFT_NAME_BYTES_MAX + 1];
	uint64_t number = 0;

	if (votes->kind != WIRE_ABSENT) {
		raft_load_votes(d->core, wire_true(votes));
	} else if (!wire_u64(incarnation, &number)) {
		return false;
	} else if (wire_string(met, name, RAFT_NAME_BYTES_MAX)) {
		raft_load_met(d->core, name, number);
	} else if (!d->named) {
		d->incarnation = number;
		d->named = true;
		raft_load_incarnation(d->core, number);
	}
	return true;
}

static const char *load_other(struct raft_driver *d, struct wire_text json)
{
	char vote[RAFT_NAME_BYTES_MAX + 1] = "";
	struct wire_value field[6];
	uint64_t term, from;

	wire_body(WIRE_NAMES("term", "voted_for", "truncate", "incarnation", "met", "votes"), json, field);
	if (load_incarnation(d, &field[3], &field[4], &field[5]))
		return nullptr;
	if (wire_u64(&field[2], &from)) {
		d->gap &= !from || from > d->loaded_last + 1;
		if (from && from <= d->loaded_last)
			load_truncate(d, from);
		return nullptr;
	}
	if (!wire_u64(&field[0], &term) ||
	    (!wire_null(&field[1]) && !wire_string(&field[1], vote, RAFT_NAME_BYTES_MAX)))
		return "not a valid Raft record";
	raft_load_state(d->core, term, vote);
	return nullptr;
}

const char *raft_driver_load_record(void *p, struct wire_text json, struct store_pos pos)
{
	struct raft_driver *d = p;
	struct wire_text command;
	raft_index index;
	raft_term term;

	d->stored = true;
	if (raft_record_entry(json, &index, &term, &command))
		return load_entry(d, index, term, command, pos);
	return load_other(d, json);
}

void raft_driver_load_commit(void *p, uint64_t index)
{
	raft_load_commit(((struct raft_driver *)p)->core, index);
}

bool raft_driver_entry_of(struct wire_text json, uint64_t *index, struct wire_text *command)
{
	raft_term term;

	return raft_record_entry(json, index, &term, command);
}
