/*
 * undo_data: gives a file the length that a model has chosen, and each unit of it the chosen version.
 *
 * A unit is a sector in the POSIX model, and a block in the ext4 model.
 */
#include "lib/format/unsynced/crash.h"
#include "lib/base/clock.h"
#include "lib/base/path.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* --- The records of each unit --- */

static int by_place(const void *a, const void *b)
{
	const struct touch *x = a, *y = b;

	if (x->at != y->at)
		return x->at < y->at ? -1 : 1;
	return x->r < y->r ? -1 : x->r > y->r;
}

/* True if the unit that starts with touch k is only in images, and has the same contents in all of them as now. */
static bool is_unchanged(const struct file *f, size_t k, int fd)
{
	char present[BLOCK_BYTES] = {}, saved[BLOCK_BYTES];

	if (pread(fd, present, f->unit, (off_t)f->touch[k].at) < 0)
		return false;
	for (const struct touch *t = f->touch + k, *end = f->touch + touch_next_unit(f, k); t < end; t++) {
		if (t->r->kind == RECORD_RANGE)
			continue;
		if (!(t->r->flags & DATA_IMAGE))
			return false;
		memcpy(saved, present, f->unit);
		touch_undo(t, f->unit, saved);
		if (memcmp(saved, present, f->unit) != 0)
			return false;
	}
	return true;
}

/* Most of a large mapped file gets no store, and would only slow the models down. */
static void drop_unchanged(struct file *f, const char *path)
{
	const int fd = path_open_own(path, O_RDONLY | O_NONBLOCK);
	size_t kept = 0;

	if (fd < 0)
		return;
	for (size_t k = 0, next; k < f->touches; k = next) {
		next = touch_next_unit(f, k);
		if (is_unchanged(f, k, fd))
			continue;
		memmove(f->touch + kept, f->touch + k, (next - k) * sizeof(*f->touch));
		kept += next - k;
	}
	f->touches = kept;
	close(fd);
}

void touch_list(struct crash *c, struct file *f, const char *path, uint64_t unit, uint64_t after_ns)
{
	bool has_image = false;
	size_t room = 0;

	f->unit = unit;
	for (const struct entry *e = f->first; e; e = e->next) {
		const struct record *r = e->r;

		if (r->ns <= after_ns || !(r->kind == RECORD_DATA || (r->kind == RECORD_RANGE && !c->ext4)))
			continue;
		has_image |= r->kind == RECORD_DATA && r->flags & DATA_IMAGE;
		for (uint64_t at = r->at / unit * unit; at < r->at + r->span; at += unit) {
			if (!MEMORY_RESERVE(&c->memory, f->touch, room, f->touches + 1))
				die_of_memory(room * sizeof(*f->touch));
			f->touch[f->touches++] = (struct touch){ .at = at, .r = r };
		}
	}
	if (f->touches)
		qsort(f->touch, f->touches, sizeof(*f->touch), by_place);
	if (has_image && path)
		drop_unchanged(f, path);
}

size_t touch_next_unit(const struct file *f, size_t k)
{
	const uint64_t at = f->touch[k].at;

	while (k < f->touches && f->touch[k].at == at)
		k++;
	return k;
}

void touch_undo(const struct touch *t, uint64_t unit, char *bytes)
{
	const struct record *r = t->r;
	const uint64_t end = earlier(t->at + unit, r->at + r->span);

	for (uint64_t from = larger(t->at, r->at); from < end; from += SECTOR_BYTES) {
		uint64_t skip = from - r->at;

		memset(bytes + (from - t->at), 0, SECTOR_BYTES);
		if (skip < r->have)
			memcpy(bytes + (from - t->at), record_text(r) + skip, earlier(r->have - skip, SECTOR_BYTES));
	}
}

/* --- Undoing --- */

static bool is_lost(const struct touch *first, const struct touch *t)
{
	return t->r->kind == RECORD_DATA && t->r->ns > first->kept_ns;
}

bool undo_changes_unit(const struct file *f, size_t k)
{
	for (size_t end = touch_next_unit(f, k); end-- > k && f->touch[k].at < f->size;)
		if (is_lost(&f->touch[k], &f->touch[end]))
			return true;
	return false;
}

void undo_unit(const struct file *f, size_t k, char *bytes)
{
	for (size_t end = touch_next_unit(f, k); end-- > k;)
		if (is_lost(&f->touch[k], &f->touch[end]))
			touch_undo(&f->touch[end], f->unit, bytes);
}

static void rewrite_unit(struct crash *c, const struct file *f, size_t k, int fd)
{
	const uint64_t at = f->touch[k].at;
	char bytes[BLOCK_BYTES] = {};

	if (!crash_check(c, pread(fd, bytes, f->unit, (off_t)at) < 0 ? errno : 0))
		return;
	undo_unit(f, k, bytes);
	crash_check(c, pwrite(fd, bytes, earlier(f->unit, f->size - at), (off_t)at) < 0 ? errno : 0);
	c->undone++;
}

static int open_to_undo(struct crash *c, const char *path)
{
	const int fd = path_open_own(path, O_RDWR);

	crash_check(c, fd < 0 ? errno : 0);
	return fd;
}

void undo_data(struct crash *c, struct file *f, const char *path, const struct stat *st)
{
	const int fd = open_to_undo(c, path);

	if (fd < 0)
		return;
	f->old_size = (uint64_t)st->st_size;
	if (c->loss->lists)
		losses_note_data(c, f, fd);
	if (f->size != (uint64_t)st->st_size && crash_check(c, ftruncate(fd, (off_t)f->size) ? errno : 0))
		c->undone++;
	for (size_t k = 0; k < f->touches; k = touch_next_unit(f, k))
		if (undo_changes_unit(f, k))
			rewrite_unit(c, f, k, fd);
	close(fd);
	attributes_set(path, attributes_of(st));
}

/* `last` is the file's last entry whose flush has failed. */
static void undo_failed_file(struct crash *c, const struct entry *last)
{
	struct unsynced_lost lost = { .change = UNSYNCED_WRITE, .failed = true };
	struct stat st;
	const bool found = undo_find(c, last->file, lost.path) && !lstat(lost.path, &st);
	const int fd = found ? open_to_undo(c, lost.path) : -1;

	if (fd < 0)
		return;
	for (const struct entry *e = last + 1; e-- > c->entry;)
		if (e->file == last->file && record_has_failed(e->r))
			failed_restore(e->r, fd, (uint64_t)st.st_size, &lost.range);
	close(fd);
	attributes_set(lost.path, attributes_of(&st));
	if (c->loss->lists && lost.range.to && !undo_is_saved(c, lost.path))
		losses_append(c->directory, &lost);
}

void undo_failed(struct crash *c)
{
	for (const struct entry *e = c->entry + c->entries; e-- > c->entry;) {
		if (!record_has_failed(e->r) || e->file->failed)
			continue;
		e->file->failed = true;
		undo_failed_file(c, e);
	}
}
