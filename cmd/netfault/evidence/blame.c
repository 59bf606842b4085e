/* blame: see blame.h.  It allocates no memory, because it also runs when there is none. */
#include "cmd/netfault/evidence/blame.h"
#include "cmd/netfault/kit/failure.h"

#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <unistd.h>

enum { FULL_BYTES = 1 << 20, TIGHT_BYTES = 512 << 20, TEXT_BYTES = 160, SHELL_SIGNAL = 128 };
enum { REFUSALS_MAX = 64, REFUSALS_SHOWN = 3 };

/* Some phrases lack their first letter, which is in lower case in some languages. */
static const char *const no_space[] = { "o space left on device", "isk quota exceeded", "disk is full", "ENOSPC", nullptr };
static const char *const too_large[] = { "ile too large", "ile size limit exceeded", "EFBIG", nullptr };
static const char *const no_memory[] = {
	"annot allocate memory", "ut of memory", ": Out of space", "emory exhausted", "MemoryError", "bad_alloc",
	"memory allocation of ", "nsufficient memory", "failed to map segment", "start new thread",
	"pthread_create failed", "uv_thread_create", "Sanitizer failed to allocate",
	"not reserve enough space", "not allocate metaspace", "not allocate compressed class space",    /* Java */
	"reserve page summary memory", "reserve virtual memory", nullptr,                               /* Go, V8 */
};
/* These also occur in ordinary logs, so they count only in the error with which a process exits. */
static const char *const maybe_no_memory[] = {
	"not allocate", "to allocate", "no memory", "emory allocation", "ENOMEM", "pthread_create", nullptr,
};
static const char *const no_files[] = { "oo many open files", "No file descriptors", "EMFILE", nullptr };
static const char *const no_processes[] = {
	"annot fork", "esource temporarily unavailable", "start new thread", "pthread_create", "new OS thread",
	"native thread", nullptr,
};
static const char *const no_time[] = { "CPU time limit exceeded", nullptr };
static const char *const not_yet_valid[] = { "not yet valid", "not valid yet", "NotYetValid", "NotValidYet", nullptr };

static const struct limit {
	int resource;
	char option;                    /* of ulimit */
	rlim_t unit;                    /* of bash's ulimit */
	rlim_t usual;                   /* a lower limit is suspect */
	const char *what;
	const char *const *errors;
} limits[] = {
	{ RLIMIT_AS, 'v', 1024, RLIM_INFINITY, "memory", no_memory },
	{ RLIMIT_DATA, 'd', 1024, RLIM_INFINITY, "memory", no_memory },
	{ RLIMIT_FSIZE, 'f', 1024, RLIM_INFINITY, "file size", too_large },
	{ RLIMIT_CPU, 't', 1, RLIM_INFINITY, "CPU time", no_time },
	{ RLIMIT_NOFILE, 'n', 1, 1024, "open files", no_files },
	{ RLIMIT_NPROC, 'u', 1, 1024, "processes", no_processes },
};
enum { LIMITS = sizeof(limits) / sizeof(*limits) };

static struct {
	bool open, settled;
	bool default_date, early_date;
	rlim_t value[LIMITS];           /* RLIM_INFINITY: not suspect */
	const struct limit *reached, *suspected;
	char directory[PATH_MAX], remedy[TEXT_BYTES];
	bool full;
	struct refusal { char name[FAILURE_NAME_BYTES], text[TEXT_BYTES]; } refusal[REFUSALS_MAX];
	size_t refusals;
} evidence;

/* --- Collecting evidence --- */

/* Unlike SIG_IGN, a handler is not passed on to the programs. */
static void do_nothing(int signal)
{
	(void)signal;
}

