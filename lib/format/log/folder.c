/*
 * folder: see folder.h
 *
 * There are two locks, which go with the process however it ends: flock(2) on the directory, which every release takes and
 * which holds on this machine alone, and fcntl(2) on an empty file in it, which NFS carries to the other machines.  The second
 * is lost when any descriptor of its file is closed, so only who has the first opens it, once.
 * In memory a file is a memfd, so that all code above is the same; each opening is a duplicate of it.
 */
#include "lib/format/log/folder.h"
#include "lib/base/err.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

/* What users store is nobody else's to read, whatever the umask says.  What is there already keeps its mode. */
enum { FOLDER_MODE = 0700 };

static const char *path_of(const struct folder *f)
{
	return f->path ? f->path : "memory";
}

void folder_say(const struct folder *f, const char *name, struct store_report *report, const char *fmt, ...)
{
	size_t room = sizeof(report->text);
	int len = snprintf(report->text, room, "'%s%s%s'", path_of(f), name ? "/" : "", name ? name : "");
	va_list args;

	va_start(args, fmt);
	if (len > 0 && (size_t)len < room)
		vsnprintf(report->text + len, room - (size_t)len, fmt, args);
	va_end(args);
}

bool folder_is_full(int error)
{
	return error == ENOSPC || error == EDQUOT;
}

bool folder_is_unreadable(int error)
{
	return error == EIO || error == EBADMSG || error == EUCLEAN;
}

bool folder_blames_file(int error)
{
	return error != EMFILE && error != ENFILE && error != ENOMEM && error != EINTR;
}

int folder_fail(const struct folder *f, const char *what, const char *name, struct store_report *report)
{
	report->no_room = folder_is_full(errno);
	report->unreadable = (!strcmp(what, "read") || !strcmp(what, "open")) && folder_is_unreadable(errno);
	snprintf(report->text, sizeof(report->text), "cannot %s '%s%s%s': %s", what, path_of(f), name ? "/" : "",
		 name ? name : "", regular_strerror(errno));
	return STORE_ESYSTEM;
}

int folder_fail_input(const struct folder *f, const char *what, const char *name, struct store_report *report)
{
	bool is_damage = folder_blames_file(errno);
	int rc = errno == REGULAR_EIRREGULAR ? STORE_ECORRUPT : STORE_ESYSTEM;

	folder_fail(f, what, name, report);
	report->unreadable = is_damage;
	return rc;
}

static int in_use(const struct folder *f, struct store_report *report)
{
	folder_say(f, NULL, report, " is in use by another process");
	return STORE_ELOCKED;
}

static int lock_everywhere(struct folder *f, struct store_report *report)
{
	static const char name[] = "lock";
	struct flock all = { .l_type = F_WRLCK, .l_whence = SEEK_SET };

	f->lock_fd = folder_open(f, name, O_RDWR | O_CREAT);
	/* The file is empty, so a damaged one is replaced. */
	if (f->lock_fd < 0 && folder_is_unreadable(errno) && !unlinkat(f->fd, name, 0))
		f->lock_fd = folder_open(f, name, O_RDWR | O_CREAT);
	if (f->lock_fd < 0)
		return folder_fail(f, "make", name, report);
	/* A file system without such locks is no network's. */
	if (!fcntl(f->lock_fd, F_SETLK, &all) || errno == EINVAL || errno == ENOSYS || errno == EOPNOTSUPP)
		return 0;
	return errno == EACCES || errno == EAGAIN ? in_use(f, report) : folder_fail(f, "lock", name, report);
}

