/*
 * turn: a process is handed a line, and waited for until it says that it is done.
 *
 * One that speaks lockstep says so by a line, the last one that it prints.  One under `virtual` says so on a socket,
 * and then what it printed is in its pipe.
 */
#include "lib/netfault/lockstep/inside.h"
#include "lib/format/virtual.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>

enum { KEEP_BYTES = 1 << 16, IDLE_BYTES_MAX = 1 << 10, FILLS_BYTES = 1 << 15 };

/* Returns false if the wait for a turn that began at this tick must end, because of a signal or a limit. */
static bool goes_on(struct party *p, unsigned began)
{
	struct lockstep *l = p->l;
	const bool floods = p->output.len > LOCKSTEP_TURN_BYTES_MAX;

	run_tick(l);
	if (floods && !l->run.over && (p->talk >= 0 || p->member->initialized))
		spin_fail(p);
	if (signals_came() || l->run.over)
		return false;
	/* A process that gets a tenth of a CPU reaches the limit on CPU time first. */
	if (!floods && (signals_ticks() - began) * LOCKSTEP_TICK_MS < LOCKSTEP_SILENT_MS + 10 * p->spin.used_ms)
		return true;
	if (floods)
		run_warn(&l->run, "%s prints more than %d MiB in one turn: end each turn with an idle message", p->end.label,
			    LOCKSTEP_TURN_BYTES_MAX >> 20);
	else
		run_warn(&l->run, "%s %s", p->end.label, p->talk >= 0 ? "is blocked outside of the run" :
			    "sends no idle message: a program without lockstep support needs --virtual");
	run_stop(&l->run, EXIT_SYSTEM);
	return false;
}

/* --- By lines --- */

static bool is_space(char c)
{
	return c == ' ' || c == '\t' || c == '\r';
}

static const char *back_over_space(const char *p)
{
	while (is_space(p[-1]))
		p--;
	return p;
}

/* The line without its member `at`, in l->without: with the comma behind it, or where it is the last, before it. */
static void take_out(struct lockstep *l, const char *line, size_t len, const struct wire_text value)
{
	const char *end = line + len, *next = value.p + value.len, *begin = back_over_space(value.p) - 1;

	for (begin = back_over_space(begin) - 2; *begin != '"'; begin--)
		;
	while (next < end && is_space(*next))
		next++;
	if (next < end && *next == ',')
		next++;
	else if (*(back_over_space(begin) - 1) == ',')
		begin = back_over_space(begin) - 1;
	buf_clear(&l->without, KEEP_BYTES);
	buf_add(&l->without, line, (size_t)(begin - line));
	buf_add(&l->without, next, (size_t)(end - next));
	buf_putc(&l->without, '\n');
}

/* The time as the first member of the line's object; one that is there already goes. */
static void put_stamped(struct party *p, const char *line, size_t len)
{
	struct buf *b = &p->l->line;
	struct wire_line parsed;
	size_t next = 1;

	for (; len && is_space(*line); len--)
		line++;
	if (!len || *line != '{') {
		pipe_put(p, "", 0, line, len);
		return;
	}
	if (memmem(line, len, "\"at\"", 4) && !wire_parse(&parsed, line, len) && parsed.at.kind != WIRE_ABSENT) {
		take_out(p->l, line, len, parsed.at.json);
		line = p->l->without.at;
		len = p->l->without.len - 1;
	}
	while (next < len && is_space(line[next]))
		next++;
	buf_clear(b, KEEP_BYTES);
	buf_puts(b, "{\"at\":");
	buf_u64(b, p->shown_ns);
	if (next < len && line[next] != '}')
		buf_putc(b, ',');
	pipe_put(p, b->at, b->len, line + 1, len - 1);
}

static void put_tick(struct party *p)
{
	struct buf *b = &p->l->line;

	buf_clear(b, KEEP_BYTES);
	buf_printf(b, "{\"at\":%ju,\"src\":\"net\",\"dest\":\"%s\",\"body\":{\"type\":\"tick\"}}\n",
		   (uintmax_t)p->shown_ns, p->end.name);
	pipe_put(p, "", 0, b->at, b->len - 1);
}

