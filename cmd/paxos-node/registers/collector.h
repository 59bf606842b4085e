/*
 * register_collector: collects the registers for a backup.  For each, it keeps the highest-ballot value in a phase 1 quorum.
 *
 * The quorum includes an acceptor of any value chosen before the request, and every proposer with a higher ballot has
 * adopted that value.  So the highest-ballot value is the chosen one, or a change of it that may still be chosen.  The
 * requests are `sync` messages, as a new member sends, but the local acceptor learns nothing from the replies.
 *
 * Invariants:
 *   All pages of a collection come from one configuration, and from acceptors that have synced its epoch.
 *   In a restored cluster, all acceptors start with the same value and ballot, which is below any ballot of its members.
 */
#ifndef NODE_PAXOS_REGISTERS_COLLECTOR_H
#define NODE_PAXOS_REGISTERS_COLLECTOR_H

#include "lib/core/paxos/registers/pages.h"
#include "cmd/paxos-node/registers/sender.h"
#include "cmd/paxos-node/registers/store.h"

/* This is the running collection, or the last one.  Members are identified by their index in its configuration. */
struct register_collection {
	bool is_running;
	bool is_consumed;               /* a backup has taken the registers, and their memory is freed */
	uint64_t started;               /* the start time in ns, plus 1; 0 before the first collection */
	uint64_t retry_ns;
	uint64_t epoch, config_version;
	uint64_t nonce;                 /* the replies repeat it, which distinguishes them from late ones */
	uint64_t complete;              /* one bit for each member that has sent all its registers */
	struct paxos_pages pages[PAXOS_MEMBERS_MAX];
	struct register_table found;
};

struct register_collector {
	struct node *node;
	const struct paxos *core;
	const struct register_store *store;
	struct register_sender *sender;
	struct register_collection collection;
};

void register_collector_init(struct register_collector *, const struct register_store *, struct register_sender *);
void register_collector_release(struct register_collector *);

/* Returns true if the message replies to a collection, and not to a request of the core. */
bool register_collector_owns(const struct paxos_message *);
void register_collector_receive(struct register_collector *, const struct paxos_message *, const struct paxos_payload *);

/* These implement `beside` and `may_retire` of protocol.h.  If one returns false, call it again in a later turn. */
bool register_collector_backup(struct register_collector *, uint64_t since, struct buf *records);
bool register_collector_may_retire(struct register_collector *, const char *name);

#endif
