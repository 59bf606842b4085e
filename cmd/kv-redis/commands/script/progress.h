/*
 * progress: what the scripts of one round have used so far, across the round's runs.
 *
 * A script that reads an undeclared key makes a miss, and runs again after the fetch.  Such a fetch is a discovery.  The
 * rules here make the runs converge, and keep one script from delaying the round's other commands for long:
 *
 * - All runs draw the same random numbers.  After repeated discoveries they also read the same time.
 * - A round ends with the script that has made it slow, by CPU time or by discoveries.
 * - A script that exceeds a limit sets `abort`.  The round then runs again, with that error in place of the command.
 */
#ifndef KV_REDIS_SCRIPT_PROGRESS_H
#define KV_REDIS_SCRIPT_PROGRESS_H

#include "lib/base/buf.h"
#include "lib/base/json/value.h"

/* The time of a script whose inputs may be false, and may make it loop. */
enum { PROGRESS_TENTATIVE_TICKS = 5 };

struct run_conditions {
	bool follows_misses;
	bool is_stale;                  /* its fetch was; an abort then only repeats the run */
	const char *growth_error;       /* if not nullptr, a script that stores a value is aborted with it */
};

/* All zero is the state before the first round. */
struct script_progress {
	uint64_t seed;

	/* Since the round's last run without misses */
	unsigned discoveries;
	unsigned earlier_ticks;         /* of the runs before the current one */
	uint64_t frozen_us;             /* 0: TIME reads the clock */
	struct { size_t script; unsigned discoveries; uint64_t since_ns; } first_to_miss;

	/* Of the current run */
	struct run_conditions run;
	size_t scripts;
	unsigned ticks;
	bool has_missed;
	const char *abort;
	struct buf log;                 /* texts that each end with a NUL */
};

void progress_begin_round(struct script_progress *);
void progress_begin_run(struct script_progress *, struct run_conditions);
/* True if the run must not start another command that uses the store. */
bool progress_ends_round(const struct script_progress *);
/* Prints the log of the run that was committed. */
void progress_accept(struct script_progress *);

/* Counts a script, also one that does not run for lack of its keys.  Returns the seed of its random numbers. */
uint64_t progress_begin_script(struct script_progress *);
/* The CPU time that remains.  The scripts of an EXEC share one limit. */
unsigned progress_remaining_ticks(const struct script_progress *);
/* Records that the script has made a miss.  `is_first` is true if the run had none before. */
void progress_note_miss(struct script_progress *, bool is_first);

/* The time of day for all commands of the round. */
uint64_t progress_time_us(const struct script_progress *);
void progress_log(struct script_progress *, const char *text);

#endif
