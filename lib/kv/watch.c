/*
 * watch: the changes of a prefix, printed as they happen, or a command run for each.
 */
#include "lib/base/err.h"
#include "lib/base/visible.h"
#include "lib/kv/bytes.h"
#include "lib/kv/follow.h"
#include "lib/base/value.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

/* Linux takes no longer variable; what else stands there has room, too. */
enum { VARIABLE_BYTES_MAX = 100 << 10 };

static void write_event(struct buf *b, const struct follow_event *event)
{
	buf_printf(b, "{\"index\":%ju,\"key\":", (uintmax_t)event->index);
	value_write(b, &event->key, true, true);
	buf_puts(b, event->value.kind ? ",\"value\":" : ",\"deleted\":true");
	if (event->value.kind)
		value_write(b, &event->value, true, true);
	if (event->before.kind) {
		buf_puts(b, ",\"before\":");
		value_write(b, &event->before, true, true);
	}
	buf_puts(b, "}\n");
}

/* --- --exec --- */

/* As get prints it.  What no variable can hold, for its length or a zero byte, is on standard input alone. */
static void set_variable(const char *name, const struct wire_value *value)
{
	struct buf b = { 0 };

	unsetenv(name);
	if (value->kind && !bytes_take(&b, value))
		value_write(&b, value, false, false);
	if (value->kind && b.len <= VARIABLE_BYTES_MAX && !memchr(b.at ? b.at : "", '\0', b.len)) {
		buf_putc(&b, '\0');
		setenv(name, b.at, 1);
	}
	buf_release(&b);
}

static void set_environment(const struct follow_event *event)
{
	char index[24];

	snprintf(index, sizeof(index), "%ju", (uintmax_t)event->index);
	setenv("FAULTLINE_INDEX", index, 1);
	set_variable("FAULTLINE_KEY", &event->key);
	set_variable("FAULTLINE_VALUE", &event->value);
	if (event->value.kind)
		unsetenv("FAULTLINE_DELETED");
	else
		setenv("FAULTLINE_DELETED", "1", 1);
}

static void tell_status(const char *command, uint64_t index, int status)
{
	if (WIFSIGNALED(status))
		warn("'%s': killed by signal %d, for the change at index %ju", command, WTERMSIG(status), (uintmax_t)index);
	else if (WEXITSTATUS(status))
		warn("'%s': exit status %d, for the change at index %ju", command, WEXITSTATUS(status), (uintmax_t)index);
}

/* Standard input of the command, which need not read it. */
static int open_line(const struct buf *line)
{
	int fd = memfd_create("event", MFD_CLOEXEC);

	for (size_t at = 0; fd >= 0 && at < line->len;) {
		ssize_t n = write(fd, line->at + at, line->len - at);

		if (n < 0 && errno != EINTR)
			return -1;
		at += n > 0 ? (size_t)n : 0;
	}
	return fd < 0 || lseek(fd, 0, SEEK_SET) ? -1 : fd;
}

static void run(const char *command, const struct follow_event *event, const struct buf *line)
{
	int in = open_line(line), status;
	pid_t pid;

	set_environment(event);
	flush_output();
	pid = in < 0 ? -1 : fork();
	if (!pid) {
		dup2(in, STDIN_FILENO);
		execl("/bin/sh", "sh", "-c", command, (char *)NULL);
		_exit(127);
	}
	if (pid < 0)
		die(EXIT_SYSTEM, "cannot run '%s': %s", command, strerror(errno));
	close(in);
	while (waitpid(pid, &status, 0) < 0)
		;       /* a signal came */
	tell_status(command, event->index, status);
}

/* --- The command --- */

static uint64_t read_from(const struct command *c)
{
	uint64_t from;

	if (!c->from)
		return 0;
	if (!value_index(c->from, &from))
		die_usage("--from '%s': must be an index of the log", c->from);
	return from ? from : 1;
}

enum exit_status command_watch(struct command *c)
{
	struct buf filter = { 0 }, line = { 0 };
	struct follow_event event;
	struct follow f;

	buf_puts(&filter, "\"prefix\":");
	value_put(&filter, c->operands ? c->operand[0] : "", false);
	follow_init(&f, c, (struct wire_text){ filter.at, filter.len }, read_from(c));
	f.reader = STDOUT_FILENO;
	signal(SIGCHLD, SIG_DFL);       /* if it is ignored, waitpid fails for ever */
	if (!follow_begin(&f, monotonic_ns() + c->timeout_ns))
		command_no_answer(c, c->client.why);
	while (follow_next(&f, &event, UINT64_MAX)) {
		line.len = 0;
		write_event(&line, &event);
		if (c->exec)
			run(c->exec, &event, &line);
		else
			visible_print(stdout, line.at, line.len);
	}
	return EXIT_DONE;
}
