/*
 * agenda: the future of a run.
 *
 * Invariant: each coming event is in one of five places, and each place is ordered.  They are `arrived`, the cluster
 * (messages in flight, faults and built-in ends), `input`, `timetable` and `until_ns`.  No time passes while `arrived` has a line.
 */
#ifndef NETFAULT_LOCKSTEP_TURN_AGENDA_H
#define NETFAULT_LOCKSTEP_TURN_AGENDA_H

#include "cmd/netfault/lockstep/process/process.h"
#include "cmd/netfault/lockstep/turn/input.h"
#include "cmd/netfault/lockstep/turn/timetable.h"

struct agenda {
	const struct cluster *cluster;
	struct buf arrived;             /* lines that the router has delivered, and their processes have not got yet */
	const struct input *input;
	size_t input_next;
	struct timetable timetable;
	uint64_t until_ns;              /* --until on the run's clock, or see readiness.h; FAULT_NEVER: none */
};

void agenda_open(struct agenda *, const struct processes *, const struct input *);
void agenda_close(struct agenda *);

/* `len` includes the newline.  loops.h defines the hops. */
void agenda_push_line(struct agenda *, const struct process *to, const char *line, size_t len, uint32_t hops);
/* Moves the first line of `arrived` to `line`.  Returns its process, or nullptr if that was restarted meanwhile. */
const struct process *agenda_pop_line(struct agenda *, struct buf *line, uint32_t *hops);

/* Returns the time of the next line of stdin, or FAULT_NEVER. */
static inline uint64_t agenda_next_input(const struct agenda *a)
{
	return a->input_next < a->input->count ? a->input->line[a->input_next].at_ns : FAULT_NEVER;
}

/* Returns the time up to which a program under simtime may run, because nothing can reach it earlier. */
uint64_t agenda_horizon(const struct agenda *);

#endif
