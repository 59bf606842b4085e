/* files: see files.h */
#include "cmd/netfault/damage/files.h"
#include "lib/base/err.h"
#include "lib/base/path.h"
#include "lib/base/walk.h"
#include "lib/format/plan/plan.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

enum { READ_BYTES = 1 << 16 };

int host_file_open(const struct host_file *f)
{
	const int flags = O_RDWR | O_NOFOLLOW | O_CLOEXEC;
	int fd = open(f->path, flags);
	struct stat st;

	if (fd >= 0 || errno != EACCES || lstat(f->path, &st) || chmod(f->path, S_IRUSR | S_IWUSR))
		return fd;
	fd = open(f->path, flags);
	(void)chmod(f->path, st.st_mode & ~(mode_t)S_IFMT);
	return fd;
}

bool host_file_remove(const struct host_file *f)
{
	char *copy = must_strdup(f->path);
	const char *directory = dirname(copy);
	bool is_removed = !unlink(f->path);
	struct stat st;

	if (!is_removed && errno == EACCES && !stat(directory, &st) && !chmod(directory, S_IRWXU)) {
		is_removed = !unlink(f->path);
		(void)chmod(directory, st.st_mode & ~(mode_t)S_IFMT);
	}
	free(copy);
	return is_removed;
}

/* --- Written bytes --- */

struct scan { uint64_t count, last; };

/* Counts up to `most` written bytes.  `last` is the offset of the last one counted. */
static struct scan scan_written(const struct host_file *f, uint64_t most)
{
	static char bytes[READ_BYTES], zeros[READ_BYTES];
	const int fd = open(f->path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	struct scan scan = {};
	ssize_t got;

	if (fd < 0)
		return scan;
	for (off_t at = 0; scan.count < most && (at = lseek(fd, at, SEEK_DATA)) >= 0; at += got) {
		got = read(fd, bytes, sizeof(bytes));
		if (got <= 0)
			break;
		if (!memcmp(bytes, zeros, (size_t)got))
			continue;
		for (ssize_t i = 0; i < got && scan.count < most; i++)
			if (bytes[i])
				scan = (struct scan){ scan.count + 1, (uint64_t)(at + i) };
	}
	close(fd);
	return scan;
}

uint64_t host_file_find_written(const struct host_file *f, uint64_t n)
{
	return scan_written(f, n + 1).last;
}

/* --- The list --- */

static bool is_own(const struct host_files *all, const struct walk_entry *e)
{
	const struct inode *inode;

	if (e->visit != WALK_FILE || e->error || !S_ISREG(e->stat.st_mode))
		return false;
	inode = inodes_find(all->inodes, e->stat.st_dev, e->stat.st_ino);
	return inode && inode->creator == all->host && inode->number && !inode->removed;
}

static int compare_names(const void *one, const void *other)
{
	const struct host_file *a = one, *b = other;

	return strcmp(a->name, b->name);
}

static void add_file(struct host_files *all, const struct walk_entry *e, const char *name)
{
	struct host_file f = { .path = must_strdup(e->path), .name = must_strdup(name), .size = (uint64_t)e->stat.st_size };

	f.written = scan_written(&f, UINT64_MAX).count;
	MUST_RESERVE(all->file, all->room, all->count + 1);
	all->file[all->count++] = f;
}

void host_files_add(struct host_files *all, const char *directory, const char *prefix)
{
	struct buf name = {};
	struct walk walk;

	walk_init(&walk, directory, WALK_ONE_DEVICE);
	for (const struct walk_entry *e; (e = walk_next(&walk));) {
		if (!is_own(all, e) || (uint64_t)e->stat.st_size < all->size_min)
			continue;
		name.len = 0;
		buf_printf(&name, "%s%s%c", prefix, e->path + strlen(directory) + 1, '\0');
		if (!*all->pattern || plan_file_matches(all->pattern, name.at))
			add_file(all, e, name.at);
	}
	walk_release(&walk);
	buf_release(&name);
	if (all->count)
		qsort(all->file, all->count, sizeof(*all->file), compare_names);
}

void host_files_release(struct host_files *all)
{
	for (size_t i = 0; i < all->count; i++) {
		free(all->file[i].path);
		free(all->file[i].name);
	}
	free(all->file);
}
