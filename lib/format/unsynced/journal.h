/*
 * journal: records a program's file changes: writes and lengths before the change, names after it.
 *
 * One process writes the journal, in the order of the changes. It exits with a message if a change cannot be recorded,
 * as when more than 16 GiB are unflushed.
 */
#ifndef UNSYNCED_JOURNAL_H
#define UNSYNCED_JOURNAL_H

#include "lib/format/unsynced/unsynced.h"

#include <limits.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>
#include <sys/types.h>

enum record_kind {                      /* see inside.h */
	RECORD_DATA = 1, RECORD_SIZE, RECORD_CUT, RECORD_PATH, RECORD_MODE, RECORD_MADE, RECORD_GONE, RECORD_RENAMED,
	RECORD_SWAPPED, RECORD_FREED, RECORD_FLUSHED, RECORD_RANGE, RECORD_ALL, RECORD_WRITEBACK, RECORD_CLOSED,
};

/* Creates or continues the journal in a directory. `now_ns` points to the virtual time, or is nullptr in real time. */
void journal_open(const char *directory, const uint64_t *now_ns);
/* Raises the size up to which mapped files are saved from 64 MiB to 1 GiB.  Each flush of such a file then copies it. */
void journal_allow_large_mappings(void);
/* Records that the program makes a change that cannot be undone. */
void journal_note_gap(enum unsynced_gap);
/* Records a refused call, after which the program may have taken another path.  The text has no newline. */
void journal_note_refusal(const char *text);

/* Each `path` is a descriptor's link in /proc, or any other path of the regular file. */
void journal_write(const char *path, const struct stat *, off_t at, size_t n);  /* before n bytes are written at `at` */
void journal_blind(const char *path, const struct stat *);                      /* before untraced writes (mmap) */
/* Before a change of permissions.  This path is canonical, and the file may be of any type. */
void journal_mode(const char *path, const struct stat *);

/* The effects of truncate or fallocate on a range. */
enum {
	CUT_TRUNCATES = 1,              /* the file ends at its start */
	CUT_PUNCHES = 2,                /* its contents are discarded */
	CUT_ALLOCATES = 4,              /* it gets blocks */
	CUT_EXTENDS = 8,                /* the file reaches at least to its end */
};
/* Before the call.  A truncation ignores `to`. */
void journal_cut(const char *path, const struct stat *, unsigned how, off_t from, off_t to);
/* After the first close that follows a truncation to length 0. */
void journal_closed(dev_t, ino_t);

enum {
	FLUSH_DATA = 1,                 /* as fdatasync */
	FLUSH_DIRECTORY = 2,
};

/* A flush of a file or directory.  It covers the changes that were made before the flush began. */
struct flush {
	dev_t dev;                      /* 0: all files and directories */
	ino_t ino;
	off_t from, to;                 /* to 0: up to the file's end */
	uint64_t began;                 /* from journal_mark */
	unsigned flags;
	bool writeback;                 /* it only writes pages back, and `flags` has those of sync_file_range */
};
uint64_t journal_mark(void);
void journal_flush(const struct flush *);
/*
 * Records a flush of a file that has failed.  Later flushes skip its data, which is lost when it leaves the cache: at a
 * power failure, at journal_evict or, if `evicts`, before the file's next change.  A file with untraced writes loses nothing.
 */
void journal_flush_failed(const struct flush *, bool evicts);
/* Drops the file's clean pages from the cache, so that reads show what the disk holds. */
void journal_evict(const char *path, const struct stat *);
/* Separates a new file from an earlier file that had the same inode number. */
void journal_fresh(const struct stat *);

/* A canonical path and its parent directory. */
struct place {
	char path[PATH_MAX];
	dev_t dev;
	ino_t dir;
	bool there;                     /* the file exists, and `st` describes it */
	struct stat st;
};

/* A change to names.  MADE and GONE have the same place twice. */
struct naming {
	enum record_kind kind;
	bool linked;                    /* MADE: the file existed before */
	struct place from, to;
	uint64_t saved;
	uint64_t tag;                   /* the caller's, for the callback of unsynced_crash */
};

/* Resolves `path`, relative to `base` unless it is absolute. Returns false if it cannot be resolved. */
bool journal_place(struct place *, const char *base, const char *path);
void journal_save(struct naming *);     /* before the call: saves the file that is to lose its name */
void journal_named(const struct naming *, bool succeeded);      /* after the call */
/* Replaces a file's removed, absolute path with a hard link beside it or below the working directory.  Returns false if there is none. */
bool journal_find_link(const struct stat *, char path[PATH_MAX]);

#endif
