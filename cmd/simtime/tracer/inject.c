/* inject: skips or replaces the call at which a thread is stopped, and runs extra calls in the thread. */
#include "cmd/simtime/kit/refusals.h"
#include "cmd/simtime/tracer/scratch.h"

#include <errno.h>
#include <sys/wait.h>

void call_return(struct thread *t, long result)
{
	if (!t->after_syscall)
		registers_set_number(&t->regs, -1);
	registers_set_result(&t->regs, result);
	t->registers_dirty = true;
}

void call_copy_out(struct thread *t, uint64_t at, const void *from, size_t n, long result)
{
	if (!tracee_write(t, at, from, n))
		result = -EFAULT;
	call_return(t, result);
}

void call_copy_optional(struct thread *t, uint64_t at, const void *from, size_t n, long result)
{
	if (at)
		call_copy_out(t, at, from, n, result);
	else
		call_return(t, result);
}

void call_refuse(struct thread *t, const char *what, int error)
{
	call_return(t, refusal_record(t->process->pid, what, error));
}

/* Runs the thread to the exit of its current call.  Returns false if the thread has exited. */
static bool run_call(struct thread *t)
{
	for (;;) {
		int status;

		tracee_resume_syscall(t);
		status = tracee_wait(t);
		if (status < 0)
			return false;
		if (WSTOPSIG(status) == SYSCALL_STOP)
			return registers_read(t->tid, &t->regs);
		tracer.hooks->stopped(t, status);
	}
}

long call_execute(struct thread *t, const struct call *as)
{
	const bool replaced = memcmp(as, &t->call, sizeof(*as)) != 0;
	long result;

	if (replaced) {
		registers_set_number(&t->regs, as->nr);
		registers_set_arguments(&t->regs, as);
		t->registers_dirty = true;
	}
	result = call_finish(t);
	if (replaced && t->after_syscall) {
		registers_set_arguments(&t->regs, &t->call);
		call_return(t, result);
	}
	return result;
}

long call_finish(struct thread *t)
{
	if (!run_call(t))
		return -ESRCH;
	t->after_syscall = true;
	return registers_result(&t->regs);
}

long inject_syscall(struct thread *t, struct call other)
{
	struct registers before = t->regs;
	uint64_t all = UINT64_MAX, mask = 0;
	long result = -ESRCH;
	int status;

	if (t->removed)
		return result;
	/* Block signals, so that no handler runs between the two calls. */
	ptrace(PTRACE_GETSIGMASK, t->tid, sizeof(mask), &mask);
	ptrace(PTRACE_SETSIGMASK, t->tid, sizeof(all), &all);
	registers_set_number(&t->regs, other.nr);
	registers_set_arguments(&t->regs, &other);
	t->registers_dirty = true;
	if (!run_call(t))
		return result;
	result = registers_result(&t->regs);
	registers_rewind(&t->regs, &t->call);
	t->registers_dirty = true;
	/* No mask blocks SIGSTOP, or the stop with which ptrace reports a SIGCONT. */
	do {
		tracee_resume(t);
		status = tracee_wait(t);
		if (status < 0)
			return -ESRCH;
	} while (ptrace_event_of(status) != PTRACE_EVENT_SECCOMP);
	t->regs = before;
	t->registers_dirty = false;
	ptrace(PTRACE_SETSIGMASK, t->tid, sizeof(mask), &mask);
	return result;
}

long inject_with_memory(struct thread *t, struct call c, unsigned pointer_args, void *memory, size_t bytes)
{
	struct remote_scratch scratch;
	long result;

	if (!bytes)
		return inject_syscall(t, c);
	scratch_borrow(t, &scratch, memory, bytes);
	scratch_relocate(&c, pointer_args, scratch.at);
	result = inject_syscall(t, c);
	scratch_restore(t, &scratch, memory);
	return result;
}
