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
	ino_t saved_ino;                /* of what nothing else leads to */
} *name;
static size_t names, names_room;

/* --- What names led to --- */

void journal_saved_path(char path[PATH_MAX], const char *directory, uint64_t saved)
{
	snprintf(path, PATH_MAX, "%s/" SAVED_NAME ".%ju", directory, (uintmax_t)saved);
}

void journal_unsave(uint64_t saved)
{
	char path[PATH_MAX];

	if (!saved)
		return;
	journal_saved_path(path, journal_directory, saved);
	unlink(path);
}

/* --- Flushes --- */

size_t journal_names(void)
{
	return names;
}

/* What they led to is nobody's any more: its number may be another file's soon. */
void journal_flush_names(dev_t dev, ino_t dir)
{
	size_t kept = 0;

	for (size_t i = 0; i < names; i++) {
		const struct name n = name[i];

		if (n.dev != dev || (n.dir != dir && n.to_dir != dir)) {
			name[kept++] = n;
			continue;
		}
		if (n.saved_ino)
			journal_forget(dev, n.saved_ino, 0);
		journal_unsave(n.saved);
	}
	names = kept;
}

void journal_forget_names(void)
{
	for (size_t i = 0; i < names; i++)
		journal_unsave(name[i].saved);
	names = 0;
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
	p->regular = p->there && S_ISREG(p->st.st_mode);
	last = strrchr(given, '/');
	*last++ = '\0';
	if (!realpath(given, p->path) || stat(p->path, &st))
		return false;
	p->dev = st.st_dev;
	p->dir = st.st_ino;
	n = p->path[1] ? strlen(p->path) : 0;
	return (size_t)snprintf(p->path + n, PATH_MAX - n, "/%s", last) < PATH_MAX - n;
}

static void put_name(dev_t dev, ino_t dir, ino_t to_dir, uint64_t saved, ino_t saved_ino)
{
	MUST_RESERVE(name, names_room, names + 1);
	name[names++] = (struct name){ dev, dir, to_dir, saved, saved_ino };
}

void journal_made(const struct place *p, bool linked)
{
	struct stat st;

	if (lstat(p->path, &st))
		return;
	if (!linked)
		journal_fresh(&st);
	journal_put((struct record){ RECORD_MADE, .dev = p->dev, .ino = st.st_ino, .dir = p->dir, .to_dir = p->dir },
		    p->path, NULL);
	put_name(p->dev, p->dir, p->dir, 0, 0);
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

uint64_t journal_save(const struct place *p)
{
	char to[PATH_MAX];

	if (!p->there)
		return 0;
	journal_saved_path(to, journal_directory, ++journal_head->last_saved);
	if (!S_ISDIR(p->st.st_mode) && journal_link(p->path, to))
		unlink(to);
	return journal_head->last_saved;
}

/* If no link holds the file, its inode number is free. */
static void forget_freed(const struct place *p, uint64_t saved)
{
	char path[PATH_MAX];
	struct stat st;

	if (S_ISDIR(p->st.st_mode) || p->st.st_nlink > 1)
		return;
	journal_saved_path(path, journal_directory, saved);
	if (lstat(path, &st) || st.st_ino != p->st.st_ino || st.st_dev != p->st.st_dev)
		journal_forget(p->st.st_dev, p->st.st_ino, saved);
}

static ino_t only_link(const struct place *p)
{
	return p->regular && p->st.st_nlink == 1 ? p->st.st_ino : 0;
}

static void put_path(const struct place *p)
{
	journal_put((struct record){ RECORD_PATH, .dev = p->dev, .ino = p->st.st_ino }, p->path, NULL);
}

void journal_gone(const struct place *p, uint64_t saved)
{
	put_path(p);
	journal_put((struct record){ RECORD_GONE, .dev = p->dev, .ino = p->st.st_ino, .dir = p->dir, .to_dir = p->dir,
				     .saved = saved, .mode = p->st.st_mode }, p->path, NULL);
	forget_freed(p, saved);
	put_name(p->dev, p->dir, p->dir, saved, only_link(p));
}

void journal_renamed(const struct place *from, const struct place *to, uint64_t saved)
{
	if (to->there && to->st.st_ino == from->st.st_ino) {
		journal_unsave(saved);          /* two links of one file: nothing has changed */
		return;
	}
	if (to->there)
		put_path(to);
	journal_put((struct record){ RECORD_RENAMED, .dev = from->dev, .ino = from->st.st_ino, .dir = from->dir,
				     .to_dir = to->dir, .saved = saved, .mode = to->there ? to->st.st_mode : 0 },
		    from->path, to->path);
	if (to->there)
		forget_freed(to, saved);
	put_name(from->dev, from->dir, to->dir, saved, to->there ? only_link(to) : 0);
}

void journal_swapped(const struct place *a, const struct place *b)
{
	journal_put((struct record){ RECORD_SWAPPED, .dev = a->dev, .ino = a->st.st_ino, .dir = a->dir,
				     .to_dir = b->dir }, a->path, b->path);
	put_name(a->dev, a->dir, b->dir, 0, 0);
}
