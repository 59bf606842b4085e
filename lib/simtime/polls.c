/* polls: poll, select and epoll_wait in all their forms. */
#include "lib/simtime/linux.h"
#include "lib/simtime/signals.h"
#include "lib/simtime/copies.h"
#include "lib/base/clock.h"

#include <errno.h>
#include <string.h>
#include <sys/epoll.h>

enum {
	SETS = 3,
	BATCH = 256,                    /* descriptors that the tracer copies at once */
	DESCRIPTORS_MAX = 1 << 20,      /* Linux's limit for a process, unless fs.nr_open is raised */
};

/* The descriptors of one call.  For select, `set` holds its sets as well, each of `bytes`. */
static struct { struct pollfd at[DESCRIPTORS_MAX]; size_t count, bytes; uint8_t set[SETS][DESCRIPTORS_MAX / 8]; } list;

static const short events_of[SETS] = { POLLIN, POLLOUT, POLLPRI };

static bool is_select(const struct thread *t)
{
	return t->call.nr == SYS_select || t->call.nr == SYS_pselect6;
}

/* --- The list --- */

static bool get_sets(const struct thread *t)
{
	int n = (int)t->call.a[0];
	char status[1024];

	/* Linux reads no bits beyond the descriptor table, so a program may pass its limit with a short set. */
	if (n > FD_SETSIZE) {
		kernel_text(status, sizeof(status), KERNEL_PATH("/proc/%d/status", t->tid));
		n = (int)earlier(earlier((uint64_t)n, kernel_number(status, "FDSize:", 10)), DESCRIPTORS_MAX);
	}
	list.bytes = ((size_t)n + 63) / 64 * 8;
	for (int k = 0; k < SETS; k++)
		if (n < 0 || (t->call.a[k + 1] && !tracee_get(t, t->call.a[k + 1], list.set[k], list.bytes)))
			return false;
	for (int fd = 0; fd < n; fd++) {
		int events = 0;

		for (int k = 0; k < SETS; k++)
			events |= t->call.a[k + 1] && list.set[k][fd / 8] >> fd % 8 & 1 ? events_of[k] : 0;
		if (events)
			list.at[list.count++] = (struct pollfd){ .fd = fd, .events = (short)events };
	}
	return true;
}

/* Reads the descriptors of the thread's poll or select.  False: the arguments are invalid, and the list is empty. */
static bool get_list(const struct thread *t)
{
	const size_t n = (uint32_t)t->call.a[1];

	list.count = 0;
	if (is_select(t))
		return get_sets(t);
	if (n <= DESCRIPTORS_MAX && tracee_get(t, t->call.a[0], list.at, n * sizeof(*list.at)))
		list.count = n;
	return list.count == n;
}

/* Turns the polled list into select's sets, and returns select's result. */
static int fill_sets(void)
{
	static const short shown[SETS] = { POLLIN | POLLHUP | POLLERR, POLLOUT | POLLERR, POLLPRI };
	int ready = 0;

	for (int k = 0; k < SETS; k++) {
		memset(list.set[k], 0, list.bytes);
		for (const struct pollfd *f = list.at; f < list.at + list.count; f++) {
			if (f->revents & POLLNVAL)
				return -EBADF;
			if (f->events & events_of[k] && f->revents & shown[k]) {
				list.set[k][f->fd / 8] |= (uint8_t)(1 << f->fd % 8);
				ready++;
			}
		}
	}
	return ready;
}

bool poll_end(struct thread *t, bool late)
{
	int ready = 0;

	/* The kernel reports invalid arguments. */
	if (!get_list(t))
		return true;
	for (size_t i = 0; i < list.count; i += BATCH)
		ready += descriptors_poll(t, list.at + i, earlier(list.count - i, BATCH));
	if (is_select(t))
		ready = fill_sets();
	if (!ready && !late)
		return false;
	if (!is_select(t) && !tracee_store(t, t->call.a[0], list.at, list.count * sizeof(*list.at)))
		ready = -EFAULT;
	for (int k = 0; k < SETS && is_select(t) && ready >= 0; k++)
		if (t->call.a[k + 1] && !tracee_store(t, t->call.a[k + 1], list.set[k], list.bytes))
			ready = -EFAULT;
	wait_show_rest(t, t->wait.deadline_ns);
	call_answer(t, ready);
	return true;
}

