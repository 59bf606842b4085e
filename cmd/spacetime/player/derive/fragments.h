/*
 * fragments: joins the fragments that one node sends to another, as faultline-messages(7) describes under "Flow control".
 *
 * A node first sends its fragments in order, so they are joined at the sender, and a repeated one is skipped.
 */
#ifndef SPACETIME_PLAYER_FRAGMENTS_H
#define SPACETIME_PLAYER_FRAGMENTS_H

#include "cmd/spacetime/player/derive/fieldset.h"

enum { FRAGMENT_LANES = 4 };

/* All zero is an unused link. */
struct fragments {
	uint64_t stream, next_seq;
	struct buf line[FRAGMENT_LANES];
};

/* Returns true if the fragment completes a valid message.  `body` is then valid until the next call. */
bool fragments_add(struct fragments *, const struct fieldset *fragment, struct fieldset *body);
void fragments_release(struct fragments *);

#endif
