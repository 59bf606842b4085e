/* workers: tests several crash points in parallel, and returns their results in order. */
#ifndef CRASHTEST_WORKERS_H
#define CRASHTEST_WORKERS_H

#include "cmd/netfault/crashtest/states.h"

struct workers *workers_new(const struct workspace *);
bool workers_are_full(const struct workers *);
/* Starts a worker for a point that has an image.  The workers must not be full. */
void workers_start(struct workers *, const struct program_point *);
/* Waits until no worker is running.  Their results stay to be collected. */
void workers_await_all(struct workers *);
/* Waits for the oldest worker, or returns nullptr if there is none.  The next call here ends the result, and removes its image. */
const struct point_states *workers_collect(struct workers *);
void workers_free(struct workers *);

#endif