static int open_directory(struct folder *f, struct store_report *report)
{
	if (mkdir(f->path, FOLDER_MODE) && errno != EEXIST)
		return folder_fail(f, "make", NULL, report);
	f->fd = open(f->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (f->fd < 0)
		return folder_fail(f, "open", NULL, report);
	if (!flock(f->fd, LOCK_EX | LOCK_NB))
		return lock_everywhere(f, report);
	return errno == EWOULDBLOCK ? in_use(f, report) : folder_fail(f, "lock", NULL, report);
}

int folder_init(struct folder *f, const char *path, struct store_report *report)
{
	int rc = 0;

	*f = (struct folder){ .fd = -1, .lock_fd = -1 };
	pthread_mutex_init(&f->lock, NULL);
	if (path) {
		f->path = must_strdup(path);
		rc = open_directory(f, report);
	}
	if (rc)
		folder_release(f);
	return rc;
}

void folder_release(struct folder *f)
{
	for (size_t i = 0; i < f->files; i++)
		close(f->memory[i].fd);
	free(f->memory);
	buf_release(&f->renamed);
	if (f->lock_fd >= 0)
		close(f->lock_fd);
	if (f->fd >= 0)
		close(f->fd);
	free(f->path);
	pthread_mutex_destroy(&f->lock);
}

/* --- In memory: all with the lock held --- */

static struct folder_memory *memory_find(const struct folder *f, const char *name)
{
	for (size_t i = 0; i < f->files; i++)
		if (!strcmp(f->memory[i].name, name))
			return &f->memory[i];
	errno = ENOENT;
	return NULL;
}

static struct folder_memory *memory_make(struct folder *f, const char *name)
{
	struct folder_memory *m;
	int fd = memfd_create(name, MFD_CLOEXEC);

	if (fd < 0)
		return NULL;
	MUST_RESERVE(f->memory, f->room, f->files + 1);
	m = &f->memory[f->files++];
	m->fd = fd;
	snprintf(m->name, sizeof(m->name), "%s", name);
	return m;
}

static int memory_open(struct folder *f, const char *name, int flags)
{
	struct folder_memory *m = memory_find(f, name);

	if (m && (flags & O_EXCL)) {
		errno = EEXIST;
		return -1;
	}
	if (!m && (flags & O_CREAT))
		m = memory_make(f, name);
	if (!m || ((flags & O_TRUNC) && ftruncate(m->fd, 0)))
		return -1;
	if (lseek(m->fd, 0, SEEK_SET))
		return -1;
	return fcntl(m->fd, F_DUPFD_CLOEXEC, 0);
}

static int memory_remove(struct folder *f, const char *name)
{
	struct folder_memory *m = memory_find(f, name);

	if (!m)
		return -1;
	close(m->fd);
	*m = f->memory[--f->files];
	return 0;
}

static int memory_rename(struct folder *f, const char *from, const char *to)
{
	if (!memory_find(f, from))
		return -1;
	memory_remove(f, to);
	snprintf(memory_find(f, from)->name, FOLDER_NAME_BYTES_MAX, "%s", to);
	return 0;
}

/* --- On a disk --- */

int folder_keep_foreign(struct folder *f, const char *name, const char *why)
{
	char kept[NAME_MAX + 1];
	struct store_report report;
	struct stat st;

	snprintf(kept, sizeof(kept), "%s.foreign", name);
	for (unsigned number = 2; !fstatat(f->fd, kept, &st, AT_SYMLINK_NOFOLLOW); number++)
		snprintf(kept, sizeof(kept), "%s.foreign.%u", name, number);
	if (renameat(f->fd, name, f->fd, kept))
		return -1;
	folder_say(f, name, &report, " %s, and is kept as '%s'", why, kept);
	pthread_mutex_lock(&f->lock);
	buf_add(&f->renamed, report.text, strlen(report.text) + 1);
	pthread_mutex_unlock(&f->lock);
	return 0;
}

bool folder_take_foreign_report(struct folder *f, struct store_report *report)
{
	*report = (struct store_report){};
	pthread_mutex_lock(&f->lock);
	if (f->renamed.len) {
		snprintf(report->text, sizeof(report->text), "%s", f->renamed.at);
		buf_drop(&f->renamed, strlen(report->text) + 1);
	}
	pthread_mutex_unlock(&f->lock);
	return *report->text;
}

/* Two threads may find the same file.  The second one must not rename the file that the first one has created since. */
static int keep_irregular(struct folder *f, const char *name)
{
	static pthread_mutex_t renaming = PTHREAD_MUTEX_INITIALIZER;
	int rc = 0;

	pthread_mutex_lock(&renaming);
	if (is_irregular_file(f->fd, name))
		rc = folder_keep_foreign(f, name, "is not a regular file");
	pthread_mutex_unlock(&renaming);
	return rc;
}

static int disk_open(struct folder *f, const char *name, int flags)
{
	int fd = regular_open(f->fd, name, flags);

	if (fd >= 0 || errno != REGULAR_EIRREGULAR || !(flags & O_CREAT) || keep_irregular(f, name))
		return fd;
	return regular_open(f->fd, name, flags);
}

static int disk_rename(struct folder *f, const char *from, const char *to)
{
	int rc = renameat(f->fd, from, f->fd, to);

	if (!rc || errno != EISDIR || keep_irregular(f, to))
		return rc;
	return renameat(f->fd, from, f->fd, to);
}

static int disk_remove(struct folder *f, const char *name)
{
	int rc = unlinkat(f->fd, name, 0);

	return rc && errno == EISDIR ? keep_irregular(f, name) : rc;
}

/* --- Both --- */

int folder_open(struct folder *f, const char *name, int flags)
{
	int fd;

	assert(strlen(name) < FOLDER_NAME_BYTES_MAX);
	if (f->fd >= 0)
		return disk_open(f, name, flags);
	pthread_mutex_lock(&f->lock);
	fd = memory_open(f, name, flags);
	pthread_mutex_unlock(&f->lock);
	return fd;
}

int folder_rename(struct folder *f, const char *from, const char *to)
{
	int rc;

	if (f->fd >= 0)
		return disk_rename(f, from, to);
	pthread_mutex_lock(&f->lock);
	rc = memory_rename(f, from, to);
	pthread_mutex_unlock(&f->lock);
	return rc;
}

int folder_remove(struct folder *f, const char *name)
{
	int rc;

	if (f->fd >= 0)
		return disk_remove(f, name);
	pthread_mutex_lock(&f->lock);
	rc = memory_remove(f, name);
	pthread_mutex_unlock(&f->lock);
	return rc;
}

int64_t folder_size(struct folder *f, const char *name)
{
	struct stat st;
	int fd = folder_open(f, name, O_RDONLY), rc = fd < 0 ? -1 : fstat(fd, &st);

	if (fd >= 0)
		close(fd);
	return rc ? -1 : st.st_size;
}

static int list_memory(struct folder *f, void (*name)(void *ctx, const char *), void *ctx)
{
	struct folder_memory *copy;
	size_t files;

	pthread_mutex_lock(&f->lock);
	files = f->files;
	copy = must_malloc(files * sizeof(*copy));
	if (files)
		memcpy(copy, f->memory, files * sizeof(*copy));
	pthread_mutex_unlock(&f->lock);
	for (size_t i = 0; i < files; i++)
		name(ctx, copy[i].name);
	free(copy);
	return 0;
}

int folder_list(struct folder *f, void (*name)(void *ctx, const char *), void *ctx)
{
	int fd, saved;
	DIR *dir;

	if (f->fd < 0)
		return list_memory(f, name, ctx);
	fd = openat(f->fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return -1;
	dir = fdopendir(fd);
	if (!dir) {
		close(fd);
		return -1;
	}
	for (const struct dirent *entry; errno = 0, (entry = readdir(dir));)
		name(ctx, entry->d_name);
	saved = errno;
	closedir(dir);
	errno = saved;
	return saved ? -1 : 0;
}

int folder_flush(const struct folder *f, int fd)
{
	return f->fd < 0 ? 0 : fdatasync(fd);
}

int folder_flush_names(const struct folder *f)
{
	return f->fd < 0 ? 0 : fsync(f->fd);
}
