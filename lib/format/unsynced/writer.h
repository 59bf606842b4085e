/* writer: what the files that write the journal share. */
#ifndef UNSYNCED_WRITER_H
#define UNSYNCED_WRITER_H

#include "lib/format/unsynced/inside.h"

/* --- journal.c --- */

extern const char *journal_directory;
extern struct journal_head *journal_head;

void journal_put_paths(struct record fields, const char *path, const char *old, struct attributes lost);
void journal_put_freed(dev_t, ino_t, uint64_t saved);
void journal_renew_image(dev_t, ino_t);
bool journal_is_unflushed(dev_t, ino_t);        /* its data or its mode */

/* --- journal_names.c --- */

bool journal_has_names(void);           /* true if a change to a name is unflushed */
void journal_flush_names(const struct flush *);

/* --- failed.c --- */

/* Finds the records of failed writes in the journal. */
void failed_collect(void);
bool failed_any(void);
void failed_mark(const struct flush *, bool evicts);
/* Call this before a change to the bytes of a range is recorded. */
void failed_before_change(const char *path, const struct stat *, off_t from, off_t to);
/* Call this before the file gets untraced writes. */
void failed_before_mapping(const char *path, const struct stat *);
void failed_forget(dev_t, ino_t);

#endif
