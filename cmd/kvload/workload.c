/* workload: see workload.h */
#include "cmd/kvload/workload_state.h"
#include "lib/base/err.h"

#include <assert.h>
#include <stdlib.h>

enum { ADDED_MAX = 9, PROBE_KEY_DIGITS = 9 };

const char *const workload_kind_name[WORKLOAD_KINDS] = {
	"read", "write", "cas", "delete", "txn", "append", "check", "lock", "add", "enqueue", "dequeue",
	"publish", "poll", "admin",
};

uint64_t workload_below(uint64_t *state, uint64_t n)
{
	return (uint64_t)((unsigned __int128)splitmix_next(state) * n >> 64);
}

static uint64_t common_divisor(uint64_t a, uint64_t b)
{
	while (b) {
		uint64_t rest = a % b;

		a = b;
		b = rest;
	}
	return a;
}

/* Multiplied by what has no divisor in common with their count, keys change places with each other. */
static uint64_t stride(uint64_t keys)
{
	uint64_t s = (uint64_t)((double)keys * 0.6180339887498949);

	while (s > 1 && common_divisor(s, keys) > 1)
		s--;
	return s ? s : 1;
}

struct workload *workload_new(const struct workload_options *o)
{
	static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
	struct workload *w = must_calloc(1, sizeof(*w) + o->value_bytes);

	w->options = *o;
	w->state = o->seed;
	w->value = o->first_value ? o->first_value - 1 : 0;
	for (int i = 0; i < WORKLOAD_KINDS; i++)
		w->weights += o->weight[i];
	assert(w->weights);
	for (size_t i = 0; i < o->value_bytes; i++)
		w->filler[i] = letters[workload_below(&w->state, sizeof(letters) - 1)];
	if (o->zipf > 0) {
		zipf_init(&w->zipf, o->keys, o->zipf);
		w->stride = stride(o->keys);
	}
	if (o->weight[WORKLOAD_CAS] || o->weight[WORKLOAD_CHECK])
		w->acknowledged = must_calloc(o->keys, sizeof(*w->acknowledged));
	if (o->weight[WORKLOAD_APPEND])
		w->appends = must_calloc(o->keys, sizeof(*w->appends));
	if (o->weight[WORKLOAD_CHECK])
		w->counters = must_calloc(o->keys, sizeof(*w->counters));
	return w;
}

void workload_free(struct workload *w)
{
	free(w->acknowledged);
	free(w->appends);
	free(w->counters);
	free(w);
}

static uint32_t draw_key(struct workload *w)
{
	if (!w->stride)
		return (uint32_t)workload_below(&w->state, w->options.keys);
	return (uint32_t)((zipf_draw(&w->zipf, &w->state) - 1) * w->stride % w->options.keys);
}

/* Of a transaction: beside its first key, where there are tags. */
static uint32_t draw_micro_key(struct workload *w, const struct op *op, const struct micro *m)
{
	uint32_t key = draw_key(w), tags = w->options.tags;

	if (!tags || m == op->micro)
		return key;
	key = key - key % tags + op->micro->key % tags;
	return key < w->options.keys ? key : key - tags;
}

static uint64_t draw_value(struct workload *w)
{
	return w->options.values ? 1 + workload_below(&w->state, w->options.values) : ++w->value;
}

static void draw_micros(struct workload *w, struct op *op)
{
	op->micros = 1 + (uint32_t)workload_below(&w->state, w->options.txn_ops);
	for (struct micro *m = op->micro; m < op->micro + op->micros; m++) {
		*m = (struct micro){ .key = draw_micro_key(w, op, m), .does = splitmix_next(&w->state) >> 63 ? MICRO_WRITES : MICRO_READS };
		if (m->does)
			m->to = op->kind == WORKLOAD_APPEND ? ++w->value : draw_value(w);
		if (op->kind == WORKLOAD_APPEND) {
			m->list = w->appends[m->key] / list_appends(w);
			w->appends[m->key] += m->does;
		}
	}
}

/* What a cas expects: the last value known to be there, or one of the few that there are. */
static uint64_t expected(struct workload *w, uint32_t key)
{
	return w->options.values ? draw_value(w) : w->acknowledged[key];
}

