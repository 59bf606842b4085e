/* tree: lists the files below a directory with hashes of their contents, to compare and to describe states.  Times do not count. */
#ifndef CRASHTEST_TREE_H
#define CRASHTEST_TREE_H

#include "lib/base/buf.h"

#include <sys/types.h>

struct tree_file {
	char *path;                     /* relative */
	mode_t mode;
	uint64_t size, hash;            /* the hash includes the path, the type and the contents */
	uint64_t nonzero_blocks;
};

struct file_tree {
	struct tree_file *file;         /* sorted by path */
	size_t count, room;
	uint64_t hash;
	uint64_t contents_hash;         /* without the permissions */
};

struct file_tree file_tree_read(const char *directory);
/* Returns nullptr if there is no such file. */
const struct tree_file *file_tree_find(const struct file_tree *, const char *path);
/* Appends a text such as `empty` or `4 bytes: "old\n"`.  The file may be nullptr. */
void file_tree_describe(struct buf *, const char *directory, const struct tree_file *);
void file_tree_release(struct file_tree *);

#endif
