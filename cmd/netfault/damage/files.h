/*
 * files: lists the files that a host has created in this run, and finds their written bytes.
 *
 * Invariant: a listed file is a regular file whose inode the host has created.  No link or rename can therefore put another
 * file on the list.  A byte counts as written if it is not zero, because servers preallocate their logs.
 */
#ifndef NETFAULT_DAMAGE_FILES_H
#define NETFAULT_DAMAGE_FILES_H

#include "lib/format/inodes.h"

#include <stddef.h>

struct host_file {
	char *path;                     /* on the machine */
	char *name;                     /* on the host; relative if it is in the run's directory */
	uint64_t size, written;
};

struct host_files {
	struct inodes *inodes;
	uint32_t host;                  /* its number, from 1 */
	const char *pattern;            /* the `file` of a plan; empty: any */
	uint64_t size_min;
	struct host_file *file;         /* sorted by name */
	size_t count, room;
};

/* Adds the matching files below a directory.  Their names get the prefix.  The first four fields must be set. */
void host_files_add(struct host_files *, const char *directory, const char *prefix);
void host_files_release(struct host_files *);

/* Opens the file for reading and writing, whatever its mode.  Returns -1 with errno on failure. */
int host_file_open(const struct host_file *);
/* Removes the file, whatever the mode of its directory.  Returns false with errno on failure. */
bool host_file_remove(const struct host_file *);
/* Returns the offset of written byte number n, from 0. */
uint64_t host_file_find_written(const struct host_file *, uint64_t n);

#endif
