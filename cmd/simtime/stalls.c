/* stalls: see stalls.h. */
#include "cmd/simtime/stalls.h"
#include "cmd/simtime/files/names.h"
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/scheduler/scheduler.h"
#include "lib/base/path.h"

#include <linux/futex.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

/* Where a call has its file. */
enum operand {
	NO_FILE,
	DESCRIPTOR,                     /* the first argument */
	TARGET,                         /* the descriptor in the third argument */
	PATH,                           /* the first argument */
	PATH_AT,                        /* a directory and a path, in the first two arguments of the normalized call */
	MAPPED,                         /* the descriptor of mmap */
	ADDRESS,                        /* the mapping at the first argument */
};

#define CALL(call, type, operand) [SYS_##call] = { #call, FAULT_CALL_##type, operand }

static const struct stall_call {
	const char *name;
	enum fault_call type;
	enum operand operand;
} calls[SYSCALLS_MAX] = {
	CALL(read, READ, DESCRIPTOR), CALL(readv, READ, DESCRIPTOR), CALL(pread64, READ, DESCRIPTOR), CALL(preadv, READ, DESCRIPTOR),
	CALL(recvfrom, READ, DESCRIPTOR), CALL(recvmsg, READ, DESCRIPTOR), CALL(recvmmsg, READ, DESCRIPTOR),
	CALL(getdents64, READ, DESCRIPTOR), CALL(readlink, READ, PATH), CALL(readlinkat, READ, PATH_AT),

	CALL(write, WRITE, DESCRIPTOR), CALL(writev, WRITE, DESCRIPTOR), CALL(pwrite64, WRITE, DESCRIPTOR),
	CALL(pwritev, WRITE, DESCRIPTOR), CALL(pwritev2, WRITE, DESCRIPTOR), CALL(sendfile, WRITE, DESCRIPTOR),
	CALL(copy_file_range, WRITE, TARGET), CALL(splice, WRITE, TARGET),
	CALL(sendto, SEND, DESCRIPTOR), CALL(sendmsg, SEND, DESCRIPTOR), CALL(sendmmsg, SEND, DESCRIPTOR),

	CALL(fsync, FLUSH, DESCRIPTOR), CALL(fdatasync, FLUSH, DESCRIPTOR), CALL(msync, FLUSH, ADDRESS),
	CALL(sync, FLUSH, NO_FILE), CALL(syncfs, FLUSH, NO_FILE),
	CALL(ftruncate, TRUNCATE, DESCRIPTOR), CALL(fallocate, TRUNCATE, DESCRIPTOR), CALL(truncate, TRUNCATE, PATH),
	CALL(lseek, SEEK, DESCRIPTOR),
	CALL(flock, LOCK, DESCRIPTOR), CALL(fcntl, LOCK, DESCRIPTOR), CALL(semop, LOCK, NO_FILE), CALL(semtimedop, LOCK, NO_FILE),
	CALL(mmap, MAP, MAPPED), CALL(mremap, MAP, ADDRESS), CALL(munmap, UNMAP, ADDRESS),

	CALL(open, OPEN, PATH_AT), CALL(openat, OPEN, PATH_AT), CALL(openat2, OPEN, PATH_AT), CALL(creat, OPEN, PATH_AT),
	CALL(accept, OPEN, DESCRIPTOR), CALL(accept4, OPEN, DESCRIPTOR), CALL(connect, OPEN, DESCRIPTOR),
	CALL(close, CLOSE, DESCRIPTOR), CALL(shutdown, CLOSE, DESCRIPTOR),

	CALL(mkdir, CREATE, PATH_AT), CALL(mkdirat, CREATE, PATH_AT), CALL(link, CREATE, PATH_AT), CALL(linkat, CREATE, PATH_AT),
	CALL(symlink, CREATE, PATH_AT), CALL(symlinkat, CREATE, PATH_AT), CALL(mknod, CREATE, PATH_AT), CALL(mknodat, CREATE, PATH_AT),
	CALL(bind, CREATE, DESCRIPTOR),
	CALL(rename, RENAME, PATH_AT), CALL(renameat, RENAME, PATH_AT), CALL(renameat2, RENAME, PATH_AT),
	CALL(unlink, UNLINK, PATH_AT), CALL(unlinkat, UNLINK, PATH_AT), CALL(rmdir, UNLINK, PATH_AT),
	CALL(chmod, MODE, PATH), CALL(fchmod, MODE, DESCRIPTOR), CALL(fchmodat, MODE, PATH_AT),

	CALL(stat, STAT, PATH_AT), CALL(lstat, STAT, PATH_AT), CALL(fstat, STAT, PATH_AT), CALL(newfstatat, STAT, PATH_AT),
	CALL(statx, STAT, PATH_AT), CALL(access, STAT, PATH), CALL(faccessat, STAT, PATH_AT), CALL(faccessat2, STAT, PATH_AT),

	CALL(futex, WAIT, NO_FILE), CALL(nanosleep, WAIT, NO_FILE), CALL(clock_nanosleep, WAIT, NO_FILE), CALL(sched_yield, WAIT, NO_FILE),
	CALL(poll, WAIT, NO_FILE), CALL(ppoll, WAIT, NO_FILE), CALL(select, WAIT, NO_FILE), CALL(pselect6, WAIT, NO_FILE),
	CALL(epoll_wait, WAIT, NO_FILE), CALL(epoll_pwait, WAIT, NO_FILE), CALL(epoll_pwait2, WAIT, NO_FILE),
	CALL(wait4, WAIT, NO_FILE), CALL(waitid, WAIT, NO_FILE), CALL(pause, WAIT, NO_FILE), CALL(rt_sigsuspend, WAIT, NO_FILE),
	CALL(kill, WAKE, NO_FILE), CALL(tgkill, WAKE, NO_FILE),
	CALL(clone, SPAWN, NO_FILE), CALL(clone3, SPAWN, NO_FILE), CALL(fork, SPAWN, NO_FILE), CALL(vfork, SPAWN, NO_FILE),
};

