/*
 * store: the durable log and the snapshots of one node, in one directory.
 *
 * The log is text: records, one a line, in segments.
 *
 *     f00dcafe {"index":7,"term":2,"command":{"type":"write","key":"x","value":1}}
 *     CRC32C of the JSON, 8 lower-case hex digits; a space; compact JSON; newline
 *
 * A segment is preallocated and filled with newlines, so a flush changes no metadata; empty lines
 * are no records.  What the records say is the caller's; the store adds its own to tell whose log it is,
 * which segment follows which, and where a flush began (faultline-log(5)).  A record is an object whose first
 * member is none of "log", "flush" and "next", or, in a snapshot, "end".
 *
 * Two threads: all calls belong to the owner's, but store_flush and store_prepare, which may run in
 * another one, one at a time, while the owner goes on appending.  store_delete_step and store_scrub may run in others.
 *
 *     append ... append; if (store_flush_begin()) { other thread: store_flush(); owner: store_flush_end() }
 *
 * Invariants: a record is durable once the store_flush that follows its append returned 0, and never
 * before; records are read back in the order they were appended; after a failed flush nothing may be
 * appended or promised again: the process ends.
 *
 * The store never removes a record that may be committed, unless it has another copy.  It erases, truncates or deletes only these:
 *
 * - A torn last flush, at a start (settle.c).  A crash explains it (damage.h), so it was never acknowledged.
 * - The segments after the end of the log, at a start (settle.c).  They are blank, or have stray bytes in files that the manifest
 *   omits.  A header or a flush that continues the log makes the directory damaged instead (replay.c), and nothing changes.
 * - Dropped segments (manifest.c).  A durable snapshot covers their entries, and their other records are durable again later.
 * - Older snapshots, and one that a new snapshot of the same index replaces (snapshot.c).  The new one is durable first.
 * - Unfinished snapshots (snapshot.c, replay.c).  The log or the sender has their state.  A start removes them only if it finds no damage.
 * - A prepared segment that was replaced under the running store (verify.c).  The store has appended nothing to it.
 * - Padding (file.c, flush.c), the reserve (space.c), and an unreadable manifest or lock file (replay.c, scrub.c, folder.c).
 *   They hold no data.
 *
 * None of these applies to a file of another cluster (origin.h).
 *
 * Two other modules give up records: lib/node/storage/storage.h for entries, and aside.h for a whole directory.
 *
 * No call prints; errors are negative enum store_error with a sentence in struct store_report.
 */
#ifndef LOG_STORE_H
#define LOG_STORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

enum store_error {
	STORE_OK = 0,
	STORE_ESYSTEM = -1,     /* a system call failed, the disk is full: exit 4 */
	STORE_ECORRUPT = -2,    /* a record before the end is damaged, a segment is missing: exit 3 */
	STORE_ELOCKED = -3,     /* another process has the directory: exit 4 */
	STORE_EOTHER = -4,      /* it is another node's, another cluster's or another protocol's: exit 2 */
	STORE_EFULL = -5,       /* a limit: an id and a cluster too long for a header */
	STORE_ENONE = -6,       /* no such record or snapshot */
	STORE_EFOREIGN = -7,    /* the directory has files of several clusters (origin.h): exit 3 */
};

enum {
	STORE_RECORD_BYTES_MAX = 64 << 20,
	STORE_SEGMENT_BYTES = 8 << 20,          /* the default */
};

/* What went wrong and where: `'n1.raft/00000003.log', line 17, byte 2043: checksum does not match`. */
struct store_report {
	char text[512];
	bool no_room;           /* with STORE_ESYSTEM: the disk is full.  A snapshot may be tried again. */
	bool unreadable;        /* a file cannot be opened or read */
	uint32_t segment;       /* of an error of store_read */
};

static inline bool store_is_damage(int error, const struct store_report *report)
{
	return error == STORE_ECORRUPT || ((error == STORE_ESYSTEM || error == STORE_ENONE) && report->unreadable);
}

/* A damaged file of a running store.  If it names neither a segment nor a snapshot, the store has replaced it already. */
struct store_damage {
	uint32_t segment;
	uint64_t snapshot;
	struct store_report report;
};

/* Where a record is; positions grow in the order of appending. */
struct store_pos {
	uint32_t segment;       /* from 1; 0: nowhere */
	uint32_t offset;        /* of its line in the file */
};

