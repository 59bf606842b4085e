/* Private to cmd/netfault/trial: a run, its output directory and its results. */
#ifndef TRIAL_INSIDE_H
#define TRIAL_INSIDE_H

#include "cmd/netfault/trial/trial.h"
#include "cmd/netfault/report/report.h"

struct trial {
	struct net_options net;
	struct maelstrom_options options;
	struct maelstrom *workload;
	const char *name;               /* of the workload */
	char *directory;                /* the output directory, or a temporary one; or nullptr */
	char *trace, *history;          /* real time only: their paths */
	struct report report;
	size_t printed;                 /* bytes of report.rows */
	struct buf warnings;            /* JSON strings, separated by commas */
	bool started;                   /* nodes have run; otherwise the directory is removed */
	bool is_settled;                /* the run has passed its checks, so its account is complete */
	bool unread;                    /* the reader of stdout has closed it */
	bool made;                      /* this run created the directory */
	bool was_empty;                 /* the directory was new or empty, so all its files are this run's */
};

/* --- output_dir.c --- */

/* Creates the output directory, and sets up the files that are written while the nodes run. */
void output_dir_open(struct trial *);
/* Undoes output_dir_open in a directory that was empty, if nothing ran or nothing is to be kept. */
void output_dir_discard(struct trial *);
/* In real time, the file of --trace replaces the directory's trace, which then becomes a link to that file. */
void output_dir_link_trace(const struct trial *);

/* --- results.c --- */

/* Appends the violated limits, separated by commas. */
void results_passed(const struct maelstrom_results *, const struct maelstrom_limits *, struct buf *);
/* Appends the rows of a summary. */
void results_rows(const struct maelstrom_results *, const struct trial *, struct buf *);
/* Appends the results as one JSON object. `why` is the reason for the verdict. */
void results_json(const struct maelstrom_results *, const struct trial *, const struct buf *why, struct buf *);

#endif
