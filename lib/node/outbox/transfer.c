/*
 * transfer: keeps a link busy with a transfer whose receiver requests one piece at a time.
 *
 * A lane delivers long messages in order, so the pieces after the requested one can be sent ahead.  No state is needed:
 * the labels of the pieces in transit show where to continue, and make a repeated request harmless.
 */
#include "lib/node/outbox/state.h"

enum { PIECES_MAX = 8 };        /* per request, so that a turn stays short */

void outbox_transfer(struct outbox *o, const struct transfer *t)
{
	uint64_t position = t->position;

	for (int pieces = 0; pieces < PIECES_MAX; pieces++) {
		struct flow_transit transit = outbox_in_transit(o, t->peer, t->lane, t->subject, position);
		bool is_ahead = transit.end > position;

		/* The request is late, or the receiver has dropped a piece.  It asks again once the link is empty. */
		if (!is_ahead && transit.later)
			return;
		/* A piece that was sent whole is not tracked, and may be lost.  It needs its own request. */
		if (is_ahead ? transit.end >= t->end || !outbox_wants_more(o, t->peer, t->lane) : pieces > 0)
			return;
		position = transit.end;
		t->send(t->context, position);
	}
}
