/*
 * aio_context: keeps the contexts of Linux AIO, and completes their requests in virtual time.
 *
 * As on Linux, the id of a context is the address of a ring in the program's memory.  The tracer appends events at the
 * tail.  io_getevents, or the program itself, consumes them at the head.
 *
 * The ring lacks Linux's magic number.  libaio and other libraries then call io_getevents instead of polling the ring
 * in user space, where no virtual time would pass.
 */
#include "cmd/simtime/files/aio_context.h"
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/time/time.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

enum {
	AIO_MAX_NR = 65536,             /* the default of fs.aio-max-nr, which limits the sum of all max_reqs */
	REQS_PER_CPU = 4,               /* Linux's least size of a context */
	REQS_VALID_MAX = 0x10000000 / sizeof(struct io_event) / 2,
	AIO_RING_COMPAT_FEATURES = 1,
};

/* The header of a ring, as in Linux's fs/aio.c.  The events follow it. */
struct aio_ring {
	uint32_t id, nr, head, tail;
	uint32_t magic, compat_features, incompat_features, header_length;
};

struct request {
	struct request *next;
	const struct process *process;  /* nullptr after its exec or exit */
	struct aio_context *context;    /* nullptr once it is freed */
	struct aio_completion completion;
	int resfd_copy;                 /* keeps the eventfd open; -1 if there is none, or a container denies copies */
	bool completed;                 /* only the eventfd is left to notify */
};

static struct aio_context *contexts;
static struct request *requests;        /* in the order of submission */
static uint32_t aio_nr;                 /* the sum of all max_reqs */

/* --- The ring --- */

static bool ring_get(const struct aio_context *context, uint64_t offset, void *to, size_t bytes)
{
	return pread(context->process->mem_fd, to, bytes, (off_t)(context->id + offset)) == (ssize_t)bytes;
}

static void ring_put(const struct aio_context *context, uint64_t offset, const void *from, size_t bytes)
{
	assert(offset + bytes <= context->ring_bytes);
	/* This fails only if the process has just been killed. */
	(void)!pwrite(context->process->mem_fd, from, bytes, (off_t)(context->id + offset));
}

static uint64_t slot_offset(uint32_t slot)
{
	return sizeof(struct aio_ring) + (uint64_t)slot * sizeof(struct io_event);
}

/* False if the program has unmapped the ring.  The address may then hold other data. */
static bool ring_is_mapped(const struct aio_context *context)
{
	struct aio_ring ring;

	if (!ring_get(context, 0, &ring, sizeof(ring)))
		return false;
	return ring.nr == context->slots && ring.header_length == sizeof(ring);
}

/* The program can store any value in the head. */
static uint32_t ring_head(const struct aio_context *context)
{
	uint32_t head = 0;

	ring_get(context, offsetof(struct aio_ring, head), &head, sizeof(head));
	return head % context->slots;
}

static void ring_append(struct aio_context *context, const struct io_event *event)
{
	if (!ring_is_mapped(context))
		return;
	ring_put(context, slot_offset(context->tail), event, sizeof(*event));
	context->tail = (context->tail + 1) % context->slots;
	ring_put(context, offsetof(struct aio_ring, tail), &context->tail, sizeof(context->tail));
}

long aio_context_reap(struct aio_context *context, const struct thread *t, uint64_t to, uint64_t count)
{
	uint32_t head = ring_head(context);
	uint64_t reaped = 0;
	struct io_event event;

	while (reaped < count && head != context->tail) {
		if (!ring_get(context, slot_offset(head), &event, sizeof(event)))
			return -EFAULT;
		if (!tracee_write(t, to + reaped * sizeof(event), &event, sizeof(event)))
			return -EFAULT;
		head = (head + 1) % context->slots;
		reaped++;
	}
	if (reaped)
		ring_put(context, offsetof(struct aio_ring, head), &head, sizeof(head));
	return (long)reaped;
}

/* --- Contexts --- */

/* Linux doubles the requested number of events, adds two, and fills the last page. */
static size_t ring_bytes_for(uint32_t max_reqs)
{
	const size_t page = (size_t)getpagesize();
	const uint32_t slots = 2 * (uint32_t)MAX(max_reqs, REQS_PER_CPU) + 2;

	return (slot_offset(slots) + page - 1) / page * page;
}

static void context_add(struct process *process, uint64_t id, uint32_t max_reqs)
{
	struct aio_context *context = must_malloc(sizeof(*context));
	struct aio_ring ring = { .compat_features = AIO_RING_COMPAT_FEATURES, .header_length = sizeof(ring) };

	*context = (struct aio_context){ .next = contexts, .process = process, .id = id, .max_reqs = max_reqs };
	context->ring_bytes = ring_bytes_for(max_reqs);
	context->slots = (uint32_t)((context->ring_bytes - sizeof(ring)) / sizeof(struct io_event));
	ring.nr = context->slots;
	ring_put(context, 0, &ring, sizeof(ring));
	contexts = context;
	aio_nr += max_reqs;
}

static void context_free(struct aio_context *context)
{
	struct aio_context **link = &contexts;

	for (struct request *request = requests; request; request = request->next)
		if (request->context == context)
			request->context = nullptr;
	while (*link != context)
		link = &(*link)->next;
	*link = context->next;
	assert(aio_nr >= context->max_reqs);
	aio_nr -= context->max_reqs;
	free(context);
	sched.fds_changed = true;             /* other threads may wait for its events */
}