static inline bool store_pos_is_before(struct store_pos a, struct store_pos b)
{
	return a.segment != b.segment ? a.segment < b.segment : a.offset < b.offset;
}

/* The one before the other; nowhere is after all. */
static inline struct store_pos store_pos_older(struct store_pos a, struct store_pos b)
{
	return !b.segment || (a.segment && store_pos_is_before(a, b)) ? a : b;
}

struct store_options {
	const char *dir;        /* made if it is missing; NULL: volatile, all in memory */
	const char *kind;       /* "raft" */
	const char *id;         /* whose it is */
	/* JSON text, as the initial members, that the first start writes and every later one must find equal;
	   NULL: whatever it is. */
	const char *cluster;
	bool cluster_if_new;    /* no later one need find it equal */
	uint32_t segment_bytes; /* 0: the default; else 4 KiB to 1 GiB */
};

struct store;

/* Opens, locks and checks whose it is.  On failure the report says why, with the path. */
__attribute__((warn_unused_result))
int store_open(struct store **, const struct store_options *, struct store_report *);

/* For aside.h. */
struct folder *store_folder(struct store *);

/* Was nothing ever flushed there before store_open? */
bool store_fresh(const struct store *);

/* What the first start gave as `cluster`, or NULL. */
const char *store_cluster(const struct store *);

/* Without a flush: what was not flushed is lost, as in a crash. */
void store_close(struct store *);

/*
 * What records are handed to: a return other than 0 stops.  Of a log, and of a snapshot.  Above 0 it only pauses: the next call
 * goes on behind that record.
 */
typedef int store_record_fn(void *ctx, const char *json, size_t len, struct store_pos, const char **why);
typedef int store_line_fn(void *ctx, const char *json, size_t len, const char **why);

/*
 * Reads every record that the newest snapshot needs (store_snapshot_needs), in order; once, before the first append.  The text is valid
 * during the call; a return other than 0 stops, is passed on, and is taken for corruption if it is
 * STORE_ECORRUPT (the report then names the place and *why).  A torn tail is cut off and `torn` gets a sentence
 * for the user, else "".  `ctx` is handed on.
 */
__attribute__((warn_unused_result))
int store_replay(struct store *, store_record_fn *record, void *ctx, struct store_report *torn,
		 struct store_report *);

/* After store_replay: STORE_ECORRUPT if the newest snapshot is missing. */
__attribute__((warn_unused_result))
int store_check_complete(const struct store *, struct store_report *);

/* How much is read of what is paused, the log or a snapshot. */
unsigned store_read_percent(const struct store *);

/* --- Appending --- */

struct store_part { const char *p; size_t len; };

/*
 * A record of the parts, one after the other, which are copied.  No newline may be in them.  When the segment
 * changed because of it, *rotated is set: the caller appends what each segment has to start with (its state), so
 * that older segments can go.  So it is by the first append after store_open: a crash may have come before the
 * state of the segment.  A record larger than STORE_RECORD_BYTES_MAX is nowhere.
 */
struct store_pos store_append(struct store *, const struct store_part *, size_t parts, bool *rotated);

uint32_t store_segment_bytes(const struct store *);

/* Makes the next record begin a new segment, so that all earlier records can be dropped. */
void store_end_segment(struct store *);

/* No record that is appended from now on lies before this position. */
struct store_pos store_next_position(const struct store *);

/* Bytes of all records that were replayed or appended since the open. */
uint64_t store_appended(const struct store *);

/* Bytes appended and not yet given to a flush. */
size_t store_pending(const struct store *);

/* Hands all that is pending to the next store_flush; false if there is nothing.  Not while one is under way. */
bool store_flush_begin(struct store *);

/* Writes and fdatasyncs; in any one thread.  0, or STORE_ESYSTEM: then it must not be called again. */
__attribute__((warn_unused_result))
int store_flush(struct store *, struct store_report *);
void store_flush_end(struct store *);

/*
 * Is room for more to be made ahead of need?  Then store_prepare does a step of it, half a megabyte: as store_flush,
 * in any one thread, between two flushes, and again as long as it is wanted.  It fails as store_flush does.
 * Unlinking the segments that store_drop_before dropped is such a step, too.
 */
bool store_wants_spare(const struct store *);
__attribute__((warn_unused_result))
int store_prepare(struct store *, struct store_report *);

