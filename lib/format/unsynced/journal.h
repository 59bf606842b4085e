/*
 * journal: what is written of a program's changes to files, before (writes, lengths) or after (names) they are made.
 *
 * One process writes it, in the order in which things are done.  A descriptor is the writer's own, open for reading.
 * What cannot be noted, as more than 16 GiB are not flushed, ends the process with a message.
 */
#ifndef UNSYNCED_JOURNAL_H
#define UNSYNCED_JOURNAL_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>
#include <sys/types.h>

/* A new one, in a directory that is empty. */
void journal_open(const char *directory);

void journal_write(int fd, const struct stat *, off_t at, size_t n);    /* before: n bytes from `at` on */
void journal_cut(int fd, const struct stat *, off_t size);              /* before a change of length */
void journal_blind(int fd, const struct stat *);                        /* it will be written to unseen */
void journal_flush(const struct stat *);                                /* a file, or a directory */
void journal_flush_all(void);

/* Where a path leads, with its directory. */
struct place {
	char path[PATH_MAX];
	dev_t dev;
	ino_t dir;
	bool there, regular;            /* something is; `st` tells of it */
	struct stat st;
};

/* `path`, seen from `base` where it is relative.  False: it leads nowhere. */
bool journal_place(struct place *, const char *base, const char *path);
void journal_made(const struct place *);
/* Before what `place` leads to loses its name: a number for journal_gone, renamed or `unsave`. */
uint64_t journal_save(const struct place *);
void journal_gone(const struct place *, uint64_t saved);
void journal_renamed(const struct place *from, const struct place *to, uint64_t saved);
void journal_unsave(uint64_t saved);

#endif
