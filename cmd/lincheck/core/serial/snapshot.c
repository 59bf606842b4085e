/*
 * snapshot: reduces snapshot isolation to serializability (Biswas and Enea, 2019).
 *
 * A transaction sees what was committed when it started, and two writers of one key never overlap.  A transaction that
 * reads and writes is therefore split into two halves: the start, with its reads of other transactions' values, and the
 * commit, with its writes.  A serial order of the halves is an order of snapshots and commits.  A lock per key keeps
 * other writers out between the halves: the lock is a register that the start writes and the commit reads, with a value
 * unique to the transaction.
 *
 * Lists give more information.  If an append was observed, its transaction started after all earlier elements were
 * committed, as if it had read them.
 *
 * The results are translated back into the original transactions.
 */
#include "cmd/lincheck/core/serial/inside.h"

#define LOCK (UINT32_C(1) << 31)                /* set in a key, this bit selects the key's lock */

struct snapshot {
	const struct serial_txn *given;
	struct serial_txn *half;
	uint32_t halves;
	uint32_t *origin;                       /* by half: the original transaction */
	struct serial_micro *micro;
	uint32_t micros, micro_room;
	struct serial_step *step;               /* the contradiction, in terms of the original transactions */
	uint32_t steps, step_room;
	uint32_t *member, members, member_room;
	struct numbering keys;                  /* of the lists that were read */
	const struct serial_micro **longest;    /* by that number: the longest read */
	struct numbering elements;              /* key and value of each element of these reads */
	uint32_t *place;                        /* by that number: the element's position */
	uint32_t longest_room, place_room;
};

/* Returns the transaction's first write of the key before `end`, or nullptr. */
static const struct serial_micro *find_write(const struct serial_txn *t, uint32_t key, const struct serial_micro *end)
{
	for (const struct serial_micro *m = t->micro; m < end; m++)
		if (serial_is_write(m) && m->key == key)
			return m;
	return nullptr;
}

static bool is_of_others(const struct serial_txn *t, const struct serial_micro *m)
{
	return !serial_is_write(m) && !m->unknown && !find_write(t, m->key, m);
}

/* --- The lists that were read --- */

static bool keep_longest(struct snapshot *p, struct memory *memory, const struct serial_micro *m)
{
	uint32_t known = p->keys.count, id = numbering_add(&p->keys, memory, m->key);

	if (id == NONE || !MEMORY_RESERVE(memory, p->longest, p->longest_room, id + 1))
		return false;
	if (id == known || p->longest[id]->count < m->count)
		p->longest[id] = m;
	return true;
}

static bool find_lists(struct snapshot *p, struct memory *memory, uint32_t txns)
{
	for (uint32_t t = 0; t < txns; t++)
		for (const struct serial_micro *m = p->given[t].micro; m < p->given[t].micro + p->given[t].count; m++)
			if (m->kind == SERIAL_READ_LIST && !m->unknown && m->count && !keep_longest(p, memory, m))
				return false;
	for (uint32_t l = 0; l < p->keys.count; l++) {
		const struct serial_micro *m = p->longest[l];

		for (uint32_t i = 0; i < m->count; i++) {
			uint32_t id = numbering_add(&p->elements, memory, (uint64_t)m->key << 32 | m->list[i]);

			if (id == NONE || !MEMORY_RESERVE(memory, p->place, p->place_room, id + 1))
				return false;
			p->place[id] = i;
		}
	}
	return true;
}

/* --- Splitting a transaction --- */

static void put(struct snapshot *p, struct serial_micro m)
{
	assert(p->micros < p->micro_room);
	p->micro[p->micros++] = m;
}

static void put_locks(struct snapshot *p, uint32_t txn, enum serial_kind kind)
{
	const struct serial_txn *t = &p->given[txn];

	for (const struct serial_micro *m = t->micro; m < t->micro + t->count; m++)
		if (serial_is_write(m) && !find_write(t, m->key, m))
			put(p, (struct serial_micro){ .kind = kind, .key = m->key | LOCK, .value = txn + 1 });
}

