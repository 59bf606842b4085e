/* turn: see turn.h */
#include "cmd/netfault/lockstep/turn/turn.h"
#include "cmd/netfault/evidence/blame.h"
#include "cmd/netfault/sandbox/signals.h"

#include <assert.h>
#include <errno.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

enum {
	KEEP_BYTES = 1 << 16, IDLE_BYTES_MAX = 1 << 10, FILLS_BYTES = 1 << 15,
	SILENT_MS = 30000,              /* of real time, for a turn that uses no CPU time */
	MUTE_MS = 5000,                 /* the same, before a hint for a process that has never written */
	FLUSH_TICKS = 10,               /* between flushes of the trace */
};

/* --- Real time --- */

void turns_tick(struct turns *turns)
{
	const struct run *run = turns->cluster->run;
	const struct net_over *over = &run->options->trial.over;

	if (turns->ticks == signals_ticks())
		return;
	turns->ticks = signals_ticks();
	spins_sample(&turns->observers->spins);
	blame_sample();
	console_flush(turns->console);
	if (turns->ticks % FLUSH_TICKS == 0)
		network_flush(&turns->cluster->network);
	if (over->show)
		over->show(over->what, run->now_ns);
}

/* A process that is only slow to start has not read its input yet. */
static bool has_read_but_not_written(const struct process *p)
{
	int unread;

	return p->pipes.talk < 0 && !p->end->lines && !p->member->initialized && !p->pipes.output.len &&
	       !ioctl(p->pipes.in, FIONREAD, &unread) && !unread;
}

static void hint_at_flushing(const struct process *p)
{
	char text[SPIN_HINT_BYTES] = "";

	snprintf(text, sizeof(text), "%s " ADVICE_FLUSH, p->end->label);
	spin_hint(SPIN_HINT_FLUSH, text);
}

/* Returns false if the wait for a turn that began at this tick must end, because of a signal or a limit. */
static bool keep_waiting(struct turn *t, unsigned began)
{
	struct process *p = t->process;
	const struct spins *spins = &t->turns->observers->spins;
	const bool floods = p->pipes.output.len > PIPE_OUTPUT_BYTES_MAX;
	const uint64_t waited_ms = (uint64_t)(signals_ticks() - began) * SIGNALS_TICK_MS;
	uint64_t excused_ms;

	turns_tick(t->turns);
	if (floods && !p->run->over && (p->pipes.talk >= 0 || p->member->initialized))
		spin_fail(spins, p);
	if (signals_came() || p->run->over)
		return false;
	/* A process that gets a tenth of a CPU reaches the limit on CPU time first. */
	excused_ms = 10 * spins->spin[p->index].used_ms;
	if (waited_ms >= MUTE_MS + excused_ms && has_read_but_not_written(p))
		hint_at_flushing(p);
	if (!floods && waited_ms < SILENT_MS + excused_ms)
		return true;
	if (floods)
		run_warn(p->run, "%s prints more than %d MiB in one turn: end each turn with an idle message", p->end->label,
			 PIPE_OUTPUT_BYTES_MAX >> 20);
	else
		run_warn(p->run, "%s %s", p->end->label, p->pipes.talk >= 0 ? "is blocked outside of the run" :
			 "sends no idle message: a program without lockstep support needs --virtual");
	run_stop(p->run, EXIT_SYSTEM);
	return false;
}

/* --- Programs with lockstep support --- */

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

/* Copies the line without the field that has this value, and without one adjacent comma. */
static void copy_without_field(struct buf *copy, const char *line, size_t len, const struct wire_text value)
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
	buf_clear(copy, KEEP_BYTES);
	buf_add(copy, line, (size_t)(begin - line));
	buf_add(copy, next, (size_t)(end - next));
	buf_putc(copy, '\n');
}

