/* hooks: see hooks.h. */
#include "cmd/simtime/hooks.h"
#include "cmd/simtime/control.h"
#include "cmd/simtime/files/files.h"
#include "cmd/simtime/inet/inet.h"
#include "cmd/simtime/input.h"
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/process/process.h"
#include "cmd/simtime/syscalls.h"
#include "cmd/simtime/time/time.h"
#include "lib/base/clock.h"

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
		aio_release(t->process);
		break;
	case PTRACE_EVENT_STOP:
		break;
	default:
		if (signal == SYSCALL_STOP)
			t->after_syscall = true;
		else if (!tsc_emulate(t, signal))
			signal_deliver(t, signal);
	}
}

static void handle_exit(int tid, int status)
{
	const struct thread *t = thread_find(tid);

	thread_exited(tid, status);
	if (t && t->process && t->process->exited)
		aio_release(t->process);
}

static bool others_wait(const struct thread *t)
{
	return schedule_due(t) != NEVER;
}

static void send_queued(struct thread *t, int fd, const void *data, size_t n)
{
	const uint64_t sent = inet_bytes_sent();

	inet_write(t, fd, data, n);
	if (inet_bytes_sent() > sent)
		points_sent(t);
}

const struct tracer_hooks simtime_tracer_hooks = {
	.stopped = handle_stop,
	.exited = handle_exit,
	.others_wait = others_wait,
	.is_emulated_socket = inet_has,
	.list_sockets = inet_proc_net,
	.send_queued = send_queued,
};

static void run_timers(void)
{
	tcp_run_timers();
	signals_poll_outside();
	timers_run();
	aio_complete_due();
}

static uint64_t next_timer(void)
{
	return earlier(timers_due(), aio_due());
}

static uint64_t prepare_idle(void)
{
	uint64_t due_ns;

	inet_pump();
	overlap_skip_idle_time();
	due_ns = tcp_next_deadline(schedule_due(nullptr));
	inet_flush();
	return due_ns;
}

static bool finish_poll(struct thread *t, bool timed_out)
{
	if (aio_is_getevents(t))
		return aio_finish_getevents(t, timed_out);
	return poll_finish(t, timed_out);
}

const struct scheduler_hooks simtime_scheduler_hooks = {
	.run_timers = run_timers,
	.next_timer = next_timer,
	.prepare_idle = prepare_idle,
	.wait_outside = input_wait,
	.end_turn = control_end_turn,
	.report_call = control_report_call,
	.retry_call = syscall_retry,
	.start_call = syscall_start,
	.finish_flush = syscall_finish_flush,
	.finish_poll = finish_poll,
	.child_ready = child_ready,
};
