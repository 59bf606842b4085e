/* See salvage.h. */
#include "cmd/paxos-node/salvage/salvage.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "cmd/paxos-node/codec/config.h"
#include "cmd/paxos-node/codec/entry.h"
#include "cmd/paxos-node/driver.h"
#include "cmd/paxos-node/registers/store.h"
#include "cmd/paxos-node/salvage/acceptor.h"
#include "cmd/paxos-node/salvage/registers.h"

struct paxos_salvage {
	struct sources *sources;
	struct acceptor acceptor[SOURCES_MAX];
	uint64_t synced[SOURCES_MAX];           /* the epoch whose registers each source has fetched */
	struct salvaged_registers registers;

	struct paxos_quorums base;              /* for a configuration that states none */
	bool has_base;                          /* a directory or an option has specified them */
	struct paxos_config config;
	struct members members;                 /* of `config` */
	bool needs_all_members;                 /* the configuration is lost, and `members` has those that the nodes have counted */
	bool has_old_copy;
	struct salvage_verdict doubt;           /* only the fields about the first unproven slot */
};

static void *open_salvage(struct sources *sources, const struct node_options *options)
{
	const struct paxos_own *own = options->own;
	struct paxos_salvage *s = must_calloc(1, sizeof(*s));

	s->sources = sources;
	s->base = own->quorums;
	s->has_base = !paxos_quorums_are_majorities(&s->base);
	for (size_t i = 0; i < sources->count; i++)
		s->acceptor[i].source = &sources->source[i];
	salvaged_registers_init(&s->registers, options->seed);
	return s;
}

static void close_salvage(void *state)
{
	struct paxos_salvage *s = state;

	for (size_t i = 0; i < s->sources->count; i++)
		acceptor_release(&s->acceptor[i]);
	salvaged_registers_release(&s->registers);
	free(s);
}

/* --- Reading the logs --- */

/* A node that has joined records its own options, which need not be the cluster's.  An initial member's record wins. */
static void keep_base_quorums(struct paxos_salvage *s, const struct source *source, struct wire_text json)
{
	struct paxos_quorums quorums;

	if ((s->has_base && source->vote != VOTE_YES) || !paxos_quorums_parse(json, &quorums))
		return;
	s->base = quorums;
	s->has_base = true;
}

static void read_state(struct paxos_salvage *s, const struct source *source, struct wire_text json)
{
	enum { COMMIT, CHOSEN, PROMISED, FROM, UPTO, BALLOT, QUORUMS, SYNCED, FIELDS };
	struct acceptor *a = &s->acceptor[source->number];
	struct wire_value field[FIELDS];
	struct paxos_ballot ballot;
	paxos_slot from, upto;

	wire_body(WIRE_NAMES("commit", "chosen", "promised", "from", "upto", "ballot", "quorums", "synced"), json, field);
	a->has_commit_records |= field[COMMIT].kind != WIRE_ABSENT;
	if (wire_u64(&field[COMMIT], &upto) || wire_u64(&field[CHOSEN], &upto))
		acceptor_committed(a, upto);
	else if (paxos_ballot_parse(&field[PROMISED], &ballot))
		acceptor_promised(a, &ballot);
	else if (wire_u64(&field[FROM], &from) && wire_u64(&field[UPTO], &upto) && paxos_ballot_parse(&field[BALLOT], &ballot))
		acceptor_accepted_again(a, from, upto, &ballot);
	else if (field[QUORUMS].kind != WIRE_ABSENT)
		keep_base_quorums(s, source, field[QUORUMS].json);
	else
		wire_u64(&field[SYNCED], &s->synced[source->number]);
}

static bool read_record(void *state, struct source *source, struct wire_text json, struct store_pos pos)
{
	struct paxos_salvage *s = state;
	struct wire_walk w = { json.p, json.p + json.len };
	struct paxos_ballot ballot;
	struct wire_text value;
	struct json_scan scan;
	paxos_slot slot;

	if (paxos_entry_parse(json, &slot, &ballot, &value))
		acceptor_accepted(&s->acceptor[source->number], slot, &ballot, pos);
	else if (register_store_is_record(json))
		salvaged_registers_record(&s->registers, json);
	else if (WIRE_TAKE(&w, "{\"index\":"))
		return false;
	else if (!json_scan(&scan, json.p, json.len, nullptr, 0, nullptr))
		read_state(s, source, json);
	return true;
}

