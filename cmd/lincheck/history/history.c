/*
 * history: its memory, its texts, and what is asked of it when it has ended.  The lines are taken by line.c and txn.c, and put
 * in order by sort.c.
 *
 * Invariant: until the end all operations are records in the order of calls, which is the order of their lines.
 */
#include "cmd/lincheck/history/inside.h"
#include "lib/base/json/scan.h"
#include "lib/base/json/canon.h"

#include <assert.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>

enum { SCRATCH_KEEP_BYTES = 1 << 16 };

/* Its number is none that a value gets: it stands for LIN_MISSING. */
static bool begin_with(struct history *h, const char *initial)
{
	return *initial == 'n' || !history_any_number(h, wire_text_of(initial), &h->initial);
}

struct history *history_new(const struct history_options *o)
{
	static const char *const names[] = { "process", "type", "f", "key", "value", "code", "error", "create_if_not_exists",
					     "index", "operation", "found", "time", NULL };
	struct memory memory = { .max = o->memory_max };
	struct history *h;

	if (sodium_init() < 0 || !MEMORY_NEW(&memory, h, 1))
		return NULL;
	h->options = *o;
	h->memory = memory;
	h->names = wire_names_new(names);
	texts_init(&h->keys, &h->memory);
	texts_init(&h->values, &h->memory);
	texts_init(&h->processes, &h->memory);
	h->pairs = o->pairs;
	h->null_is_value = o->initial;
	if (o->initial && !o->objects && !begin_with(h, o->initial)) {
		history_free(h);
		return NULL;
	}
	return h;
}

void history_is_foreign(struct history *h)
{
	h->foreign = h->null_is_value = true;
}

void history_free(struct history *h)
{
	struct memory memory;

	if (!h)
		return;
	wire_names_free(h->names);
	buf_release(&h->scratch);
	memory = h->memory;
	memory_release(&memory);
}

int history_refuse(struct history *h, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	vsnprintf(h->problem, HISTORY_PROBLEM_BYTES, fmt, args);
	va_end(args);
	return -1;
}

struct json_excerpt history_excerpt(const char *json)
{
	return json_excerpt(json, strlen(json), HISTORY_EXCERPT_BYTES);
}

/* --- Texts --- */

struct wire_text history_canonical(struct history *h, struct wire_text json)
{
	buf_clear(&h->scratch, SCRATCH_KEEP_BYTES);
	return canon(json, &h->scratch);
}

int history_any_number(struct history *h, struct wire_text json, uint32_t *number)
{
	*number = texts_number(&h->values, history_canonical(h, json));
	return *number ? 0 : -2;
}

int history_value_number(struct history *h, struct wire_text json, uint32_t *number)
{
	int rc = 0;

	*number = LIN_MISSING;
	if (*json.p != 'n' || h->initial)
		rc = history_any_number(h, json, number);
	if (*number == h->initial)
		*number = LIN_MISSING;
	return rc;
}

int history_key_number(struct history *h, const struct wire_value *key, uint32_t *number)
{
	static const struct wire_text nameless = { .p = "null", .len = 4 };
	uint32_t before = h->keys.count, n = texts_number(&h->keys, key->kind ? history_canonical(h, key->json) : nameless);

	if (!n || !MEMORY_RESERVE(&h->memory, h->key, h->key_room, n))
		return -2;
	*number = n - 1;
	if (n > before)
		h->key[n - 1] = (struct key_state){ .kept = 0 };
	return 0;
}

/* --- What a key holds --- */

static int refuse_mixed(struct history *h, uint32_t key)
{
	return history_refuse(h, "key %s is used both as a list (append) and as a register (write, delete)",
			      history_excerpt(history_key(h, key)).s);
}

int history_note_written(struct history *h, uint32_t key)
{
	h->key[key].written = true;
	return h->key[key].appended ? refuse_mixed(h, key) : 0;
}

int history_note_appended(struct history *h, uint32_t key)
{
	struct key_state *k = &h->key[key];

	k->appended = true;
	h->appends++;
	if (k->written)
		return refuse_mixed(h, key);
	if (k->no_list_line)
		return history_refuse(h, "key %s is a list, but line %ju read another type",
				      history_excerpt(history_key(h, key)).s, (uintmax_t)k->no_list_line);
	return 0;
}

int history_note_read(struct history *h, uint32_t key, struct wire_text value)
{
	struct key_state *k = &h->key[key];

	if (*value.p == '[' || *value.p == 'n')
		return 0;
	if (k->appended)
		return history_refuse(h, "key %s is a list, but this line read another type",
				      history_excerpt(history_key(h, key)).s);
	if (!k->no_list_line)
		k->no_list_line = h->line;
	return 0;
}

