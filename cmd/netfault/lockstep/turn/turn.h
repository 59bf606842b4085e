/*
 * turn: gives a process a line or a wake-up, and waits until it is idle.
 *
 * A program with lockstep support ends its turn with an `idle` line.  simtime reports the end on its socket, after the
 * program's output is in the pipe.
 *
 * Invariant: one process acts at a time, and all others are blocked.  In its output, end <= next <= len.
 */
#ifndef NETFAULT_LOCKSTEP_TURN_TURN_H
#define NETFAULT_LOCKSTEP_TURN_TURN_H

#include "cmd/netfault/lockstep/observers/observers.h"
#include "cmd/netfault/lockstep/turn/agenda.h"
#include "cmd/netfault/lockstep/turn/console.h"

struct turns {
	struct cluster *cluster;
	struct observers *observers;
	const struct agenda *agenda;
	struct console *console;
	unsigned ticks;                 /* at the last turns_tick */
	struct buf head;                /* the start of a line, with the time */
	struct buf unstamped;           /* a line without the time that it came with */
};

/* The turns of one process.  The offsets refer to its output. */
struct turn {
	struct turns *turns;
	struct process *process;
	size_t line, seen;              /* the start of its last line; the end of the search for a newline */
	size_t end, next;               /* the end of this turn's messages; the end of the `idle` that follows them */
	size_t unannounced;             /* bytes in its stdin that the next turn announces to simtime */
	bool kills;                     /* the next turn kills the host's programs */
	bool has_postponed;             /* its last `idle` has reported output that waits for the wake-up */
	bool polls;                     /* simtime has stretched its wait */
	bool warned_late;               /* of output after `idle` */
};

/* Does the periodic work, if a tick of real time has passed. */
void turns_tick(struct turns *);
void turns_release(struct turns *);

/* Call when the process has started. */
void turn_reset(struct turn *);
/* A null line is a wake-up.  Sets `end` and the process's times.  Returns false if the process or the run has ended. */
bool turn_execute(struct turn *, const char *line, size_t len);
/* Leaves a line in a host's stdin for its next turn. */
void turn_queue(struct turn *, const char *line, size_t len);
/* Queues a host's delayed acknowledgment.  Returns false for any other line. */
bool turn_defer(struct turn *, const char *line, size_t len);
/* Drops the output of the last turn, once it is routed. */
void turn_finish(struct turn *);

#endif
