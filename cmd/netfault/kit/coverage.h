/* coverage: what a passing run of --hosts has tested.  A run reports it to its search, in the failure record. */
#ifndef NETFAULT_COVERAGE_H
#define NETFAULT_COVERAGE_H

#include "lib/base/json/wire.h"

#include <stdbool.h>
#include <stdint.h>

enum coverage_phase {
	COVERAGE_BEFORE,                /* no fault has started yet */
	COVERAGE_DURING,                /* at least one fault is in force */
	COVERAGE_AFTER,                 /* between two faults, or after the last one */
	COVERAGE_PHASES,
};

enum { COVERAGE_POINTS_MAX = 1024 };

/* A kind of crash point (cmd/netfault/points/kinds.h). */
struct coverage_point { uint64_t hash; bool is_tested; };

struct coverage {
	bool measured;                  /* false: the other fields are 0 */
	bool has_history;
	bool has_plan;                  /* a plan lists at least one fault */
	bool write_before_fault;        /* some fault started after a write was acknowledged */
	bool failed_flush_untested;     /* servers got EIO, and none of them lost power afterwards */
	uint64_t disk_exits;            /* servers that were restarted because they exited after a disk error */
	uint64_t faults;                /* started by the plan or the nemesis */
	uint64_t succeeded[COVERAGE_PHASES];            /* operations, by the time of their completion */
	uint64_t actions, actions_succeeded;            /* of an operator, which are not operations */
	char silent_node[WIRE_NAME_BYTES_MAX + 1];      /* the first that exchanged no data with another; or empty */
	uint32_t points;
	struct coverage_point point[COVERAGE_POINTS_MAX];
};

#endif
