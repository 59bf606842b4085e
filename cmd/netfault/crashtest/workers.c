/* workers: see workers.h. */
#include "cmd/netfault/crashtest/workers.h"
#include "lib/base/clock.h"
#include "lib/base/os/pidfd.h"
#include "cmd/netfault/crashtest/children.h"
#include "cmd/netfault/sandbox/scratch.h"

#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <unistd.h>

/* Finished workers wait to be collected, so that a slow point does not leave the other processors idle. */
enum { WORKERS_PER_JOB = 4 };

/* All of this is in shared memory. */
struct workers {
	const struct workspace *workspace;
	struct pollfd job[CRASH_JOBS_MAX];      /* a pidfd of each job's last worker */
	uint64_t started, collected;
	const char *collected_image;    /* to remove; or nullptr */
	struct point_worker {
		const struct workspace *workspace;
		pid_t pid;
		struct point_states states;
	} worker[WORKERS_PER_JOB * CRASH_JOBS_MAX];
};

static uint64_t capacity(const struct workers *all)
{
	return (uint64_t)WORKERS_PER_JOB * all->workspace->options.jobs;
}

struct workers *workers_new(const struct workspace *w)
{
	struct workers *all = children_share(sizeof(*all));

	all->workspace = w;
	return all;
}

bool workers_are_full(const struct workers *all)
{
	return all->started - all->collected == capacity(all);
}

static void remove_collected_image(struct workers *all)
{
	if (all->collected_image)
		scratch_remove_tree(all->collected_image);
	all->collected_image = nullptr;
}

static void work(void *worker)
{
	struct point_worker *w = worker;

	states_test(w->workspace, &w->states);
}

static struct pollfd *await_free_job(struct workers *all)
{
	const unsigned jobs = all->workspace->options.jobs;
	struct pollfd *job = all->job;

	if (all->started < jobs)
		return &job[all->started];
	children_poll(job, jobs, UINT64_MAX);
	while (!job->revents && job < all->job + jobs - 1)
		job++;
	close(job->fd);
	return job;
}

void workers_start(struct workers *all, const struct program_point *point)
{
	struct pollfd *job = await_free_job(all);
	struct point_worker *w = &all->worker[all->started++ % capacity(all)];

	remove_collected_image(all);
	w->workspace = all->workspace;
	w->states.point = *point;
	w->pid = spawn_must_start(&(struct spawn){ .function = work, .with = w, .death_signal = SIGKILL }, "start a worker");
	*job = (struct pollfd){ .fd = pidfd_of(w->pid), .events = POLLIN };
}

static uint64_t used_jobs(const struct workers *all)
{
	return earlier(all->started, all->workspace->options.jobs);
}

void workers_await_all(struct workers *all)
{
	for (uint64_t i = 0; i < used_jobs(all); i++)
		children_poll(&all->job[i], 1, UINT64_MAX);
}

const struct point_states *workers_collect(struct workers *all)
{
	const struct point_worker *w = &all->worker[all->collected % capacity(all)];

	remove_collected_image(all);
	if (all->collected == all->started)
		return nullptr;
	children_await_worker(w->pid);
	all->collected++;
	all->collected_image = states_image(&w->states.point);
	return &w->states;
}

void workers_free(struct workers *all)
{
	for (uint64_t i = 0; i < used_jobs(all); i++)
		close(all->job[i].fd);
	munmap(all, sizeof(*all));
}
