/* result: what is handed out, and the names of contradictions. */
#include "lib/core/serial/inside.h"

#include <string.h>

/* --- The order --- */

bool order_make(struct serial *s)
{
	if (!MEMORY_NEW(&s->memory, s->order, s->txns))
		return false;
	for (uint32_t i = 0; i < s->graph.nodes; i++)
		if (s->graph.at[i] < s->txns && s->solver.look[s->graph.at[i]] == s->solver.looks)
			s->order[s->order_count++] = txn_number(s, s->graph.at[i]);
	snapshot_order(s);
	return true;
}

const uint32_t *serial_order(const struct serial *s, uint32_t *count)
{
	assert(s->stage == STAGE_YES);
	*count = s->order_count;
	return s->order;
}

/* --- The contradiction --- */

const struct serial_step *serial_contradiction(const struct serial *s, uint32_t *count)
{
	if (s->snapshot)
		return snapshot_steps(s, count);
	*count = s->step_count;
	return s->steps;
}

const uint32_t *serial_members(const struct serial *s, uint32_t *count)
{
	if (s->snapshot)
		return snapshot_members(s, count);
	*count = s->member_count;
	return s->members;
}

bool serial_at_any_time(const struct serial *s)
{
	return s->members_any_time;
}

struct serial_figures serial_figures(const struct serial *s)
{
	struct serial_figures f = s->figures;

	f.bytes_max = s->memory.peak;
	return f;
}

/* --- Names --- */

static const char *cycle_name(const struct serial_step *step, uint32_t count)
{
	static const char *const names[2][4] = {
		{ "G0", "G1c", "G-single", "G2" },
		{ "G0-realtime", "G1c-realtime", "G-single-realtime", "G2-realtime" },
	};
	uint32_t wr = 0, rw = 0, rt = 0;

	for (uint32_t i = 0; i < count; i++) {
		wr += step[i].why == SERIAL_WR;
		rw += step[i].why == SERIAL_RW;
		rt += step[i].why == SERIAL_RT || step[i].by_time;
	}
	return names[rt > 0][rw > 1 ? 3 : rw == 1 ? 2 : wr > 0];
}

const char *serial_anomaly(const struct serial_step *step, uint32_t count)
{
	if (!count)
		return "no-order";
	switch (step->why) {
	case SERIAL_SAW_NOTHING_WRITTEN:
		return "G1a";
	case SERIAL_SAW_MIDST:
		return "G1b";
	case SERIAL_SAW_TWICE:
		return "duplicate-elements";
	case SERIAL_SAW_OTHER_ORDER:
		return "incompatible-order";
	case SERIAL_SAW_ITS_FUTURE:
		return "future-read";
	case SERIAL_MISSED_ITS_OWN:
		return "internal";
	case SERIAL_WAS_SEEN:
	case SERIAL_NO_ORDER:
		return "no-order";
	default:
		return cycle_name(step, count);
	}
}
