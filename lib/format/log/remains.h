/*
 * remains: reads what is intact in a damaged directory, and changes nothing in it.
 *
 * A survey divides the log into *spans* of intact records, with *holes* between them.  A record is intact if its checksum
 * matches, even if damage has joined it to a neighbour.  If a flush has only such records but breaks the chain, all of that
 * flush is a hole.  A block that cannot be read counts as zeros, and a file that cannot be opened counts as missing.
 *
 * A misdirected write leaves intact records in the wrong place.  Its edge is a *splice*: a hole of unknown size.  The records
 * after a splice are *in doubt* until the log has continued for more than a block and has reached a new flush or segment.
 * The chain or a single wrong byte can show that a damaged line is not a splice.  Records in doubt are still reported,
 * but if the log ends among them, its true end counts as lost.
 *
 * Invariants: wherever a flushed record may be missing, a hole is reported, also before the first record and after the last.
 * A torn flush is not a hole, because it was never acknowledged.  Only the lists of files and spans grow with the directory.
 *
 * No call prints.
 */
#ifndef LOG_REMAINS_H
#define LOG_REMAINS_H

#include "lib/base/json/value.h"
#include "lib/format/log/store.h"

#define REMAINS_UNBOUNDED UINT64_MAX

struct remains_hole {
	struct store_pos pos;
	uint64_t bytes;                 /* an upper bound on the lost records, or REMAINS_UNBOUNDED */
	bool is_unneeded;               /* a snapshot of this directory has replaced the lost entries, and no live register is lost */
	struct wire_text text;          /* the start of the first damaged line after its checksum, which proves nothing */
	struct wire_text corrected;     /* the lost record's JSON if the hole is one short line with one wrong byte, or else nullptr */
};

/* The first intact segment header.  The texts are JSON, and nullptr if they are unknown. */
struct remains_header {
	uint64_t version;
	char *kind, *id, *cluster;
};

struct remains_facts {
	struct remains_header header;   /* complete after the survey, like the next three fields */
	bool has_mixed_headers;         /* another header has a different version, kind or id */
	size_t holes;
	struct store_pos first_hole;
	bool has_manifest;
	uint32_t owner;                 /* from the manifest: the checksum of the id's JSON */
	uint64_t manifest_snapshot;     /* the index of the snapshot that the manifest names, or 0 */
	uint64_t newest_snapshot;       /* in a name or in the manifest, whether or not it is intact */
	uint64_t *snapshot;             /* the indexes of the snapshot files, ascending */
	size_t snapshots, segments;
	uint64_t foreign_snapshot;      /* the last index that remains_check_origin has omitted, or 0 */
	uint64_t log_bytes;             /* of the segment files */
	struct store_report unopened;   /* why a segment cannot be opened, or an empty text */
	bool is_denied;                 /* the user lacks the permission to read a segment or a snapshot, which may be intact */
};

/* `record` gets the records other than framing.  `advanced` gets the number of bytes read since its last call, and may be nullptr. */
struct remains_visitor {
	void (*record)(void *ctx, struct wire_text json, struct store_pos);
	void (*hole)(void *ctx, const struct remains_hole *);
	void (*advanced)(void *ctx, uint64_t bytes);
	void *ctx;
};

struct remains;

/* Keeps nodes out of the directory until remains_close.  STORE_ELOCKED: a node is running there. */
[[nodiscard]]
int remains_open(struct remains **, const char *path, struct store_report *);
void remains_close(struct remains *);
const struct remains_facts *remains_facts(const struct remains *);

/* After the survey: STORE_EOTHER if a header, or else the manifest, shows another kind of log or another node. */
[[nodiscard]]
int remains_check_owner(const struct remains *, const char *kind, const char *id, struct store_report *);

/* Omits the snapshots of other clusters from the facts.  STORE_EFOREIGN: the segments and the manifest belong to several clusters. */
[[nodiscard]]
int remains_check_origin(struct remains *, struct store_report *);

/* Finds the spans.  It reports no holes, and may report records that it then assigns to a hole.  Call it once. */
[[nodiscard]]
int remains_survey(struct remains *, const struct remains_visitor *, struct store_report *);

/* After the survey: reports the records and holes in order.  This call and the next two fail if a file has changed. */
[[nodiscard]]
int remains_visit(struct remains *, const struct remains_visitor *, struct store_report *);
/* Continues at a position that remains_visit has reported. */
[[nodiscard]]
int remains_seek(struct remains *, struct store_pos, struct store_report *);
/* Reads the next record, which is valid until the next call. */
[[nodiscard]]
int remains_next(struct remains *, struct wire_text *json, struct store_report *);

/* For two parts of one directory.  The snapshots of both are then checked against the manifest, whichever part has it. */
void remains_share_sum(struct remains *, struct remains *);
/*
 * Passes each record of a snapshot, except the last, to `line`.
 * STORE_ECORRUPT: the file is damaged or cannot be opened, it does not match the manifest's checksum, or `line` returned that.
 */
[[nodiscard]]
int remains_read_snapshot(struct remains *, uint64_t index, store_line_fn *line, void *ctx, struct store_report *);
/* Passes the first record of each snapshot to `header`, if that record is intact.  Returns false if no snapshot has any intact record. */
bool remains_read_headers(struct remains *, void (*header)(void *ctx, struct wire_text json), void *ctx);

#endif
