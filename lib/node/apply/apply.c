/*
 * apply: committed entries to the machine, in order, and their answers to who asked.
 *
 * A turn applies no more than ENTRIES_A_TURN, so that a node which has much to catch up with still
 * hears and sends heartbeats.
 */
#include "lib/node/inside.h"

enum { ANSWER_KEEP_BYTES = 1 << 16, AHEAD = 8 };
#define ENTRIES_A_TURN KNOB(ENTRIES_A_TURN, 8192)

void node_applied(struct node *n, uint64_t index, struct wire_text inside)
{
	n->applied = index;
	n->count.entries_applied++;
	passed_applied(n, index, inside);
}

void node_machine_ready(struct node *n)
{
	n->machine_ready = true;
	if (n->loop)
		loop_again(n);
}

bool apply_behind(const struct node *n)
{
	return n->looked < n->commit || (n->given < passed_limit(n) && n->machine->ready(n->m));
}

/* In a row of commands a machine can have the memory for the next ones on its way. */
static void look_ahead(struct node *n, uint64_t index)
{
	uint64_t next = n->expected < index ? index : n->expected + 1;

	for (; n->machine->expect && next <= index + AHEAD && next <= n->commit; next++) {
		struct wire_text command = node_entry_at_hand(n, next);
		struct kv_places places;

		if (!command.p)
			return;
		request_places(n, next, &places);
		n->machine->expect(n->m, next, command, &places);
		n->expected = next;
	}
}

void apply_turn(struct node *n)
{
	if (n->heap.upto && n->applied >= n->heap.upto)
		heap_settle(&n->heap);
	else if (n->heap.upto && n->given < n->commit)
		heap_grow(&n->heap);
	passed_look(n);
	for (int budget = ENTRIES_A_TURN; budget && n->given < passed_limit(n) && n->machine->ready(n->m); budget--) {
		uint64_t index = n->given + 1;

		n->answer.len = 0;
		n->given = index;
		if (!identity_is_id(n->identity.id))
			identity_apply(n, index);
		look_ahead(n, index);
		if (!passed_apply(n, index))
			continue;
		watch_applied(n);
		node_applied(n, index, (struct wire_text){ n->answer.at, n->answer.len });
	}
	if (n->answer.room > ANSWER_KEEP_BYTES)
		buf_clear(&n->answer, ANSWER_KEEP_BYTES);
	passed_turn(n);
	read_applied(n);
	log_evict(&n->log, NODE_CACHE_BYTES, n->applied < n->persisted ? n->applied : n->persisted);
	/* Entries that wait long for a quorum or for the machine are read back from the disk. */
	log_evict(&n->log, NODE_BACKLOG_BYTES, n->persisted);
}
