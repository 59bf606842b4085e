/* Disk calls. Each one can be the last of the process, or fail, and stays in the journal until it is flushed. */
#include "lib/format/log/aside.h"
#include "tests/node/search/virtual/virtual.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

WRAP(pwrite);
WRAP(pwritev);
WRAP(fdatasync);
WRAP(fsync);
WRAP(openat);
WRAP(renameat);
WRAP(unlinkat);
WRAP(fstatat);

static struct journal *journal;
static uint32_t calls_left;
static int trip_errno;

void disk_take_order(void)
{
	if (order.trip) {
		calls_left = order.trip;
		trip_errno = order.trip_errno;
	}
	if (order.journals && !journal) {
		journal = mmap(nullptr, sizeof(*journal), PROT_READ | PROT_WRITE, MAP_SHARED, JOURNAL_FD, 0);
		assert(journal != MAP_FAILED);
	}
}

static bool fails(void)
{
	if (!calls_left || --calls_left)
		return false;
	if (!trip_errno) {
		witness_report();
		link_last_report();
		_exit(EXIT_TRIPPED);
	}
	errno = trip_errno;
	return true;
}

static struct disk_call *note(int fd, struct disk_call call)
{
	struct stat st;
	int failed = fstat(fd, &st);

	assert(!failed && journal->calls < JOURNAL_CALLS_MAX);
	call.inode = st.st_ino;
	call.size = (uint64_t)st.st_size;
	journal->call[journal->calls] = call;
	return &journal->call[journal->calls++];
}

/* --- Contents --- */

/* A node with a full disk takes the snapshot for a backup in a file without a name. */
static bool is_in_memory(int fd)
{
	struct stat st;

	return !fstat(fd, &st) && !st.st_nlink;
}

static void note_write(int fd, size_t len, off_t offset)
{
	struct disk_call *call = note(fd, (struct disk_call){ .kind = CALL_WRITE, .offset = (uint64_t)offset });
	ssize_t got;

	assert(journal->bytes + len <= JOURNAL_BYTES_MAX);
	got = pread(fd, journal->replaced + journal->bytes, len, offset);
	call->at = journal->bytes;
	call->bytes = got > 0 ? (uint32_t)got : 0;
	journal->bytes += call->bytes;
}

ssize_t wrap_pwrite(int fd, const void *from, size_t len, off_t offset)
{
	size_t fits;

	if (is_in_memory(fd))
		return real_pwrite(fd, from, len, offset);
	if (fails())
		return -1;
	fits = volume_fit(fd, len, offset);
	if (len && !fits) {
		errno = ENOSPC;
		return -1;
	}
	if (journal)
		note_write(fd, fits, offset);
	return real_pwrite(fd, from, fits, offset);
}

ssize_t wrap_pwritev(int fd, const struct iovec *parts, int count, off_t offset)
{
	size_t len = 0;

	for (int i = 0; i < count; i++)
		len += parts[i].iov_len;
	if (volume_fit(fd, len, offset) < len)
		return wrap_pwrite(fd, parts->iov_base, parts->iov_len, offset);
	if (fails())
		return -1;
	if (journal)
		note_write(fd, len, offset);
	return real_pwritev(fd, parts, count, offset);
}

/* The flush of a file does not make its name durable. */
int wrap_fsync(int fd)
{
	uint32_t kept = 0, bytes = 0;
	struct stat st;

	if (fails())
		return -1;
	if (!journal || fstat(fd, &st) || !st.st_nlink)
		return 0;
	for (const struct disk_call *call = journal->call; call < journal->call + journal->calls; call++) {
		if (call->inode == st.st_ino)
			continue;
		bytes = call->bytes ? call->at + call->bytes : bytes;
		journal->call[kept++] = *call;
	}
	journal->calls = kept;
	journal->bytes = bytes;
	return 0;
}

int wrap_fdatasync(int fd)
{
	return wrap_fsync(fd);
}

/* --- Names --- */

/* Returns the name of `dir` if it is a subdirectory for damaged files, and otherwise nullptr. */
static const char *subdirectory(int dir)
{
	static char path[PATH_MAX];
	const char *name;
	char link[32];
	ssize_t len;

	snprintf(link, sizeof(link), "/proc/self/fd/%d", dir);
	len = readlink(link, path, sizeof(path) - 1);
	path[len > 0 ? len : 0] = '\0';
	name = len > 0 ? strrchr(path, '/') + 1 : path;
	return strstr(name, "damaged") == name || strstr(name, ASIDE_KEPT) == name ? name : nullptr;
}

static void note_name(int dir, struct disk_call call, const char *name, const char *other)
{
	snprintf(call.name, sizeof(call.name), "%s", name);
	snprintf(call.other, sizeof(call.other), "%s", other);
	note(dir, call);
}

/* A second link beside the directory keeps the file for a power failure that brings it back. */
static void note_removal(int dir, const char *name)
{
	char kept[JOURNAL_NAME_BYTES];
	struct stat st;

	if (fstatat(dir, name, &st, 0))
		return;
	snprintf(kept, sizeof(kept), "../removed.%ju", (uintmax_t)st.st_ino);
	if (!linkat(dir, name, dir, kept, 0) || errno == EEXIST)
		note_name(dir, (struct disk_call){ .kind = CALL_REMOVE }, name, kept);
}

int wrap_openat(int dir, const char *name, int flags, ...)
{
	bool creates = flags & O_CREAT && dir != AT_FDCWD && faccessat(dir, name, F_OK, 0);
	va_list args;
	mode_t mode;
	int fd;

	va_start(args, flags);
	mode = flags & O_CREAT ? va_arg(args, mode_t) : 0;
	va_end(args);
	if (dir != AT_FDCWD && (*name != '.' || !subdirectory(dir)))
		volume_set_directory(dir);
	/* The reserve holds no data. Counting its creation would move the calls at which kept plans end a process. */
	if (creates && strcmp(name, "disk-reserve") && fails())
		return -1;
	if (creates && journal)
		note_name(dir, (struct disk_call){ .kind = CALL_CREATE }, name, "");
	fd = real_openat(dir, name, flags, mode);
	if (fd < 0 || dir == AT_FDCWD || !is_unopenable(fd))
		return fd;
	close(fd);
	errno = EBADMSG;
	return -1;
}

int wrap_renameat(int dir, const char *from, int to_dir, const char *to)
{
	char moved[JOURNAL_NAME_BYTES];

	if (fails())
		return -1;
	if (journal && dir != to_dir) {
		snprintf(moved, sizeof(moved), "%s/%s", subdirectory(to_dir), to);
		note_name(dir, (struct disk_call){ .kind = CALL_RENAME }, from, moved);
	} else if (journal) {
		note_removal(to_dir, to);
		note_name(dir, (struct disk_call){ .kind = CALL_RENAME }, from, to);
	}
	return real_renameat(dir, from, to_dir, to);
}

int wrap_unlinkat(int dir, const char *name, int flags)
{
	if (fails())
		return -1;
	if (journal && !subdirectory(dir))
		note_removal(dir, name);
	return real_unlinkat(dir, name, flags);
}

/* The real time of a change would make two runs of one plan differ. Every file counts as changed just now. */
int wrap_fstatat(int dir, const char *name, struct stat *st, int flags)
{
	int failed = real_fstatat(dir, name, st, flags);

	if (!failed)
		st->st_ctim = (struct timespec){ (time_t)(order.now_ns / SECOND), (long)(order.now_ns % SECOND) };
	return failed;
}
