/* journal_names: records creations, removals and renames, and keeps each removed file until its removal is flushed. */
#include "lib/format/unsynced/writer.h"
#include "lib/base/err.h"
#include "lib/base/path.h"
#include "lib/base/walk.h"

#include <dirent.h>
#include <stdio.h>
#include <unistd.h>

/* The unflushed changes to names. */
static struct name {
	dev_t dev;
	ino_t dir, to_dir;
	uint64_t ns, saved;
	ino_t saved_ino;                /* of the file, if saved.N is its only link; or 0 */
	ino_t lost_ino;                 /* of the file that has lost its name, if saved.N is a link to it; or 0 */
} *name;
static size_t names, names_room;

/* The last search of the working directory, which is valid until a name changes.  The path is empty if it has failed. */
static struct { dev_t dev; ino_t ino; char path[PATH_MAX]; } searched;

/* --- Other names of a file --- */

static bool has_unsaved_link(const struct stat *st)
{
	nlink_t saved = 0;

	for (size_t i = 0; i < names; i++)
		saved += name[i].lost_ino == st->st_ino && name[i].dev == st->st_dev;
	return st->st_nlink > saved;
}

static bool find_beside(ino_t ino, char path[PATH_MAX])
{
	const int length = (int)(strrchr(path, '/') + 1 - path);
	const struct dirent *e = nullptr;
	char parent[PATH_MAX];
	DIR *directory;

	snprintf(parent, sizeof(parent), "%.*s", length, path);
	directory = opendir(parent);
	while (directory && (e = readdir(directory)) && e->d_ino != ino)
		continue;
	if (e)
		snprintf(path + length, (size_t)(PATH_MAX - length), "%s", e->d_name);
	if (directory)
		closedir(directory);
	return e;
}

static void search_working_directory(const struct stat *st)
{
	char top[PATH_MAX], journal[PATH_MAX];
	struct walk tree;

	searched.dev = st->st_dev;
	searched.ino = st->st_ino;
	*searched.path = '\0';
	if (!journal_directory || !realpath(journal_directory, journal) || !getcwd(top, sizeof(top)))
		return;
	walk_init(&tree, top, WALK_ONE_DEVICE);
	for (const struct walk_entry *e; !*searched.path && (e = walk_next(&tree));)
		if (!e->error && e->stat.st_ino == st->st_ino && e->stat.st_dev == st->st_dev && !path_below(e->path, journal))
			snprintf(searched.path, PATH_MAX, "%s", e->path);
	walk_release(&tree);
}

bool journal_find_link(const struct stat *st, char path[PATH_MAX])
{
	if (!has_unsaved_link(st))
		return false;
	if (find_beside(st->st_ino, path))
		return true;
	if (searched.ino != st->st_ino || searched.dev != st->st_dev)
		search_working_directory(st);
	if (*searched.path)
		memcpy(path, searched.path, PATH_MAX);
	return *searched.path;
}

/* A crash needs a path to each unflushed file, and may have no other than saved.N. */
static void record_remaining_link(const struct name *n)
{
	struct stat st;

	if (!journal_is_unflushed(n->dev, n->lost_ino) || lstat(journal_saved_path(journal_directory, n->saved).text, &st) || st.st_nlink < 2)
		return;
	search_working_directory(&st);
	if (*searched.path)
		journal_put_paths((struct record){ RECORD_PATH, .dev = st.st_dev, .ino = st.st_ino }, searched.path, "", attributes_of(&st));
}

/* --- Changes --- */

bool journal_has_names(void)
{
	return names > 0;
}

/* Removes the saved files, whose inode numbers can then be reused. */
void journal_flush_names(const struct flush *x)
{
	size_t kept = 0;

	for (size_t i = 0; i < names; i++) {
		const struct name n = name[i];

		if (n.ns > x->began || (x->dev && (n.dev != x->dev || (n.dir != x->ino && n.to_dir != x->ino)))) {
			name[kept++] = n;
			continue;
		}
		if (n.saved_ino)
			journal_put_freed(n.dev, n.saved_ino, 0);
		else if (n.lost_ino && x->dev)
			record_remaining_link(&n);
		if (n.saved)
			unlink(journal_saved_path(journal_directory, n.saved).text);
	}
	names = kept;
}

void journal_save(struct naming *n)
{
	const struct journal_path path = journal_saved_path(journal_directory, journal_head->last_saved + 1);

	if (!n->to.there || n->kind == RECORD_SWAPPED)
		return;
	n->saved = ++journal_head->last_saved;
	if (!S_ISDIR(n->to.st.st_mode) && journal_link(n->to.path, path.text))
		unlink(path.text);
}

/* Follows the file that has lost its name in the last change. */
static void track_saved(const struct stat *old, struct name *change)
{
	struct stat st = {};

	lstat(journal_saved_path(journal_directory, change->saved).text, &st);
	if (st.st_ino == old->st_ino && st.st_dev == old->st_dev)
		change->lost_ino = old->st_ino;
	if (old->st_nlink == 1 && change->lost_ino)
		change->saved_ino = old->st_ino;
	else if (old->st_nlink == 1)
		journal_put_freed(old->st_dev, old->st_ino, change->saved);
	/* A file that could not be saved cannot come back.  A disk may always be up to date, so all changes stay. */
	if (st.st_ino)
		return;
	journal_note_gap(GAP_UNREADABLE);
	journal_flush(&(struct flush){ .began = journal_mark() });
}

void journal_named(const struct naming *n, bool succeeded)
{
	const struct place *from = &n->from, *to = &n->to;
	struct attributes lost = attributes_of(&to->st);
	struct stat st = from->st;

	lost.tag = n->tag;
	searched.ino = 0;
	/* A rename between two links of one file changes nothing. */
	if (!succeeded || (n->kind == RECORD_MADE && lstat(to->path, &st)) ||
	    (n->kind == RECORD_RENAMED && to->there && to->st.st_ino == st.st_ino)) {
		if (n->saved)
			unlink(journal_saved_path(journal_directory, n->saved).text);
		return;
	}
	if (n->kind == RECORD_MADE && !n->linked)
		journal_fresh(&st);
	if (n->kind == RECORD_RENAMED && n->saved)
		journal_renew_image(st.st_dev, st.st_ino);
	if (n->saved)
		journal_put_paths((struct record){ RECORD_PATH, .dev = to->dev, .ino = to->st.st_ino },
				  to->path, "", lost);
	journal_put_paths((struct record){ n->kind, .dev = to->dev, .ino = st.st_ino, .dir = from->dir, .to_dir = to->dir,
					   .span = (uint64_t)st.st_size, .saved = n->saved,
					   .flags = n->linked ? MADE_LINK : 0 }, to->path, from->path, lost);
	MUST_RESERVE(name, names_room, names + 1);
	name[names++] = (struct name){ to->dev, from->dir, to->dir, journal_head->last_ns, .saved = n->saved };
	if (n->saved && !S_ISDIR(to->st.st_mode))
		track_saved(&to->st, &name[names - 1]);
}
