/*
 * raft_salvage: chooses the entries of a salvage (lib/node/salvage/salvage.h).
 *
 * An index and a term identify an entry and all entries before it (Log Matching).  So the result is the log that ends in one
 * entry, the head, and any intact record of an entry in that log can supply it.  The highest term per index would be wrong
 * (Raft, Figure 8).  An entry is known to be in the head's log in three cases:
 * - A later entry of the same term is in that log.
 * - Its record directly precedes that of such an entry.  A hole between them could hide a truncation.
 * - It is committed: a commit record follows it, with no hole between them.
 * The last two do not apply at a snapshot's index, where the snapshot may have replaced the log without a record.
 *
 * The result is the gapless start of that log, which a leader once had.  A witness is a directory whose log ends in a known
 * entry, and is no more up to date than the result.  So the witnesses would vote for a candidate with the resulting log.  If
 * they are a majority of its configuration, then by Leader Completeness it has every committed entry.  Half of the voters
 * are not enough, because the other half may have changed the configuration.
 *
 * A log may also end in a snapshot that is newer than every intact one.  The node's term then limits that snapshot's term.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/core/kit/lower_bound.h"
#include "cmd/raft-node/inside.h"
#include "lib/node/salvage/rules.h"

/* The shortest lines with a truncation and with an entry, in the format of lib/format/log/store.h. */
#define TRUNCATION_BYTES_MIN (sizeof("00000000 {\"truncate\":1}"))
#define ENTRY_BYTES_MIN (sizeof("00000000 {\"index\":1,\"term\":1,\"command\":[\"version\",2]}"))

struct entry_id { uint64_t term, index; };

/* Consecutive entry records of one term in one directory.  Later records may have replaced them. */
struct run {
	struct source *source;
	struct store_pos pos;
	uint64_t term, first, last;
	uint64_t previous_term;         /* of the entry before `first`, or 0 if it is unknown */
	uint64_t committed;             /* the highest of its entries that a commit record covers, or 0 */
	uint64_t chosen;                /* its entries up to here are in the head's log */
};

/* A part of a directory's log as of the current record. */
struct live_run {
	size_t run;
	uint64_t last;
};

struct log_end {
	struct entry_id last;           /* the last entry record */
	bool is_damaged;                /* a hole after it may hide further entries */
	bool may_be_truncated;          /* a record or a hole after it may have removed it in favour of a snapshot */
	uint64_t term;                  /* the node's current term, or 0 if it is unknown */
};

struct raft_salvage {
	struct sources *sources;
	struct run *run;
	size_t runs, run_room;
	struct log_end end[SOURCES_MAX];
	struct live_run *live;          /* the current directory's log since its last hole */
	size_t lives, live_room;

	struct entry_id base, last;     /* last: of the result */
	uint64_t limit;                 /* the head's log contradicts itself after this index */
	uint64_t chosen_term;           /* of the last choice */
	struct members members;
	bool needs_all_members;         /* the configuration is lost, and `members` has those that the nodes have met */
};

static bool is_after(struct entry_id a, struct entry_id b)
{
	return a.term != b.term ? a.term > b.term : a.index > b.index;
}

static void *open_salvage(struct sources *sources, const struct node_options *options)
{
	struct raft_salvage *s = must_calloc(1, sizeof(*s));

	(void)options;
	s->sources = sources;
	return s;
}

static void close_salvage(void *state)
{
	struct raft_salvage *s = state;

	free(s->run);
	free(s->live);
	free(s);
}

/* --- Reading the logs --- */

static bool is_snapshot_index(const struct sources *all, const struct source *source, uint64_t index)
{
	if (index > source->facts->newest_snapshot)
		return false;
	for (const struct source *s = all->source; s < all->source + all->count; s++) {
		if (s->facts->newest_snapshot == index)
			return true;
		for (size_t i = 0; i < s->facts->snapshots; i++)
			if (s->facts->snapshot[i] == index)
				return true;
	}
	return false;
}

