/*
 * stores: the lin-kv, txn-list-append and txn-rw-register workloads, whose histories lincheck checks.
 *
 * Each value is written once, so a read identifies its write. As in Maelstrom, half of the operations use the first
 * key, a quarter the second, and so on: some keys are contended and others are rarely used. A key is replaced after
 * WRITES_MAX writes, which keeps lists short.
 */
#include "lib/netfault/maelstrom/inside.h"
#include "lib/base/err.h"
#include "lib/base/json/canon.h"
#include "lib/format/names.h"

#include <stdlib.h>

enum { WRITES_MAX = 16 };

struct store {
	/* written, before: the last two acknowledged values, or 0. */
	struct { int64_t key, writes, written, before; } *slot;
	int64_t keys, values;
};

static void *open_store(struct maelstrom *m)
{
	struct store *s = must_calloc(1, sizeof(*s));

	s->slot = must_calloc(m->options.keys, sizeof(*s->slot));
	for (uint64_t i = 0; i < m->options.keys; i++)
		s->slot[i].key = s->keys++;
	return s;
}

static void close_store(void *self)
{
	struct store *s = self;

	free(s->slot);
	free(s);
}

/* Chooses one of the active keys, and counts the write if `writes`. */
static size_t draw_slot(struct maelstrom *m, bool writes)
{
	struct store *s = m->self;
	size_t i = 0;

	while (i + 1 < m->options.keys && maelstrom_draw(m, 2))
		i++;
	if (writes && s->slot[i].writes++ == WRITES_MAX) {
		s->slot[i].key = s->keys++;
		s->slot[i].writes = 1;
		s->slot[i].written = s->slot[i].before = 0;
	}
	return i;
}

/* --- lin-kv --- */

/*
 * One cas in four expects an old value, so that it fails. No cas uses a key that may not exist: some programs reply
 * with code 20 and others with 22, and Maelstrom accepts both.
 */
static void draw_lin_kv(struct maelstrom *m, struct op *op)
{
	static const char *const f[] = { "read", "read", "write", "cas" };
	struct store *s = m->self;
	size_t slot;

	op->f = f[maelstrom_draw(m, 4)];
	slot = draw_slot(m, *op->f != 'r');
	if (*op->f == 'c' && !s->slot[slot].written)
		op->f = "write";
	op->key = s->slot[slot].key;
	op->value = ++s->values;
	op->from = s->slot[slot].before && !maelstrom_draw(m, 4) ? s->slot[slot].before : s->slot[slot].written;
	buf_printf(&op->asked, "\"key\":%jd,\"value\":", (intmax_t)op->key);
	if (*op->f == 'r')
		buf_puts(&op->asked, "null");
	else if (*op->f == 'w')
		buf_printf(&op->asked, "%jd", (intmax_t)op->value);
	else
		buf_printf(&op->asked, "[%jd,%jd]", (intmax_t)op->from, (intmax_t)op->value);
}

static void ask_lin_kv(struct maelstrom *m, const struct op *op, struct buf *body)
{
	(void)m;
	buf_printf(body, "\"type\":\"%s\",\"key\":%jd", op->f, (intmax_t)op->key);
	if (*op->f == 'w')
		buf_printf(body, ",\"value\":%jd", (intmax_t)op->value);
	else if (*op->f == 'c')
		buf_printf(body, ",\"from\":%jd,\"to\":%jd", (intmax_t)op->from, (intmax_t)op->value);
}

static const char *take_lin_kv(struct maelstrom *m, struct op *op, const struct wire_line *line, struct buf *answered)
{
	struct store *s = m->self;
	struct wire_value value;

	if (*op->f == 'r') {
		value = maelstrom_member(line, "value");
		if (value.kind == WIRE_ABSENT)
			return "value is missing";
		buf_printf(answered, "\"key\":%jd,\"value\":", (intmax_t)op->key);
		buf_add(answered, value.json.p, value.json.len);
		return NULL;
	}
	for (uint64_t i = 0; i < m->options.keys; i++) {
		if (s->slot[i].key != op->key)
			continue;
		s->slot[i].before = s->slot[i].written;
		s->slot[i].written = op->value;
	}
	buf_add(answered, op->asked.at, op->asked.len);
	return NULL;
}

/* --- Transactions --- */

static void draw_txn(struct maelstrom *m, struct op *op)
{
	bool lists = m->workload == &maelstrom_txn_list_append;
	struct store *s = m->self;
	uint64_t count = 1 + maelstrom_draw(m, m->options.txn_ops);

	op->f = "txn";
	buf_puts(&op->asked, "\"value\":[");
	for (uint64_t i = 0; i < count; i++) {
		bool writes = maelstrom_draw(m, 2);
		size_t slot = draw_slot(m, writes);

		buf_printf(&op->asked, "%s[\"%s\",%jd,", i ? "," : "", !writes ? "r" : lists ? "append" : "w", (intmax_t)s->slot[slot].key);
		if (writes)
			buf_printf(&op->asked, "%jd]", (intmax_t)++s->values);
		else
			buf_puts(&op->asked, "null]");
	}
	buf_putc(&op->asked, ']');
}