/* Writes the line with the time as its first field, which replaces an existing `at`. */
static void put_stamped(struct turn *t, const char *line, size_t len)
{
	struct process *p = t->process;
	struct buf *b = &t->turns->head;
	struct wire_line parsed;
	size_t next = 1;

	for (; len && is_space(*line); len--)
		line++;
	if (!len || *line != '{') {
		pipe_put(&p->pipes, "", 0, line, len);
		return;
	}
	if (memmem(line, len, "\"at\"", 4) && !wire_parse(&parsed, line, len) && parsed.at.kind != WIRE_ABSENT) {
		copy_without_field(&t->turns->unstamped, line, len, parsed.at.json);
		line = t->turns->unstamped.at;
		len = t->turns->unstamped.len - 1;
	}
	while (next < len && is_space(line[next]))
		next++;
	buf_clear(b, KEEP_BYTES);
	buf_puts(b, "{\"at\":");
	buf_u64(b, p->time.shown_ns);
	if (next < len && line[next] != '}')
		buf_putc(b, ',');
	pipe_put(&p->pipes, b->at, b->len, line + 1, len - 1);
}

static void put_tick(struct turn *t)
{
	struct process *p = t->process;
	struct buf *b = &t->turns->head;

	buf_clear(b, KEEP_BYTES);
	buf_printf(b, "{\"at\":%ju,\"src\":\"net\",\"dest\":\"%s\",\"body\":{\"type\":\"tick\"}}\n",
		   (uintmax_t)p->time.shown_ns, p->end->name);
	pipe_put(&p->pipes, "", 0, b->at, b->len - 1);
}

/* Returns false unless the line is `idle`, which sets the next wake-up. */
static bool parse_idle(struct turn *t, const char *line, size_t len)
{
	struct process *p = t->process;
	struct wire_line parsed;
	struct wire_value field[2];
	struct wire_text src, dest;

	if (len > IDLE_BYTES_MAX || wire_route(line, len, &src, &dest) || !wire_text_is(dest, "net"))
		return false;
	if (wire_parse(&parsed, line, len) || !wire_text_is(parsed.type, "idle"))
		return false;
	wire_body(WIRE_NAMES("wake", "postponed"), parsed.body, field);
	t->has_postponed = wire_true(&field[1]);
	/* The greatest time means never. */
	if (!wire_u64(&field[0], &p->time.wake_shown_ns) || p->time.wake_shown_ns >= WIRE_NUMBER_MAX - 1)
		p->time.wake_shown_ns = FAULT_NEVER;
	return true;
}

/* Examines only the output that is new since the last call. */
static bool find_idle(struct turn *t)
{
	struct process *p = t->process;
	const char *at = p->pipes.output.at, *newline;

	while ((newline = p->pipes.output.len > t->seen ? memchr(at + t->seen, '\n', p->pipes.output.len - t->seen) : NULL)) {
		size_t next = (size_t)(newline + 1 - at);

		if (parse_idle(t, at + t->line, next - 1 - t->line)) {
			t->end = t->line;
			t->next = next;
			return true;
		}
		t->line = t->seen = next;
	}
	t->seen = p->pipes.output.len;
	return false;
}

/* After the end of the output, all of it belongs to the turn.  The last line may lack its newline. */
static void end_output(struct turn *t)
{
	struct process *p = t->process;

	if (p->pipes.talk < 0 && find_idle(t)) {
		t->next = p->pipes.output.len;
		return;
	}
	if (p->pipes.output.len && p->pipes.output.at[p->pipes.output.len - 1] == '}') {
		buf_putc(&p->pipes.output, '\n');
		losses_warn_partial_line(&p->all->cluster->router.losses, p->end);
	}
	t->end = t->next = p->pipes.output.len;
}

/* Output between turns would be routed at a time that depends on the machine. */
static void drop_late(struct turn *t)
{
	struct process *p = t->process;

	if (!p->pipes.output.len)
		return;
	if (!t->warned_late)
		run_warn(p->run, "%s printed output after its idle message: that output is discarded", p->end->label);
	t->warned_late = true;
	p->all->cluster->router.losses.count[LOSS_NO_MESSAGE]++;
	buf_clear(&p->pipes.output, KEEP_BYTES);
}

