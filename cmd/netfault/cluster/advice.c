/* advice: see advice.h */
#include "cmd/netfault/cluster/advice.h"

#include <signal.h>
#include <sys/wait.h>

enum { BUFFER_BYTES_MIN = 3500 };       /* of the whole lines in a full buffer */

static const uint64_t SECOND_NS = 1000000000;

/* A missing newline already explains missing replies. */
static bool is_needed(const struct advice *a)
{
	return !a->is_settled && !a->members->router->losses.warned_partial;
}

static void advise_on_missing_replies(struct advice *a, bool is_overdue)
{
	struct run *run = a->members->run;

	run_update_clock(run);
	/* In real time, a node may just be slow to start. */
	if (run->options->cluster.maelstrom || run->options->virtual_time.hosts || (run->now_ns < SECOND_NS && !run->options->lockstep))
		return;
	for (size_t i = 0; i < a->members->nodes && is_needed(a); i++) {
		const struct member *m = &a->members->member[i];

		if (m->initialized || !m->end->up || (m->end->lines && !is_overdue))
			continue;
		if (m->end->lines)
			run_warn(run, "%s has not replied to init: if it is a Maelstrom node, add --maelstrom", m->end->label);
		else
			run_warn(run, "%s " ADVICE_FLUSH " If it does and is a Maelstrom node, add --maelstrom", m->end->label);
		a->is_settled = true;
	}
}

void advice_on_first_output(struct advice *a, const struct member *m, size_t bytes)
{
	if (a->is_settled || bytes < BUFFER_BYTES_MIN || m->run->now_ns < SECOND_NS / 10 || m->run->options->virtual_time.hosts)
		return;
	run_warn(m->run, "%s wrote nothing until it wrote %zu bytes at once: " ADVICE_QUESTION, m->end->label, bytes);
	a->is_settled = true;
}

void advice_on_silence(struct advice *a)
{
	advise_on_missing_replies(a, true);
}

void advice_on_end(struct advice *a)
{
	advise_on_missing_replies(a, false);
}

/* These signals come from an operator or the system, not from a bug in the node. */
static bool was_killed(int status)
{
	return WIFSIGNALED(status) && (WTERMSIG(status) == SIGKILL || WTERMSIG(status) == SIGTERM || WTERMSIG(status) == SIGINT);
}

void advice_on_exit(struct advice *a, const struct member *m, int status)
{
	const struct run *run = m->run;
	const uint64_t soon_ns = run->options->lockstep ? SECOND_NS / 100 : 5 * SECOND_NS;        /* allows for load */

	/* A node reads init first, so an exit before its reply has another cause, such as a wrong option. */
	if (!m->initialized) {
		a->is_settled |= WIFEXITED(status) && WEXITSTATUS(status) == EXIT_USAGE;
		return;
	}
	if (!is_needed(a) || m->peer_down_ns == FAULT_NEVER || run->now_ns - m->peer_down_ns > soon_ns || was_killed(status))
		return;
	run_warn(run, "%s exited soon after peer_down; if it was written for Maelstrom, use --maelstrom", m->end->label);
	a->is_settled = true;
}
