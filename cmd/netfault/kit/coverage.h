/*
 * coverage: what one or more passing runs have tested.  A run reports it to its search, in the failure record.
 *
 * A gap is something that a pass has left untested.  Random faults cause some gaps in a few seeds of any search.  Such a
 * chance gap therefore counts against a search only if at least half of its seeds have it.
 */
#ifndef NETFAULT_COVERAGE_H
#define NETFAULT_COVERAGE_H

#include "lib/base/buf.h"
#include "lib/base/json/wire.h"

#include <stdint.h>

#define GAP_NO_EARLIER_WRITE "no write was acknowledged before a fault"
#define GAP_IDLE_NEMESIS "the nemesis started no fault: lower --every, or make the run and its --calm longer"

enum coverage_phase {
	COVERAGE_BEFORE,                /* no fault has started yet */
	COVERAGE_DURING,                /* at least one fault is in force */
	COVERAGE_AFTER,                 /* between two faults, or after the last one */
	COVERAGE_PHASES,
};

enum { COVERAGE_POINTS_MAX = 1024, COVERAGE_NODES_MAX = 9, COVERAGE_GAPS_BYTES = 8192 };

/* A kind of crash point (cmd/netfault/points/kinds.h). */
struct coverage_point { uint64_t hash; bool is_tested; };

/* The successful operations of a node. */
struct coverage_node { char name[WIRE_NAME_BYTES_MAX + 1]; uint64_t reads, writes; };

/* The counts of several runs add up. */
struct coverage_counts {
	uint64_t runs;                  /* 0: nothing was measured */
	uint64_t histories;             /* runs that have a history */
	uint64_t with_gap;              /* runs with a gap that a search reports for any seed */
	uint64_t faults;                /* that have started */
	uint64_t stalls;                /* which need no recovery, and so do not count as faults */
	uint64_t succeeded[COVERAGE_PHASES];            /* operations, by the time of their completion */
	uint64_t unknown;               /* operations that may have changed something */
	uint64_t unreturned;            /* acknowledged elements that a drained queue never returned */
	uint64_t compacted;             /* acknowledged events that a poll reported as compacted */
	uint64_t writes_recovered;      /* runs in which writes succeeded after the last fault */
	uint64_t nodes_recovered;       /* runs in which each node served after the last fault */
	uint64_t leader_only;           /* runs in which one node served at a time, and the others refused */
	uint64_t actions, actions_succeeded;            /* of an operator, which are not operations */
	uint64_t disk_exits;            /* servers that were restarted because they exited after a disk error */
	uint32_t nodes;                 /* also those for which `node` has no room */
	struct coverage_node node[COVERAGE_NODES_MAX];
};

struct coverage {
	struct coverage_counts counts;
	char chance_gaps[COVERAGE_GAPS_BYTES];  /* each ends with a newline */
	uint32_t points;
	struct coverage_point point[COVERAGE_POINTS_MAX];
};

/* Ignores a gap that is already listed. */
void coverage_add_chance_gap(struct coverage *, const char *text);
void coverage_add(struct coverage_counts *sum, const struct coverage_counts *);
/* Appends the account as one line, without a newline. */
void coverage_put(struct buf *, const struct coverage_counts *, bool has_gaps);

#endif
