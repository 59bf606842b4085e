/* job: the state of one salvage, and its stages.  salvage.c runs them. */
#ifndef NODE_SALVAGE_JOB_H
#define NODE_SALVAGE_JOB_H

#include "lib/node/salvage/meter.h"
#include "lib/node/salvage/rules.h"
#include "lib/node/salvage/salvage.h"

/* The entries after the previous stretch, up to `last`. */
struct stretch {
	struct salvage_copy copy;
	uint64_t last;
};

struct job {
	const struct node_options *options;
	struct sources sources;
	struct meter meter;
	const struct salvage_rules *rules;
	void *rules_state;
	const struct machine *machine;
	void *machine_state;

	/* The snapshot that the entries follow. */
	struct source *base_source;     /* nullptr: there is none */
	uint64_t base_index;
	struct buf base_header;

	/* The chosen entries. */
	struct stretch *stretch;
	size_t stretches, stretch_room;
	uint64_t last;
	uint64_t contradicted;          /* the index at which two copies of one entry differ, or 0 */
	struct salvage_verdict verdict;
	bool may_lose_writes;
	bool is_rolled_back;            /* some directory is known to have been replaced with an old copy */

	/* For a --machine program: see apply/poison_command.c. */
	uint64_t answered;              /* the log has marked the commands up to here as final */
	uint64_t final;                 /* a client may have the reply to each command up to here */
	bool has_decisions;             /* the cluster replies to a command only after logging that it is final */
	uint64_t *skipped;
	size_t skipped_count, skipped_room;
};

/* --- state.c --- */

/* Loads the newest intact snapshot of any directory, if there is one. */
void salvage_load_base(struct job *);
/* Call for each chosen entry in order.  Exits if the entry is for another kind of state machine. */
void salvage_inspect_entry(struct job *, uint64_t index, struct wire_text command);
bool salvage_is_from_client(struct wire_text command);
void salvage_apply_entries(struct job *);

/* --- report.c --- */

/* Reports what may be lost.  Exits unless nothing is, or the user has accepted the loss. */
void salvage_judge(struct job *);
/* Prints the commands that restore the backup. */
void salvage_advise(const struct job *);

/* --- output.c --- */

void salvage_write_backup(struct job *);

#endif
