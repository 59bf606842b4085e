/*
 * lockstep: a run the time of which is that of its lines: each has `at`, and after each, and all that follows from it,
 * a line says so and when to be woken (faultline-protocol(7)).
 */
#include "cmd/kvload/inside.h"
#include "lib/base/clock.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

/* Where nothing is due, a wake-up now and then does no harm. */
#define IDLE_NS (3600 * UINT64_C(1000000000))

static void say_idle(struct load *l, uint64_t due_ns)
{
	uint64_t due = earlier(due_ns, l->now + IDLE_NS);

	wire_begin(&l->out, l->name, strlen(l->name), "net", 3);
	buf_puts(&l->out, "\"type\":\"idle\",\"wake\":");
	buf_u64(&l->out, due < WIRE_NUMBER_MAX ? due : WIRE_NUMBER_MAX);
	wire_end(&l->out);
}

static bool is_plain(struct wire_text name)
{
	for (size_t i = 0; i < name.len; i++)
		if (name.p[i] == '"' || name.p[i] == '\\' || (unsigned char)name.p[i] < ' ')
			return false;
	return name.len && name.len <= LOAD_NAME_BYTES_MAX;
}

/* The first line is for us: so we are called, unless load_open finds a name in the options. */
static void take_name(struct load *l, const char *text, size_t len)
{
	struct wire_line line;

	if (!wire_parse(&line, text, len) && is_plain(line.dest))
		snprintf(l->name, sizeof(l->name), "%.*s", (int)line.dest.len, line.dest.p);
	else
		snprintf(l->name, sizeof(l->name), "kvload");
}

static void take_line(struct load *l, const char *line, size_t len)
{
	uint64_t at;

	if (answer_time(line, len, &at) && at > l->now)
		l->now = at;
	if (!l->workload) {
		take_name(l, line, len);
		load_open(l);
	}
	operation_answer(l, line, len);
}

static void read_more(struct load *l, const sigset_t *signals)
{
	struct pollfd fd = { .fd = l->options->in, .events = POLLIN };
	ssize_t got;

	if (ppoll(&fd, 1, NULL, signals) < 0)
		return;
	got = line_read(&l->in, l->options->in);
	if (got < 0 && errno != EINTR && errno != EAGAIN)
		l->trouble = strerror(errno);
	l->input_ended = !got;
}

/* Returns false if no line will come. */
static bool take_next_line(struct load *l, const sigset_t *signals)
{
	enum line_status status;
	char *line;
	size_t len;

	while (!(status = line_next(&l->in, &line, &len))) {
		if (load_is_broken_off(l))
			return false;
		read_more(l, signals);
	}
	take_line(l, status == LINE_WHOLE ? line : "", status == LINE_WHOLE ? len : 0);
	return true;
}

void lockstep_await(struct load *l, uint64_t due_ns, const sigset_t *signals)
{
	say_idle(l, due_ns);
	load_write(l);
	take_next_line(l, signals);
}

void load_in_lockstep(struct load *l, const sigset_t *signals)
{
	while (!load_done(l) && take_next_line(l, signals)) {
		load_step(l);
		if (load_done(l))
			break;
		say_idle(l, load_due(l));
		load_write(l);
	}
	if (!l->workload)
		load_open(l);
	else if (!l->trouble)
		load_write(l);
}