/* Is the line an idle?  Then when it wants to be woken is known. */
static bool is_idle(struct party *p, const char *line, size_t len)
{
	struct wire_line parsed;
	struct wire_value field[2];
	struct wire_text src, dest;

	if (len > IDLE_BYTES_MAX || wire_route(line, len, &src, &dest) || !wire_text_is(dest, "net"))
		return false;
	if (wire_parse(&parsed, line, len) || !wire_text_is(parsed.type, "idle"))
		return false;
	wire_body(WIRE_NAMES("wake", "postponed"), parsed.body, field);
	p->has_postponed = wire_true(&field[1]);
	/* The last time that can be told is none. */
	if (!wire_u64(&field[0], &p->wake_shown_ns) || p->wake_shown_ns >= WIRE_NUMBER_MAX - 1)
		p->wake_shown_ns = FAULT_NEVER;
	return true;
}

/* Looks at what was printed and not looked at before. */
static bool find_idle(struct party *p)
{
	const char *at = p->output.at, *newline;

	while ((newline = p->output.len > p->seen ? memchr(at + p->seen, '\n', p->output.len - p->seen) : NULL)) {
		size_t next = (size_t)(newline + 1 - at);

		if (is_idle(p, at + p->line, next - 1 - p->line)) {
			p->turn_end = p->line;
			p->turn_next = next;
			return true;
		}
		p->line = p->seen = next;
	}
	p->seen = p->output.len;
	return false;
}

/* No more comes: what was printed is the turn's; its last line may lack the newline. */
static void end_output(struct party *p)
{
	if (p->talk < 0 && find_idle(p)) {
		p->turn_next = p->output.len;
		return;
	}
	if (p->output.len && p->output.at[p->output.len - 1] == '}') {
		buf_putc(&p->output, '\n');
		losses_warn_partial_line(&p->l->cluster.router.losses, &p->end);
	}
	p->turn_end = p->turn_next = p->output.len;
}

/* Lines that it printed when it was not its turn would be heard at a time that depends on the machine. */
static void drop_late(struct party *p)
{
	if (!p->output.len)
		return;
	if (!p->told_late)
		run_warn(&p->l->run, "%s printed output after its idle message: that output is discarded", p->end.label);
	p->told_late = true;
	p->l->cluster.router.losses.count[LOSS_NO_MESSAGE]++;
	buf_clear(&p->output, KEEP_BYTES);
}

static bool turn_by_lines(struct party *p, const char *line, size_t len)
{
	const unsigned began = signals_ticks();
	ssize_t got;

	drop_late(p);
	p->line = p->seen = p->turn_end = p->turn_next = 0;
	if (line)
		put_stamped(p, line, len);
	else
		put_tick(p);
	for (bool polls = p->input.len;;) {
		if (polls)
			pipe_any(p, -1);
		pipe_block(p, !polls);
		got = pipe_read(p);
		if (got > 0 && find_idle(p))
			return true;
		if (got > 0 && !polls && p->output.len <= LOCKSTEP_TURN_BYTES_MAX)
			continue;
		if (!got || (got < 0 && !pipe_may_retry(errno)) || process_gone(p, false))
			break;
		if (!goes_on(p, began))
			return false;
		polls = true;
	}
	pipe_drain(p);
	end_output(p);
	return false;
}

/* --- By the socket --- */

static uint64_t shown(const struct party *p, uint64_t at_ns)
{
	return at_ns == FAULT_NEVER ? at_ns : clock_shows(&p->clock, at_ns);
}

