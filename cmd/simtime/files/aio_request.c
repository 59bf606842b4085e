/*
 * aio_request: performs a request of io_submit with an ordinary call in the submitting thread.
 *
 * The data is transferred during io_submit, as Linux does for buffered files.  Only a flush on a host completes later,
 * after the time that disk.c gives it.  The journal records a write and its flush as it does those of pwritev2.
 */
#include "cmd/simtime/files/aio_request.h"
#include "cmd/simtime/files/changes.h"
#include "cmd/simtime/files/points.h"
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/kit/refusals.h"

#include <errno.h>
#include <limits.h>
#include <sys/param.h>
#include <sys/uio.h>

enum {
	RWF_FLUSHES = RWF_DSYNC | RWF_SYNC,
	RWF_KNOWN = RWF_HIPRI | RWF_FLUSHES | RWF_NOWAIT | RWF_APPEND,
	IOPRIO_CLASS_SHIFT = 13,
	IOPRIO_CLASS_IDLE = 3,          /* the last class */
};

/* A request while it is submitted. */
struct submission {
	struct thread *thread;
	uint64_t at;                    /* of the iocb in the thread's memory */
	struct iocb iocb;
	int fd;
	struct opened file;
	bool on_disk;                   /* fsync would flush the file */
	struct aio_completion *completion;
};

/* The iovecs of a read or write in the thread's memory. */
struct vector { uint64_t at, count, bytes; };

/* In a simulated disk, flushes are recorded and timed, but not performed. */
static bool disk_is_simulated(void)
{
	return sim.host || sim.journal;
}

static void await_flush(struct submission *s)
{
	if (!sim.disk)
		return;
	points_begin_flush(s->thread, &s->completion->flush_point, s->fd);
	s->completion->due_ns = disk_flush_deadline(s->thread, s->fd);
	s->completion->flushed_fd = s->fd;
}

/* --- Reads and writes --- */

static bool is_write(const struct iocb *iocb)
{
	return iocb->aio_lio_opcode == IOCB_CMD_PWRITE || iocb->aio_lio_opcode == IOCB_CMD_PWRITEV;
}

/* The fields aio_buf and aio_nbytes have the layout of an iovec, so a plain request is its own vector. */
static long get_vector(const struct submission *s, struct vector *vector)
{
	struct iovec pieces[IOV_MAX];

	if (s->iocb.aio_lio_opcode == IOCB_CMD_PREAD || s->iocb.aio_lio_opcode == IOCB_CMD_PWRITE)
		*vector = (struct vector){ .at = s->at + offsetof(struct iocb, aio_buf), .count = 1 };
	else
		*vector = (struct vector){ .at = s->iocb.aio_buf, .count = (uint32_t)s->iocb.aio_nbytes };
	if (vector->count > IOV_MAX)
		return -EINVAL;
	if (!tracee_read(s->thread, vector->at, pieces, vector->count * sizeof(*pieces)))
		return -EFAULT;
	for (size_t i = 0; i < vector->count; i++) {
		if (pieces[i].iov_len > SSIZE_MAX)
			return -EINVAL;
		if ((intptr_t)pieces[i].iov_base < 0)
			return -EFAULT;
		vector->bytes = MIN(vector->bytes + pieces[i].iov_len, INT32_MAX);
	}
	return 0;
}

/* A transfer on a pipe, socket or terminal would block in io_submit, outside virtual time. */
static bool can_transfer(const struct submission *s)
{
	const enum fd_kind kind = descriptor_kind(s->thread, s->fd);

	return kind == KIND_FILE || (kind == KIND_OUTSIDE && s->on_disk);
}

static long check_transfer(const struct submission *s, struct vector *vector)
{
	const struct iocb *iocb = &s->iocb;
	int wrong_mode = O_WRONLY;
	long error;

	if (is_write(iocb))
		wrong_mode = O_RDONLY;
	if (iocb->aio_flags & IOCB_FLAG_IOPRIO && (uint16_t)iocb->aio_reqprio >> IOPRIO_CLASS_SHIFT > IOPRIO_CLASS_IDLE)
		return -EINVAL;
	if (iocb->aio_rw_flags & ~RWF_KNOWN)
		return -EOPNOTSUPP;
	if ((s->file.flags & O_ACCMODE) == wrong_mode)
		return -EBADF;
	if (S_ISDIR(s->file.st.st_mode))
		return -EINVAL;
	if (!can_transfer(s))
		return refusal_record(s->thread->process->pid, "io_submit on a pipe, socket or special file", EINVAL);
	error = get_vector(s, vector);
	if (error)
		return error;
	if (iocb->aio_offset < 0 || vector->bytes > (uint64_t)(INT64_MAX - iocb->aio_offset))
		return -EINVAL;
	return 0;
}

/* RWF_NOWAIT is dropped, because its result depends on the machine's page cache.  Linux ignores RWF_HIPRI. */
static struct call transfer_call(const struct submission *s, long nr, const struct vector *vector)
{
	uint64_t flags = (uint64_t)s->iocb.aio_rw_flags & RWF_APPEND;