void blame_open(const struct net_options *o)
{
	struct sigaction old;
	struct rlimit limit;

	evidence.open = true;
	evidence.default_date = o->virtual_time.simtime && !o->virtual_time.start_s && !o->faults.replay;
	for (size_t i = 0; i < LIMITS; i++) {
		getrlimit(limits[i].resource, &limit);
		/* netfault raises this soft limit. */
		if (limits[i].resource == RLIMIT_NOFILE)
			limit.rlim_cur = limit.rlim_max;
		if (limits[i].resource == RLIMIT_NPROC && !getuid())
			limit.rlim_cur = RLIM_INFINITY;         /* root is exempt */
		evidence.value[i] = limit.rlim_cur < limits[i].usual ? limit.rlim_cur : RLIM_INFINITY;
	}
	if (!sigaction(SIGXFSZ, nullptr, &old) && old.sa_handler != SIG_IGN)
		signal(SIGXFSZ, do_nothing);
}

uint64_t blame_free_bytes(const char *directory)
{
	struct statvfs fs;

	if (statvfs(directory, &fs) || !fs.f_blocks)
		return UINT64_MAX;
	if (fs.f_files && !fs.f_ffree)
		return 0;
	return (uint64_t)(geteuid() ? fs.f_bavail : fs.f_bfree) * fs.f_frsize;
}

void blame_watch(const char *directory, const char *remedy)
{
	snprintf(evidence.directory, sizeof(evidence.directory), "%s", directory);
	snprintf(evidence.remedy, sizeof(evidence.remedy), "%s", remedy);
}

void blame_sample(void)
{
	evidence.full |= blame_free_bytes(evidence.directory) < FULL_BYTES;
}

static bool mentions(const char *text, size_t len, const char *const *phrases)
{
	while (*phrases && !memmem(text, len, *phrases, strlen(*phrases)))
		phrases++;
	return *phrases;
}

void blame_output(const char *text, size_t len)
{
	if (!evidence.open || !len)
		return;
	if (mentions(text, len, no_space))
		evidence.full |= blame_free_bytes(evidence.directory) < BLAME_ROOMY_BYTES;
	for (size_t i = 0; i < LIMITS && !evidence.reached; i++)
		if (evidence.value[i] != RLIM_INFINITY && mentions(text, len, limits[i].errors))
			evidence.reached = &limits[i];
	evidence.early_date |= evidence.default_date && mentions(text, len, not_yet_valid);
}

/* The hard limit of CPU time kills with SIGKILL.  The kernel checks it on a coarser clock, hence the margin. */
static bool has_used_up_time(void)
{
	struct rlimit limit;
	struct rusage used;
	rlim_t us;

	getrlimit(RLIMIT_CPU, &limit);
	getrusage(RUSAGE_CHILDREN, &used);
	us = (rlim_t)((used.ru_utime.tv_sec + used.ru_stime.tv_sec) * 1000000 + used.ru_utime.tv_usec +
		      used.ru_stime.tv_usec);
	return us / 500000 >= limit.rlim_max;
}

/* True if the limit is set, and can end a program without a message or a signal of its own. */
static bool is_silent(const struct limit *l)
{
	return evidence.value[l - limits] != RLIM_INFINITY && (l->errors == no_memory || l->errors == no_processes);
}

/*
 * Returns the limit that probably explains a crash, or nullptr.  A failed exec, and a runtime that cannot create its
 * threads, crash at the start.  A program that does not check malloc crashes when it has grown close to the limit.
 */
static const struct limit *limit_causing_crash(bool at_start)
{
	struct rusage used;

	getrusage(RUSAGE_CHILDREN, &used);
	for (const struct limit *l = limits; l < limits + LIMITS; l++) {
		const rlim_t value = evidence.value[l - limits];
		const bool memory = l->errors == no_memory;
		const bool tight = !memory || value <= TIGHT_BYTES;
		const bool close = memory && (rlim_t)used.ru_maxrss * 1024 >= value / 2;

		if (is_silent(l) && (close || (tight && at_start)))
			return l;
	}
	return nullptr;
}

void blame_exit(int status, const char *error, bool at_start)
{
	const int signal = WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status) - SHELL_SIGNAL;
	const char *text = signal == SIGXFSZ ? *too_large : "";

	if (signal == SIGXCPU || (signal == SIGKILL && has_used_up_time()))
		text = *no_time;
	else if (status && !*text && mentions(error, strlen(error), maybe_no_memory))
		text = *no_memory;
	blame_output(text, strlen(text));
	blame_sample();
	if (evidence.open && !evidence.suspected && (signal == SIGSEGV || signal == SIGABRT))
		evidence.suspected = limit_causing_crash(at_start);
}

