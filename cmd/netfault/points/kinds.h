/*
 * kinds: groups the calls of all hosts into kinds of crash point.
 *
 * Two calls are of one kind if they have the same type and file pattern, and so have the calls before them.  A file's pattern
 * is its path with a star for each number, hash or temporary name.
 */
#ifndef POINTS_KINDS_H
#define POINTS_KINDS_H

#include "lib/core/kit/index.h"
#include "cmd/netfault/kit/coverage.h"
#include "cmd/netfault/points/calls.h"

/* The faults that the nemesis aims: kills and power failures, or disk errors. */
enum point_fault { POINT_CRASH, POINT_ERROR, POINT_FAULTS };

struct point_kind {
	enum fault_call call, previous_call;
	uint64_t call_hash;             /* of its type and pattern, without the call before */
	uint64_t count;                 /* of its calls */
	uint64_t chances[POINT_FAULTS]; /* those of them at which such a fault could have started */
	uint64_t spared;                /* the count of the call after its last fault, which must pass */
	bool is_tested;                 /* a fault has been tied to one of its calls */
};

/* All zero: no call has been seen. */
struct point_kinds {
	struct memory memory;
	struct numbering hashes;        /* identify the kinds, also in other runs */
	struct point_kind kind[COVERAGE_POINTS_MAX];
	struct numbering files, directories;
	uint8_t directory_files[COVERAGE_POINTS_MAX];
};

/* Writes a glob that matches the path.  It has only printable ASCII. */
void kinds_pattern(char pattern[FAULT_FILE_BYTES_MAX + 1], const char *path);
/* Counts a call, and returns its kind.  `previous` may be nullptr.  If the table is full, a new kind counts as an old one. */
struct point_kind *kinds_count(struct point_kinds *, const struct file_call *, const struct point_kind *previous);
void kinds_list(const struct point_kinds *, struct coverage *);
void kinds_release(struct point_kinds *);

#endif
