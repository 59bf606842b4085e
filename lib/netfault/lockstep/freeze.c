/*
 * freeze: --stop leaves the processes stopped at the end of a run, so that a debugger can attach.
 *
 * simtime detaches from its processes and prints their ids. A process that implements lockstep itself gets SIGSTOP.
 */
#include "lib/netfault/lockstep/inside.h"
#include "lib/base/cli/duration.h"
#include "lib/format/virtual.h"

#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

static void stop(struct party *p)
{
	const struct virtual_go go = { .at_ns = clock_shows(&p->clock, p->l->run.now_ns), .bytes = VIRTUAL_STAND };

	if (p->pid && p->killed)
		process_bury(p);
	if (!p->pid)
		return;
	/* If the send fails, the process has exited. That is reported when it is reaped. */
	if (p->talk >= 0) {
		(void)!send(p->talk, &go, sizeof(go), MSG_NOSIGNAL);
		return;
	}
	kill(-p->pid, SIGSTOP);
	run_warn(&p->l->run, "%s stands, to be looked into: gdb -p %d", p->end.label, p->pid);
}

static bool frozen;

bool lockstep_was_frozen(void)
{
	return frozen;
}

void lockstep_freeze(struct lockstep *l)
{
	char at[DURATION_BYTES];
	size_t left;

	frozen = l->run.now_ns == l->until_ns;
	duration_write(at, l->run.now_ns / 1000000 * 1000000);
	if (!frozen && !signals_came())
		warn("--stop has had no effect, because the run ended at %s: give an earlier --until", at);
	if (!frozen)
		return;
	for (size_t i = 0; i < l->parties; i++)
		stop(&l->party[i]);
	post_flush(l);
	do {
		usleep(20000);
		left = 0;
		for (struct party *p = l->party; p < l->party + l->parties; p++) {
			process_words(p);
			left += p->pid && !process_gone(p, false);
		}
	} while (left && !signals_came());
	process_kill_all(l);
}
