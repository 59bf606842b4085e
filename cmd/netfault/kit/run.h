/*
 * run: the clock and the outcome of one run, in real or virtual time.
 *
 * Invariant: the time never decreases, and a run that is over stays over.
 */
#ifndef NETFAULT_KIT_RUN_H
#define NETFAULT_KIT_RUN_H

#include "cmd/netfault/kit/settings.h"

struct run {
	const struct net_options *options;
	uint64_t now_ns;                /* since the start */
	uint64_t started_ns;            /* the start by the monotonic clock; 0 before it, and in virtual time */
	bool quiet;                     /* print no warnings: the second run of --twice */
	bool over;                      /* only the shutdown is left */
	enum exit_status status;
	int signal;                     /* real time: netfault dies of it after the shutdown; or 0 */
	void (*shut_down)(void *owner); /* starts the shutdown; nullptr if the loop checks `over` */
	void *owner;
};

/* Reads the real clock.  Virtual time is always current. */
void run_update_clock(struct run *);
/* Advances the clock, unless it has passed that time. */
static inline void run_advance(struct run *run, uint64_t to_ns)
{
	run->now_ns = later(run->now_ns, to_ns);
}

/* Sets the status, unless the run has already failed.  The run continues. */
void run_fail(struct run *, enum exit_status);
void run_end(struct run *);
/* Ends a run in virtual time with this status, which replaces an earlier failure. */
void run_stop(struct run *, enum exit_status);

/* Like warn, but prints nothing if the run is quiet. */
[[gnu::format(printf, 2, 3)]]
void run_warn(const struct run *, const char *fmt, ...);
/* Calls failure_warn_untested, unless the run is quiet. */
void run_warn_untested(const struct run *, const char *text);

#endif
