/*
 * readiness: polls the program's descriptors from the tracer.
 *
 * The tracer normally polls copies.  Docker denies such copies, and a copy of a signalfd would report the tracer's own
 * signals.  In these cases the waiting thread polls for the tracer.
 */
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/scheduler/scheduler.h"

#include <assert.h>
#include <errno.h>
#include <unistd.h>

static int poll_in_tracee(struct thread *t, struct pollfd *fds, size_t n)
{
	const size_t bytes = n * sizeof(*fds);
	const struct call ppoll_call = { SYS_ppoll, { 0, n, bytes } };
	char memory[SCRATCH_BYTES_MAX];
	long ready;

	memcpy(memory, fds, bytes);
	memset(memory + bytes, 0, sizeof(struct timespec));
	ready = inject_with_memory(t, ppoll_call, POINTER_ARG(0) | POINTER_ARG(2), memory, bytes + sizeof(struct timespec));
	memcpy(fds, memory, bytes);
	if (ready < 0)
		return 0;
	return (int)ready;
}

/* --- Copies --- */

/* The tracer's real-time tick can interrupt even a poll that does not wait, or make the copy of a signalfd ready. */
static int poll_own(struct pollfd *own, size_t n)
{
	sig_atomic_t ticks;
	int ready;

	do {
		ticks = tracer.ticks;
		ready = poll(own, n, 0);
	} while ((ready < 0 && errno == EINTR) || ticks != tracer.ticks);
	return ready;
}

/* Copies all descriptors, or none and returns false.  The copy of a closed descriptor is -1. */
static bool copy_all(const struct process *p, const struct pollfd *fds, struct pollfd *copies, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		copies[i] = fds[i];
		if (fds[i].fd < 0)
			continue;
		copies[i].fd = remote_fd_copy(p, fds[i].fd);
		if (copies[i].fd >= 0 || errno == EBADF)
			continue;
		while (i--)
			close(copies[i].fd);
		return false;
	}
	return true;
}

/* Closes the copies too. */
static int poll_copies(struct pollfd *fds, struct pollfd *copies, size_t n)
{
	int ready = poll_own(copies, n);

	for (size_t i = 0; i < n; i++) {
		fds[i].revents = copies[i].revents;
		if (copies[i].fd >= 0) {
			close(copies[i].fd);
		} else if (fds[i].fd >= 0) {
			fds[i].revents = POLLNVAL;
			ready++;
		}
	}
	return ready;
}

/* --- An epoll instance is polled after almost every stop, so its copy is kept.  It holds none of the watched files. --- */

void epoll_cache_close(struct process *p)
{
	if (p->epoll.open)
		close(p->epoll.copy);
	p->epoll = (struct epoll_cache){};
}

/* True if the cache has the descriptor.  It is added if the thread waits for it in epoll_wait. */
static bool epoll_cache_find(struct thread *t, int fd)
{
	struct epoll_cache *cache = &t->process->epoll;
	const bool in_epoll_wait = t->call.nr == SYS_epoll_wait || t->call.nr == SYS_epoll_pwait;

	if (cache->open && cache->fd == fd)
		return true;
	if (fd < 0 || fd >= CACHED_FDS_MAX || t->wait.kind != WAIT_DESCRIPTOR || !in_epoll_wait)
		return false;
	epoll_cache_close(t->process);
	cache->fd = fd;
	cache->copy = remote_fd_copy(t->process, fd);
	cache->open = cache->copy >= 0;
	return cache->open;
}

/* Nothing outside changes a host's descriptors, so the last result holds until the epoch changes. */
static short epoll_cache_poll(struct epoll_cache *cache)
{
	const uint64_t epoch = 1 + sched.epoch + tracer.resumes;
	struct pollfd own = { cache->copy, POLLIN, 0 };

	if (!sim.host || sched.fds_changed || cache->epoch != epoch) {
		poll_own(&own, 1);
		cache->revents = own.revents;
		cache->epoch = epoch;
	}
	return cache->revents;
}

/* --- Polls --- */

int descriptors_poll(struct thread *t, struct pollfd *fds, size_t n)
{
	struct process *p = t->process;
	const bool cached = n == 1 && fds->events == POLLIN && epoll_cache_find(t, fds->fd);
	struct pollfd copies[POLLED_MAX];

	assert(n <= POLLED_MAX);
	/* Most waits are for netfault's input alone.  That input is announced, so no poll is needed. */
	if (n == 1 && sim.netfault && fds->fd >= 0 && descriptor_kind(t, fds->fd) == KIND_STDIN) {
		fds->revents = 0;
		if (turn.stdin_bytes_pending)
			fds->revents = (short)(fds->events & POLLIN);
		return fds->revents != 0;
	}
	if (cached && !p->polls_in_tracee) {
		fds->revents = epoll_cache_poll(&p->epoll);
		return fds->revents != 0;
	}
	if (!p->polls_in_tracee && copy_all(p, fds, copies, n))
		return poll_copies(fds, copies, n);
	p->polls_in_tracee = true;
	return poll_in_tracee(t, fds, n);
}

bool descriptor_ready(struct thread *t, int fd, short events)
{
	struct pollfd f = { .fd = fd, .events = events };

	return descriptors_poll(t, &f, 1) != 0;
}
