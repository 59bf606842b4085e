/* Explains a contradiction of transactions: a read that no order explains, or a cycle of dependencies. */
#include "lib/lincheck/why.h"

static const struct serial_txn *transaction(const struct history *h, uint32_t i)
{
	uint32_t count;

	return &history_transactions(h, &count)[i];
}

static uint64_t line_of(const struct history *h, uint32_t i)
{
	const struct serial_txn *t = transaction(h, i);

	return t->certain && t->returned != SERIAL_NEVER ? t->returned : t->called;
}

/* Returns the transaction's first micro-operation of that kind on the key, or NULL. */
static const struct serial_micro *find_micro(const struct history *h, uint32_t i, enum serial_kind kind, uint32_t key)
{
	const struct serial_txn *t = transaction(h, i);

	for (uint32_t m = 0; m < t->count; m++)
		if (t->micro[m].kind == kind && t->micro[m].key == key)
			return &t->micro[m];
	return NULL;
}

/* --- Impossible reads --- */

static void put_saw(struct buf *out, const struct history *h, const struct serial_step *s)
{
	bool missing = operation_is_missing(h, s->value);

	buf_puts(out, missing ? "found no key" : "saw ");
	if (!missing)
		operation_put_value(out, history_value(h, s->value));
	operation_put_key(out, h, s->key, missing ? " " : " of ");
}

static void put_nothing_written(struct buf *out, const struct history *h, const struct serial_step *s)
{
	struct history_failure f;

	if (find_micro(h, s->txn, SERIAL_READ_OTHER, s->key) || find_micro(h, s->txn, SERIAL_READ_NOT, s->key)) {
		buf_puts(out, "found another value");
		operation_put_key(out, h, s->key, " of ");
		buf_puts(out, ", but nothing writes another");
		return;
	}
	put_saw(out, h, s);
	if (history_find_failure(h, s->key, s->value, &f))
		buf_printf(out, ", which line %ju wrote, though its answer there was that it failed", (uintmax_t)f.returned);
	else
		buf_puts(out, ", which nothing writes");
}

/* Explains a read that is impossible in any order. */
static void put_sight(struct buf *out, const struct history *h, const struct serial_step *s, uintmax_t other)
{
	buf_printf(out, "line %ju: process %s ", (uintmax_t)line_of(h, s->txn), history_transaction_process(h, s->txn));
	if (s->why == SERIAL_SAW_NOTHING_WRITTEN) {
		put_nothing_written(out, h, s);
		return;
	}
	if (s->why == SERIAL_MISSED_ITS_OWN && find_micro(h, s->txn, SERIAL_APPEND, s->key)) {
		buf_puts(out, "did not see ");
		operation_put_value(out, history_value(h, s->value));
		operation_put_key(out, h, s->key, " in ");
		buf_puts(out, ", which it had appended itself");
		return;
	}
	put_saw(out, h, s);
	switch (s->why) {
	case SERIAL_SAW_MIDST: buf_printf(out, ", which line %ju went on to change", other); break;
	case SERIAL_SAW_TWICE: buf_puts(out, " twice, but it is appended once"); break;
	case SERIAL_SAW_OTHER_ORDER: buf_printf(out, ", where line %ju tells of another order", other); break;
	case SERIAL_SAW_ITS_FUTURE: buf_puts(out, ", which it wrote itself only later"); break;
	case SERIAL_MISSED_ITS_OWN: buf_puts(out, ", and not what it had written itself before"); break;
	default: break;
	}
}

/* --- Cycles --- */

bool why_is_cycle(const struct judge_contradiction *c)
{
	for (uint32_t i = 0; i < c->steps; i++)
		if (c->step[i].why > SERIAL_RT)
			return false;
	return c->steps > 0;
}

static void put_wrote(struct buf *out, const struct history *h, const struct serial_step *s, bool list)
{
	bool deleted = !list && operation_is_missing(h, s->value);

	buf_puts(out, deleted ? "deleted" : list ? "appended " : "wrote ");
	if (!deleted)
		operation_put_value(out, history_value(h, s->value));
	operation_put_key(out, h, s->key, deleted ? " " : " to ");
}

/* Names the member whose read of the list shows the order of two appends. */
static void put_witness(struct buf *out, const struct history *h, const struct judge_contradiction *c, uint32_t key)
{
	for (uint32_t i = 0; i < c->members; i++) {
		const struct serial_micro *m = find_micro(h, c->member[i], SERIAL_READ_LIST, key);

		if (m && m->count) {
			buf_printf(out, ", as line %ju shows", (uintmax_t)line_of(h, c->member[i]));
			return;
		}
	}
}

/* Explains why the next step's transaction must follow this step's. */
static void put_edge(struct buf *out, const struct history *h, const struct judge_contradiction *c, uint32_t step)
{
	const struct serial_step *s = &c->step[step];
	uint32_t next = c->step[(step + 1) % c->steps].txn;
	uintmax_t a = line_of(h, s->txn), b = line_of(h, next);
	bool list = find_micro(h, next, SERIAL_APPEND, s->key);
	/* Two transactions that replaced the same value each missed the other's write, which is easy to verify. */
	bool unseen = s->why == SERIAL_RW || find_micro(h, s->txn, list ? SERIAL_READ_LIST : SERIAL_READ, s->key);

	switch (s->why) {
	case SERIAL_RT:
		buf_printf(out, "line %ju had ended before line %ju began", a, b);
		return;
	case SERIAL_WR:
		buf_printf(out, "line %ju ", b);
		put_saw(out, h, s);
		buf_printf(out, ", which line %ju %s", a, operation_is_missing(h, s->value) ? "deleted" : "wrote");
		return;
	default:
		buf_printf(out, "line %ju ", b);
		put_wrote(out, h, s, list);
		buf_printf(out, unseen ? ", which line %ju did not see yet" :
			   list ? " after what line %ju appended" : " over what line %ju wrote", a);
		if (list && !unseen)
			put_witness(out, h, c, s->key);
	}
}

