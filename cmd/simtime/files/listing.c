/*
 * listing: emulates getdents64, because directory entries show inode numbers, and those in /proc show ids.
 *
 * On a host, the order must not depend on the file system.  The entries are sorted by a hash of their names, as on
 * ext4.  That hash is the descriptor's offset, so a listing can continue after entries were added or removed.
 * Processes and threads are sorted by their virtual ids, because the real ids wrap around.
 */
#include "cmd/simtime/files/metadata.h"
#include "cmd/simtime/files/names.h"
#include "cmd/simtime/files/opened.h"
#include "cmd/simtime/files/special.h"
#include "lib/base/buf.h"
#include "lib/core/kit/splitmix.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum order { ORDER_REAL, ORDER_HASH, ORDER_ID };

enum { FIRST_ID_OFFSET = 1 << 16 };     /* above the positions of the other entries in /proc */

/* "." and ".." come first.  Every file system accepts an offset of 31 bits. */
static off_t offset_of(const char *name)
{
	uint64_t hash = 0;

	if (!strcmp(name, ".") || !strcmp(name, ".."))
		return (off_t)strlen(name);
	while (*name)
		hash = splitmix_mix(hash + (unsigned char)*name++);
	return (off_t)(hash >> 34) + 3;
}

static int by_offset(const void *left, const void *right)
{
	const struct dirent *a = left, *b = right;

	if (a->d_off != b->d_off)
		return (int)(a->d_off - b->d_off);
	return strcmp(a->d_name, b->d_name);
}

static off_t offset_in(enum order order, const struct dirent *real, off_t position)
{
	int tid;

	if (order == ORDER_REAL)
		return real->d_off;
	if (order == ORDER_HASH)
		return offset_of(real->d_name);
	tid = atoi(real->d_name);
	if (!tid)
		return position;
	return FIRST_ID_OFFSET + (off_t)id_of(tid);
}

/* Appends the entries after the offset `at`, each as a whole struct dirent. */
static void read_entries(struct buf *all, DIR *dir, off_t at, enum order order)
{
	const bool sorts = order != ORDER_REAL;
	off_t position = 0;

	if (!sorts)
		seekdir(dir, at);
	for (const struct dirent *real; (real = readdir(dir));) {
		const off_t offset = offset_in(order, real, ++position);
		struct dirent e = { .d_ino = real->d_ino, .d_off = offset, .d_type = real->d_type };

		snprintf(e.d_name, sizeof(e.d_name), "%s", real->d_name);
		if (!sorts || e.d_off > at)
			buf_add(all, &e, sizeof(e));
	}
	if (sorts && all->len)
		qsort(all->at, all->len / sizeof(struct dirent), sizeof(struct dirent), by_offset);
}

/* Translates an entry of the directory at `path`.  Returns false if it is a process outside the run. */
static bool translate_entry(struct dirent *e, const char *path, bool has_ids)
{
	const int tid = has_ids ? atoi(e->d_name) : 0;
	char whole[FILE_PATH_BYTES];

	if (tid && (id_of(tid) < tasks.root->id || id_of(tid) == tid))
		return false;
	snprintf(whole, sizeof(whole), "%s/%s", path, e->d_name);
	e->d_ino = file_entry_number(whole, e->d_ino);
	if (tid)
		snprintf(e->d_name, sizeof(e->d_name), "%d", id_of(tid));
	e->d_reclen = (uint16_t)((offsetof(struct dirent, d_name) + strlen(e->d_name) + 8) / 8 * 8);
	return true;
}

void listing_read(struct thread *t, const char *path, bool in_proc)
{
	const uint64_t *args = t->call.args;
	off_t at = file_seek(t, 0, SEEK_CUR);
	DIR *dir = at < 0 ? nullptr : opendir(path);
	struct buf all = {}, out = {};
	char name[FILE_PATH_BYTES] = "";
	enum order order = sim.host && !in_proc ? ORDER_HASH : ORDER_REAL;
	size_t i, bytes = 0;

	if (!dir)
		return;
	if (in_proc) {
		seccomp_trap_lookups(t);
		procfs_readlink(name, sizeof(name), path);
		if (!strcmp(name, "/proc") || !strcmp(basename(name), "task"))
			order = ORDER_ID;
	}
	read_entries(&all, dir, at, order);
	closedir(dir);
	for (i = 0; i < all.len; i += sizeof(struct dirent)) {
		struct dirent *e = (struct dirent *)(all.at + i);

		if (translate_entry(e, path, order == ORDER_ID))
			buf_add(&out, e, e->d_reclen);
		if (out.len > (uint32_t)args[2])
			break;
		/* Entries with the same offset are returned together. */
		if (i + sizeof(*e) == all.len || e[1].d_off != e->d_off) {
			bytes = out.len;
			at = e->d_off;
		}
	}
	if (tracee_write(t, args[1], out.at, bytes)) {
		file_seek(t, at, SEEK_SET);
		if (bytes || i == all.len)
			call_return(t, (long)bytes);
		else
			call_return(t, -EINVAL);        /* the buffer is too small for one entry */
	} else {
		call_return(t, -EFAULT);
	}
	buf_release(&all);
	buf_release(&out);
}
