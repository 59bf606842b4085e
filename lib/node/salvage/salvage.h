/*
 * salvage: writes a backup from the damaged directories of a stopped cluster (--salvage).
 *
 * The backup is the newest intact snapshot of any directory, plus a gapless run of later entries.  Each entry comes from
 * any directory that has it intact.  The protocol's rules (rules.h) choose among conflicting entries.
 *
 * Invariants:
 * 1. No file in a directory is created or changed.
 * 2. The state is the result of a log without gaps.  Salvage stops before a lost entry, and never skips one.  Later commands
 *    may depend on that entry, and if it is a batch, so do their indexes.
 * 3. Without --salvage-may-lose-writes, that log includes every committed entry.
 * 4. The backup's last record is written last, so a failure leaves a file that --restore refuses.
 * 5. Besides the state, memory grows only with the number of runs of consecutive records.
 *
 * Invariant 3 needs two conditions:
 * - The log reaches every index that any directory shows as committed.
 * - The *witnesses* intersect every quorum that could have committed anything else.  A directory is a witness if it belongs
 *   to the voting incarnation of a member, and its damage cannot hide an entry that would change the result.
 * A committed entry is on a quorum, so a witness has it or a successor of it.  Each protocol's file completes the argument.
 *
 * The argument trusts a record's checksum, and assumes that no directory is an old copy of itself.  An old copy looks like
 * a node that stopped early.  It is harmless if the other directories suffice as witnesses.  As a precaution, a directory
 * that lacks committed entries is a witness only if no voter's directory is missing.  If such witnesses suffice by themselves,
 * one of them is an old copy.  Salvage then does not claim invariant 3, and needs a witness that has all the committed entries.
 *
 * Votes and promises are not salvaged: a restore creates another cluster, whose indexes exceed all earlier ones.
 */
#ifndef NODE_SALVAGE_SALVAGE_H
#define NODE_SALVAGE_SALVAGE_H

#include "lib/node/machine.h"
#include "lib/node/node.h"

/* Writes the backup to stdout, or exits.  The machine must reply within each call.  The caller closes it. */
void salvage_run(const struct node_options *, const struct machine *, void *machine_state);

#endif
