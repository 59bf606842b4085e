/* admin: queues the requests join, leave, transfer and snapshot.  admin_change.h has the rules for the first three. */
#ifndef NODE_REQUESTS_ADMIN_H
#define NODE_REQUESTS_ADMIN_H

#include "lib/node/requests/wait_class.h"

/* Call with each step of the protocol, before the view changes. */
void admin_stepped(struct requests *, const struct stepped *);
/* These entries were truncated or replaced, or a snapshot has taken their place. */
void admin_entries_lost(struct requests *, uint64_t from, uint64_t upto);
/* This node has forwarded a transfer to itself, and now leads.  It replies itself, because the former leader's link may be slow. */
void admin_confirm_own_election(struct requests *, const struct origin *, struct wire_text body);

#endif
