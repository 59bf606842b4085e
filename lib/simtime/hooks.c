/* hooks: see hooks.h. */
#include "lib/simtime/hooks.h"
#include "lib/simtime/control.h"
#include "lib/simtime/inet/inet.h"
#include "lib/simtime/input.h"
#include "lib/simtime/kit/config.h"
#include "lib/simtime/process/process.h"
#include "lib/simtime/syscalls.h"
#include "lib/simtime/time/time.h"

#include <sys/wait.h>

static void handle_stop(struct thread *t, int status)
{
	const int event = ptrace_event_of(status), signal = WSTOPSIG(status);

	switch (event) {
	case PTRACE_EVENT_SECCOMP:
		syscall_enter(t);
		fast_path_patch(t);
		break;
	case PTRACE_EVENT_CLONE:
	case PTRACE_EVENT_FORK:
	case PTRACE_EVENT_VFORK:
		process_cloned(t, event);
		break;
	case PTRACE_EVENT_EXEC:
		process_exec(t);
		break;
	case PTRACE_EVENT_STOP:
		break;
	default:
		if (signal != SYSCALL_STOP && !tsc_emulate(t, signal))
			signal_deliver(t, signal);
	}
}

static bool others_wait(const struct thread *t)
{
	return schedule_due(t) != NEVER;
}

const struct tracer_hooks simtime_tracer_hooks = {
	.stopped = handle_stop,
	.exited = thread_exited,
	.others_wait = others_wait,
	.is_emulated_socket = inet_has,
	.list_sockets = inet_proc_net,
	.send_queued = inet_write,
};

static void run_timers(void)
{
	tcp_run_timers();
	signals_poll_outside();
	timers_run();
}

static uint64_t prepare_idle(void)
{
	uint64_t due_ns;

	inet_pump();
	due_ns = tcp_next_deadline(schedule_due(NULL));
	inet_flush();
	return due_ns;
}

const struct scheduler_hooks simtime_scheduler_hooks = {
	.run_timers = run_timers,
	.next_timer = timers_due,
	.prepare_idle = prepare_idle,
	.wait_outside = input_wait,
	.end_turn = control_end_turn,
	.retry_call = syscall_retry,
	.finish_flush = syscall_finish_flush,
	.finish_poll = poll_finish,
	.child_ready = child_ready,
};
