/* epoch: a term of Raft or a ballot of Paxos. */
#ifndef SPACETIME_PLAYER_EPOCH_H
#define SPACETIME_PLAYER_EPOCH_H

#include "cmd/spacetime/player/derive/fieldset.h"
#include "cmd/spacetime/player/scene/scene.h"

/* Round 0 means none. */
struct epoch {
	uint64_t round;
	const char *proposer;           /* from scene_text; nullptr in a term */
};

/* Parses the field as a term, 2, or as a ballot, [2,"n1"]. */
struct epoch epoch_parse(struct scene *, const struct fieldset *, const char *name);
int epoch_compare(struct epoch, struct epoch);
/* Returns "2" or "2.n1". */
const char *epoch_name(struct scene *, struct epoch);
/* Returns "term 2" or "ballot 2.n1". */
const char *epoch_title(struct scene *, struct epoch);
/* Consecutive terms have different colours, and so have ballots that appear one after the other. */
unsigned epoch_colour(struct scene *, struct epoch);

#endif
