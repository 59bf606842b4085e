/*
 * pages: what ext4 and the page cache know about one file, and what the disk holds of it.  ext4.c replays the journal
 * through these functions.
 *
 * A version of a page is a time: the page with all its records up to then.  Version 0 precedes the journal.  A write
 * makes a page dirty.  Writeback allocates its block, raises the inode's length and sends the page.  When that I/O
 * completes, the block counts as written, and the disk has the version in its volatile cache until the next barrier.
 * Lengths and written blocks are metadata, which a power failure loses unless a commit has followed.
 */
#ifndef UNSYNCED_PAGES_H
#define UNSYNCED_PAGES_H

#include "lib/format/unsynced/crash.h"

/* The file system.  A page or inode applies the commits and barriers when it is next used. */
struct volume {
	struct crash *c;
	uint64_t commits, barriers;
	bool changed;                   /* a commit has become necessary; ext4.c resets this */
};

struct page {
	const struct touch *touch, *end;        /* its records that have not been replayed */
	uint64_t at;
	uint64_t cached_ns, sent_ns, received_ns, safe_ns;      /* its version at each stage on the way to the disk */
	uint64_t zeros_ns;              /* the version that it has while its block is not written */
	uint64_t detached_ns;           /* the version that a power failure leaves unless it is `attached` */
	uint64_t commits, barriers;     /* those that it has applied */
	bool dirty, sending;
	bool guessed;                   /* dirty by a store through a mapping, which may not have happened yet */
	bool ordered;                   /* it must reach the disk before the next commit */
	bool extends;                   /* it has been written beyond the length on disk */
	bool delayed;                   /* it is dirty and has no block */
	bool mapped, written;           /* writeback has used its block; and has completed */
	bool attached;                  /* the committed metadata has its present block, as written */
	bool listed;
	struct page *next;              /* in the inode's list, which includes its dirty and sending pages */
};

struct inode {
	struct volume *volume;
	struct page *page, *busy;       /* all pages with records, by offset; and the list */
	size_t pages, dirty, sending;   /* counts */
	bool ordered;                   /* a page may be ordered */
	uint64_t size, disk_size, committed_size;       /* i_size, i_disksize, and what a power failure leaves */
	uint64_t commits;               /* those that it has applied */
	uint64_t sync_commit, datasync_commit;          /* the commits that fsync and fdatasync wait for */
	bool untraced;                  /* it has grown by writes without records */
};

/* Creates the inode as it was before the journal, with its pages in `memory`. */
void pages_open(struct inode *, struct volume *, const struct file *, struct memory *);

/* Puts the inode into the running transaction.  `essential`: fdatasync must commit it too. */
void pages_touch_inode(struct inode *, bool essential);
/* Each function replays a record.  A SIZE or CUT includes its DATA records. */
void pages_write(struct inode *, const struct entry *);
void pages_cut(struct inode *, const struct entry *);
void pages_image(struct inode *, const struct entry *);

enum sending {
	SEND_GUESSED = 1,               /* also the pages whose stores may not have happened yet */
	SEND_WAITING = 2,               /* wait for earlier I/O of a page instead of skipping the page */
};
/* Starts the writeback of the dirty pages in a range. */
void pages_send(struct inode *, uint64_t from, uint64_t to, unsigned how);
/* Completes the I/O in a range: all, none or a random part. */
void pages_complete(struct inode *, uint64_t from, uint64_t to, enum mood);
/* Writes the pages that must precede a commit. */
void pages_write_ordered(struct inode *);
bool pages_have_delayed(const struct inode *);

/* Return what a power failure leaves. */
uint64_t pages_surviving_size(struct inode *);
uint64_t pages_surviving_version(struct inode *, struct page *, enum mood);

#endif
