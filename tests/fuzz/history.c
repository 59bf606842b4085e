/* tags=tool:lincheck,tier:quick */
/*
 * libFuzzer: any bytes as the lines of a history, and as one of another program, are taken or refused with a reason, within the
 * memory that may be used; and what is taken is as the checkers want it.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lincheck/history/foreign.h"
#include "cmd/lincheck/history/history.h"
#include "lib/base/json/text.h"
#include "tests/lib/exact.h"

enum { MEMORY_SMALL = 20000 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_text(const char *text)
{
	assert(text && *text && json_utf8(text, strlen(text)));
}

static void check_ops(const struct history *h, uint32_t key)
{
	uint32_t count;
	const struct lin_op *op = history_ops(h, key, &count);
	bool null = history_keys_begin(h);

	check_text(history_key(h, key));
	for (uint32_t i = 0; i < count; i++) {
		assert(op[i].called && op[i].called < op[i].returned && (!i || op[i - 1].called < op[i].called));
		assert((op[i].returned == LIN_NEVER) == (op[i].outcome == LIN_UNKNOWN));
		assert(op[i].kind != LIN_READ || op[i].outcome == LIN_OK);
		assert(op[i].kind != LIN_WRITE || ((op[i].value || null) && op[i].outcome != LIN_NO_KEY && op[i].outcome != LIN_OTHER_VALUE));
		assert(op[i].kind != LIN_CAS || (op[i].value && op[i].from) || null);
		check_text(history_value(h, op[i].value));
		check_text(history_process(h, &op[i]));
	}
}

static void check_micro(const struct history *h, const struct serial_txn *t, const struct serial_micro *m)
{
	assert(m->key < history_keys(h));
	assert(!m->unknown || ((m->kind == SERIAL_READ || m->kind == SERIAL_READ_LIST) && !t->certain));
	if (m->kind == SERIAL_READ_LIST && !m->unknown)
		for (uint32_t i = 0; i < m->count; i++)
			check_text(history_value(h, m->list[i]));
	assert(m->kind != SERIAL_APPEND || m->value);
	check_text(history_value(h, m->value));
}

static void check_transactions(const struct history *h)
{
	uint32_t count;
	const struct serial_txn *t = history_transactions(h, &count);

	for (uint32_t i = 0; i < count; i++) {
		assert(t[i].called && (!i || t[i - 1].called < t[i].called));
		assert(history_untimed(h) && t[i].certain ? t[i].called == t[i].returned : t[i].called < t[i].returned);
		assert(t[i].count && t[i].certain == (t[i].returned != SERIAL_NEVER));
		check_text(history_transaction_process(h, i));
		for (uint32_t m = 0; m < t[i].count; m++)
			check_micro(h, &t[i], &t[i].micro[m]);
	}
}

static void check_whole(const struct history *h)
{
	struct history_counts n = history_counts(h);

	assert(n.kept <= n.begun && n.begun + n.ignored <= n.lines && n.unknown <= n.kept);
	if (history_has_transactions(h)) {
		check_transactions(h);
		return;
	}
	for (uint32_t key = 0; key < history_keys(h); key++)
		check_ops(h, key);
}

static int feed_exact(struct history *h, const uint8_t *line, size_t len, char problem[HISTORY_PROBLEM_BYTES])
{
	char *copy = exact(line, len);
	int rc = history_feed(h, copy, len, problem);

	free(copy);
	return rc;
}

/* 0, -1 or -2. */
static int feed_foreign(struct history *h, const char *text, size_t size, char problem[HISTORY_PROBLEM_BYTES])
{
	struct foreign f = { .format = foreign_format(text, size, true) };
	enum foreign_found found = FOREIGN_OPERATION;
	int rc = 0;

	if (f.format == FOREIGN_OURS)
		f.format = FOREIGN_EDN;
	history_is_foreign(h);
	while (found == FOREIGN_OPERATION && !rc) {
		size_t used;

		found = foreign_next(&f, text, size, true, &used);
		assert(used <= size && (used || found != FOREIGN_OPERATION));
		text += used;
		size -= used;
		if (found != FOREIGN_OPERATION)
			break;
		history_place(h, f.place);
		rc = history_feed(h, f.json.p, f.json.len, problem);
	}
	assert(found != FOREIGN_WRONG || f.error);
	foreign_release(&f);
	return rc;
}

static void try_foreign(const uint8_t *data, size_t size)
{
	struct history *h = history_new(&(struct history_options){ .failed_cas = HISTORY_CAS_OTHER });
	char problem[HISTORY_PROBLEM_BYTES] = "", *exact = malloc(size ? size : 1);
	int rc;

	if (size)
		memcpy(exact, data, size);
	rc = feed_foreign(h, exact, size, problem);
	if (!rc)
		rc = history_end(h, problem);
	assert(rc == 0 || (rc == -1 && *problem));
	if (!rc)
		check_whole(h);
	free(exact);
	history_free(h);
}

static void try(const uint8_t *data, size_t size, size_t memory_max)
{
	struct history *h = history_new(&(struct history_options){ .memory_max = memory_max });
	char problem[HISTORY_PROBLEM_BYTES] = "";
	int rc = 0;

	while (size && !rc) {
		const uint8_t *newline = memchr(data, '\n', size);
		size_t len = newline ? (size_t)(newline - data) : size;

		rc = feed_exact(h, data, len, problem);
		assert(!memory_max || history_bytes(h) <= memory_max);
		len += newline != NULL;
		data += len;
		size -= len;
	}
	if (!rc)
		rc = history_end(h, problem);
	assert(rc == 0 || (rc == -1 && *problem && memchr(problem, '\0', sizeof(problem))) || (rc == -2 && memory_max));
	if (!rc)
		check_whole(h);
	history_free(h);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	try(data, size, 0);
	try(data, size, MEMORY_SMALL);
	try_foreign(data, size);
	return 0;
}