/*
 * Reads records from `pos` on, flushed or not, calling as store_replay does, until `record` returns not 0.
 * For the owner's thread.  STORE_ECORRUPT if what is there is damaged, STORE_ENONE if the segment was dropped.
 * `record` must not append.
 */
__attribute__((warn_unused_result))
int store_read(struct store *, struct store_pos, store_record_fn *record, void *ctx, struct store_report *);

/*
 * Drops the segments all of whose records are before pos, but none before the first flush since the open.
 * store_prepare or store_close unlinks their files.
 */
__attribute__((warn_unused_result))
int store_drop_before(struct store *, struct store_pos, struct store_report *);

/* Bytes of all records, flushed or not. */
uint64_t store_log_bytes(const struct store *);
/* Those in the segments before that of pos; nowhere is after all. */
uint64_t store_bytes_before(const struct store *, struct store_pos);

/* --- Damage to a running store --- */

/* STORE_ESYSTEM if the directory is missing, and STORE_ECORRUPT if it was replaced. */
__attribute__((warn_unused_result))
int store_verify_directory(struct store *, struct store_report *);
/* False if a segment was deleted or replaced, or does not end as it was written.  Not while store_flush or store_prepare runs. */
bool store_verify_segments(struct store *, struct store_damage *);

/*
 * A pass of the scrubber checks every file that a start needs, one slice at a time:
 *
 *     while (store_scrub_begin()) { any thread: store_scrub(); owner: store_scrub_end() }
 *
 * store_scrub_end returns STORE_ECORRUPT for damage, after which the pass continues.  STORE_ESYSTEM: a write has failed.
 */
bool store_scrub_begin(struct store *);
void store_scrub(struct store *);
__attribute__((warn_unused_result))
int store_scrub_end(struct store *, struct store_damage *);
/* The next store_scrub_begin starts a new pass. */
void store_scrub_stop(struct store *);

/* The caller will drop the segments up to this one, so they are not checked again.  False: it has said so before. */
bool store_abandon(struct store *, uint32_t segment);
/* True if a later segment is flushed, and this one is not dropped yet. */
bool store_may_drop(const struct store *, uint32_t segment);
/* True until the segment's file is unlinked. */
bool store_has_segment(const struct store *, uint32_t segment);

/* --- Files of other clusters: see origin.h --- */

/* Call it before a record or a snapshot gets this restore id. */
void store_adopt_label(struct store *, uint64_t label);
/* Call it with the record of a new cluster id.  The flush of that record also stores the id in the manifest. */
void store_adopt_cluster_id(struct store *, uint64_t id);
/* Returns the label in a snapshot's first record, or 0. */
uint64_t store_snapshot_label(const char *header, size_t len);
/* True if this open snapshot has been overwritten with a foreign one. */
bool store_snapshot_is_foreign(struct store *, int fd);
/* True if a foreign or irregular file was renamed, and is not reported yet.  The report then has both names. */
bool store_take_foreign_report(struct store *, struct store_report *);

/* --- Deletion: a large file loses its name immediately, and its blocks later --- */

/* True while a file's blocks wait to be freed. */
bool store_wants_deletion(const struct store *);
/* Frees some of them.  It may run in any thread, during any other call except store_close, which frees the rest. */
void store_delete_step(struct store *);
/* Closes a snapshot's descriptor, unless it is negative.  The last close of a large file is left to store_delete_step. */
void store_close_file(struct store *, int fd);

/* --- Space --- */

struct store_space {
	uint64_t total, free;           /* of the file system; total 0: unknown or unlimited */
	uint64_t reserve;               /* the size of the file that the log draws on when nothing is free */
	/* store_appended can reach this before the log needs more blocks.  Their difference, modulo 2^64, can be negative. */
	uint64_t allocated;
	bool denied;                    /* the log has found no room since the reserve was last complete */
	bool deleting;                  /* the blocks of dropped segments or snapshots are about to be freed */
};
void store_measure(struct store *, struct store_space *);
/* The size of all files of a store in memory. */
uint64_t store_memory_bytes(struct store *);
/* Enlarges the reserve to this size, as far as there is room. */
void store_reserve_grow(struct store *, uint64_t bytes);
/* Shrinks it by up to this much.  False: it was empty. */
bool store_reserve_release(struct store *, uint64_t bytes);
/* Whether segments are filled ahead of need.  They are at first. */
void store_allow_spare(struct store *, bool allowed);

