/*
 * crash: reads the journal and decides what a power cut loses.
 *
 * The POSIX model orders nothing without a flush.  A 512-byte sector holds any of its versions since the last flush of
 * its file, and the file has any of its lengths since then.  Each change to a name is lost or kept by itself, as far
 * as the other changes allow.  A flush of either directory makes a rename durable.
 *
 * The ext4 model has the defaults of ext4(5): data=ordered, delalloc, auto_da_alloc and commit=5.  The seed chooses the
 * last commit of ext4's journal.  It is not before the last flush of any file, and at most 5 s old.  Everything after
 * it is lost.  Changes to names, truncate and fallocate before it are durable.  Writes before it can still be lost
 * until the kernel's writeback takes them (undo_data.c).  Where real kernels differ, the model keeps more, because an
 * impossible state would be a wrong verdict against a correct program.
 *
 * Neither model touches a file that another node or a client has also written.
 */
#include "lib/format/unsynced/crash.h"
#include "lib/base/err.h"
#include "lib/core/kit/splitmix.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define COMMIT_NS UINT64_C(5000000000)
/* vm.dirty_expire_centisecs plus vm.dirty_writeback_centisecs */
#define WRITEBACK_NS UINT64_C(35000000000)

enum mood crash_mood(struct crash *c)
{
	static const enum mood moods[4] = { LOSE, KEEP, MIX, MIX };

	return moods[splitmix_next(&c->draws) % 4];
}

uint64_t crash_choose(struct crash *c, enum mood mood, uint64_t least, uint64_t most)
{
	if (mood == KEEP || least > most)
		return most;
	return mood == LOSE ? least : least + splitmix_next(&c->draws) % (most - least + 1);
}

bool crash_check(struct crash *c, int why)
{
	if (!c->why && (why == ENOMEM || why == ENOSPC || why == EDQUOT || why == EIO || why == EMFILE))
		c->why = why;
	return !why;
}

/* --- Reading --- */

static struct file *file_of(struct crash *c, uint64_t dev, uint64_t ino)
{
	struct file *f = c->files;

	while (f && (f->ino != ino || f->dev != dev))
		f = f->older;
	if (f)
		return f;
	if (!MEMORY_NEW(&c->memory, f, 1))
		die_of_memory(sizeof(*f));
	*f = (struct file){ .dev = dev, .ino = ino, .older = c->files };
	return c->files = f;
}

static void read_record(struct crash *c, const struct record *r)
{
	struct entry *e = &c->entry[c->entries++];
	struct file *f = file_of(c, r->dev, r->ino);
	struct stat st;

	*e = (struct entry){ .r = r, .file = f };
	*(f->last ? &f->last->next : &f->first) = e;
	f->last = e;
	if (r->kind == RECORD_ALL) {
		c->durable_ns = r->ns;
	} else if (r->kind == RECORD_FLUSHED) {
		f->flushed_ns = r->have > f->flushed_ns ? r->have : f->flushed_ns;
		f->names_ns = r->ns;
	} else if (r->kind == RECORD_FREED) {
		f->ino = lstat(journal_saved_path(c->directory, r->saved).text, &st) ? 0 : st.st_ino;
		f->dev = f->ino ? st.st_dev : f->dev;
	} else if (r->kind >= RECORD_MADE && r->kind <= RECORD_SWAPPED) {
		e->dir = file_of(c, r->dev, r->dir);
		e->to_dir = file_of(c, r->dev, r->to_dir);
	}
	undo_track(c, e);
}

static void read_journal(struct crash *c, const struct journal_head *head)
{
	const struct record *all = (const void *)(head + 1), *end = (const void *)((const char *)all + head->tail);
	size_t count = 0;

	for (const struct record *r = all; r < end; r = record_next(r))
		count++;
	if (!MEMORY_NEW(&c->memory, c->entry, count))
		die_of_memory(count * sizeof(*c->entry));
	for (const struct record *r = all; r < end; r = record_next(r))
		read_record(c, r);
}

