/*
 * undo_data: gives a file one of its earlier lengths, and each unit of it one of its earlier versions.
 *
 * In the POSIX model, a unit is a sector, and the length is independent of the data.  In the ext4 model, a unit is a
 * block, and a length reaches the disk only with the data that was appended to reach it.  An append is thus lost from
 * its end, at the boundary of a write or a block.  Overwrites of different blocks are not ordered.
 */
#include "lib/format/unsynced/crash.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { BLOCK_BYTES = 4096 };

struct undo {
	struct crash *c;
	const struct file *file;
	enum mood mood;
	int fd;
	uint64_t unit, now, size;       /* in bytes: a unit, the file's present length, and its chosen length */
	uint64_t durable_ns;            /* its records up to this time are durable */
	uint64_t ordered_ns;            /* so is the data of its changes of length before this time */
};

/* --- The length --- */

/* Returns the time up to which the file's changes of length are durable, and raises u->durable_ns by ext4's rules. */
static uint64_t settle(struct undo *u)
{
	const struct crash *c = u->c;
	const struct entry *first = u->file->first;
	uint64_t sized_ns = 0;

	for (const struct entry *e = first; e && e->r->ns <= c->commit_ns; e = e->next) {
		const struct record *r = e->r;

		/* A range is durable only with a length that includes it. */
		for (const struct entry *s = first; r->kind == RECORD_RANGE && s->r->ns <= r->have; s = s->next)
			if (record_resizes(s->r) && s->r->at < r->at + r->span && s->r->ns > sized_ns)
				sized_ns = s->r->ns;
		if (!c->ext4 || r->ns <= u->durable_ns)
			continue;
		/* auto_da_alloc: contents that replace others by rename or truncation precede the commit. */
		if (r->kind == RECORD_RENAMED && r->saved)
			u->durable_ns = r->ns;
		if (r->kind == RECORD_CUT && r->ns > sized_ns)
			sized_ns = r->span ? r->ns : c->commit_ns;
	}
	return sized_ns > u->durable_ns ? sized_ns : u->durable_ns;
}

static void choose_size(struct undo *u)
{
	const uint64_t sized_ns = settle(u);
	const struct entry *e = u->file->first;
	uint64_t open = 0, kept, start, end;

	for (const struct entry *s = e; s; s = s->next)
		open += record_resizes(s->r) && s->r->ns > sized_ns && s->r->ns <= u->c->commit_ns;
	kept = crash_choose(u->c, u->mood, 0, open);
	for (uint64_t i = 0; e && !(record_resizes(e->r) && e->r->ns > sized_ns && i++ == kept);)
		e = e->next;
	u->size = e ? e->r->at : u->now;
	u->ordered_ns = !u->c->ext4 ? 0 : e ? e->r->ns : UINT64_MAX;
	if (!u->c->ext4 || !e || kept == open)
		return;
	/* Some blocks of the first lost append can have reached the disk, but a hole before them cannot by itself. */
	start = e->next ? e->next->r->at : 0;
	do
		e = e->next;
	while (e && !record_resizes(e->r));
	end = crash_choose(u->c, u->mood, u->size / BLOCK_BYTES, (e ? e->r->at : u->now) / BLOCK_BYTES) * BLOCK_BYTES;
	if (end > u->size && end > start) {
		u->size = end;
		u->ordered_ns = e ? e->r->ns : UINT64_MAX;
	}
}

/* --- The data --- */

/* A unit that a DATA or RANGE record touches. */
struct touch { uint64_t at; const struct record *r; };

static int by_place(const void *a, const void *b)
{
	const struct touch *x = a, *y = b;

	if (x->at != y->at)
		return x->at < y->at ? -1 : 1;
	return x->r < y->r ? -1 : x->r > y->r;
}

