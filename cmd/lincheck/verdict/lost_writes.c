/* lost_writes: see lost_writes.h */
#include "cmd/lincheck/verdict/lost_writes.h"
#include "lib/base/err.h"
#include "lib/base/json/cursor.h"
#include "lib/core/kit/sort.h"
#include "cmd/lincheck/history/texts.h"
#include "cmd/lincheck/verdict/operation.h"

#include <stdlib.h>

static void count_write(struct lost_writes *lost, uint32_t value, bool is_lost)
{
	lost->acknowledged++;
	if (is_lost && lost->count < LOST_WRITES_NAMED)
		lost->value[lost->count] = value;
	lost->count += is_lost;
}

/* --- Sets and logs --- */

/* A read or a removal accounts for the writes of an element that started before `until`.  The element is the sort key. */
struct evidence { struct wire_text element; uint64_t until; };

static void add_evidence(struct buf *all, struct wire_text element, uint64_t until)
{
	buf_add(all, &(struct evidence){ element, until }, sizeof(struct evidence));
}

static bool is_read(const struct history *h, const struct history_call *c)
{
	return c->outcome == HISTORY_OK && history_call_is(h, c, "read");
}

static void add_read(struct buf *all, const struct history *h, const struct history_call *read)
{
	struct wire_value element;
	struct wire_walk walk;

	if (wire_walk_init(&walk, history_text(h, read->answer)))
		while (wire_walk_next(&walk, &element))
			add_evidence(all, element.json, UINT64_MAX);
}

/* Sorts the evidence, and keeps the latest for each element.  Returns the number of elements. */
static size_t merge_evidence(struct evidence *e, size_t count)
{
	size_t kept = 0;

	if (count)
		qsort(e, count, sizeof(*e), texts_compare);
	for (size_t i = 0; i < count; i++) {
		if (!kept || !wire_text_equal(e[kept - 1].element, e[i].element))
			e[kept++] = e[i];
		else if (e[i].until > e[kept - 1].until)
			e[kept - 1].until = e[i].until;
	}
	return kept;
}

/* Counts the writes that completed before the line `before` and have no evidence.  `reads` has the reads' evidence. */
static void count_calls(struct lost_writes *lost, const struct history *h, uint32_t key, uint64_t before,
			struct buf *reads)
{
	uint32_t calls;
	const struct history_call *call = history_calls(h, key, &calls);
	struct evidence *all;
	size_t elements;

	for (const struct history_call *c = call; c < call + calls; c++)
		if (c->outcome != HISTORY_FAIL && history_call_is(h, c, "remove"))
			add_evidence(reads, history_text(h, c->argument), c->returned);
	all = (struct evidence *)(void *)reads->at;
	elements = merge_evidence(all, reads->len / sizeof(*all));
	for (const struct history_call *c = call; c < call + calls; c++) {
		struct wire_text element = history_text(h, c->argument);
		const struct evidence *found;

		if (c->outcome != HISTORY_OK || !(history_call_is(h, c, "add") || history_call_is(h, c, "append")))
			continue;
		found = elements ? bsearch(&element, all, elements, sizeof(*all), texts_compare) : nullptr;
		count_write(lost, c->argument, c->returned < before && (!found || found->until < c->called));
	}
	buf_release(reads);
}

void lost_writes_of_key(struct lost_writes *lost, const struct history *h, uint32_t key)
{
	uint32_t calls;
	const struct history_call *call = history_calls(h, key, &calls);
	struct buf reads = {};
	uint64_t last_read = 0;

	for (uint32_t i = 0; i < calls; i++)
		if (is_read(h, &call[i]))
			last_read = call[i].called;
	for (uint32_t i = 0; i < calls; i++)
		if (is_read(h, &call[i]) && call[i].returned >= last_read)
			add_read(&reads, h, &call[i]);
	if (calls)
		count_calls(lost, h, key, last_read, &reads);
}

