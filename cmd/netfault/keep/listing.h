/* listing: a growing list of relative paths.  All zero is an empty one. */
#ifndef KEEP_LISTING_H
#define KEEP_LISTING_H

#include <stddef.h>
#include <sys/stat.h>

struct listing {
	char **path;
	size_t count, room;
};

void listing_add(struct listing *, const char *path);
/* Adds the sorted entries of ROOT/DIRECTORY as DIRECTORY/NAME, or those of `root` if `directory` is nullptr. */
void listing_add_entries(struct listing *, const char *root, const char *directory);
/* Adds `path` and all below it, each directory before its entries.  Follows no symbolic link. */
void listing_add_tree(struct listing *, const char *root, const char *path);
/* Sorts the paths, which puts each directory before its entries, and removes duplicates. */
void listing_sort(struct listing *);
/* The listing must be sorted. */
bool listing_has(const struct listing *, const char *path);
void listing_release(struct listing *);

/* Calls lstat on ROOT/PATH.  Returns false if that fails. */
bool listing_stat(const char *root, const char *path, struct stat *);

#endif
