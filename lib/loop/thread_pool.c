/* thread_pool: see thread_pool.h. */
#include "lib/loop/thread_pool.h"
#include "lib/base/err.h"
#include "lib/base/os/thread.h"

#include <stdlib.h>
#include <string.h>
#include <uv.h>

struct job {
	struct job *next;
	void (*work)(void *), (*done)(void *);
	void *arg;
};

struct job_queue { struct job *first, *last; };

struct thread_pool {
	uv_async_t has_finished;
	size_t jobs;                    /* whose `done` has not been called yet */

	pthread_mutex_t lock;           /* of the next four fields */
	pthread_cond_t has_work;
	struct job_queue waiting, finished;
	bool is_stopping;

	size_t count;
	pthread_t thread[];
};

static void push_job(struct job_queue *queue, struct job *job)
{
	job->next = nullptr;
	if (queue->first)
		queue->last->next = job;
	else
		queue->first = job;
	queue->last = job;
}

/* --- In a worker --- */

/* Returns nullptr once the workers are stopping, and no job is left. */
static struct job *await_job(struct thread_pool *pool)
{
	struct job *job;

	pthread_mutex_lock(&pool->lock);
	while (!pool->waiting.first && !pool->is_stopping)
		pthread_cond_wait(&pool->has_work, &pool->lock);
	job = pool->waiting.first;
	if (job)
		pool->waiting.first = job->next;
	pthread_mutex_unlock(&pool->lock);
	return job;
}

static void *run_jobs(void *arg)
{
	struct thread_pool *pool = arg;

	for (struct job *job; (job = await_job(pool));) {
		job->work(job->arg);
		pthread_mutex_lock(&pool->lock);
		push_job(&pool->finished, job);
		pthread_mutex_unlock(&pool->lock);
		uv_async_send(&pool->has_finished);
	}
	return nullptr;
}

/* --- In the loop --- */

/* Jobs that finish meanwhile wait for the next call, so that they cannot starve the loop's other handles. */
static void complete_jobs(uv_async_t *handle)
{
	struct thread_pool *pool = handle->data;
	struct job *job;

	pthread_mutex_lock(&pool->lock);
	job = pool->finished.first;
	pool->finished.first = nullptr;
	pthread_mutex_unlock(&pool->lock);
	for (struct job *next; job; job = next) {
		next = job->next;
		if (!--pool->jobs)
			uv_unref((uv_handle_t *)handle);
		job->done(job->arg);
		free(job);
	}
}

struct thread_pool *thread_pool_start(uv_loop_t *loop, size_t count)
{
	struct thread_pool *pool = must_calloc(1, sizeof(*pool) + count * sizeof(*pool->thread));
	int error = -uv_async_init(loop, &pool->has_finished, complete_jobs);

	pool->has_finished.data = pool;
	pthread_mutex_init(&pool->lock, nullptr);
	pthread_cond_init(&pool->has_work, nullptr);
	for (; pool->count < count && !error; pool->count++)
		error = helper_thread_start(&pool->thread[pool->count], run_jobs, pool);
	if (error)
		die(EXIT_SYSTEM, "cannot start a worker thread: %s", strerror(error));
	uv_unref((uv_handle_t *)&pool->has_finished);
	return pool;
}

void thread_pool_run(struct thread_pool *pool, void (*work)(void *), void (*done)(void *), void *arg)
{
	struct job *job = must_malloc(sizeof(*job));

	*job = (struct job){ .work = work, .done = done, .arg = arg };
	if (!pool->jobs++)
		uv_ref((uv_handle_t *)&pool->has_finished);
	pthread_mutex_lock(&pool->lock);
	push_job(&pool->waiting, job);
	pthread_mutex_unlock(&pool->lock);
	pthread_cond_signal(&pool->has_work);
}

static void free_pool(uv_handle_t *handle)
{
	struct thread_pool *pool = handle->data;

	pthread_cond_destroy(&pool->has_work);
	pthread_mutex_destroy(&pool->lock);
	free(pool);
}

void thread_pool_stop(struct thread_pool *pool)
{
	pthread_mutex_lock(&pool->lock);
	pool->is_stopping = true;
	pthread_mutex_unlock(&pool->lock);
	pthread_cond_broadcast(&pool->has_work);
	for (size_t i = 0; i < pool->count; i++)
		pthread_join(pool->thread[i], nullptr);
	complete_jobs(&pool->has_finished);
	uv_close((uv_handle_t *)&pool->has_finished, free_pool);
}
