/* workers: tests several crash points in parallel, and returns their results in order. */
#ifndef CRASHTEST_WORKERS_H
#define CRASHTEST_WORKERS_H

#include "lib/netfault/crashtest/states.h"

typedef void worker_task(const struct workspace *, struct point_states *);

struct workers *workers_new(const struct workspace *);
bool workers_are_full(const struct workers *);
/* Copies the live image, and starts a worker for it.  The workers must not be full. */
void workers_start(struct workers *, const struct program_point *, worker_task *);
/* Waits for the oldest worker, or returns NULL if there is none.  The result and its image are valid until the next call here. */
const struct point_states *workers_collect(struct workers *);
void workers_free(struct workers *);

#endif
