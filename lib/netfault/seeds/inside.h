/*
 * Private to lib/netfault/seeds: a run's command line (recipe), its outcome (verdict), and the pool of parallel runs.
 */
#ifndef SEEDS_INSIDE_H
#define SEEDS_INSIDE_H

#include "lib/base/buf.h"
#include "lib/base/clock.h"
#include "lib/core/fault/fault.h"
#include "lib/netfault/failure.h"
#include "lib/netfault/seeds/seeds.h"

#include <sched.h>

/* --- range.c --- */

uint64_t seeds_range_at(const struct seeds_range *, uint64_t i);

/* --- recipe.c: the command line of a run --- */

struct recipe {
	uint64_t seed;
	struct buf words;               /* options: NAME or NAME=ARGUMENT, each followed by a NUL */
	struct buf plan;                /* faults, one per line; empty: no --plan */
	char *const *argv;              /* the words after `--`, or NULL */
};

void recipe_release(struct recipe *);
void recipe_copy(struct recipe *to, const struct recipe *from);
void recipe_add(struct recipe *, const char *name, const char *argument);
/* From here on, `name` may list several options, separated by spaces.  Removes every occurrence. */
void recipe_remove(struct recipe *, const char *name);
/* Removes one occurrence of an option, counted from 0. */
void recipe_remove_one(struct recipe *, const char *name, size_t occurrence);
size_t recipe_count(const struct recipe *, const char *name);
/* Returns the argument of the option's last occurrence, or NULL if it is absent. */
const char *recipe_find(const struct recipe *, const char *name);
/* Adds or replaces a setting in an option of the form NAME[:SETTING=VALUE,...], if the option is present. */
void recipe_set(struct recipe *, const char *option, const char *setting, const char *value);
/* The same, but keeps a setting that is present. */
void recipe_set_default(struct recipe *, const char *option, const char *setting, const char *value);
/* Lowers `--time T` to most_ns in each --client that runs kvload. Returns the longest T before, or 0. */
uint64_t recipe_limit_load(struct recipe *, uint64_t most_ns);
/* Returns an argv, to be freed by router_free_words. `plan` is the path of a file that contains recipe.plan. */
char **recipe_words(const struct recipe *, const char *plan);
/* Appends the same command as one line for a shell. */
void recipe_print(struct buf *, const struct recipe *, const char *plan);

/* --- verdict.c --- */

struct verdict {
	int status;                     /* exit status, or 128 + signal */
	struct buf log;                 /* the end of its stderr, followed by a NUL */
	struct failure failure;         /* log_bytes is a position in `log` */
};

void verdict_release(struct verdict *);
/* True if both runs ended in the same way. */
bool verdict_same(const struct verdict *, const struct verdict *);
/* Appends the last line that a process printed before the failure, and then the failure's message. */
void verdict_reason(const struct verdict *, struct buf *);

/* --- pool.c: parallel runs --- */

struct pool {
	unsigned jobs;
	cpu_set_t cpus;                 /* each job is pinned to one of them */
	int input;                      /* the stdin of every run; -1: empty */
	uint64_t until_ns;              /* monotonic deadline, which cancels all runs; 0: none */
	uint64_t runs;                  /* finished runs, in total */
	void (*show)(void *, uint64_t done);    /* reports progress periodically */
	void *shown;
};

enum { NAMELESS_PATH_BYTES = 64 };
/* Returns the descriptor of a new file in memory, or exits. */
int nameless_new(void);
/* Fills and returns `path`, by which a run can open that file. */
const char *nameless_path(char path[NAMELESS_PATH_BYTES], int fd);

void pool_open(struct pool *, unsigned jobs);
/* Builds the recipe of run i. The same `what` and i must give the same recipe. */
typedef void pool_make(void *what, uint64_t i, struct recipe *);
/* True if the verdict of run i is a match. NULL matches every run. */
typedef bool pool_is(void *what, uint64_t i, const struct verdict *);
/*
 * Returns the lowest matching run and its verdict, or `count` if none matches. A match cancels only the later runs, so
 * the result does not depend on the number of jobs.
 */
uint64_t pool_first(struct pool *, uint64_t count, pool_make *, pool_is *, void *what, struct verdict *);

/* --- draw.c --- */

/* Builds the recipe of a seed from the options. */
void draw_recipe(const struct seeds_options *, uint64_t seed, struct recipe *);

/* --- items.c: the parts of a run that shrinking can remove --- */

enum item_kind { ITEM_FAULT, ITEM_OPTION, ITEM_REQUEST };

struct item {
	enum item_kind kind;
	bool off;                       /* removed */
	struct fault_order fault;       /* a line of the plan */
	char *option;                   /* an option that only causes faults, such as loss=5% */
	uint64_t number;                /* of a workload's operation */
};

struct items { struct item *item; size_t count, room; };

/* The size of a traced run. calm_ns: when all faults were ended, or 0. */
struct extent { uint64_t requests, calm_ns, end_ns; };

void items_release(struct items *);
/* Returns the number of items of this kind that are not removed. */
size_t items_left(const struct items *, enum item_kind);
/* Adds the faults of a trace. */
struct extent items_read_trace(struct items *, const char *path);
/* Moves the options that only cause faults from the recipe to the items. */
void items_take_options(struct items *, struct recipe *);
void items_add_requests(struct items *, uint64_t count);
/* Adds the remaining items to the recipe. */
void items_put(const struct items *, struct recipe *);

/* --- shrink.c --- */

/* The size of a run before and after shrinking. */
struct shrunk {
	uint64_t runs;                  /* runs used; 0: shrinking was not tried */
	const char *obstacle;           /* why nothing was removed, or NULL */
	size_t faults, faults_before;
	uint64_t requests, requests_before;     /* of each --client, or of the workload */
	uint64_t until_ns, until_before_ns;
};

/* Replaces *recipe with the smallest one found that fails in the same way as *verdict. */
void shrink(struct pool *, const struct seeds_options *, struct recipe *, const struct verdict *, struct shrunk *);

/* --- report.c --- */

/* Repeats the run, keeps its files, and prints the command that reproduces it. `first` is the seed's verdict. */
void report(struct pool *, const struct net_options *, const struct recipe *, const struct verdict *first,
	    const struct shrunk *);

#endif
