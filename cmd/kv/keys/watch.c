/*
 * watch: the changes of a prefix, printed as they happen, or a command run for each.
 */
#include "lib/base/err.h"
#include "lib/base/visible.h"
#include "lib/base/write.h"
#include "lib/client/bytes.h"
#include "cmd/kv/keys/initial.h"
#include "cmd/kv/lock/run.h"
#include "lib/base/cli/value.h"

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

static void write_event(struct buf *b, const struct watch_event *event)
{
	buf_puts(b, "{\"index\":");
	buf_u64(b, event->index);
	buf_puts(b, ",\"key\":");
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

static void set_environment(const struct watch_event *event)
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
		warn("'%s': killed by signal %d, for the change at index %ju", command, WTERMSIG(status),
		     (uintmax_t)index);
	else if (WEXITSTATUS(status))
		warn("'%s': exit status %d, for the change at index %ju", command, WEXITSTATUS(status),
		     (uintmax_t)index);
}

/* The line is the standard input of the command, in a file because the command need not read it. */
static void run(const char *command, const struct watch_event *event, const struct buf *line)
{
	int in = memfd_create("event", MFD_CLOEXEC);

	if (in < 0 || !write_all(in, line->at, line->len) || lseek(in, 0, SEEK_SET))
		die(EXIT_SYSTEM, "cannot run '%s': %s", command, strerror(errno));
	set_environment(event);
	flush_output();
	tell_status(command, event->index, run_shell(command, in));
	close(in);
	if (run_signal())
		raise(run_signal());
}

/* --- The command --- */

static uint64_t read_from(const struct command *c)
{
	uint64_t from;

	if (!c->from)
		return 0;
	if (!value_index(c->from, &from))
		die_usage("--from '%s': must be an index", c->from);
	return from ? from : 1;
}

/* visible_print would find this out by a system call for each event. */
static bool prints_to_terminal;

/* The stream flushes stdout before it waits, so a large buffer delays no event. */
static void set_up_output(void)
{
	static char buffer[64 << 10];

	prints_to_terminal = isatty(STDOUT_FILENO);
	if (!prints_to_terminal)
		setvbuf(stdout, buffer, _IOFBF, sizeof(buffer));
}

static void report(const struct command *c, const struct watch_event *event)
{
	static struct buf line;

	line.len = 0;
	write_event(&line, event);
	if (c->exec)
		run(c->exec, event, &line);
	else if (prints_to_terminal)
		visible_print(stdout, line.at, line.len);
	else
		fwrite(line.at, 1, line.len, stdout);
}

void command_watch(struct command *c)
{
	const char *prefix = c->operands ? c->operand[0] : "";
	struct watch_event event;
	struct watch_stream w;

	if (c->initial && c->from)
		die_usage("watch takes --initial or --from, not both");
	watch_stream_init(&w, c, read_from(c));
	request_string(&w.filter, "prefix", prefix);
	w.reader = STDOUT_FILENO;
	set_up_output();
	if (!watch_stream_start(&w, monotonic_ns() + c->timeout_ns))
		command_no_answer(c);
	if (c->initial)
		initial_keys(&w, prefix, report);
	while (watch_stream_next(&w, &event, UINT64_MAX))
		report(c, &event);
}