static void read_hole(void *state, struct source *source, const struct remains_hole *hole)
{
	struct paxos_salvage *s = state;

	acceptor_hole(&s->acceptor[source->number], hole);
	salvaged_registers_hole(&s->registers, source, hole);
}

/* --- Quorums --- */

static uint64_t voters_of(const struct members *members)
{
	uint64_t voters = 0;

	for (uint32_t i = 0; i < members->count; i++)
		voters |= (uint64_t)members->member[i].voter << i;
	return voters;
}

/* A phase 2 quorum of a grid has one voter of each row, so only a whole row intersects them all. */
static bool has_whole_row(const struct paxos_quorums *q, const struct members *members, uint64_t set)
{
	for (uint32_t row = 0; row < q->rows; row++) {
		bool is_whole = true;

		for (uint32_t i = row * q->columns; i < (row + 1) * q->columns; i++) {
			const struct member *member = members_find(members, q->grid[i]);

			is_whole &= !*q->grid[i] || (member && set >> (member - members->member) & 1);
		}
		if (is_whole)
			return true;
	}
	return false;
}

/* True if these voters intersect every phase 2 quorum. */
static bool suffices(const struct paxos_salvage *s, uint64_t set)
{
	const struct paxos_quorums *q = s->config.stated ? &s->config.quorums : &s->base;
	uint32_t voters = (uint32_t)__builtin_popcountll(voters_of(&s->members));
	uint32_t others = voters - (uint32_t)__builtin_popcountll(set);

	if (!set || s->needs_all_members)
		return set && !others;
	/* Majorities are then only a guess, so no directory may be missing. */
	if (!s->config.stated && !s->has_base && sources_lack_voter(s->sources, &s->members))
		return false;
	if (q->rows)
		return has_whole_row(q, &s->members, set);
	if (q->count1 && !q->count2)
		return voters - others >= q->count1;
	return others < (q->count2 ? q->count2 : voters / 2 + 1);
}

static uint64_t find_witnesses(const struct paxos_salvage *s, paxos_slot slot, const struct paxos_ballot *ballot)
{
	bool is_witness[SOURCES_MAX] = { false };

	for (size_t i = 0; i < s->sources->count; i++)
		is_witness[i] = acceptor_is_witness(&s->acceptor[i], slot, ballot);
	return sources_voters(s->sources, &s->members, is_witness);
}

/* Call for the snapshot's slot, and for each later one. */
static void detect_old_copy(struct paxos_salvage *s, paxos_slot slot)
{
	if (slot == s->sources->committed)
		s->has_old_copy = suffices(s, find_witnesses(s, slot, nullptr) & sources_lagging_voters(s->sources, &s->members));
}

static void set_config(struct paxos_salvage *s, const struct paxos_config *config)
{
	s->config = *config;
	paxos_config_to_members(config, &s->members);
}

static void begin(void *state, const struct salvage_base *base)
{
	struct paxos_salvage *s = state;
	struct paxos_config config;
	paxos_slot index;

	for (size_t i = 0; i < s->sources->count; i++)
		acceptor_end(&s->acceptor[i]);
	s->needs_all_members = !base->index && !s->sources->initial.count;
	paxos_config_from_members(&config, s->needs_all_members ? &s->sources->met : &s->sources->initial);
	if (base->index && !paxos_header_parse(base->header, &index, &config))
		die(EXIT_USAGE, "the snapshot at index %ju does not belong to a paxos-node", (uintmax_t)base->index);
	set_config(s, &config);
	detect_old_copy(s, base->index);
}

/* --- Slots --- */

static void note_doubt(struct paxos_salvage *s, paxos_slot slot, uint64_t witnesses)
{
	if (!s->doubt.unproven)
		s->doubt = (struct salvage_verdict){ .unproven = slot, .voters = s->members, .witnesses = witnesses };
}

/* True if no value can have been chosen in a ballot above this one. */
static bool is_proven(struct paxos_salvage *s, paxos_slot slot, const struct paxos_ballot *ballot)
{
	uint64_t witnesses = find_witnesses(s, slot, ballot);

	if (suffices(s, witnesses))
		return true;
	note_doubt(s, slot, witnesses);
	return false;
}

