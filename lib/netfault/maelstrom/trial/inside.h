/* What the files of lib/netfault/maelstrom/trial share: a run with its folder, and what came of it. */
#ifndef TRIAL_INSIDE_H
#define TRIAL_INSIDE_H

#include "lib/base/buf.h"
#include "lib/netfault/maelstrom/trial/trial.h"

struct trial {
	struct net_options net;
	struct maelstrom_options asked;
	struct maelstrom *workload;
	const char *name;               /* the workload's */
	char *folder;                   /* where all is in the end; NULL: nothing is kept */
	char *trace, *history;          /* in real time: there, or in a directory that goes away */
	bool began;                     /* else nothing is left of it */
	bool unread;                    /* nobody reads our stdout any more */
	bool made;                      /* the folder is ours, and was not there before */
};

/* --- kept.c --- */

/* Makes it, and what is written there while nodes run. */
void kept_open(struct trial *);
/* Nothing has run, or nothing is kept: it goes away. */
void kept_forget(struct trial *);
bool kept_has(const char *directory, const char *name);

/* --- results.c --- */

struct results {
	struct maelstrom_count count;
	double availability;            /* share of the operations that were done, or refused for what is there */
	double messages;                /* an operation */
	uint64_t p50_ns, p99_ns, max_ns;                /* latency */
	bool delayed;                                   /* the workload knows when all nodes had what they were told */
	uint64_t delay_p50_ns, delay_p99_ns, delay_max_ns;
};

struct results results_of(const struct maelstrom *);
/* Limits that were passed, with commas; none: nothing. */
void results_passed(const struct results *, const struct maelstrom_limits *, struct buf *);
/* For people, on stdout. */
void results_print(const struct results *);
/* For programs: one object.  `why` is the verdict's reason. */
void results_json(const struct results *, const struct trial *, bool valid, const struct buf *why, struct buf *);

#endif
