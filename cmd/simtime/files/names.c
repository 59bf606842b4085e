/* names: see names.h. */
#include "cmd/simtime/files/names.h"
#include "cmd/simtime/kit/config.h"
#include "lib/base/path.h"
#include "lib/format/call_report.h"

#include <errno.h>
#include <libgen.h>
#include <stdio.h>

enum { LINKS_MAX = 40 };                /* that Linux follows in one path */

struct call file_call_normalize(const struct thread *t)
{
	const uint64_t *args = t->call.args, here = (uint64_t)AT_FDCWD;
	uint64_t flags = 0;

	switch (t->call.nr) {
	case SYS_open: return (struct call){ SYS_openat, { here, args[0], args[1] } };
	case SYS_creat: return (struct call){ SYS_openat, { here, args[0], O_WRONLY | O_CREAT | O_TRUNC } };
	case SYS_openat2:
		tracee_read(t, args[2], &flags, sizeof(flags));
		return (struct call){ SYS_openat, { args[0], args[1], flags } };
	case SYS_stat: return (struct call){ SYS_newfstatat, { here, args[0], args[1] } };
	case SYS_lstat: return (struct call){ SYS_newfstatat, { here, args[0], args[1], AT_SYMLINK_NOFOLLOW } };
	case SYS_fstat: return (struct call){ SYS_newfstatat, { args[0], 0, args[1], AT_EMPTY_PATH } };
	case SYS_statx: return (struct call){ SYS_newfstatat, { args[0], args[1], args[4], args[2] } };
	case SYS_mkdir: case SYS_mknod: return (struct call){ SYS_mknodat, { here, args[0] } };
	case SYS_mkdirat: return (struct call){ SYS_mknodat, { args[0], args[1] } };
	case SYS_symlink: return (struct call){ SYS_mknodat, { here, args[1] } };
	case SYS_symlinkat: return (struct call){ SYS_mknodat, { args[1], args[2] } };
	case SYS_link: return (struct call){ SYS_linkat, { here, args[0], here, args[1] } };
	case SYS_unlink: case SYS_rmdir: return (struct call){ SYS_unlinkat, { here, args[0] } };
	case SYS_rename: return (struct call){ SYS_renameat2, { here, args[0], here, args[1] } };
	case SYS_renameat: return (struct call){ SYS_renameat2, { args[0], args[1], args[2], args[3] } };
	case SYS_utime: case SYS_utimes: return (struct call){ SYS_utimensat, { here, args[0], args[1] } };
	case SYS_truncate: return (struct call){ SYS_truncate, { here, args[0], args[1] } };
	default: return t->call;
	}
}

enum named file_path(const struct thread *t, int dir, uint64_t at, char path[FILE_PATH_BYTES])
{
	char text[FILE_PATH_BYTES - 64];

	if (!at || !tracee_read_string(t, at, text, sizeof(text)))
		text[0] = '\0';
	proc_translate_path(t, dir, text, sizeof(text));
	if (text[0] == '/')
		snprintf(path, FILE_PATH_BYTES, "%s", text);
	else
		snprintf(path, FILE_PATH_BYTES, "%s%s%s", descriptor_path(t, dir).text, *text ? "/" : "", text);
	if (*text)
		return BY_PATH;
	if (dir == AT_FDCWD)
		return BY_NOTHING;
	return BY_DESCRIPTOR;
}

static bool place_below(struct procfs_path link, const char *path, struct place *p)
{
	char base[PATH_MAX];

	if (!procfs_readlink(base, sizeof(base), link.text))
		return false;
	if (journal_place(p, base, path))
		return true;
	/* The program can still use a directory that it has entered or opened before. */
	if (sim.journal && access(base, F_OK) && errno == EACCES)
		journal_note_gap(GAP_UNSEARCHABLE);
	return false;
}

static struct procfs_path root_of(const struct thread *t)
{
	return procfs_path("/proc/%d/root", t->tid);
}

bool file_place(const struct thread *t, uint64_t dir, uint64_t at, struct place *p)
{
	char path[PATH_MAX];

	if (!tracee_read_string(t, at, path, sizeof(path)))
		return false;
	proc_translate_path(t, (int)dir, path, sizeof(path));
	return place_below(*path == '/' ? root_of(t) : descriptor_path(t, (int)dir), path, p);
}

/* Replaces the place of a symbolic link with that of its target. */
static bool follow_link(const struct thread *t, struct place *p)
{
	char target[PATH_MAX];

	if (!procfs_readlink(target, sizeof(target), p->path))
		return false;
	if (*target != '/')
		return journal_place(p, dirname(p->path), target);
	if (path_below(p->path, "/proc"))
		return journal_place(p, "/", target);
	proc_translate_path(t, AT_FDCWD, target, sizeof(target));
	return place_below(root_of(t), target, p);
}

/* The text of a descriptor's link in /proc is not a path if the file is a pipe, or has lost that name. */
static bool has_target_path(const char *link)
{
	char target[PATH_MAX];
	struct stat st;

	return !path_below(link, "/proc") || (procfs_readlink(target, sizeof(target), link) && *target == '/' && !lstat(target, &st));
}

bool file_place_opened(const struct thread *t, const struct call *c, struct place *p)
{
	const uint64_t flags = c->nr == SYS_truncate ? 0 : c->args[2];
	const bool follows = !(flags & O_NOFOLLOW) && (flags & (O_CREAT | O_EXCL)) != (O_CREAT | O_EXCL);

	if (!file_place(t, c->args[0], c->args[1], p))
		return false;
	for (int links = 0; follows && p->there && S_ISLNK(p->st.st_mode) && has_target_path(p->path); links++)
		if (links == LINKS_MAX || !follow_link(t, p))
			return false;
	return true;
}

bool file_was_unnamed(const char *link)
{
	char path[PATH_MAX];

	return procfs_readlink(path, sizeof(path), link) && *path == '/' && strrchr(path, '/')[1] == '#';
}

bool file_find_name(const char *link, char path[PATH_MAX])
{
	static const char deleted[] = " (deleted)", unnamed[] = CALL_REPORT_UNNAMED;
	struct stat st, named;
	bool is_unnamed;
	char *name;

	if (!procfs_readlink(path, PATH_MAX, link) || *path != '/')
		return false;
	name = strrchr(path, '/') + 1;
	if (strlen(name) <= strlen(deleted) || strcmp(name + strlen(name) - strlen(deleted), deleted) != 0)
		return true;
	if (stat(link, &st))
		return false;
	if (!lstat(path, &named) && named.st_ino == st.st_ino)
		return true;
	is_unnamed = *name == '#';
	if (journal_find_link(&st, path))
		return true;
	memcpy(name, unnamed, sizeof(unnamed));
	/* On a host, such a file would count as unflushed for ever. */
	return is_unnamed && (st.st_nlink || !sim.host);
}

long file_call_execute(struct thread *t, int dir, uint64_t at)
{
	if (proc_call(t, dir, at))
		return registers_result(&t->regs);
	return call_execute(t, &t->call);
}
