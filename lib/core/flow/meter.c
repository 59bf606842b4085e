/* meter: see meter.h. */
#include "lib/core/flow/meter.h"

static const uint64_t PERIOD_NS = 200'000'000;

void flow_meter_add(struct flow_meter *m, uint64_t amount, uint64_t now_ns)
{
	uint64_t period = now_ns / PERIOD_NS;

	for (uint64_t age = 0; age < FLOW_METER_PERIODS && m->period + age < period; age++)
		m->sum[(period - age) % FLOW_METER_PERIODS] = 0;
	m->period = period;
	m->sum[period % FLOW_METER_PERIODS] += amount;
	m->total += amount;
}

uint64_t flow_meter_rate(const struct flow_meter *m, uint64_t now_ns)
{
	uint64_t sum = 0, span_ns = (FLOW_METER_PERIODS - 1) * PERIOD_NS + now_ns % PERIOD_NS;

	for (uint64_t age = 0; age < FLOW_METER_PERIODS && age <= m->period && m->period - age + FLOW_METER_PERIODS > now_ns / PERIOD_NS; age++)
		sum += m->sum[(m->period - age) % FLOW_METER_PERIODS];
	return (uint64_t)((double)sum * 1e9 / (double)span_ns);
}
