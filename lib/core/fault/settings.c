/* settings: what links do to messages, put together of several orders'. */
#include "lib/core/fault/fault.h"

void fault_settings_add(struct fault_settings *s, const struct fault_settings *over)
{
	unsigned ignored = over->set & FAULT_SET_SHARE_ONLY ? FAULT_SET_SHARE | FAULT_SET_SHARE_ONLY : 0;

	if (over->set & FAULT_SET_LOSS)
		s->loss = over->loss;
	if (over->set & FAULT_SET_BURST)
		s->burst = over->burst;
	if (over->set & FAULT_SET_DELAY)
		s->delay = over->delay;
	if (over->set & FAULT_SET_DUPLICATE)
		s->duplicate = over->duplicate;
	if (over->set & FAULT_SET_REORDER) {
		s->reorder = over->reorder;
		s->reorder_ns = over->reorder_ns;
	}
	if (over->set & FAULT_SET_CORRUPT)
		s->corrupt = over->corrupt;
	if (over->set & FAULT_SET_TRUNCATE)
		s->truncate = over->truncate;
	if (over->set & FAULT_SET_RATE) {
		s->rate_bits = over->rate_bits;
		s->queue_bytes = over->queue_bytes;
	}
	if (over->set & FAULT_SET_CHUNK) {
		s->chunk_bytes = over->chunk_bytes;
		s->chunk_ns = over->chunk_ns;
	}
	if (over->set & FAULT_SET_CLOSE)
		s->close_ns = over->close_ns;
	if (over->set & FAULT_SET_RESET) {
		s->reset_ns = over->reset_ns;
		s->set &= ~(unsigned)FAULT_SET_RESET_RELATIVE;
	}
	if (over->set & FAULT_SET_LIMIT) {
		s->limit_bytes = over->limit_bytes;
		s->set &= ~(unsigned)FAULT_SET_LIMIT_RELATIVE;
	}
	if (over->set & FAULT_SET_SHARE && !ignored)
		s->share = over->share;
	s->set |= over->set & ~ignored;
}

static bool delay_none(const struct fault_delay *d)
{
	return !d->a_ns && (!d->b_ns || (d->distribution != FAULT_UNIFORM && d->distribution != FAULT_NORMAL));
}

bool fault_settings_none(const struct fault_settings *s)
{
	return !(s->set & (FAULT_SET_RESET_RELATIVE | FAULT_SET_LIMIT_RELATIVE)) &&
	       (!(s->set & FAULT_SET_LOSS) || s->loss.p <= 0) &&
	       (!(s->set & FAULT_SET_BURST) || (s->burst.p <= 0 && s->burst.good <= 0)) &&
	       (!(s->set & FAULT_SET_DELAY) || delay_none(&s->delay)) &&
	       (!(s->set & FAULT_SET_DUPLICATE) || s->duplicate.p <= 0) &&
	       (!(s->set & FAULT_SET_REORDER) || s->reorder.p <= 0 || !s->reorder_ns) &&
	       (!(s->set & FAULT_SET_CORRUPT) || s->corrupt.p <= 0) &&
	       (!(s->set & FAULT_SET_TRUNCATE) || s->truncate.p <= 0) &&
	       (!(s->set & FAULT_SET_RATE) || !s->rate_bits) &&
	       (!(s->set & FAULT_SET_CHUNK) || !s->chunk_bytes) && (!(s->set & FAULT_SET_CLOSE) || !s->close_ns) &&
	       (!(s->set & FAULT_SET_RESET) || !s->reset_ns) && (!(s->set & FAULT_SET_LIMIT) || !s->limit_bytes);
}