/* What it said, as of now: all that was printed has come. */
static void take_idle(struct party *p, const struct virtual_idle *idle)
{
	pipe_drain(p);
	p->wake_shown_ns = idle->wake_ns;
	p->polls = idle->polls;
	p->fills |= p->output.len >= FILLS_BYTES;
	p->shown_ns = later(idle->now_ns, p->shown_ns);
	p->busy_ns = later(clock_when(&p->clock, idle->now_ns), p->l->run.now_ns);
	p->turn_end = p->output.len;
	while (p->turn_end && p->output.at[p->turn_end - 1] != '\n')
		p->turn_end--;
	p->turn_next = p->turn_end;
}

bool turn_later(struct party *p, const char *line, size_t len)
{
	if (!p->l->options->virtual_time.hosts || !memmem(line, len, VIRTUAL_DELAYED, strlen(VIRTUAL_DELAYED)))
		return false;
	pipe_put(p, "", 0, line, len);
	p->unannounced += len + 1;
	p->wake_shown_ns = least(p->wake_shown_ns, shown(p, p->l->run.now_ns + VIRTUAL_DELAYED_NS));
	return true;
}

/* Like recv for the end of a turn.  Replies to the reports of calls that come before it. */
static ssize_t receive_idle(struct party *p, struct virtual_idle *idle, int flags)
{
	union { struct virtual_idle idle; struct call_report call; } message;
	ssize_t got;

	while ((got = recv(p->talk, &message, sizeof(message), flags)) > (ssize_t)sizeof(*idle)) {
		const struct call_verdict verdict = crash_points_judge(p, &message.call);

		(void)!send(p->talk, &verdict, sizeof(verdict), MSG_NOSIGNAL);
	}
	if (got == sizeof(*idle))
		*idle = message.idle;
	return got;
}

static bool turn_by_socket(struct party *p, const char *line, size_t len)
{
	struct virtual_go go = {
		.at_ns = p->shown_ns, .until_ns = shown(p, run_until(p->l)),
		.bytes = p->kill_due ? VIRTUAL_KILL : p->unannounced + (line ? len + 1 : 0),
		.step_ns = p->step_ns, .paused = p->paused, .disk = p->disk, .watched = crash_points_watched(p),
	};
	struct virtual_idle idle;
	const unsigned began = signals_ticks();

	p->unannounced = p->kill_due ? p->unannounced : 0;
	if (line)
		pipe_put(p, "", 0, line, len);
	/* Where that fails it has ended, as is seen below. */
	(void)!send(p->talk, &go, sizeof(go), MSG_NOSIGNAL);
	/* A blocking recv is faster, but leaves a process with a full pipe waiting until the next tick. */
	for (bool polls = p->input.len || p->fills;; polls = true) {
		ssize_t got;

		if (polls) {
			pipe_any(p, p->talk);
			pipe_drain(p);          /* it may wait for room in its stdout */
		}
		got = receive_idle(p, &idle, polls ? MSG_DONTWAIT : 0);
		if (got == sizeof(idle)) {
			take_idle(p, &idle);
			return true;
		}
		if (got >= 0 || !pipe_may_retry(errno) || process_gone(p, false)) {
			pipe_drain(p);
			end_output(p);
			return false;
		}
		if (!goes_on(p, began))
			return false;
	}
}

bool turn(struct party *p, const char *line, size_t len)
{
	const uint64_t from_ns = later(p->shown_ns, clock_shows(&p->clock, p->l->run.now_ns));
	bool lives;

	p->shown_ns = from_ns;
	p->spin.busy = true;
	p->busy_ns = p->l->run.now_ns;
	p->wake_shown_ns = FAULT_NEVER;
	lives = p->talk >= 0 ? turn_by_socket(p, line, len) : turn_by_lines(p, line, len);
	process_words(p);
	if (p->had_disk_fault)
		notices_read(p->l);
	if (p->had_flush_fault)
		disk_trace_losses(p);
	if (lives)
		spin_idle(p, from_ns, line != NULL);
	return lives;
}

void turn_done(struct party *p)
{
	buf_drop(&p->output, p->turn_next);
	p->turn_end = p->turn_next = 0;
	if (!p->output.len)
		buf_clear(&p->output, KEEP_BYTES);
}
