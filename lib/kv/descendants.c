/* descendants: see descendants.h */
#include "lib/kv/descendants.h"
#include "lib/base/buf.h"
#include "lib/kv/link.h"

#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

enum { PATH_BYTES = 64, STAT_BYTES = 128 };

struct candidate { pid_t pid, parent; };
struct kin { pid_t parent; bool zombie; };

/* The parent is 0 if no process has this pid. */
static struct kin kin_of(pid_t pid)
{
	char path[PATH_BYTES], stat[STAT_BYTES] = "";
	const char *name_end;
	FILE *file;

	snprintf(path, sizeof(path), "/proc/%d/stat", pid);
	file = fopen(path, "re");
	if (!file)
		return (struct kin){ 0 };
	name_end = memrchr(stat, ')', fread(stat, 1, sizeof(stat) - 1, file));
	fclose(file);
	if (!name_end || strtol(stat, NULL, 10) != pid)
		return (struct kin){ 0 };
	return (struct kin){ (pid_t)strtol(name_end + strlen(") S"), NULL, 10), name_end[strlen(") ")] == 'Z' };
}

static bool add_children(struct buf *queue, pid_t parent, pid_t thread)
{
	char path[PATH_BYTES], word[PATH_BYTES];
	FILE *file;

	snprintf(path, sizeof(path), "/proc/%d/task/%d/children", parent, thread);
	file = fopen(path, "re");
	if (!file)
		return false;
	while (fscanf(file, "%63s", word) == 1)
		buf_add(queue, &(struct candidate){ (pid_t)strtol(word, NULL, 10), parent }, sizeof(struct candidate));
	fclose(file);
	return true;
}

/* Queues the children of each thread of `parent`.  With `scan`, it searches all processes for them instead. */
static void add_candidates(struct buf *queue, pid_t parent, bool scan)
{
	char path[PATH_BYTES];
	DIR *directory;

	snprintf(path, sizeof(path), "/proc/%d/task", parent);
	directory = opendir(scan ? "/proc" : path);
	if (!directory)
		return;
	for (struct dirent *entry; (entry = readdir(directory));) {
		pid_t id = (pid_t)strtol(entry->d_name, NULL, 10);

		if (id && !scan)
			add_children(queue, parent, id);
		else if (id && kin_of(id).parent == parent)
			buf_add(queue, &(struct candidate){ id, parent }, sizeof(struct candidate));
	}
	closedir(directory);
}

/* Signals a verified child of c.parent, or an adopted one.  Its children are queued before the signal can orphan them. */
static bool visit(struct buf *queue, struct candidate c, int sig, bool scan)
{
	int fd = (int)syscall(SYS_pidfd_open, c.pid, 0);
	struct kin kin = kin_of(c.pid);
	size_t len = queue->len;
	bool reached = false;

	if (fd < 0)
		return false;
	if (kin.parent == c.parent || kin.parent == getpid()) {
		add_candidates(queue, c.pid, scan);
		reached = !syscall(SYS_pidfd_send_signal, fd, sig, NULL, 0);
		if (!reached && errno == ESRCH && kin_of(c.pid).parent)
			queue->len = len;       /* the pid was reused, so these may be another process's children */
		if (reached && sig)
			syscall(SYS_pidfd_send_signal, fd, SIGCONT, NULL, 0);
	}
	close(fd);
	return reached && !kin.zombie;
}

/* Parents come first, so that they stop forking. */
size_t descendants_signal(int sig)
{
	char self[PATH_BYTES] = "";
	struct buf queue = { 0 };
	struct candidate c;
	size_t reached = 0;
	bool scan;

	/* The /proc of another pid namespace has the same numbers for other processes. */
	if (readlink("/proc/self", self, sizeof(self) - 1) < 0 || strtol(self, NULL, 10) != getpid())
		return 0;
	/* The lists of children are missing in some kernels, and have untranslated pids under simtime. */
	scan = !add_children(&queue, getpid(), getpid()) ||
	       (queue.len && kin_of(((const struct candidate *)(void *)queue.at)->pid).parent != getpid());
	if (scan) {
		queue.len = 0;
		add_candidates(&queue, getpid(), true);
	}
	for (size_t at = 0; at < queue.len; at += sizeof(c)) {
		memcpy(&c, queue.at + at, sizeof(c));
		reached += visit(&queue, c, sig, scan);
	}
	buf_release(&queue);
	return reached;
}

/* Under simtime, waitid does not know adopted children. */
bool descendants_exist(void)
{
	siginfo_t unused;

	return !waitid(P_ALL, 0, &unused, WEXITED | WNOHANG | WNOWAIT) || descendants_signal(0);
}

void descendants_kill(void)
{
	for (uint64_t pause_ns = MS_NS / 10;; pause_ns = earlier(pause_ns + pause_ns / 16, SECOND_NS)) {
		while (waitpid(-1, NULL, WNOHANG) > 0)
			;
		if (!descendants_exist())
			return;
		descendants_signal(SIGKILL);
		link_sleep_until(monotonic_ns() + pause_ns);
	}
}
