/* tags=tool:lincheck,tier:quick */
/*
 * cmd/lincheck/core/serial on long histories of stores that keep a level and none that is stronger: eight clients on a store that knows all its
 * versions, and reads those that the level allows.
 */
#include "tests/lincheck/unit/serial_draw.h"

enum { CLIENTS = 8, KEYS = 6, TXNS = 3000, MICROS = 4, VALUES = TXNS * MICROS };

/* A store's level; strict serializability is the one above them all. */
enum keeps { KEEPS_ORDER, KEEPS_SNAPSHOTS, KEEPS_COMMITS, KEEPS_NOTHING };

struct key {
	uint32_t value[VALUES], count;  /* committed */
	uint32_t begun[VALUES], begins; /* written by those under way, too */
};

struct sim {
	struct dice dice;
	enum keeps keeps;
	bool lists;
	struct key key[KEYS];
	struct serial_txn txn[TXNS];
	struct serial_micro micro[TXNS][MICROS];
	uint32_t since[TXNS][KEYS];     /* versions there were when it began */
	uint32_t count, values;
	uint64_t time;
};

static void begin(struct sim *s, uint32_t t)
{
	s->txn[t] = (struct serial_txn){ .micro = s->micro[t], .certain = true, .called = ++s->time };
	s->txn[t].count = 1 + roll(&s->dice, MICROS);
	for (uint32_t k = 0; k < KEYS; k++)
		s->since[t][k] = s->key[k].count;
	for (uint32_t i = 0; i < s->txn[t].count; i++) {
		struct serial_micro *m = &s->micro[t][i];
		struct key *k;

		*m = (struct serial_micro){ .kind = s->lists ? SERIAL_READ_LIST : SERIAL_READ, .key = roll(&s->dice, KEYS) };
		k = &s->key[m->key];
		if (roll(&s->dice, 2)) {
			m->kind = s->lists ? SERIAL_APPEND : SERIAL_WRITE;
			m->value = k->begun[k->begins++] = ++s->values;
		}
	}
}

/* How many versions the read sees, of those that there are; of a list, where one transaction can append several, none in its midst. */
static uint32_t versions(struct sim *s, uint32_t t, uint32_t key)
{
	uint32_t since = s->since[t][key], now = s->key[key].count;

	if (s->keeps == KEEPS_ORDER)
		return now;
	if (s->keeps == KEEPS_SNAPSHOTS)
		return since;
	return s->lists ? (roll(&s->dice, 2) ? now : since) : since + roll(&s->dice, now - since + 1);
}

static bool has_written(const struct sim *s, uint32_t t, const struct serial_micro *before, uint32_t key)
{
	for (const struct serial_micro *m = s->micro[t]; m < before; m++)
		if (m->key == key && (m->kind == SERIAL_WRITE || m->kind == SERIAL_APPEND))
			return true;
	return false;
}

/* What it wrote itself is left out, as there is nothing to choose. */
static void read(struct sim *s, uint32_t t, struct serial_micro *m)
{
	struct key *k = &s->key[m->key];
	uint32_t seen = versions(s, t, m->key);

	m->unknown = has_written(s, t, m, m->key);
	if (m->unknown)
		return;
	if (s->lists) {
		m->list = k->value;
		m->count = seen;
	} else if (s->keeps == KEEPS_NOTHING) {
		m->value = k->begins ? k->begun[roll(&s->dice, k->begins)] : SERIAL_MISSING;
	} else {
		m->value = seen ? k->value[seen - 1] : SERIAL_MISSING;
	}
}

/* Of two that write the same key the second fails, where there are snapshots. */
static bool may_end(const struct sim *s, uint32_t t)
{
	for (uint32_t i = 0; i < s->txn[t].count && s->keeps == KEEPS_SNAPSHOTS; i++)
		if (has_written(s, t, &s->micro[t][i + 1], s->micro[t][i].key) &&
		    s->since[t][s->micro[t][i].key] != s->key[s->micro[t][i].key].count)
			return false;
	return true;
}

static void end(struct sim *s, uint32_t t)
{
	struct serial_txn *txn = &s->txn[t];

	txn->returned = ++s->time;
	if (!may_end(s, t)) {
		txn->count = 0;
		return;
	}
	for (uint32_t i = 0; i < txn->count; i++)
		if (s->micro[t][i].kind == SERIAL_READ || s->micro[t][i].kind == SERIAL_READ_LIST)
			read(s, t, &s->micro[t][i]);
	for (uint32_t i = 0; i < txn->count; i++) {
		const struct serial_micro *m = &s->micro[t][i];
		bool last = !s->lists;

		for (uint32_t j = i + 1; j < txn->count && last; j++)
			last = s->micro[t][j].kind != SERIAL_WRITE || s->micro[t][j].key != m->key;
		if (m->kind == SERIAL_APPEND || (m->kind == SERIAL_WRITE && last))
			s->key[m->key].value[s->key[m->key].count++] = m->value;
	}
}

static void simulate(struct sim *s)
{
	uint32_t running[CLIENTS];
	bool runs[CLIENTS] = { false };

	while (s->time < 2 * (uint64_t)TXNS) {
		uint32_t c = roll(&s->dice, CLIENTS);

		if (runs[c])
			end(s, running[c]);
		else if (s->count < TXNS)
			begin(s, running[c] = s->count++);
		else
			continue;
		runs[c] = !runs[c];
	}
}

static enum serial_state judge(const struct sim *s, enum serial_level level, bool any_time)
{
	struct serial_options options = { .level = level, .any_time = any_time };
	struct serial *serial = serial_new(s->txn, s->count, &options);
	enum serial_state state;

	assert_non_null(serial);
	state = judged(serial, 20000);
	serial_free(serial);
	return state;
}

/* From the weakest on, the level of the store is the last that its history has. */
static void has_its_level(enum keeps keeps, bool lists)
{
	struct sim *s = calloc(1, sizeof(*s));

	assert_non_null(s);
	*s = (struct sim){ .dice = { seed_of(1) }, .keeps = keeps, .lists = lists };
	simulate(s);
	assert_int_equal(judge(s, SERIAL_READ_UNCOMMITTED, true), SERIAL_YES);
	assert_int_equal(judge(s, SERIAL_READ_COMMITTED, true), keeps <= KEEPS_COMMITS ? SERIAL_YES : SERIAL_NO);
	assert_int_equal(judge(s, SERIAL_SNAPSHOT, false), keeps <= KEEPS_SNAPSHOTS ? SERIAL_YES : SERIAL_NO);
	assert_int_equal(judge(s, SERIAL_SERIALIZABLE, false), keeps == KEEPS_ORDER ? SERIAL_YES : SERIAL_NO);
	free(s);
}

static void a_store_of_registers_has_its_level_and_none_above(void **state)
{
	(void)state;
	for (enum keeps keeps = KEEPS_ORDER; keeps <= KEEPS_NOTHING; keeps++)
		has_its_level(keeps, false);
}

static void a_store_of_lists_has_its_level_and_none_above(void **state)
{
	(void)state;
	for (enum keeps keeps = KEEPS_ORDER; keeps <= KEEPS_COMMITS; keeps++)
		has_its_level(keeps, true);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_store_of_registers_has_its_level_and_none_above),
		cmocka_unit_test(a_store_of_lists_has_its_level_and_none_above),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
