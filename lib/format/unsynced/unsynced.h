/*
 * unsynced: tracks a program's unflushed file changes, so that a simulated power cut can undo them.
 *
 * simtime traces the program, and records the previous state for each change to a regular file or a directory entry.
 * The journal is in the directory FAULTLINE_UNSYNCED (an absolute path). It survives SIGKILL, and the next incarnation
 * continues it. fsync and fdatasync flush a file's data and length, or a directory's entries. msync and a synchronous
 * write flush their range, and sync and syncfs everything. sync_file_range and O_DIRECT only write pages back.
 *
 * After the kill, unsynced_crash undoes a subset that the seed chooses. crash.c describes the two models, and
 * failed.c the effect of a flush that fails.
 *
 * Limits: writes through a mapping are not traced. A mapped file is saved whole when it is mapped and after each flush,
 * unless it is too large. Owners and times are not undone, and the undo does not change them. unsynced_gaps reports such
 * changes. At most 16 GiB can be unflushed, or less under a resource limit.
 */
#ifndef UNSYNCED_UNSYNCED_H
#define UNSYNCED_UNSYNCED_H

#include "lib/base/buf.h"

#include <limits.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

#define UNSYNCED_ENV "FAULTLINE_UNSYNCED"
#define UNSYNCED_ELSEWHERE "elsewhere"

/* An extreme loses as much as the model allows of the data, the changes to names, or both.  It keeps the rest. */
enum unsynced_extreme { UNSYNCED_RANDOM, UNSYNCED_DATA = 1, UNSYNCED_NAMES = 2, UNSYNCED_BOTH = 3 };

struct unsynced_loss {
	uint64_t seed;
	enum unsynced_extreme extreme;
	bool ext4;                      /* false: the POSIX model */
	bool only_failed;               /* only the writes whose flush has failed are lost */
	bool lists;                     /* lists the losses for unsynced_read_losses */
	uint64_t now_ns;                /* on the node's clock; ignored if the journal was written in real time */
	/*
	 * Called once for each removed file or directory that comes back, with the device and inode that it had, the tag
	 * of the undone change (journal.h), and its present status.  The inode can be the same, or one that another
	 * removed file had.  May be nullptr.
	 */
	void (*restored)(void *with, dev_t dev, ino_t old, uint64_t tag, const struct stat *now);
	void *with;
};

/*
 * Undoes some unflushed changes of the dead processes, using the journal in `directory`, and removes the journal.
 * `undone` counts the changes. Returns 0, or an errno value if the machine lacks memory or a working disk.
 */
[[nodiscard]]
int unsynced_crash(const char *directory, const struct unsynced_loss *, uint64_t *undone);

enum { UNSYNCED_SAMPLE_MAX = 64 };

/* Power failures that differ in what they lose, the extremes first. */
struct unsynced_sample {
	struct unsynced_loss loss[UNSYNCED_SAMPLE_MAX];
	size_t count;
	bool is_complete;               /* many further seeds have given no other outcome */
};

/* Varies the seed and the extreme of `base`.  Changes no file.  Returns 0 or an errno value. */
[[nodiscard]]
int unsynced_sample(const char *directory, const struct unsynced_loss *base, struct unsynced_sample *);

/*
 * Copies a directory, with links, holes and attributes.  `to` must not exist.  `journal` is the name of a journal's directory in
 * it, or nullptr.  With a journal, both paths must be canonical and on one file system.  A crash with the journal's copy then
 * changes nothing outside `to`, whose directory UNSYNCED_ELSEWHERE stands for all other paths.  Returns 0 or an errno value.
 */
[[nodiscard]]
int unsynced_clone(const char *from, const char *to, const char *journal);

enum unsynced_change { UNSYNCED_WRITE, UNSYNCED_TRUNCATE, UNSYNCED_CREATE, UNSYNCED_RENAME, UNSYNCED_REMOVE, UNSYNCED_MODE };

/* The smallest range of bytes that includes some changes, and the time of the first on the node's clock.  to 0: empty. */
struct unsynced_range { uint64_t from, to, written_ns; };

/* A change that a file has lost.  The path is the one that the program last knew. */
struct unsynced_lost {
	enum unsynced_change change;
	bool failed;                    /* its flush had failed */
	struct unsynced_range range;
	char path[PATH_MAX];
};

/* Calls `each` for the losses since the last call. */
void unsynced_read_losses(const char *directory, void (*each)(void *with, const struct unsynced_lost *), void *with);

/* The kinds of change that a crash always keeps.  The first ones affect the contents of files. */
enum unsynced_gap {
	GAP_LARGE_MAPPING, GAP_MANY_MAPPINGS, GAP_UNREADABLE, GAP_UNSEARCHABLE, GAP_SHIFT,
	GAP_STORE_ORDER, GAP_OWNER, GAP_TIMES, GAP_EXTENDED_ATTRIBUTES, GAP_OVERLAP,
	UNSYNCED_GAPS,
};
enum { UNSYNCED_DATA_GAPS = (1 << GAP_STORE_ORDER) - 1 };

/* Returns one bit for each kind that the program has made since the last crash. */
unsigned unsynced_gaps(const char *directory);
/* Returns a plural noun phrase. */
const char *unsynced_gap_text(enum unsynced_gap);
/* Appends a line for each refused call after which the program may have taken another path.  Only a crash test records them. */
void unsynced_read_refusals(const char *directory, struct buf *lines);

/* Removes the journal, so that all changes stay. */
void unsynced_forget(const char *directory);

#endif
