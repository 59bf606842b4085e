/* opened: see opened.h. */
#include "cmd/simtime/files/opened.h"
#include "cmd/simtime/kit/config.h"

#include <sys/param.h>
#include <sys/uio.h>
#include <unistd.h>

enum { SPLICE_BYTES_MAX = 1 << 20 };    /* the most that a pipe holds */

bool opened_read(const struct thread *t, uint64_t fd, struct opened *o)
{
	int copy = sim.realtime ? -1 : remote_fd_copy(t->process, (int)fd);
	char text[256];

	o->link = descriptor_path(t, (int)fd);
	if (copy >= 0) {
		o->flags = fcntl(copy, F_GETFL);
		o->at = lseek(copy, 0, SEEK_CUR);
		fstat(copy, &o->st);
		close(copy);
	} else if (stat(o->link.text, &o->st)) {
		return false;
	} else {
		procfs_read(text, sizeof(text), PROCFS_PATH("/proc/%d/fdinfo/%d", t->tid, (int)fd));
		o->at = (off_t)procfs_number(text, "pos:", 10);
		o->flags = (int)procfs_number(text, "flags:", 8);
	}
	return (int)fd >= 0 && (S_ISREG(o->st.st_mode) || S_ISDIR(o->st.st_mode)) && !(o->flags & O_PATH);
}

/* An invalid address of the data is no reason, because Linux sets the file's times before it reads the data. */
bool descriptor_will_change(struct thread *t, int fd)
{
	const bool positioned = t->call.nr == SYS_pwrite64 || t->call.nr == SYS_pwritev;
	struct fd_info *info;
	struct message m;

	if (descriptor_kind(t, fd) != KIND_FILE)
		return false;
	info = descriptor_info(t, fd);
	if (!info->writable)
		info->writable = descriptor_permits(t, fd, POLLOUT);
	if (!info->writable || (positioned && (int64_t)t->call.args[3] < 0))
		return false;
	if (!positioned && t->call.nr != SYS_write && t->call.nr != SYS_writev)
		return true;
	return !message_read(&m, t, 0) && m.bytes;
}

/* --- The arguments of a write --- */

uint64_t file_write_target(const struct thread *t)
{
	return t->call.args[t->call.nr == SYS_copy_file_range || t->call.nr == SYS_splice ? 2 : 0];
}

static bool read_vector(struct thread *t, struct file_write *w)
{
	const uint64_t *args = t->call.args;
	struct iovec piece[IOV_MAX];

	if (args[2] > IOV_MAX || !tracee_read(t, args[1], piece, args[2] * sizeof(*piece)))
		return false;
	for (size_t i = 0; i < args[2]; i++)
		w->bytes += piece[i].iov_len;
	if (t->call.nr != SYS_writev)
		w->at = (int64_t)args[3];
	if (t->call.nr == SYS_pwritev2)
		w->rw_flags = args[5];
	return true;
}

static uint64_t bytes_after_offset(const struct opened *o)
{
	if (o->at < 0 || o->at >= o->st.st_size)
		return 0;
	return (uint64_t)(o->st.st_size - o->at);
}

/* A copy between descriptors writes no more than the source holds. */
static void read_copy(struct thread *t, struct file_write *w)
{
	const uint64_t *args = t->call.args, sent[] = { args[1], args[2], args[0], 0, args[3] };  /* in the order of splice */
	uint64_t most = SPLICE_BYTES_MAX;
	struct opened o;

	if (t->call.nr == SYS_sendfile)
		args = sent;
	if (args[3])
		tracee_read(t, args[3], &w->at, sizeof(w->at));
	if (opened_read(t, args[0], &o) && (!args[1] || tracee_read(t, args[1], &o.at, sizeof(o.at))))
		most = bytes_after_offset(&o);
	w->bytes = MIN(args[4], most);
}

bool file_write_read(struct thread *t, struct file_write *w)
{
	const long nr = t->call.nr;

	*w = (struct file_write){ .fd = file_write_target(t), .at = -1 };
	if (nr == SYS_writev || nr == SYS_pwritev || nr == SYS_pwritev2)
		return read_vector(t, w);
	if (nr == SYS_pwrite64)
		w->at = (int64_t)t->call.args[3];
	if (nr == SYS_write || nr == SYS_pwrite64)
		w->bytes = t->call.args[2];
	else
		read_copy(t, w);
	return true;
}

off_t file_write_offset(const struct file_write *w, const struct opened *o)
{
	if (o->flags & O_APPEND || w->rw_flags & RWF_APPEND)
		return o->st.st_size;
	return w->at < 0 ? o->at : w->at;
}

off_t file_seek(struct thread *t, off_t offset, int whence)
{
	const struct call c = { SYS_lseek, { t->call.args[0], (uint64_t)offset, (uint64_t)whence } };

	return remote_fd_call(t, c, 0, nullptr, 0);
}
