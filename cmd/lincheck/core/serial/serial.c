/*
 * serial: see serial.h.  The stages one after the other, each of them a transaction, a key or a decision at a time.
 */
#include "cmd/lincheck/core/serial/inside.h"

bool step_add(struct serial *s, uint32_t txn, enum serial_why why, uint32_t key, uint32_t value)
{
	if (!MEMORY_RESERVE(&s->memory, s->steps, s->step_room, s->step_count + 1))
		return false;
	s->steps[s->step_count++] = (struct serial_step){
		.txn = txn_number(s, txn), .why = why, .key = key == NONE ? 0 : s->keys[key].number, .value = value,
	};
	return true;
}

/* --- To begin and to end --- */

static bool serial_init(struct serial *s)
{
	s->graph.nodes = s->txns;
	return MEMORY_NEW(&s->memory, s->life, s->txns) && MEMORY_NEW(&s->memory, s->first_read, s->txns) &&
	       MEMORY_NEW(&s->memory, s->first_write, s->txns) &&
	       MEMORY_NEW(&s->search, s->work, 2 * (size_t)s->txns + 1);
}

static struct serial *serial_make(const struct serial_txn *all, struct memory memory)
{
	struct serial *s;

	if (!MEMORY_NEW(&memory, s, 1))
		return NULL;
	s->memory = memory;
	s->search.parent = s->scratch.parent = &s->memory;
	s->all = s->given = all;
	return s;
}

struct serial *serial_new(const struct serial_txn *all, uint32_t count, const struct serial_options *options)
{
	struct serial *s = serial_make(all, (struct memory){ .max = options->memory_max });
	uint64_t micros = 0;

	if (!s)
		return NULL;
	s->txns = count;
	s->level = options->level == SERIAL_SNAPSHOT ? SERIAL_SERIALIZABLE : options->level;
	s->any_time = options->any_time || s->level;
	s->failed = options->failed;
	s->failures = options->failures;
	for (uint32_t i = 0; i < count; i++)
		micros += all[i].count + UINT64_C(1);
	if (options->level == SERIAL_SNAPSHOT)
		micros *= SNAPSHOT_TIMES;
	if (micros > SERIAL_MICROS_MAX) {
		s->txns = 0;
		s->stage = STAGE_UNDECIDED;
	}
	if ((options->level != SERIAL_SNAPSHOT || snapshot_split(s)) && serial_init(s))
		return s;
	serial_free(s);
	return NULL;
}

struct serial *serial_new_part(struct serial *whole, const uint32_t *member, uint32_t count)
{
	struct serial *s = serial_make(whole->all, (struct memory){ .parent = &whole->memory });

	if (!s)
		return NULL;
	s->whole = whole;
	s->any_time = whole->any_time;
	s->level = whole->level;
	s->failed = whole->failed;
	s->failures = whole->failures;
	s->member = member;
	s->txns = count;
	if (serial_init(s))
		return s;
	serial_free(s);
	return NULL;
}

void serial_clear(struct serial *s)
{
	memory_release(&s->scratch);
	memory_release(&s->search);
	s->solver = (struct solver){ 0 };
	s->graph = (struct graph){ 0 };
	s->edges = (struct edges){ 0 };
	s->blocks = NULL;
	s->by_start = s->candidates = s->work = NULL;
	s->block_room = s->candidate_room = 0;
}

static void release(struct serial *s)
{
	struct memory memory;

	if (!s)
		return;
	serial_clear(s);
	memory = s->memory;
	memory_release(&memory);
}

void serial_free(struct serial *s)
{
	release(s ? s->part : NULL);
	release(s);
}

/* --- The stages --- */

static bool run_edges(struct serial *s, uint32_t key)
{
	if (!key && !MEMORY_NEW(&s->search, s->by_start, s->write_count))
		return false;
	if (s->keys[key].is_list)
		return lists_edges(s, key);
	return s->level ? committed_edges(s, key) : blocks_edges(s, key);
}

