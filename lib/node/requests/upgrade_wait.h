/* upgrade_wait: commands that wait at the leader until all members understand them. */
#ifndef NODE_REQUESTS_UPGRADE_WAIT_H
#define NODE_REQUESTS_UPGRADE_WAIT_H

#include "lib/node/requests/wait_class.h"

void upgrade_wait_push(struct requests *, const struct origin *, struct wire_text body);
/* The version that a node must understand to follow this leader's log, or 0 if every release can. */
uint64_t upgrade_wait_needed_version(const struct requests *);
/*
 * At a leader that has wanted this version since `since_ns`: proposes its mark once that is safe.  Call it in each turn
 * until cluster_has_version is true.  Returns false, and sets *outdated, if a member is not known to understand it.
 */
bool upgrade_wait_raise(struct requests *, uint32_t version, uint64_t since_ns, struct peer_version *outdated);
/* True if a write of this client may be waiting here. */
bool upgrade_wait_has_write_of(const struct requests *, const struct origin *);
/* Examines the reply to a forwarded request.  True: an older leader has rejected it, and the client has a better error. */
bool upgrade_wait_explain_refusal(struct requests *, const struct origin *, struct wire_text request,
				  struct wire_text reply);
/* Call it in each turn that would gain from this version.  Raises the version once all members have just confirmed it. */
void upgrade_wait_suggest(struct requests *, uint32_t version);

#endif
