/*
 * The stage with unequal nodes, which a plan with `set unequal_ms` runs when its faults have ended.
 *
 * A *weak* node has a slow uplink, a slow disk, a small memory budget or a small volume. All other nodes are *healthy*.
 * A *reign* lasts from the election of a leader until the next leader is elected. A *probe* is a small write that a client
 * sends to a healthy node, and retries until it succeeds.
 *
 * unequal.c runs the stage, unequal_clients.c sends the writes, and judge_unequal.c has the bounds.
 */
#ifndef SEARCH_UNEQUAL_H
#define SEARCH_UNEQUAL_H

#include "tests/node/search/judge.h"

/* The values of set.load_entrance. */
enum entrance : uint8_t { AT_HEALTHY_NODE, AT_LEADER, AT_WEAK_NODE };

/* One write of a client, with all its attempts. */
struct client_write {
	const struct call *attempt;     /* the latest one */
	const char *fields;
	uint64_t began_ns;
	bool is_probe, retries;
};

static inline nodeset nodes_without_room(void)
{
	return (nodeset)(set.weak_memory | set.weak_volume) & world.first;
}

static inline nodeset weak_nodes(void)
{
	return ((nodeset)(set.weak_uplink | set.weak_disk) & world.first) | nodes_without_room();
}

static inline nodeset healthy_nodes(void)
{
	return world.first & ~weak_nodes();
}

/* --- unequal.c --- */
/* The node that was elected last. It may have resigned since. */
struct node *unequal_leader(void);

/* --- unequal_clients.c --- */
void clients_start(void);
/* Sends the writes and the retries that are due. */
void clients_send(void);
/* The clients start no more writes, but still retry. */
void clients_stop(void);
bool clients_are_waiting(void);
/* Returns the writes in the order of their first attempts. */
const struct client_write *clients_writes(size_t *count);
/* Deletes the values of the load. False: a delete has not succeeded by this time. */
bool clients_delete_values(uint64_t end_ns);

/* --- judge_unequal.c --- */
/* The time within which a request gets a reply, and within which a transfer completes. */
uint64_t unequal_reply_limit_ns(void);
/* A reign begins. */
void unequal_judge_election(const struct node *previous, const struct node *leader, bool is_requested);
/* Call it regularly during the load. */
void unequal_note_leader(const struct node *);
/* The uplinks have become slow during the load. */
void unequal_note_slowdown(void);
/* True while the first data on the node's slow uplink may delay its heartbeats beyond an election timeout. */
bool unequal_has_unmeasured_links(const struct node *);
/* Writes may be delayed, because a client has requested a transfer. */
void unequal_note_transfer(void);
void unequal_judge_writes(void);

#endif