/* --- Deciding --- */

static void choose_commit(struct crash *c, uint64_t now_ns)
{
	const struct entry *e = c->entry + c->entries;
	uint64_t open = 0;

	/* FREED records are not counted, because they depend on the machine's file systems. */
	for (; e > c->entry && e[-1].r->kind < RECORD_FLUSHED && e[-1].r->ns + COMMIT_NS > now_ns; e--)
		open += e[-1].r->kind != RECORD_FREED;
	for (uint64_t kept = crash_choose(c, crash_mood(c), 0, open); kept; e++)
		kept -= e->r->kind != RECORD_FREED;
	c->commit_ns = e > c->entry ? e[-1].r->ns : 0;
	if (now_ns > c->durable_ns + WRITEBACK_NS)
		c->durable_ns = now_ns - WRITEBACK_NS;
}

static bool has_other_writer(const struct crash *c, uint64_t ino, const char *path)
{
	for (char **node = c->nodes.gl_pathv; node && *node; node++)
		if (strcmp(strrchr(*node, '/'), strrchr(c->directory, '/')) != 0 &&
		    !access(journal_wrote_path(*node, ino, path).text, F_OK))
			return true;
	return false;
}

/* True if this node has made or written the file, and another node has written it or anybody has extended it. */
static bool is_shared(const struct crash *c, const struct file *f)
{
	uint64_t most = UINT64_MAX;
	bool own = false, other = false;
	char path[PATH_MAX];
	struct stat st;

	for (const struct entry *e = f->first; e; e = e->next) {
		const struct record *r = e->r;

		own |= r->kind <= RECORD_CUT || r->kind == RECORD_MADE;
		other |= record_resizes(r) ? r->at > most :
			(e->dir || r->kind == RECORD_PATH) && has_other_writer(c, r->ino, record_text(r));
		if (record_resizes(r) || (r->kind == RECORD_MADE && most == UINT64_MAX))
			most = r->span;
	}
	return own && undo_find(c, f, path) && !lstat(path, &st) && S_ISREG(st.st_mode) &&
		(other || (uint64_t)st.st_size > most || has_other_writer(c, f->ino, path));
}

static void undo_files(struct crash *c)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/../unsynced.*", c->directory);
	glob(path, GLOB_NOSORT, NULL, &c->nodes);
	for (struct file *f = c->files; f; f = f->older)
		f->done = f->shared = f->last && f->last->r->ns > c->durable_ns && is_shared(c, f);
	globfree(&c->nodes);
	for (const struct entry *e = c->entry; e < c->entry + c->entries; e++) {
		struct file *f = e->file;

		if (f->done || e->r->kind > RECORD_CUT || e->r->ns <= c->durable_ns || e->r->ns <= f->flushed_ns)
			continue;
		f->done = true;
		if (undo_find(c, f, path))
			undo_data(c, f, path);
	}
}

int unsynced_crash(const char *directory, const struct unsynced_loss *loss, uint64_t *undone)
{
	struct crash c = { .directory = directory, .loss = loss, .ext4 = loss->ext4, .draws = loss->seed,
			   .commit_ns = UINT64_MAX };
	struct journal_head *head = journal_map(directory, 0);

	if (!head) {
		crash_check(&c, errno);
	} else {
		read_journal(&c, head);
		if (c.ext4)
			choose_commit(&c, head->timed ? loss->now_ns : 0);
		undo_files(&c);
		undo_names(&c);
		munmap(head, (size_t)JOURNAL_BYTES_MAX);
	}
	free(c.move);
	memory_release(&c.memory);
	unsynced_forget(directory);
	*undone = c.undone;
	return c.why;
}

void unsynced_forget(const char *directory)
{
	DIR *d = opendir(directory);

	for (const struct dirent *e; d && (e = readdir(d));)
		if (strncmp(e->d_name, WROTE_NAME, strlen(WROTE_NAME)) != 0)
			unlinkat(dirfd(d), e->d_name, 0);
	if (d)
		closedir(d);
}
