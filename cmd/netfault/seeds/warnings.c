/* warnings: see warnings.h */
#include "cmd/netfault/seeds/warnings.h"
#include "lib/base/visible.h"
#include "lib/core/kit/sort.h"
#include "cmd/netfault/kit/signature.h"
#include "cmd/netfault/seeds/inside.h"

#include <stdlib.h>

enum { SIGNATURE_BYTES = 256, LATER_KINDS_MAX = 10 };

struct warning_kind {
	char signature[SIGNATURE_BYTES];
	uint64_t runs, first, latest;   /* the number of runs that have it, the lowest of them, and the one added last */
	uint64_t position;              /* of its first row in the first run */
	struct buf rows;                /* of the first run, each followed by a NUL */
};

static struct warning_kind *find_or_add(struct warnings *all, const char *row)
{
	struct warning_kind found = { .runs = 0 };

	signature_append(found.signature, sizeof(found.signature), row, nullptr);
	for (size_t i = 0; i < all->count; i++)
		if (!strcmp(all->kind[i].signature, found.signature))
			return &all->kind[i];
	MUST_RESERVE(all->kind, all->room, all->count + 1);
	all->kind[all->count] = found;
	return &all->kind[all->count++];
}

static void add_row(struct warning_kind *k, uint64_t run, uint64_t position, const char *row)
{
	if (!k->runs || run < k->first) {
		k->first = run;
		k->position = position;
		k->rows.len = 0;
	}
	if (run == k->first)
		buf_add(&k->rows, row, strlen(row) + 1);
	k->runs += !k->runs || run != k->latest;
	k->latest = run;
}

void warnings_add(struct warnings *all, uint64_t run, const char *rows)
{
	char *lines = must_strdup(rows), *rest = lines;

	if (*rows && (!all->runs++ || run < all->first))
		all->first = run;
	for (char *row; (row = strsep(&rest, "\n"));)
		if (*row)
			add_row(find_or_add(all, row), run, (uint64_t)(row - lines), row);
	free(lines);
}

static int compare_kinds(const void *one, const void *other)
{
	const struct warning_kind *a = one, *b = other;

	return a->first == b->first ? sort_compare_u64(&a->position, &b->position) : sort_compare_u64(&a->first, &b->first);
}

/* Inserts the seeds after the row's label. */
static void put_later_row(struct buf *b, const struct warning_kind *k, const char *row, const struct seeds_range *range)
{
	const int label_len = (int)strnlen(row, (size_t)snprintf(nullptr, 0, FAILURE_ROW, ""));

	buf_printf(b, "%.*sseed %ju", label_len, row, (uintmax_t)seeds_range_at(range, k->first));
	if (k->runs > 1)
		buf_printf(b, " and %ju more", (uintmax_t)k->runs - 1);
	buf_printf(b, ": %s\n", row + label_len);
}

void warnings_print(FILE *out, struct warnings *all, const struct seeds_range *range)
{
	struct buf b = {};
	size_t later_kinds = 0;

	if (!all->count)
		return;
	qsort(all->kind, all->count, sizeof(*all->kind), compare_kinds);
	for (const struct warning_kind *k = all->kind; k < all->kind + all->count; k++) {
		if (k->first != all->first && ++later_kinds > LATER_KINDS_MAX)
			continue;
		for (const char *row = nullptr; (row = buf_next_string(&k->rows, row));) {
			if (k->first == all->first)
				buf_printf(&b, "%s\n", row);
			else
				put_later_row(&b, k, row, range);
		}
	}
	if (later_kinds > LATER_KINDS_MAX)
		buf_printf(&b, FAILURE_ROW "and %zu more\n", "warning", later_kinds - LATER_KINDS_MAX);
	visible_print(out, b.at, b.len);
	buf_release(&b);
}

static bool has_kind(const struct warnings *all, const char *text)
{
	char signature[SIGNATURE_BYTES] = "", row[PIPE_BUF];

	snprintf(row, sizeof(row), FAILURE_ROW "%s", "warning", text);
	signature_append(signature, sizeof(signature), row, nullptr);
	for (size_t i = 0; i < all->count; i++)
		if (!strcmp(all->kind[i].signature, signature))
			return true;
	return false;
}

bool warnings_put_common(struct buf *b, struct warnings *all, uint64_t runs, const struct warnings *shown)
{
	bool found = false;

	if (all->count)
		qsort(all->kind, all->count, sizeof(*all->kind), compare_kinds);
	for (size_t i = 0; i < all->count; i++) {
		const struct warning_kind *k = &all->kind[i];

		if (2 * k->runs < runs)
			continue;
		found = true;
		if (!has_kind(shown, k->rows.at))
			buf_printf(b, FAILURE_ROW "%ju of %ju seed%s: %s\n", "warning", (uintmax_t)k->runs, (uintmax_t)runs,
				   runs == 1 ? "" : "s", k->rows.at);
	}
	return found;
}

void warnings_release(struct warnings *all)
{
	for (size_t i = 0; i < all->count; i++)
		buf_release(&all->kind[i].rows);
	free(all->kind);
}
