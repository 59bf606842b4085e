/* lifecycle: how processes and threads start, exec, stop and exit. */
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/kit/rng.h"
#include "cmd/simtime/process/handlers.h"
#include "cmd/simtime/process/process.h"
#include "cmd/simtime/time/time.h"

#include <errno.h>
#include <sched.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { ROOT_ID_MIN = 5000000, ROOT_IDS = 4000000 };     /* above the kernel's ids, and with 7 digits too */

/* --- Creation --- */

struct thread *process_add_root(int pid)
{
	struct thread *t;

	tasks.root = process_add(pid, nullptr);
	tasks.root->id = ROOT_ID_MIN + (int)(rng_u64() % ROOT_IDS);
	t = thread_add(pid, tasks.root);
	t->id = tasks.root->id;
	return t;
}

uint64_t process_clone_flags(const struct thread *t)
{
	uint64_t flags = t->call.args[0];

	if (t->call.nr == SYS_fork)
		return 0;
	if (t->call.nr == SYS_vfork)
		return CLONE_VFORK;
	if (t->call.nr == SYS_clone3)
		tracee_read(t, t->call.args[0], &flags, sizeof(flags));
	return flags;
}

/* The addresses for a new thread's id, in the order of clone3. */
struct tid_addresses { uint64_t in_child, in_parent; };

static struct tid_addresses read_tid_addresses(const struct thread *t)
{
	enum { CHILD_TID_OFFSET = 16 };         /* in struct clone_args */
	const int child_argument = NATIVE_AUDIT_ARCH == AUDIT_ARCH_AARCH64 ? 4 : 3;
	struct tid_addresses at = { t->call.args[child_argument], t->call.args[2] };

	if (t->call.nr == SYS_clone3)
		tracee_read(t, t->call.args[0] + CHILD_TID_OFFSET, &at, sizeof(at));
	return at;
}

static struct process *add_forked(int pid, struct process *parent)
{
	struct process *p = process_add(pid, parent);

	p->vdso = parent->vdso;
	p->tried_rseq = parent->tried_rseq;
	p->polls_in_tracee = parent->polls_in_tracee;
	page_share(p, parent);
	outside_add_own_pid(p);
	return p;
}

/* SIGKILL may have ended the thread before its creator stopped, and the tracer then has already waited for it. */
static void await_first_stop(struct thread *child)
{
	siginfo_t info;

	if (waitid(P_PID, (id_t)child->tid, &info, WEXITED | WNOHANG | WNOWAIT | __WALL) && errno == ECHILD)
		thread_exited(child->tid, SIGKILL);
	else
		tracee_wait(child);
}

void process_cloned(struct thread *t, int event)
{
	static int clones;
	const uint64_t flags = process_clone_flags(t);
	const struct tid_addresses at = read_tid_addresses(t);
	unsigned long tid = 0;
	struct thread *child;

	if (ptrace(PTRACE_GETEVENTMSG, t->tid, nullptr, &tid))
		return;                 /* the thread has been killed */
	child = thread_add((int)tid, t->process);
	child->priority = priority_inherit(t->priority);
	if (!(flags & CLONE_THREAD))
		child->process = add_forked((int)tid, t->process);
	if (!child->started)
		await_first_stop(child);
	clones++;
	child->id = tasks.root->id + clones;
	if (!(flags & CLONE_THREAD))
		child->process->id = child->id;
	if (flags & CLONE_CHILD_CLEARTID)
		child->clear_child_tid = at.in_child;
	if (flags & CLONE_PARENT_SETTID)
		tracee_poke(t, at.in_parent, &child->id, sizeof(child->id));
	if (flags & CLONE_CHILD_SETTID)
		tracee_poke(child, at.in_child, &child->id, sizeof(child->id));
	if (event == PTRACE_EVENT_VFORK) {
		t->wait.kind = WAIT_VFORK;
		t->wait.deadline_ns = NEVER;
		t->wait.child_pid = child->process->pid;
		t->wait.child_id = child->id;
		t->wait.ready = child->removed;
	}
}

/* Returns the child's virtual id.  After vfork, wait_end does so when the parent resumes. */
void sys_clone(struct thread *t)
{
	if (!(process_clone_flags(t) & CLONE_VFORK)) {
		long tid = call_execute(t, &t->call);

		if (tid > 0)
			call_return(t, id_of((int)tid));
	}
}

static void end_vfork(const struct process *child)
{
	for (struct thread *t = tasks.threads; t; t = t->next)
		if (t->wait.kind == WAIT_VFORK && t->wait.child_pid == child->pid)
			t->wait.ready = true;
}

