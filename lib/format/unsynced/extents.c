/* extents: a sorted list of runs for each file.  Other blocks are written up to the file's end, and holes after it. */
#include "lib/format/unsynced/extents.h"
#include "lib/format/unsynced/inside.h"
#include "lib/base/err.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

struct run { off_t from, to; enum extent_kind kind; };

struct extents {
	dev_t dev;
	ino_t ino;
	struct run *run;
	size_t runs, runs_room;
};

static void *files;                     /* a tsearch tree */

static int compare(const void *left, const void *right)
{
	const struct extents *a = left, *b = right;

	if (a->ino != b->ino)
		return a->ino < b->ino ? -1 : 1;
	return a->dev < b->dev ? -1 : a->dev > b->dev;
}

static struct extents *find_file(dev_t dev, ino_t ino)
{
	struct extents *const *found = tfind(&(struct extents){ .dev = dev, .ino = ino }, &files, compare);

	return found ? *found : nullptr;
}

static struct extents *add_file(const struct stat *st)
{
	struct extents *x = must_malloc(sizeof(*x));

	*x = (struct extents){ .dev = st->st_dev, .ino = st->st_ino };
	if (!tsearch(x, &files, compare))
		die_of_memory(sizeof(*x));
	return x;
}

/* Returns the index of the first run that ends after the offset. */
static size_t run_after(const struct extents *x, off_t at)
{
	size_t low = 0, high = x->runs;

	while (low < high) {
		const size_t middle = (low + high) / 2;

		if (x->run[middle].to <= at)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

enum extent_kind extents_find(const struct stat *st, off_t at, off_t *until)
{
	const struct extents *x = find_file(st->st_dev, st->st_ino);
	const size_t i = x ? run_after(x, at) : 0;
	const off_t end = block_ceiling(st->st_size);

	*until = OFFSET_MAX;
	if (x && i < x->runs && x->run[i].from <= at) {
		*until = x->run[i].to;
		return x->run[i].kind;
	}
	if (x && i < x->runs)
		*until = x->run[i].from;
	if (at >= end)
		return EXTENT_HOLE;
	if (end < *until)
		*until = end;
	return EXTENT_WRITTEN;
}

bool extents_need_space(const struct stat *st, off_t from, off_t to)
{
	off_t until;

	if (to > st->st_size && extents_find(st, block_ceiling(st->st_size), &until) != EXTENT_UNWRITTEN)
		return true;
	for (; from < to; from = until)
		if (extents_find(st, from, &until) == EXTENT_HOLE)
			return true;
	return false;
}

void extents_set(const struct stat *st, off_t from, off_t to, enum extent_kind kind)
{
	struct extents *x = find_file(st->st_dev, st->st_ino);
	struct run pieces[3];
	size_t first, last, n = 0;

	from = block_floor(from);
	to = block_ceiling(to);
	if (from >= to || (!x && kind == EXTENT_WRITTEN))
		return;
	if (!x)
		x = add_file(st);
	first = last = run_after(x, from);
	while (last < x->runs && x->run[last].from < to)
		last++;
	if (first < last && x->run[first].from < from)
		pieces[n++] = (struct run){ x->run[first].from, from, x->run[first].kind };
	if (kind != EXTENT_WRITTEN)
		pieces[n++] = (struct run){ from, to, kind };
	if (first < last && x->run[last - 1].to > to)
		pieces[n++] = (struct run){ to, x->run[last - 1].to, x->run[last - 1].kind };
	MUST_RESERVE(x->run, x->runs_room, x->runs + 2);
	memmove(x->run + first + n, x->run + last, (x->runs - last) * sizeof(*x->run));
	memcpy(x->run + first, pieces, n * sizeof(*pieces));
	x->runs = x->runs - (last - first) + n;
}

void extents_fill_holes(const struct stat *st, off_t from, off_t to, enum extent_kind kind)
{
	for (off_t until; from < to; from = until)
		if (extents_find(st, from, &until) == EXTENT_HOLE)
			extents_set(st, from, until < to ? until : to, kind);
}

void extents_forget(dev_t dev, ino_t ino)
{
	struct extents *x = find_file(dev, ino);

	if (!x)
		return;
	tdelete(x, &files, compare);
	free(x->run);
	free(x);
}
