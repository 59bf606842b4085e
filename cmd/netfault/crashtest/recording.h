/*
 * recording: runs the program to its exit, and saves an image at each crash point.
 *
 * The images of one run have a limit of bytes and of time.  If a run reaches it, another run records the following points.
 */
#ifndef CRASHTEST_RECORDING_H
#define CRASHTEST_RECORDING_H

#include "cmd/netfault/crashtest/execution.h"

/* The points to record.  The exit is always recorded. */
struct recording_plan {
	uint64_t first, last;
	double fraction;                /* of the points that resemble earlier ones */
};

struct recording {
	struct execution *program;      /* it has exited, so its `point` is the exit */
	struct program_point *point;    /* the others that have an image, in order */
	size_t points, room;
	unsigned gaps;                  /* from unsynced_gaps */
	struct buf refusals;            /* from unsynced_read_refusals */
	uint64_t next;                  /* the first planned point that was beyond the limit; or 0 */
};

/* Leaves the live image empty.  Each image is at states_image, and the caller removes it. */
struct recording recording_make(const struct workspace *, struct recording_plan);
void recording_release(struct recording *);

#endif
