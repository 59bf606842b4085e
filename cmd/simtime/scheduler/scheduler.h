/*
 * scheduler: decides which thread runs next, and when virtual time advances.
 *
 * A handler whose call would block begins a wait instead.  The thread then stays stopped before its call, until the
 * wait is ready, times out, or is interrupted by a signal.
 *
 * Invariants:
 * - Time never goes back.  It jumps ahead only if no thread is runnable, or after the tracer has had to interrupt one.
 * - The seed and the threads' own actions determine the schedule.
 * - Only a live thread that is in no wait is resumed.
 * - Under netfault, time jumps no further than the turn permits, and not while netfault has yet to see some output.
 */
#ifndef SIMTIME_SCHEDULER_H
#define SIMTIME_SCHEDULER_H

#include "lib/format/call_report.h"
#include "cmd/simtime/tracer/tracer.h"

struct scheduler_hooks {
	void (*run_timers)(void);
	uint64_t (*next_timer)(void);
	/* No thread is runnable: lets the network finish its work.  Returns the earliest deadline, with the network's. */
	uint64_t (*prepare_idle)(void);
	/* Waits for input from outside the run, if a thread needs it.  True: the waits need another check. */
	bool (*wait_outside)(uint64_t due_ns);
	/* Reports to netfault that the program is idle until `wake_ns`, and waits for the next turn. */
	void (*end_turn)(uint64_t wake_ns);
	struct call_verdict (*report_call)(const struct call_report *, size_t bytes);

	void (*retry_call)(struct thread *);            /* runs the handlers again after a wait */
	void (*start_call)(struct thread *);            /* runs the handlers after a stall */
	void (*finish_flush)(struct thread *);          /* records the flush after WAIT_DISK */
	/* Returns the ready descriptors to a poll or select, or a timeout.  False: the thread keeps waiting. */
	bool (*finish_poll)(struct thread *, bool timed_out);
	bool (*child_ready)(const struct thread *);
};

struct scheduler {
	const struct scheduler_hooks *hooks;
	uint64_t now_ns;                /* virtual time since the start */
	uint64_t idle_ns;               /* the part of it in which no thread was runnable */
	struct thread *last;            /* the thread that ran last, or nullptr */
	bool fds_changed;               /* descriptors may have become ready */
	uint64_t epoch;                 /* counts the events that can change a host's descriptors while no thread runs */
	uint64_t steps;                 /* counts trapped calls, and other events after which a retry may succeed */
};

/* Under netfault: what the program may do before simtime reports again. */
struct turn {
	uint64_t until_ns;              /* netfault sends nothing before this time */
	uint64_t busy_until_ns;         /* the same for running threads, which on a host may finish their work first */
	bool wrote_stdout;              /* since the last report */
	bool may_stall;                 /* as in struct virtual_go */
	uint64_t stdin_bytes_pending;   /* announced by netfault, and still unread */
	uint64_t hold;                  /* as in struct virtual_go */
	uint64_t fatal;                 /* likewise */
};

extern struct scheduler sched __asm__("simtime_sched");
extern struct turn turn __asm__("simtime_turn");

/* --- schedule.c --- */

void schedule_open(const struct scheduler_hooks *);
/* Returns the next thread to run, advancing time if none is runnable.  nullptr: the program has exited. */
struct thread *schedule_next(void);
/* Returns the earliest time at which a timer or another thread is due. */
uint64_t schedule_due(const struct thread *except);
/* After an interrupt: advances time as if the thread had waited, so that other threads get a turn. */
void schedule_pass_over(const struct thread *);
/* Returns the time `ns` from now, or NEVER. */
uint64_t deadline_after(uint64_t ns);

/* --- clock_spin.c --- */

uint64_t clock_read_cost(const struct thread *);
/* Returns the time at which the thread's clock reads must stop it, given that something else is due at `due_ns`. */
uint64_t clock_read_limit(const struct thread *, uint64_t due_ns);
/* Advances time by the cost of a trapped read. */
void charge_clock_read(struct thread *);
/* Advances time to `now_ns`, which the thread's reads have reached without a stop. */
void charge_fast_reads(struct thread *, uint64_t now_ns);
/* For a read with a cost of its own: charges the usual cost too, but only if the thread keeps reading. */
void count_clock_read(struct thread *);

/* --- wait.c --- */