/* Adds a read of the elements that precede each observed append of the transaction. */
static void put_seen(struct snapshot *p, const struct serial_txn *t)
{
	for (const struct serial_micro *m = t->micro; m < t->micro + t->count && t->certain; m++) {
		uint32_t id = numbering_find(&p->elements, (uint64_t)m->key << 32 | m->value);

		if (m->kind == SERIAL_APPEND && id != NONE && !find_write(t, m->key, m))
			put(p, (struct serial_micro){ .kind = SERIAL_READ_LIST, .key = m->key, .count = p->place[id],
						      .list = p->longest[numbering_find(&p->keys, m->key)]->list,
						      .implied = true });
	}
}

/* Makes one half of the micro-operations from `since` on. */
static void end_half(struct snapshot *p, uint32_t txn, uint32_t since)
{
	p->half[p->halves] = p->given[txn];
	p->half[p->halves].micro = p->micro + since;
	p->half[p->halves].count = p->micros - since;
	p->origin[p->halves++] = txn;
}

static void split(struct snapshot *p, uint32_t txn)
{
	const struct serial_txn *t = &p->given[txn];
	const struct serial_micro *end = t->micro + t->count;
	bool reads = false, writes = false;
	uint32_t since = p->micros;

	for (const struct serial_micro *m = t->micro; m < end; m++) {
		writes |= serial_is_write(m);
		reads |= is_of_others(t, m);
	}
	put_locks(p, txn, SERIAL_WRITE);
	if (reads && writes) {
		for (const struct serial_micro *m = t->micro; m < end; m++)
			if (is_of_others(t, m))
				put(p, *m);
		put_seen(p, t);
		end_half(p, txn, since);
		since = p->micros;
		put_locks(p, txn, SERIAL_READ);
	}
	for (const struct serial_micro *m = t->micro; m < end; m++)
		if (!writes || serial_is_write(m) || find_write(t, m->key, end))
			put(p, *m);
	end_half(p, txn, since);
}

bool snapshot_split(struct serial *s)
{
	struct memory *m = &s->memory;
	struct snapshot *p;

	if (!MEMORY_NEW(m, p, 1))
		return false;
	s->snapshot = p;
	p->given = s->all;
	for (uint32_t i = 0; i < s->txns; i++)
		p->micro_room += SNAPSHOT_TIMES * s->all[i].count;
	if (!MEMORY_NEW(m, p->half, 2 * (size_t)s->txns) || !MEMORY_NEW(m, p->origin, 2 * (size_t)s->txns) ||
	    !MEMORY_NEW(m, p->micro, p->micro_room) || !find_lists(p, m, s->txns))
		return false;
	for (uint32_t i = 0; i < s->txns; i++)
		split(p, i);
	s->all = p->half;
	s->txns = p->halves;
	return true;
}

/* --- Translating the results --- */

/* Reduces the order of halves to the order of commits. */
void snapshot_order(struct serial *s)
{
	const struct snapshot *p = s->snapshot;
	uint32_t n = 0;

	for (uint32_t i = 0; p && i < s->order_count; i++) {
		uint32_t half = s->order[i];

		if (half + 1 == p->halves || p->origin[half + 1] != p->origin[half])
			s->order[n++] = p->origin[half];
	}
	if (p)
		s->order_count = n;
}

static bool reads_of_others(const struct serial_txn *t, uint32_t key)
{
	for (const struct serial_micro *m = t->micro; m < t->micro + t->count; m++)
		if (m->key == key && is_of_others(t, m))
			return true;
	return false;
}

static bool saw(const struct serial_txn *t, uint32_t key, uint32_t value)
{
	for (const struct serial_micro *m = t->micro; m < t->micro + t->count; m++) {
		if (m->key != key || !is_of_others(t, m))
			continue;
		if (m->kind != SERIAL_READ_LIST)
			return true;
		for (uint32_t i = m->count; i-- > 0;)
			if (m->list[i] == value)
				return true;
	}
	return false;
}

/* A dependency on a read that the split added becomes ww, because the transaction only wrote that key. */
static struct serial_step translate_step(const struct snapshot *p, struct serial_step step, uint32_t next)
{
	const struct serial_txn *to = &p->given[p->origin[next]];

	step.txn = p->origin[step.txn];
	if ((step.why != SERIAL_WR && step.why != SERIAL_RW) || step.key & LOCK)
		return step;
	if (step.why == SERIAL_RW ? reads_of_others(&p->given[step.txn], step.key) : saw(to, step.key, step.value))
		return step;
	if (step.why == SERIAL_WR)
		step.value = find_write(to, step.key, to->micro + to->count)->value;
	step.why = SERIAL_WW;
	return step;
}

