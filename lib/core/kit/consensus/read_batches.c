/* read_batches: see read_batches.h. */
#include "lib/core/kit/consensus/read_batches.h"

#include <assert.h>

void read_batches_start_round(struct read_batches *b, uint64_t now_ns)
{
	b->round++;
	b->started_ns[b->round % READ_ROUNDS_TIMED] = now_ns;
}

void read_batches_seal(struct read_batches *b, uint64_t index)
{
	assert(read_batches_can_seal(b));
	b->sealed = b->last;
	b->sealed_round = b->round;
	b->sealed_index = index;
}

bool read_batches_acknowledge(const struct read_batches *b, struct read_confirmation *peer, uint64_t round)
{
	if (round <= peer->round || round > b->round)
		return false;
	peer->round = round;
	if (b->round - round < READ_ROUNDS_TIMED)
		peer->started_ns = b->started_ns[round % READ_ROUNDS_TIMED];
	return true;
}

uint64_t read_batches_confirm(struct read_batches *b)
{
	assert(read_batches_are_sealed(b));
	b->settled = b->sealed;
	return b->settled;
}

uint64_t read_batches_abort(struct read_batches *b)
{
	if (b->settled == b->last)
		return 0;
	b->settled = b->sealed = b->last;
	return b->last;
}
