/* What the files of lib/netfault/seeds share: a run as words, how it ended, and many of them at once. */
#ifndef SEEDS_INSIDE_H
#define SEEDS_INSIDE_H

#include "lib/base/buf.h"
#include "lib/base/clock.h"
#include "lib/netfault/failure.h"
#include "lib/netfault/seeds/seeds.h"

#include <sched.h>
#include <sys/types.h>

/* --- range.c --- */

uint64_t seeds_range_at(const struct seeds_range *, uint64_t i);

/* --- recipe.c: a run before it is run --- */

struct recipe {
	uint64_t seed;
	struct buf words;               /* options: NAME or NAME=ARGUMENT, a NUL behind each */
	struct buf plan;                /* faults, a line each; none: no --plan */
	char *const *argv;              /* behind `--`; or NULL */
};

void recipe_release(struct recipe *);
void recipe_copy(struct recipe *to, const struct recipe *from);
void recipe_add(struct recipe *, const char *name, const char *argument);
/* Takes an option out, however often it is there. */
void recipe_remove(struct recipe *, const char *name);
/* Its argument, where it is there; the last one. */
const char *recipe_find(const struct recipe *, const char *name);
/* An option of the form NAME[:SETTING=VALUE,...] has this setting, whatever it had; where it is there. */
void recipe_set(struct recipe *, const char *option, const char *setting, const char *value);
/* All words, NULL at the end, for execv; `plan` names the file that has recipe.plan.  See router_free_words. */
char **recipe_words(const struct recipe *, const char *plan);
/* The same for a shell, in one line. */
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
/* Appends the failure for people, after the last line that a process printed before it. */
void verdict_reason(const struct verdict *, struct buf *);

/* --- pool.c: runs side by side --- */

struct pool {
	unsigned jobs;
	cpu_set_t cpus;                 /* each job has one of them */
	int input;                      /* what all read as stdin; -1: nothing */
	uint64_t until_ns;              /* of monotonic_ns: then all are ended, as if none had failed; 0: never */
	uint64_t runs;                  /* that have ended, ever */
	void (*show)(void *, uint64_t done);    /* now and then */
	void *shown;
};

enum { NAMELESS_PATH_BYTES = 64 };
/* Returns the descriptor of a new file in memory, or exits. */
int nameless_new(void);
/* Fills and returns `path`, by which a run can open that file. */
const char *nameless_path(char path[NAMELESS_PATH_BYTES], int fd);

void pool_open(struct pool *, unsigned jobs);
void pool_close(struct pool *);
/* The i-th run; made again from the same `what` whenever it is asked for. */
typedef void pool_make(void *what, uint64_t i, struct recipe *);
/* Is this, of the i-th, what is looked for?  NULL stands for any failure. */
typedef bool pool_is(void *what, uint64_t i, const struct verdict *);
/*
 * Of `count` runs the first that is what is looked for, and its verdict; or count.  Those behind it are ended as soon as that is
 * known, so that the answer does not depend on how many run at once.
 */
uint64_t pool_first(struct pool *, uint64_t count, pool_make *, pool_is *, void *what, struct verdict *);

/* --- draw.c --- */

/* The run of a seed, as the options have it. */
void draw_recipe(const struct seeds_options *, uint64_t seed, struct recipe *);

/* --- shrink.c --- */

/* What there was, and what is left of it. */
struct shrunk {
	uint64_t runs;                  /* that it took; 0: it was not tried */
	bool again;                     /* it failed a second time */
	bool planned;                   /* and with its faults as a plan: if not, nothing has been left out */
	bool late;                      /* nor was there the time to find out */
	size_t faults, faults_before;
	uint64_t requests, requests_before;     /* of all clients, or of each where there are fewer */
	uint64_t until_ns, until_before_ns;
};

/* *recipe, which failed with *verdict, becomes the smallest that was found to fail so too. */
void shrink(struct pool *, const struct seeds_options *, struct recipe *, const struct verdict *, struct shrunk *);

/* --- report.c --- */

/* Runs it once more, keeps all that there is of it, and tells how to have it again. */
void report(struct pool *, const struct seeds_options *, const struct recipe *, const struct shrunk *);

#endif