/* Returns the run that has this entry of the directory's current log, or nullptr. */
static struct run *find_live(struct raft_salvage *s, const struct source *source, uint64_t index)
{
	if (is_snapshot_index(s->sources, source, index))
		return nullptr;
	for (size_t i = s->lives; i-- && s->live[i].last >= index;)
		if (s->run[s->live[i].run].first <= index)
			return &s->run[s->live[i].run];
	return nullptr;
}

static void truncate_live(struct raft_salvage *s, uint64_t from)
{
	while (s->lives && s->run[s->live[s->lives - 1].run].first >= from)
		s->lives--;
	if (s->lives)
		s->live[s->lives - 1].last = earlier(s->live[s->lives - 1].last, from - 1);
}

static void add_entry(struct raft_salvage *s, struct source *source, struct entry_id id, struct store_pos pos)
{
	struct live_run *top = s->lives ? &s->live[s->lives - 1] : nullptr;
	struct run *run = top ? &s->run[top->run] : nullptr;
	uint64_t previous_term;

	s->end[source->number] = (struct log_end){ .last = id, .term = s->end[source->number].term };
	if (run && top->run + 1 == s->runs && run->term == id.term && run->last == top->last && run->last + 1 == id.index) {
		run->last = top->last = id.index;
		return;
	}
	truncate_live(s, id.index);
	run = find_live(s, source, id.index - 1);
	previous_term = run && run->term <= id.term ? run->term : 0;
	MUST_RESERVE(s->run, s->run_room, s->runs + 1);
	MUST_RESERVE(s->live, s->live_room, s->lives + 1);
	s->live[s->lives++] = (struct live_run){ s->runs, id.index };
	s->run[s->runs++] = (struct run){
		.source = source, .pos = pos, .term = id.term, .first = id.index, .last = id.index, .previous_term = previous_term,
	};
}

static bool read_record(void *state, struct source *source, struct wire_text json, struct store_pos pos)
{
	struct raft_salvage *s = state;
	struct wire_walk w = { json.p, json.p + json.len };
	struct wire_text command;
	struct entry_id id;
	struct run *run;

	if (s->lives && s->run[s->live->run].source != source)
		s->lives = 0;
	if (raft_record_entry(json, &id.index, &id.term, &command)) {
		add_entry(s, source, id, pos);
	} else if (WIRE_TAKE(&w, "{\"commit\":") && wire_take_u64(&w, &id.index)) {
		run = find_live(s, source, id.index);
		if (run)
			run->committed = later(run->committed, id.index);
	} else if (WIRE_TAKE(&w, "{\"truncate\":") && wire_take_u64(&w, &id.index)) {
		/* A snapshot has contradicted the log, so the earlier entries may be wrong too. */
		s->lives = id.index ? 0 : s->lives;
		s->end[source->number].may_be_truncated |= id.index > 0;
	} else if (WIRE_TAKE(&w, "{\"term\":")) {
		wire_take_u64(&w, &s->end[source->number].term);
	} else if (WIRE_TAKE(&w, "{\"slot\":") || WIRE_TAKE(&w, "{\"instance\":")) {
		return false;
	}
	return true;
}

static void read_hole(void *state, struct source *source, const struct remains_hole *hole)
{
	struct raft_salvage *s = state;
	struct log_end *end = &s->end[source->number];

	if (hole->bytes < TRUNCATION_BYTES_MIN)
		return;
	end->may_be_truncated = true;
	end->term = 0;
	if (hole->bytes < ENTRY_BYTES_MIN)
		return;
	s->lives = 0;
	end->is_damaged |= !hole->is_unneeded;
}

/* --- The head's log --- */

static int by_term(const void *a, const void *b)
{
	const struct run *x = a, *y = b;

	if (x->term != y->term)
		return x->term < y->term ? -1 : 1;
	return (x->first > y->first) - (x->first < y->first);
}

/* Notes that this entry is in the head's log.  The runs are sorted. */
static void include(struct raft_salvage *s, struct entry_id id)
{
	for (size_t i = LOWER_BOUND(s->run, 0, s->runs, term, id.term); i < s->runs && s->run[i].term == id.term; i++)
		s->run[i].chosen = later(s->run[i].chosen, id.index);
}

