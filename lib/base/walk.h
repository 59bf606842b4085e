/*
 * walk: visits the files of a directory tree, depth first, in the order in which the file system lists them.
 *
 * The walk follows no symbolic link, does not recurse, and keeps no descriptor open. It lists a directory only after the
 * first visit to it, so the caller can change the directory's mode then. The caller may remove any file that it has visited.
 */
#ifndef BASE_WALK_H
#define BASE_WALK_H

#include "lib/base/buf.h"

#include <sys/stat.h>

enum walk_visit {
	WALK_FILE,                      /* anything but a directory */
	WALK_ENTER,                     /* a directory, before its contents */
	WALK_LEAVE,                     /* the same directory, after its contents */
};

enum walk_scope { WALK_ONE_DEVICE, WALK_ALL_DEVICES };

struct walk_entry {
	enum walk_visit visit;
	const char *path;               /* starts with the path of the top */
	const char *name;               /* what follows the path's last slash */
	size_t depth;                   /* 0 for the top */
	struct stat stat;
	int error;                      /* WALK_FILE: lstat has failed. WALK_LEAVE: the directory could not be listed. */
};

struct walk {
	enum walk_scope scope;
	bool unlocks;                   /* set it to enter directories whose mode forbids that; they get their modes back */
	bool has_started;
	struct walk_entry entry;
	struct buf path;
	struct walk_directory *directory;       /* from the top to the current one */
	size_t depth, room;
};

void walk_init(struct walk *, const char *top, enum walk_scope);

/* Returns the next entry, which is valid until the next call, or nullptr at the end. */
const struct walk_entry *walk_next(struct walk *);

void walk_release(struct walk *);

#endif
