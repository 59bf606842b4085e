/*
 * unsynced, inside: the format of the undo journal, which journal.c writes and crash.c reads.
 *
 * DIRECTORY/journal is a mapped sparse file: a header, then records in the order of the changes. DIRECTORY/saved.N
 * preserves a file that lost its name: a hard link, or a copy if DIRECTORY is on another file system.
 *
 *     DATA     before a write or truncation: the sectors from `at` to at + span held the next `have` bytes, then zeros
 *     SIZE     before a write extends the file: the file had `at` bytes, and will have at most `span`
 *     CUT      the same before truncate or fallocate, which affects the bytes between `from` and `to`
 *     PATH     the file's path at its first write.  It also directly precedes each record with a saved.N
 *     MODE     before a change of permissions: the file had these attributes
 *     MADE     a file, link or directory was created, and had `span` bytes
 *     GONE     a name was removed; its file is saved.N
 *     RENAMED  a name was changed; the file that it replaced is saved.N
 *     SWAPPED  two names were exchanged
 *     FREED    the inode number can belong to another file from here on; the old file's copy, if any, is saved.N
 *     FLUSHED  this file's data, or the names in this directory, are durable up to the time `have`
 *     RANGE    the same for the data from `at` to at + span
 *     ALL      all records up to the time `have` are durable
 *     WRITEBACK  sync_file_range or a direct write, on a RANGE.  A span of 0 reaches to the file's end
 *     CLOSED   the file was closed for the first time after a truncation to length 0
 *
 * A directory that lost its name also has a number N, but no saved.N.  DIRECTORY/wrote.HASH exists for each inode and
 * path that the node has written, and outlives the journal.  So does DIRECTORY/lost, an array of struct unsynced_lost.
 * DIRECTORY/refused has a line for each call that unsynced_read_refusals reports.
 */
#ifndef UNSYNCED_INSIDE_H
#define UNSYNCED_INSIDE_H

#include "lib/format/unsynced/extents.h"
#include "lib/format/unsynced/journal.h"
#include "lib/format/unsynced/unsynced.h"

#include <string.h>

#define JOURNAL_NAME "journal"
#define SAVED_NAME "saved"
#define WROTE_NAME "wrote"
#define LOST_NAME "lost"
#define REFUSED_NAME "refused"

enum {
	SECTOR_BYTES = 512,
	BLOCK_BYTES = 4096,
	DATA_BYTES_MAX = 1 << 16,       /* in one record */
};
#define JOURNAL_BYTES_MAX (INT64_C(1) << 34)    /* sparse; only unflushed changes */
#define OFFSET_MAX (INT64_MAX - BLOCK_BYTES + 1)
/* Writes within one tick of the kernel's clock can have the same modification time. */
#define TICK_NS UINT64_C(10000000)

/* Flags of records.  journal.h has those that its callers choose. */
enum {
	DATA_PART = 1,                  /* it belongs to the preceding SIZE or CUT */
	DATA_IMAGE = 2,                 /* untraced writes may follow */
	DATA_CUT = 4,                   /* a part of a CUT */
	DATA_FAILED = 8,                /* its flush has failed, so the write is only in the cache (failed.c) */
	DATA_EVICTS = 16,               /* and leaves the cache before the file's next change */
	DATA_REDIRTIED = 32,            /* it had DATA_FAILED until a later write to its page */
	CHANGE_SAME_TICK = 64,          /* of DATA, SIZE or CUT: it closely follows a change that a clone may have left out */
	MADE_LINK = 1,
};

struct journal_head {
	uint64_t tail;                  /* bytes of records */
	uint64_t last_ns, last_saved;
	uint64_t began_ns;              /* when the journal was last emptied */
	uint64_t gaps;                  /* as unsynced_gaps returns them */
	uint64_t timed;                 /* nonzero: the records have virtual times */
	uint64_t is_pruned;             /* nonzero in a clone */
};

/* The undo restores these attributes after it has changed or recreated a file. */
struct attributes {
	uint32_t mode, uid, gid;
	struct timespec modified;
	uint64_t tag;                   /* of the naming */
};

