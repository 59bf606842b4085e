/*
 * search/pools: groups of interchangeable operations of unknown outcome.
 *
 * Within a pool only the number of operations that took effect matters, and the earliest calls are spent first.  A
 * configuration holds that number in a bit field.  Above each field is a guard bit that is always 0, so one subtraction
 * compares all fields of a word.  No field crosses a word boundary.
 */
#ifndef KIT_SEARCH_POOLS_H
#define KIT_SEARCH_POOLS_H

#include "lib/core/kit/index.h"
#include "lib/core/kit/search/set.h"

struct search_pool {
	uint32_t first, count;          /* in `ops` */
	uint32_t word, shift;           /* the position of its field */
	uint64_t mask;
};

/* All zero is empty. */
struct search_pools {
	struct numbering keys;          /* the number of a key is that of its pool */
	struct search_member { uint32_t op, pool; } *members;   /* until the pools are laid out */
	uint32_t members_count, members_room;
	struct search_pool *pool;
	uint32_t *ops;                  /* pool after pool, each in the order of adding */
	uint64_t *guards;               /* by word */
	uint32_t words;
};

/*
 * Adds an operation; equal keys mean interchangeable operations.  Returns its pool, or INDEX_NONE if memory runs out.
 */
[[nodiscard]]
uint32_t search_pools_add(struct search_pools *, struct memory *, uint64_t key, uint32_t op);
/* Fills in the last four fields, after the last operation has been added.  Returns false if memory runs out. */
[[nodiscard]]
bool search_pools_lay_out(struct search_pools *, struct memory *);

/* Here and below, `fields`, `a` and `b` point to the first of a configuration's pool words. */
static inline uint64_t search_pool_spent(const struct search_pool *p, const uint64_t *fields)
{
	return fields[p->word] >> p->shift & p->mask;
}

static inline void search_pool_spend(const struct search_pool *p, uint64_t *config, uint64_t *fields)
{
	fields[p->word] += UINT64_C(1) << p->shift;
	config[CONFIG_HEADER] += CONFIG_SPENT_ONE;
}

/* The guard bits of the fields in word w in which a has spent more than b. */
static inline uint64_t search_pools_excess(const struct search_pools *p, const uint64_t *a, const uint64_t *b,
					   uint32_t w)
{
	return ~((b[w] | p->guards[w]) - a[w]) & p->guards[w];
}

#endif