/* Terms never decrease along a log.  If they do here, the directories have diverged or the head was replaced. */
static void find_contradiction(struct raft_salvage *s)
{
	uint64_t lower_terms_end = 0, end = 0;

	s->limit = UINT64_MAX;
	for (size_t i = 0; i < s->runs; i++) {
		const struct run *run = &s->run[i];

		if (i && run->term != run[-1].term)
			lower_terms_end = end;
		if (run->term > s->base.term)
			lower_terms_end = later(lower_terms_end, s->base.index);
		if (run->first <= earlier(run->chosen, lower_terms_end))
			s->limit = earlier(s->limit, run->first - 1);
		if (run->term < s->base.term && run->chosen > s->base.index)
			s->limit = earlier(s->limit, s->base.index);
		end = later(end, run->chosen);
	}
}

static void mark_log(struct raft_salvage *s, struct entry_id head)
{
	for (size_t i = 0; i < s->runs; i++)
		s->run[i].chosen = 0;
	include(s, head);
	for (size_t i = 0; i < s->runs; i++)
		if (s->run[i].committed)
			include(s, (struct entry_id){ s->run[i].term, s->run[i].committed });
	for (size_t i = s->runs; i--;)
		if (s->run[i].previous_term && s->run[i].first <= s->run[i].chosen)
			include(s, (struct entry_id){ s->run[i].previous_term, s->run[i].first - 1 });
	find_contradiction(s);
}

/* Returns the last entry of the marked log before its first gap. */
static struct entry_id find_end(const struct raft_salvage *s)
{
	struct entry_id end = s->base;

	for (const struct run *run = s->run; run < s->run + s->runs; run++) {
		uint64_t last = earlier(earlier(run->last, run->chosen), s->limit);

		if (run->first <= end.index + 1 && last > end.index)
			end = (struct entry_id){ run->term, last };
	}
	return end;
}

/* True if the directory's log may end in a lost snapshot that is more up to date than this entry. */
static bool may_end_in_later_snapshot(const struct raft_salvage *s, const struct source *source, struct entry_id last)
{
	const struct log_end *end = &s->end[source->number];
	uint64_t index = source->facts->newest_snapshot;

	if (index <= s->base.index || (index < end->last.index && !end->may_be_truncated))
		return false;
	return !end->term || is_after((struct entry_id){ end->term, index }, last);
}

/* The voters that would vote for a log with this last entry, one bit per position. */
static uint64_t find_witnesses(const struct raft_salvage *s, struct entry_id last)
{
	bool is_witness[SOURCES_MAX] = { false };

	for (size_t i = 0; i < s->sources->count; i++)
		is_witness[i] = !s->end[i].is_damaged && !is_after(s->end[i].last, last) &&
				!may_end_in_later_snapshot(s, &s->sources->source[i], last);
	return sources_voters(s->sources, &s->members, is_witness);
}

static bool suffices(const struct raft_salvage *s, uint64_t witnesses)
{
	int voters = 0, count = __builtin_popcountll(witnesses);

	for (uint32_t i = 0; i < s->members.count; i++)
		voters += s->members.member[i].voter;
	return count > voters / 2 && (count == voters || !s->needs_all_members);
}

/*
 * The most up-to-date entry comes first.  If its log has a gap, another log may reach further and have enough witnesses.
 * That log must not continue after its own head: committed entries there may follow other entries than the head's.
 */
static void choose_head(struct raft_salvage *s)
{
	struct entry_id head = s->base;

	for (size_t i = 0; i < s->runs; i++)
		if (is_after((struct entry_id){ s->run[i].term, s->run[i].last }, head))
			head = (struct entry_id){ s->run[i].term, s->run[i].last };
	mark_log(s, head);
	s->last = find_end(s);
	if (s->limit != UINT64_MAX)
		return;
	for (size_t i = 0; i < s->sources->count; i++) {
		struct entry_id end;

		mark_log(s, s->end[i].last);
		end = find_end(s);
		if (s->limit != UINT64_MAX || is_after(end, s->end[i].last))
			continue;
		if (is_after(end, s->last) && suffices(s, find_witnesses(s, end))) {
			head = s->end[i].last;
			s->last = end;
		}
	}
	mark_log(s, head);
}

