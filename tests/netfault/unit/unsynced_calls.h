/* unsynced_calls: seeded sequences of file calls in the working directory, and descriptions of what it then holds. */
#ifndef UNIT_UNSYNCED_CALLS_H
#define UNIT_UNSYNCED_CALLS_H

#include "lib/core/kit/splitmix.h"
#include "tests/netfault/unit/unsynced_rig.h"

#include <errno.h>
#include <time.h>

enum { HANDLES = 3, FILE_BLOCKS = 16, FILE_BYTES = FILE_BLOCKS * BLOCK_BYTES, WRITE_BYTES = 3 * BLOCK_BYTES };
enum { FILE_NAMES = 5, NAMES = 7, CONTENTS_BYTES = 1024 };

static const char *const names[NAMES] = { "a", "b", "c", "d/a", "e/a", "d", "e" };

/* An open file.  Its descriptors are closed together, because the model only notices the last close. */
struct handle {
	int fd, direct, dsync;          /* 0: not open */
	char *map;
	unsigned changed;               /* a bit for each block that has changed since it was mapped or flushed */
};

struct sequence {
	uint64_t draws;
	bool real;                      /* it runs on the image; the model must guess what the kernel does by itself */
	FILE *log;                      /* or nullptr */
	bool mapped;                    /* any file has been mapped, so a reopened file may have stores */
	char letter;                    /* the data of the next write */
	struct handle handle[HANDLES];
};

static inline unsigned draw(struct sequence *s, unsigned n)
{
	return (unsigned)(splitmix_next(&s->draws) % n);
}

[[gnu::format(printf, 3, 4)]]
static inline void log_call(const struct sequence *s, const struct handle *h, const char *format, ...)
{
	va_list arguments;

	if (!s->log)
		return;
	va_start(arguments, format);
	fprintf(s->log, "  %c: ", h ? (char)('0' + (h - s->handle)) : '-');
	vfprintf(s->log, format, arguments);
	fputc('\n', s->log);
	va_end(arguments);
}

/* Half of the offsets are at the boundary of a block. */
static inline off_t draw_offset(struct sequence *s, unsigned blocks)
{
	const off_t at = (off_t)draw(s, blocks) * BLOCK_BYTES;

	return draw(s, 2) ? at : at + draw(s, BLOCK_BYTES / 100) * 100L;
}

static inline off_t draw_length(struct sequence *s)
{
	const off_t n = draw(s, 2) ? draw_offset(s, WRITE_BYTES / BLOCK_BYTES) : draw(s, 10) * 100L;

	return n ? n : BLOCK_BYTES;
}

static inline off_t size_of(const struct handle *h)
{
	return lseek(h->fd, 0, SEEK_END);
}

static inline unsigned blocks_of(off_t at, off_t n)
{
	return (1u << block_ceiling(at + n) / BLOCK_BYTES) - (1u << at / BLOCK_BYTES);
}

/* --- Calls on an open file --- */

static inline void call_close(struct sequence *s, struct handle *h)
{
	log_call(s, h, "close");
	need(!h->map || !munmap(h->map, FILE_BYTES));
	need((!h->direct || !close(h->direct)) && (!h->dsync || !close(h->dsync)) && !close(h->fd));
	*h = (struct handle){};
}

static inline void call_open(struct sequence *s, struct handle *h)
{
	const char *name = names[draw(s, draw(s, 3) ? 3 : FILE_NAMES)];
	const int flags = draw(s, 3) ? 0 : O_TRUNC;
	struct stat named, opened;

	for (struct handle *other = s->handle; other < s->handle + HANDLES; other++)
		if (other->fd && (other == h || (!stat(name, &named) && !fstat(other->fd, &opened) &&
						 named.st_ino == opened.st_ino)))
			call_close(s, other);
	log_call(s, h, "open %s%s", name, flags ? " O_TRUNC" : "");
	*h = (struct handle){ .fd = open(name, O_RDWR | O_CREAT | flags, 0600), .changed = s->mapped ? ~0u : 0 };
	if (h->fd < 0)
		h->fd = 0;
}

static inline void write_at(struct sequence *s, struct handle *h, int fd, const char *how, off_t at, off_t n)
{
	static alignas(BLOCK_BYTES) char bytes[WRITE_BYTES];

	if (at + n > FILE_BYTES)
		return;
	log_call(s, h, "%s %c*%jd at %jd", how, s->letter, (intmax_t)n, (intmax_t)at);
	memset(bytes, s->letter++, (size_t)n);
	need(pwrite(fd, bytes, (size_t)n, at) == n);
	h->changed |= blocks_of(at, n);
}

static inline int reopen(const struct handle *h, int *fd, int flags)
{
	if (!*fd)
		*fd = open(PROCFS_PATH("/proc/self/fd/%d", h->fd), O_WRONLY | flags);
	return *fd;
}

