/*
 * closes: notices when a file that was truncated to length 0 is closed.  ext4 then starts its writeback.
 *
 * A close often does not stop (the fast path), and exit and exec close files too.  So one descriptor of each such file is
 * looked up in /proc before each open, flush and change to names, and before virtual time passes.  If that descriptor is
 * gone, all others are searched.  A plain write needs no lookup, because a closed file must first be opened again.
 */
#include "cmd/simtime/files/closes.h"
#include "cmd/simtime/files/files.h"
#include "cmd/simtime/kit/config.h"
#include "lib/base/err.h"
#include "lib/format/unsynced/journal.h"

#include <dirent.h>
#include <stdlib.h>

static struct truncated {
	dev_t dev;
	ino_t ino;
	struct procfs_path link;        /* of a descriptor that had the file open; or empty */
	bool opened;                    /* it has been open since the truncation */
} *truncated;
static size_t count, room;

static bool is_open_at(const struct truncated *f, const char *link)
{
	struct stat st;

	return !stat(link, &st) && st.st_ino == f->ino && st.st_dev == f->dev;
}

static bool find_in_thread(struct truncated *f, int tid)
{
	DIR *d = opendir(PROCFS_PATH("/proc/%d/fd", tid));
	bool found = false;

	if (!d)
		return false;
	for (const struct dirent *e; !found && (e = readdir(d));) {
		f->link = procfs_path("/proc/%d/fd/%d", tid, atoi(e->d_name));
		found = e->d_name[0] != '.' && is_open_at(f, f->link.text);
	}
	closedir(d);
	return found;
}

static bool find_descriptor(struct truncated *f)
{
	for (const struct thread *t = tasks.threads; t; t = t->next)
		if ((!t->process || sim.realtime || t->tid == t->process->pid) && find_in_thread(f, t->tid))
			return true;
	return false;
}

void closes_check(void)
{
	size_t kept = 0;

	for (struct truncated *f = truncated; f < truncated + count; f++)
		if (!f->opened || is_open_at(f, f->link.text) || find_descriptor(f))
			truncated[kept++] = *f;
		else
			journal_closed(f->dev, f->ino);
	count = kept;
}

static struct truncated *find_file(const struct stat *st)
{
	for (size_t i = 0; i < count; i++)
		if (truncated[i].ino == st->st_ino && truncated[i].dev == st->st_dev)
			return &truncated[i];
	return nullptr;
}

void closes_opened(const struct stat *st)
{
	struct truncated *f = find_file(st);

	if (f)
		f->opened = true;
}

void closes_watch(const struct stat *st)
{
	if (find_file(st))
		return;
	MUST_RESERVE(truncated, room, count + 1);
	truncated[count++] = (struct truncated){ .dev = st->st_dev, .ino = st->st_ino };
}
