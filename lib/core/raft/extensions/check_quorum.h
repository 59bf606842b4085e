/*
 * check_quorum: a leader steps down without a majority, and is protected while it has one (dissertation 6.2 and 4.2.3).
 *
 * A leader that has lost contact with a majority steps down.  Otherwise its clients would wait at a leader that can commit
 * nothing.  In return, a server that has contact with its leader ignores candidates.  Otherwise a server that was removed or
 * partitioned could depose a working leader with each new term.  The read lease of read.h rests on this refusal too.
 *
 * The only state is the quiet period of the election timer.
 */
#ifndef RAFT_EXTENSIONS_CHECK_QUORUM_H
#define RAFT_EXTENSIONS_CHECK_QUORUM_H

#include "lib/core/raft/state/server.h"

/* True if this leader must step down. */
bool raft_check_quorum_has_failed(const struct raft_server *);
/* True if the server must refuse this RequestVote without updating its term. */
bool raft_check_quorum_protects_leader(const struct raft_server *, const struct raft_message *request);

/* True if this server leads, or is in the quiet period of a leader other than the candidate. */
bool raft_has_live_leader(const struct raft_server *, const char *candidate);

#endif