/* --- Snapshots: files of records, too, named by the index of the last entry they include --- */

/*
 * A snapshot being written: its file `INDEX.snapshot.part` gets the bytes of whole record lines made by
 * snapshot_line; snapshot_finish adds the last record (the number of lines), flushes, renames, flushes the directory.
 * write and finish may run in the other thread (not while a flush runs in it).
 */
struct store_writer;
__attribute__((warn_unused_result))
int store_snapshot_create(struct store *, uint64_t index, struct store_writer **, struct store_report *);
/* Formats one line `CRC JSON\n` into out, which has room for len + 10; the new end. */
char *store_snapshot_line(char *out, const char *json, size_t len);
__attribute__((warn_unused_result))
int store_writer_write(struct store_writer *, const char *lines, size_t len, struct store_report *);
/* *bytes: the size of the file, its last record included.  Frees the writer, as store_writer_abandon does. */
__attribute__((warn_unused_result))
int store_writer_finish(struct store_writer *, uint64_t *bytes, struct store_report *);
void store_writer_abandon(struct store_writer *);
/* A snapshot in a nameless file in memory.  store_writer_detach completes it, and frees the writer. */
__attribute__((warn_unused_result))
int store_snapshot_create_in_memory(struct store *, uint64_t index, struct store_writer **, struct store_report *);
/* Returns a descriptor for store_close_file, or a negative error. */
__attribute__((warn_unused_result))
int store_writer_detach(struct store_writer *, struct store_report *);

/*
 * A start from the snapshot of this index needs no record before `oldest`.  That takes effect when the snapshot is finished
 * or installed.  All records that are appended by now must be durable before then.
 */
void store_snapshot_needs(struct store *, uint64_t index, struct store_pos oldest);

/* Returns NULL, or the reason why this record cannot belong to the snapshot of that index. */
const char *store_snapshot_misnamed(const char *json, size_t len, uint64_t index);

/* The newest whole snapshot, or STORE_ENONE.  Parts of unfinished ones are removed by store_replay. */
__attribute__((warn_unused_result))
int store_snapshot_newest(struct store *, uint64_t *index, uint64_t *bytes);
/* Reads it line by line, checked to its last record: as store_replay.  STORE_ENONE if there is none of that index. */
__attribute__((warn_unused_result))
int store_snapshot_load(struct store *, uint64_t index, store_line_fn *line, void *ctx, struct store_report *);
/* What was paused is not gone on with. */
void store_snapshot_leave(struct store *);
/* Raw bytes of it, for a follower: at most cap of them; 0 at its end; a negative error. */
ssize_t store_snapshot_chunk(struct store *, uint64_t index, uint64_t offset, char *out, size_t cap,
			     struct store_report *);
/* A descriptor to read it with, which keeps it there for who has it, until store_close_file.  Or a negative error. */
__attribute__((warn_unused_result))
int store_snapshot_open(struct store *, uint64_t index, struct store_report *);
/* Is its file missing, of another size, or modified since the last call for this index? */
bool store_snapshot_changed(struct store *, uint64_t index, uint64_t bytes);
/* Removes all snapshots older than index. */
__attribute__((warn_unused_result))
int store_snapshot_drop_before(struct store *, uint64_t index, struct store_report *);

/*
 * A snapshot that comes in chunks: bytes at offset 0 begin it anew, others must follow what is there (else
 * STORE_ENONE, and what is there stays).  install flushes the whole file, checked, and gives it its name;
 * STORE_ECORRUPT where it is not whole: it is removed.  What was received does not outlive the process.
 */
__attribute__((warn_unused_result))
int store_snapshot_receive(struct store *, uint64_t index, uint64_t offset, const char *bytes, size_t len,
			   struct store_report *);
/* The number of records in the chunks so far. */
uint64_t store_snapshot_received_lines(const struct store *);
__attribute__((warn_unused_result))
int store_snapshot_install(struct store *, uint64_t index, uint64_t *bytes, struct store_report *);
/* Removes a partly received snapshot whose index is at most `upto`. */
void store_snapshot_discard(struct store *, uint64_t upto);

/* CRC32C (Castagnoli), as iSCSI and ext4 compute it. */
uint32_t store_crc32c(const char *, size_t);

#endif