static void begin(void *state, const struct salvage_base *base)
{
	struct raft_salvage *s = state;
	struct raft_snapshot snapshot = {};
	struct raft_config config;

	s->needs_all_members = !base->index && !s->sources->initial.count;
	s->members = s->needs_all_members ? s->sources->met : s->sources->initial;
	if (base->index && !raft_header_read(base->header, &snapshot, &config))
		die(EXIT_USAGE, "the snapshot at index %ju does not belong to a raft-node", (uintmax_t)base->index);
	if (base->index)
		memcpy(&s->members, &config, sizeof(s->members));
	s->base = (struct entry_id){ snapshot.term, base->index };
	s->chosen_term = s->base.term;
	if (s->runs)
		qsort(s->run, s->runs, sizeof(*s->run), by_term);
	choose_head(s);
}

/* --- The result --- */

static bool has_copy(const struct salvage_choice *choice, const struct source *source)
{
	for (size_t i = 0; i < choice->copies; i++)
		if (choice->copy[i].source == source)
			return true;
	return false;
}

static bool choose(void *state, uint64_t index, struct salvage_choice *choice)
{
	struct raft_salvage *s = state;

	choice->copies = 0;
	choice->last = s->last.index;
	if (index > s->last.index)
		return false;
	for (size_t i = LOWER_BOUND(s->run, 0, s->runs, term, s->chosen_term); i < s->runs; i++) {
		const struct run *run = &s->run[i];
		uint64_t last = earlier(run->last, run->chosen);

		if (choice->copies && run->term != s->chosen_term)
			break;
		if (index < run->first || index > last || has_copy(choice, run->source))
			continue;
		s->chosen_term = run->term;
		choice->last = earlier(choice->last, last);
		choice->copy[choice->copies++] = (struct salvage_copy){ run->source, run->pos };
	}
	return choice->copies > 0;
}

static void read_entry(void *state, uint64_t index, struct wire_text command)
{
	struct raft_salvage *s = state;
	struct raft_config config;

	(void)index;
	if (*command.p != '{' || !members_are_in(command) || !raft_config_read(command, &config))
		return;
	memcpy(&s->members, &config, sizeof(s->members));
	s->needs_all_members = false;
}

/* A lost snapshot may have replaced each entry of the result that no commit record covers. */
static uint64_t first_unproven(const struct raft_salvage *s, uint64_t last)
{
	uint64_t committed = s->base.index;
	bool has_doubt = false;

	for (size_t i = 0; i < s->sources->count; i++)
		has_doubt |= may_end_in_later_snapshot(s, &s->sources->source[i], s->last);
	for (size_t i = 0; i < s->runs; i++)
		committed = later(committed, s->run[i].committed);
	return (has_doubt ? earlier(committed, last) : last) + 1;
}

static void conclude(void *state, uint64_t last, struct salvage_verdict *verdict)
{
	struct raft_salvage *s = state;
	uint64_t lagging = sources_lagging_voters(s->sources, &s->members);

	for (size_t i = 0; i < s->runs; i++)
		verdict->highest = later(verdict->highest, s->run[i].last);
	verdict->members = verdict->voters = s->members;
	verdict->witnesses = last == s->last.index ? find_witnesses(s, s->last) : 0;
	verdict->has_old_copy = suffices(s, verdict->witnesses & lagging);
	if (!suffices(s, verdict->witnesses) || !(verdict->witnesses & ~lagging))
		verdict->unproven = first_unproven(s, last);
}

const struct salvage_rules raft_salvage_rules = {
	.open = open_salvage, .record = read_record, .hole = read_hole, .begin = begin,
	.choose = choose, .entry = read_entry, .conclude = conclude, .close = close_salvage,
};