void process_exec(struct thread *t)
{
	struct process *p = t->process;

	/* exec has destroyed the other threads, and the kernel does not report each of them. */
	for (struct thread *o = tasks.threads, *next; o; o = next) {
		next = o->next;
		if (o->process != p)
			continue;
		o->clear_child_tid = 0;
		if (o != t)
			thread_exited(o->tid, 0);
	}
	process_open_memory(p);
	memset(p->fd_kind, 0, sizeof(p->fd_kind));
	p->tried_rseq = false;
	timers_exec(p);
	epoll_cache_close(p);
	page_close(p);
	vdso_exec(t);
	tsc_exec(t);
	end_vfork(p);
	if (!p->group)
		p->group = p->session = p->id - 1;
}

/* --- Job control: emulated, because the kernel would wait for threads that never run --- */

/* The parent gets SIGCHLD even with SA_NOCLDSTOP.  That is harmless: its wait finds only what it asks for. */
static void notify_parent(struct process *p, int signal)
{
	p->state_change = signal;
	sched.fds_changed = true;
	if (!p->parent)
		return;
	kill(p->parent->pid, SIGCHLD);
	signals_scan(p->parent);
}

void process_stop(struct process *p, int signal)
{
	if (p->stop_signal || p->exited)
		return;
	p->stop_signal = signal;
	for (struct thread *t = tasks.threads; t; t = t->next)
		if (t->process == p && t->wait.kind != WAIT_EXITED && t->wait.kind != WAIT_VFORK) {
			t->saved_wait = t->wait;
			t->wait = (struct wait){ .kind = WAIT_STOPPED, .deadline_ns = NEVER };
		}
	notify_parent(p, signal);
}

void process_continue(struct process *p)
{
	if (!p->stop_signal)
		return;
	p->stop_signal = 0;
	for (struct thread *t = tasks.threads; t; t = t->next)
		if (t->process == p && t->wait.kind == WAIT_STOPPED)
			t->wait = t->saved_wait;
	notify_parent(p, SIGCONT);
	signals_scan(p);
}

void sys_set_tid_address(struct thread *t)
{
	t->clear_child_tid = t->call.args[0];
	call_return(t, t->id);
}

/* --- Exits --- */

static void process_exited(struct process *p, int status)
{
	p->exited = true;
	if (p == tasks.root)
		tasks.root_status = status;
	end_vfork(p);
	timers_exit(p);
	epoll_cache_close(p);
	page_close(p);
	close(p->mem_fd);
	close(p->pidfd);
	p->mem_fd = -1;
	p->pidfd = -1;
	for (struct process *c = tasks.processes; c; c = c->next)
		if (c->parent == p)
			c->parent = nullptr;
	p->state_change = 0;
	sched.epoch++;
	sched.steps++;                    /* so that the waiters for its locks retry */
	sched.fds_changed = true;
	if (p->parent)
		signals_scan(p->parent);
}

void thread_exited(int tid, int status)
{
	struct thread *t = thread_find(tid);

	if (!t)
		return;
	thread_remove(t);
	if (sched.last == t)
		sched.last = nullptr;
	if (t->process && t->process->pid == tid)
		process_exited(t->process, status);
	else if (t->process)
		futex_clear_child_tid(t);
	t->wait.kind = WAIT_EXITED;
	signals_note_exit();
}

/* Handles exit and exit_group.  A process exits with its last thread. */
void sys_exit(struct thread *t)
{
	struct process *p = t->process;
	bool last = true;

	if (t->call.nr == SYS_exit_group)
		freeze_if_dying(t, 0);
	for (const struct thread *o = tasks.threads; o; o = o->next) {
		if (o == t || (o->process == p && t->call.nr == SYS_exit_group))
			futex_exit_robust_list(o);
		if (o != t && o->process == p && o->wait.kind != WAIT_EXITED)
			last = false;
	}
	if (t->call.nr == SYS_exit && t->tid == p->pid && !last) {
		/* The kernel reports the main thread's exit after the others' exits, but it signals its children now. */
		tracee_resume(t);
		tracee_await_zombie(t);
		signals_note_exit();
		t->wait.kind = WAIT_EXITED;
		futex_clear_child_tid(t);
		return;
	}
	tracee_resume(t);
	if (t->call.nr == SYS_exit_group || last)
		tracee_await_exit(p);
	else
		tracee_wait(t);
}
