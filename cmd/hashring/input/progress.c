/* progress: see progress.h */
#include "cmd/hashring/input/progress.h"

#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <unistd.h>

#include "lib/base/clock.h"
#include "lib/base/err.h"

enum { INTERVAL_NS = 1000000000 };

static bool enabled;
static uint64_t due_ns;
static atomic_int shown_columns;

void progress_start(void)
{
	enabled = isatty(STDERR_FILENO);
	due_ns = monotonic_ns() + INTERVAL_NS;
}

void progress_show(const char *fmt, ...)
{
	char text[70];
	va_list ap;
	int columns;

	if (!enabled || monotonic_ns() < due_ns)
		return;
	due_ns = monotonic_ns() + INTERVAL_NS;
	va_start(ap, fmt);
	columns = vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	fprintf(stderr, "\r%s: %s%s", err_tool_name(), text, columns < shown_columns ? "\033[K" : "");
	shown_columns = columns;
}

void progress_erase(void)
{
	if (atomic_exchange(&shown_columns, 0))
		fputs("\r\033[K", stderr);
}
