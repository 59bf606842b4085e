/*
 * router: finds the destination of each line, in the order of arrival.  It has no processes and no I/O.
 *
 * The general path (router.c) takes one line through the access rules, the aliases and the faults.  The fast path
 * (fast_path.c) applies while there is no fault and no trace.  It caches lookups, and delivers consecutive lines for one end
 * as a batch.  In a run without nodes, filter.c passes every line from stdin to stdout.
 *
 * Invariant: each line is delivered, intercepted, held, counted as lost, or in flight.  Both paths give every end the
 * same bytes, which tests/netfault/unit/router_paths.c checks.
 */
#ifndef NETFAULT_ROUTER_ROUTER_H
#define NETFAULT_ROUTER_ROUTER_H

#include "cmd/netfault/router/admit.h"
#include "cmd/netfault/router/filter.h"

/* These apply on the general path.  Each returns true if it has consumed the line. */
struct router_hooks {
	/* Consumes the lines for `net`.  With `may_hold`, it also sees all other lines before their dest is resolved. */
	bool (*intercept)(void *owner, struct router_end *from, struct wire_text src, struct wire_text dest, struct wire_text line);
	/* Sees a line before the faults, and may route it again later.  `to` may be a group.  The hook may be nullptr. */
	bool (*hold)(void *owner, struct router_end *from, struct router_end *to, struct wire_text line);
	void *owner;
};

struct router {
	struct run *run;
	struct traffic *traffic;
	struct router_hooks hooks;
	bool may_hold;                  /* the hooks need every line, so the fast path is off */
	bool quotes_malformed;          /* the warning about a node's malformed line includes an excerpt */
	struct buf for_any;             /* a line for a group, rewritten for its nodes */
	struct losses losses;
	struct aliases aliases;
	struct delivery delivery;
	struct admission admission;
	struct filter filter;
	struct ends ends;
};

/* The router must not move in memory afterwards. */
void router_open(struct router *, struct run *, struct network *, struct router_hooks);
/* Frees the copies of a long line.  Call it while no line is being routed. */
void router_trim(struct router *);
void router_close(struct router *);

/* Routes whole lines that the end wrote, on the fast path where possible. */
void router_lines(struct router *, struct router_end *from, const char *lines, const char *end);
/* Routes one line on the general path.  line[len] is its newline. */
void router_line(struct router *, struct router_end *from, const char *line, size_t len);
/* Counts a line that the end's reader has skipped because of its length. */
void router_too_long(struct router *, struct router_end *from);
/* Delivers the next message in flight, if it is due. */
void router_arrival(struct router *);

#endif
