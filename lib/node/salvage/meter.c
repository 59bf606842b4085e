/* meter: see meter.h. */
#include "lib/node/salvage/meter.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"

#include <inttypes.h>

enum { CALLS_PER_CLOCK = 16 };
static const uint64_t REPORT_EVERY_NS = UINT64_C(1000000000);

void meter_start(struct meter *m, const char *stage, uint64_t total)
{
	*m = (struct meter){ .stage = stage, .total = total, .reported_ns = monotonic_ns() };
	warn("%s", stage);
}

void meter_add(struct meter *m, uint64_t work)
{
	m->done += work;
	if (++m->calls % CALLS_PER_CLOCK || monotonic_ns() - m->reported_ns < REPORT_EVERY_NS)
		return;
	m->reported_ns = monotonic_ns();
	if (m->total)
		warn("%s: %" PRIu64 " %%", m->stage, earlier(m->done, m->total) * 100 / m->total);
	else
		warn("%s: %" PRIu64 " MiB", m->stage, m->done >> 20);
}