static inline void call_append(struct sequence *s, struct handle *h)
{
	write_at(s, h, h->fd, "append", size_of(h), draw_length(s));
}

static inline void call_write(struct sequence *s, struct handle *h)
{
	const off_t at = draw_offset(s, 3);

	write_at(s, h, h->fd, "write", at, draw_length(s));
}

static inline void call_dsync(struct sequence *s, struct handle *h)
{
	const off_t at = draw(s, 2) ? size_of(h) : draw_offset(s, 3);

	write_at(s, h, reopen(h, &h->dsync, O_DSYNC), "O_DSYNC", at, draw_length(s));
}

static inline void call_direct(struct sequence *s, struct handle *h)
{
	const off_t at = (off_t)draw(s, 4) * BLOCK_BYTES;

	if (reopen(h, &h->direct, O_DIRECT) < 0 && !s->real)
		h->direct = 0;          /* tmpfs has O_DIRECT only since Linux 6.6 */
	else
		write_at(s, h, h->direct, "O_DIRECT", at, (off_t)(1 + draw(s, 2)) * BLOCK_BYTES);
}

static inline void call_truncate(struct sequence *s, struct handle *h)
{
	const off_t size = draw_offset(s, 4);

	log_call(s, h, "truncate %jd", (intmax_t)size);
	need(!ftruncate(h->fd, size));
	h->changed |= blocks_of(size, 0);
}

static inline void call_fallocate(struct sequence *s, struct handle *h)
{
	static const int modes[] = { 0, 0, 0, FALLOC_FL_KEEP_SIZE, FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE,
				     FALLOC_FL_ZERO_RANGE };
	const int mode = modes[draw(s, sizeof(modes) / sizeof(*modes))];
	const off_t at = draw_offset(s, 2), n = draw_length(s);

	log_call(s, h, "fallocate mode %#x, %jd at %jd", (unsigned)mode, (intmax_t)n, (intmax_t)at);
	need(!fallocate(h->fd, mode, at, n) || (errno == EOPNOTSUPP && !s->real));     /* tmpfs cannot zero a range */
	h->changed |= blocks_of(at, n);
}

static inline void call_fsync(struct sequence *s, struct handle *h)
{
	const bool data = draw(s, 3);

	log_call(s, h, data ? "fdatasync" : "fsync");
	need(!(data ? fdatasync(h->fd) : fsync(h->fd)));
	h->changed = 0;
}

/* `hidden`: it stands for the kernel's own writeback. */
static inline void write_back(struct sequence *s, struct handle *h, bool hidden)
{
	const unsigned waits = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WAIT_AFTER;
	const unsigned flags = SYNC_FILE_RANGE_WRITE | (draw(s, 2) ? waits : 0);
	const off_t at = hidden ? 0 : draw(s, 2) * BLOCK_BYTES, n = draw(s, 2) ? 0 : draw_length(s);

	log_call(s, h, "%s flags %u, %jd at %jd", hidden ? "(writeback)" : "sync_file_range", flags, (intmax_t)n,
		 (intmax_t)at);
	need((hidden && !s->real) || !sync_file_range(h->fd, at, n, flags));
}

static inline void call_range(struct sequence *s, struct handle *h)
{
	write_back(s, h, false);
}

static inline void call_writeback(struct sequence *s, struct handle *h)
{
	write_back(s, h, true);
}

/* The journal cannot tell a store from the block's previous change, so only unchanged blocks get one. */
static inline void call_store(struct sequence *s, struct handle *h)
{
	const off_t at = draw_offset(s, 2), n = 50;

	if (at + n > size_of(h) || h->changed & blocks_of(at, n))
		return;
	if (!h->map)
		h->map = mmap(nullptr, FILE_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, h->fd, 0);
	need(h->map != MAP_FAILED);
	s->mapped = true;
	log_call(s, h, "store %c*%jd at %jd", s->letter, (intmax_t)n, (intmax_t)at);
	memset(h->map + at, s->letter++, (size_t)n);
	h->changed |= blocks_of(at, n);
}

static inline void call_msync(struct sequence *s, struct handle *h)
{
	const off_t at = (off_t)draw(s, 2) * BLOCK_BYTES;

	if (!h->map)
		return;
	log_call(s, h, "msync at %jd", (intmax_t)at);
	need(!msync(h->map + at, BLOCK_BYTES, MS_SYNC));
	h->changed &= ~blocks_of(at, BLOCK_BYTES);
}

/* --- Other calls, which may fail --- */

