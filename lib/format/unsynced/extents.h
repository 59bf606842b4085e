/*
 * extents: remembers which blocks of a file have never been written.  ext4 must allocate or convert such a block before
 * its data is durable.  The machine's file system is not asked, because a seed must repeat on any other.
 */
#ifndef UNSYNCED_EXTENTS_H
#define UNSYNCED_EXTENTS_H

#include <sys/stat.h>

enum extent_kind {
	EXTENT_WRITTEN,
	EXTENT_HOLE,
	EXTENT_UNWRITTEN,               /* allocated by fallocate */
};

/* Returns the kind of the block at an offset, and in `until` an offset up to which the blocks have that kind. */
enum extent_kind extents_find(const struct stat *, off_t at, off_t *until);
/*
 * True if a write or an allocation of the range fails on a full disk: it fills a hole, or it extends the file without
 * preallocated blocks.  The rest of the file's last block does not count as room, as on a copy-on-write file system.
 */
bool extents_need_space(const struct stat *, off_t from, off_t to);

/* Each change affects all blocks that overlap the bytes from `from` to `to`.  The status is from before the change. */
void extents_set(const struct stat *, off_t from, off_t to, enum extent_kind);
void extents_fill_holes(const struct stat *, off_t from, off_t to, enum extent_kind);
void extents_forget(dev_t, ino_t);

#endif
