/*
 * salvage: chooses the slots and registers of a salvage (lib/node/salvage/salvage.h).
 *
 * A slot gets a value that a commit record proves to be chosen, and otherwise the intact value with the highest ballot.  A
 * witness is a directory that cannot have accepted the slot in a still higher ballot.  If a value was chosen in ballot b, a
 * phase 2 quorum has accepted it.  If the witnesses intersect every such quorum, the highest ballot is therefore at least b,
 * and by P2b it has the chosen value.
 *
 * The log ends before the first slot without any value.  If the witnesses suffice there, that slot was never chosen.  Slots
 * are applied in order, so no later one was acknowledged.  Each slot's quorums are those of the configuration before it.
 */
#ifndef NODE_PAXOS_SALVAGE_SALVAGE_H
#define NODE_PAXOS_SALVAGE_SALVAGE_H

#include "lib/node/salvage/rules.h"

extern const struct salvage_rules paxos_salvage_rules;

#endif
