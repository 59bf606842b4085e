/*
 * The --machine program, in virtual time, behind the interface of lib/base/os/shell.h.
 *
 * A command that is a number changes the sum, which is the answer. The command "hang" is never answered, "crash" ends
 * the program, and the answer to "babble" is no JSON. With `--machine forgetful` it makes no snapshots.
 */
#include "lib/base/os/shell.h"
#include "tests/node/search/virtual/virtual.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>

WRAP(shell_start);
WRAP(shell_hang_up);
WRAP(shell_stop);
WRAP(shell_has_ended);
WRAP(shell_say_end);
WRAP(kill);
WRAP(ioctl);

static struct {
	enum { ABSENT, RUNS, HANGS, ENDED } state;
	bool forgetful;
	struct buf in, out;
	uint64_t due_ns;                /* of the answer to the first line of `in` */
} program;

static uint64_t number_after(const char *line, const char *name)
{
	return strtoull(strstr(line, name) + strlen(name), nullptr, 10);
}

static void take_line(const char *line)
{
	if (strstr(line, "\"hang\"")) {
		program.state = HANGS;
	} else if (strstr(line, "\"crash\"")) {
		program.state = ENDED;
	} else if (strstr(line, "\"babble\"")) {
		buf_puts(&program.out, "Traceback\n");
	} else if (strstr(line, "\"command\":")) {
		report.program_sum = program_step(report.program_sum, number_after(line, "\"command\":"));
		buf_printf(&program.out, "%" PRIu64 "\n", report.program_sum);
	} else if (strstr(line, "\"restore\":")) {
		report.program_sum = number_after(line, "\"restore\":");
		buf_printf(&output, "!restored %" PRIu64 " %" PRIu64 "\n", number_after(line, "\"index\":"),
			   report.program_sum);
		buf_puts(&program.out, "{\"restored\":true}\n");
	} else if (program.forgetful) {
		buf_puts(&program.out, "{\"snapshot\":false}\n");
	} else {
		buf_printf(&program.out, "{\"snapshot\":%" PRIu64 "}\n", report.program_sum);
	}
}

uint64_t program_run(void)
{
	char *end;

	if (order.kills_program && program.state != ABSENT)
		program.state = ENDED;
	order.kills_program = false;
	while (program.state == RUNS && program.in.len && (end = memchr(program.in.at, '\n', program.in.len))) {
		if (program.due_ns < order.program_stalled_ns)
			program.due_ns = order.program_stalled_ns;
		if (program.due_ns > order.now_ns)
			return program.due_ns;
		*end = '\0';
		take_line(program.in.at);
		buf_drop(&program.in, (size_t)(end + 1 - program.in.at));
		program.due_ns += link_draw_ns(order.program_ns);
	}
	return NEVER;
}

bool program_is_ready(int fd)
{
	return fd == PROGRAM_TO || program.state == ENDED || (fd == PROGRAM_FROM && program.out.len);
}

ssize_t program_read(void *to, size_t room)
{
	size_t len = program.out.len < room ? program.out.len : room;

	if (!program_is_ready(PROGRAM_FROM)) {
		errno = EAGAIN;
		return -1;
	}
	if (len) {
		memcpy(to, program.out.at, len);
		buf_drop(&program.out, len);
	}
	return (ssize_t)len;
}

ssize_t program_write(const void *from, size_t len)
{
	if (!program.in.len)
		program.due_ns = order.now_ns + link_draw_ns(order.program_ns);
	buf_add(&program.in, from, len);
	return (ssize_t)len;
}

int wrap_shell_start(struct shell *s, const char *command)
{
	*s = (struct shell){
		.pid = 1, .to = PROGRAM_TO, .to_far = PROGRAM_TO_FAR, .from = PROGRAM_FROM, .ended = PROGRAM_ENDED,
	};
	program.state = RUNS;
	program.forgetful = !strcmp(command, "forgetful");
	program.in.len = program.out.len = 0;
	report.program_sum = 0;
	return 0;
}

void wrap_shell_hang_up(struct shell *s)
{
	(void)s;
}

void wrap_shell_stop(struct shell *s)
{
	(void)s;
	program.state = ABSENT;
}

int wrap_shell_has_ended(const struct shell *s, int patience_ms)
{
	(void)s, (void)patience_ms;
	return program.state == ENDED;
}

void wrap_shell_say_end(const struct shell *s, char *why, size_t room)
{
	(void)s;
	snprintf(why, room, "ended with status 3");
}

/* A node signals nobody but its program. No real signal is sent. */
int wrap_kill(pid_t pid, int number)
{
	(void)pid, (void)number;
	program.state = ENDED;
	return 0;
}

/* A node only asks how much its program has not read. */
int wrap_ioctl(int fd, unsigned long request, ...)
{
	va_list args;

	if (fd != PROGRAM_TO_FAR || request != FIONREAD) {
		errno = ENOTTY;
		return -1;
	}
	va_start(args, request);
	*va_arg(args, int *) = (int)program.in.len;
	va_end(args);
	return 0;
}
