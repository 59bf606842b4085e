/*
 * inside: what the files of lib/format/log share.
 *
 * A segment file, `00000007.log`:
 *
 *     CRC {"log":"raft","version":1,"id":"n1","segment":7,"flush":90,"chain":"1a2b3c4d","cluster":...}
 *     CRC {"index":...                        records of the caller's
 *     CRC {"flush":91,"chain":"5e6f7a8b"}     the first record of every flush, N grows by one
 *     CRC {"index":...
 *     CRC {"next":8}                          the last record, where another segment follows
 *     newlines, to the end of the file
 *
 * A chain is CRC32C of the checksums (their digits, one after the other) of all records before, those of earlier
 * segments too: a line that is lost, doubled or moved, or a segment of another log, breaks it.  A header says in
 * which flush it was written, and is the first record of one that begins a segment.
 *
 * Order of writing: a segment's file is made before the one before it says {"next"}, and that one is flushed before
 * anything is written here.  So only the last segment with records in it can be torn, and only in its last flush.
 * Records overwrite flushed newlines, and at least one such newline always follows the last record.
 */
#ifndef LOG_INSIDE_H
#define LOG_INSIDE_H

#include "lib/base/buf.h"
#include "lib/base/line.h"
#include "lib/base/json/cursor.h"
#include "lib/core/kit/splitmix.h"
#include "lib/format/log/folder.h"
#include "lib/format/log/origin.h"
#include "lib/format/log/record.h"
#include "lib/format/log/store.h"

#include <endian.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/stat.h>

enum {
	STORE_VERSION = 1,
	STORE_FILL_FIRST_BYTES = 64 << 10,      /* a segment begins with this much of newlines, and doubles */
	STORE_FILL_STEP_BYTES = 512 << 10,      /* filled by one store_prepare */
	STORE_SECTOR_BYTES = 512,               /* a crash leaves each one old or new */
	STORE_BLOCK_BYTES = 4096,               /* of most file systems */
	STORE_KEEP_BYTES = 1 << 20,              /* a buffer at rest keeps no more */
	STORE_SEGMENT_BYTES_MIN = 4 << 10,
	STORE_SEGMENT_BYTES_MAX = 1 << 30,
	STORE_FLUSH_STARTS = 64,
	STORE_HEADER_BYTES_MAX = 1 << 20,       /* of what the caller says in it */
	STORE_LINE_BYTES_MAX = STORE_RECORD_BYTES_MAX + RECORD_HEAD_BYTES,
};

/* A segment with records in it or about to be written. */
struct segment {
	uint32_t number, end;           /* end: of its newest record, flushed or not */
	int64_t changed_ns;             /* the file's ctime when verify.c last read it */
	int64_t labelled_ns;            /* and when read.c last checked its label */
	bool is_unread;                 /* the start did not need it; `end` is the size of its file */
};

/* The last bytes that a flush has written. */
struct tail {
	struct store_pos end;
	size_t len;
	char bytes[64];
};

/* Bytes of a batch that go to one place of one segment. */
struct piece { uint32_t segment, offset; size_t len; };

/* What one flush writes. */
struct batch {
	struct buf bytes;
	struct piece *piece;
	size_t pieces, room;
	uint64_t cluster_id;            /* a new one that these records state, or 0 */
};

/* A segment that is open for writing; fd -1: none. */
struct file { int fd; uint32_t segment; uint64_t filled; char name[FOLDER_NAME_BYTES_MAX]; };

/*
 * The lines of a snapshot, checked as they come: the caller's, then {"end":true,"lines":N}.  What is read goes
 * into `reader`.
 */
struct snapshot_lines {
	struct line_reader reader;
	uint64_t lines;                 /* of the caller's, before the place */
	uint64_t byte;                  /* the place: the line given last or, if that is done with, the next */
	size_t given;                   /* bytes of that line */
	uint64_t sum;                   /* of the lines given: see sum.c */
	bool ended;                     /* the last record was there */
	const char *why;                /* what is wrong; then there is nothing more to be had */
};

/* A snapshot being read; fd -1: none. */
struct snapshot_load {
	int fd;
	uint64_t index, size, read;     /* size: when it was opened */
	uint64_t publications;          /* the store's, before it was opened */
	struct snapshot_lines lines;
};

