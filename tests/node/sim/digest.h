/*
 * digest: a hash of everything that a core outputs, which shows that a change has kept its behaviour.
 *
 * Each function adds the output of one step to the digest.  It hashes the contents behind a pointer, and no padding.
 */
#ifndef SIM_DIGEST_H
#define SIM_DIGEST_H

#include "lib/core/paxos/paxos.h"
#include "lib/core/raft/raft.h"

void digest_raft(uint64_t *digest, const struct raft_out *);
void digest_paxos(uint64_t *digest, const struct paxos_out *);

#endif
