/* journal: records data, lengths and flushes. names.c records the changes to names. */
#include "lib/format/unsynced/inside.h"
#include "lib/base/err.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

const char *journal_directory;
static struct journal_head *journal;

/* The files with unflushed changes. When none is left, the journal restarts from its beginning. */
static struct seen {
	dev_t dev;
	ino_t ino;
	size_t records;                 /* of DATA and SIZE */
	bool noted;                     /* its path is in the journal */
	char *blind;                    /* its path, if it may get untraced writes; or NULL */
} *seen;
static size_t files, files_room;
static size_t live;                     /* the sum of seen[].records */

void journal_open(const char *directory)
{
	char path[PATH_MAX];
	void *at = MAP_FAILED;
	int fd;

	snprintf(path, sizeof(path), "%s/" JOURNAL_NAME, directory);
	fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd >= 0 && !ftruncate(fd, JOURNAL_BYTES_MAX))
		at = mmap(NULL, (size_t)JOURNAL_BYTES_MAX, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_NORESERVE, fd, 0);
	if (at == MAP_FAILED)
		die(EXIT_SYSTEM, "cannot make the journal '%s': %s", path, strerror(errno));
	close(fd);
	journal = at;
	journal_directory = must_strdup(directory);
}

/* --- Appending --- */

/* Starts a record with these fields and room for n more bytes.  The record counts once it is committed. */
static struct record *append(struct record fields, size_t n)
{
	struct record *r = (struct record *)((char *)(journal + 1) + journal->tail);
	size_t bytes = (sizeof(*r) + n + 7) / 8 * 8;

	if ((int64_t)(journal->tail + bytes + sizeof(*journal)) > JOURNAL_BYTES_MAX)
		die(EXIT_SYSTEM, "more than 16 GiB that the program wrote are not flushed");
	*r = fields;
	r->bytes = (uint32_t)bytes;
	return r;
}

/* Publishes a record atomically, because the process can be killed at any moment. */
static void commit(const struct record *r)
{
	__atomic_store_n(&journal->tail, journal->tail + r->bytes, __ATOMIC_RELEASE);
}

void journal_put(struct record fields, const char *path, const char *to)
{
	size_t n = path ? strlen(path) + 1 : 0, m = to ? strlen(to) + 1 : 0;
	struct record *r = append(fields, n + m);

	if (path)
		memcpy(r + 1, path, n);
	if (to)
		memcpy((char *)(r + 1) + n, to, m);
	commit(r);
}

/* --- What is not flushed --- */

static struct seen *find_file(dev_t dev, ino_t ino)
{
	for (size_t i = files; i-- > 0;)
		if (seen[i].ino == ino && seen[i].dev == dev)
			return &seen[i];
	return NULL;
}

static struct seen *file_of(const struct stat *st)
{
	struct seen *f = find_file(st->st_dev, st->st_ino);

	if (f)
		return f;
	for (size_t i = 0; i < files && !f; i++)
		if (!seen[i].records && !seen[i].blind)
			f = &seen[i];
	if (!f) {
		MUST_RESERVE(seen, files_room, files + 1);
		f = &seen[files++];
	}
	*f = (struct seen){ .dev = st->st_dev, .ino = st->st_ino };
	return f;
}

static void count(struct seen *f)
{
	f->records++;
	live++;
}

/* Finds the path of the descriptor's file. Returns false if that fails. */
static bool path_of(int fd, char path[PATH_MAX])
{
	char link[64];
	ssize_t len;

	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	len = readlink(link, path, PATH_MAX - 1);
	path[len < 0 ? 0 : len] = '\0';
	return len > 0;
}

static void note_path(struct seen *f, int fd)
{
	char path[PATH_MAX];

	if (f->noted || !path_of(fd, path))
		return;
	journal_put((struct record){ RECORD_PATH, .dev = f->dev, .ino = f->ino }, path, NULL);
	f->noted = true;
}