void lost_writes_of_read(struct lost_writes *lost, const struct history *h, uint32_t key,
			 const struct history_call *read)
{
	struct buf reads = {};

	add_read(&reads, h, read);
	count_calls(lost, h, key, read->called, &reads);
}

/* --- Transactions --- */

static uint64_t pair(uint32_t key, uint32_t value)
{
	return (uint64_t)key << 32 | value;
}

/* A list that does not exist can be read as a missing register. */
static bool is_list_read(const struct serial_txn *t, const struct serial_micro *m)
{
	return t->certain && !m->unknown &&
	       (m->kind == SERIAL_READ_LIST || (m->kind == SERIAL_READ && m->value == SERIAL_MISSING));
}

/* Returns, by key, the line on which the last read starts, or 0. */
static uint64_t *find_last_reads(const struct history *h)
{
	uint64_t *last_read = must_calloc(history_keys(h) + 1, sizeof(*last_read));
	uint32_t count;
	const struct serial_txn *txn = history_transactions(h, &count);

	for (const struct serial_txn *t = txn; t < txn + count; t++)
		for (const struct serial_micro *m = t->micro; m < t->micro + t->count; m++)
			if (is_list_read(t, m) && t->called > last_read[m->key])
				last_read[m->key] = t->called;
	return last_read;
}

/* Appends the pair of key and element for all that the last reads returned. */
static void add_last_lists(struct buf *pairs, const struct serial_txn *t, const uint64_t *last_read)
{
	for (const struct serial_micro *m = t->micro; m < t->micro + t->count; m++) {
		if (m->kind != SERIAL_READ_LIST || m->unknown || t->returned < last_read[m->key])
			continue;
		for (uint32_t i = 0; i < m->count; i++)
			buf_add(pairs, &(uint64_t){ pair(m->key, m->list[i]) }, sizeof(uint64_t));
	}
}

void lost_writes_of_transactions(struct lost_writes *lost, const struct history *h)
{
	uint64_t *last_read = find_last_reads(h);
	uint32_t count;
	const struct serial_txn *txn = history_transactions(h, &count);
	struct buf seen = {};
	size_t pairs;

	for (uint32_t i = 0; i < count; i++)
		add_last_lists(&seen, &txn[i], last_read);
	pairs = seen.len / sizeof(uint64_t);
	if (pairs)
		qsort(seen.at, pairs, sizeof(uint64_t), sort_compare_u64);
	for (const struct serial_txn *t = txn; t < txn + count; t++) {
		for (const struct serial_micro *m = t->micro; t->certain && m < t->micro + t->count; m++) {
			uint64_t wanted = pair(m->key, m->value);

			if (m->kind == SERIAL_APPEND)
				count_write(lost, m->value, t->returned < last_read[m->key] &&
					    !(pairs && bsearch(&wanted, seen.at, pairs, sizeof(wanted), sort_compare_u64)));
		}
	}
	buf_release(&seen);
	free(last_read);
}

/* --- Text --- */

void lost_writes_put_count(struct buf *out, const struct lost_writes *lost)
{
	buf_printf(out, "%ju of %ju acknowledged write%s %s lost", (uintmax_t)lost->count,
		   (uintmax_t)lost->acknowledged, lost->acknowledged == 1 ? "" : "s", lost->count == 1 ? "is" : "are");
}

void lost_writes_put_elements(struct buf *out, const struct history *h, const struct lost_writes *lost, size_t bytes)
{
	size_t start = out->len;
	uint64_t i;

	for (i = 0; i < lost->count && i < LOST_WRITES_NAMED && out->len - start < bytes; i++)
		operation_put_text(out, !i ? "" : i + 1 == lost->count ? " and " : ", ", history_text(h, lost->value[i]));
	if (i < lost->count)
		buf_printf(out, " and %ju more", (uintmax_t)(lost->count - i));
}
