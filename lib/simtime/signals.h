/* signals: finds the signals that are pending in the program's threads, and interrupts their waits. */
#ifndef SIMTIME_SIGNALS_H
#define SIMTIME_SIGNALS_H

#include "lib/simtime/inside.h"

/* Forwards the signals that the tracer receives to the program. */
void signals_open(void);
/* True if a signal was forwarded.  Its recipient stops waiting. */
bool signals_arrived(void);
/* Interrupts the waits of threads that have a signal to take.  NULL: in all processes. */
void signals_look(const struct process *);
/* Looks for a signal that a previous write of the thread has raised for a signalfd. */
void signals_after_writes(const struct thread *);
/* True if the thread has a pending signal that interrupts its current wait. */
bool signals_there(const struct thread *);
void signal_arrives(struct thread *, int signal);

/* From this call on, simtime looks for signals that the kernel sends by itself, such as SIGIO. */
void signals_expect(void);
/* The same for signals that only the exit of a thread causes (PR_SET_PDEATHSIG), which is cheaper. */
void signals_expect_at_exits(void);
/* Reports the exit of a thread. The next signals_arrived looks for the signals that the exit has caused. */
void signals_note_exit(void);
bool signals_pending(const struct process *, int signal);

#endif
