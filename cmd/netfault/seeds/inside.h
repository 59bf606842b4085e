/*
 * Private to cmd/netfault/seeds: a run's command line (recipe), its outcome (verdict), and the pool of parallel runs.
 */
#ifndef SEEDS_INSIDE_H
#define SEEDS_INSIDE_H

#include "lib/base/buf.h"
#include "lib/base/clock.h"
#include "lib/core/fault/fault.h"
#include "cmd/netfault/kit/failure.h"
#include "cmd/netfault/seeds/seeds.h"

#include <signal.h>

/* --- range.c --- */

void seeds_range_append(struct seeds_range *, uint64_t seed);
uint64_t seeds_range_at(const struct seeds_range *, uint64_t i);
/* Appends the seeds number `from` to `to` - 1 to a list in the syntax of --seeds. */
void seeds_range_print(struct buf *list, const struct seeds_range *, uint64_t from, uint64_t to);

/* --- recipe.c: the command line of a run --- */

struct recipe {
	uint64_t seed;
	struct buf words;               /* options: NAME or NAME=ARGUMENT, each followed by a NUL */
	struct buf plan;                /* faults, one per line; empty: no --plan */
	char *const *argv;              /* the words after `--`, or nullptr */
};

void recipe_release(struct recipe *);
struct recipe recipe_copy(const struct recipe *);
/* Appends the options and the plan. */
void recipe_append(struct recipe *to, const struct recipe *from);
void recipe_add(struct recipe *, const char *name, const char *argument);
/* Removes every occurrence.  Here and in the next three functions, `name` may list options, separated by spaces. */
void recipe_remove(struct recipe *, const char *name);
/* Removes one occurrence of an option, counted from 0.  Returns false if there is none. */
bool recipe_remove_one(struct recipe *, const char *name, size_t occurrence);
size_t recipe_count(const struct recipe *, const char *name);
/* Returns the argument of the option's last occurrence, or nullptr if it is absent. */
const char *recipe_find(const struct recipe *, const char *name);
/* Adds or replaces a setting of --workload NAME[:SETTING=VALUE,...], if that option is present.  nullptr removes the listed settings. */
void recipe_set(struct recipe *, const char *setting, const char *value);
/* The same, but keeps a setting that is present. */
void recipe_set_default(struct recipe *, const char *setting, const char *value);
/* Lowers `--time T` to most_ns in each --client that runs kvload. Returns the longest T before, or 0. */
uint64_t recipe_limit_load(struct recipe *, uint64_t most_ns);
/* Appends the words of the command, each followed by a NUL.  Ignores recipe.plan: add --plan for it first. */
void recipe_words(struct buf *, const struct recipe *);
/* Appends the command as one line for a shell.  `plan` is the path of a file that contains recipe.plan. */
void recipe_print(struct buf *, const struct recipe *, const char *plan);

/* --- verdict.c --- */

struct verdict {
	int status;                     /* exit status, or 128 + signal */
	struct buf log;                 /* the end of its stderr, followed by a NUL */
	uint64_t spent_ns;              /* real time */
	struct failure failure;         /* log_bytes is a position in `log` */
};

/* `to` is zeroed, or has an earlier verdict. */
void verdict_copy(struct verdict *to, const struct verdict *from);
/* True if both runs ended in the same way. */
bool verdict_same(const struct verdict *, const struct verdict *);
/* True if netfault, simtime or the machine has failed, so that the run shows nothing about the programs. */
bool verdict_is_broken(const struct verdict *);
/* Appends the reason of a run that has neither passed nor failed. */
void verdict_obstacle(const struct verdict *, struct buf *);
/* Appends the last line that a process printed before the failure, and then the failure's message. */
void verdict_reason(const struct verdict *, struct buf *);

/* --- pool.c: parallel runs --- */

/* Of the runs below `next`, all have finished without a match except those in `running`, which is sorted. */
struct progress { uint64_t next, running[SEEDS_JOBS_MAX]; size_t count; };

struct pool {
	unsigned jobs;
	sigset_t signals;               /* blocked and waited for, so they interrupt nothing */
	int input;                      /* the stdin of every run; -1: empty */
	uint64_t until_ns;              /* monotonic deadline, which cancels all runs; 0: none */
	uint64_t runs;                  /* finished runs of the search, and then of the shrinking */
	uint64_t failures;              /* for the progress line of the search */
	struct buf broken;              /* the obstacle of a broken run that has ended the shrinking; or empty */
	bool shows;                     /* there is a progress line on stderr */
	uint64_t started_ns, seed;      /* for that line: when the search or the shrinking started; the failing seed */
	/* The first stop signal or the end of the budget halts the pool.  It then cancels its runs, and starts only repeats. */
	uint64_t budget_end_ns;         /* monotonic; FAULT_NEVER: none */
	uint64_t halted_ns;             /* 0: not halted */
	int signal;                     /* the first stop signal, or 0 */
	/* Called after a halt has cancelled the runs; and at a second signal, before that ends this process. */
	void (*on_halt)(void *context, struct progress *);
	void (*on_abort)(void *context);
	void *context;
};

/* Returns the descriptor of a new file in memory, or exits. */
int must_memfd(void);
/* Returns the path by which a run can open that file.  It is valid until the next call. */
const char *memfd_path(int fd);

