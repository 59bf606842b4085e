/* opened: see opened.h. */
#include "lib/simtime/files/opened.h"
#include "lib/simtime/kit/config.h"

#include <unistd.h>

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

off_t file_seek(struct thread *t, off_t offset, int whence)
{
	const struct call c = { SYS_lseek, { t->call.args[0], (uint64_t)offset, (uint64_t)whence } };

	return remote_fd_call(t, c, 0, NULL, 0);
}
