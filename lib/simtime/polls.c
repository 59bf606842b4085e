/* polls: poll, select and epoll_wait in all their forms. */
#include "lib/simtime/inside.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"

#include <errno.h>
#include <string.h>
#include <sys/select.h>

enum { SELECTED_MAX = 1024, SETS = 3 };

static const short events_of[SETS] = { POLLIN, POLLOUT, POLLPRI };

/* Even a poll with a timeout of 0 takes look_ns, so that a busy loop lets time pass. */
static uint64_t deadline(uint64_t ns)
{
	return clock_after(ns > sim.look_ns ? ns : sim.look_ns);
}

static void take_mask(struct thread *t, uint64_t at)
{
	if (at && tracee_get(t, at, &t->wait.masked, sizeof(t->wait.masked)))
		t->wait.mask = &t->wait.masked;
}

/* --- poll --- */

static size_t get_polled(const struct thread *t, struct pollfd polled[POLLED_MAX])
{
	size_t n = t->call.a[1];

	if (n > POLLED_MAX)
		die(EXIT_SYSTEM, "a program polls %zu descriptors at once; %d is the most", n, POLLED_MAX);
	return tracee_get(t, t->call.a[0], polled, n * sizeof(*polled)) ? n : 0;
}

/* Implements poll_end for poll and ppoll. */
static bool poll_now(struct thread *t, bool late)
{
	struct pollfd polled[POLLED_MAX];
	size_t n = get_polled(t, polled);
	int ready = descriptors_poll(t, polled, n);

	if (!ready && !late)
		return false;
	tracee_put(t, t->call.a[0], polled, n * sizeof(*polled));
	call_answer(t, ready);
	return true;
}

/* --- select --- */

static size_t set_bytes(const struct thread *t)
{
	size_t n = t->call.a[0] < SELECTED_MAX ? t->call.a[0] : SELECTED_MAX;

	return (n + 63) / 64 * 8;
}

/* Linux's select writes the remaining time back. */
static void show_left(const struct thread *t)
{
#ifdef SYS_select
	uint64_t left = t->wait.deadline_ns > sim.now_ns ? t->wait.deadline_ns - sim.now_ns : 0;

	if (t->call.nr == SYS_select)
		clock_put_timeval(t, t->call.a[4], earlier(left, clock_get_timeval(t, t->call.a[4])));
#else
	(void)t;
#endif
}

static size_t get_sets(const struct thread *t, fd_set set[SETS], struct pollfd polled[SELECTED_MAX])
{
	size_t count = 0;

	memset(set, 0, SETS * sizeof(*set));
	for (int k = 0; k < SETS; k++)
		if (t->call.a[k + 1])
			tracee_get(t, t->call.a[k + 1], &set[k], set_bytes(t));
	for (int fd = 0; fd < (int)t->call.a[0] && fd < SELECTED_MAX; fd++) {
		short events = 0;

		for (int k = 0; k < SETS; k++)
			if (FD_ISSET(fd, &set[k]))
				events = (short)(events | events_of[k]);
		if (events)
			polled[count++] = (struct pollfd){ .fd = fd, .events = events };
	}
	return count;
}

static bool select_now(struct thread *t, bool late)
{
	static const short shown[SETS] = { POLLIN | POLLHUP | POLLERR, POLLOUT | POLLERR, POLLPRI };
	struct pollfd polled[SELECTED_MAX];
	fd_set set[SETS], out[SETS];
	size_t count = get_sets(t, set, polled);
	int ready = 0;

	if (!descriptors_poll(t, polled, count) && !late)
		return false;
	memset(out, 0, sizeof(out));
	for (size_t i = 0; i < count; i++) {
		if (polled[i].revents & POLLNVAL) {
			call_answer(t, -EBADF);
			return true;
		}
		for (int k = 0; k < SETS; k++)
			if (FD_ISSET(polled[i].fd, &set[k]) && polled[i].revents & shown[k]) {
				FD_SET(polled[i].fd, &out[k]);
				ready++;
			}
	}
	for (int k = 0; k < SETS; k++)
		if (t->call.a[k + 1])
			tracee_put(t, t->call.a[k + 1], &out[k], set_bytes(t));
	show_left(t);
	call_answer(t, ready);
	return true;
}

