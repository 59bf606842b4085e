/* stop_signal: the first SIGINT, SIGTERM or SIGHUP stops kv-redis after the commands in flight, and the second immediately. */
#ifndef KV_REDIS_STOP_SIGNAL_H
#define KV_REDIS_STOP_SIGNAL_H

#include <signal.h>

/* The first such signal, or 0. */
extern volatile sig_atomic_t stop_signal;

/* Catches those of the signals that are not ignored, and returns them in `caught`. */
void stop_signal_catch(sigset_t *caught);

#endif