/* A snapshot under its working name until it is whole. */
struct snapshot_file {
	uint64_t index;
	char name[FOLDER_NAME_BYTES_MAX];       /* the working name */
	int fd;                         /* -1: none */
	uint64_t bytes, started;        /* written; of these on their way to the disk */
	uint64_t sum;                   /* see sum.c */
};

/* The snapshot of this index has one of two sums.  They are equal unless it is being replaced. */
struct snapshot_sum { uint64_t index, value, other; };

/* A field is 0 if it is unknown, or if there is no such file. */
struct manifest {
	uint64_t first, last;           /* the oldest segment, and the newest one with a flushed header */
	uint64_t snapshot;              /* the newest */
	struct store_pos needed;        /* see needed.c */
	uint64_t cluster_id;            /* the log has a durable record of it; see origin.h */
	struct snapshot_sum sum;        /* changes under manifest_lock and needs_lock, so either allows reading it */
};

/* A file whose blocks after the first `keep` bytes are to be freed. */
struct deletion {
	int fd;
	uint64_t size, keep;
	bool may_truncate;              /* nobody reads those blocks */
};

struct deletions {
	struct deletion *queue;
	_Atomic size_t count;
	size_t room;
	pthread_mutex_t queue_lock;     /* never held during a system call */
	pthread_mutex_t step_lock;
};

struct store {
	struct folder folder;
	char *kind, *id_json, *cluster; /* id_json: a JSON string */
	uint32_t segment_bytes;
	bool fresh, replayed;
	bool copy_on_write;             /* the file system needs new blocks to overwrite old ones */

	/* The owner's: appending. */
	struct segment *segment;        /* the oldest first; the last one is appended to */
	size_t segments, segment_room;
	bool begun;                     /* that one has its header */
	bool ends_early;                /* store_end_segment was called */
	uint64_t appended;              /* store_appended */
	bool stated;                    /* something was appended since the open */
	uint64_t flush;                 /* number of the newest flush begun by an append */
	uint32_t chain;                 /* of all records so far */
	struct batch pending, flushing;
	bool flush_under_way;
	uint32_t flushed_segment;       /* the newest that was flushed since the open; 0: none */
	struct store_pos durable_end;   /* of the last finished flush, or of the replay */
	struct buf text;                /* of the record that the store adds */
	struct store_pos flush_start[STORE_FLUSH_STARTS];       /* a ring of the newest headers and flush records */
	size_t flush_starts;

	/* The owner's: reading. */
	struct line_reader lines;
	struct replay *replay;          /* under way */
	struct snapshot_load load;
	struct snapshot_file received;
	struct snapshot_lines received_lines;
	uint32_t first_unread;          /* the oldest segment that the replay skips; 0: it skips none */
	bool manifest_is_unreadable;    /* the replay replaces the file */
	struct scrub *scrub;            /* the running pass, or NULL */
	uint32_t abandoned;             /* of store_abandon */
	size_t verify_next;
	uint64_t seen_snapshot;         /* of the last store_snapshot_changed */
	int64_t seen_changed_ns;

	/* Of the thread that flushes. */
	struct file file, next;
	struct tail tail;               /* of the last flush */
	uint32_t overwritten;           /* the newest segment in which a flush has missed the tail, or 0 */
	uint64_t written_bytes;         /* of `appended` */
	bool failed;
	bool fills_segments;            /* the previous segment was not ended while it was nearly empty */
	atomic_bool wants_spare;

	/* Shared by the threads. */
	struct manifest manifest;
	struct manifest needs;          /* of the last store_snapshot_needs */
	struct deletions deletions;
	struct origins origins;
	pthread_mutex_t manifest_lock, reserve_lock, needs_lock;
	_Atomic uint64_t allocated, reserve;            /* as in struct store_space */
	atomic_bool denied, no_spare;
	_Atomic uint64_t snapshot_newest;               /* its index, or 0 */
	_Atomic uint64_t publications;                  /* changes before and after a snapshot gets its name */
	_Atomic uint32_t first_file, first_kept;        /* the segments in between are dropped but not yet unlinked */
	bool has_compacted;             /* store_drop_before was called, so the caller has accepted the directory */
};

static inline struct segment *store_newest(const struct store *s)
{
	return &s->segment[s->segments - 1];
}