/* --- Both --- */

static bool is_select(const struct thread *t)
{
#ifdef SYS_select
	if (t->call.nr == SYS_select)
		return true;
#endif
	return t->call.nr == SYS_pselect6;
}

bool poll_end(struct thread *t, bool late)
{
	return is_select(t) ? select_now(t, late) : poll_now(t, late);
}

size_t polls_of(const struct thread *t, struct pollfd *polled)
{
	fd_set set[SETS];

	switch (t->wait.kind) {
	case WAIT_POLL: return get_polled(t, polled);
	case WAIT_SELECT: return get_sets(t, set, polled);
	case WAIT_DESCRIPTOR: case WAIT_AGAIN:
		polled[0] = (struct pollfd){ .fd = t->wait.fd, .events = t->wait.events };
		return t->wait.events != 0;
	default: return 0;
	}
}

/* Makes the thread wait, unless a descriptor is ready or the call's mask unblocks a pending signal. */
static void wait_polled(struct thread *t, enum wait_kind kind, uint64_t ns)
{
	t->wait.deadline_ns = deadline(ns);
	if (kind != WAIT_DESCRIPTOR && poll_end(t, false)) {
		t->wait.mask = NULL;
		return;
	}
	wait_begin(t, kind, t->wait.deadline_ns);
	if (t->wait.mask)
		signals_look(t->process);
}

static void on_poll(struct thread *t)
{
	const uint64_t *a = t->call.a;
	uint64_t ns = NEVER;

	if (t->call.nr == SYS_ppoll) {
		ns = a[2] ? clock_get_timespec(t, a[2]) : NEVER;
		take_mask(t, a[3]);
	} else if ((int)a[2] >= 0) {
		ns = a[2] * 1000000;
	}
	wait_polled(t, WAIT_POLL, ns);
}

static void on_select(struct thread *t)
{
	const uint64_t *a = t->call.a;
	uint64_t ns = NEVER, mask[2] = { 0, 0 };

	if (t->call.nr == SYS_pselect6) {
		ns = a[4] ? clock_get_timespec(t, a[4]) : NEVER;
		if (a[5] && tracee_get(t, a[5], mask, sizeof(mask)))
			take_mask(t, mask[0]);
	} else if (a[4]) {
		ns = clock_get_timeval(t, a[4]);
	}
	wait_polled(t, WAIT_SELECT, ns);
}

/* An epoll descriptor can itself be polled.  Once it is ready, the kernel runs the call. */
static void on_epoll_wait(struct thread *t)
{
	const uint64_t *a = t->call.a;
	uint64_t ns = (int)a[3] < 0 ? NEVER : a[3] * 1000000;

#ifdef SYS_epoll_pwait2
	if (t->call.nr == SYS_epoll_pwait2)
		ns = a[3] ? clock_get_timespec(t, a[3]) : NEVER;
#endif
	t->wait.fd = (int)a[0];
	t->wait.events = POLLIN;
#ifdef SYS_epoll_wait
	if (t->call.nr != SYS_epoll_wait)
#endif
		take_mask(t, a[4]);
	wait_polled(t, WAIT_DESCRIPTOR, ns);
	t->wait.ready = t->wait.kind == WAIT_DESCRIPTOR && wait_ready(t);
}

const struct handler poll_calls[] = {
	{ SYS_ppoll, on_poll }, { SYS_pselect6, on_select }, { SYS_epoll_pwait, on_epoll_wait },
	{ SYS_epoll_pwait2, on_epoll_wait },
#ifdef __x86_64__
	{ SYS_poll, on_poll }, { SYS_select, on_select }, { SYS_epoll_wait, on_epoll_wait },
#endif
	{ 0, NULL },
};
