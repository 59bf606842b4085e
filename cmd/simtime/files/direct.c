/*
 * direct: on a host, O_DIRECT succeeds on every regular file.
 *
 * A host's file systems appear as ext4, so programs expect direct I/O.  The real one may lack it, as tmpfs does before
 * Linux 6.6.  The call then runs without the flag, and the file is buffered.
 */
#include "lib/format/unsynced/journal.h"
#include "cmd/simtime/files/handlers.h"
#include "cmd/simtime/files/names.h"
#include "cmd/simtime/files/opened.h"
#include "cmd/simtime/kit/config.h"

#include <assert.h>
#include <errno.h>
#include <libgen.h>
#include <unistd.h>

static bool refuses_direct(const char *path, int flags)
{
	const int fd = open(path, flags | O_DIRECT | O_CLOEXEC, 0600);

	if (fd < 0)
		return errno == EINVAL;
	close(fd);
	return false;
}

/* A refused open would still create or truncate the file, so the tracer tries one that has no effect. */
static bool open_refuses_direct(char *path, uint64_t flags)
{
	struct stat st;

	if (flags & OPEN_UNNAMED)
		return refuses_direct(path, O_TMPFILE | O_WRONLY);
	if (!stat(path, &st))
		return S_ISREG(st.st_mode) && refuses_direct(path, O_RDONLY);
	return flags & O_CREAT && refuses_direct(dirname(path), O_TMPFILE | O_WRONLY);
}

/* Runs the later handlers and the call as if the program had not passed O_DIRECT in this argument. */
static void open_buffered(struct thread *t, int argument)
{
	const struct call original = t->call;
	long result;

	t->call.args[argument] &= ~(uint64_t)O_DIRECT;
	registers_set_arguments(&t->regs, &t->call);
	registers_write(t->tid, &t->regs);
	if (sim.journal)
		journal_sys_open(t);
	sys_open(t);
	if (!t->after_syscall && !t->registers_dirty)
		call_execute(t, &t->call);
	result = registers_result(&t->regs);
	t->call = original;
	registers_set_arguments(&t->regs, &original);
	call_return(t, result);
}

void direct_sys_open(struct thread *t)
{
	const struct call c = file_call_normalize(t);
	char path[FILE_PATH_BYTES];
	struct stat st;

	assert(t->call.nr == SYS_open || t->call.nr == SYS_openat);
	if (!(c.args[2] & O_DIRECT) || file_path(t, (int)c.args[0], c.args[1], path) != BY_PATH)
		return;
	/* A direct read shows what a failed flush has left on the disk. */
	if (sim.journal && !stat(path, &st))
		journal_evict(path, &st);
	if (!open_refuses_direct(path, c.args[2]))
		return;
	if (t->call.nr == SYS_open)
		open_buffered(t, 1);
	else
		open_buffered(t, 2);
}

void direct_sys_fcntl(struct thread *t)
{
	struct call buffered = t->call;
	struct opened o;

	if ((int)t->call.args[1] != F_SETFL || !(t->call.args[2] & O_DIRECT))
		return;
	if (!opened_read(t, t->call.args[0], &o) || !S_ISREG(o.st.st_mode) || !refuses_direct(o.link.text, O_RDONLY))
		return;
	buffered.args[2] &= ~(uint64_t)O_DIRECT;
	call_execute(t, &buffered);
}
