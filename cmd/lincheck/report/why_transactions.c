/* Explains a contradiction of transactions: a read that no order explains, or a cycle of dependencies. */
#include "cmd/lincheck/report/why.h"

#include <string.h>

static uint64_t line_of(const struct history *h, uint32_t i)
{
	const struct serial_txn *t = history_transaction(h, i);

	return t->certain && t->returned != SERIAL_NEVER ? t->returned : t->called;
}

/* Returns the transaction's first micro-operation of that kind on the key, or nullptr. */
static const struct serial_micro *find_micro(const struct history *h, uint32_t i, enum serial_kind kind, uint32_t key)
{
	const struct serial_txn *t = history_transaction(h, i);

	for (uint32_t m = 0; m < t->count; m++)
		if (t->micro[m].kind == kind && t->micro[m].key == key)
			return &t->micro[m];
	return nullptr;
}

/* --- Impossible reads --- */

static void put_who(struct buf *out, const struct history *h, uint32_t i)
{
	buf_printf(out, "line %ju: client %s ", (uintmax_t)line_of(h, i),
		   operation_client(history_transaction_process(h, i)));
}

/* True if the step is a condition that only some other value of the key fits. */
static bool saw_other(const struct history *h, const struct serial_step *s)
{
	return find_micro(h, s->txn, SERIAL_READ_OTHER, s->key) || find_micro(h, s->txn, SERIAL_READ_NOT, s->key);
}

static void put_nothing_written(struct buf *out, const struct history *h, const struct serial_step *s)
{
	struct history_failure f;

	if (saw_other(h, s)) {
		buf_puts(out, "found another value");
		operation_put_key(out, h, s->key, " in ");
		buf_puts(out, ", but no transaction committed such a value");
		return;
	}
	operation_put_micro(out, h, SERIAL_READ, s->key, s->value);
	if (history_find_failure(h, s->key, s->value, &f))
		buf_printf(out, ", but the write of that value failed on line %ju", (uintmax_t)f.returned);
	else
		buf_puts(out, ", but no transaction wrote that value");
}

/* Explains a read that is impossible in any order. */
static void put_sight(struct buf *out, const struct history *h, const struct serial_step *s, uintmax_t other)
{
	put_who(out, h, s->txn);
	if (s->why == SERIAL_SAW_NOTHING_WRITTEN) {
		put_nothing_written(out, h, s);
		return;
	}
	if (s->why == SERIAL_MISSED_ITS_OWN && find_micro(h, s->txn, SERIAL_APPEND, s->key)) {
		buf_puts(out, "did not see ");
		operation_put_value(out, history_value(h, s->value));
		operation_put_key(out, h, s->key, " in ");
		buf_puts(out, ", although it had appended that value");
		return;
	}
	operation_put_micro(out, h, SERIAL_READ, s->key, s->value);
	switch (s->why) {
	case SERIAL_SAW_MIDST: buf_printf(out, ", which was not the final write of line %ju", other); break;
	case SERIAL_SAW_TWICE: buf_puts(out, " twice, but that value was appended once"); break;
	case SERIAL_SAW_OTHER_ORDER: buf_printf(out, ", but line %ju shows a different order", other); break;
	case SERIAL_SAW_ITS_FUTURE: buf_puts(out, " before its own write of that value"); break;
	case SERIAL_MISSED_ITS_OWN: buf_puts(out, " instead of its own earlier write"); break;
	default: break;
	}
}

/* --- Cycles --- */

bool why_is_cycle(const struct judge_contradiction *c)
{
	return c->steps && c->step->why <= SERIAL_RT;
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
		buf_printf(out, "line %ju completed before line %ju started", a, b);
		return;
	case SERIAL_WR:
		buf_printf(out, "line %ju ", b);
		operation_put_micro(out, h, SERIAL_READ, s->key, s->value);
		buf_printf(out, ", which line %ju %s", a, operation_is_missing(h, s->value) ? "deleted" : "wrote");
		return;
	default:
		buf_printf(out, "line %ju ", b);
		operation_put_micro(out, h, list ? SERIAL_APPEND : SERIAL_WRITE, s->key, s->value);
		buf_printf(out, unseen ? ", which line %ju did not see" :
			   list ? " after the append of line %ju" : ", which must follow the write of line %ju", a);
		if (list && !unseen)
			put_witness(out, h, c, s->key);
	}
}

