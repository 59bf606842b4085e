/* timer: a virtual timer.  It sends a signal, or is a timerfd, which is emulated by an eventfd that the tracer writes. */
#ifndef SIMTIME_TIMER_H
#define SIMTIME_TIMER_H

#include "cmd/simtime/time/time.h"

enum timer_kind { TIMER_FD, TIMER_POSIX, TIMER_INTERVAL };

struct timer {
	struct timer *next;
	const struct process *process;
	enum timer_kind kind;
	int id;                         /* of a TIMER_FD, the descriptor */
	int eventfd;                    /* TIMER_FD: its eventfd_identity, to find other descriptors of it */
	int clock;
	bool follows_wall;              /* it was set to an absolute time of the wall clock */
	bool cancels, cancelled;        /* TFD_TIMER_CANCEL_ON_SET; a step has occurred that no call has reported */
	struct sigevent event;          /* signal 0: none */
	uint64_t at_ns, every_ns;       /* on the timer's own clock */
	uint64_t missed;                /* the overrun of the last delivered signal */
	uint64_t owed;                  /* expirations not yet written to the eventfd, or delivered as a signal */
};

struct timer *timer_find(const struct process *, enum timer_kind, int id);
/* Finds a timerfd through any descriptor of it. */
struct timer *timer_find_fd(const struct process *, int fd);
/* Returns the timer, which is created if needed. */
struct timer *timer_add(const struct process *, enum timer_kind, int id, int clock);
/* Deletes the timer, unless it is a timerfd that has another descriptor. */
void timer_release(struct timer *);
/* Sets the time to the first expiration, and the interval.  Disarms the timer if `ns` is 0. */
void timer_arm(struct timer *, uint64_t ns, uint64_t every_ns);
/* Returns the time to the next expiration, which is 0 only if the timer is disarmed. */
uint64_t timer_remaining(const struct timer *);
bool timers_can_cancel(void);           /* has any timer TFD_TIMER_CANCEL_ON_SET? */

#endif
