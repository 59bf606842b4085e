/* tags=tool:lincheck,tier:quick */
/*
 * cmd/lincheck/core/serial below serializable, beside what the levels mean: transactions are committed one after the other, and a read may be of
 * any version that there has been.
 */
#include "tests/lincheck/unit/serial_draw.h"

/* --- Snapshot isolation, and read committed --- */

/* Of the writes and appends that come before the read in its transaction. */
struct own {
	bool wrote;
	uint32_t value;
	uint32_t list[MODEL_MICROS], length;
};

static struct own own_before(const struct serial_txn *t, const struct serial_micro *read)
{
	struct own own = { .wrote = false };

	for (const struct serial_micro *m = t->micro; m < read; m++) {
		if (m->key != read->key)
			continue;
		if (m->kind == SERIAL_WRITE) {
			own.wrote = true;
			own.value = m->value;
		} else if (m->kind == SERIAL_APPEND) {
			own.list[own.length++] = m->value;
		}
	}
	return own;
}

/* What each key has had, one state for each transaction that was committed. */
struct past {
	struct store state[MODEL_TXNS + 1];
	uint32_t written[MODEL_TXNS + 1];       /* keys that the transaction wrote which left this state */
	uint32_t count;
};

/* Of the states from..past->count, and of what the transaction wrote itself. */
static bool reads_list(const struct past *past, uint32_t from, const struct serial_micro *m, const struct own *own)
{
	for (uint32_t i = from; i < past->count; i++) {
		const struct store *s = &past->state[i];
		uint32_t others = s->length[m->key];

		if (m->count == others + own->length && !memcmp(m->list, s->list[m->key], others * sizeof(*m->list)) &&
		    !memcmp(m->list + others, own->list, own->length * sizeof(*m->list)))
			return true;
	}
	return false;
}

static bool reads_since(const struct past *past, uint32_t from, const struct serial_txn *t, const struct serial_micro *m)
{
	struct own own = own_before(t, m);

	if (m->unknown || m->kind == SERIAL_WRITE || m->kind == SERIAL_APPEND)
		return true;
	if (m->kind == SERIAL_READ_LIST)
		return reads_list(past, own.length ? past->count - 1 : from, m, &own);
	if (own.wrote)
		return model_fits(m, own.value);
	for (uint32_t i = from; i < past->count; i++)
		if (model_fits(m, past->state[i].value[m->key]))
			return true;
	return false;
}

static void commit(struct past *past, const struct serial_txn *t)
{
	struct store *s = &past->state[past->count];

	*s = past->state[past->count - 1];
	past->written[past->count] = 0;
	for (const struct serial_micro *m = t->micro; m < t->micro + t->count; m++) {
		if (m->kind == SERIAL_WRITE || m->kind == SERIAL_APPEND)
			past->written[past->count] |= 1u << m->key;
		if (m->kind == SERIAL_WRITE)
			s->value[m->key] = m->value;
		else if (m->kind == SERIAL_APPEND)
			s->list[m->key][s->length[m->key]++] = m->value;
	}
	past->count++;
}

/* Reads are of states since that one. */
static bool fits_since(const struct past *past, uint32_t from, const struct serial_txn *t)
{
	for (const struct serial_micro *m = t->micro; m < t->micro + t->count; m++)
		if (!reads_since(past, from, t, m))
			return false;
	return true;
}

static uint32_t keys_written(const struct serial_txn *t)
{
	uint32_t keys = 0;

	for (const struct serial_micro *m = t->micro; m < t->micro + t->count; m++)
		if (m->kind == SERIAL_WRITE || m->kind == SERIAL_APPEND)
			keys |= 1u << m->key;
	return keys;
}

/* All reads are of one state, and nobody wrote since what the transaction writes. */
static bool fits_snapshot(const struct past *past, const struct serial_txn *t)
{
	uint32_t written = 0;

	for (uint32_t i = past->count; i-- > 0 && !(written & keys_written(t)); written |= past->written[i]) {
		struct past then = { .count = 1 };

		then.state[0] = past->state[i];
		if (fits_since(&then, 0, t))
			return true;
	}
	return false;
}

