/* result: what is handed out, and the names of contradictions. */
#include "cmd/lincheck/core/serial/inside.h"

/* --- The order --- */

bool order_make(struct serial *s)
{
	if (!MEMORY_NEW(&s->memory, s->order, s->txns))
		return false;
	for (uint32_t i = 0; i < s->graph.nodes; i++)
		if (s->graph.at[i] < s->txns && s->solver.look[s->graph.at[i]] == s->solver.looks)
			s->order[s->order_count++] = txn_number(s, s->graph.at[i]);
	snapshot_order(s);
	serial_clear(s);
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
	return snapshot_steps(s, count);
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

const char *serial_anomaly(const struct serial_step *step, uint32_t count)
{
	static const char *const names[SERIAL_NO_ORDER + 1] = {
		[SERIAL_SAW_NOTHING_WRITTEN] = "G1a", [SERIAL_SAW_MIDST] = "G1b", [SERIAL_MISSED_ITS_OWN] = "internal",
		[SERIAL_SAW_TWICE] = "duplicate-elements", [SERIAL_SAW_OTHER_ORDER] = "incompatible-order",
		[SERIAL_SAW_ITS_FUTURE] = "future-read",
	};
	const char *name = !count ? NULL : step->why <= SERIAL_RT ? step->proved : names[step->why];

	return name ? name : "no-order";
}