struct record {
	uint32_t kind, bytes;           /* bytes: including the payload; a multiple of 8 */
	uint64_t ns;                    /* strictly increasing */
	uint64_t dev, ino;              /* of the file */
	union {
		struct { uint64_t dir, to_dir; };       /* for a name: the inodes of its old and new directory */
		struct { uint64_t from, to; };          /* CUT and DATA: the exact bytes of the call */
	};
	uint64_t at, span, have;
	uint64_t saved;                 /* the N of saved.N, or 0 */
	uint32_t flags;
	uint32_t extent;                /* DATA: the extent_kind of its blocks before the change */
	/*
	 * DATA: `have` bytes.  PATH to SWAPPED: the new and the old path, each with its NUL.  These records end with
	 * the attributes of the file that has lost its name.
	 */
};

static inline uint64_t larger(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

static inline off_t block_floor(off_t at)
{
	return at / BLOCK_BYTES * BLOCK_BYTES;
}

static inline off_t block_ceiling(off_t at)
{
	return at < OFFSET_MAX ? block_floor(at + BLOCK_BYTES - 1) : OFFSET_MAX;
}

static inline const char *record_text(const struct record *r)
{
	return (const char *)(r + 1);
}

static inline bool record_changes_contents(const struct record *r)
{
	return r->kind == RECORD_DATA || r->kind == RECORD_SIZE || r->kind == RECORD_CUT;
}

static inline bool record_changes_names(const struct record *r)
{
	return r->kind == RECORD_MADE || r->kind == RECORD_GONE || r->kind == RECORD_RENAMED || r->kind == RECORD_SWAPPED;
}

static inline bool record_has_paths(const struct record *r)
{
	return r->kind == RECORD_PATH || r->kind == RECORD_MODE || record_changes_names(r);
}

static inline const char *record_old_path(const struct record *r)
{
	return record_text(r) + strlen(record_text(r)) + 1;
}

static inline const struct record *record_next(const struct record *r)
{
	return (const struct record *)((const char *)r + r->bytes);
}

static inline const struct attributes *record_attributes(const struct record *r)
{
	return (const struct attributes *)record_next(r) - 1;
}

static inline bool record_resizes(const struct record *r)
{
	return r->kind == RECORD_SIZE || r->kind == RECORD_CUT;
}

/* True for the first record of a write, truncation or allocation.  An image is not a call. */
static inline bool record_sets_time(const struct record *r)
{
	if (r->kind == RECORD_DATA)
		return !(r->flags & (DATA_IMAGE | DATA_PART));
	return record_resizes(r) && r->span != OFFSET_MAX;
}

/* Such a record has the time of the call's start in `have`. */
static inline bool record_is_flush(const struct record *r)
{
	return r->kind == RECORD_FLUSHED || r->kind == RECORD_RANGE || r->kind == RECORD_ALL || r->kind == RECORD_WRITEBACK;
}

static inline bool record_has_failed(const struct record *r)
{
	return r->kind == RECORD_DATA && r->flags & DATA_FAILED;
}

/* Maps the journal, which is opened with `flags`.  Returns nullptr with errno set on failure. */
struct journal_head *journal_map(const char *directory, int flags);
void journal_unmap(struct journal_head *);
/* The size of that mapping: JOURNAL_BYTES_MAX, or less under a limit on the address space or on files. */
size_t journal_capacity(void);
/* Opens a file for the journal's purposes, even if its mode forbids that.  The path may be a link in /proc. */
int journal_open_file(const char *path, const struct stat *, int flags);
/* A path in the journal's directory.  As a result, it is valid until the end of the calling statement. */
struct journal_path { char text[PATH_MAX]; };
struct journal_path journal_wrote_path(const char *directory, uint64_t ino, const char *file);
struct journal_path journal_saved_path(const char *directory, uint64_t saved);
/* Gives a file a second name, or copies it if that fails.  `to` must not exist.  Returns 0 or an errno value. */
int journal_link(const char *from, const char *to);
/* The same, but always copies.  The file is not a directory. */
int journal_copy(const char *from, const char *to, const struct stat *);
struct attributes attributes_of(const struct stat *);
/* Sets the attributes as far as this user may.  A symbolic link is not followed. */
void attributes_set(const char *path, struct attributes);

/* Extends the range to include the bytes of a write, if there are any. */
void range_include(struct unsynced_range *, uint64_t from, uint64_t to, uint64_t ns);
void losses_append(const char *directory, const struct unsynced_lost *);
/* Gives the record's bytes their old contents, in a file of this size.  Extends `lost` by them. */
void failed_restore(const struct record *, int fd, uint64_t size, struct unsynced_range *lost);

#endif