long aio_context_create(struct thread *t, uint32_t max_reqs)
{
	struct call map = { SYS_mmap, { 0, 0, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, (uint64_t)-1 } };
	long id;

	if (!max_reqs || max_reqs > REQS_VALID_MAX)
		return -EINVAL;
	if (aio_nr + max_reqs > AIO_MAX_NR)
		return -EAGAIN;
	map.args[1] = ring_bytes_for(max_reqs);
	id = inject_syscall(t, map);
	if (id < 0)
		return -ENOMEM;
	context_add(t->process, (uint64_t)id, max_reqs);
	return id;
}

struct aio_context *aio_context_find(const struct process *process, uint64_t id)
{
	for (struct aio_context *context = contexts; context; context = context->next)
		if (context->process == process && context->id == id && ring_is_mapped(context))
			return context;
	return nullptr;
}

void aio_context_destroy(struct thread *t, struct aio_context *context)
{
	const struct call unmap = { SYS_munmap, { context->id, context->ring_bytes } };

	context_free(context);
	inject_syscall(t, unmap);
}

void aio_release(const struct process *process)
{
	struct aio_context *next;

	for (struct aio_context *context = contexts; context; context = next) {
		next = context->next;
		if (context->process == process)
			context_free(context);
	}
	for (struct request *request = requests; request; request = request->next)
		if (request->process == process)
			request->process = nullptr;
}

/* --- Requests --- */

bool aio_context_has_room(const struct aio_context *context)
{
	uint32_t used = (context->tail + context->slots - ring_head(context)) % context->slots;

	for (const struct request *request = requests; request; request = request->next)
		if (request->context == context && !request->completed)
			used++;
	return used < context->slots - 1;
}

uint64_t aio_context_busy_until(const struct aio_context *context)
{
	uint64_t until_ns = 0;

	for (const struct request *request = requests; request; request = request->next)
		if (request->context == context && !request->completed)
			until_ns = later(until_ns, request->completion.due_ns);
	return until_ns;
}

void aio_limit_due(uint64_t latest_ns)
{
	for (struct request *request = requests; request; request = request->next)
		request->completion.due_ns = earlier(request->completion.due_ns, latest_ns);
}

uint64_t aio_due(void)
{
	uint64_t due_ns = NEVER;

	for (const struct request *request = requests; request; request = request->next)
		if (!request->completed)
			due_ns = earlier(due_ns, request->completion.due_ns);
	return due_ns;
}

/* The flush is recorded first, so that the program cannot learn of one that a power failure would undo. */
static void complete(struct request *request)
{
	struct aio_completion *completion = &request->completion;
	int error = 0;

	assert(!request->completed);
	points_complete_flush(&completion->flush_point);
	if (request->context && completion->flushed_fd >= 0)
		error = disk_flush_error(request->context->process, completion->flushed_fd);
	if (error)
		completion->event.res = error;
	if (completion->flushes && error)
		disk_record_failed_flush(&completion->flush);
	else if (completion->flushes)
		journal_flush(&completion->flush);
	completion->event.res = points_end(&completion->flush_point, completion->event.res);
	if (request->context)
		ring_append(request->context, &completion->event);
	request->completed = true;
	sched.fds_changed = true;
}

/* A write to a full counter would block the tracer, and such a counter is readable anyway. */
static void notify_copy(int copy)
{
	struct pollfd counter = { .fd = copy, .events = POLLOUT };
	const uint64_t one = 1;

	if (TEMP_FAILURE_RETRY(poll(&counter, 1, 0)) == 1)
		(void)!write(copy, &one, sizeof(one));
	close(copy);
}

bool aio_is_eventfd(const struct process *process, int fd)
{
	char link[32];

	procfs_readlink(link, sizeof(link), PROCFS_PATH("/proc/%d/fd/%d", process->pid, fd));
	return !strcmp(link, "anon_inode:[eventfd]") && !timers_have(process, fd);
}

/* Adds 1 to the request's eventfd, if it has one.  Returns false if that has to be tried again. */
static bool notify(const struct request *request)
{
	const int resfd = request->completion.resfd;

	if (request->resfd_copy >= 0) {
		notify_copy(request->resfd_copy);
		return true;
	}
	if (resfd < 0 || !request->process)
		return true;
	/* Without a copy, a waiting thread writes to the descriptor, unless the program has closed it. */
	if (!aio_is_eventfd(request->process, resfd))
		return true;
	if (!eventfd_add(request->process, resfd, 1))
		return false;
	sched.fds_changed = true;
	return true;
}

void aio_complete_due(void)
{
	struct request **link = &requests;

	while (*link) {
		struct request *request = *link;

		if (!request->completed && request->completion.due_ns <= sched.now_ns)
			complete(request);
		if (request->completed && notify(request)) {
			*link = request->next;
			free(request);
		} else {
			link = &request->next;
		}
	}
}

void aio_context_add(struct aio_context *context, const struct aio_completion *completion)
{
	struct request *request = must_malloc(sizeof(*request));
	struct request **link = &requests;

	*request = (struct request){ .process = context->process, .context = context, .resfd_copy = -1 };
	request->completion = *completion;
	if (completion->resfd >= 0)
		request->resfd_copy = remote_fd_copy(context->process, completion->resfd);
	while (*link)
		link = &(*link)->next;
	*link = request;
	aio_complete_due();
}
