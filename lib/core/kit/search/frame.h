/*
 * search/frame: the parts of just-in-time linearization (Lowe, "Testing for linearizability", 2017) that do not depend
 * on the object.
 *
 * A checker visits the calls and returns of a history in order.  Each operation in flight has a slot, that is, a bit in
 * each configuration (set.h).  A returning operation must have taken effect, so each return goes through three stages:
 *
 *     carry     a configuration of `now` moves to `then` if the operation has taken effect in it, or else to `mid`
 *     expand    operations in flight take effect in the configurations of `mid`; the results join `mid` or `then`
 *     switch    `then` is narrowed to `width` configurations and becomes `now`
 *
 * The checker carries and expands.  It also decides when to save a checkpoint and when to go back to one.
 *
 * Invariants:
 * - Between two events, `mid` and `then` are empty, and each configuration of `now` is the result of a valid order.  So
 *   a search that reaches the end of the history proves it linearizable.
 * - While `cut` is false, `now` covers the results of all valid orders.  So an empty `then` refutes the history only in
 *   that case.  Code that omits a configuration for any other reason than covering sets `cut`.
 * - The trail holds the order of each configuration in `now` and in the checkpoints.
 * - `memory` owns all blocks.  The sets point to it, so a frame must not move.
 */
#ifndef KIT_SEARCH_FRAME_H
#define KIT_SEARCH_FRAME_H

#include "lib/core/kit/search/set.h"

enum { SEARCH_CHECKPOINTS = 10 };
#define SEARCH_NO_SLOT UINT32_MAX

enum search_stage { SEARCH_NEXT_EVENT, SEARCH_CARRY, SEARCH_EXPAND, SEARCH_SWITCH };

/* `op` took effect just before `trigger` returned. */
struct search_mark { uint32_t op, trigger; };

/*
 * The orders of all configurations: a common prefix, then a tree.  An end is a node's index + 1, or 0 for the prefix
 * alone.
 */
struct search_trail {
	struct search_mark *prefix;
	struct search_node { struct search_mark mark; uint32_t parent, note; } *nodes;  /* parents come first */
	uint32_t prefix_count, prefix_room, count, room;
	uint32_t root_note, sweep_at;
};

/* `now` as it was after so many calls and returns.  An unused checkpoint has an empty set. */
struct search_checkpoint {
	uint32_t calls, returns;
	struct search_set set;
};

struct search_frame {
	struct memory memory;
	uint32_t calls, returns;        /* visited so far */
	enum search_stage stage;
	uint32_t cursor;                /* the next configuration of the stage */
	uint32_t width;                 /* 0: unlimited */
	bool cut;
	struct search_set now, mid, then;
	uint64_t *scratch;              /* two configurations, for the checker */
	struct search_checkpoint checkpoints[SEARCH_CHECKPOINTS];
	struct search_trail trail;
	uint64_t configurations_max;
};

static inline bool bits_has(const uint64_t *bits, uint32_t i)
{
	return bits[i / 64] >> (i % 64) & 1;
}

static inline void bits_add(uint64_t *bits, uint32_t i)
{
	bits[i / 64] |= UINT64_C(1) << (i % 64);
}

static inline void bits_drop(uint64_t *bits, uint32_t i)
{
	bits[i / 64] &= ~(UINT64_C(1) << (i % 64));
}

/* The number of the lowest bit of `word`, which is word w of a set and is not 0. */
static inline uint32_t bits_first(uint32_t w, uint64_t word)
{
	return w * 64 + (uint32_t)__builtin_ctzll(word);
}

/* The functions below that return bool return false if memory runs out. */

/* Starts from one configuration.  The frame is zero, except for `width` and `memory`. */
[[nodiscard]]
bool search_start(struct search_frame *, uint32_t stride, uint64_t state);
/* Ends the stage of expanding. */
void search_end_expansion(struct search_frame *);
/* Ends a return at which `then` is not empty. */
void search_switch(struct search_frame *, search_score *, const void *context);
[[nodiscard]]
bool search_save(struct search_frame *, struct search_checkpoint *);
/* Abandons the current return and takes the checkpoint's position.  The checker then restores `now` from its set. */
void search_go_back(struct search_frame *, const struct search_checkpoint *);

/* The sets that live between events, for i from 0 to SEARCH_CHECKPOINTS inclusive. */
static inline const struct search_set *search_kept(const struct search_frame *f, uint32_t i)
{
	return i ? &f->checkpoints[i - 1].set : &f->now;
}

/*
 * Appends a mark to the order of a configuration.  Decrementing trail.count takes back a mark that no configuration
 * uses.
 */
[[nodiscard]]
bool search_trail_add(struct search_frame *, uint64_t *config, struct search_mark);
/* Between events: frees the nodes that no configuration uses, if enough have accumulated.  `steps` may be nullptr. */
[[nodiscard]]
bool search_trail_sweep(struct search_frame *, uint64_t *steps);
/* After the last event: completes trail.prefix to the order of the first configuration. */
[[nodiscard]]
bool search_trail_finish(struct search_frame *);
/* Then: overwrites the prefix with its operations alone, and returns those. */
const uint32_t *search_trail_ops(struct search_frame *);

#endif