/* Saves the contents of the sectors between these sector-aligned offsets. */
static void put_data(struct seen *f, int fd, off_t size, off_t from, off_t to)
{
	while (from < to) {
		off_t span = to - from < DATA_BYTES_MAX || from >= size ? to - from : DATA_BYTES_MAX;
		off_t have = from >= size ? 0 : size - from < span ? size - from : span;
		struct record *r = append((struct record){ RECORD_DATA, .dev = f->dev, .ino = f->ino }, (size_t)have);
		ssize_t got = have ? pread(fd, r + 1, (size_t)have, from) : 0;

		if (got < 0)
			return;         /* this write cannot be undone */
		r->at = (uint64_t)from;
		r->span = (uint64_t)span;
		r->have = (uint64_t)got;
		commit(r);
		count(f);
		from += span;
	}
}

static void put_size(struct seen *f, off_t size)
{
	journal_put((struct record){ RECORD_SIZE, .dev = f->dev, .ino = f->ino, .at = (uint64_t)size }, NULL, NULL);
	count(f);
}

static off_t sector_down(off_t at)
{
	return at / SECTOR_BYTES * SECTOR_BYTES;
}

static off_t sector_up(off_t at)
{
	return sector_down(at + SECTOR_BYTES - 1);
}

void journal_write(int fd, const struct stat *st, off_t at, size_t n)
{
	struct seen *f;

	if (!n)
		return;
	f = file_of(st);
	note_path(f, fd);
	put_data(f, fd, st->st_size, sector_down(at), sector_up(at + (off_t)n));
	if (at + (off_t)n > st->st_size)
		put_size(f, st->st_size);
}

void journal_cut(int fd, const struct stat *st, off_t size)
{
	struct seen *f;

	if (size == st->st_size)
		return;
	f = file_of(st);
	note_path(f, fd);
	if (size < st->st_size)
		put_data(f, fd, st->st_size, sector_down(size), sector_up(st->st_size));
	put_size(f, st->st_size);
}

/* --- Files with untraced writes are saved whole --- */

static void put_image(struct seen *f, int fd, const struct stat *st)
{
	note_path(f, fd);
	put_data(f, fd, st->st_size, 0, sector_up(st->st_size));
	put_size(f, st->st_size);
}

void journal_blind(int fd, const struct stat *st)
{
	char path[PATH_MAX];
	struct seen *f;

	if (st->st_size > BLIND_BYTES_MAX || !path_of(fd, path))
		return;
	f = file_of(st);
	if (f->blind)
		return;
	f->blind = must_strdup(path);
	put_image(f, fd, st);
}

/* Saves the file again after a flush, because later writes are unflushed. */
static void see_again(struct seen *f)
{
	int fd = open(f->blind, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	struct stat st;

	if (fd >= 0 && !fstat(fd, &st) && st.st_ino == f->ino && st.st_dev == f->dev && st.st_size <= BLIND_BYTES_MAX) {
		put_image(f, fd, &st);
	} else {
		free(f->blind);
		f->blind = NULL;
	}
	if (fd >= 0)
		close(fd);
}

/* --- Flushes --- */

void journal_forget(dev_t dev, ino_t ino)
{
	struct seen *f = find_file(dev, ino);

	journal_put((struct record){ RECORD_FLUSHED, .dev = dev, .ino = ino }, NULL, NULL);
	if (f) {
		live -= f->records;
		f->records = 0;
	}
}

/* Empties the journal if a crash could undo nothing but untraced writes. */
static void begin_anew(void)
{
	size_t blind = 0;

	for (size_t i = 0; i < files; i++)
		blind += seen[i].blind ? seen[i].records : 0;
	if (live > blind || journal_names() || (blind && journal->tail < BLIND_BYTES_MAX))
		return;
	journal->tail = 0;
	live = 0;
	for (size_t i = 0; i < files; i++) {
		seen[i].records = 0;
		seen[i].noted = false;
		if (seen[i].blind)
			see_again(&seen[i]);
	}
}

void journal_flush(const struct stat *st)
{
	struct seen *f = find_file(st->st_dev, st->st_ino);

	journal_forget(st->st_dev, st->st_ino);
	if (S_ISDIR(st->st_mode))
		journal_flush_names(st->st_dev, st->st_ino);
	if (f && f->blind)
		see_again(f);
	begin_anew();
}

void journal_flush_all(void)
{
	journal_put((struct record){ .kind = RECORD_ALL }, NULL, NULL);
	journal_forget_names();
	live = 0;
	for (size_t i = 0; i < files; i++) {
		seen[i].records = 0;
		if (seen[i].blind)
			see_again(&seen[i]);
	}
	begin_anew();
}
