/* shrinker: the state of one shrinking, its trial runs, and the steps that remove or simplify its items.  shrink.c orders them. */
#ifndef NETFAULT_SEEDS_SHRINKER_H
#define NETFAULT_SEEDS_SHRINKER_H

#include "cmd/netfault/seeds/inside.h"

struct shrinker {
	struct pool *pool;
	struct recipe base;             /* without the items */
	struct recipe whole;            /* the base before its duration, clients and requests were reduced */
	struct items items;
	const struct maelstrom_options *workload;       /* or nullptr */
	const struct verdict *verdict;  /* of the original run */

	/* The current pass: pieces of `size` remaining items, starting from the end. */
	size_t *live, live_count, size, skipped;

	/* The size of the smallest failing run so far, and the control run. */
	uint64_t requests, until_ns;
	uint64_t calm_ns, load_ns;      /* of an original run of hosts: its calm and its hosts_time; 0: none */
	uint64_t failed_ns;             /* the time of its failure; 0: unknown */
	struct recipe control;
	bool needs_control, controlled;
};

bool shrinker_is_over(const struct shrinker *);
/* A pool_is for a shrinker: true if a run fails as the original did. */
bool shrinker_is_same(void *shrinker, uint64_t run, const struct verdict *);
/* True if one recipe, with the items, fails as the original run did, and the other passes.  Either may be nullptr. */
bool shrinker_holds(struct shrinker *, const struct recipe *fails, const struct recipe *passes);

/* Removes requests, or faults and link options. Returns true if any was removed. */
bool shrinker_drop_items(struct shrinker *, bool requests);
void shrinker_isolate_trigger(struct shrinker *);
void shrinker_generalize_file(struct shrinker *, struct fault_file_damage *);

/* --- stalls.c --- */

void shrinker_reduce_stalls(struct shrinker *);
/* Replaces the stalls with lasting ones at the same kinds of call, which find the race in other seeds too. */
void shrinker_generalize_stalls(struct shrinker *, const struct net_options *);

#endif