/* --- What failed --- */

static int add_failed(struct history *h, const struct record *r, uint32_t key, uint32_t value)
{
	if (!MEMORY_RESERVE(&h->memory, h->failed, h->failed_room, h->failed_count + 1))
		return -2;
	h->failed[h->failed_count++] = (struct serial_failure){ key, value, r->called, r->returned, r->process };
	return 0;
}

int history_note_failed(struct history *h, const struct record *r)
{
	const struct serial_txn *t;
	int rc = 0;

	if (r->f == F_READ)
		return 0;
	if (r->f != F_TXN)
		return add_failed(h, r, r->key, r->f == F_DELETE ? (uint32_t)LIN_MISSING : r->value);
	t = &h->txn[r->value];
	for (uint32_t i = 0; i < t->count && !rc; i++)
		if (serial_is_write(&t->micro[i]))
			rc = add_failed(h, r, t->micro[i].key,
					t->micro[i].unknown ? SERIAL_ANY_VALUE : t->micro[i].value);
	return rc;
}

/* --- Questions --- */

uint64_t history_untimed(const struct history *h)
{
	return h->untimed;
}

bool history_has_transactions(const struct history *h)
{
	return h->txns > 0;
}

size_t history_keys(const struct history *h)
{
	return h->keys.count;
}

const char *history_key(const struct history *h, uint32_t key)
{
	return texts_text(&h->keys, key + 1);
}

const char *history_value(const struct history *h, uint32_t value)
{
	if (value == LIN_MISSING)
		value = h->initial;
	return value ? texts_text(&h->values, value) : "null";
}

struct wire_text history_text(const struct history *h, uint32_t value)
{
	return wire_text_of(history_value(h, value));
}

bool history_keys_begin(const struct history *h)
{
	return h->null_is_value;
}

bool history_find_key(const struct history *h, const char *json, size_t len, uint32_t *key)
{
	struct buf scratch = { 0 };
	uint32_t n = texts_find(&h->keys, canon((struct wire_text){ .p = json, .len = len }, &scratch));

	buf_release(&scratch);
	*key = n - 1;
	return n > 0;
}

const struct lin_op *history_ops(const struct history *h, uint32_t key, uint32_t *count)
{
	assert(h->ended && key < h->keys.count);
	*count = h->txns ? 0 : h->first[key + 1] - h->first[key];
	return h->txns ? NULL : h->op + h->first[key];
}

const struct serial_txn *history_transactions(const struct history *h, uint32_t *count)
{
	assert(h->ended);
	*count = h->txns ? (uint32_t)h->counts.kept : 0;
	return h->all;
}

const struct serial_txn *history_transaction(const struct history *h, uint32_t i)
{
	return &h->all[i];
}

const char *history_process(const struct history *h, const struct lin_op *op)
{
	return texts_text(&h->processes, h->op_process[op - h->op]);
}

const char *history_transaction_process(const struct history *h, uint32_t transaction)
{
	return texts_text(&h->processes, h->op_process[transaction]);
}

const char *history_call_process(const struct history *h, const struct history_call *call)
{
	return texts_text(&h->processes, call->process);
}

bool history_find_failure(const struct history *h, uint32_t key, uint32_t value, struct history_failure *failure)
{
	*failure = (struct history_failure){ .called = UINT64_MAX };
	for (size_t i = 0; i < h->failed_count; i++) {
		const struct serial_failure *f = &h->failed[i];

		if (f->key == key && f->value == value && f->called < failure->called)
			*failure = (struct history_failure){ texts_text(&h->processes, f->process), f->called,
							     f->returned };
	}
	return failure->process;
}

const struct serial_failure *history_failures(const struct history *h, uint32_t *count)
{
	*count = (uint32_t)h->failed_count;
	return h->failed;
}

struct history_assumed history_assumed(const struct history *h)
{
	return (struct history_assumed){ .foreign = h->foreign, .failed_cas = h->foreign ? h->failed_cas : 0, .nil_reads = h->nil_reads,
					 .keys = !h->options.pairs && h->pairs == HISTORY_PAIRS_KEY };
}

struct history_counts history_counts(const struct history *h)
{
	return h->counts;
}

struct memory *history_memory(struct history *h)
{
	return &h->memory;
}

size_t history_bytes(const struct history *h)
{
	return h->memory.used;
}
