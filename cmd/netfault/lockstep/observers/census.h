/*
 * census: measures the coverage (cmd/netfault/kit/coverage.h) of a run of --hosts in a search.
 *
 * During the run it only notes when faults start and end.  Afterwards it reads the file `history` once.  A completion
 * is dated by its `time` if that is on the hosts' monotonic clock, which no fault skews on a client.  Any other
 * completion is dated by the size that the file had at each change of the faults.
 *
 * Invariant: the changes are in order of time.  Measuring does not affect the run.
 */
#ifndef LOCKSTEP_CENSUS_H
#define LOCKSTEP_CENSUS_H

#include "cmd/netfault/lockstep/process/disk.h"
#include "cmd/netfault/points/kinds.h"

/* A moment at which faults started or ended. */
struct census_change {
	uint64_t at_ns, history_bytes;
	bool in_force;                  /* some fault is in force from then on */
};

struct census {
	const struct processes *all;
	bool *exchanged_data;           /* by node: with another node */
	const char *history;            /* the path; NULL: this run is not measured */
	struct census_change *change;
	size_t changes, room;
	size_t changes_to_last_start;   /* the number of changes up to and including the last fault's start */
	uint64_t faults;
	uint64_t restarts;              /* the orders of census_restart that `faults` does not include yet */
	const struct fault_order *last_restart;
};

void census_open(struct census *, const struct processes *);
/* Call for each running node that an order restarts.  Such an order is one fault, a power failure. */
void census_restart(struct census *, const struct fault_order *);
/* Call after these orders were applied. */
void census_faults(struct census *, const struct fault_out *);
/* Call for each packet that reaches a host. */
void census_packet(struct census *, const struct router_end *from, const struct router_end *to, const char *line, size_t len);
/* Call after all hosts have ended.  If the run has passed, puts its coverage into the failure record. */
void census_close(struct census *, const struct disks *, const struct point_kinds *);

#endif
