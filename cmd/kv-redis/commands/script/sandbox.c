/* sandbox: see sandbox.h */
#include "cmd/kv-redis/commands/script/sandbox.h"
#include "lib/base/err.h"
#include "cmd/kv-redis/protocol/limits.h"
#include "cmd/kv-redis/commands/script/heap.h"
#include "cmd/kv-redis/protocol/allowance.h"

#include <errno.h>
#include <setjmp.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdint.h>
#include <string.h>
#include <sys/time.h>

static const char OUT_OF_TIME[] = SANDBOX_ERROR "it used more than 1 second of CPU time";
static const char OUT_OF_MEMORY[] = SANDBOX_ERROR "it needs more than 64 MiB of memory";
static const char NO_HEADROOM[] = "OOM the command was not executed: out of memory: " ALLOWANCE_TEXT;
static_assert(REDIS_SCRIPT_MS_MAX == 1000 && REDIS_SCRIPT_MEMORY_BYTES_MAX == 64 << 20, "the errors state the limits");

static bool is_running;
static sigjmp_buf exit_point;
static const char *volatile stop_error;
static volatile sig_atomic_t ticks, ticks_limit;        /* of the current run */
static volatile sig_atomic_t deferrals = 1;             /* outside a run, nothing may be interrupted */

void sandbox_stop(const char *error)
{
	deferrals = 1;
	stop_error = error;
	siglongjmp(exit_point, 1);
}

void sandbox_stop_for_memory(void)
{
	sandbox_stop(allowance_is_exceeded() ? NO_HEADROOM : OUT_OF_MEMORY);
}

void sandbox_check_time(void)
{
	if (ticks >= ticks_limit)
		sandbox_stop(OUT_OF_TIME);
}

void sandbox_defer(void)
{
	deferrals = deferrals + 1;
	atomic_signal_fence(memory_order_seq_cst);
}

void sandbox_resume(void)
{
	atomic_signal_fence(memory_order_seq_cst);
	deferrals = deferrals - 1;
	if (!deferrals)
		sandbox_check_time();
}

unsigned sandbox_ticks(void)
{
	return is_running ? (unsigned)ticks : 0;
}

void sandbox_shorten(unsigned remaining)
{
	sig_atomic_t limit = ticks + (sig_atomic_t)remaining;

	if (limit < ticks_limit)
		ticks_limit = limit;
}

void *sandbox_allocate(void *unused, void *block, size_t old_bytes, size_t new_bytes)
{
	(void)unused;
	sandbox_defer();
	block = heap_resize(block, old_bytes, new_bytes);
	if (!block && new_bytes)
		sandbox_stop_for_memory();
	sandbox_resume();
	return block;
}

/* --- The timer --- */

static void on_tick(int signal_number)
{
	(void)signal_number;
	if (ticks < SIG_ATOMIC_MAX)
		ticks = ticks + 1;
	if (!deferrals)
		sandbox_check_time();
}

/*
 * The timer keeps running between scripts, and SA_NODEFER leaves no signal mask to restore.  A script therefore costs no
 * system call.  An idle process gets no ticks.
 */
static void start_timer(void)
{
	const struct timeval tick = { .tv_usec = SANDBOX_TICK_MS * 1000L };
	struct sigaction action = { .sa_handler = on_tick, .sa_flags = SA_NODEFER | SA_RESTART };
	sigset_t timer_signal;

	sigemptyset(&timer_signal);
	sigaddset(&timer_signal, SIGPROF);
	if (sigaction(SIGPROF, &action, nullptr) || sigprocmask(SIG_UNBLOCK, &timer_signal, nullptr) ||
	    setitimer(ITIMER_PROF, &(struct itimerval){ .it_interval = tick, .it_value = tick }, nullptr))
		die(EXIT_SYSTEM, "cannot start the CPU timer for scripts: %s", strerror(errno));
}

const char *sandbox_run(void (*function)(void *), void *argument, unsigned ticks_max, unsigned *ticks_used)
{
	static bool has_timer;

	if (!has_timer)
		start_timer();
	has_timer = true;
	is_running = true;
	stop_error = nullptr;
	ticks = 0;
	ticks_limit = (sig_atomic_t)ticks_max;
	if (!sigsetjmp(exit_point, 0)) {
		sandbox_resume();
		function(argument);
		sandbox_defer();
	}
	is_running = false;
	*ticks_used += (unsigned)ticks;
	return stop_error;
}