static bool turn_by_lines(struct turn *t, const char *line, size_t len)
{
	struct process *p = t->process;
	const unsigned began = signals_ticks();
	ssize_t got;

	drop_late(t);
	t->line = t->seen = t->end = t->next = 0;
	if (line)
		put_stamped(t, line, len);
	else
		put_tick(t);
	for (bool polls = p->pipes.input.len;;) {
		if (polls)
			pipe_wait(&p->pipes, -1);
		pipe_block(&p->pipes, !polls);
		got = pipe_read(&p->pipes);
		if (got > 0 && find_idle(t))
			return true;
		if (got > 0 && !polls && p->pipes.output.len <= PIPE_OUTPUT_BYTES_MAX)
			continue;
		if (!got || (got < 0 && !pipe_may_retry(errno)) || process_has_exited(p))
			break;
		if (!keep_waiting(t, began))
			return false;
		polls = true;
	}
	pipe_drain(&p->pipes);
	end_output(t);
	return false;
}

/* --- Programs under simtime --- */

static uint64_t shown(const struct process *p, uint64_t at_ns)
{
	return at_ns == FAULT_NEVER ? at_ns : clock_shows(&p->time.clock, at_ns);
}

static void handle_idle(struct turn *t, const struct virtual_idle *idle)
{
	struct process *p = t->process;

	pipe_drain(&p->pipes);
	p->time.wake_shown_ns = idle->wake_ns;
	t->polls = idle->polls;
	p->pipes.fills |= p->pipes.output.len >= FILLS_BYTES;
	p->time.shown_ns = later(idle->now_ns, p->time.shown_ns);
	p->time.busy_ns = later(clock_when(&p->time.clock, idle->now_ns), p->run->now_ns);
	t->end = p->pipes.output.len;
	while (t->end && p->pipes.output.at[t->end - 1] != '\n')
		t->end--;
	t->next = t->end;
}

void turn_queue(struct turn *t, const char *line, size_t len)
{
	pipe_put(&t->process->pipes, "", 0, line, len);
	t->unannounced += len + 1;
}

bool turn_defer(struct turn *t, const char *line, size_t len)
{
	struct process *p = t->process;

	if (!p->run->options->virtual_time.hosts || !memmem(line, len, VIRTUAL_DELAYED, strlen(VIRTUAL_DELAYED)))
		return false;
	turn_queue(t, line, len);
	p->time.wake_shown_ns = least(p->time.wake_shown_ns, shown(p, p->run->now_ns + VIRTUAL_DELAYED_NS));
	return true;
}

/* Like recv for the end of a turn.  Replies to the reports of calls that come before it. */
static ssize_t receive_idle(struct turn *t, struct virtual_idle *idle, int flags)
{
	struct process *p = t->process;
	union { struct virtual_idle idle; struct call_report call; } message;
	ssize_t got;

	while ((got = recv(p->pipes.talk, &message, sizeof(message), flags)) > (ssize_t)sizeof(*idle)) {
		const struct call_verdict verdict = observers_judge_call(t->turns->observers, p, &message.call);

		(void)!send(p->pipes.talk, &verdict, sizeof(verdict), MSG_NOSIGNAL);
	}
	if (got == sizeof(*idle))
		*idle = message.idle;
	return got;
}

static enum virtual_fatal fatal_exits(const struct turn *t)
{
	const struct process *p = t->process;
	const struct disk *disk = observers_disk(t->turns->observers, p);

	if (p->end->role != ROUTER_NODE || p->run->options->cluster.restart)
		return VIRTUAL_FATAL_NONE;
	return disk->had_fault || disk->is_damaged ? VIRTUAL_FATAL_UNINTENDED : VIRTUAL_FATAL_ALL;
}

/*
 * A stopped process cannot continue, so --stop holds a node at its death.  A host reports that death only after it has sent its
 * last packets, which can take seconds.  A death that may be harmless is held only in the last moment.
 */
static enum virtual_hold hold_of(const struct turn *t)
{
	static const uint64_t LINGER_NS = 3000000000, MOMENT_NS = 20000000;
	const struct process *p = t->process;