/* Returns a's write of a key that both transactions write, preferably the key `named`; or nullptr. */
static const struct serial_micro *find_common(const struct serial_txn *a, const struct serial_txn *b, uint32_t named)
{
	const struct serial_micro *found = find_write(a, named, a->micro + a->count);

	if (found && find_write(b, named, b->micro + b->count))
		return found;
	for (const struct serial_micro *m = a->micro; m < a->micro + a->count; m++)
		if (serial_is_write(m) && find_write(b, m->key, b->micro + b->count))
			return m;
	return nullptr;
}

/* Makes the cycle of two writers of one key, where `first` missed a write of `other` and so overlapped it. */
static bool translate_pair(struct snapshot *p, uint32_t first, uint32_t other)
{
	const struct serial_txn *a = &p->given[first], *b = &p->given[other];

	for (const struct serial_micro *m = a->micro; m < a->micro + a->count; m++) {
		const struct serial_micro *missed = find_write(b, m->key, b->micro + b->count), *common = find_common(a, b, m->key);

		if (!missed || !common || !is_of_others(a, m))
			continue;
		p->step[0] = (struct serial_step){ .txn = first, .why = SERIAL_RW, .key = m->key, .value = missed->value };
		p->step[1] = (struct serial_step){ .txn = other, .why = SERIAL_WW, .key = common->key, .value = common->value };
		p->steps = 2;
		return true;
	}
	return false;
}

/* A cycle through a lock is not a cycle of the original transactions. */
static void translate_locks(struct snapshot *p)
{
	bool locked = false;

	for (uint32_t i = 0; i < p->steps; i++)
		locked |= p->step[i].why <= SERIAL_RW && p->step[i].key & LOCK;
	if (!locked || (p->members == 2 && (translate_pair(p, p->member[0], p->member[1]) ||
					    translate_pair(p, p->member[1], p->member[0]))))
		return;
	for (uint32_t i = 0; i < p->steps; i++)
		p->step[i] = (struct serial_step){ .txn = p->step[i].txn, .why = SERIAL_NO_ORDER };
}

static void translate_steps(struct serial *s)
{
	struct snapshot *p = s->snapshot;

	p->steps = 0;
	for (uint32_t i = 0; i < s->step_count; i++) {
		uint32_t next = s->steps[(i + 1) % s->step_count].txn;

		/* Skip the step from a transaction's start to its own commit. */
		if (s->steps[i].why <= SERIAL_RT && p->origin[s->steps[i].txn] == p->origin[next] && next > s->steps[i].txn)
			continue;
		p->step[p->steps++] = translate_step(p, s->steps[i], next);
	}
	if (p->steps == 1 && p->step->why <= SERIAL_RT)
		p->step->why = SERIAL_SAW_ITS_FUTURE;
	translate_locks(p);
}

/* The two halves of a transaction are adjacent among the members. */
static void translate_members(struct serial *s)
{
	struct snapshot *p = s->snapshot;

	p->members = 0;
	for (uint32_t i = 0; i < s->member_count; i++)
		if (!p->members || p->member[p->members - 1] != p->origin[s->members[i]])
			p->member[p->members++] = p->origin[s->members[i]];
}

struct serial_step *snapshot_steps(const struct serial *s, uint32_t *count)
{
	*count = s->snapshot ? s->snapshot->steps : s->step_count;
	return s->snapshot ? s->snapshot->step : s->steps;
}

const uint32_t *serial_members(const struct serial *s, uint32_t *count)
{
	*count = s->snapshot ? s->snapshot->members : s->member_count;
	return s->snapshot ? s->snapshot->member : s->members;
}

bool snapshot_translate(struct serial *s)
{
	struct snapshot *p = s->snapshot;

	if (!p)
		return true;
	if (!MEMORY_RESERVE(&s->memory, p->step, p->step_room, s->step_count) ||
	    !MEMORY_RESERVE(&s->memory, p->member, p->member_room, s->member_count)) {
		p->steps = p->members = 0;
		return false;
	}
	translate_members(s);
	translate_steps(s);
	return true;
}
