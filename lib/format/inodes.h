/*
 * inodes: the virtual inode numbers and timestamps of a run's files.
 *
 * The table is a file in memory.  netfault creates one for each run, and all its simtime processes map it.  So all nodes
 * see the same metadata, and it survives a kill or a power failure.  They need no lock, because they run one at a time.
 *
 * Invariants: entries are only appended, and their keys and addresses never change.  Of several entries with the same
 * key, the last describes the file that has this real inode now.
 */
#ifndef FORMAT_INODES_H
#define FORMAT_INODES_H

#include <stdint.h>
#include <sys/stat.h>

/* The table's descriptor in a simtime process that netfault has started. */
#define INODES_ENV "FAULTLINE_INODES"

struct inode {
	uint64_t dev, ino;              /* the key: the real device and inode */
	uint64_t number;                /* the virtual inode number; 0: show the real one */
	uint64_t born_ns, accessed_ns, written_ns, changed_ns;  /* on the wall clock of the node that set them */
	uint64_t real_born_ns;          /* distinguishes files that have had the same real inode; 0: unknown */
	uint64_t real_changed_ns;       /* at the last stat */
	uint32_t creator;               /* the number of the host that has created it, from 1; 0: unknown */
	bool removed;                   /* it has lost its last link, so the kernel may reuse the real inode */
	bool noted;                     /* the timestamps include all changes since the last stat */
};

struct inodes;

/* Maps the table with this descriptor, or a new table if it is -1.  All functions exit with status 4 on failure. */
struct inodes *inodes_open(int fd);
int inodes_descriptor(const struct inodes *);
void inodes_close(struct inodes *);

/* Returns the last entry with this key, or nullptr. */
struct inode *inodes_find(struct inodes *, uint64_t dev, uint64_t ino);
uint64_t inodes_count(const struct inodes *);
struct inode *inodes_add(struct inodes *, const struct inode *);
/* Returns an unused number.  The kernel renumbers files in /proc at any time, so they have a series of their own. */
uint64_t inodes_next_number(struct inodes *, bool in_proc);

/* The `restored` callback of unsynced_crash, with the table as its first argument.  A tag is an inodes_count. */
void inodes_restored(void *inodes, dev_t dev, ino_t old, uint64_t tag, const struct stat *now);
/* Call this after unsynced_crash, so that its own changes to files leave their timestamps alone. */
void inodes_note_all(struct inodes *);

#endif
