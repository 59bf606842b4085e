/*
 * crash: reads the journal and decides what a power cut loses.
 *
 * The POSIX model orders nothing without a flush.  posix.c chooses the data.  Each change to a name is lost or kept by
 * itself, as far as the other changes allow.  A flush of either directory makes a rename durable.
 *
 * ext4.c is the ext4 model.  POSIX permits all that ext4 does, so some seeds of the POSIX model use it too.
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
#include <unistd.h>

enum { POSIX_AS_EXT4 = 8 };             /* one seed in this many */

enum mood crash_mood(struct crash *c, enum unsynced_extreme part)
{
	static const enum mood moods[4] = { LOSE, KEEP, MIX, MIX };

	if (c->extreme)
		return c->extreme & part ? LOSE : KEEP;
	return moods[splitmix_next(&c->draws) % 4];
}

uint64_t crash_choose(struct crash *c, enum mood mood, uint64_t least, uint64_t most)
{
	if (mood == MIX && c->extreme)
		mood = crash_mood(c, UNSYNCED_DATA);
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

/* Returns the link to the file in the hash table, or the empty link at the end of its bucket. */
static struct file **find_link(const struct crash *c, uint64_t dev, uint64_t ino)
{
	struct file **link = &c->bucket[splitmix_mix(ino) % c->buckets];

	while (*link && ((*link)->ino != ino || (*link)->dev != dev))
		link = &(*link)->next_in_bucket;
	return link;
}

static struct file *file_of(struct crash *c, uint64_t dev, uint64_t ino)
{
	struct file **link = find_link(c, dev, ino), *f;

	if (*link)
		return *link;
	CRASH_NEW(&c->memory, f, 1);
	*f = (struct file){ .dev = dev, .ino = ino, .older = c->files };
	return *link = c->files = f;
}

/* Frees the file's inode number.  A file that was saved as a copy gets the copy's number. */
static void free_inode(struct crash *c, struct file *f, uint64_t saved)
{
	struct file **link = find_link(c, f->dev, f->ino);
	struct stat st;

	*link = f->next_in_bucket;
	f->ino = 0;
	if (lstat(journal_saved_path(c->directory, saved).text, &st))
		return;
	f->dev = st.st_dev;
	f->ino = st.st_ino;
	link = find_link(c, f->dev, f->ino);
	f->next_in_bucket = *link;
	*link = f;
}

static void read_record(struct crash *c, const struct record *r)
{
	struct entry *e = &c->entry[c->entries++];
	struct file *f = file_of(c, r->dev, r->ino);

	*e = (struct entry){ .r = r, .file = f };
	*(f->last ? &f->last->next : &f->first) = e;
	f->last = e;
	if ((r->kind == RECORD_FLUSHED || r->kind == RECORD_RANGE) && !(r->flags & FLUSH_DATA))
		f->attributes_ns = larger(f->attributes_ns, r->have);
	if (r->kind == RECORD_ALL) {
		c->durable_ns = larger(c->durable_ns, r->have);
	} else if (r->kind == RECORD_FLUSHED) {
		f->flushed_ns = r->have > f->flushed_ns ? r->have : f->flushed_ns;
		f->names_ns = f->flushed_ns;
	} else if (r->kind == RECORD_FREED) {
		free_inode(c, f, r->saved);
	} else if (record_changes_names(r)) {
		e->dir = file_of(c, r->dev, r->dir);
		e->to_dir = file_of(c, r->dev, r->to_dir);
	}
	undo_track(c, e);
}

void crash_read(struct crash *c, const struct journal_head *head)
{
	const struct record *all = (const void *)(head + 1), *end = (const void *)((const char *)all + head->tail);
	size_t count = 0;

	for (const struct record *r = all; r < end; r = record_next(r))
		count++;
	CRASH_NEW(&c->memory, c->entry, count);
	c->buckets = count + 1;
	CRASH_NEW(&c->memory, c->bucket, c->buckets);
	c->began_ns = head->began_ns;
	for (const struct record *r = all; r < end; r = record_next(r))
		read_record(c, r);
	if (geteuid())
		modes_unlock_all(c);
}

/* --- Deciding --- */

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

		own |= record_changes_contents(r) || r->kind == RECORD_MADE;
		other |= record_resizes(r) ? r->at > most :
			(e->dir || r->kind == RECORD_PATH) && has_other_writer(c, r->ino, record_text(r));
		if (record_resizes(r) || (r->kind == RECORD_MADE && most == UINT64_MAX))
			most = r->span;
	}
	return own && undo_find(c, f, path) && !lstat(path, &st) && S_ISREG(st.st_mode) &&
		(other || (uint64_t)st.st_size > most || has_other_writer(c, f->ino, path));
}

