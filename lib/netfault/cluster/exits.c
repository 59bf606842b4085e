/*
 * router: see router.h. The reply to `exits`: how each node that is down has ended, and where its messages are.
 *
 * A start script usually sends netfault's standard error to a file, so a client is the first to notice a failed start.
 */
#include "lib/base/err.h"
#include "lib/base/json/text.h"
#include "lib/netfault/router/router.h"

#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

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

static void put_exit(struct buf *line, const struct router_end *e, bool with_details)
{
	const struct router_exit *last = &e->last_exit;

	buf_puts(line, line->at[line->len - 1] == '[' ? "{\"node\":" : ",{\"node\":");
	wire_put_string(line, e->name, strlen(e->name));
	if (WIFEXITED(last->status))
		buf_printf(line, ",\"status\":%d", WEXITSTATUS(last->status));
	else
		buf_printf(line, ",\"signal\":%d", WTERMSIG(last->status));
	if (last->was_requested)
		buf_puts(line, ",\"requested\":true");
	else if (e->router->options->cluster.restart)
		buf_puts(line, ",\"restarts\":true");
	if (with_details && last->message && !last->was_requested)
		put_text(line, "message", last->message);
	buf_putc(line, '}');
}

/* A node that fails at every start may be between its start and its next exit. */
static bool has_exited(const struct router_end *e)
{
	return e->last_exit.has_happened && (!e->up || (!e->has_started && !e->last_exit.was_requested));
}

static bool is_mute(const struct router_end *e)
{
	return e->up && !e->last_exit.has_happened && e->lines == e->malformed && !e->router->options->virtual_time.hosts;
}

void router_put_exits(struct router *r, bool with_details)
{
	buf_puts(&r->line, ",\"exits\":[");
	for (size_t i = 0; i < r->here; i++)
		if (has_exited(r->node[i]))
			put_exit(&r->line, r->node[i], with_details);
	buf_puts(&r->line, "],\"unreachable\":[");
	for (size_t i = r->here; i < r->nodes; i++)
		if (!r->node[i]->up)
			router_put_name(&r->line, r->node[i]->name);
	buf_puts(&r->line, "],\"mute\":[");
	for (size_t i = 0; i < r->here; i++)
		if (is_mute(r->node[i]))
			router_put_name(&r->line, r->node[i]->name);
	buf_putc(&r->line, ']');
	if (with_details)
		put_log(&r->line);
}

void router_note_last_words(struct router_end *e, const char *lines)
{
	const char *end = lines + strlen(lines), *start;

	free(e->last_exit.message);
	e->last_exit.message = NULL;
	for (; end > lines && !e->last_exit.message; end = start) {
		start = end - 1;
		while (start > lines && start[-1] != '\n')
			start--;
		/* The line after a usage error only refers to --help. */
		if (*start != '\n' && strncmp(start, "Try '", strlen("Try '")) != 0)
			e->last_exit.message = strndup(start, strcspn(start, "\n"));
	}
}
