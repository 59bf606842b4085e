/* syscalls: see syscalls.h. */
#include "cmd/simtime/syscalls.h"
#include "cmd/simtime/inet/inet.h"
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/process/process.h"
#include "cmd/simtime/stalls.h"
#include "cmd/simtime/syscall_table.h"

#include <sched.h>

static enum trap trap_of(long nr)
{
	const struct syscall *s = &syscall_table[nr];

	if (s->journal && sim.journal && !s->is_lookup)
		return TRAP_ALWAYS;
	if (sim.realtime)
		return TRAP_NEVER;
	if (s->is_lookup)
		return TRAP_LOOKUP;
	if (s->handle || s->inet || s->enables_lookups || (sim.host && s->host) || (sim.disk && s->disk))
		return TRAP_ALWAYS;
	return sim.stalls && stalls_have_call(nr) ? TRAP_ALWAYS : TRAP_NEVER;
}

void syscalls_open(void)
{
	for (long nr = 0; nr < SYSCALLS_MAX; nr++)
		seccomp_set_trap(nr, trap_of(nr));
}

/* A filter of the program's own can trap any number. */
static const struct syscall *syscall_of(const struct thread *t)
{
	static const struct syscall unknown;

	if (t->call.nr < 0 || t->call.nr >= SYSCALLS_MAX)
		return &unknown;
	return &syscall_table[t->call.nr];
}

static void read_call(struct thread *t)
{
	registers_read(t->tid, &t->regs);
	t->call = registers_call(&t->regs);
}

/* --- The handlers --- */

bool syscall_has_result(const struct thread *t)
{
	return t->registers_dirty || t->after_syscall;
}

/* Runs the handler, unless an earlier one has dealt with the call. */
static void run_handler(struct thread *t, syscall_handler *handler)
{
	if (handler && !syscall_has_result(t) && t->wait.kind == WAIT_NONE)
		handler(t);
}

/* Runs the call, unless it has a result already. */
static long result_of(struct thread *t)
{
	return syscall_has_result(t) ? registers_result(&t->regs) : call_execute(t, &t->call);
}

/* The journal needs the result of a call that it has announced. */
static void finish_change(struct thread *t)
{
	if (t->change && t->wait.kind == WAIT_NONE)
		journal_end(t, result_of(t));
}

/* A call without a fault is left to the kernel, which saves a stop. */
static void finish_point(struct thread *t)
{
	if ((t->point.is_followed || t->point.error) && t->wait.kind == WAIT_NONE)
		call_return(t, points_end(&t->point, result_of(t)));
}

void syscall_retry(struct thread *t)
{
	const struct syscall *s = syscall_of(t);
	const uint64_t sent = inet_bytes_sent();

	run_handler(t, s->inet);
	if (inet_bytes_sent() > sent)
		points_sent(t);
	run_handler(t, s->handle);
	finish_change(t);
	finish_point(t);
}

void syscall_finish_flush(struct thread *t)
{
	if (!syscall_has_result(t)) {
		syscall_start(t);       /* after overlap_begin_call */
		return;
	}
	points_complete_flush(&t->flush_point);
	disk_finish_flush(t);
	finish_change(t);
	call_return(t, points_end(&t->flush_point, result_of(t)));
	finish_point(t);
}

void syscall_journal(struct thread *t)
{
	syscall_handler *journal;

	read_call(t);
	journal = syscall_of(t)->journal;
	if (journal)
		journal(t);
}

/* --- A new call --- */

static bool enables_lookups(const struct thread *t)
{
	if (t->call.nr == SYS_clone || t->call.nr == SYS_clone3)
		return !(process_clone_flags(t) & CLONE_THREAD);
	return syscall_of(t)->enables_lookups;
}

/* The process has just been started, or has called exec. */
static void prepare_process(struct thread *t)
{
	page_open(t);
	outside_add_own_pid(t->process);
	proc_begin(t);
}

void syscall_start(struct thread *t)
{
	const struct syscall *s = syscall_of(t);

	if (sim.disk)
		run_handler(t, s->point);
	if (sim.host)
		run_handler(t, s->host);
	if (sim.disk)
		run_handler(t, s->disk);
	if (sim.journal)
		run_handler(t, s->journal);
	syscall_retry(t);
}

void syscall_enter(struct thread *t)
{
	read_call(t);
	t->after_syscall = false;
	t->may_block_outside = false;
	t->progress = 0;
	t->point = (struct point){};
	sched.steps++;
	sched.now_ns += CALL_NS;
	if (!t->process->page)
		prepare_process(t);
	pty_sync(t);
	signals_after_writes(t);
	if (sim.disk || sim.stalls || enables_lookups(t))
		seccomp_trap_lookups(t);
	if (sim.disk && !sim.host)
		overlap_begin_call(t, syscall_of(t)->point);
	if (!sim.stalls || !stall_before(t))
		syscall_start(t);
}
