/*
 * undo_names: undoes creations, removals and renames, the last one first.
 *
 * A record's path was valid when the record was made.  Since then, the program or the undo can have moved or removed
 * any directory on it.  Each such move is listed, and a path is followed through the later moves before it is used.
 */
#include "lib/format/unsynced/crash.h"
#include "lib/base/err.h"
#include "lib/base/os/file_calls.h"
#include "lib/base/walk.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

/* --- Following paths --- */

static void add_move(struct crash *c, const char *from, const char *to)
{
	const size_t n = strlen(from) + 1, m = strlen(to) + 1;
	char *copy;

	CRASH_NEW(&c->memory, copy, n + m);
	MUST_RESERVE(c->move, c->moves_room, c->moves + 1);
	c->move[c->moves++] = (struct move){ memcpy(copy, from, n), memcpy(copy + n, to, m), n - 1 };
}

static void add_swap(struct crash *c, const char *a, const char *b)
{
	add_move(c, a, "swap");
	add_move(c, b, a);
	add_move(c, "swap", b);
}

void undo_track(struct crash *c, struct entry *e)
{
	const struct record *r = e->r;

	if (e->dir && r->saved)
		add_move(c, record_text(r), journal_saved_path(c->directory, r->saved).text);
	if (r->kind == RECORD_RENAMED)
		add_move(c, record_old_path(r), record_text(r));
	if (r->kind == RECORD_SWAPPED)
		add_swap(c, record_old_path(r), record_text(r));
	e->moves = c->moves;
}

static bool is_within(const char *path, const char *top)
{
	size_t n = strlen(top);

	return !strncmp(path, top, n) && (!path[n] || path[n] == '/');
}

bool undo_is_saved(const struct crash *c, const char *path)
{
	return is_within(path, c->directory);
}

/* Most paths differ near their ends, so the last byte is compared first. */
static bool is_moved(const char *path, size_t length, const struct move *m)
{
	const size_t n = m->from_length;

	return n <= length && path[n - 1] == m->from[n - 1] && is_within(path, m->from);
}

/* Finds the present place of what was at `then` just after the entry.  `name`: follow only its directory. */
static void follow(const struct crash *c, const struct entry *e, const char *then, bool name, char path[PATH_MAX])
{
	char moved[PATH_MAX];
	size_t length = (size_t)snprintf(path, PATH_MAX, "%s", then);

	for (const struct move *m = c->move + e->moves; m < c->move + c->moves; m++)
		if (is_moved(path, length, m) && !(name && length == m->from_length) &&
		    snprintf(moved, PATH_MAX, "%s%s", m->to, path + m->from_length) < PATH_MAX)
			length = (size_t)snprintf(path, PATH_MAX, "%s", moved);
}

void undo_follow(const struct crash *c, const struct entry *e, const char *then, char path[PATH_MAX])
{
	follow(c, e, then, true, path);
}

static bool is_at(const char *path, const struct file *f)
{
	struct stat st;

	return !lstat(path, &st) && st.st_ino == f->ino && st.st_dev == f->dev;
}

/* Returns true if the entry's path, followed to the present, still leads to its file. */
static bool locate(const struct crash *c, const struct entry *e, char path[PATH_MAX])
{
	if (!record_has_paths(e->r))
		return false;
	follow(c, e, record_text(e->r), false, path);
	return is_at(path, e->file);
}

bool undo_find(const struct crash *c, const struct file *f, char path[PATH_MAX])
{
	for (const struct entry *e = f->first; e; e = e->next)
		if (locate(c, e, path))
			return true;
	return false;
}

bool undo_find_name(const struct crash *c, const struct file *f, char path[PATH_MAX])
{
	const struct entry *newest = nullptr;

	for (const struct entry *e = f->first; e; e = e->next)
		if ((!newest || e->r->kind == RECORD_MADE) && locate(c, e, path) && !undo_is_saved(c, path))
			newest = e;
	return newest && locate(c, newest, path);
}

/* --- Undoing --- */

static bool there(const char *path)
{
	struct stat st;

	return !lstat(path, &st);
}

static int make_directory(const char *path, const struct attributes *a)
{
	if (mkdir(path, 0700))
		return errno;
	attributes_set(path, *a);
	return 0;
}

/*
 * Gives a file the name `path` again, after it has moved to `saved`.  If saved.N is a copy, it lacks what was later
 * written through other links, so the file's present place is preferred.  A directory is created from `lost`.
 */
