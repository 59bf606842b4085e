/*
 * deletion: frees the blocks of large files, in a thread that nothing else waits for.
 *
 * The kernel frees a file's blocks when it has lost both its last name and its last descriptor.  That takes seconds per
 * gigabyte.  So the store opens a file before it removes the name, and queues the descriptor here.  Each step truncates
 * the first file of the queue a little and flushes it, so that a flush of the log finds at most one step's work ahead
 * of it in the file system's journal and in the disk's queue.
 */
#include "lib/base/err.h"
#include "lib/format/log/inside.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
	INLINE_BYTES = 256 << 10,       /* the calling thread frees this much itself */
	STEP_BYTES = 8 << 20,
};

void deletion_init(struct deletions *d)
{
	pthread_mutex_init(&d->queue_lock, nullptr);
	pthread_mutex_init(&d->step_lock, nullptr);
}

void deletion_release(struct store *s)
{
	struct deletions *d = &s->deletions;

	while (store_wants_deletion(s))
		store_delete_step(s);
	free(d->queue);
	pthread_mutex_destroy(&d->queue_lock);
	pthread_mutex_destroy(&d->step_lock);
}

/* --- Queueing --- */

static void enqueue(struct deletions *d, struct deletion file)
{
	pthread_mutex_lock(&d->queue_lock);
	MUST_RESERVE(d->queue, d->room, d->count + 1);
	d->queue[d->count] = file;
	d->count++;
	pthread_mutex_unlock(&d->queue_lock);
}

void store_close_file(struct store *s, int fd)
{
	int saved = errno;
	struct stat st;

	if (fd < 0)
		return;
	/* A store in memory has no other thread. */
	if (s->folder.fd >= 0 && !fstat(fd, &st) && !st.st_nlink && st.st_size > INLINE_BYTES)
		enqueue(&s->deletions, (struct deletion){ .fd = fd, .size = (uint64_t)st.st_size });
	else
		close(fd);
	errno = saved;
}

int deletion_remove(struct store *s, const char *name)
{
	int rc = origin_keep_foreign(s, name), fd;

	if (rc)
		return rc < 0 ? rc : 0;
	fd = folder_open(&s->folder, name, O_RDONLY);
	do
		rc = folder_remove(&s->folder, name);
	while (rc && space_make_room(s, STORE_BLOCK_BYTES));
	store_close_file(s, fd);
	return rc;
}

void deletion_trim(struct store *s, struct file *f, uint64_t keep)
{
	if (f->filled - keep > INLINE_BYTES) {
		enqueue(&s->deletions, (struct deletion){ .fd = f->fd, .size = f->filled, .keep = keep, .may_truncate = true });
		f->fd = -1;
	} else {
		(void)!ftruncate(f->fd, (off_t)keep);
		file_close(f);
	}
}

/* --- Freeing --- */

/*
 * A backup or another program may still read the file.  The kernel grants a write lease only if nobody else has it
 * open.  It does not count the creator of a file in memory, so only the files of the directory qualify.
 */
static bool is_only_user(const struct store *s, int fd)
{
	struct stat file, directory;

	if (fstat(fd, &file) || fstat(s->folder.fd, &directory) || file.st_dev != directory.st_dev)
		return false;
	/* The default signal for a broken lease would end the process. */
	return !fcntl(fd, F_SETSIG, SIGURG) && !fcntl(fd, F_SETLEASE, F_WRLCK) && !fcntl(fd, F_SETLEASE, F_UNLCK);
}

static void reopen_for_writing(struct deletion *file)
{
	char path[32];
	int fd;

	snprintf(path, sizeof(path), "/proc/self/fd/%d", file->fd);
	fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd < 0)
		return;
	close(file->fd);
	file->fd = fd;
}

/* Returns true if the file needs another step.  If it cannot be truncated, the last close frees all of it. */
static bool shrink(const struct store *s, struct deletion *file)
{
	file->size = file->size - file->keep > STEP_BYTES ? file->size - STEP_BYTES : file->keep;
	if (file->size && !file->may_truncate) {
		reopen_for_writing(file);
		file->may_truncate = is_only_user(s, file->fd);
	}
	if (file->may_truncate && !ftruncate(file->fd, (off_t)file->size) && file->size > file->keep &&
	    !folder_flush(&s->folder, file->fd))
		return true;
	close(file->fd);
	return false;
}

bool store_wants_deletion(const struct store *s)
{
	return s->deletions.count > 0;
}

/* The file stays in the queue during its step, so that store_measure reports it. */
static void step_first(struct store *s)
{
	struct deletions *d = &s->deletions;
	struct deletion file;
	bool remains;

	pthread_mutex_lock(&d->queue_lock);
	file = d->queue[0];
	pthread_mutex_unlock(&d->queue_lock);
	remains = shrink(s, &file);
	pthread_mutex_lock(&d->queue_lock);
	if (remains)
		d->queue[0] = file;
	else
		memmove(d->queue, d->queue + 1, --d->count * sizeof(*d->queue));
	pthread_mutex_unlock(&d->queue_lock);
}

void store_delete_step(struct store *s)
{
	pthread_mutex_lock(&s->deletions.step_lock);
	if (store_wants_deletion(s))
		step_first(s);
	pthread_mutex_unlock(&s->deletions.step_lock);
}
