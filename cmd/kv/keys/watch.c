/*
 * watch: the changes of a prefix, printed as they happen, or a command run for each change or burst of changes.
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

/* The lines are the standard input of the command, in a file because the command need not read it. */
static void run(const char *command, const struct watch_event *event, const struct buf *lines)
{
	int in = memfd_create("event", MFD_CLOEXEC);

	if (in < 0 || !write_all(in, lines->at, lines->len) || lseek(in, 0, SEEK_SET))
		die(EXIT_SYSTEM, "cannot run '%s': %s", command, strerror(errno));
	set_environment(event);
	flush_output();
	tell_status(command, event->index, run_shell(command, in));
	close(in);
	if (run_signal())
		raise(run_signal());
}

/* --- --debounce --- */

/* A burst ends at the latest after so many times --debounce, or when it has so many bytes. */
enum { BURST_PERIODS_MAX = 10, BURST_BYTES_MAX = 64 << 20 };

/* The changes that wait for the next run of the command. */
static struct {
	struct buf lines;
	size_t last_start;              /* the offset of the last line */
	uint64_t first_ns, last_ns;     /* when the first and the last change arrived */
} burst;

static void add_to_burst(const struct watch_event *event)
{
	burst.last_ns = monotonic_ns();
	if (!burst.lines.len)
		burst.first_ns = burst.last_ns;
	burst.last_start = burst.lines.len;
	write_event(&burst.lines, event);
}

/* Returns when to run the command unless another change arrives, or UINT64_MAX if no change waits. */
static uint64_t burst_end_ns(uint64_t debounce_ns)
{
	if (!burst.lines.len)
		return UINT64_MAX;
	if (burst.lines.len >= BURST_BYTES_MAX)
		return 0;
	return earlier(burst.last_ns + debounce_ns, burst.first_ns + BURST_PERIODS_MAX * debounce_ns);
}

static void run_burst(const char *command)
{
	const struct wire_text last_line = { burst.lines.at + burst.last_start, burst.lines.len - burst.last_start - 1 };
	struct wire_value field[3];
	struct watch_event last;

	wire_body(WIRE_NAMES("index", "key", "value"), last_line, field);
	last = (struct watch_event){ .key = field[1], .value = field[2] };
	if (!wire_u64(&field[0], &last.index))
		abort();
	run(command, &last, &burst.lines);
	buf_release(&burst.lines);
}

/* Collects all changes up to now, so that a backlog is one burst even if it takes longer than --debounce to arrive. */
static void collect_backlog(struct watch_stream *w)
{
	struct watch_event event;

	if (!watch_stream_stop_at_present(w))
		return;
	while (burst.lines.len < BURST_BYTES_MAX && watch_stream_next(w, &event, monotonic_ns() + w->command->timeout_ns))
		add_to_burst(&event);
	w->stop = 0;
}

__attribute__((noreturn))
static void watch_bursts(const struct command *c, struct watch_stream *w)
{
	struct watch_event event;

	if (c->from)
		collect_backlog(w);
	for (;;) {
		uint64_t end_ns = burst_end_ns(c->debounce_ns);

		if (monotonic_ns() >= end_ns) {
			run_burst(c->exec);
			collect_backlog(w);
		} else if (watch_stream_next(w, &event, end_ns)) {
			add_to_burst(&event);
		}
	}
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

	if (c->debounce_ns) {
		add_to_burst(event);
		return;
	}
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
	if (c->debounce_ns && !c->exec)
		die_usage("watch takes --debounce only with --exec");
	watch_stream_init(&w, c, read_from(c));
	request_string(&w.filter, "prefix", prefix);
	w.reader = STDOUT_FILENO;
	set_up_output();
	if (!watch_stream_start(&w, monotonic_ns() + c->timeout_ns))
		command_no_answer(c);
	if (c->initial)
		initial_keys(&w, prefix, report);
	if (c->debounce_ns)
		watch_bursts(c, &w);
	while (watch_stream_next(&w, &event, UINT64_MAX))
		report(c, &event);
}