static bool is_better(const struct slot_run *run, const struct slot_run *best)
{
	if (!run || !run->ballot)
		return false;
	if (!best || run->is_chosen != best->is_chosen)
		return !best || run->is_chosen;
	return acceptor_compare(run->ballot, best->ballot) > 0;
}

static bool choose(void *state, uint64_t slot, struct salvage_choice *choice)
{
	struct paxos_salvage *s = state;
	const struct slot_run *run[SOURCES_MAX], *best = nullptr;
	size_t count = s->sources->count;

	for (size_t i = 0; i < count; i++) {
		run[i] = acceptor_find(&s->acceptor[i], slot);
		if (is_better(run[i], best))
			best = run[i];
	}
	/* An unproven value is as good as any, unless another one may have been chosen and applied. */
	if (!best || (!best->is_chosen && !is_proven(s, slot, best->ballot) && slot <= s->sources->committed))
		return false;
	choice->copies = 0;
	choice->last = best->is_chosen ? best->last : slot;
	for (size_t i = 0; i < count; i++) {
		if (!run[i] || (!run[i]->is_chosen && acceptor_compare(run[i]->ballot, best->ballot) != 0))
			continue;
		choice->last = earlier(choice->last, run[i]->last);
		choice->copy[choice->copies++] = (struct salvage_copy){ &s->sources->source[i], run[i]->pos };
	}
	return true;
}

/* A configuration that does not follow the current one is void (lib/core/paxos/state/config.h). */
static void read_entry(void *state, uint64_t index, struct wire_text value)
{
	struct paxos_salvage *s = state;
	struct paxos_config config;

	detect_old_copy(s, index);
	if (*value.p != '{' || !members_are_in(value) || !paxos_config_parse(value, &config))
		return;
	if (config.version ? config.version != s->config.version + 1 : s->config.version != 0)
		return;
	set_config(s, &config);
	s->needs_all_members = false;
}

/* --- The verdict --- */

/* True if the sources for which `lacks` is not set intersect every quorum that can choose a register's value. */
static bool has_register_witnesses(const struct paxos_salvage *s, const bool *lacks)
{
	bool is_witness[SOURCES_MAX] = { false };

	for (size_t i = 0; i < s->sources->count; i++)
		is_witness[i] = !lacks[i];
	return suffices(s, sources_voters(s->sources, &s->members, is_witness));
}

static void judge_registers(const struct paxos_salvage *s, struct salvage_verdict *verdict)
{
	const struct salvaged_registers *r = &s->registers;
	bool may_lack[SOURCES_MAX] = { false };

	verdict->has_registers = r->table.count > 0;
	for (size_t i = 0; i < s->sources->count; i++)
		may_lack[i] = !r->is_complete[i] || s->synced[i] < s->config.epoch;
	verdict->may_lack_registers = !has_register_witnesses(s, may_lack);
	for (size_t i = 0; i < r->damaged_count && !verdict->lost_register.len; i++) {
		const char *instance = r->damaged[i].instance;
		bool lacks[SOURCES_MAX] = { false };

		salvaged_registers_find_loss(r, instance, lacks);
		if (lacks[r->damaged[i].source] && !has_register_witnesses(s, lacks))
			wire_put_string(&verdict->lost_register, instance, strlen(instance));
	}
}

static void conclude(void *state, uint64_t last, struct salvage_verdict *verdict)
{
	struct paxos_salvage *s = state;
	uint64_t witnesses = find_witnesses(s, last + 1, nullptr), lagging = sources_lagging_voters(s->sources, &s->members);

	if (!suffices(s, witnesses) || (s->has_old_copy && !(witnesses & ~lagging)))
		note_doubt(s, last + 1, witnesses);
	*verdict = s->doubt;
	verdict->has_old_copy = s->has_old_copy;
	verdict->members = s->members;
	for (size_t i = 0; i < s->sources->count; i++)
		verdict->highest = later(verdict->highest, s->acceptor[i].highest);
	judge_registers(s, verdict);
}

static bool put_registers(void *state, struct buf *records)
{
	return salvaged_registers_put(&((struct paxos_salvage *)state)->registers, records);
}

const struct salvage_rules paxos_salvage_rules = {
	.open = open_salvage, .record = read_record, .hole = read_hole, .begin = begin, .choose = choose,
	.entry = read_entry, .conclude = conclude, .put_registers = put_registers, .close = close_salvage,
};
