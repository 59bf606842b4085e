/* See acceptor.h. */
#include "cmd/paxos-node/salvage/acceptor.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/core/kit/lower_bound.h"
#include "lib/format/log/record.h"

/* The shortest line with an acceptance, in the format of lib/format/log/store.h. */
#define ACCEPTANCE_BYTES_MIN (sizeof("00000000 {\"from\":1,\"upto\":1,\"ballot\":[1,\"n\"]}"))

/* A reader skips at most this much to reach a slot. */
enum { RUN_BYTES_MAX = 256 << 10 };

int acceptor_compare(const struct paxos_ballot *a, const struct paxos_ballot *b)
{
	return a && b ? paxos_ballot_cmp(a, b) : !!a - !!b;
}

void acceptor_release(struct acceptor *a)
{
	for (size_t i = 0; i < a->ballots; i++)
		free(a->ballot[i]);
	free((void *)a->ballot);
	free(a->run);
	free(a->hole);
}

/* --- Runs --- */

/* Returns the position of the first run that ends at or after the slot. */
static size_t position_of(const struct acceptor *a, paxos_slot slot)
{
	return LOWER_BOUND(a->run, 0, a->runs, last, slot);
}

const struct slot_run *acceptor_find(const struct acceptor *a, paxos_slot slot)
{
	size_t i = position_of(a, slot);

	return i < a->runs && a->run[i].first <= slot ? &a->run[i] : nullptr;
}

static void insert(struct acceptor *a, size_t at, struct slot_run run)
{
	MUST_RESERVE(a->run, a->run_room, a->runs + 1);
	memmove(a->run + at + 1, a->run + at, (a->runs++ - at) * sizeof(*a->run));
	a->run[at] = run;
}

/* Makes sure that no run has both this slot and the one before it.  Returns the position of the first run from the slot on. */
static size_t split(struct acceptor *a, paxos_slot slot)
{
	size_t i = position_of(a, slot);

	if (i == a->runs || a->run[i].first >= slot)
		return i;
	insert(a, i, a->run[i]);
	a->run[i].last = slot - 1;
	a->run[i + 1].first = slot;
	return i + 1;
}

/* Joins the run to the previous one, if they are parts of one run and do not differ.  Returns its new position. */
static size_t join(struct acceptor *a, size_t at)
{
	struct slot_run *run = &a->run[at], *previous = at ? run - 1 : nullptr;

	if (!previous || previous->last + 1 != run->first || memcmp(&previous->pos, &run->pos, sizeof(run->pos)) != 0 ||
	    previous->ballot != run->ballot || previous->again != run->again || previous->holes != run->holes ||
	    previous->is_chosen != run->is_chosen)
		return at;
	previous->last = run->last;
	memmove(run, run + 1, (--a->runs - at) * sizeof(*run));
	return at - 1;
}

/* --- Ballots and holes --- */

/* Returns the acceptor's own copy of a ballot that it has promised or accepted. */
static const struct paxos_ballot *see_ballot(struct acceptor *a, const struct paxos_ballot *ballot)
{
	size_t i = a->ballots;

	while (i && paxos_ballot_cmp(a->ballot[i - 1], ballot))
		i--;
	if (!i) {
		MUST_RESERVE(a->ballot, a->ballot_room, a->ballots + 1);
		a->ballot[a->ballots] = must_malloc(sizeof(*ballot));
		*a->ballot[a->ballots] = *ballot;
		i = ++a->ballots;
	}
	if (acceptor_compare(ballot, a->promised) > 0)
		a->promised = a->ballot[i - 1];
	while (a->unbounded < a->holes)
		a->hole[a->unbounded++].bound = a->promised;
	return a->ballot[i - 1];
}

void acceptor_promised(struct acceptor *a, const struct paxos_ballot *ballot)
{
	see_ballot(a, ballot);
}

void acceptor_hole(struct acceptor *a, const struct remains_hole *hole)
{
	struct wire_walk w = { hole->text.p, hole->text.p ? hole->text.p + hole->text.len : nullptr };
	struct slot_hole added = { .reach = UINT64_MAX };

	a->previous_slot = 0;
	if (hole->bytes < ACCEPTANCE_BYTES_MIN)
		return;
	if (hole->is_unneeded)
		added.reach = a->source->facts->newest_snapshot + 1;
	else if (WIRE_TAKE(&w, "{\"slot\":"))
		wire_take_u64(&w, &added.legible);
	added.is_next_slot = added.legible == a->highest + 1 && hole->bytes <= RECORD_HEAD_BYTES + hole->text.len + 1;
	MUST_RESERVE(a->hole, a->hole_room, a->holes + 1);
	a->hole[a->holes++] = added;
}

