/* task: see task.h. */
#include "cmd/simtime/tracer/tracer.h"
#include "lib/base/err.h"
#include "lib/base/os/pidfd.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

enum { KERNEL_ID_MAX = 1 << 22 };

struct tasks tasks;
static struct thread *removed;          /* until tasks_free_exited */

/* --- The tables --- */

int tasks_count_threads(void)
{
	int count = 0;

	for (const struct thread *t = tasks.threads; t; t = t->next)
		count++;
	return count;
}

struct thread *thread_find(int tid)
{
	struct thread *t = tasks.threads;

	while (t && t->tid != tid)
		t = t->next;
	return t;
}

struct thread *thread_add(int tid, struct process *p)
{
	struct thread *t = thread_find(tid), **end = &tasks.threads;

	if (!t) {
		t = must_calloc(1, sizeof(*t));
		t->tid = tid;
		t->wait.kind = WAIT_EXITED;
		while (*end)
			end = &(*end)->next;
		*end = t;
	}
	if (p) {
		tasks.threads_created++;
		t->process = p;
		t->wait.kind = WAIT_NONE;
	}
	return t;
}

void thread_remove(struct thread *t)
{
	struct thread **at = &tasks.threads;

	while (*at && *at != t)
		at = &(*at)->next;
	assert(*at);
	*at = t->next;
	t->removed = true;
	t->next = removed;
	removed = t;
}

/* False if the process has been killed. */
static bool has_memory(const struct process *p)
{
	char status[4096];

	procfs_read(status, sizeof(status), PROCFS_PATH("/proc/%d/status", p->pid));
	return strstr(status, "VmSize:");
}

void process_open_memory(struct process *p)
{
	int error;

	if (p->mem_fd >= 0)
		close(p->mem_fd);
	p->mem_fd = open(PROCFS_PATH("/proc/%d/mem", p->pid), O_RDWR | O_CLOEXEC);
	error = errno;
	/* For the first process, /proc itself may be missing. */
	if (p->mem_fd >= 0 || (tasks.root && !has_memory(p)))
		return;
	errno = error;
	report_ptrace_denied(p, strerror(error));
}

struct process *process_add(int pid, struct process *parent)
{
	struct process *p = must_calloc(1, sizeof(*p));

	if (parent) {
		memcpy(p->fd_kind, parent->fd_kind, sizeof(p->fd_kind));
		memcpy(p->fd_info, parent->fd_info, sizeof(p->fd_info));
		p->group = parent->group;
		p->session = parent->session;
	}
	p->pid = pid;
	p->parent = parent;
	p->mem_fd = -1;
	process_open_memory(p);
	p->pidfd = pidfd_of(pid);
	p->next = tasks.processes;
	tasks.processes = p;
	return p;
}

void process_free(struct process *p)
{
	struct process **at = &tasks.processes;

	while (*at != p)
		at = &(*at)->next;
	*at = p->next;
	free(p);
}

void tasks_free_exited(void)
{
	if (!removed)
		return;
	while (removed) {
		struct thread *t = removed;

		removed = t->next;
		free(t);
	}
	for (struct process *p = tasks.processes, *next; p; p = next) {
		next = p->next;
		if (p->exited && !p->parent && p != tasks.root)
			process_free(p);
	}
}

/* --- Virtual ids --- */

int tracer_id(void)
{
	return tasks.root->id - 1;
}

int id_of(int tid)
{
	const struct thread *t = thread_find(tid);

	if (tid <= 0 || tid > KERNEL_ID_MAX)
		return tid;
	if (t && t->id)
		return t->id;
	for (const struct process *p = tasks.processes; p; p = p->next)
		if (p->pid == tid)
			return p->id;
	if (tid == getpid())
		return tracer_id();
	return ID_OUTSIDE;
}

int tid_of(int id)
{
	if (id <= 0)
		return id;
	for (const struct thread *t = tasks.threads; t; t = t->next)
		if (t->id == id)
			return t->tid;
	for (const struct process *p = tasks.processes; p; p = p->next)
		if (p->id == id)
			return p->pid;
	if (id == tracer_id())
		return getpid();
	return NO_SUCH_TID;
}

struct process *process_of(const struct thread *t, int id)
{
	struct process *p = tasks.processes;

	if (!id)
		return t->process;
	while (p && p->id != id)
		p = p->next;
	return p;
}

struct process *process_of_pidfd(const struct thread *t, int fd)
{
	struct process *p = tasks.processes;
	char text[512];
	int pid;

	procfs_read(text, sizeof(text), PROCFS_PATH("/proc/%d/fdinfo/%d", t->process->pid, fd));
	pid = (int)procfs_number(text, "Pid:", 10);
	while (p && p->pid != pid)
		p = p->next;
	return p;
}
