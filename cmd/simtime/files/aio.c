/*
 * aio: emulates the calls of Linux AIO.  The kernel sees none of them, so no completion depends on the machine's disk.
 *
 * aio_request.c performs the requests, and aio_context.c delivers their events.  To the scheduler, a thread that waits
 * in io_getevents is in a poll.
 */
#include "cmd/simtime/files/aio_request.h"
#include "cmd/simtime/files/handlers.h"
#include "cmd/simtime/kit/config.h"
#include "lib/base/clock.h"

#include <assert.h>
#include <errno.h>
#include <sys/param.h>

/* Returns the context that the first argument of the thread's call names, or nullptr. */
static struct aio_context *context_of(const struct thread *t)
{
	return aio_context_find(t->process, t->call.args[0]);
}

/* --- Contexts --- */

static long setup(struct thread *t, uint32_t nr_events, uint64_t id_at)
{
	aio_context_t id;
	long created;

	if (!tracee_read(t, id_at, &id, sizeof(id)))
		return -EFAULT;
	if (id)
		return -EINVAL;
	if (!tracee_write(t, id_at, &id, sizeof(id)))
		return -EFAULT;
	created = aio_context_create(t, nr_events);
	if (created < 0)
		return created;
	id = (aio_context_t)created;
	tracee_write(t, id_at, &id, sizeof(id));
	return 0;
}

void sys_io_setup(struct thread *t)
{
	call_return(t, setup(t, (uint32_t)t->call.args[0], t->call.args[1]));
}

/* The call returns when the requests in flight have completed. */
void sys_io_destroy(struct thread *t)
{
	struct aio_context *context = context_of(t);
	uint64_t busy_until_ns;

	if (!context) {
		call_return(t, -EINVAL);
		return;
	}
	busy_until_ns = aio_context_busy_until(context);
	aio_context_destroy(t, context);
	call_return(t, 0);
	if (busy_until_ns)
		wait_begin(t, WAIT_DISK, busy_until_ns);
}

/* --- Requests --- */

/* `pointer_at` is the address of the pointer to the iocb. */
static long submit_one(struct thread *t, uint64_t pointer_at)
{
	struct aio_context *context = context_of(t);
	struct aio_completion completion;
	uint64_t iocb_at;
	long error;

	if (!context)
		return -EINVAL;
	if (!tracee_read(t, pointer_at, &iocb_at, sizeof(iocb_at)))
		return -EFAULT;
	if (!aio_context_has_room(context))
		return -EAGAIN;
	error = aio_request_perform(t, iocb_at, &completion);
	if (error)
		return error;
	/* The context is gone if the process was killed during the transfer. */
	context = context_of(t);
	if (context)
		aio_context_add(context, &completion);
	return 0;
}

static long submit(struct thread *t, long count, uint64_t pointers_at)
{
	if (count < 0 || !context_of(t))
		return -EINVAL;
	for (long submitted = 0; submitted < count; submitted++) {
		const long error = submit_one(t, pointers_at + (uint64_t)submitted * sizeof(uint64_t));

		if (error && submitted)
			return submitted;
		if (error)
			return error;
	}
	return count;
}

void sys_io_submit(struct thread *t)
{
	call_return(t, submit(t, (long)t->call.args[1], t->call.args[2]));
}

/* Linux cannot cancel a read, write or flush of a file either. */
void sys_io_cancel(struct thread *t)
{
	uint32_t key;

	if (tracee_read(t, t->call.args[1] + offsetof(struct iocb, aio_key), &key, sizeof(key)))
		call_return(t, -EINVAL);
	else
		call_return(t, -EFAULT);
}

/* --- Events.  The thread's `progress` counts those that its call has received. --- */

bool aio_is_getevents(const struct thread *t)
{
	return t->call.nr == SYS_io_getevents || t->call.nr == SYS_io_pgetevents;
}

/* Ends the call with the events so far, or with `otherwise` if there are none. */
static void return_events(struct thread *t, long otherwise)
{
	if (t->progress)
		call_return(t, (long)t->progress);
	else
		call_return(t, otherwise);
}

/* Returns 0, or a negative error. */
static long reap(struct thread *t)
{
	const uint64_t nr = t->call.args[2];
	const uint64_t events_at = t->call.args[3];
	struct aio_context *context = context_of(t);
	long reaped;

	assert(t->progress <= nr);
	if (!context)
		return -EINVAL;
	reaped = aio_context_reap(context, t, events_at + t->progress * sizeof(struct io_event), nr - t->progress);
	if (reaped < 0)
		return reaped;
	t->progress += (uint64_t)reaped;
	return 0;
}

/* The kernel knows no such context, so its io_pgetevents only installs the mask for the signal's delivery. */
static void interrupt(struct thread *t)
{
	if (t->wait.has_sigmask)
		call_execute(t, &t->call);
	return_events(t, -EINTR);
}

bool aio_finish_getevents(struct thread *t, bool timed_out)
{
	const uint64_t min_nr = MAX(t->call.args[1], 1);
	const long error = reap(t);

	if (error || timed_out || t->progress >= min_nr) {
		return_events(t, error);
		return true;
	}
	if (t->wait.signalled && signals_interrupt_wait(t)) {
		interrupt(t);
		return true;
	}
	return false;
}

/* Unlike other calls, these accept any timespec.  A negative one never expires. */
static bool get_timeout(const struct thread *t, uint64_t at, uint64_t *timeout_ns)
{
	struct timespec timeout;
	__int128 ns;

	*timeout_ns = NEVER;
	if (!at)
		return true;
	if (!tracee_read(t, at, &timeout, sizeof(timeout)))
		return false;
	ns = (__int128)timeout.tv_sec * SECOND_NS + timeout.tv_nsec;
	if (ns >= 0 && ns < INT64_MAX)
		*timeout_ns = (uint64_t)ns;
	return true;
}

/* The last argument of io_pgetevents points to the address and the size of a signal mask. */
static long read_sigmask(struct thread *t)
{
	struct { uint64_t at, bytes; } mask;

	if (t->call.nr != SYS_io_pgetevents || !t->call.args[5])
		return 0;
	if (!tracee_read(t, t->call.args[5], &mask, sizeof(mask)))
		return -EFAULT;
	if (mask.at && mask.bytes != sizeof(uint64_t))
		return -EINVAL;
	if (!wait_set_sigmask(t, mask.at, mask.bytes))
		return -EFAULT;
	return 0;
}

static long check_getevents(struct thread *t, uint64_t *timeout_ns)
{
	const long min_nr = (long)t->call.args[1];
	const long nr = (long)t->call.args[2];
	long error;

	if (!get_timeout(t, t->call.args[4], timeout_ns))
		return -EFAULT;
	error = read_sigmask(t);
	if (error)
		return error;
	if (min_nr < 0 || min_nr > nr)
		return -EINVAL;
	if (!min_nr)
		*timeout_ns = 0;
	return 0;
}

void sys_io_getevents(struct thread *t)
{
	uint64_t timeout_ns;
	const long error = check_getevents(t, &timeout_ns);

	if (error)
		call_return(t, error);
	if (error || aio_finish_getevents(t, false)) {
		t->wait.has_sigmask = false;
		return;
	}
	/* As in a poll, even a timeout of 0 takes time, so that a busy loop lets a flush complete. */
	wait_begin(t, WAIT_POLL, deadline_after(later(timeout_ns, sim.poll_ns)));
	if (t->wait.has_sigmask)
		signals_scan(t->process);
}