static bool may_commit(const struct past *past, const struct serial_txn *t, enum serial_level level)
{
	return level == SERIAL_SNAPSHOT ? fits_snapshot(past, t) : fits_since(past, 0, t);
}

static bool is_committed(const struct model *h, uint32_t left, struct past *past, enum serial_level level)
{
	bool done = true;

	for (uint32_t t = 0; t < h->count; t++)
		done &= !model_has(left, t) || !h->txn[t].certain;
	for (uint32_t t = 0; t < h->count && !done; t++) {
		if (!model_has(left, t) || !may_commit(past, &h->txn[t], level))
			continue;
		commit(past, &h->txn[t]);
		done = is_committed(h, left & ~(1u << t), past, level);
		past->count--;
	}
	return done;
}

static bool committed(const struct model *h, enum serial_level level)
{
	struct past past = { .count = 1 };

	return is_committed(h, (1u << h->count) - 1, &past, level);
}

/* All that is certain is in it, and each saw what had been committed before. */
static bool committed_order_holds(const struct model *h, const uint32_t *order, uint32_t count, enum serial_level level)
{
	struct past past = { .count = 1 };
	uint32_t set = 0;

	for (uint32_t i = 0; i < count; i++) {
		if (order[i] >= h->count || model_has(set, order[i]) || !may_commit(&past, &h->txn[order[i]], level))
			return false;
		set |= 1u << order[i];
		commit(&past, &h->txn[order[i]]);
	}
	for (uint32_t t = 0; t < h->count; t++)
		if (h->txn[t].certain && !model_has(set, t))
			return false;
	return true;
}

/* --- Read uncommitted --- */

/* Is the list a prefix of the key's final list?  An append of unknown outcome may have been rolled back. */
static bool begins_so(const struct model *h, const struct store *s, const struct serial_micro *m)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < m->count; i++) {
		bool gone = false;

		for (uint32_t t = 0; t < h->count; t++)
			gone |= !h->txn[t].certain && model_writes(&h->txn[t], m->key, m->list[i]);
		for (uint32_t j = 0; j < i; j++)
			if (m->list[j] == m->list[i])
				return false;
		if (!gone && (n == s->length[m->key] || s->list[m->key][n++] != m->list[i]))
			return false;
	}
	return true;
}

static bool lists_fit(const struct model *h, const struct store *s)
{
	for (uint32_t t = 0; t < h->count; t++)
		for (const struct serial_micro *m = h->txn[t].micro; m < h->txn[t].micro + h->txn[t].count; m++)
			if (h->txn[t].certain && m->kind == SERIAL_READ_LIST && !m->unknown && !begins_so(h, s, m))
				return false;
	return true;
}

static bool writes_fit(const struct model *h, uint32_t left, struct past *past)
{
	bool done = true;

	for (uint32_t t = 0; t < h->count; t++)
		done &= !model_has(left, t) || !h->txn[t].certain;
	done = done && lists_fit(h, &past->state[past->count - 1]);
	for (uint32_t t = 0; t < h->count && !done; t++) {
		if (!model_has(left, t))
			continue;
		commit(past, &h->txn[t]);
		done = writes_fit(h, left & ~(1u << t), past);
		past->count--;
	}
	return done;
}

static bool somebody_wrote(const struct model *h, const struct serial_micro *read)
{
	for (uint32_t t = 0; t < h->count; t++)
		if (model_writes(&h->txn[t], read->key, read->value))
			return true;
	return read->value == SERIAL_MISSING;
}

static bool read_uncommitted(const struct model *h)
{
	struct past past = { .count = 1 };

	for (uint32_t t = 0; t < h->count; t++)
		for (const struct serial_micro *m = h->txn[t].micro; m < h->txn[t].micro + h->txn[t].count; m++)
			if (h->txn[t].certain && m->kind == SERIAL_READ && !m->unknown && !somebody_wrote(h, m))
				return false;
	return writes_fit(h, (1u << h->count) - 1, &past);
}

