/*
 * scripts: EVAL, EVALSHA, SCRIPT and TIME, and the state that they share within one process.
 *
 * A script is an ordinary command of a round: it uses keys through the view, and may run several times.  These keys of
 * the store, which Redis clients do not see, make SCRIPT LOAD and SCRIPT FLUSH apply to all processes:
 *
 *     ["redis","script",SHA]      the text of a loaded script
 *     ["redis","scripts"]         a hash whose fields are those digests, the oldest first
 *     ["redis","flushes"]         the number of SCRIPT FLUSH commands so far
 */
#ifndef KV_REDIS_SCRIPT_SCRIPTS_H
#define KV_REDIS_SCRIPT_SCRIPTS_H

#include "cmd/kv-redis/commands/script/cache.h"
#include "cmd/kv-redis/commands/script/progress.h"

struct scripts {
	bool are_disabled;
	struct script_cache cache;
	struct script_progress progress;
};

/* The struct must be zeroed. */
void scripts_init(struct scripts *, bool are_disabled);
/* Discards the effects of the last run. */
void scripts_begin_run(struct scripts *, struct run_conditions);
/* Makes the effects of the last run final. */
void scripts_accept(struct scripts *);

#endif