static void find_shared(struct crash *c)
{
	char pattern[PATH_MAX];

	snprintf(pattern, sizeof(pattern), "%s/../unsynced.*", c->directory);
	glob(pattern, GLOB_NOSORT, NULL, &c->nodes);
	for (struct file *f = c->files; f; f = f->older)
		f->examined = f->shared = f->last && f->last->r->ns > c->durable_ns && is_shared(c, f);
	globfree(&c->nodes);
}

void crash_prepare(struct crash *c)
{
	struct file **link = &c->exposed;
	char path[PATH_MAX];

	if (c->ext4)
		ext4_prepare(c);
	find_shared(c);
	for (const struct entry *e = c->entry; e < c->entry + c->entries; e++) {
		struct file *f = e->file;

		if (f->examined || !record_changes_contents(e->r) || e->r->ns <= c->durable_ns || e->r->ns <= f->flushed_ns)
			continue;
		f->examined = true;
		if (!undo_find(c, f, path) || lstat(path, &f->present))
			continue;
		CRASH_NEW(&c->memory, f->exposed_path, strlen(path) + 1);
		memcpy(f->exposed_path, path, strlen(path) + 1);
		*link = f;
		link = &f->next_exposed;
	}
}

static void decide_names(struct crash *c)
{
	const enum mood mood = crash_mood(c, UNSYNCED_NAMES);

	for (struct entry *e = c->entry + c->entries; e-- > c->entry;) {
		const uint64_t ns = e->r->ns;

		if (e->dir && !e->file->shared && ns > c->durable_ns && ns > e->dir->names_ns && ns > e->to_dir->names_ns)
			e->is_lost = c->ext4 ? ns > c->commit_ns : !crash_choose(c, mood, 0, 1);
	}
	modes_decide(c, mood);
}

void crash_decide(struct crash *c, uint64_t now_ns)
{
	if (c->ext4)
		ext4_decide(c, now_ns);
	for (struct file *f = c->exposed; f && !c->ext4; f = f->next_exposed)
		posix_decide(c, f);
	decide_names(c);
}

bool crash_uses_ext4(const struct unsynced_loss *loss)
{
	return loss->ext4 || (!loss->extreme && splitmix_mix(~loss->seed) % POSIX_AS_EXT4 == 0);
}

void crash_release(struct crash *c)
{
	modes_lock_all(c);
	free(c->move);
	memory_release(&c->memory);
}

static void undo_unflushed(struct crash *c, uint64_t now_ns)
{
	crash_prepare(c);
	crash_decide(c, now_ns);
	if (c->loss->lists)
		losses_begin(c);
	for (struct file *f = c->exposed; f; f = f->next_exposed)
		undo_data(c, f, f->exposed_path, &f->present);
	undo_names(c);
	modes_undo(c);
	if (c->loss->lists)
		losses_list(c);
}

int unsynced_crash(const char *directory, const struct unsynced_loss *loss, uint64_t *undone)
{
	struct crash c = { .directory = directory, .loss = loss, .draws = loss->seed, .extreme = loss->extreme, .ext4 = crash_uses_ext4(loss) };
	struct journal_head *head = journal_map(directory, 0);

	if (!head) {
		crash_check(&c, errno);
	} else {
		crash_read(&c, head);
		undo_failed(&c);
		if (!loss->only_failed)
			undo_unflushed(&c, head->timed ? loss->now_ns : 0);
		journal_unmap(head);
	}
	crash_release(&c);
	unsynced_forget(directory);
	*undone = c.undone;
	return c.why;
}

void unsynced_forget(const char *directory)
{
	DIR *d = opendir(directory);

	for (const struct dirent *e; d && (e = readdir(d));)
		if (strncmp(e->d_name, WROTE_NAME, strlen(WROTE_NAME)) != 0 && strcmp(e->d_name, LOST_NAME) != 0)
			unlinkat(dirfd(d), e->d_name, 0);
	if (d)
		closedir(d);
}