/* --- Beside them --- */

static bool steps_hold(const struct model *h, const struct serial_step *step, uint32_t count, uint32_t set, bool snapshot)
{
	for (uint32_t i = 0; i < count; i++)
		if (!model_has(set, step[i].txn) || step[i].why == SERIAL_RT || (!snapshot && step[i].why == SERIAL_RW))
			return false;
	return count && model_cycle_holds(h, step, count);
}

/* Each step is what it says, and by one of the members. */
static bool contradiction_holds(const struct model *h, struct serial *s, uint64_t steps, bool snapshot)
{
	const struct serial_step *step;
	const uint32_t *member;
	uint32_t count, members, set = 0;
	enum serial_state state = contradicted(s, steps);

	step = serial_contradiction(s, &count);
	member = serial_members(s, &members);
	for (uint32_t i = 0; i < members; i++)
		set |= 1u << member[i];
	if (state == SERIAL_NO && members && steps_hold(h, step, count, set, snapshot))
		return true;
	print_contradiction(s, state);
	return false;
}

static bool agrees(struct model *h, enum serial_level level, uint32_t round, uint64_t steps, uint32_t *yes)
{
	struct serial_options options = { .level = level, .any_time = true };
	struct serial *s = serial_new(h->txn, h->count, &options);
	bool expected = level == SERIAL_READ_UNCOMMITTED ? read_uncommitted(h) : committed(h, level), good;
	const uint32_t *order;
	uint32_t count;

	(void)round;
	assert_non_null(s);
	good = judged(s, steps) == (expected ? SERIAL_YES : SERIAL_NO);
	if (!good) {
		print_error("level %d: the model says %s\n", level, expected ? "yes" : "no");
	} else if (expected) {
		order = serial_order(s, &count);
		good = level == SERIAL_READ_UNCOMMITTED || committed_order_holds(h, order, count, level);
	} else {
		good = contradiction_holds(h, s, steps, level == SERIAL_SNAPSHOT);
	}
	*yes += expected;
	serial_free(s);
	return good;
}

static void lists_are_judged_as_the_levels_mean_it(void **state)
{
	struct taste t = { .txns = 5, .micros = 4, .keys = 1, .lists = true, .values = 3, .unknown = 6, .spread = 300 };

	(void)state;
	for (enum serial_level level = SERIAL_SNAPSHOT; level <= SERIAL_READ_UNCOMMITTED; level++) {
		t.keys = 1;
		compare(agrees, &t, level, rounds_of(4000), seed_of(1));
		t.keys = 3;
		compare(agrees, &t, level, rounds_of(4000), seed_of(2));
	}
}

static void registers_are_judged_as_the_levels_mean_it(void **state)
{
	struct taste t = { .txns = 5, .micros = 4, .keys = 2, .values = 3, .unknown = 6, .spread = 300 };

	(void)state;
	compare(agrees, &t, SERIAL_SNAPSHOT, rounds_of(4000), seed_of(7));
	compare(agrees, &t, SERIAL_READ_COMMITTED, rounds_of(6000), seed_of(3));
	t.unique = true;
	compare(agrees, &t, SERIAL_SNAPSHOT, rounds_of(4000), seed_of(8));
	compare(agrees, &t, SERIAL_READ_COMMITTED, rounds_of(6000), seed_of(4));
	compare(agrees, &t, SERIAL_READ_UNCOMMITTED, rounds_of(4000), seed_of(5));
	t.unique = false;
	t.store = true;
	compare(agrees, &t, SERIAL_READ_COMMITTED, rounds_of(6000), seed_of(6));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(lists_are_judged_as_the_levels_mean_it),
		cmocka_unit_test(registers_are_judged_as_the_levels_mean_it),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
