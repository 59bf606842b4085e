/* Private to lib/netfault/maelstrom/trial: a run, its output directory and its results. */
#ifndef TRIAL_INSIDE_H
#define TRIAL_INSIDE_H

#include "lib/base/buf.h"
#include "lib/netfault/maelstrom/trial/trial.h"

struct trial {
	struct net_options net;
	struct maelstrom_options asked;
	struct maelstrom *workload;
	const char *name;               /* of the workload */
	char *folder;                   /* the output directory, or a temporary one; or NULL */
	char *trace, *history;          /* real time only: their paths */
	bool began;                     /* nodes have run; otherwise the directory is removed */
	bool unread;                    /* the reader of stdout has closed it */
	bool made;                      /* this run created the directory */
};

/* --- kept.c --- */

/* Creates the output directory, and sets up the files that are written while the nodes run. */
void kept_open(struct trial *);
/* Removes a directory that this run created, if nothing ran or nothing is to be kept. */
void kept_forget(struct trial *);
bool kept_has(const char *directory, const char *name);

/* --- results.c --- */

struct results {
	struct maelstrom_count count;
	double availability;            /* fraction of operations that succeeded or failed on the data */
	double messages;                /* per operation */
	uint64_t p50_ns, p99_ns, max_ns;                /* latency */
	bool delayed;                                   /* the workload measures propagation delay */
	uint64_t delay_p50_ns, delay_p99_ns, delay_max_ns;
};

struct results results_of(const struct maelstrom *);
/* Appends the violated limits, separated by commas. */
void results_passed(const struct results *, const struct maelstrom_limits *, struct buf *);
/* Prints a summary to stdout. */
void results_print(const struct results *);
/* Appends the results as one JSON object. `why` is the reason for the verdict. */
void results_json(const struct results *, const struct trial *, bool valid, const struct buf *why, struct buf *);

#endif
