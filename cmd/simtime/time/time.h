/*
 * time: the clocks and timers that the program sees.
 *
 * Each clock shows the scheduler's time plus a base.  netfault can step the base of the wall clock in either direction.
 * All CPU-time clocks show the same value: the virtual time that has passed while any thread was runnable.
 */
#ifndef SIMTIME_TIME_H
#define SIMTIME_TIME_H

#include "cmd/simtime/scheduler/scheduler.h"

/* --- clocks.c --- */

void clocks_open(void);
/* Sets the sum of the wall clock's steps, and adjusts all that follows the wall clock. */
void clocks_step(int64_t step_ns);
const uint64_t *clock_bases(void);      /* clock_base of each of the CLOCKS */
uint64_t clock_base(int clock);         /* its reading at time 0; NEVER: no such clock, or a CPU-time clock */
uint64_t clock_wall(void);              /* the reading of CLOCK_REALTIME */
uint64_t clock_cpu(void);               /* the reading of a CPU-time clock */
bool clock_exists(int clock);
bool clock_is_wall(int clock);
bool clock_counts_cpu(int clock);
bool clock_has_timers(int clock);       /* the raw and coarse clocks have none */
/* Returns the time at which the clock has this reading. */
uint64_t clock_deadline(int clock, uint64_t reading_ns);
/* Like wait_begin, until the clock has this reading. */
void wait_until_clock(struct thread *, enum wait_kind, int clock, uint64_t reading_ns);

/* --- timers.c --- */

void timers_run(void);
uint64_t timers_due(void);
void timers_step(void);                                 /* after a step of the wall clock */
void timers_retry(uint64_t after_ns);                   /* ends each wait_for_others by then */
void timers_close(const struct process *, unsigned first, unsigned last);       /* these descriptors are closed */
bool timers_have(const struct process *, int fd);       /* is this eventfd a timerfd? */
void timers_exit(const struct process *);               /* deletes all timers of the process */
void timers_exec(const struct process *);               /* deletes the timers that exec does not keep */
/* Records the delivery of a timer's signal, and completes its siginfo. */
void timers_delivered(const struct process *, siginfo_t *);

/* --- timer_calls.c --- */

/* Handles a read of a timerfd that a step can cancel.  Returns false for any other read. */
bool timerfd_read(struct thread *);

/* --- eventfd.c --- */

/* Returns a nonzero number that identifies an eventfd, or 0 for any other descriptor. */
int eventfd_identity(const struct process *, int fd);
/* False: no thread of the process can make the write at present. */
bool eventfd_add(const struct process *, int fd, uint64_t count);
void eventfd_clear(struct thread *, int fd);

/* --- tsc.c --- */

void tsc_open(void);                    /* for this process and its descendants */
void tsc_exec(struct thread *);         /* patches the code that exec has mapped */
/* Emulates the clock or random instruction that raised the signal.  Returns false if there is none. */
bool tsc_emulate(struct thread *, int signal);

#endif