	if (!p->run->options->virtual_time.stop || p->end->role != ROUTER_NODE || faults_are_held(&t->turns->cluster->faults))
		return VIRTUAL_HOLD_NONE;
	if (p->run->now_ns + MOMENT_NS >= t->turns->agenda->until_ns)
		return VIRTUAL_HOLD_CRASHES;
	if (fatal_exits(t) == VIRTUAL_FATAL_ALL && p->run->now_ns + LINGER_NS >= t->turns->agenda->until_ns)
		return VIRTUAL_HOLD_ROOT;
	return VIRTUAL_HOLD_NONE;
}

static bool turn_by_socket(struct turn *t, const char *line, size_t len)
{
	struct process *p = t->process;
	struct virtual_go go = {
		.at_ns = p->time.shown_ns, .until_ns = shown(p, agenda_horizon(t->turns->agenda)),
		.bytes = t->kills ? VIRTUAL_KILL : t->unannounced + (line ? len + 1 : 0),
		.step_ns = p->time.step_ns, .paused = p->paused, .disk = observers_disk(t->turns->observers, p)->fault,
		.watched = crash_points_watched(&t->turns->observers->points, p), .hold = hold_of(t), .fatal = fatal_exits(t),
		.may_stall = stalls_are_watching(&t->turns->observers->stalls, p),
	};
	struct virtual_idle idle;
	const unsigned began = signals_ticks();

	t->unannounced = t->kills ? t->unannounced : 0;
	if (line)
		pipe_put(&p->pipes, "", 0, line, len);
	/* If this fails, the process has exited, which the loop detects. */
	(void)!send(p->pipes.talk, &go, sizeof(go), MSG_NOSIGNAL);
	/* A blocking recv is faster, but leaves a process with a full pipe waiting until the next tick. */
	for (bool polls = p->pipes.input.len || p->pipes.fills;; polls = true) {
		ssize_t got;

		if (polls) {
			pipe_wait(&p->pipes, p->pipes.talk);
			pipe_drain(&p->pipes);          /* it may wait for room in its stdout */
		}
		got = receive_idle(t, &idle, polls ? MSG_DONTWAIT : 0);
		if (got == sizeof(idle)) {
			handle_idle(t, &idle);
			return true;
		}
		if (got >= 0 || !pipe_may_retry(errno) || process_has_exited(p)) {
			pipe_drain(&p->pipes);
			end_output(t);
			return false;
		}
		if (!keep_waiting(t, began))
			return false;
	}
}

/* --- Any program --- */

void turn_reset(struct turn *t)
{
	*t = (struct turn){ .turns = t->turns, .process = t->process, .warned_late = t->warned_late };
}

bool turn_execute(struct turn *t, const char *line, size_t len)
{
	struct process *p = t->process;
	struct spin_turn seen = { .from_ns = later(p->time.shown_ns, clock_shows(&p->time.clock, p->run->now_ns)), .got_line = line };
	bool is_idle;

	assert(p->pid);
	p->time.shown_ns = seen.from_ns;
	p->time.busy_ns = p->run->now_ns;
	p->time.wake_shown_ns = FAULT_NEVER;
	observers_before_turn(t->turns->observers, p);
	is_idle = p->pipes.talk >= 0 ? turn_by_socket(t, line, len) : turn_by_lines(t, line, len);
	pipe_read_stderr(&p->pipes);
	assert(p->time.shown_ns >= seen.from_ns);
	seen.printed = t->end;
	seen.polls = t->polls;
	observers_after_turn(t->turns->observers, p, is_idle ? &seen : NULL);
	return is_idle;
}

void turn_finish(struct turn *t)
{
	struct process *p = t->process;

	assert(t->end <= t->next);
	assert(t->next <= p->pipes.output.len);
	buf_drop(&p->pipes.output, t->next);
	t->end = t->next = 0;
	if (!p->pipes.output.len)
		buf_clear(&p->pipes.output, KEEP_BYTES);
}

void turns_release(struct turns *turns)
{
	buf_release(&turns->head);
	buf_release(&turns->unstamped);
}
