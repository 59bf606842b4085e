/*
 * thread_pool: worker threads that run the blocking jobs of a libuv loop.
 *
 * libuv's own pool is of no use under a memory limit.  UV_THREADPOOL_SIZE sets the number of its threads, the size of their
 * stacks depends on the version that is loaded, and libuv aborts if it cannot start one.  These are helper threads (thread.h),
 * and their number is the caller's choice.
 *
 * Jobs start in the order of their submission.  Only the loop's thread may call these functions.
 */
#ifndef BASE_OS_THREAD_POOL_H
#define BASE_OS_THREAD_POOL_H

#include <stddef.h>

struct uv_loop_s;
struct thread_pool;

/* Exits if a thread cannot be started. */
struct thread_pool *thread_pool_start(struct uv_loop_s *, size_t count);
/* Calls `work` in a worker, and then `done` in the loop.  The loop stays alive until then. */
void thread_pool_run(struct thread_pool *, void (*work)(void *), void (*done)(void *), void *arg);
/* Completes all jobs, whose `done` must not submit another one.  The next run of the loop frees the pool. */
void thread_pool_stop(struct thread_pool *);

#endif
