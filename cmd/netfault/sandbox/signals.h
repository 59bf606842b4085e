/* signals: interrupts blocking calls at each tick of real time, and records the signals that stop a run. */
#ifndef NETFAULT_SANDBOX_SIGNALS_H
#define NETFAULT_SANDBOX_SIGNALS_H

enum { SIGNALS_TICK_MS = 100 };

void signals_begin(void);
/* Stops the ticks.  If a signal has arrived, the process dies of it. */
void signals_end(void);
/* Returns the first signal that has arrived, or 0. */
int signals_came(void);
/* True if another one has arrived at least half a second later.  The shutdown must then not wait. */
bool signals_again(void);
/* Acts as if this signal had arrived. */
void signals_take(int sig);
unsigned signals_ticks(void);

#endif
