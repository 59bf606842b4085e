/* state: the private fields of apply.  See apply.h. */
#ifndef NODE_APPLY_STATE_H
#define NODE_APPLY_STATE_H

#include "lib/node/apply/apply.h"
#include "lib/node/apply/checksum.h"
#include "lib/node/apply/comparison.h"
#include "lib/node/apply/mismatch_file.h"
#include "lib/node/apply/poison_command.h"
#include "lib/node/apply/rewrite.h"
#include "lib/node/apply/snapshot.h"

struct apply {
	const struct node_env *env;
	const struct apply_hooks *hooks;
	struct storage *storage;
	struct consensus *consensus;
	const struct consensus_view *view;

	const struct machine *machine;  /* nullptr before apply_open */
	void *machine_state;
	bool machine_became_ready;      /* apply_machine_ready was called since the last snapshot turn */
	uint64_t applied, submitted;
	uint64_t prefetched;            /* the last entry that was announced to the machine's `expect` */
	struct buf reply;               /* of the command that is being submitted */
	bool is_paused;                 /* by the hook may_apply */
	bool replay_is_void;            /* the log has replaced an entry that replay.c has used */

	struct snapshots snapshots;
	struct rewrite rewrite;
	struct checksum checksum;
	struct comparison comparison;
	struct outvoted outvoted;
	struct mismatch_file mismatch_file;
	struct poison poison;
};

/* False if the memory is too small for the reply to the next entry.  Applying is then paused. */
static inline bool apply_has_memory(struct apply *a, struct wire_text entry)
{
	a->is_paused = a->is_paused || (a->env->counters->memory.limits_replies && !a->hooks->may_apply(a->env->node, entry));
	return !a->is_paused;
}

/* For replay.c: applies the next entry to the store, before any client or protocol runs. */
void apply_silently(struct apply *, struct wire_text entry, uint64_t commit);

#endif
