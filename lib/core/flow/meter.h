/* meter: sums an amount, such as the bytes that a link delivers, in total and over about the last second. */
#ifndef FLOW_METER_H
#define FLOW_METER_H

#include <stdint.h>

enum { FLOW_METER_PERIODS = 5 };

/* All zeros is an empty meter. */
struct flow_meter {
	uint64_t total;
	uint64_t period;                /* the number of the latest period with an amount */
	uint64_t sum[FLOW_METER_PERIODS];       /* a ring, indexed by that number */
};

void flow_meter_add(struct flow_meter *, uint64_t amount, uint64_t now_ns);
/* The amount per second. */
uint64_t flow_meter_rate(const struct flow_meter *, uint64_t now_ns);

#endif
