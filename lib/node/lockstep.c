/*
 * lockstep: time is what the lines say.  After each line everything that follows from it happens, flushes and
 * snapshots included, its output goes out, and last a line says so and when to be woken.
 */
#include "lib/base/err.h"
#include "lib/node/input.h"
#include "lib/node/loop.h"
#include "lib/node/startup/startup.h"
#include "lib/node/turn.h"

#include <errno.h>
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

static void say_idle(struct node *n)
{
	uint64_t wake = turn_deadline(n);
	struct buf line = { 0 }, *b = &line;

	if (wake > n->env.now_ns + IDLE_NS)
		wake = n->env.now_ns + IDLE_NS;
	wire_begin(b, n->env.id, n->env.id_len, "net", 3);
	buf_puts(b, "\"type\":\"idle\",\"wake\":");
	buf_u64(b, wake < WIRE_NUMBER_MAX ? wake : WIRE_NUMBER_MAX);
	wire_end(b);
	outbox_add_line(n->outbox, &line);
	buf_release(&line);
	turn_write_output(n);
}

void node_lockstep(struct node *n)
{
	ssize_t got;

	/* A closed stderr must not end the node.  For a closed stdout, node.c raises the signal. */
	n->sigpipe_ignored = signal(SIGPIPE, SIG_IGN) == SIG_IGN;
	startup_begin(n);
	do {
		got = line_read(&n->input, STDIN_FILENO);
		if (got < 0 && errno != EINTR)
			die(EXIT_SYSTEM, "cannot read 'stdin': %s", strerror(errno));
		while (!n->output_closed && input_next(n)) {
			settle(n);
			say_idle(n);
		}
	} while (got && !n->output_closed);
}