/* --- Names --- */

const char *why_proved(const struct history *h, const struct judge_contradiction *c)
{
	const struct serial_step *s = c->step;
	struct history_failure f;
	bool failed = c->steps && history_find_failure(h, s->key, s->value, &f);

	if (c->steps && s->why == SERIAL_SAW_NOTHING_WRITTEN)
		return saw_other(h, s) ? "no-order" : failed ? "G1a" :
		       history_find_failure(h, s->key, SERIAL_ANY_VALUE, &f) ? "no-order" : "garbage-read";
	return failed && s->why == SERIAL_SAW_MIDST ? "G1" : serial_anomaly(s, c->steps);
}

/* A common name (Berenson et al., 1995; Adya, 1999) needs the proved anomaly, and some need a shape of the cycle. */
static const char *common_name(const char *name, const struct judge_contradiction *c)
{
	static const char *const common[][2] = {
		{ "G0", "dirty write" }, { "G0-realtime", "lost or reordered write" }, { "G1a", "aborted read" },
		{ "G1b", "intermediate read" }, { "G1c", "circular information flow" },
		{ "garbage-read", "garbage read" }, { "future-read", WHY_FUTURE_READ },
		{ "internal", "internal inconsistency" }, { "duplicate-elements", "duplicate element" },
		{ "incompatible-order", "incompatible order" },
	};
	uint32_t n[SERIAL_NO_ORDER + 1] = {};
	bool same_key = true;

	for (size_t i = 0; i < sizeof(common) / sizeof(*common); i++)
		if (!strcmp(name, common[i][0]))
			return common[i][1];
	for (uint32_t i = 0; i < c->steps; i++) {
		n[c->step[i].why]++;
		same_key = same_key && c->step[i].key == c->step[0].key;
	}
	if (!strcmp(name, "G2"))
		return c->steps == 2 && n[SERIAL_RW] == 2 ? "write skew" : nullptr;
	if (!strcmp(name, "G-single-realtime"))
		return n[SERIAL_RW] == 1 && n[SERIAL_RT] ? "stale read" : nullptr;
	if (strcmp(name, "G-single") != 0 || n[SERIAL_RW] != 1)
		return nullptr;
	if (n[SERIAL_WW] || !c->step->by_reads)
		return same_key && !n[SERIAL_WR] ? "lost update" : nullptr;
	return !same_key ? "read skew" : c->steps == 2 ? "non-repeatable read" : nullptr;
}

const char *why_anomaly(const struct history *h, const struct judge_contradiction *c)
{
	const char *proved = why_proved(h, c), *common = common_name(proved, c);

	return common ? common : strcmp(proved, "no-order") ? proved : nullptr;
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

/* Only Adya's names need a gloss: the others are already words. */
static void put_anomaly(struct buf *out, const struct history *h, const struct judge_contradiction *c)
{
	const char *proved = why_proved(h, c), *name = *proved == 'G' ? common_name(proved, c) : nullptr;

	buf_printf(out, "(%s%s%s)", proved, name ? ", " : "", name ? name : "");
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
static void put_alone(struct buf *out, const struct history *h, uint32_t i, bool real_time)
{
	const struct serial_txn *t = history_transaction(h, i);

	put_who(out, h, i);
	for (uint32_t m = 0; m < t->count; m++) {
		uint64_t written = t->micro[m].kind == SERIAL_READ && !t->micro[m].unknown ? first_written(h, &t->micro[m]) : 0;

		if (real_time && written > t->returned) {
			operation_put_micro(out, h, SERIAL_READ, t->micro[m].key, t->micro[m].value);
			buf_printf(out, ", but the first write of that value starts on line %ju", (uintmax_t)written);
			return;
		}
	}
	buf_puts(out, "returned results that no order of the transactions explains");
}

void why_of_transactions(struct buf *out, const struct history *h, const struct judge_contradiction *c)
{
	if (why_is_cycle(c)) {
		buf_puts(out, "lines ");
		put_lines(out, h, c);
		buf_puts(out, " form a dependency cycle ");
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
		put_alone(out, h, c->member[0], c->level == JUDGE_STRICT);
	} else {
		buf_puts(out, "no valid order exists for the transactions on lines ");
		put_lines(out, h, c);
	}
}
