/*
 * folder: the one directory of a store, locked, or a folder of memory files in its place.
 *
 * Names are without a slash.  Calls return as the system calls they stand for do, -1 and errno;
 * where a report is given, STORE_ESYSTEM and a sentence with the path.  Any thread may call.
 *
 * An irregular file (regular.h) is never read or written.  One that is in the way of a new file becomes NAME.foreign.  So does a
 * directory that is to be removed or replaced, because its contents are not the node's.
 */
#ifndef LOG_FOLDER_H
#define LOG_FOLDER_H

#include "lib/base/buf.h"
#include "lib/format/log/regular.h"
#include "lib/format/log/store.h"

#include <pthread.h>

enum { FOLDER_NAME_BYTES_MAX = 48 };    /* of a file, its end counted */

struct folder_memory { char name[FOLDER_NAME_BYTES_MAX]; int fd; };

struct folder {
	char *path;                     /* as the user wrote it */
	int fd;                         /* -1: in memory */
	int lock_fd;                    /* of the file that is locked for other machines, too */
	pthread_mutex_t lock;           /* of the table and of `renamed` */
	struct folder_memory *memory;
	size_t files, room;
	struct buf renamed;             /* the pending reports of folder_keep_foreign, each with its NUL */
};

/* Makes the directory if it is missing and locks it; path NULL: in memory.  On failure nothing is left to close. */
__attribute__((warn_unused_result))
int folder_init(struct folder *, const char *path, struct store_report *);
void folder_release(struct folder *);

/* As regular_open.  In memory all who open a name share the place that read(2) goes on from. */
int folder_open(struct folder *, const char *name, int flags);
__attribute__((warn_unused_result))
int folder_rename(struct folder *, const char *from, const char *to);
int folder_remove(struct folder *, const char *name);
int64_t folder_size(struct folder *, const char *name);
/* Every name in it. */
__attribute__((warn_unused_result))
int folder_list(struct folder *, void (*name)(void *ctx, const char *), void *ctx);

/* Renames the file to NAME.foreign, with a number if that name is taken.  `why` follows the file's path in the report. */
[[nodiscard]]
int folder_keep_foreign(struct folder *, const char *name, const char *why);
/* Takes the oldest report of such a renaming.  Returns false if there is none. */
bool folder_take_foreign_report(struct folder *, struct store_report *);

/* A file's bytes to the disk; the names in the folder. */
__attribute__((warn_unused_result))
int folder_flush(const struct folder *, int fd);
__attribute__((warn_unused_result))
int folder_flush_names(const struct folder *);

/* `'PATH/NAME'` and what follows of it; name NULL: the folder itself. */
__attribute__((format(printf, 4, 5)))
void folder_say(const struct folder *, const char *name, struct store_report *, const char *fmt, ...);

/* Does this errno mean that the disk, or the user's quota, is full? */
bool folder_is_full(int error);
/* Does this errno mean that the disk or the file system has lost the data? */
bool folder_is_unreadable(int error);
/* Of the errno of an open or a read.  A lack of descriptors or of memory says nothing about the file. */
bool folder_blames_file(int error);

/* `cannot WHAT 'PATH/NAME': CAUSE` from errno.  Returns STORE_ESYSTEM. */
int folder_fail(const struct folder *, const char *what, const char *name, struct store_report *);
/*
 * The same for a segment or snapshot that was only to be read.  Any error that blames the file counts as damage.
 * Returns STORE_ECORRUPT for an irregular file.
 */
int folder_fail_input(const struct folder *, const char *what, const char *name, struct store_report *);

#endif
