/*
 * spin: finds processes that poll, by virtual time, or that never stop computing, by CPU time.
 *
 * The runs of --seeds share a sparse file with their parent.  It starts with the hints, which the parent prints once.
 * A seed that reaches a limit then has a slot with a lower limit, which makes its later runs short.
 *
 * Invariant: CPU time can end a run, but never changes the order of its events.
 */
#ifndef NETFAULT_LOCKSTEP_OBSERVERS_SPIN_H
#define NETFAULT_LOCKSTEP_OBSERVERS_SPIN_H

#include "cmd/netfault/lockstep/process/process.h"

/* The activity of a process since it last waited. */
struct spin {
	bool busy, asked;               /* it has had a turn; it has input, and has printed nothing since */
	uint64_t from_ns, excused_ns, used_ms;  /* CPU time: at the first sample; justified by progress; the rest */
	uint64_t polled_ns;             /* virtual time since its last long wait */
};

struct spins {
	const struct processes *all;
	struct spin *spin;              /* by process */
	uint64_t longest_ms;            /* the CPU time of the longest computation that has ended */
	bool hinted;
	unsigned probed_tick, suspect, hits;    /* of spins_probe */
};

/* A turn after which the process is idle. */
struct spin_turn {
	uint64_t from_ns;               /* its start, by the process's clock */
	size_t printed;                 /* bytes at the start of the process's output */
	bool got_line;
	bool polls;                     /* simtime has stretched its wait */
};

/* spin_open returns the file whose path a parent gives its runs in SPIN_ENV.  spin_print prints their hints, once. */
#define SPIN_ENV "NETFAULT_SPIN"
int spin_open(void);
void spin_print(void);

enum { SPIN_HINT_BYTES = 512 };
enum spin_hint { SPIN_HINT_PROCESS, SPIN_HINT_LOOP, SPIN_HINT_FLUSH, SPIN_HINTS };
enum spin_limit { SPIN_LIMIT_CPU_MS, SPIN_LIMIT_MESSAGES, SPIN_LIMITS };

/* Prints the hint, or passes it to the parent. */
void spin_hint(enum spin_hint, const char text[static SPIN_HINT_BYTES]);
/* Returns `usual`, or the lower limit that an earlier run of this seed has set. */
uint64_t spin_limit(const struct processes *, enum spin_limit, uint64_t usual);
void spin_lower_limit(const struct processes *, enum spin_limit, uint64_t limit);

void spins_init(struct spins *, const struct processes *);
void spins_release(struct spins *);
/* Call at each tick.  It may end the run. */
void spins_sample(struct spins *);
/* Call between turns.  In a run with few events so far, it checks whether an idle process uses CPU time. */
void spins_probe(struct spins *, uint64_t events);

void spin_idle(struct spins *, const struct process *, const struct spin_turn *);
/* Kills a process that never stops computing, and fails the run. */
void spin_fail(const struct spins *, const struct process *);

#endif
