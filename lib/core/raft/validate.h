/*
 * validate: rejects the messages that no correct server of this cluster sends.
 *
 * The paper assumes that servers do not lie, but a damaged message or a second cluster must not crash a server.  The rules
 * rely on these checks.  A rejected message gets no reply.
 */
#ifndef RAFT_VALIDATE_H
#define RAFT_VALIDATE_H

#include "lib/core/raft/state/server.h"

/* For any message. */
bool raft_message_is_valid(const struct raft_server *, const struct raft_message *);
/* For AppendEntries, InstallSnapshot and TimeoutNow, unless they are stale. */
bool raft_leader_message_is_valid(const struct raft_server *, const struct raft_message *);

#endif
