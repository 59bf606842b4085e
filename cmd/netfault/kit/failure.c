/* failure: see failure.h */
#include "cmd/netfault/kit/failure.h"
#include "lib/base/err.h"
#include "lib/base/write.h"
#include "cmd/netfault/kit/signature.h"

#include <ctype.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

static struct failure recorded;
static struct ended { struct ended *next; char name[FAILURE_NAME_BYTES]; struct quote quote; } *ended;
static struct { char text[PIPE_BUF]; bool printed; } last_warning;
static const struct net_options *options;
static int file = -1;
static bool staged;
static const uint64_t *clock_ns;

void failure_init(void)
{
	const char *path = getenv(FAILURE_ENV);

	if (path)
		file = open(path, O_WRONLY | O_CLOEXEC);
	staged = path && getenv(FAILURE_STAGED_ENV);
	unsetenv(FAILURE_ENV);
	unsetenv(FAILURE_STAGED_ENV);
}

void failure_set_options(const struct net_options *o)
{
	options = o;
}

void failure_clock(const uint64_t *now_ns)
{
	clock_ns = now_ns;
}

uint64_t failure_now(void)
{
	return clock_ns ? *clock_ns : 0;
}

void failure_warn(enum failure_source source, const char *subject, const char *fmt, ...)
{
	struct failure f = { .source = source, .log_bytes = lseek(STDERR_FILENO, 0, SEEK_CUR) };
	size_t len = (size_t)snprintf(f.kind, sizeof(f.kind), "%s", fmt);
	const bool replaces = source == FAILURE_SYSTEM && recorded.source != FAILURE_SYSTEM;
	va_list args;

	for (; *subject && len + 1 < sizeof(f.kind); subject++)
		if (!isdigit((unsigned char)*subject))
			f.kind[len++] = *subject;
	va_start(args, fmt);
	vsnprintf(f.message, sizeof(f.message), fmt, args);
	va_end(args);
	warn("%s", f.message);
	/* The last warning may be unrelated to the run's end. */
	f.at_ns = source > FAILURE_WARNING ? failure_now() : 0;
	f.ready_ns = recorded.ready_ns;
	f.coverage = recorded.coverage;
	memcpy(f.unrepeatable, recorded.unrepeatable, sizeof(f.unrepeatable));
	if (source == FAILURE_WARNING)
		memcpy(f.rows, recorded.rows, sizeof(f.rows));
	memcpy(f.hint, recorded.hint, sizeof(f.hint));
	if (replaces || (recorded.source <= FAILURE_CUT_OFF && source >= recorded.source))
		recorded = f;
}

void failure_add_warning_row(const char *text)
{
	const size_t len = strlen(recorded.rows);

	snprintf(recorded.rows + len, sizeof(recorded.rows) - len, FAILURE_ROW "%s\n", "warning", text);
}

void failure_warn_untested(const char *text)
{
	if (strstr(recorded.rows, text))
		return;
	failure_warn(FAILURE_WARNING, "", "%s", text);
	failure_add_warning_row(text);
	coverage_add_chance_gap(&recorded.coverage, text);
	recorded.coverage.counts.with_gap = 1;
}

void failure_add_cause(const char *cause)
{
	const size_t len = recorded.source > FAILURE_WARNING ? strlen(recorded.message) : 0;

	warn("%s", cause);
	snprintf(recorded.message + len, sizeof(recorded.message) - len, "%s%s", len ? "; " : "", cause);
	recorded.source = FAILURE_SYSTEM;
}

void failure_remember(const char *warning, bool printed)
{
	snprintf(last_warning.text, sizeof(last_warning.text), "%s", warning);
	last_warning.printed = printed;
}

void failure_stop(enum failure_source source)
{
	if (recorded.source >= FAILURE_STUCK)
		return;
	recorded.source = source;
	memcpy(recorded.message, last_warning.text, sizeof(recorded.message));
	if (!last_warning.printed && *recorded.message)
		warn("%s", recorded.message);
}

struct quote *failure_quote(const char *name)
{
	struct ended **e = &ended;

	while (*e && strcmp((*e)->name, name))
		e = &(*e)->next;
	if (!*e)
		*e = must_calloc(1, sizeof(**e));
	snprintf((*e)->name, sizeof((*e)->name), "%s", name);
	return &(*e)->quote;
}

const char *failure_error(const char *name)
{
	return failure_quote(name)->text;
}

/* A program that exits or aborts has logged its reason.  Another signal comes without warning, unless a handler reports it. */
static bool is_sudden(int status)
{
	return WIFSIGNALED(status) && WTERMSIG(status) != SIGABRT;
}

static bool explains(const struct quote *quote, int status)
{
	return *quote->text && (quote->kind == QUOTE_FATAL || (quote->kind != QUOTE_ROUTINE && !is_sudden(status)));
}

static void record_death(const char *name, int status)
{
	const struct quote *quote = failure_quote(name);

	snprintf(recorded.dead, sizeof(recorded.dead), "%s", name);
	if (!is_sudden(status) || quote->kind != QUOTE_EARLIER)
		memcpy(recorded.error, quote->text, sizeof(recorded.error));
	if (explains(quote, status)) {
		snprintf(strchr(recorded.kind, '\0'), sizeof(recorded.kind) - strlen(recorded.kind), " %s", quote->place);
		failure_narrow(quote->whole);
	}
}

void failure_warn_exit(enum failure_source source, const char *name, const char *label, int status, const char *suffix)
{
	const bool first = recorded.source <= FAILURE_CUT_OFF;
	/* Without an error, only the name distinguishes the deaths of different programs. */
	const char *subject = name && explains(failure_quote(name), status) ? "" : label;

	if (WIFEXITED(status))
		failure_warn(source, subject, "%s ended with status %d%s", label, WEXITSTATUS(status), suffix);
	else
		failure_warn(source, subject, "%s was killed by signal %d%s", label, WTERMSIG(status), suffix);
	if (!first || source == FAILURE_WARNING)
		return;
	snprintf(strchr(recorded.kind, '\0'), sizeof(recorded.kind) - strlen(recorded.kind), " %d", status);
	if (name)
		record_death(name, status);
}

void failure_narrow(const char *reason)
{
	signature_append(recorded.kind, sizeof(recorded.kind), reason, options);
}

struct failure *failure_record(void)
{
	return &recorded;
}

bool failure_is_wanted(void)
{
	return file >= 0;
}

bool failure_is_staged(void)
{
	return staged;
}

void failure_report(void)
{
	/* Without the record, the parent still has the exit status. */
	if (file >= 0)
		(void)!write_all(file, &recorded, sizeof(recorded));
}
