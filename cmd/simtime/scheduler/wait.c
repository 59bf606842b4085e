/* wait: how a thread's wait begins.  wake.c ends it. */
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/scheduler/scheduler.h"

#include <assert.h>

void wait_begin(struct thread *t, enum wait_kind kind, uint64_t deadline_ns)
{
	static uint64_t waits;

	assert(kind > WAIT_NONE);
	assert(kind < WAIT_VFORK);
	t->wait.kind = kind;
	t->wait.ready = false;
	t->wait.signalled = false;
	if (sim.host)
		deadline_ns = park_go_sysmon(t, deadline_ns);
	t->wait.deadline_ns = stretch_deadline(t, kind, deadline_ns);
	t->wait.wall_ns = 0;
	t->wait.number = ++waits;
}

struct wait *wait_of(struct thread *t)
{
	if (t->wait.kind == WAIT_STOPPED)
		return &t->saved_wait;
	return &t->wait;
}

bool wait_set_sigmask(struct thread *t, uint64_t at, uint64_t bytes)
{
	if (!at)
		return true;
	if (bytes == sizeof(t->wait.sigmask) && tracee_read(t, at, &t->wait.sigmask, bytes))
		t->wait.has_sigmask = true;
	return t->wait.has_sigmask;
}

/* --- Waits for descriptors --- */

/* Returns the deadline that SO_RCVTIMEO or SO_SNDTIMEO sets. */
static uint64_t socket_deadline(struct thread *t, int fd, short events)
{
	const int option = events == POLLIN ? SO_RCVTIMEO : SO_SNDTIMEO;
	struct { uint64_t seconds, microseconds; } timeout;

	descriptor_option(t, fd, option, &timeout, sizeof(timeout));
	if (!timeout.seconds && !timeout.microseconds)
		return NEVER;
	return deadline_after(timeout.seconds * SECOND_NS + timeout.microseconds * 1000);
}

void wait_until_ready(struct thread *t, short events)
{
	const int fd = (int)t->call.args[0];
	uint64_t deadline_ns;

	if (!descriptor_blocks(t, fd))
		return;
	t->known_ready = descriptor_ready(t, fd, events);
	if (t->known_ready || !descriptor_permits(t, fd, events))
		return;
	deadline_ns = socket_deadline(t, fd, events);
	t->wait.fd = fd;
	t->wait.events = events;
	if (deadline_ns == NEVER)
		wait_begin(t, WAIT_DESCRIPTOR, NEVER);
	else
		wait_begin(t, WAIT_RETRY, deadline_ns);
}

/* If the descriptor already appears ready, the thread waits until another thread has made a call. */
void wait_for_descriptor(struct thread *t, int fd, short events)
{
	t->wait.fd = fd;
	t->wait.events = events;
	if (descriptor_ready(t, fd, events))
		t->wait.events = 0;
	t->wait.step = sched.steps;
	wait_begin(t, WAIT_RETRY, socket_deadline(t, fd, events));
}

void wait_for_others(struct thread *t)
{
	t->wait.events = 0;
	t->wait.step = sched.steps;
	wait_begin(t, WAIT_RETRY, NEVER);
}
