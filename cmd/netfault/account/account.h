/*
 * account: measures the coverage (cmd/netfault/kit/coverage.h) of a run, and finds its gaps.
 *
 * During the run, or from its trace, the account learns when faults start and end.  Afterwards it reads the history once.
 * An operation counts for the node that its lines name.  Under --hosts, it counts for each node that has sent data to its
 * client meanwhile, so that a redirect or a quorum covers all nodes that took part.
 *
 * Invariant: changes and contacts are added in order of time.  Measuring does not affect the run.
 */
#ifndef NETFAULT_ACCOUNT_ACCOUNT_H
#define NETFAULT_ACCOUNT_ACCOUNT_H

#include "cmd/netfault/kit/coverage.h"
#include "cmd/netfault/kit/settings.h"
#include "lib/format/bands.h"

struct account;

/* The results go to the failure record.  The options must outlive the account. */
struct account *account_new(const struct net_options *);
void account_free(struct account *);

/* True if the order starts a fault.  A restart is one only if its node is running, so the caller counts restarts. */
bool account_is_fault(const struct fault_order *);
/* Adds a moment at which faults have started or ended.  `history_bytes` dates the lines that have no usable time. */
void account_add_change(struct account *, uint64_t at_ns, uint64_t started, bool in_force, uint64_t history_bytes);
/* Adds the changes of a whole run in real time. */
void account_add_bands(struct account *, const struct bands *);
/* Adds a packet between a node and a client.  `adapter` is the client's FAULTLINE_CLIENT plus 1, or 0. */
void account_add_contact(struct account *, uint64_t adapter, size_t node, bool is_reply, uint64_t at_ns);

/* Reads a history, if it is a regular file.  Its clock showed `origin_ns` when the run started. */
void account_read(struct account *, const char *path, uint64_t origin_ns, uint64_t end_ns);
/* Adds a gap that the caller has found, and that does not occur by chance. */
void account_add_gap(struct account *, const char *text);

/*
 * Call once, if the run has otherwise passed.  Appends a line to `warnings` for each gap that has no warning yet.  A run of a
 * search leaves its chance gaps to that search.  With --strict, a gap is recorded as the failure, and the result is false.
 */
bool account_settle(struct account *, bool with_chance_gaps, struct buf *warnings);
/* Returns the line of the history at which reads or writes began to fail for good, or 0. */
uint64_t account_gap_line(const struct account *);
/* Appends the line of a settled account. */
void account_put(const struct account *, struct buf *);
/* Appends the same as a JSON object. */
void account_put_json(const struct account *, struct buf *);

#endif
