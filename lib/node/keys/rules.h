/*
 * rules: what the entries of each store version mean.
 *
 * A log must replay with the results that its clients got, whichever release wrote it.  Releases ignore the fields that they
 * do not know, so an old entry can have a field that only a later version obeys.  Each such difference is a *rule*, and the
 * version of the store turns it on.  A snapshot has the lines of a rule only if the rule is on.
 *
 * Invariants:
 * - The rules change only when a mark is applied, a snapshot is loaded, or the first command of version 2 is applied.
 * - In lib/node/keys, only rules.c compares the version of the store with a number.
 */
#ifndef KEYS_RULES_H
#define KEYS_RULES_H

#include <stdint.h>

struct kv;

/* tests/node/unit/kv_rules.c needs an old log for each rule, whose outcome changes if the rule is on. */
struct kv_rules {
	/* Version 2 */
	bool checks_needs;
	bool has_leases;

	/* Version 3 */
	bool has_offset;                /* of the indexes, after a restore; the store also accepts marks without an id */
	bool obeys_lease_id;
	bool counts_idle_time;          /* of leases, across leaders (lease_idle.c) */
	bool refuses_future_index;      /* in `unchanged` and `absent` */
	bool limits_txn_reply;          /* to what fits into a line between nodes */

	/* Version 4 */
	bool obeys_ttl_field;           /* of write and cas */
	bool has_timers;                /* the operation `ttl`, ticks and the clock (expiry.h) */
	bool records_deletions;         /* for `absent` (deletions.h) */
	bool extends_txn;               /* with `brief`, and with the limits for transactions of version 4 */

	/* Version 5 */
	bool has_batches;               /* they raise the offset too (batch_apply.c) */
	bool drops_replies;             /* drop_replies.c; sessions can be guarded, and dropped replies have a short form */
	bool names_limits;              /* in the texts of errors, which sessions store */

	/* Version 6 */
	bool has_shares;                /* of each client, in the sessions and the leases */
};

struct kv_rules rules_of_version(uint64_t version);
/* Turns on rules for the state and its sessions.  No rule may be turned off. */
void rules_adopt(struct kv *, struct kv_rules);
/* Does nothing if the store has this version or a later one. */
void rules_raise_version(struct kv *, uint32_t version);

#endif
