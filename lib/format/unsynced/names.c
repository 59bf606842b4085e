/* names: the journal's writer: names in directories, and what they led to before. */
#include "lib/format/unsynced/inside.h"
#include "lib/base/err.h"
#include "lib/base/write.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Changes that are not flushed. */
static struct name {
	dev_t dev;
	ino_t dir, to_dir;
	uint64_t saved;
	ino_t saved_ino;                /* of the file, if saved.N is its only link; or 0 */
} *name;
static size_t names, names_room;

/* --- What names led to --- */

void journal_saved_path(char path[PATH_MAX], const char *directory, uint64_t saved)
{
	snprintf(path, PATH_MAX, "%s/" SAVED_NAME ".%ju", directory, (uintmax_t)saved);
}

static void unsave(uint64_t saved)
{
	char path[PATH_MAX];

	journal_saved_path(path, journal_directory, saved);
	if (saved)
		unlink(path);
}

/* --- Flushes --- */

size_t journal_names(void)
{
	return names;
}

/* Removes the saved files, whose inode numbers can then be reused. */
void journal_flush_names(dev_t dev, ino_t dir)
{
	size_t kept = 0;

	for (size_t i = 0; i < names; i++) {
		const struct name n = name[i];

		if (dir && (n.dev != dev || (n.dir != dir && n.to_dir != dir))) {
			name[kept++] = n;
			continue;
		}
		if (n.saved_ino)
			journal_forget(n.dev, n.saved_ino, 0);
		unsave(n.saved);
	}
	names = kept;
}

/* --- Changes --- */

bool journal_place(struct place *p, const char *base, const char *path)
{
	char given[PATH_MAX], *last;
	struct stat st;
	size_t n = (size_t)snprintf(given, PATH_MAX, "/%s/%s", base, path);

	if (n >= PATH_MAX)
		return false;
	while (n > 2 && given[n - 1] == '/')
		given[--n] = '\0';
	p->there = !lstat(given, &p->st);
	last = strrchr(given, '/');
	*last++ = '\0';
	if (!realpath(given, p->path) || stat(p->path, &st))
		return false;
	p->dev = st.st_dev;
	p->dir = st.st_ino;
	n = p->path[1] ? strlen(p->path) : 0;
	return (size_t)snprintf(p->path + n, PATH_MAX - n, "/%s", last) < PATH_MAX - n;
}

static int copy(const char *from, const char *to, mode_t mode)
{
	int in = open(from, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	int out = in < 0 ? -1 : open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int why = out < 0 || !write_from(out, in) || fchmod(out, mode & 07777) ? errno : 0;

	if (in >= 0)
		close(in);
	if (out >= 0)
		close(out);
	return why;
}

int journal_link(const char *from, const char *to)
{
	char target[PATH_MAX] = "";
	struct stat st;

	if (!link(from, to))
		return 0;
	if (lstat(from, &st))
		return errno;
	if (S_ISREG(st.st_mode))
		return copy(from, to, st.st_mode);
	if (readlink(from, target, sizeof(target) - 1) > 0)
		return symlink(target, to) ? errno : 0;
	return mknod(to, st.st_mode, st.st_rdev) ? errno : 0;
}

void journal_save(struct naming *n)
{
	char path[PATH_MAX];

	if (!n->to.there || n->kind == RECORD_SWAPPED)
		return;
	n->saved = ++journal_head->last_saved;
	journal_saved_path(path, journal_directory, n->saved);
	if (!S_ISDIR(n->to.st.st_mode) && journal_link(n->to.path, path))
		unlink(path);
}

/* Follows the file that has lost its name in the last change. */
static void track_saved(const struct stat *old, struct name *change)
{
	char path[PATH_MAX];
	struct stat st = { 0 };

	journal_saved_path(path, journal_directory, change->saved);
	lstat(path, &st);
	if (old->st_nlink == 1 && st.st_ino == old->st_ino && st.st_dev == old->st_dev)
		change->saved_ino = old->st_ino;
	else if (old->st_nlink == 1)
		journal_forget(old->st_dev, old->st_ino, change->saved);
	/* A file that could not be saved cannot come back.  A disk may always be up to date, so all changes stay. */
	if (!st.st_ino)
		journal_flush_all();
}

void journal_named(const struct naming *n, bool succeeded)
{
	const struct place *from = &n->from, *to = &n->to;
	struct stat st = from->st;

	/* A rename between two links of one file changes nothing. */
	if (!succeeded || (n->kind == RECORD_MADE && lstat(to->path, &st)) ||
	    (n->kind == RECORD_RENAMED && to->there && to->st.st_ino == st.st_ino)) {
		unsave(n->saved);
		return;
	}
	if (n->kind == RECORD_MADE && !n->linked)
		journal_fresh(&st);
	if (n->saved)
		journal_put((struct record){ RECORD_PATH, .dev = to->dev, .ino = to->st.st_ino }, to->path, "");
	journal_put((struct record){ n->kind, .dev = to->dev, .ino = st.st_ino, .dir = from->dir, .to_dir = to->dir,
				     .span = (uint64_t)st.st_size, .saved = n->saved, .mode = to->st.st_mode },
		    to->path, from->path);
	MUST_RESERVE(name, names_room, names + 1);
	name[names++] = (struct name){ to->dev, from->dir, to->dir, n->saved, 0 };
	if (n->saved && !S_ISDIR(to->st.st_mode))
		track_saved(&to->st, &name[names - 1]);
}
