/*
 * unsynced, inside: the journal, which journal.c and names.c write and crash.c reads.
 *
 * DIRECTORY/journal is a sparse file, mapped: a head, then records in the order in which things were done.
 * DIRECTORY/saved.N is what a name led to that was taken away: a link to the file, or its copy where the
 * directory is of another file system.
 *
 *     DATA     before a write or a cut: the sectors at .. at + span of a file were `have` bytes, which follow, and zeros
 *     SIZE     before a change of it: the file was `at` bytes long
 *     PATH     where the file was when it was first written to
 *     MADE     a directory got a name: a file's, a link's or a directory's
 *     GONE     it lost one; what it led to is saved.N
 *     RENAMED  it was renamed; what the new name led to is saved.N
 *     FLUSHED  all that the records before it say of this file, or of names in this directory, is for good
 *     ALL      all of everything
 */
#ifndef UNSYNCED_INSIDE_H
#define UNSYNCED_INSIDE_H

#include "lib/format/unsynced/journal.h"
#include "lib/format/unsynced/unsynced.h"

#define JOURNAL_NAME "journal"
#define SAVED_NAME "saved"

enum {
	SECTOR_BYTES = 512,
	DATA_BYTES_MAX = 1 << 16,       /* in one record */
	BLIND_BYTES_MAX = 1 << 24,      /* a longer file that a mapping writes to is let be */
};
#define JOURNAL_BYTES_MAX (INT64_C(1) << 34)    /* a sparse file, and of unflushed changes alone */

struct journal_head { uint64_t tail; };         /* bytes of records */

enum record_kind {
	RECORD_DATA = 1, RECORD_SIZE, RECORD_PATH, RECORD_MADE, RECORD_GONE, RECORD_RENAMED, RECORD_FLUSHED, RECORD_ALL,
};

struct record {
	uint32_t kind, bytes;           /* with what follows it, a multiple of 8 */
	uint64_t dev, ino;              /* of the file */
	uint64_t dir, to_dir;           /* of names: inodes of their directories */
	uint64_t at, span, have;
	uint64_t saved;                 /* a number, or 0 */
	uint64_t mode;                  /* of a file whose name is gone */
	/* DATA: `have` bytes.  PATH, MADE, GONE: a path.  RENAMED: two, each with its NUL. */
};

static inline const char *record_text(const struct record *r)
{
	return (const char *)(r + 1);
}

static inline const struct record *record_next(const struct record *r)
{
	return (const struct record *)((const char *)r + r->bytes);
}

void journal_saved_path(char path[PATH_MAX], const char *directory, uint64_t saved);
/* Copies a regular file to a new one with the permissions of `mode`.  Returns 0 or an errno value. */
int journal_copy(const char *from, const char *to, uint64_t mode);

/* --- Between journal.c and names.c --- */

extern const char *journal_directory;

/* Appends a record with these fields, followed by the paths that are not NULL. */
void journal_put(struct record, const char *path, const char *to);
void journal_forget(dev_t, ino_t);      /* FLUSHED */
void journal_flush_names(dev_t, ino_t dir);
void journal_forget_names(void);
size_t journal_names(void);             /* that are not flushed */

#endif
