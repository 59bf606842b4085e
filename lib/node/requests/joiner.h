/* joiner: checks that a joining node is reachable and fit to join.  joiner.c has the rules. */
#ifndef NODE_REQUESTS_JOINER_H
#define NODE_REQUESTS_JOINER_H

#include "lib/node/requests/wait_class.h"

/* The nodes for which a join waits at this leader. */
struct joiners;

struct joiners *joiners_new(const struct requests *);
void joiners_free(struct joiners *);
/* Forgets the nodes for which the function returns false. */
void joiners_retain(struct joiners *, bool (*is_wanted)(const struct requests *, const char *name));

/*
 * True if the node may be added.  Otherwise *why is nullptr while its reply is awaited, or says why the join fails.  That
 * text is valid until the next call.  `deadline_ns` is that of the join.
 */
bool joiner_is_fit(struct joiners *, const char *name, uint64_t deadline_ns, const char **why);
/* When data last moved to the joiner while it was catching up.  0: never. */
uint64_t joiner_progress_ns(struct joiners *, const char *name);
/* Handles a peer's `status_ok`, or its error reply.  Returns true if the peer is one of the joiners. */
bool joiner_receive_status(struct joiners *, const struct wire_line *);

#endif
