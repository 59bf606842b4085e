/*
 * execution: runs the program under simtime in the live image, from one crash point to the next.
 *
 * There is a point before each call on a file of the directory, and one after the exit.  The end of a flush is a point too if
 * another thread has printed or changed something meanwhile.  So is a flush elsewhere that follows a call in the directory, because
 * it can commit that call.  No thread runs while the program is at a point.
 */
#ifndef CRASHTEST_EXECUTION_H
#define CRASHTEST_EXECUTION_H

#include "lib/format/call_report.h"
#include "cmd/netfault/crashtest/workspace.h"
#include "cmd/netfault/points/kinds.h"

#include <sys/types.h>

/* A path is relative if it is in the directory.  It starts with $TMPDIR if it is in the test's own, and is otherwise absolute. */
struct program_call {
	enum fault_call type;
	const char *path, *new_path;
	uint64_t at_ns;                 /* on the clock of the journal */
	int thread;
	uint64_t bytes;                 /* of a write */
	bool is_during_flush;           /* of its file, by another thread */
	bool is_elsewhere;              /* it has no path in the directory */
	bool is_directory;
	bool crosses_devices;           /* it is a rename that fails for that reason */
};

#define SHOWN_TMPDIR "$TMPDIR"
#define CROSS_DEVICE_HINT "set TMPDIR to the program's temporary directory to test with both on one file system"

struct program_point {
	uint64_t number;                /* from 1 */
	size_t calls;                   /* that precede it */
	uint64_t printed;               /* bytes of stdout and stderr */
	bool has_exited;
	bool is_rare;                   /* it is among the first of its kind */
	struct point_text text;
};

struct execution {
	const struct workspace *workspace;
	struct program_point point;     /* the current one */
	struct program_call *call;      /* all so far */
	size_t calls, room;
	bool left_background;           /* other processes were running at its exit */

	pid_t pid, relay;               /* simtime, and the process that supplies its input */
	int channel, pipe[2], output[2];        /* of stdout and stderr */
	uint64_t printed;
	bool has_new_call;              /* in the directory, since the last flush elsewhere */
	uint64_t left_ns;               /* of real time for the program's own work */
	struct call_verdict verdict;    /* for the current report; watched is 0 if there is none */
	struct host_calls past;
	struct point_kinds kinds;
};

/* Resets the live image first. */
struct execution *execution_start(const struct workspace *);
/* Returns false at the last point, when the program and its descendants are gone.  Exits if the program fails. */
bool execution_advance(struct execution *);
void execution_free(struct execution *);

#endif