static struct call_report report = { .is_stall = true };

bool stalls_have_call(long nr)
{
	return nr >= 0 && nr < SYSCALLS_MAX && calls[nr].name;
}

/* --- The file of a call: a path, a name such as <pipe>, or empty --- */

static void describe_descriptor(const struct thread *t, int fd, char *path)
{
	static const char *const names[] = {
		[KIND_PIPE] = "<pipe>", [KIND_SOCKET] = "<socket>", [KIND_INET] = "<socket>",
		[KIND_STDIN] = "<stdin>", [KIND_STDOUT] = "<stdout>", [KIND_STDERR] = "<stderr>",
	};
	const enum fd_kind kind = descriptor_kind(t, fd);

	if (kind == KIND_FILE)
		procfs_readlink(path, PATH_MAX, descriptor_path(t, fd).text);
	else if (names[kind])
		snprintf(path, PATH_MAX, "%s", names[kind]);
	else if (kind == KIND_OTHER && descriptor_special(t, fd) == SPECIAL_EVENTFD)
		snprintf(path, PATH_MAX, "<eventfd>");
}

/* If the directory is missing, the path stays as the program has given it. */
static void describe_path(const struct thread *t, uint64_t dir, uint64_t at, char *path)
{
	struct place p;

	if (!at || !tracee_read_string(t, at, path, PATH_MAX))
		*path = '\0';
	if (!*path)
		describe_descriptor(t, (int)dir, path);
	else if (file_place(t, dir, at, &p))
		snprintf(path, PATH_MAX, "%s", p.path);
}

static void describe_file(const struct thread *t, const struct call *c, char *path)
{
	struct mapping m;

	*path = '\0';
	switch (calls[t->call.nr].operand) {
	case DESCRIPTOR:
		describe_descriptor(t, (int)c->args[0], path);
		break;
	case TARGET:
		describe_descriptor(t, (int)c->args[2], path);
		break;
	case PATH:
		describe_path(t, (uint64_t)AT_FDCWD, t->call.args[0], path);
		break;
	case PATH_AT:
		describe_path(t, c->args[0], c->args[1], path);
		break;
	case MAPPED:
		if (!(c->args[3] & MAP_ANONYMOUS))
			describe_descriptor(t, (int)c->args[4], path);
		break;
	case ADDRESS:
		if (mapping_after(t->tid, c->args[0], &m) && m.from <= c->args[0] && *m.name == '/')
			snprintf(path, PATH_MAX, "%s", m.name);
		break;
	case NO_FILE:
		break;
	}
}

