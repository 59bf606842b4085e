/*
 * regular: opens a file of a node, which must be a regular file or a symbolic link to one.
 *
 * A FIFO, a socket, a device or a directory is *irregular*.  Opening or reading one may block forever, and no signal handler
 * of a node interrupts that.  So every file in a node's directory is opened here, usually through folder.h.
 */
#ifndef LOG_REGULAR_H
#define LOG_REGULAR_H

#include <errno.h>

/* The errno for an irregular file.  No call on a regular file returns it. */
enum { REGULAR_EIRREGULAR = EMEDIUMTYPE };

/* As openat with O_CLOEXEC and mode 0600, but fails with REGULAR_EIRREGULAR for an irregular file. */
int regular_open(int directory, const char *path, int flags);
/* True if the path leads to an irregular file.  Keeps errno. */
bool is_irregular_file(int directory, const char *path);
/* True if the path itself is a symbolic link.  Keeps errno. */
bool is_symbolic_link(int directory, const char *path);
/* As strerror, also for REGULAR_EIRREGULAR. */
const char *regular_strerror(int error);

#endif
