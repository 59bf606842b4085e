/* meter: reports the progress of a salvage on stderr: each stage at its start, and then once per second. */
#ifndef NODE_SALVAGE_METER_H
#define NODE_SALVAGE_METER_H

#include <stdint.h>

struct meter {
	const char *stage;
	uint64_t done, total;           /* in any unit */
	uint64_t reported_ns;
	unsigned calls;
};

/* The stage must be a constant.  If the total is 0, the work is reported in MiB. */
void meter_start(struct meter *, const char *stage, uint64_t total);
void meter_add(struct meter *, uint64_t work);

#endif
