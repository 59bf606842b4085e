/* forward: passes the signals that simtime itself receives to the program. */
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/kit/unrepeatable.h"
#include "cmd/simtime/process/process.h"

#include <errno.h>

static volatile sig_atomic_t forwarded;         /* since the last signals_poll_outside */
static volatile sig_atomic_t ever_forwarded;

/* Terminals, timeout(1) and netfault signal the whole group.  The program's copy is still pending, so the two merge. */
static void forward(int signal)
{
	const int saved = errno;

	if (tasks.root && !tasks.root->exited)
		kill(tasks.root->pid, signal);
	forwarded = 1;
	ever_forwarded = 1;
	errno = saved;
}

void signals_forward(void)
{
	static const int signals[] = { SIGHUP, SIGINT, SIGQUIT, SIGUSR1, SIGUSR2, SIGTERM };
	const struct sigaction action = { .sa_handler = forward };
	struct sigaction old;

	for (size_t i = 0; i < sizeof(signals) / sizeof(*signals); i++)
		if (!sigaction(signals[i], nullptr, &old) && old.sa_handler != SIG_IGN)
			sigaction(signals[i], &action, nullptr);
}

bool signals_were_forwarded(void)
{
	return ever_forwarded;
}

/* Outside signals are unrepeatable.  Under netfault one marks the end of the run, so time then passes freely. */
bool signals_poll_outside(void)
{
	signals_scan_if_due();
	if (!forwarded)
		return false;
	forwarded = 0;
	unrepeatable.marked = true;
	sim.netfault = false;
	turn.until_ns = NEVER;
	/* A program that has stopped itself must get the signal too. */
	process_continue(tasks.root);
	signals_scan(nullptr);
	return true;
}