static void restore(struct crash *c, struct file *f, const char *saved, const char *path, const struct attributes *lost)
{
	char now[PATH_MAX];
	const bool found = undo_find(c, f, now), directory = S_ISDIR(lost->mode);
	struct stat st;

	if (there(path) || !(f->ino || directory))
		return;
	if (!crash_check(c, directory ? make_directory(path, lost) : journal_link(found ? now : saved, path)))
		return;
	c->undone++;
	modes_unlock(c, path);
	add_move(c, saved, path);
	if (lstat(path, &st))
		return;
	f->dev = st.st_dev;
	f->ino = st.st_ino;
	if (c->loss->restored && !f->restored)
		c->loss->restored(c->loss->with, f->first->r->dev, f->first->r->ino, lost->tag, &st);
	f->restored = true;
}

/* True if this node has put the file there.  bind is not recorded, so each socket counts. */
static bool is_own(const struct crash *c, const struct walk_entry *file)
{
	char left[PATH_MAX];

	for (const struct entry *e = c->entry; e < c->entry + c->entries; e++) {
		if (!e->dir || e->file->shared || strcmp(strrchr(record_text(e->r), '/') + 1, file->name) != 0)
			continue;
		follow(c, e, record_text(e->r), true, left);
		if (!strcmp(left, file->path))
			return true;
	}
	return S_ISSOCK(file->stat.st_mode);
}

/* Checks that this node has made all of a tree, or removes the tree.  Returns false at the first file that fails. */
static bool walk(const struct crash *c, const char *path, bool removes)
{
	const struct walk_entry *file;
	struct walk tree;

	walk_init(&tree, path, WALK_ALL_DEVICES);
	do
		file = walk_next(&tree);
	while (file && (file->visit == WALK_ENTER || (removes ? !remove(file->path) : is_own(c, file))));
	walk_release(&tree);
	return !file;
}

/* `from` and `to` are the present paths of the old and the new name. */
static void undo_change(struct crash *c, const struct entry *e, const char *from, const char *to)
{
	const struct record *r = e->r;
	char now[PATH_MAX];
	bool stayed;

	follow(c, e, record_text(r), false, now);
	stayed = !strcmp(now, to) && is_at(to, e->file);        /* another node may have replaced it */
	if (r->kind == RECORD_GONE) {
		restore(c, e->file, journal_saved_path(c->directory, r->saved).text, from, record_attributes(r));
	} else if (r->kind == RECORD_MADE) {
		/* A lost directory takes its contents with it.  It stays if it holds a file of another node. */
		c->undone += stayed && (!remove(to) || (walk(c, to, false) && walk(c, to, true)));
	} else if (r->kind == RECORD_SWAPPED) {
		if (stayed && crash_check(c, file_exchange(to, from)))
			add_swap(c, to, from);
	} else if (undo_is_saved(c, now)) {
		/* A later change has removed the new name, and is kept. */
		restore(c, e->file, now, from, &(struct attributes){ .tag = record_attributes(r)->tag });
	} else if (stayed && !there(from) && crash_check(c, rename(to, from) ? errno : 0)) {
		c->undone++;
		add_move(c, to, from);
		if (r->saved)
			restore(c, e[-1].file, journal_saved_path(c->directory, r->saved).text, to,
				record_attributes(r));
	}
}

struct parent { char path[PATH_MAX]; struct stat st; bool there; };

static void parent_save(struct parent *p, const char *child)
{
	snprintf(p->path, PATH_MAX, "%.*s", (int)(strrchr(child, '/') - child + 1), child);
	p->there = !stat(p->path, &p->st);
}

static void parent_restore(const struct parent *p)
{
	if (p->there)
		utimensat(AT_FDCWD, p->path, (struct timespec[]){ { .tv_nsec = UTIME_OMIT }, p->st.st_mtim }, 0);
}

/* Undoes a change, and keeps the modification times of its directories. */
static void undo_name(struct crash *c, const struct entry *e)
{
	char from[PATH_MAX], to[PATH_MAX];
	struct parent old, new;

	follow(c, e, record_old_path(e->r), true, from);
	follow(c, e, record_text(e->r), true, to);
	parent_save(&old, from);
	parent_save(&new, to);
	undo_change(c, e, from, to);
	e->file->name_lost_ns = e->r->ns;
	parent_restore(&old);
	parent_restore(&new);
}

void undo_names(struct crash *c)
{
	for (const struct entry *e = c->entry + c->entries; e-- > c->entry;)
		if (e->is_lost && e->dir)
			undo_name(c, e);
}