void store_segment_add(struct store *, uint32_t number, uint32_t end);
void store_segment_name(char name[FOLDER_NAME_BYTES_MAX], uint32_t number);
/* The number in a segment's name, or 0 for any other name. */
uint32_t store_segment_number(const char *name);
/* Returns the id as a JSON string, which the caller frees. */
char *store_id_json(const char *id);

/* --- own.c: the records of the store itself; texts are in s->text --- */

bool own_is_flush(const char *json, size_t len);
bool own_is_next(const char *json, size_t len);
bool own_is_header(const char *json, size_t len);
static inline bool own_is(const char *json, size_t len)
{
	return own_is_flush(json, len) || own_is_next(json, len) || own_is_header(json, len);
}

void own_flush(struct buf *out, uint64_t flush, uint32_t chain);
void own_next(struct buf *out, uint32_t segment);
void own_header(struct buf *out, const struct store *, uint32_t segment, uint64_t flush, uint32_t chain);

struct own_header {
	struct wire_text kind, id, cluster;     /* in the record: strings with their quotes; there may be no cluster */
	uint64_t version, segment, flush;       /* of another version only this is read */
	uint32_t chain;
};

/* False: it is not a flush record. */
bool own_flush_read(const char *json, size_t len, uint64_t *flush, uint32_t *chain);
/* False: it is no header. */
bool own_header_read(struct own_header *, const char *json, size_t len);

/* Whose is it?  0 if it is this store's, else STORE_EOTHER; name NULL: the folder. */
__attribute__((warn_unused_result))
int own_header_check(const struct store *, const struct own_header *, const char *name, struct store_report *);

/* --- manifest.c --- */

__attribute__((warn_unused_result))
int manifest_read(struct store *, struct store_report *);
/* True if these bytes begin with the record that was written last.  The caller holds manifest_lock. */
bool manifest_is_current(const struct store *, const char *bytes, size_t len);
/* Raises each field that is lower than the given one, and flushes the file. */
__attribute__((warn_unused_result))
int manifest_raise(struct store *, struct manifest, struct store_report *);
/* Unlinks the next few of the dropped segments. */
__attribute__((warn_unused_result))
int manifest_remove_dropped(struct store *, struct store_report *);
/* Unlinks all of them, and frees their blocks. */
__attribute__((warn_unused_result))
int manifest_remove_all_dropped(struct store *, struct store_report *);

static inline bool manifest_has_dropped(const struct store *s)
{
	return atomic_load(&s->first_file) < atomic_load(&s->first_kept);
}

/* Each file in the queue of deletions holds a descriptor, so dropped segments keep their names while it is long. */
bool manifest_may_remove_dropped(const struct store *);

/* --- needed.c --- */

/* A header or a flush record is about to be appended. */
void needed_note_flush(struct store *);
/* What the manifest may state once this snapshot is durable. */
struct manifest needed_for_snapshot(struct store *, uint64_t index);
/* Takes the segments that the replay does not need out of the table, and puts them back after it. */
void needed_skip_segments(struct store *);
void needed_restore_segments(struct store *);

/* --- sum.c --- */

/* A line starts with the CRC of its record, so hashing those digits covers the record without a second pass over it. */
static inline uint64_t sum_hash(const char *line)
{
	uint64_t hash;

	memcpy(&hash, line, sizeof(hash));
	hash = le64toh(hash) * SPLITMIX_GAMMA;
	return hash ^ hash >> 29;
}

struct snapshot_sum sum_of_snapshot(uint64_t index, uint64_t sum);
/* Makes the manifest allow this file's sum as well, if the file replaces a snapshot with another one. */
__attribute__((warn_unused_result))
int sum_before_rename(struct store *, const struct snapshot_file *, struct store_report *);
/* STORE_ECORRUPT if the manifest has another sum.  `publications` is the store's, from before the file was opened. */
__attribute__((warn_unused_result))
int sum_check(struct store *, uint64_t index, uint64_t sum, uint64_t publications, struct store_report *);
/* A snapshot was read and is intact.  If the store starts from it, the replay writes its sum to the manifest. */
void sum_note_load(struct store *, uint64_t index, uint64_t sum);

/* --- deletion.c --- */

void deletion_init(struct deletions *);
/* Completes all deletions. */
void deletion_release(struct store *);
/* As folder_remove, but store_delete_step frees the blocks of a large file that loses its name.  A foreign file is renamed. */
int deletion_remove(struct store *, const char *name);
/* Closes the segment, and truncates it to `keep` bytes, now or in store_delete_step.  A failure does no harm. */
void deletion_trim(struct store *, struct file *, uint64_t keep);