static void pass_hole(struct slot_hole *hole, paxos_slot next)
{
	hole->next = next;
	if (hole->is_next_slot && hole->legible + 1 == next)
		hole->reach = earlier(hole->reach, next);
}

static void close_holes(struct acceptor *a, paxos_slot committed)
{
	for (; a->unclosed < a->unpassed && a->hole[a->unclosed].next <= committed; a->unclosed++) {
		struct slot_hole *hole = &a->hole[a->unclosed];

		hole->reach = earlier(hole->reach, later(hole->next, hole->legible + 1));
	}
}

/* True if a hole from this position on may hide an acceptance of the slot in a higher ballot. */
static bool may_hide(const struct acceptor *a, size_t from, paxos_slot slot, const struct paxos_ballot *ballot)
{
	for (size_t i = a->holes; i-- > from;) {
		const struct slot_hole *hole = &a->hole[i];

		if (hole->bound && acceptor_compare(hole->bound, ballot) <= 0)
			return false;
		if (slot < hole->reach)
			return true;
	}
	return false;
}

/* --- Records --- */

void acceptor_accepted(struct acceptor *a, paxos_slot slot, const struct paxos_ballot *ballot, struct store_pos pos)
{
	struct slot_run run = { .first = slot, .last = slot, .pos = pos, .ballot = see_ballot(a, ballot), .holes = a->holes };
	const struct slot_run *old = acceptor_find(a, slot);
	size_t at;

	if (a->previous_slot && slot == a->previous_slot + 1 && pos.segment == a->previous_pos.segment &&
	    pos.offset - a->previous_pos.offset < RUN_BYTES_MAX)
		run.pos = a->previous_pos;
	a->previous_slot = slot;
	a->previous_pos = run.pos;
	for (; slot > a->highest && a->unpassed < a->holes; a->unpassed++)
		pass_hole(&a->hole[a->unpassed], slot);
	if (a->unclosed < a->unpassed && !strcmp(ballot->node, a->source->name))
		close_holes(a, slot);
	a->highest = later(a->highest, slot);
	/* A misdirected block can repeat the record of a chosen slot. */
	if (old && (acceptor_compare(old->ballot, ballot) > 0 || (old->is_chosen && old->ballot == run.ballot)))
		return;
	split(a, slot + 1);
	at = split(a, slot);
	if (old)
		a->run[at] = run;
	else
		insert(a, at, run);
	join(a, at);
}

void acceptor_accepted_again(struct acceptor *a, paxos_slot from, paxos_slot upto, const struct paxos_ballot *ballot)
{
	ballot = see_ballot(a, ballot);
	split(a, upto + 1);
	for (size_t i = split(a, from); from <= upto; i++) {
		struct slot_run *run;

		if (i == a->runs || a->run[i].first > from)
			insert(a, i, (struct slot_run){ .first = from, .last = i < a->runs ? earlier(upto, a->run[i].first - 1) : upto });
		run = &a->run[i];
		from = run->last + 1;
		if (run->ballot && (run->is_chosen || !may_hide(a, run->holes, run->first, run->ballot))) {
			run->ballot = ballot;
			run->holes = a->holes;
		} else {
			run->again = ballot;
		}
		i = join(a, i);
	}
}

/* A received snapshot raises the commit index too, and leaves the records of values that were never chosen. */
static bool may_precede_snapshot(const struct acceptor *a, const struct slot_run *run)
{
	return run->first <= a->source->facts->newest_snapshot && run->ballot != a->promised;
}

void acceptor_committed(struct acceptor *a, paxos_slot upto)
{
	close_holes(a, upto);
	if (upto <= a->committed)
		return;
	split(a, upto + 1);
	if (a->source->facts->newest_snapshot > a->committed && a->source->facts->newest_snapshot < upto)
		split(a, a->source->facts->newest_snapshot + 1);
	for (size_t i = split(a, a->committed + 1); i < a->runs && a->run[i].last <= upto; i++) {
		struct slot_run *run = &a->run[i];

		run->is_chosen = run->ballot && !may_hide(a, run->holes, run->first, run->ballot) && !may_precede_snapshot(a, run);
		i = join(a, i);
	}
	a->committed = upto;
}

void acceptor_end(struct acceptor *a)
{
	if (!a->has_commit_records)
		close_holes(a, UINT64_MAX);
}

bool acceptor_is_witness(const struct acceptor *a, paxos_slot slot, const struct paxos_ballot *ballot)
{
	const struct slot_run *run = acceptor_find(a, slot);

	/* Compaction may have dropped the slot's records. */
	if (!run)
		return slot > a->source->facts->newest_snapshot && !may_hide(a, 0, slot, ballot);
	if (acceptor_compare(run->ballot, ballot) > 0 || acceptor_compare(run->again, ballot) > 0)
		return false;
	return !may_hide(a, run->holes, slot, ballot);
}
