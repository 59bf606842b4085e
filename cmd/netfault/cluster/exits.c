/* exits: see exits.h */
#include "cmd/netfault/cluster/exits.h"
#include "lib/base/json/text.h"
#include "lib/base/os/script.h"
#include "cmd/netfault/cluster/script.h"
#include "cmd/netfault/evidence/blame.h"
#include "cmd/netfault/kit/failure.h"
#include "cmd/netfault/kit/message.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

/* The delay of --restart doubles each time.  It is reset after a process has run for the longest delay. */
enum { RESTART_MS_MIN = 100, RESTART_MS_MAX = 10000 };

/* --- The log --- */

bool exit_is_expected(int status)
{
	if (WIFEXITED(status))
		return WEXITSTATUS(status) == 0 || WEXITSTATUS(status) == 128 + SIGTERM;
	return WTERMSIG(status) == SIGTERM || WTERMSIG(status) == SIGKILL;
}

/* Clients and hosts get no init to reply to. */
static bool is_starting(const struct member *m)
{
	enum { START_NS = 100000000 };

	return m->end->role == ROUTER_NODE && !m->run->options->virtual_time.hosts ? !m->initialized : m->run->now_ns < START_NS;
}

void exit_report(struct member *m, int status, bool fails, bool restarts)
{
	enum failure_source source = !fails ? FAILURE_WARNING : m->end->role == ROUTER_NODE ? FAILURE_NODE : FAILURE_CLIENT;
	const char *fault = script_fault_of_member(m, status);
	char again[64] = "", suffix[SCRIPT_FAULT_BYTES + sizeof(again) + 2];

	if (restarts) {
		bool ran_long = (m->run->now_ns - m->started_ns) / 1000000 >= RESTART_MS_MAX;

		m->restart_ms = ran_long || !m->restart_ms ? RESTART_MS_MIN : least(2 * m->restart_ms, RESTART_MS_MAX);
		snprintf(again, sizeof(again), "; it is started again in %ju ms", (uintmax_t)m->restart_ms);
	}
	snprintf(suffix, sizeof(suffix), "%s%s%s", fault ? ": " : "", fault ? fault : "", again);
	blame_exit(status, failure_error(m->end->name), is_starting(m));
	if (!m->run->quiet)
		failure_warn_exit(source, m->end->name, m->end->label, status, suffix);
	if (fails)
		run_fail(m->run, EXIT_NO);
}

enum exit_status exit_report_start_error(const struct member *m, int why)
{
	run_warn(m->run, "cannot start %s: '%s': %s", m->end->label, m->argv[0],
		 script_strerror(m->argv[0], m->directory, why));
	if (why != EAGAIN && why != ENOMEM && why != EMFILE && why != ENFILE)
		return EXIT_USAGE;
	failure_stop(FAILURE_SYSTEM);
	/* This error does not say which resource is missing. */
	if (why == EAGAIN)
		blame_output(strerror(why), strlen(strerror(why)));
	return EXIT_SYSTEM;
}

/* --- The reply to `exits` --- */

void exit_keep_message(struct member *m, const char *lines)
{
	const char *end = lines + strlen(lines), *start;

	free(m->last_exit.message);
	m->last_exit.message = nullptr;
	for (; end > lines && !m->last_exit.message; end = start) {
		start = end - 1;
		while (start > lines && start[-1] != '\n')
			start--;
		/* The line after a usage error only refers to --help. */
		if (*start != '\n' && strncmp(start, ERR_HELP_HINT, strlen(ERR_HELP_HINT)) != 0)
			m->last_exit.message = strndup(start, strcspn(start, "\n"));
	}
}

/* Appends the text as a JSON string, in ASCII if it is not UTF-8. */
static void put_text(struct buf *line, const char *field, const char *text)
{
	bool is_valid = json_utf8(text, strlen(text));
	char *copy = must_strdup(text);

	for (char *p = copy; *p && !is_valid; p++)
		if (*p & 0x80)
			*p = '?';
	buf_printf(line, ",\"%s\":", field);
	wire_put_string(line, copy, strlen(copy));
	free(copy);
}

static void put_log(struct buf *line)
{
	char path[PATH_MAX];
	ssize_t len = readlink("/proc/self/fd/2", path, sizeof(path) - 1);
	struct stat st;

	if (len <= 0 || *path != '/' || fstat(STDERR_FILENO, &st) || !st.st_nlink)
		return;
	path[len] = '\0';
	put_text(line, "log", path);
}

static void put_exit(struct buf *line, const struct member *m, bool with_details)
{
	const struct member_exit *last = &m->last_exit;

	buf_puts(line, line->at[line->len - 1] == '[' ? "{\"node\":" : ",{\"node\":");
	wire_put_string(line, m->end->name, strlen(m->end->name));
	if (WIFEXITED(last->status))
		buf_printf(line, ",\"status\":%d", WEXITSTATUS(last->status));
	else
		buf_printf(line, ",\"signal\":%d", WTERMSIG(last->status));
	if (last->was_requested)
		buf_puts(line, ",\"requested\":true");
	else if (m->run->options->cluster.restart)
		buf_puts(line, ",\"restarts\":true");
	if (with_details && last->message && !last->was_requested)
		put_text(line, "message", last->message);
	buf_putc(line, '}');
}

/* A node that fails at every start may be between its start and its next exit. */
static bool has_exited(const struct member *m)
{
	return m->last_exit.has_happened && (!m->end->up || (!m->has_started && !m->last_exit.was_requested));
}

static bool is_mute(const struct member *m)
{
	return m->end->up && !m->last_exit.has_happened && m->end->lines == m->end->malformed && !m->run->options->virtual_time.hosts;
}

void exits_put(struct buf *line, const struct members *all, bool with_details)
{
	const struct ends *ends = &all->router->ends;

	buf_puts(line, ",\"exits\":[");
	for (size_t i = 0; i < ends->here; i++)
		if (has_exited(&all->member[i]))
			put_exit(line, &all->member[i], with_details);
	buf_puts(line, "],\"unreachable\":[");
	for (size_t i = ends->here; i < ends->nodes; i++)
		if (!ends->node[i]->up)
			message_put_name(line, ends->node[i]->name);
	buf_puts(line, "],\"mute\":[");
	for (size_t i = 0; i < ends->here; i++)
		if (is_mute(&all->member[i]))
			message_put_name(line, ends->node[i]->name);
	buf_putc(line, ']');
	if (with_details)
		put_log(line);
}