/* --- space.c, verify.c --- */

/* The files that a store overwrites in place. */
#define STORE_MANIFEST_NAME "manifest"
#define STORE_RESERVE_NAME "disk-reserve"
enum { MANIFEST_BYTES = 512 };          /* one sector */

bool space_is_copy_on_write(const struct folder *);
/*
 * For a call that the log depends on, and that has failed with errno.  If the disk is full, frees about `bytes` from the
 * reserve or from a deleted file.  True if the call is worth repeating.  Keeps errno.
 */
bool space_make_room(struct store *, uint64_t bytes);
void space_update_reserve(struct store *);
/* For the thread that flushes, after it has written or filled a segment. */
void space_update_allocated(struct store *);

static inline int64_t verify_changed_ns(const struct stat *st)
{
	return st->st_ctim.tv_sec * INT64_C(1000000000) + st->st_ctim.tv_nsec;
}

/* The thread that flushes is about to write after the tail. */
[[nodiscard]]
int verify_before_write(struct store *, struct store_report *);
/* The thread that flushes has written this piece. */
void verify_remember(struct store *, const struct piece *, const char *bytes);

/* --- replay.c --- */

void store_replay_end(struct store *);

/* --- settle.c --- */

/*
 * Makes the end of a replayed segment durable, and leaves the file open.  The records from `from` on, which may be the
 * segment's end, are those of the last flush.
 */
__attribute__((warn_unused_result))
int settle_segment(struct store *, struct file *, const struct segment *, uint32_t from, struct store_report *);

/* --- file.c: segments being written --- */

/* Opens it for writing, makes it if it is missing.  Only a segment that is `needed` now may use the reserve. */
__attribute__((warn_unused_result))
int file_open(struct store *, struct file *, uint32_t segment, bool needed, struct store_report *);
void file_close(struct file *);
/*
 * Extends the file with flushed newlines to `wanted` bytes.  If the disk has no room for these, `needed` bytes suffice,
 * for which the reserve is used.
 */
__attribute__((warn_unused_result))
int file_fill(struct store *, struct file *, uint64_t needed, uint64_t wanted, struct store_report *);

/* These two flush, and use the reserve if the disk is full. */
__attribute__((warn_unused_result))
int file_write_durably(struct store *, int fd, const char *name, const char *bytes, size_t len, uint64_t offset,
		       struct store_report *);
__attribute__((warn_unused_result))
int file_flush_names(struct store *, struct store_report *);

/* As folder_open with O_CREAT, but uses the reserve if the disk is full. */
int file_create(struct store *, const char *name, int flags);
/* -1 and errno, else 0. */
__attribute__((warn_unused_result))
int file_write(int fd, const char *, size_t, uint64_t offset);
/* As line_next, but reads as much as it needs: LINE_NONE is the end of the file. -1 and errno. */
int file_next_line(struct line_reader *, int fd, char **line, size_t *len);

/* --- snapshot.c, receive.c --- */

extern const char snapshot_crlf[];
void snapshot_name(char name[FOLDER_NAME_BYTES_MAX], uint64_t index, const char *ending);
/* The JSON of the next line, or NULL: more has to be read, or something is wrong. */
const char *snapshot_lines_next(struct snapshot_lines *, size_t *len);
/* All `bytes` of it were there: 0 if they are a whole snapshot, else STORE_ECORRUPT. */
__attribute__((warn_unused_result))
int snapshot_lines_end(const struct snapshot_lines *, const struct store *, uint64_t index, uint64_t bytes,
		       struct store_report *);

__attribute__((warn_unused_result))
int snapshot_file_open(struct store *, struct snapshot_file *, uint64_t index, const char *ending,
		       struct store_report *);
__attribute__((warn_unused_result))
int snapshot_file_write(struct store *, struct snapshot_file *, const char *, size_t, struct store_report *);
/* Flushes it, gives it its name and lists it in the manifest. The file is closed even if that fails. */
__attribute__((warn_unused_result))
int snapshot_file_publish(struct store *, struct snapshot_file *, struct store_report *);
void snapshot_file_abandon(struct store *, struct snapshot_file *);

/* The index in a name with this ending, or 0. */
uint64_t store_snapshot_index(const char *name, const char *ending);

#endif
