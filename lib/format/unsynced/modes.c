/*
 * modes: undoes changes of permissions, and keeps permissions from obstructing the undo.
 *
 * A power failure ignores permissions, but a user other than root cannot change a read-only directory.  So the directories of
 * the journal's files are unlocked before the undo.  They get their modes back at its end.
 */
#include "lib/format/unsynced/crash.h"
#include "lib/base/path.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

/* --- Unlocking --- */

static struct unlocked *find_unlocked(const struct crash *c, const struct stat *st)
{
	for (struct unlocked *u = c->unlocked; u < c->unlocked + c->unlocked_count; u++)
		if (u->ino == st->st_ino && u->dev == st->st_dev)
			return u;
	return nullptr;
}

void modes_unlock(struct crash *c, const char *directory)
{
	struct stat st;
	int fd;

	if (lstat(directory, &st) || !S_ISDIR(st.st_mode) || (st.st_mode & S_IRWXU) == S_IRWXU || st.st_uid != geteuid() ||
	    chmod(directory, st.st_mode | S_IRWXU))
		return;
	fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (!crash_check(c, fd < 0 ? errno : 0)) {
		chmod(directory, st.st_mode);
		return;
	}
	MUST_RESERVE(c->unlocked, c->unlocked_room, c->unlocked_count + 1);
	c->unlocked[c->unlocked_count++] = (struct unlocked){ st.st_dev, st.st_ino, st.st_mode, fd };
}

/* Unlocks the parent, the directories above it that cannot be searched, and the file itself if it is a directory. */
static void unlock_path(struct crash *c, char *path)
{
	char *const last = strrchr(path, '/');

	if (!last)
		return;
	*last = '\0';
	if (access(path, W_OK | X_OK) && errno == EACCES) {
		for (char *slash = path; (slash = strchr(slash + 1, '/')); *slash = '/') {
			*slash = '\0';
			if (access(path, X_OK))
				modes_unlock(c, path);
		}
		modes_unlock(c, path);
	}
	*last = '/';
	modes_unlock(c, path);
}

void modes_unlock_all(struct crash *c)
{
	char path[PATH_MAX];

	for (const struct entry *e = c->entry; e < c->entry + c->entries; e++) {
		if (!record_has_paths(e->r) || (e->dir && e->r->ns <= c->durable_ns))
			continue;
		undo_follow(c, e, record_text(e->r), path);
		unlock_path(c, path);
		if (e->r->kind != RECORD_RENAMED && e->r->kind != RECORD_SWAPPED)
			continue;
		undo_follow(c, e, record_old_path(e->r), path);
		unlock_path(c, path);
	}
}

void modes_lock_all(struct crash *c)
{
	for (const struct unlocked *u = c->unlocked; u < c->unlocked + c->unlocked_count; u++) {
		fchmod(u->fd, u->mode);
		close(u->fd);
	}
	free(c->unlocked);
}

/* --- Changes --- */

void modes_decide(struct crash *c, enum mood mood)
{
	for (struct entry *e = c->entry + c->entries; e-- > c->entry;) {
		const uint64_t ns = e->r->ns;

		if (e->r->kind == RECORD_MODE && !e->file->shared && ns > c->durable_ns && ns > e->file->attributes_ns)
			e->is_lost = c->ext4 ? ns > c->commit_ns : !crash_choose(c, mood, 0, 1);
	}
}

/* Returns the first of the file's changes after the last one that is kept, or nullptr. */
static const struct entry *first_lost_change(const struct file *f)
{
	const struct entry *first = nullptr;

	for (const struct entry *e = f->first; e; e = e->next)
		if (e->r->kind == RECORD_MODE && (!e->is_lost || !first))
			first = e->is_lost ? e : nullptr;
	return first;
}

/* Returns false if the file has that mode already. */
static bool restore_mode(struct crash *c, const char *path, mode_t mode)
{
	struct unlocked *unlocked;
	struct stat st;

	if (lstat(path, &st))
		return false;
	unlocked = find_unlocked(c, &st);
	if ((unlocked ? unlocked->mode : st.st_mode) == mode)
		return false;
	if (unlocked)
		unlocked->mode = mode;
	else if (!chmod(path, mode))
		modes_unlock(c, path);
	return true;
}

void modes_undo(struct crash *c)
{
	char path[PATH_MAX];

	for (struct file *f = c->files; f; f = f->older) {
		const struct entry *lost = first_lost_change(f);

		if (!lost || !undo_find(c, f, path) || !restore_mode(c, path, record_attributes(lost->r)->mode))
			continue;
		f->mode_lost_ns = lost->r->ns;
		c->undone++;
	}
}
