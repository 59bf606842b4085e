/*
 * losses: lists what a power failure has lost, file by file.
 *
 * Names are compared before and after the undo, so a temporary file whose creation and removal are both lost is not listed.
 */
#include "lib/format/unsynced/crash.h"
#include "lib/base/clock.h"
#include "lib/base/path.h"
#include "lib/base/write.h"

#include <assert.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* --- The list --- */

static struct journal_path list_path(const char *directory)
{
	struct journal_path path;

	snprintf(path.text, PATH_MAX, "%s/" LOST_NAME, directory);
	return path;
}

void losses_append(const char *directory, const struct unsynced_lost *lost)
{
	const int fd = open(list_path(directory).text, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);

	if (fd < 0)
		return;
	(void)!write_all(fd, lost, sizeof(*lost));
	close(fd);
}

void unsynced_read_losses(const char *directory, void (*each)(void *with, const struct unsynced_lost *), void *with)
{
	const struct journal_path path = list_path(directory);
	const int fd = open(path.text, O_RDONLY | O_CLOEXEC);
	struct unsynced_lost lost;

	if (fd < 0)
		return;
	while (read(fd, &lost, sizeof(lost)) == sizeof(lost))
		each(with, &lost);
	close(fd);
	unlink(path.text);
}

void range_include(struct unsynced_range *range, uint64_t from, uint64_t to, uint64_t ns)
{
	if (from >= to)
		return;
	if (!range->to)
		*range = (struct unsynced_range){ from, to, ns };
	range->from = earlier(range->from, from);
	range->to = larger(range->to, to);
	range->written_ns = earlier(range->written_ns, ns);
}

/* --- Data --- */

/* Finds the bytes of the unit that the undo changes.  `to` is 0 if there are none. */
static struct unsynced_range changed_bytes(const struct file *f, size_t k, int fd)
{
	char before[BLOCK_BYTES] = {}, after[BLOCK_BYTES];
	struct unsynced_range changed = {};
	const uint64_t at = f->touch[k].at;

	if (!undo_changes_unit(f, k) || pread(fd, before, f->unit, (off_t)at) < 0)
		return changed;
	memcpy(after, before, f->unit);
	undo_unit(f, k, after);
	for (uint64_t i = 0; i < f->unit; i++)
		if (before[i] != after[i])
			range_include(&changed, at + i, at + i + 1, 0);
	return changed;
}

/* A write is lost if its version is, or if the file gets too short for it.  A store has no record of its own range. */
static void note_unit(const struct crash *c, struct file *f, size_t k, int fd)
{
	const struct unsynced_range changed = changed_bytes(f, k, fd);
	const uint64_t at = f->touch[k].at, end = earlier(at + f->unit, f->old_size);
	const size_t next = touch_next_unit(f, k);

	for (size_t i = k; i < next; i++) {
		const struct record *r = f->touch[i].r;
		const bool undone = changed.to && r->ns > f->touch[k].kept_ns;

		if (r->kind != RECORD_DATA || r->flags & DATA_CUT || r->ns <= larger(c->durable_ns, f->flushed_ns))
			continue;
		if (r->flags & DATA_IMAGE && undone)
			range_include(&f->lost, changed.from, changed.to, r->ns);
		else if (undone)
			range_include(&f->lost, larger(r->from, at), earlier(r->to, end), r->ns);
		else
			range_include(&f->lost, larger(larger(r->from, at), f->size), earlier(r->to, end), r->ns);
	}
}

void losses_note_data(const struct crash *c, struct file *f, int fd)
{
	for (size_t k = 0; k < f->touches; k = touch_next_unit(f, k))
		note_unit(c, f, k, fd);
	for (const struct entry *e = f->first; e && f->size > f->old_size; e = e->next)
		if (e->r->kind == RECORD_CUT)
			f->regrown = (struct unsynced_range){ f->old_size, f->size, e->r->ns };
}

/* --- Names --- */

void losses_begin(struct crash *c)
{
	char path[PATH_MAX];
	struct stat st;

	for (struct file *f = c->files; f; f = f->older) {
		f->listed = !f->last || f->last->r->ns <= c->durable_ns;
		if (f->listed || !undo_find_name(c, f, path) || lstat(path, &st))
			continue;
		CRASH_NEW(&c->memory, f->old_path, strlen(path) + 1);
		memcpy(f->old_path, path, strlen(path) + 1);
		f->old_size = S_ISREG(st.st_mode) ? (uint64_t)st.st_size : 0;
	}
}

/* A file can also vanish with its directory. */
static uint64_t creation_time(const struct file *f)
{
	assert(f->first);
	for (const struct entry *e = f->first; e; e = e->next)
		if (e->r->kind == RECORD_MADE)
			return e->r->ns;
	return f->first->r->ns;
}

static void list(const struct crash *c, enum unsynced_change change, const char *path, struct unsynced_range range)
{
	struct unsynced_lost lost = { .change = change, .range = range };

	snprintf(lost.path, sizeof(lost.path), "%s", path);
	losses_append(c->directory, &lost);
}

/* In a clone, a file that has left the directory counts as removed. */
static bool has_departed(const struct crash *c, const struct file *f)
{
	char elsewhere[PATH_MAX];

	snprintf(elsewhere, sizeof(elsewhere), "%.*s/" UNSYNCED_ELSEWHERE, (int)(strrchr(c->directory, '/') - c->directory), c->directory);
	return path_below(f->old_path, elsewhere);
}

static void list_file(const struct crash *c, const struct file *f)
{
	const struct unsynced_range naming = { .written_ns = f->name_lost_ns };
	char path[PATH_MAX];
	const char *known = f->old_path ? f->old_path : path;

	if (!undo_find_name(c, f, path)) {
		if (f->old_path)
			list(c, UNSYNCED_CREATE, f->old_path, (struct unsynced_range){ 0, f->old_size, creation_time(f) });
		return;
	}
	if (f->lost.to)
		list(c, UNSYNCED_WRITE, known, f->lost);
	if (f->regrown.to && f->old_path)
		list(c, UNSYNCED_TRUNCATE, known, f->regrown);
	if (f->name_lost_ns && (!f->old_path || has_departed(c, f)))
		list(c, UNSYNCED_REMOVE, path, naming);
	else if (f->name_lost_ns && strcmp(path, f->old_path) != 0)
		list(c, UNSYNCED_RENAME, f->old_path, naming);
	if (f->mode_lost_ns)
		list(c, UNSYNCED_MODE, known, (struct unsynced_range){ .written_ns = f->mode_lost_ns });
}

/* The order is that of the records.  The list of files and the FREED records depend on the machine's inode numbers. */
void losses_list(struct crash *c)
{
	for (const struct entry *e = c->entry; e < c->entry + c->entries; e++) {
		if (e->file->listed || e->r->kind == RECORD_FREED)
			continue;
		e->file->listed = true;
		list_file(c, e->file);
	}
}
