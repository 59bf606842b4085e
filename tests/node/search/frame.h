/*
 * What the conductor and a node of the search exchange.
 *
 * A node does nothing until it gets an order, followed by its input. It then does all that is due at the time of the
 * order, and sends a report, followed by its output. Output lines that begin with '!' come from virtual/witness.c.
 */
#ifndef SEARCH_FRAME_H
#define SEARCH_FRAME_H

#include "lib/base/write.h"
#include "lib/core/kit/splitmix.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>
#include <sys/uio.h>

#define MS UINT64_C(1000000)
#define SECOND UINT64_C(1000000000)
#define NEVER UINT64_MAX

enum { ORDERS_FD = 3, REPORTS_FD = 4, JOURNAL_FD = 5, EXIT_TRIPPED = 99 };

struct order {
	uint64_t now_ns;
	uint64_t seed;                  /* of this process */
	uint64_t boot_ns;               /* what the node's monotonic clock shows at time 0 */
	uint64_t epoch_ns;              /* the same of its real-time clock */
	uint64_t known;                 /* the conductor has the texts of the entries up to this index */
	uint64_t disk_ns;               /* the longest time of a piece of disk work */
	uint64_t disk_stalled_ns;       /* no disk work happens before this time */
	uint64_t program_ns;            /* the longest time of an answer of the --machine program */
	uint64_t program_stalled_ns;
	uint64_t usable_bytes;          /* what other programs leave to the files of the node; 0: no limit */
	uint32_t input_bytes;
	uint32_t turns;                 /* of the event loop, before other events get a chance */
	uint32_t trip;                  /* if not 0: the process ends at the n-th disk call from now */
	int trip_errno;                 /* if not 0: that call fails instead */
	int signal;
	bool input_ends, clogged, kills_program, measures, journals;
};

struct report {
	uint64_t wake_ns;
	uint64_t busy_ns;               /* how long the event loop has not rested */
	uint64_t commit;
	uint64_t flushed;               /* the last entry that is committed and on this disk */
	uint64_t persisted;             /* the last entry on this disk */
	uint64_t log_bytes;             /* that this process has appended */
	uint64_t durable_bytes;         /* those of them that it has flushed */
	uint64_t snapshot;              /* the index of the newest one */
	uint64_t epoch;                 /* a term, or the round of a ballot */
	uint64_t id;                    /* of the cluster */
	uint64_t heap_bytes;            /* if the order asks for it */
	uint64_t state_bytes;           /* in memory, as the node counts its keys, sessions, leases and registers */
	uint64_t register_bytes;        /* the part of that for the registers */
	uint64_t program_sum;
	uint64_t scrubs;                /* passes that this process has completed */
	uint64_t repaired;              /* repairs that it has completed */
	uint32_t output_bytes;
	bool serves;                    /* it has loaded its directory; otherwise the fields on its log and role are 0 */
	bool scrubbing;                 /* on request */
	bool repairs;                   /* it is replacing a damaged file */
	bool rejoins;
	bool leads;
	bool hands_over;                /* it leads, but takes no more requests */
	bool led;                       /* at some time since the last report */
	bool exits;
};

/* The journal lists the disk calls that a power failure can still undo. It outlives the process. */
enum { JOURNAL_CALLS_MAX = 8192, JOURNAL_BYTES_MAX = 16 << 20, JOURNAL_NAME_BYTES = 48 };

struct disk_call {
	enum { CALL_WRITE, CALL_CREATE, CALL_RENAME, CALL_REMOVE } kind;
	uint64_t inode;                 /* of the file for a write, else of the directory */
	uint64_t offset, size;          /* of a write: where it began, and the size of the file before */
	uint32_t at, bytes;             /* of a write: what it replaced, in `replaced` */
	char name[JOURNAL_NAME_BYTES];
	char other[JOURNAL_NAME_BYTES]; /* the path that has the file now, relative to the directory */
};

struct journal {
	uint32_t calls, bytes;
	struct disk_call call[JOURNAL_CALLS_MAX];
	char replaced[JOURNAL_BYTES_MAX];
};

/* A node cannot open a file with this bit, as if its inode were damaged. */
enum { UNOPENABLE_MODE = S_IXUSR };

static inline bool is_unopenable(int fd)
{
	struct stat st;

	return !fstat(fd, &st) && S_ISREG(st.st_mode) && st.st_nlink && st.st_mode & UNOPENABLE_MODE;
}

enum { VOLUME_BLOCK_BYTES = 512 };

static inline uint64_t volume_round_up(uint64_t bytes)
{
	return (bytes + VOLUME_BLOCK_BYTES - 1) / VOLUME_BLOCK_BYTES * VOLUME_BLOCK_BYTES;
}

/* The space that the files of a directory use, with those that a node has moved aside. */
static inline uint64_t volume_used_bytes(int parent, const char *path) /* NOLINT(misc-no-recursion) */
{
	DIR *dir = fdopendir(openat(parent, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC));
	uint64_t used = 0;
	struct stat st;

	if (!dir)
		return 0;
	for (const struct dirent *e; (e = readdir(dir));)
		if (*e->d_name != '.' && !fstatat(dirfd(dir), e->d_name, &st, 0))
			used += S_ISDIR(st.st_mode) ? volume_used_bytes(dirfd(dir), e->d_name) : volume_round_up((uint64_t)st.st_size);
	closedir(dir);
	return used;
}

/* Writes an order or a report, and its bytes. A write to a full pipe is cut short if the process is stopped meanwhile. */
static inline bool write_frame(int fd, const struct iovec parts[2])
{
	ssize_t written = writev(fd, parts, 2);
	size_t sent;

	/* The first part is shorter than PIPE_BUF, so it is written whole or not at all. */
	if (written < (ssize_t)parts[0].iov_len)
		return false;
	sent = (size_t)written - parts[0].iov_len;
	return sent == parts[1].iov_len || write_all(fd, (const char *)parts[1].iov_base + sent, parts[1].iov_len - sent);
}

static inline uint64_t random_below(uint64_t *state, uint64_t limit)
{
	return limit ? splitmix_next(state) % limit : 0;
}

/* FNV-1a. */
static inline uint64_t hash_bytes(const char *p, size_t len)
{
	uint64_t hash = UINT64_C(0xcbf29ce484222325);

	for (size_t i = 0; i < len; i++)
		hash = (hash ^ (unsigned char)p[i]) * UINT64_C(0x100000001b3);
	return hash;
}

/* The --machine program of the search. Its state and its answer depend on all commands so far. */
static inline uint64_t program_step(uint64_t sum, uint64_t command)
{
	return (sum * 31 + command) % 1000000007;
}

#endif