/* Linux names a removed file "PATH (deleted)".  The PATH of a file from O_TMPFILE has its real inode number. */
static void normalize_path(char *path)
{
	static const char removed[] = " (deleted)";
	const size_t len = strlen(path);

	if (*path != '/' || len < sizeof(removed) || strcmp(path + len - strlen(removed), removed) != 0)
		return;
	if (strrchr(path, '/')[1] == '#')
		memcpy(strrchr(path, '/') + 1, CALL_REPORT_UNNAMED, sizeof(CALL_REPORT_UNNAMED));
	else
		path[len - strlen(removed)] = '\0';
}

/* --- The type of a call --- */

static bool is_lock_command(int command)
{
	return command == F_GETLK || command == F_SETLK || command == F_SETLKW ||
	       command == F_OFD_GETLK || command == F_OFD_SETLK || command == F_OFD_SETLKW;
}

static bool is_futex_wait(int command)
{
	return command == FUTEX_WAIT || command == FUTEX_WAIT_BITSET || command == FUTEX_LOCK_PI || command == FUTEX_LOCK_PI2;
}

static enum fault_call type_of(const struct thread *t, const struct call *c, const char *path)
{
	const enum fault_call type = calls[t->call.nr].type;

	if (c->nr == SYS_fcntl && !is_lock_command((int)c->args[1]))
		return FAULT_CALL_NONE;
	if (c->nr == SYS_futex && !is_futex_wait((int)c->args[1] & FUTEX_CMD_MASK))
		return FAULT_CALL_WAKE;
	if (c->nr == SYS_openat && c->args[2] & O_TRUNC && !access(path, F_OK))
		return FAULT_CALL_TRUNCATE;
	if (c->nr == SYS_openat && c->args[2] & O_CREAT)
		return FAULT_CALL_CREATE;
	return type == FAULT_CALL_WRITE && !strcmp(path, "<socket>") ? FAULT_CALL_SEND : type;
}

/* --- Stalls --- */

static struct call_verdict send_report(enum fault_moment moment, uint64_t id, const char *end)
{
	/* After a signal from outside, netfault no longer replies. */
	if (!sim.netfault)
		return (struct call_verdict){};
	report.id = id;
	report.now_ns = sched.now_ns;
	report.moment = moment;
	return sched.hooks->report_call(&report, (size_t)(end - (const char *)&report));
}

static bool begin(struct thread *t, uint64_t stall_ns, enum fault_moment moment)
{
	if (!stall_ns)
		return false;
	wait_begin(t, WAIT_STALL, deadline_after(stall_ns));
	t->wait.deadline_ns = deadline_after(stall_ns);         /* wait_begin adjusts it to the call */
	t->wait.precedes_call = moment == FAULT_BEFORE;
	sched.steps++;                  /* the call may have released a lock */
	return true;
}

bool stall_before(struct thread *t)
{
	static uint64_t reported;
	struct call_verdict verdict;
	struct call c;
	char *new_path;

	t->stall_id = 0;
	if (!turn.may_stall || !stalls_have_call(t->call.nr))
		return false;
	c = file_call_normalize(t);
	describe_file(t, &c, report.paths);
	normalize_path(report.paths);
	report.call = type_of(t, &c, report.paths);
	/* These paths have real ids. */
	if (!report.call || path_below(report.paths, "/proc"))
		return false;
	new_path = strchr(report.paths, '\0') + 1;
	*new_path = '\0';
	if (c.nr == SYS_renameat2 || c.nr == SYS_linkat)
		describe_path(t, c.args[2], c.args[3], new_path);
	report.process = t->process->id;
	report.caller.thread = t->id;
	snprintf(report.caller.call_name, sizeof(report.caller.call_name), "%s", calls[t->call.nr].name);
	procfs_read(report.caller.thread_name, sizeof(report.caller.thread_name), PROCFS_PATH("/proc/%d/comm", t->tid));
	report.caller.thread_name[strcspn(report.caller.thread_name, "\n")] = '\0';
	verdict = send_report(FAULT_BEFORE, ++reported, strchr(new_path, '\0') + 1);
	if (verdict.follows)
		t->stall_id = reported;
	return begin(t, verdict.stall_ns, FAULT_BEFORE);
}

bool stall_after(struct thread *t)
{
	const uint64_t id = t->stall_id;

	t->stall_id = 0;
	return begin(t, send_report(FAULT_AFTER, id, report.paths).stall_ns, FAULT_AFTER);
}