/* The common names of the usual anomalies (Berenson et al., 1995; Adya, 1999). */
static const char *name_of_cycle(const struct judge_contradiction *c)
{
	uint32_t n[SERIAL_RT + 1] = { 0 };
	bool same_key = true;

	for (uint32_t i = 0; i < c->steps; i++) {
		n[c->step[i].why]++;
		same_key = same_key && c->step[i].key == c->step[0].key;
	}
	if (n[SERIAL_RW] > 1)
		return c->steps == 2 ? "write skew" : NULL;
	if (n[SERIAL_RW])
		return n[SERIAL_RT] ? "stale read" : !n[SERIAL_WW] ? "read skew" : same_key && !n[SERIAL_WR] ? "lost update" : NULL;
	if (n[SERIAL_WR])
		return n[SERIAL_RT] ? NULL : "circular reads";
	return n[SERIAL_RT] ? "lost write" : "dirty write";
}

const char *why_anomaly(const struct history *h, const struct judge_contradiction *c)
{
	struct history_failure f;

	if (why_is_cycle(c))
		return name_of_cycle(c);
	if (c->steps && c->step->why == SERIAL_SAW_MIDST)
		return "intermediate read";
	if (c->steps && c->step->why == SERIAL_SAW_NOTHING_WRITTEN && history_find_failure(h, c->step->key, c->step->value, &f))
		return "aborted read";
	return NULL;
}

/* --- The whole --- */

static void put_lines(struct buf *out, const struct history *h, const struct judge_contradiction *c)
{
	bool steps = why_is_cycle(c);
	uint32_t n = steps ? c->steps : c->members;

	for (uint32_t i = 0; i < n && i < WHY_NAMED; i++)
		buf_printf(out, "%s%ju", !i ? "" : i + 1 == n ? " and " : ", ",
			   (uintmax_t)line_of(h, steps ? c->step[i].txn : c->member[i]));
	if (n > WHY_NAMED)
		buf_printf(out, " and %ju more", (uintmax_t)(n - WHY_NAMED));
}

static void put_anomaly(struct buf *out, const struct history *h, const struct judge_contradiction *c)
{
	const char *name = why_anomaly(h, c);

	buf_printf(out, "(%s%s%s)", serial_anomaly(c->step, c->steps), name ? ", " : "", name ? name : "");
}

/* Returns the line on which the first writer of the value starts, or 0 if there is none. */
static uint64_t first_written(const struct history *h, const struct serial_micro *seen)
{
	uint32_t count;
	const struct serial_txn *t = history_transactions(h, &count);

	for (uint32_t i = 0; i < count; i++)
		for (uint32_t m = 0; m < t[i].count; m++)
			if (t[i].micro[m].kind == SERIAL_WRITE && t[i].micro[m].key == seen->key && t[i].micro[m].value == seen->value)
				return t[i].called;
	return 0;
}

/* Explains a contradiction of one transaction, if possible as a read of a value that was written only later. */
static void put_alone(struct buf *out, const struct history *h, uint32_t i)
{
	const struct serial_txn *t = transaction(h, i);

	buf_printf(out, "line %ju: process %s ", (uintmax_t)line_of(h, i), history_transaction_process(h, i));
	for (uint32_t m = 0; m < t->count; m++) {
		uint64_t written = t->micro[m].kind == SERIAL_READ && !t->micro[m].unknown ? first_written(h, &t->micro[m]) : 0;

		if (written > t->returned) {
			put_saw(out, h, &(struct serial_step){ .key = t->micro[m].key, .value = t->micro[m].value });
			buf_printf(out, ", but nothing writes that value before line %ju", (uintmax_t)written);
			return;
		}
	}
	buf_puts(out, "saw what no order fits");
}

void why_of_transactions(struct buf *out, const struct history *h, const struct judge_contradiction *c)
{
	if (why_is_cycle(c)) {
		buf_puts(out, "lines ");
		put_lines(out, h, c);
		buf_puts(out, " would have to come before each other, in a circle ");
		put_anomaly(out, h, c);
		for (uint32_t i = 0; i < c->steps; i++) {
			buf_puts(out, i ? ";\n" : ":\n");
			put_edge(out, h, c, i);
		}
	} else if (c->steps && c->step[0].why != SERIAL_NO_ORDER) {
		put_sight(out, h, &c->step[0], c->steps > 1 ? line_of(h, c->step[1].txn) : 0);
		buf_putc(out, ' ');
		put_anomaly(out, h, c);
	} else if (c->members == 1) {
		put_alone(out, h, c->member[0]);
	} else {
		buf_puts(out, "no order fits the transactions of lines ");
		put_lines(out, h, c);
	}
}
