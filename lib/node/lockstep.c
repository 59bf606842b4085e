/*
 * lockstep: time is what the lines say.  After each line everything that follows from it happens, flushes and
 * snapshots included, its output goes out, and last a line says so and when to be woken.  A busy node lets several
 * lines share a turn: see burst.h.
 */
#include "lib/base/err.h"
#include "lib/node/burst.h"
#include "lib/node/input.h"
#include "lib/node/loop.h"
#include "lib/node/startup/startup.h"
#include "lib/node/turn.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

/* Where nothing is due, a wake-up now and then does no harm. */
static const uint64_t IDLE_NS = 3600 * UINT64_C(1000000000);

static void settle(struct node *n)
{
	uint64_t flushes;

	do {
		flushes = n->counters.flushes;
		turn_run(n, false);
	} while (n->repeat_turn || flushes != n->counters.flushes || !turn_is_idle(n));
}

static void say_idle(struct node *n, const struct burst *burst)
{
	uint64_t wake = burst->collects ? burst->wake_ns : turn_deadline(n);
	struct buf line = { 0 }, *b = &line;

	if (wake > n->env.now_ns + IDLE_NS)
		wake = n->env.now_ns + IDLE_NS;
	wire_begin(b, n->env.id, n->env.id_len, "net", 3);
	buf_puts(b, "\"type\":\"idle\",\"wake\":");
	buf_u64(b, wake < WIRE_NUMBER_MAX ? wake : WIRE_NUMBER_MAX);
	if (burst->collects)
		buf_puts(b, ",\"postponed\":true");
	wire_end(b);
	outbox_add_line(n->outbox, &line);
	buf_release(&line);
	turn_drain_output(n);
}

static void end_input(int sig)
{
	const int saved = errno;

	(void)sig;
	dup2(open("/dev/null", O_RDONLY), STDIN_FILENO);
	errno = saved;
}

/* During a poll of the members, SIGTERM ends the input, so that the node reports its wrong list instead of dying silently. */
static void follow_member_poll(const struct node *n)
{
	static bool is_caught;
	static void (*usual)(int);

	if (is_caught == (n->member_poll != NULL))
		return;
	is_caught = !is_caught;
	usual = signal(SIGTERM, is_caught ? end_input : usual);
}

/* Returns false if no line is left. */
static bool handle_next_line(struct node *n, struct burst *burst)
{
	const uint64_t bytes_before = n->counters.bytes_in, writes_before = n->counters.writes, ticks_before = n->counters.ticks;
	struct burst_line line;

	if (!input_next(n))
		return false;
	line = (struct burst_line){
		.at_ns = n->env.now_ns, .bytes = n->counters.bytes_in - bytes_before, .is_tick = n->counters.ticks != ticks_before,
	};
	/* Writes that wait for a leader share a turn in any case. */
	if (n->may_collect && n->serving && *consensus_view(n->consensus)->leader)
		line.writes = n->counters.writes - writes_before;
	if (!burst_postpones(burst, &line))
		settle(n);
	follow_member_poll(n);
	say_idle(n, burst);
	return true;
}

void node_lockstep(struct node *n)
{
	struct burst burst = { 0 };
	ssize_t got;

	/* A closed stderr must not end the node.  For a closed stdout, node.c raises the signal. */
	n->sigpipe_ignored = signal(SIGPIPE, SIG_IGN) == SIG_IGN;
	startup_begin(n);
	do {
		got = line_read(&n->input, STDIN_FILENO);
		if (got < 0 && errno != EINTR)
			die(EXIT_SYSTEM, "cannot read 'stdin': %s", strerror(errno));
		while (!n->output_closed && handle_next_line(n, &burst))
			;
	} while (got && !n->output_closed);
	if (burst.collects)
		settle(n);
}
