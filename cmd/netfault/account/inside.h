/* Private to cmd/netfault/account: the state of an account. */
#ifndef NETFAULT_ACCOUNT_INSIDE_H
#define NETFAULT_ACCOUNT_INSIDE_H

#include "cmd/netfault/account/account.h"
#include "cmd/netfault/account/effect.h"
#include "cmd/netfault/account/elements.h"
#include "cmd/netfault/account/recovery.h"

enum { DOUBT_FAILURES = 10 };           /* in a row: a node with this many has not recovered */

/* The reads or the writes of one node. */
struct tally {
	uint64_t attempts, successes;
	bool succeeded_before;          /* the first fault */
	uint64_t successes_after;       /* the end of the last fault */
	uint64_t succeeded_ns;          /* the last success */
	uint64_t alone_ns;              /* the last success after the faults in which no other node replied; or 0 */
	/* The failures that started after that success and after the last fault: */
	uint64_t failures, failing_from_ns, failing_until_ns;
	uint64_t failing_line;          /* of the history: the invocation of the first one */
};

struct account_node {
	const char *name;
	bool must_serve;
	bool has_refused;               /* it replied to its last operation with a definite error */
	struct tally reads, writes;
	uint64_t final_reads;           /* that have succeeded after the last fault */
};

enum { TARGET_NAME_BYTES = 80, REFUSAL_WEIGHT = 3, TARGET_WEIGHT_MAX = 4 * REFUSAL_WEIGHT };

/*
 * The operations of one kind, on one key or on any.  A failure counts only at a node that has recovered, and only if another
 * operation has succeeded since the previous failure.  A refusal has more weight than a timeout, which a lossy link can cause.
 */
struct target {
	char name[TARGET_NAME_BYTES];
	bool is_lock;
	struct tally tally;
	uint64_t weight;                /* of the tally's failures */
	uint64_t successes;             /* of all operations with its effect, at its last failure */
	const struct tally *node;       /* of that failure */
};

struct change {
	uint64_t at_ns, history_bytes;
	bool in_force;                  /* some fault is in force from then on */
};

struct times { uint64_t *ns; size_t count, room; };

struct account {
	const struct net_options *options;
	struct coverage *coverage;
	struct memory memory;

	struct change *change;
	size_t changes, change_room;
	size_t changes_to_last_start;   /* the number of changes up to and including the last fault's start */

	struct numbering contacts;      /* by adapter, node and direction */
	struct times *contact;
	size_t contact_room;

	struct account_node *node;      /* followed by one for the operations that count for no node */
	size_t nodes;
	uint64_t reads, writes;         /* that have succeeded */
	size_t last_server;             /* the node of the last success */
	uint64_t server_changes;        /* between two successes */
	struct numbering targets;
	struct target *target;
	size_t target_room;
	uint64_t changing;              /* operations that have changed something or may have */
	bool write_before_fault;        /* some fault started after a write was acknowledged */
	struct elements elements;
	struct recovery recovery;

	struct buf gaps;                /* those that do not occur by chance; each is followed by a NUL */
	uint64_t gap_line;              /* the failing_line behind the first of them, or 0 */
};

/* Returns the number of changes up to this time. */
size_t account_changes_until(const struct account *, uint64_t at_ns);
/* True if such a packet has arrived within these times, of this adapter or of a process that is not an adapter. */
bool account_had_contact(const struct account *, uint64_t adapter, size_t node, bool is_reply, uint64_t from_ns, uint64_t until_ns);
/* Completes the counts, and adds the gaps. */
void account_find_gaps(struct account *);

#endif
