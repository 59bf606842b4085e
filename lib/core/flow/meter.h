/* meter: the bytes that a link has delivered, in total and in about the last second. */
#ifndef FLOW_METER_H
#define FLOW_METER_H

#include <stdint.h>

enum { FLOW_METER_PERIODS = 5 };

/* All zeros is a link that has delivered nothing. */
struct flow_meter {
	uint64_t total;
	uint64_t period;                /* the number of the latest period with a delivery */
	uint64_t bytes[FLOW_METER_PERIODS];     /* a ring, indexed by that number */
};

void flow_meter_add(struct flow_meter *, uint64_t bytes, uint64_t now_ns);
/* In bytes per second.  Idle time counts, so this is the link's capacity only after a second of congestion. */
uint64_t flow_meter_rate(const struct flow_meter *, uint64_t now_ns);

#endif
