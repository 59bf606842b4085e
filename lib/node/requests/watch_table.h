/*
 * watch_table: the watches of a node, by their request, by their expiry and by their client.  It sends nothing.
 *
 * A client is the holder of a set of rights, whose senders have private names.  All other senders count as one client.
 * The table has a limit in watches and one in bytes.  A client's share is the larger of its two fractions of these limits.
 * Beyond a limit, the client with the largest share loses its oldest watch.  So a lone client can use the whole limit,
 * and a client never loses a watch to one that holds more.
 *
 * No operation visits the other watches.  Each costs one step per byte of a name or a filter, and one per level of a heap.
 *
 * Invariants:
 * - A watch's terms are in the index's list of current watches exactly if it is WATCH_CURRENT, except during a sweep.
 * - A watch is in its client's `behind` exactly if it is WATCH_BEHIND, and a client is in `lagging` if it has such a watch.
 */
#ifndef NODE_REQUESTS_WATCH_TABLE_H
#define NODE_REQUESTS_WATCH_TABLE_H

#include "lib/node/kit/origin.h"
#include "lib/node/requests/watch_index.h"

enum watch_state {
	WATCH_CURRENT,                  /* it gets each change as it happens */
	WATCH_BEHIND,                   /* it waits for its turn to catch up */
	WATCH_PAUSED,                   /* it waits for its renewal */
};

struct watch {
	struct trie_node *id;           /* its string has the sender and the msg_id */
	struct watch_client *client;
	struct linked_node by_age, behind;
	uint64_t from;                  /* an index */
	uint64_t position;              /* of the next change; a current watch has passed it if no change has matched since */
	uint64_t events;                /* that were sent */
	uint32_t ahead;                 /* with `for`: the bytes of events since the request was last repeated */
	uint32_t expiry_place;          /* in the heap, with `for` */
	uint32_t bytes;                 /* that count toward its client's share */
	uint16_t terms;
	uint8_t state;                  /* enum watch_state */
	bool has_for : 1;
	bool has_gap : 1;               /* the history has dropped the changes at its position */
	bool is_in_sweep : 1, has_sent : 1;     /* during a sweep: it is still a member; it has got an event */
	struct watch_term term[];
};

struct watch_client {
	struct linked_queue by_age;     /* all its watches, the oldest first */
	struct linked_queue behind;
	struct linked_node lagging;
	size_t count, bytes;
	size_t place;                   /* in the heap of shares */
	struct trie_node node;
};

struct watch_table {
	size_t count, count_max, bytes_max;
	size_t current;                 /* the number of watches in that state */
	struct watch_index index;
	struct linked_queue lagging;    /* clients */

	/* Private */
	size_t watch_bytes;
	struct trie ids, clients;
	struct trie_memory id_memory, client_memory;
	struct watch_expiry *expiry;    /* a heap, the earliest first */
	size_t expiries, expiry_room;
	struct watch_client **by_share; /* a heap, the largest first */
	size_t client_count, client_room;
};

void watch_table_init(struct watch_table *, size_t count_max, size_t bytes_max);
void watch_table_release(struct watch_table *);
size_t watch_table_bytes(const struct watch_table *);

/* Adds a paused watch without `for`, even beyond a limit.  The origin must have no watch. */
struct watch *watch_table_add(struct watch_table *, const struct origin *, const struct kv_filter *);
void watch_table_remove(struct watch_table *, struct watch *);
void watch_table_set_state(struct watch_table *, struct watch *, enum watch_state);
/* Gives the watch a `for`, or renews it. */
void watch_table_expire_at(struct watch_table *, struct watch *, uint64_t ends_ns);
/* Calls `visit` for each watch.  That call must not add or remove one. */
void watch_table_each(struct watch_table *, void (*visit)(struct watch_table *, struct watch *));

/* These return nullptr if there is no such watch.  If msg_id.p is nullptr, any msg_id matches. */
struct watch *watch_table_find(const struct watch_table *, struct wire_text src, struct wire_text msg_id);
struct watch *watch_table_expired(const struct watch_table *, uint64_t now_ns);
/* The watch that has to end because the table exceeds a limit.  Of two equal shares, that of `newest` pays. */
struct watch *watch_table_excess(const struct watch_table *, const struct watch *newest);

/* The sender and the msg_id, which are valid as long as the watch. */
struct origin watch_origin(const struct watch *);

static inline struct watch *watch_of_term(struct watch_term *term)
{
	return (struct watch *)(void *)((char *)(term - term->number) - offsetof(struct watch, term));
}

#endif