/* Half of what comes before the first change are conditions, each of what is last known of its key: so most of them hold. */
static void draw_checks(struct workload *w, struct op *op)
{
	static const enum micro_does change[] = { MICRO_WRITES, MICRO_WRITES, MICRO_WRITES, MICRO_DELETES, MICRO_ADDS, MICRO_ADDS, MICRO_READS };
	bool changed = false;

	op->micros = 1 + (uint32_t)workload_below(&w->state, w->options.txn_ops);
	for (struct micro *m = op->micro; m < op->micro + op->micros; m++) {
		*m = (struct micro){ .key = draw_micro_key(w, op, m) };
		if (!changed && splitmix_next(&w->state) >> 63) {
			m->to = expected(w, m->key);
			m->does = m->to ? MICRO_IS : MICRO_MISSING;
			continue;
		}
		changed = true;
		m->does = change[workload_below(&w->state, sizeof(change) / sizeof(*change))];
		if (m->does == MICRO_WRITES)
			m->to = draw_value(w);
		if (m->does == MICRO_ADDS) {
			m->to = 1 + workload_below(&w->state, ADDED_MAX);
			m->list = w->counters[m->key];
		}
	}
}

/* `at` is below the sum of the actions' weights. */
static const char *action_at(const struct workload *w, uint64_t at)
{
	const struct workload_action *action = w->options.action;

	for (; at >= action->weight; action++)
		at -= action->weight;
	return action->name;
}

void workload_draw(struct workload *w, struct op *op)
{
	uint64_t at = workload_below(&w->state, w->weights);
	int kind = 0;

	for (; at >= w->options.weight[kind]; kind++)
		at -= w->options.weight[kind];
	op->kind = (enum workload_kind)kind;
	op->from = op->to = 0;
	op->stage = LOCK_ASKED;
	if (workload_is_txn(op->kind)) {
		(op->kind == WORKLOAD_CHECK ? draw_checks : draw_micros)(w, op);
		return;
	}
	if (op->kind == WORKLOAD_ADMIN) {
		op->action = action_at(w, at);
		return;
	}
	op->key = draw_key(w);
	if (op->kind == WORKLOAD_CAS)
		op->from = expected(w, op->key);
	if (op->kind == WORKLOAD_CAS && w->options.adapter && !w->acknowledged[op->key]) {
		op->kind = WORKLOAD_WRITE;
		op->from = 0;
	}
	if (op->kind == WORKLOAD_WRITE || op->kind == WORKLOAD_CAS || op->kind == WORKLOAD_ADD ||
	    op->kind == WORKLOAD_ENQUEUE || op->kind == WORKLOAD_PUBLISH)
		op->to = draw_value(w);
	if (op->kind == WORKLOAD_LOCK && w->options.adapter)
		op->owner = ++w->value;
}

void workload_done(struct workload *w, const struct op *op)
{
	if (!w->acknowledged || op->phase == PHASE_PROBE)
		return;
	for (uint32_t i = 0; (op->kind == WORKLOAD_TXN || op->kind == WORKLOAD_CHECK) && i < op->micros; i++)
		if (op->micro[i].does == MICRO_WRITES || op->micro[i].does == MICRO_DELETES)
			w->acknowledged[op->micro[i].key] = op->micro[i].to;
	if (workload_is_register(op->kind) && (op->to || op->kind == WORKLOAD_DELETE))
		w->acknowledged[op->key] = op->to;
}

void workload_lost(struct workload *w, const struct op *op)
{
	for (uint32_t i = 0; op->kind == WORKLOAD_CHECK && i < op->micros; i++)
		if (op->micro[i].does == MICRO_ADDS && w->counters[op->micro[i].key] == op->micro[i].list)
			w->counters[op->micro[i].key]++;
}

/* --- Operations as they stand in requests and in histories --- */

enum { NUMBER_BYTES = 20 };             /* of a value; a shorter value has its last digits */

/* The number's last `len` digits, with zeros before it. */
static void put_digits(char *out, size_t len, uint64_t x)
{
	while (len) {
		out[--len] = (char)('0' + x % 10);
		x /= 10;
	}
}

