/* loop: the two ways to drive a node's turns: in real time (loop.c), and in the virtual time of its input (lockstep.c). */
#ifndef NODE_LOOP_H
#define NODE_LOOP_H

#include "lib/node/runtime.h"

/* Both start the node, and return at the end of stdin.  The first also returns after a signal, and sets node->signal. */
void loop_run(struct node *);
void node_lockstep(struct node *);

/* Nanoseconds of a clock that keeps running while the host is suspended: a lease must not outlast a suspension. */
uint64_t loop_clock_ns(void);

/* The functions of node_env.  They also work without loop_run. */
void loop_run_in_worker(struct node *, void (*work)(void *), void (*done)(void *), void *arg);
void loop_wake(struct node *);

#endif