size_t polls_of(const struct thread *t, struct pollfd *polled)
{
	switch (t->wait.kind) {
	case WAIT_POLL: case WAIT_SELECT:
		get_list(t);
		memcpy(polled, list.at, earlier(list.count, POLLED_MAX) * sizeof(*polled));
		return earlier(list.count, POLLED_MAX);
	case WAIT_DESCRIPTOR: case WAIT_AGAIN:
		polled[0] = (struct pollfd){ .fd = t->wait.fd, .events = t->wait.events };
		return t->wait.events != 0;
	default: return 0;
	}
}

/* --- The calls --- */

/* Makes the thread wait, unless a descriptor is ready or the call's mask unblocks a pending signal. */
static void wait_polled(struct thread *t, enum wait_kind kind, uint64_t ns)
{
	/* Even a poll with a timeout of 0 takes look_ns, so that a busy loop lets time pass. */
	t->wait.deadline_ns = clock_after(ns > sim.look_ns ? ns : sim.look_ns);
	if (kind != WAIT_DESCRIPTOR && poll_end(t, false)) {
		t->wait.mask = NULL;
		return;
	}
	wait_begin(t, kind, t->wait.deadline_ns);
	if (t->wait.mask)
		signals_look(t->process);
}

static uint64_t from_ms(uint64_t ms)
{
	return (int)ms < 0 ? NEVER : (uint32_t)ms * (SECOND_NS / 1000);
}

static void on_poll(struct thread *t)
{
	const uint64_t *a = t->call.a;

	if (t->call.nr != SYS_ppoll)
		wait_polled(t, WAIT_POLL, from_ms(a[2]));
	else if (!clock_check(t, a[2], 1) && wait_take_mask(t, a[3], a[4]))
		wait_polled(t, WAIT_POLL, clock_get_timeout(t, a[2]));
}

static void on_select(struct thread *t)
{
	const uint64_t *a = t->call.a;
	uint64_t mask[2] = { 0, 0 };
	int64_t limit[2] = { 0, 0 };

	/* Unlike all other calls, select accepts a million microseconds or more. */
	if (t->call.nr != SYS_pselect6) {
		if (!a[4] || (tracee_get(t, a[4], limit, sizeof(limit)) && limit[0] >= 0 && limit[1] >= 0))
			wait_polled(t, WAIT_SELECT, a[4] ? clock_get_timeval(t, a[4]) : NEVER);
	} else if (!clock_check(t, a[4], 1) && (!a[5] || tracee_get(t, a[5], mask, sizeof(mask))) &&
		   wait_take_mask(t, mask[0], mask[1])) {
		wait_polled(t, WAIT_SELECT, clock_get_timeout(t, a[4]));
	}
}

/* All anonymous descriptors share an inode, so they all count as outside if the run has inherited one. */
static bool is_epoll(const struct thread *t, int fd)
{
	return descriptor_special(t, fd) == SPECIAL_EPOLL || descriptor_kind(t, fd) == KIND_OUTSIDE;
}

/* An epoll descriptor can itself be polled.  Once it is ready, the kernel runs the call. */
static void on_epoll_wait(struct thread *t)
{
	const uint64_t *a = t->call.a;
	const bool precise = t->call.nr == SYS_epoll_pwait2, masks = precise || t->call.nr == SYS_epoll_pwait;
	const uint32_t most = (uint32_t)a[2];

	if (!is_epoll(t, (int)a[0]) || (int64_t)a[1] < 0 || !most || most > INT32_MAX / sizeof(struct epoll_event) ||
	    (precise && clock_check(t, a[3], 1)) || (masks && !wait_take_mask(t, a[4], a[5])))
		return;
	t->wait.fd = (int)a[0];
	t->wait.events = POLLIN;
	wait_polled(t, WAIT_DESCRIPTOR, precise ? clock_get_timeout(t, a[3]) : from_ms(a[3]));
	t->wait.ready = t->wait.ready || wait_ready(t);
}

const struct handler poll_calls[] = {
	{ SYS_ppoll, on_poll }, { SYS_pselect6, on_select }, { SYS_epoll_pwait, on_epoll_wait },
	{ SYS_epoll_pwait2, on_epoll_wait },
	{ SYS_poll, on_poll }, { SYS_select, on_select }, { SYS_epoll_wait, on_epoll_wait },
	{ 0, NULL },
};
