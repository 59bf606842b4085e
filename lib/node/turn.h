/* turn: one pass of a node's event loop, after input, a timer or a worker's result. */
#ifndef NODE_TURN_H
#define NODE_TURN_H

#include "lib/node/runtime.h"

/* Runs all modules in their order, and writes the output.  `input_waits`: unread input may cancel a timeout. */
void turn_run(struct node *, bool input_waits);
/* For node_env: sets `repeat_turn`, which each turn clears at its start. */
void turn_repeat(struct node *);
/* When the next turn is due at the latest, or UINT64_MAX. */
uint64_t turn_deadline(const struct node *);
/* True if nothing more will happen without input, a signal or the passing of time. */
bool turn_is_idle(const struct node *);

/* Writes the ready lines to stdout.  Returns true if all were written.  Sets output_closed if the reader is gone. */
bool turn_write_output(struct node *);
/* Outside the event loop: the same, but it blocks even if stdout has O_NONBLOCK. */
void turn_drain_output(struct node *);
/* Before an exit: fails the requests that still wait. */
void turn_fail_all_requests(struct node *);
/* Before an exit: waits for the workers, and flushes the log.  Do not call it from a callback of the event loop. */
void turn_drain_disk(struct node *);

#endif