static inline void call_name(struct sequence *s, struct handle *h)
{
	const char *from = names[draw(s, 3)], *to = names[draw(s, draw(s, 2) ? 3 : FILE_NAMES)];
	const char *directory = names[FILE_NAMES + draw(s, 2)];

	(void)h;
	switch (draw(s, 10)) {
	case 0: log_call(s, nullptr, "link %s %s: %d", from, to, link(from, to)); break;
	case 1: log_call(s, nullptr, "unlink %s: %d", to, unlink(to)); break;
	case 2: case 3: log_call(s, nullptr, "mkdir %s: %d", directory, mkdir(directory, 0700)); break;
	case 4: log_call(s, nullptr, "rmdir %s: %d", directory, rmdir(directory)); break;
	case 5: log_call(s, nullptr, "rename d e: %d", rename("d", "e")); break;
	default: log_call(s, nullptr, "rename %s %s: %d", from, to, rename(from, to));
	}
}

static inline void call_syncfs(struct sequence *s, struct handle *h)
{
	log_call(s, nullptr, "syncfs");
	need(!syncfs(h->fd));
	for (int i = 0; i < HANDLES; i++)
		s->handle[i].changed = 0;
}

static inline void call_flush_directory(struct sequence *s, struct handle *h)
{
	(void)h;
	log_call(s, nullptr, "fsync .");
	flush_path(".");
}

/* Waits for a tick of the clock and for pending I/O, or rarely for the commit interval.  Or another process commits. */
static inline void call_wait(struct sequence *s, struct handle *h)
{
	const unsigned kind = draw(s, 200), wait_ms = kind ? 12 : 5500;

	(void)h;
	log_call(s, nullptr, kind < 100 ? "(wait %u ms)" : "(commit)", wait_ms);
	if (s->real && kind < 100)
		nanosleep(&(struct timespec){ wait_ms / 1000, wait_ms % 1000 * 1000000L }, nullptr);
	else if (s->real)
		flush_path("..");
}

/* Leaves its files open.  Each sequence uses only some kinds of calls, so that these interact more often. */
static inline void run_sequence(void *sequence)
{
	static void (*const calls[])(struct sequence *, struct handle *) = {
		call_open, call_close, call_append, call_append, call_append, call_write, call_write, call_dsync,
		call_direct, call_truncate, call_fallocate, call_fsync, call_fsync, call_range, call_writeback,
		call_store, call_store, call_msync, call_name, call_name, call_name, call_flush_directory, call_wait,
	};
	struct sequence *s = sequence;
	const uint64_t used = splitmix_next(&s->draws) | 1 << 2;
	const unsigned handles = 1 + draw(s, HANDLES);

	s->letter = 'A';
	for (unsigned i = 0; i < handles; i++) {
		call_open(s, &s->handle[i]);
		if (s->handle[i].fd && draw(s, 3))
			call_append(s, &s->handle[i]);
	}
	if (s->handle[0].fd && draw(s, 3))
		call_syncfs(s, &s->handle[0]);
	for (unsigned left = 3 + draw(s, 14); left;) {
		const unsigned kind = draw(s, sizeof(calls) / sizeof(*calls));
		struct handle *h = &s->handle[draw(s, handles)];

		if (!(used >> kind & 1))
			continue;
		(h->fd ? calls[kind] : call_open)(s, h);
		left--;
	}
}

/* --- States --- */

/* Runs of equal bytes, such as "A*100 0*3996"; "/" for a directory, and "-" for a missing name. */
struct contents { char text[CONTENTS_BYTES]; };
struct tree { struct contents of[NAMES]; };

static inline void describe(struct contents *c, const char *bytes, size_t n)
{
	int used = 0;

	c->text[0] = '\0';
	for (size_t at = 0, end = 0; at < n; at = end) {
		while (end < n && bytes[end] == bytes[at])
			end++;
		used += snprintf(c->text + used, sizeof(c->text) - (size_t)used, "%c*%zu ", bytes[at] ? bytes[at] : '0',
				 end - at);
		need(used < CONTENTS_BYTES);
	}
}

/* Returns the length, or -1 with errno set.  The bytes after the end are zeros. */
static inline ssize_t read_file(const char *path, char bytes[FILE_BYTES])
{
	const int fd = open(path, O_RDONLY);
	ssize_t n;

	memset(bytes, 0, FILE_BYTES);
	if (fd < 0)
		return -1;
	n = read(fd, bytes, FILE_BYTES);
	close(fd);
	return n;
}

static inline void read_tree(struct tree *tree)
{
	static char bytes[FILE_BYTES];

	memset(tree, 0, sizeof(*tree));
	for (int i = 0; i < NAMES; i++) {
		const ssize_t n = read_file(names[i], bytes);

		if (n < 0)
			strcpy(tree->of[i].text, access(names[i], F_OK) ? "-" : "/");
		else
			describe(&tree->of[i], bytes, (size_t)n);
	}
}

#endif