static void ask_txn(struct maelstrom *m, const struct op *op, struct buf *body)
{
	const size_t name = sizeof("\"value\":") - 1;

	(void)m;
	buf_puts(body, "\"type\":\"txn\",\"txn\":");
	buf_add(body, op->asked.at + name, op->asked.len - name);
}

/* Splits an operation [f, key, value]. Returns false if it has another form. */
static bool split(struct wire_text json, struct wire_text part[3])
{
	struct wire_value value;
	struct wire_walk walk;
	int n = 0;

	for (bool more = wire_walk_init(&walk, json); more && wire_walk_next(&walk, &value); n++)
		if (n < 3)
			part[n] = value.json;
	return n == 3;
}

/*
 * True if a register read returned null or a value that a client has requested. Values start at 1. Like Maelstrom, this
 * treats 0 as null, because some languages return zero for a missing key.
 */
static bool read_register(const struct store *s, struct wire_text *json)
{
	struct wire_value value = { .kind = WIRE_NUMBER, .json = *json };
	uint64_t number;

	if (*json->p == 'n')
		return true;
	if (!wire_u64(&value, &number) || number > (uint64_t)s->values)
		return false;
	if (!number)
		*json = (struct wire_text){ .p = "null", .len = 4 };
	return true;
}

/* Adds one operation of a reply to the history. Only the value of a read may differ from the request. */
static const char *take_micro(const struct store *s, struct wire_text asked, struct wire_text answer, bool lists, struct buf *answered)
{
	struct wire_text a[3], b[3];

	if (!split(answer, b))
		return "an operation is no list of three: what is done, key and value";
	if (!split(asked, a) || !canon_equal(a[0], b[0]) || !canon_equal(a[1], b[1]))
		return "these are not the operations that were asked for";
	if (a[0].p[1] != 'r' && !canon_equal(a[2], b[2]))
		return "what is written is not what was asked for";
	if (a[0].p[1] == 'r' && lists && *b[2].p != '[' && *b[2].p != 'n')
		return "a list is read, or null of a key that nobody appended to";
	if (a[0].p[1] == 'r' && !lists && !read_register(s, &b[2]))
		return "a value was read which nothing writes: a key that was not written yet reads null";
	buf_printf(answered, "[%.*s,%.*s,", (int)a[0].len, a[0].p, (int)a[1].len, a[1].p);
	buf_add(answered, b[2].p, b[2].len);
	buf_putc(answered, ']');
	return NULL;
}

static const char *take_txn(struct maelstrom *m, struct op *op, const struct wire_line *line, struct buf *answered)
{
	const size_t name = sizeof("\"value\":") - 1;
	struct wire_value txn = maelstrom_member(line, "txn"), a, b;
	struct wire_walk asked, done;
	const char *wrong = NULL;
	bool more;

	wire_walk_init(&asked, (struct wire_text){ .p = op->asked.at + name, .len = op->asked.len - name });
	if (txn.kind != WIRE_OTHER || *txn.json.p != '[')
		return "txn, the list of what was done, is missing";
	more = wire_walk_init(&done, txn.json);
	buf_puts(answered, "\"value\":[");
	for (const char *comma = ""; !wrong && wire_walk_next(&asked, &a); comma = ",") {
		more = more && wire_walk_next(&done, &b);
		if (!more)
			return "there are fewer operations than were asked for";
		buf_puts(answered, comma);
		wrong = take_micro(m->self, a.json, b.json, m->workload == &maelstrom_txn_list_append, answered);
	}
	buf_putc(answered, ']');
	if (!wrong && wire_walk_next(&done, &b))
		wrong = "there are more operations than were asked for";
	return wrong;
}

static enum maelstrom_verdict by_history(struct maelstrom *m, struct buf *why)
{
	if (m->options.level)
		buf_printf(why, "--level=%s", judge_level_name[m->options.level]);
	return MAELSTROM_BY_HISTORY;
}

const struct maelstrom_workload maelstrom_lin_kv = {
	.name = "lin-kv", .open = open_store, .close = close_store, .draw = draw_lin_kv, .ask = ask_lin_kv, .take = take_lin_kv, .judge = by_history,
};
const struct maelstrom_workload maelstrom_txn_list_append = {
	.name = "txn-list-append", .open = open_store, .close = close_store, .draw = draw_txn, .ask = ask_txn, .take = take_txn, .judge = by_history,
};
const struct maelstrom_workload maelstrom_txn_rw_register = {
	.name = "txn-rw-register", .open = open_store, .close = close_store, .draw = draw_txn, .ask = ask_txn, .take = take_txn, .judge = by_history,
};