void wait_begin(struct thread *, enum wait_kind, uint64_t deadline_ns);
/* Returns the thread's wait.  If a signal has stopped the thread, that is the wait to resume. */
struct wait *wait_of(struct thread *);
/* Sets the signal mask for the thread's next wait, unless `at` is 0.  False: the mask is invalid. */
bool wait_set_sigmask(struct thread *, uint64_t at, uint64_t bytes);
/* Makes the thread wait if its call's first argument is a blocking descriptor that is not ready. */
void wait_until_ready(struct thread *, short events);
/* Makes the thread wait until the descriptor is ready.  Its call is then retried. */
void wait_for_descriptor(struct thread *, int fd, short events);
/* Makes the thread wait until another thread has made a call.  Its own call is then retried. */
void wait_for_others(struct thread *);

/* --- wake.c --- */

/* True if the wait is over, as far as the tracer can see. */
bool wait_ready(struct thread *);
/* Ends a wait that was found ready.  Returns false if the thread has to keep waiting. */
bool wait_end(struct thread *);
void wait_time_out(struct thread *);
/* Writes the remaining time into the timeout of a sleep, select or ppoll. */
void wait_write_remaining(const struct thread *, uint64_t deadline_ns);

/* --- readiness.c: the thread must be stopped before its own call --- */

/* Polls at most POLLED_MAX of the thread's descriptors with a timeout of 0. */
int descriptors_poll(struct thread *, struct pollfd *, size_t);
bool descriptor_ready(struct thread *, int fd, short events);
void epoll_cache_close(struct process *);

/* --- pending.c: signals that interrupt waits --- */

#define SIGNAL_BIT(signal) (UINT64_C(1) << ((signal) - 1))
/* The signals whose default action is to do nothing. */
#define SIGNALS_IGNORED (SIGNAL_BIT(SIGCHLD) | SIGNAL_BIT(SIGURG) | SIGNAL_BIT(SIGWINCH) | SIGNAL_BIT(SIGCONT))

struct signal_sets {
	uint64_t own, shared;           /* pending for the thread, and for its process */
	uint64_t blocked, ignored, caught;
};

bool signal_sets_read(const struct thread *, struct signal_sets *);
bool signals_pending(const struct process *, int signal);
/* True if the thread has a pending signal that interrupts its current wait. */
bool signals_interrupt_wait(const struct thread *);
/* Marks the waits that a pending signal interrupts.  nullptr: in all processes. */
void signals_scan(const struct process *);
/* Scans if a signal may have come without a trapped call.  Call it before each choice of a thread. */
void signals_scan_if_due(void);
/* Scans for a signal that a previous write of the thread has raised for a signalfd. */
void signals_after_writes(const struct thread *);
/* From this call on, simtime scans for signals that the kernel sends by itself, such as SIGIO. */
void signals_expect(void);
/* The same for signals that only the exit of a thread causes (PR_SET_PDEATHSIG), which is cheaper. */
void signals_expect_at_exits(void);
void signals_note_exit(void);           /* of any thread */
void signals_note_signalfd(uint64_t mask);
uint64_t signals_of_signalfds(void);    /* the union of those masks */

/* --- pty_sync.c --- */

void pty_created(void);
bool pty_exists(void);
/* Waits until the kernel has processed the last transfer on a terminal.  `next`: whose call runs next, or nullptr. */
void pty_sync(const struct thread *next);

/* --- stretch.c --- */

/* Returns the deadline for a wait that the thread begins.  It is later than requested if the thread keeps polling. */
uint64_t stretch_deadline(struct thread *, enum wait_kind, uint64_t deadline_ns);
void stretch_undo(void);                /* after input or output */
bool stretch_is_active(void);           /* is a thread in a stretched poll? */

/* --- go_runtime.c --- */

/* On a host: returns the deadline for a wait that the thread begins, adjusted to save stops of Go's runtime. */
uint64_t park_go_sysmon(struct thread *, uint64_t deadline_ns);

/* --- freeze.c: --until --- */

uint64_t freeze_limit(uint64_t due_ns); /* the earlier of `due_ns` and --until */
void freeze_if_due(void);
/* Call before a thread ends its process, by this signal or, with 0, by an exit.  Does not return if netfault holds that death. */
void freeze_if_dying(struct thread *, int signal);
/* Leaves all processes stopped until they or the tracer are killed. */
[[noreturn]]
void freeze_now(void);

#endif