void pool_open(struct pool *, unsigned jobs);
/* Erases the progress line, and shows no more. */
void pool_hide(struct pool *);
/* Returns the recipe of run i. The same `what` and i must give the same recipe. */
typedef struct recipe pool_make(void *what, uint64_t i);
/* True if the verdict of run i is a match. nullptr matches every run. */
typedef bool pool_is(void *what, uint64_t i, const struct verdict *);
/*
 * Returns the lowest matching run, or `count` if none matches. A match cancels only the later runs, so the result does
 * not depend on the number of jobs.  The verdict, zeroed or nullptr, gets that of the match.  The caller releases its log.
 */
uint64_t pool_first(struct pool *, uint64_t count, pool_make *, pool_is *, void *what, struct verdict *);
/*
 * Repeats the run that has given this verdict, and replaces the verdict.  A halted pool waits only a little longer than that run
 * took, and then returns false.
 */
bool pool_repeat(struct pool *, const struct recipe *, struct verdict *);
/* If a stop signal has come, ends this process with it. */
void pool_raise(struct pool *);

/* --- draw.c --- */

/* Builds the recipe of a seed from the options. */
struct recipe recipe_for_seed(const struct seeds_options *, uint64_t seed);
/* Returns the recipe that a search with the options of a shrunk recipe builds for a seed. */
struct recipe recipe_with_seed(const struct recipe *shrunk, uint64_t seed);

/* --- items.c: the parts of a run that shrinking can remove --- */

enum item_kind { ITEM_FAULT, ITEM_OPTION, ITEM_REQUEST };

struct item {
	enum item_kind kind;
	bool off;                       /* removed */
	struct fault_order fault;       /* a line of the plan */
	uint64_t started_ns;            /* of that fault; later than its at_ns if it has a trigger */
	const char *option, *argument;  /* an option that only causes faults, such as loss, and its 5% */
	uint64_t number;                /* of a workload's operation */
};

struct items {
	struct item *item;
	size_t count, room;
	bool has_link_options;          /* the command has --link, which shrinking never removes */
};

/* The size of a traced run. calm_ns: when all faults were ended, or 0. */
struct extent { uint64_t requests, calm_ns, end_ns; };

void items_release(struct items *);
/* Returns the number of items of this kind that are not removed. */
size_t items_left(const struct items *, enum item_kind);
/* True if item i may end a remaining fault, which would otherwise last to the end of the run. */
bool items_ends_fault(const struct items *, size_t i);
/* Adds the faults of a trace. */
struct extent items_read_trace(struct items *, const char *path);
/* Adds the lines of plans that end those faults, but were due only after the failure had ended the run. */
void items_add_late_ends(struct items *, const struct net_setup *, struct extent *);
/* Moves the options that only cause faults from a copy of a recipe to the items, which point into the original. */
void items_move_options(struct items *, struct recipe *copy, const struct recipe *original);
/* Adds a copy of the order. */
void items_add_fault(struct items *, const struct fault_order *);
void items_add_requests(struct items *, uint64_t count);
/* Returns a copy of the recipe with the remaining items. */
struct recipe items_put(const struct items *, const struct recipe *);

/* --- regression.c --- */

struct regression {
	struct recipe recipe;           /* the caller releases it */
	uint64_t tried, failed;         /* seeds; those that fail in the same way */
	struct seeds_range range;       /* the tried seeds, except those that fail in another way */
};

/* Takes a recipe without a nemesis, and runs it with its own seed and the next ones, until the pool's deadline at most. */
struct regression regression_find(struct pool *, struct recipe, const struct verdict *);

/* --- shrink.c --- */

/* `requests` are those of each --client, or of the workload. */
struct run_size { size_t faults; uint64_t requests, until_ns; };

struct shrunk {
	uint64_t runs;                  /* runs used; 0: shrinking was not tried */
	bool reduced;                   /* the recipe was replaced */
	const char *obstacle;           /* why shrinking did not start or did not finish; or nullptr */
	struct run_size before, after;
	struct regression regression;
};

/* Replaces *recipe with the smallest one found that fails in the same way as *verdict. */
struct shrunk shrink(struct pool *, const struct seeds_options *, struct recipe *, const struct verdict *);

/* --- stage.c: a temporary directory in which the failing runs of a search keep their files --- */

void stage_open(void);
/* Returns the directory of run i, or nullptr without a stage.  It is valid until the next call. */
const char *stage_path(uint64_t i);
void stage_discard(uint64_t i);
void stage_close(void);

/* --- interrupt.c --- */

/* Prints the seeds that are `done`, such as "passed", and those that remain.  Without a signal, the budget has ended. */
void interrupt_print(const struct seeds_range *, int sig, struct progress *, const char *done);

/* --- commands.c --- */

struct report;

/* The kept files that a printed command reads.  Either may be nullptr. */
struct run_inputs { char *plan, *input; };

/* Appends the command of a recipe. */
void commands_put(struct buf *, const struct report *, const struct recipe *, const struct run_inputs *);
/* Adds the row with the command that stops the run just before its failure.  The report must have explained that. */
void commands_add_debug(struct report *, const struct recipe *, const struct run_inputs *, const struct failure *);
/* Adds the rows about other seeds, with the command that runs them.  The inputs are those of that command. */
void commands_add_regression(struct report *, const struct run_inputs *, const struct regression *);

/* --- report.c --- */

/*
 * Keeps the run's files, and prints the command that reproduces it. `first` is the seed's verdict. `staged` has the files
 * of that run; if it is nullptr, the run is repeated. Returns false if a system error has left the directory incomplete.
 */
bool report(struct pool *, const struct net_options *, const struct recipe *, const struct verdict *first,
	    const char *staged, const struct shrunk *);

#endif