void blame_refusal(const char *name, const char *text)
{
	struct refusal *r = evidence.refusal, *end = r + evidence.refusals;

	while (r < end && (strcmp(r->name, name) != 0 || strcmp(r->text, text) != 0))
		r++;
	if (r < end || evidence.refusals == REFUSALS_MAX)
		return;
	snprintf(r->name, sizeof(r->name), "%s", name);
	snprintf(r->text, sizeof(r->text), "%s", text);
	evidence.refusals++;
}

void blame_forget_refusals(void)
{
	evidence.refusals = 0;
}

/* --- The decision --- */

const char *blame_limits(void)
{
	static char text[LIMITS * sizeof(", ulimit -v 18446744073709551615")];
	size_t len = 0;

	for (size_t i = 0; i < LIMITS; i++)
		if (evidence.value[i] != RLIM_INFINITY)
			len += (size_t)sprintf(text + len, "%sulimit -%c %ju", len ? ", " : "", limits[i].option,
					       (uintmax_t)(evidence.value[i] / limits[i].unit));
	return text;
}

[[gnu::format(printf, 2, 3)]]
static void add_hint(struct failure *f, const char *fmt, ...)
{
	const size_t len = strlen(f->hint);
	va_list args;

	va_start(args, fmt);
	vsnprintf(f->hint + len, sizeof(f->hint) - len, fmt, args);
	va_end(args);
}

static bool has_refusals(const char *name)
{
	for (size_t i = 0; i < evidence.refusals; i++)
		if (!strcmp(evidence.refusal[i].name, name))
			return true;
	return false;
}

/* Names the latest refusals: those of the process that died, or else of any, because a client may wait for a server. */
static void hint_at_refusals(struct failure *f)
{
	const bool only_dead = has_refusals(f->dead);
	size_t shown = 0;

	for (size_t i = evidence.refusals; i-- && shown < REFUSALS_SHOWN;) {
		const struct refusal *r = &evidence.refusal[i];

		if ((only_dead && strcmp(r->name, f->dead) != 0) || strstr(f->hint, r->text))
			continue;
		if (shown)
			add_hint(f, ", and ");
		else
			add_hint(f, "%ssimtime has refused ", *f->hint ? "; " : "");
		add_hint(f, "%s on %s", r->text, r->name);
		shown++;
	}
}

static void record_hint(void)
{
	struct failure *f = failure_record();
	bool silent = false;

	for (size_t i = 0; i < LIMITS; i++)
		silent |= is_silent(&limits[i]);
	*f->hint = '\0';
	if (evidence.early_date)
		snprintf(f->hint, sizeof(f->hint), "a certificate is not yet valid, because the virtual date is "
			 "2023-11-14: add --start now");
	else if (silent)
		snprintf(f->hint, sizeof(f->hint), "the programs have inherited these limits: %s", blame_limits());
	hint_at_refusals(f);
}

void blame_interrupted(void)
{
	*failure_record()->hint = '\0';
	hint_at_refusals(failure_record());
}

enum exit_status blame_settle(enum exit_status status)
{
	const struct limit *limit = evidence.reached ? evidence.reached : evidence.suspected;
	char cause[PATH_MAX + 2 * TEXT_BYTES];

	if (evidence.settled || failure_record()->source == FAILURE_SYSTEM)
		status = EXIT_SYSTEM;
	if (status == EXIT_DONE || evidence.settled)
		return status;
	blame_sample();
	if (evidence.full) {
		snprintf(cause, sizeof(cause), "the disk of '%s' has run out of space: %s", evidence.directory,
			 evidence.remedy);
	} else if (limit) {
		snprintf(cause, sizeof(cause), "the run has %sreached the inherited limit on %s (ulimit -%c %ju): "
			 "raise it", evidence.reached ? "" : "probably ", limit->what, limit->option,
			 (uintmax_t)(evidence.value[limit - limits] / limit->unit));
	} else {
		record_hint();
		return status;
	}
	evidence.settled = true;
	failure_add_cause(cause);
	return EXIT_SYSTEM;
}