/* Returns the time up to which the unit's records are durable. */
static uint64_t settle_unit(const struct undo *u, const struct touch *t, size_t n)
{
	uint64_t durable_ns = 0;

	for (size_t i = 0; i < n; i++) {
		const struct record *r = t[i].r;
		uint64_t ns = r->kind == RECORD_RANGE ? r->have : r->mode && r->ns < u->ordered_ns ? r->ns : 0;

		durable_ns = ns > durable_ns ? ns : durable_ns;
	}
	return durable_ns;
}

/* Restores the record's part of the unit that starts at `at`. */
static void restore(const struct undo *u, const struct record *r, uint64_t at, char *bytes)
{
	const uint64_t end = earlier(at + u->unit, r->at + r->span);

	for (uint64_t from = at > r->at ? at : r->at; from < end; from += SECTOR_BYTES) {
		uint64_t skip = from - r->at;

		memset(bytes + (from - at), 0, SECTOR_BYTES);
		if (skip < r->have)
			memcpy(bytes + (from - at), record_text(r) + skip, earlier(r->have - skip, SECTOR_BYTES));
	}
}

/* `t` lists the n records of one unit, the oldest first. */
static void undo_unit(struct undo *u, struct touch *t, size_t n)
{
	const uint64_t at = t->at, durable_ns = settle_unit(u, t, n);
	char bytes[BLOCK_BYTES] = { 0 };
	size_t versions = 0, open = 0, kept;

	for (size_t i = 0; i < n; i++)
		if (t[i].r->kind == RECORD_DATA && t[i].r->ns > durable_ns) {
			open += t[i].r->ns <= u->c->commit_ns;
			t[versions++] = t[i];
		}
	kept = crash_choose(u->c, u->mood, 0, open);
	/* Where a truncation is undone, there is no version after it. */
	if (kept && kept == versions && at >= u->now)
		kept--;
	if (kept == versions || at >= u->size ||
	    !crash_check(u->c, pread(u->fd, bytes, u->unit, (off_t)at) < 0 ? errno : 0))
		return;
	while (versions > kept)
		restore(u, t[--versions].r, at, bytes);
	crash_check(u->c, pwrite(u->fd, bytes, earlier(u->unit, u->size - at), (off_t)at) < 0 ? errno : 0);
	u->c->undone++;
}

static void undo_units(struct undo *u)
{
	struct touch *t = NULL;
	size_t n = 0, room = 0, next;

	for (const struct entry *e = u->file->first; e; e = e->next) {
		const struct record *r = e->r;

		if ((r->kind != RECORD_DATA && r->kind != RECORD_RANGE) || r->ns <= u->durable_ns)
			continue;
		for (uint64_t at = r->at / u->unit * u->unit; at < r->at + r->span; at += u->unit) {
			MUST_RESERVE(t, room, n + 1);
			t[n++] = (struct touch){ at, r };
		}
	}
	if (n)
		qsort(t, n, sizeof(*t), by_place);
	for (size_t i = 0; i < n; i = next) {
		for (next = i + 1; next < n && t[next].at == t[i].at;)
			next++;
		undo_unit(u, t + i, next - i);
	}
	free(t);
}

void undo_data(struct crash *c, struct file *f, const char *path)
{
	struct undo u = { c, f, crash_mood(c), .unit = c->ext4 ? BLOCK_BYTES : SECTOR_BYTES };
	struct stat st;

	if (lstat(path, &st))
		return;
	u.fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
	if (u.fd < 0 && errno == EACCES && !chmod(path, st.st_mode | S_IRUSR | S_IWUSR)) {
		u.fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
		chmod(path, st.st_mode & 07777);
	}
	if (!crash_check(c, u.fd < 0 ? errno : 0))
		return;
	u.now = (uint64_t)st.st_size;
	u.durable_ns = f->flushed_ns > c->durable_ns ? f->flushed_ns : c->durable_ns;
	choose_size(&u);
	if (u.size != u.now && crash_check(c, ftruncate(u.fd, (off_t)u.size) ? errno : 0))
		c->undone++;
	undo_units(&u);
	close(u.fd);
	attributes_set(path, attributes_of(&st));
}
