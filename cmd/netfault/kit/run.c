/* run: see run.h */
#include "cmd/netfault/kit/run.h"
#include "cmd/netfault/kit/failure.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>

void run_update_clock(struct run *run)
{
	if (run->started_ns)
		run_advance(run, monotonic_ns() - run->started_ns);
}

void run_fail(struct run *run, enum exit_status status)
{
	if (run->status == EXIT_DONE)
		run->status = status;
}

void run_end(struct run *run)
{
	if (run->over)
		return;
	run->over = true;
	if (run->shut_down)
		run->shut_down(run->owner);
}

void run_stop(struct run *run, enum exit_status status)
{
	assert(run->options->lockstep);
	run->status = status;
	run_end(run);
	if (status == EXIT_SYSTEM)
		failure_stop(FAILURE_STUCK);
}

void run_warn(const struct run *run, const char *fmt, ...)
{
	char text[1024];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	if (run->quiet)
		failure_remember(text, false);
	else
		failure_warn(FAILURE_WARNING, fmt, "%s", text);
}

void run_warn_untested(const struct run *run, const char *text)
{
	if (!run->quiet)
		failure_warn_untested(text);
}
