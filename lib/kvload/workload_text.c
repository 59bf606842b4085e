/* workload_text: operations as they stand in requests and in histories. */
#include "lib/kvload/workload_inside.h"

enum { NUMBER_BYTES = 20 };             /* of a value; a shorter value has its last digits */

/* The number's last `len` digits, with zeros before it. */
static void put_digits(char *out, size_t len, uint64_t x)
{
	while (len) {
		out[--len] = (char)('0' + x % 10);
		x /= 10;
	}
}

static void put_key(const struct workload *w, uint32_t key, struct buf *b)
{
	size_t len = w->options.key_bytes;
	char *out;

	buf_putc(b, '"');
	if (w->options.tags)
		buf_printf(b, "{%ju}", (uintmax_t)(key % w->options.tags));
	out = buf_room(b, len + 1);
	put_digits(out, len, key);
	out[len] = '"';
	b->len += len + 1;
}

/* Of a list, a counter or a lock: it begins with a letter of its own. */
static void put_other_key(const struct workload *w, char letter, uint32_t key, uint32_t which, struct buf *b)
{
	put_key(w, key, b);
	b->at[b->len - 1 - w->options.key_bytes] = letter;
	if (!which)
		return;
	b->at[b->len - 1] = '.';
	buf_u64(b, which);
	buf_putc(b, '"');
}

void workload_put_lock(const struct workload *w, const struct op *op, struct buf *b)
{
	put_other_key(w, 'k', op->key, 0, b);
}

static void put_value(const struct workload *w, uint64_t number, struct buf *b)
{
	size_t len = w->options.value_bytes, digits = len < NUMBER_BYTES ? len : NUMBER_BYTES;
	char *out;

	if (w->options.numbers) {
		buf_u64(b, number);
		return;
	}
	out = buf_room(b, len + 2);
	out[0] = out[len + 1] = '"';
	put_digits(out + 1, digits, number);
	memcpy(out + 1 + digits, w->filler + digits, len - digits);
	b->len += len + 2;
}

static void put_micro(const struct workload *w, const struct micro *m, bool list, struct buf *b)
{
	static const char *const f[] = { "[\"r\",", "[\"w\",", "[\"d\",", "[\"add\",", "[\"is\",", "[\"missing\"," };

	buf_puts(b, list && m->does ? "[\"append\"," : f[m->does]);
	if (list || m->does == MICRO_ADDS)
		put_other_key(w, list ? 'l' : 'c', m->key, m->list, b);
	else
		put_key(w, m->key, b);
	if (m->does == MICRO_DELETES || m->does == MICRO_MISSING) {
		buf_putc(b, ']');
		return;
	}
	buf_putc(b, ',');
	if (m->does == MICRO_READS)
		buf_puts(b, "null");
	else if (m->does == MICRO_ADDS)
		buf_u64(b, m->to);
	else
		put_value(w, m->to, b);
	buf_putc(b, ']');
}

static void put_micros(const struct workload *w, const struct op *op, struct buf *b)
{
	buf_putc(b, '[');
	for (uint32_t i = 0; i < op->micros; i++) {
		if (i)
			buf_putc(b, ',');
		put_micro(w, &op->micro[i], op->kind == WORKLOAD_APPEND, b);
	}
	buf_putc(b, ']');
}

static void put_create(const struct op *op, struct buf *b)
{
	if (op->kind == WORKLOAD_CAS && !op->from)
		buf_puts(b, ",\"create_if_not_exists\":true");
}

void workload_put(const struct workload *w, const struct op *op, uint64_t msg_id, struct buf *b)
{
	buf_puts(b, "\"type\":\"");
	buf_puts(b, workload_kind_name[workload_is_txn(op->kind) ? WORKLOAD_TXN : op->kind]);
	buf_puts(b, "\",\"msg_id\":");
	buf_u64(b, msg_id);
	if (workload_is_txn(op->kind)) {
		buf_puts(b, ",\"txn\":");
		put_micros(w, op, b);
		return;
	}
	buf_puts(b, ",\"key\":");
	put_key(w, op->key, b);
	if (op->kind == WORKLOAD_WRITE) {
		buf_puts(b, ",\"value\":");
		put_value(w, op->to, b);
	} else if (op->kind == WORKLOAD_CAS) {
		buf_puts(b, ",\"from\":");
		put_value(w, op->from, b);
		buf_puts(b, ",\"to\":");
		put_value(w, op->to, b);
		put_create(op, b);
	}
}

void workload_put_words(const struct workload *w, const struct op *op, struct buf *b)
{
	size_t quote;

	buf_printf(b, " %s", workload_kind_name[op->kind]);
	quote = b->len;
	put_key(w, op->key, b);
	b->at[quote] = ' ';
	b->len--;
	if (op->from)
		buf_printf(b, " %ju", (uintmax_t)op->from);
	if (op->to)
		buf_printf(b, " %ju", (uintmax_t)op->to);
}

void workload_put_named(const struct workload *w, const struct op *op, struct buf *b)
{
	static const char *const lock[] = { "acquire", "acquire", "release", "expire" };

	if (workload_is_txn(op->kind)) {
		buf_puts(b, "\"f\":\"txn\",\"value\":");
		return;
	}
	buf_puts(b, "\"f\":\"");
	buf_puts(b, op->kind == WORKLOAD_LOCK ? lock[op->stage] : workload_kind_name[op->kind]);
	buf_puts(b, "\",\"key\":");
	if (op->kind == WORKLOAD_LOCK)
		workload_put_lock(w, op, b);
	else
		put_key(w, op->key, b);
	buf_puts(b, ",\"value\":");
}

void workload_put_asked(const struct workload *w, const struct op *op, struct buf *b)
{
	workload_put_named(w, op, b);
	switch (op->kind) {
	case WORKLOAD_READ:
	case WORKLOAD_DELETE: buf_puts(b, "null"); break;
	case WORKLOAD_ADD:
	case WORKLOAD_WRITE: put_value(w, op->to, b); break;
	case WORKLOAD_CAS:
		buf_putc(b, '[');
		put_value(w, op->from, b);
		buf_putc(b, ',');
		put_value(w, op->to, b);
		buf_putc(b, ']');
		put_create(op, b);
		break;
	case WORKLOAD_LOCK:
		if (op->stage == LOCK_EXPIRED)
			buf_u64(b, op->to);
		else
			buf_puts(b, "null");
		break;
	default: put_micros(w, op, b);
	}
}