/* The stages that take one transaction, or one key, at a time. */
static const struct part { bool (*run)(struct serial *, uint32_t); bool by_key; } parts[STAGE_YES] = {
	[STAGE_KEYS] = { scan_keys, false }, [STAGE_SCAN] = { scan_txn, false },
	[STAGE_LISTS] = { lists_compare, true }, [STAGE_HAPPENED] = { registers_happened, false },
	[STAGE_CANDIDATES] = { registers_candidates, true }, [STAGE_SETTLE] = { registers_settle, false },
	[STAGE_EDGES] = { run_edges, true }, [STAGE_ORDERS] = { choices_orders, true },
	[STAGE_ABSENT] = { choices_absent, false }, [STAGE_READS] = { choices_reads, false },
};

/* Below serializable the open choices are no matter. */
static enum stage stage_after(const struct serial *s)
{
	if (s->level && s->stage == STAGE_HAPPENED)
		return STAGE_EDGES;
	if (s->level && s->stage == STAGE_EDGES)
		return STAGE_GRAPH;
	if (s->level && s->stage == STAGE_CYCLE)
		return STAGE_COMMIT;
	return s->stage == STAGE_ORDER ? STAGE_YES : s->stage + 1;
}

/* Through a stage of many parts. */
static bool run_parts(struct serial *s, uint64_t *steps)
{
	struct part part = parts[s->stage];
	uint32_t count = part.by_key ? s->key_count : s->txns;

	while (s->next < count && *steps && (!s->step_count || s->stage == STAGE_SCAN)) {
		uint64_t cost = UINT64_C(1) + (part.by_key ? s->keys[s->next].micros : txn_at(s, s->next)->count);

		*steps -= cost < *steps ? cost : *steps;
		s->figures.steps += cost;
		if (!part.run(s, s->next))
			return false;
		memory_release(&s->scratch);
		s->next++;
	}
	if (s->step_count && (s->next >= count || s->stage != STAGE_SCAN)) {
		s->stage = STAGE_NO;
	} else if (s->next >= count) {
		s->stage = stage_after(s);
		s->next = 0;
	}
	return true;
}

/* Through a stage of one part, which is not interrupted: each of them goes through the graph a few times at most. */
static bool run_whole(struct serial *s, uint64_t *steps, bool (*run)(struct serial *))
{
	uint64_t cost = s->graph.nodes;

	*steps -= cost < *steps ? cost : *steps;
	s->figures.steps += cost;
	if (!run(s))
		return false;
	memory_release(&s->scratch);
	if (s->stage != STAGE_NO)
		s->stage = s->step_count ? STAGE_NO : stage_after(s);
	return true;
}

static bool run_stage(struct serial *s, uint64_t *steps)
{
	static bool (*const whole[STAGE_YES])(struct serial *) = {
		[STAGE_FAILED] = committed_failures, [STAGE_TIME] = graph_time, [STAGE_GRAPH] = graph_make,
		[STAGE_CYCLE] = cycle_find, [STAGE_DUE] = graph_order, [STAGE_SOLVER] = solver_begin,
		[STAGE_TURNS] = solver_turns, [STAGE_ORDER] = order_make, [STAGE_COMMIT] = committed_order,
	};

	if (s->stage == STAGE_SOLVE)
		return solver_run(s, steps);
	return whole[s->stage] ? run_whole(s, steps, whole[s->stage]) : run_parts(s, steps);
}

enum serial_state serial_run(struct serial *s, uint64_t steps)
{
	static const enum serial_state states[] = {
		[STAGE_YES] = SERIAL_YES, [STAGE_NO] = SERIAL_NO, [STAGE_NO_MEMORY] = SERIAL_NO_MEMORY,
		[STAGE_UNDECIDED] = SERIAL_UNDECIDED,
	};

	while (s->stage < STAGE_YES && steps)
		if (!run_stage(s, &steps))
			s->stage = STAGE_NO_MEMORY;
	return s->stage < STAGE_YES ? SERIAL_AGAIN : states[s->stage];
}