/* The key of a probe keeps all its digits, and has room for a letter. */
static size_t key_bytes(const struct workload *w, uint32_t key)
{
	size_t least = key >= WORKLOAD_PROBE_KEY ? PROBE_KEY_DIGITS + !w->options.adapter : 0;

	return w->options.key_bytes > least ? w->options.key_bytes : least;
}

static void put_key(const struct workload *w, uint32_t key, struct buf *b)
{
	size_t len = key_bytes(w, key);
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
	b->at[b->len - 1 - key_bytes(w, key)] = letter;
	if (!which)
		return;
	b->at[b->len - 1] = '.';
	buf_u64(b, which);
	buf_putc(b, '"');
}

/* Appends the key that an adapter gets, without quotes. */
static void put_adapter_key(const struct workload *w, uint32_t key, uint32_t list, struct buf *b)
{
	if (w->options.tags)
		buf_printf(b, "{%ju}", (uintmax_t)(key % w->options.tags));
	buf_printf(b, "%0*ju", (int)w->options.key_bytes, (uintmax_t)(list * w->options.keys + key));
}

void workload_put_first_key(const struct workload *w, struct buf *b)
{
	put_key(w, 0, b);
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

void workload_put_step(const struct workload *w, const struct micro *m, const char *list, struct buf *b)
{
	buf_puts(b, m->does == MICRO_READS ? "[\"r\",\"" : "[\"append\",\"");
	put_adapter_key(w, m->key, m->list, b);
	buf_puts(b, "\",");
	if (m->does == MICRO_READS)
		buf_puts(b, list);
	else
		buf_u64(b, m->to);
	buf_putc(b, ']');
}

static void put_micro(const struct workload *w, const struct micro *m, bool list, struct buf *b)
{
	static const char *const f[] = { "[\"r\",", "[\"w\",", "[\"d\",", "[\"add\",", "[\"is\",", "[\"missing\"," };

	buf_puts(b, list && m->does ? "[\"append\"," : f[m->does]);
	if (list || m->counter || m->does == MICRO_ADDS)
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
		if (w->options.adapter)
			workload_put_step(w, &op->micro[i], "null", b);
		else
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

static void put_transaction_words(const struct workload *w, const struct op *op, struct buf *b)
{
	buf_puts(b, " txn");
	for (const struct micro *m = op->micro; m < op->micro + op->micros; m++) {
		buf_puts(b, m->does == MICRO_READS ? " read " : " append ");
		put_adapter_key(w, m->key, m->list, b);
		if (m->does != MICRO_READS)
			buf_printf(b, " %ju", (uintmax_t)m->to);
	}
}

void workload_put_words(const struct workload *w, const struct op *op, struct buf *b)
{
	if (op->kind == WORKLOAD_APPEND) {
		put_transaction_words(w, op, b);
		return;
	}
	buf_printf(b, " %s ", workload_is_unlock(op) ? "unlock" : workload_kind_name[op->kind]);
	if (op->kind == WORKLOAD_ADMIN) {
		buf_puts(b, op->action);
		return;
	}
	put_adapter_key(w, op->key, 0, b);
	if (op->kind == WORKLOAD_LOCK) {
		buf_printf(b, " %ju", (uintmax_t)op->owner);
		return;
	}
	if (op->from || op->kind == WORKLOAD_POLL)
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
	if (op->kind == WORKLOAD_ADMIN) {
		buf_puts(b, "\"f\":\"admin\",\"value\":");
		return;
	}
	buf_puts(b, "\"f\":\"");
	if (op->overdue)
		buf_puts(b, "final-");
	buf_puts(b, op->kind == WORKLOAD_LOCK ? lock[op->stage] : workload_kind_name[op->kind]);
	buf_puts(b, "\",\"key\":");
	if (op->kind == WORKLOAD_LOCK && !w->options.adapter)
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
	case WORKLOAD_DEQUEUE: buf_puts(b, "null"); break;
	case WORKLOAD_DELETE: buf_puts(b, w->options.adapter ? "\"missing_ok\"" : "null"); break;
	case WORKLOAD_ADMIN: buf_printf(b, "\"%s\"", op->action); break;
	case WORKLOAD_POLL: buf_u64(b, op->from); break;
	case WORKLOAD_PUBLISH:
	case WORKLOAD_ADD:
	case WORKLOAD_ENQUEUE:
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
