/* steps: prepares what the ext4 model needs for any seed: the order of the calls, and each file's lengths and pages. */
#include "lib/format/unsynced/crash.h"
#include "lib/base/path.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/*
 * A flush acts on the state at its start, because it need not cover what other threads change while it runs.  If they change
 * nothing, the commit of sync or of a directory's flush has the time of the call's end.
 */
static uint64_t moment_of(const struct crash *c, const struct entry *e)
{
	const struct record *r = e->r;
	const bool commits = r->kind == RECORD_ALL || (r->kind == RECORD_FLUSHED && r->flags & FLUSH_DIRECTORY);
	const bool is_overlapped = e > c->entry && e[-1].r->ns > r->have;

	return record_is_flush(r) && (!commits || is_overlapped) ? r->have : r->ns;
}

static int by_moment(const void *left, const void *right)
{
	const struct step *a = left, *b = right;

	if (a->ns != b->ns)
		return a->ns < b->ns ? -1 : 1;
	return a->e < b->e ? -1 : a->e > b->e;
}

static void list_steps(struct crash *c)
{
	CRASH_NEW(&c->memory, c->step, c->entries);
	for (const struct entry *e = c->entry; e < c->entry + c->entries; e++) {
		/* FREED records depend on the machine's file systems, and must not shift the seed's choices. */
		if (e->r->kind == RECORD_PATH || e->r->kind == RECORD_FREED || entry_is_part(e))
			continue;
		c->step[c->steps++] = (struct step){ e, moment_of(c, e) };
		e->file->changes += record_changes_contents(e->r);
	}
	qsort(c->step, c->steps, sizeof(*c->step), by_moment);
}

/* A call can fail or write less than it has asked for, so each length is taken from the next record that has one. */
static void find_sizes(struct file *f, const struct stat *present)
{
	uint64_t *size = &f->first_size;

	for (struct entry *e = f->first; e; e = e->next)
		if (record_resizes(e->r)) {
			*size = e->r->at;
			size = &e->size;
			*size = e->r->span == OFFSET_MAX ? e->r->at : e->r->span;
		}
	if (present)
		*size = (uint64_t)present->st_size;
}

/* Marks each image of the page that differs from the page's next version.  `t` lists its n records. */
static void find_stores(int fd, struct touch *t, size_t n)
{
	char after[BLOCK_BYTES] = {}, before[BLOCK_BYTES];
	bool imaged = false;

	for (size_t k = 0; k < n; k++)
		imaged |= t[k].r->flags & DATA_IMAGE;
	if (!imaged || pread(fd, after, BLOCK_BYTES, (off_t)t->at) < 0)
		return;
	while (n-- > 0) {
		memcpy(before, after, BLOCK_BYTES);
		touch_undo(&t[n], BLOCK_BYTES, before);
		t[n].stored = memcmp(before, after, BLOCK_BYTES) != 0;
		memcpy(after, before, BLOCK_BYTES);
	}
}

static void prepare_file(struct crash *c, struct file *f)
{
	char path[PATH_MAX];
	struct stat st;
	const bool found = undo_find(c, f, path) && !lstat(path, &st);
	const int fd = found ? path_open_own(path, O_RDONLY | O_NONBLOCK) : -1;

	CRASH_NEW(&c->memory, f->change, f->changes);
	f->changes = 0;
	find_sizes(f, found ? &st : nullptr);
	touch_list(c, f, found ? path : nullptr, BLOCK_BYTES, 0);
	if (fd < 0)
		return;
	for (size_t k = 0; k < f->touches; k = touch_next_unit(f, k))
		find_stores(fd, f->touch + k, touch_next_unit(f, k) - k);
	close(fd);
}

void ext4_prepare(struct crash *c)
{
	list_steps(c);
	for (struct file *f = c->files; f; f = f->older)
		if (f->changes)
			prepare_file(c, f);
	for (size_t i = 0; i < c->steps; i++) {
		struct file *f = c->step[i].e->file;

		if (record_changes_contents(c->step[i].e->r))
			f->change[f->changes++] = i;
	}
}