	if (!disk_is_simulated())
		flags |= (uint64_t)s->iocb.aio_rw_flags & RWF_FLUSHES;
	return (struct call){ nr, { (uint64_t)s->fd, vector->at, vector->count, (uint64_t)s->iocb.aio_offset, 0, flags } };
}

static long write_data(struct submission *s, const struct file_write *w, struct call call)
{
	const int error = disk_write_error(s->thread, w);

	if (error)
		return error;
	if (w->bytes)
		file_written(s->thread, s->fd);
	if (sim.journal)
		s->completion->flushes = journal_before_write(s->thread, w, &s->completion->flush);
	return inject_syscall(s->thread, call);
}

static void perform_write(struct submission *s, const struct vector *vector)
{
	const uint64_t flags = (uint64_t)s->iocb.aio_rw_flags;
	const struct file_write w = { (uint64_t)s->fd, vector->bytes, s->iocb.aio_offset, flags };
	struct aio_completion *completion = s->completion;
	const struct call call = transfer_call(s, SYS_pwritev2, vector);
	struct point point = {};
	long result = points_begin_write(s->thread, &point, &w, call);

	if (!result)
		result = write_data(s, &w, call);
	completion->event.res = points_end(&point, result);
	if (completion->event.res < 0)
		completion->flushes = false;
	else if (s->on_disk && (flags & RWF_FLUSHES || s->file.flags & O_DSYNC))
		await_flush(s);
}

static long submit_transfer(struct submission *s)
{
	struct vector vector = {};
	const long error = check_transfer(s, &vector);

	if (error)
		return error;
	if (is_write(&s->iocb))
		perform_write(s, &vector);
	else
		s->completion->event.res = inject_syscall(s->thread, transfer_call(s, SYS_preadv2, &vector));
	return 0;
}

/* --- Flushes --- */

static long submit_flush(struct submission *s, long nr)
{
	const struct iocb *iocb = &s->iocb;
	struct aio_completion *completion = s->completion;

	if (iocb->aio_buf || iocb->aio_offset || iocb->aio_nbytes || iocb->aio_rw_flags)
		return -EINVAL;
	if (!s->on_disk || !disk_is_simulated()) {
		completion->event.res = inject_syscall(s->thread, (struct call){ nr, { (uint64_t)s->fd } });
		if (completion->event.res == -EINVAL)
			return -EINVAL;         /* this kind of file cannot be flushed */
		return 0;
	}
	if (sim.journal) {
		completion->flush = journal_before_fsync(&s->file.st, nr == SYS_fdatasync);
		completion->flushes = true;
	}
	await_flush(s);
	return 0;
}

/* --- Any request --- */

static long get_file(struct submission *s)
{
	s->fd = (int)s->iocb.aio_fildes;
	if (descriptor_kind(s->thread, s->fd) == KIND_UNKNOWN)
		return -EBADF;
	s->on_disk = opened_read(s->thread, s->iocb.aio_fildes, &s->file);
	if (s->file.flags & O_PATH)
		return -EBADF;
	return 0;
}

static long get_resfd(struct submission *s)
{
	const int fd = (int)s->iocb.aio_resfd;

	if (!(s->iocb.aio_flags & IOCB_FLAG_RESFD))
		return 0;
	if (descriptor_kind(s->thread, fd) == KIND_UNKNOWN)
		return -EBADF;
	if (!aio_is_eventfd(s->thread->process, fd))
		return -EINVAL;
	s->completion->resfd = fd;
	return 0;
}

/* The checks have the order of Linux's io_submit_one. */
static long get_request(struct submission *s)
{
	const uint32_t key = 0;
	long error;

	if (!tracee_read(s->thread, s->at, &s->iocb, sizeof(s->iocb)))
		return -EFAULT;
	if (s->iocb.aio_reserved2 || s->iocb.aio_nbytes > SSIZE_MAX)
		return -EINVAL;
	error = get_file(s);
	if (!error)
		error = get_resfd(s);
	if (error)
		return error;
	if (!tracee_write(s->thread, s->at + offsetof(struct iocb, aio_key), &key, sizeof(key)))
		return -EFAULT;
	return 0;
}

long aio_request_perform(struct thread *t, uint64_t at, struct aio_completion *completion)
{
	struct submission s = { .thread = t, .at = at, .completion = completion };
	long error;

	*completion = (struct aio_completion){ .event.obj = at, .due_ns = sched.now_ns, .resfd = -1, .flushed_fd = -1 };
	error = get_request(&s);
	if (error)
		return error;
	completion->event.data = s.iocb.aio_data;
	switch (s.iocb.aio_lio_opcode) {
	case IOCB_CMD_PREAD:
	case IOCB_CMD_PREADV:
	case IOCB_CMD_PWRITE:
	case IOCB_CMD_PWRITEV:
		return submit_transfer(&s);
	case IOCB_CMD_FSYNC:
		return submit_flush(&s, SYS_fsync);
	case IOCB_CMD_FDSYNC:
		return submit_flush(&s, SYS_fdatasync);
	case IOCB_CMD_POLL:
		return refusal_record(t->process->pid, "io_submit with IOCB_CMD_POLL", EINVAL);  /* as before Linux 4.18 */
	default:
		return -EINVAL;
	}
}
