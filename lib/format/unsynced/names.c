/* names: the journal's writer: names in directories, and what they led to before. */
#include "lib/format/unsynced/inside.h"
#include "lib/base/err.h"

#include <fcntl.h>
#include <stdio.h>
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
static uint64_t last_saved;

/* --- What names led to --- */

static void saved_path(char path[PATH_MAX], uint64_t saved)
{
	snprintf(path, PATH_MAX, "%s/" SAVED_NAME ".%ju", journal_directory, (uintmax_t)saved);
}

void journal_unsave(uint64_t saved)
{
	char path[PATH_MAX];

	if (!saved)
		return;
	saved_path(path, saved);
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
			journal_forget(dev, n.saved_ino);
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
	struct stat st;
	char *slash;
	int failed;

	path += strspn(path, "/");
	if (snprintf(p->path, sizeof(p->path), "%s/%s", base, path) >= (int)sizeof(p->path))
		return false;
	for (size_t n = strlen(p->path); n > 1 && p->path[n - 1] == '/';)
		p->path[--n] = '\0';
	p->there = !lstat(p->path, &p->st);
	p->regular = p->there && S_ISREG(p->st.st_mode);
	slash = strrchr(p->path, '/');
	*slash = '\0';
	failed = stat(slash == p->path ? "/" : p->path, &st);
	*slash = '/';
	p->dev = st.st_dev;
	p->dir = st.st_ino;
	return !failed;
}

static void put_name(dev_t dev, ino_t dir, ino_t to_dir, uint64_t saved, ino_t saved_ino)
{
	name = must_grow(name, &names_room, names, sizeof(*name));
	name[names++] = (struct name){ dev, dir, to_dir, saved, saved_ino };
}

void journal_made(const struct place *p)
{
	size_t n = strlen(p->path) + 1;
	struct record *r;
	struct stat st;

	if (lstat(p->path, &st))
		return;
	r = journal_append(RECORD_MADE, n);
	r->dev = p->dev;
	r->ino = st.st_ino;
	r->dir = p->dir;
	r->mode = st.st_mode;
	memcpy(r + 1, p->path, n);
	journal_commit(r);
	put_name(p->dev, p->dir, p->dir, 0, 0);
}

static bool copy(const char *from, const char *to)
{
	int in = open(from, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	int out = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	struct stat st;
	bool done = in >= 0 && out >= 0 && !fstat(in, &st) && S_ISREG(st.st_mode);
	char bytes[1 << 14];
	ssize_t got = 0;

	while (done && (got = read(in, bytes, sizeof(bytes))) > 0)
		done = write(out, bytes, (size_t)got) == got;
	done = done && !got && !fchmod(out, st.st_mode & 07777);
	if (in >= 0)
		close(in);
	if (out >= 0)
		close(out);
	return done;
}

uint64_t journal_save(const struct place *p)
{
	char to[PATH_MAX];
	uint64_t saved;

	if (!p->there || S_ISDIR(p->st.st_mode))
		return 0;
	saved = ++last_saved;
	saved_path(to, saved);
	/* A copy where it is of another file system, or not ours to link. */
	if (!link(p->path, to) || copy(p->path, to))
		return saved;
	journal_unsave(saved);
	return 0;
}

/* The file is gone for good where no link holds it, and its number free. */
static void forget_freed(const struct place *p, uint64_t saved)
{
	char path[PATH_MAX];
	struct stat st;

	if (!p->regular || p->st.st_nlink > 1)
		return;
	saved_path(path, saved);
	if (!saved || stat(path, &st) || st.st_ino != p->st.st_ino || st.st_dev != p->st.st_dev)
		journal_forget(p->st.st_dev, p->st.st_ino);
}

static ino_t only_link(const struct place *p)
{
	return p->regular && p->st.st_nlink == 1 ? p->st.st_ino : 0;
}

void journal_gone(const struct place *p, uint64_t saved)
{
	size_t n = strlen(p->path) + 1;
	struct record *r = journal_append(RECORD_GONE, n);

	r->dev = p->dev;
	r->ino = p->st.st_ino;
	r->dir = p->dir;
	r->saved = saved;
	r->mode = p->st.st_mode;
	memcpy(r + 1, p->path, n);
	journal_commit(r);
	forget_freed(p, saved);
	put_name(p->dev, p->dir, p->dir, saved, only_link(p));
}

void journal_renamed(const struct place *from, const struct place *to, uint64_t saved)
{
	size_t n = strlen(from->path) + 1, m = strlen(to->path) + 1;
	struct record *r;

	if (to->there && to->st.st_ino == from->st.st_ino) {
		journal_unsave(saved);          /* two links of one file: nothing has changed */
		return;
	}
	r = journal_append(RECORD_RENAMED, n + m);
	r->dev = from->dev;
	r->ino = from->st.st_ino;
	r->dir = from->dir;
	r->to_dir = to->dir;
	r->saved = saved;
	r->mode = to->there ? to->st.st_mode : 0;
	memcpy(r + 1, from->path, n);
	memcpy((char *)(r + 1) + n, to->path, m);
	journal_commit(r);
	if (to->there)
		forget_freed(to, saved);
	put_name(from->dev, from->dir, to->dir, saved, to->there ? only_link(to) : 0);
}
