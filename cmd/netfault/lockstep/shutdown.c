/* shutdown: see shutdown.h */
#include "cmd/netfault/lockstep/shutdown.h"
#include "cmd/netfault/cluster/exits.h"
#include "cmd/netfault/sandbox/signals.h"

#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

enum { GRACE_MS = 2000 };

void shutdown_check_last_lines(const struct parties *all)
{
	for (size_t i = 0; i < all->nodes; i++)
		process_check_last_line(all->party[i].process);
}

/* A shell may exit before its command, which still has to write.  So all holders of its stdout must have exited too. */
static bool has_wholly_exited(const struct party *p)
{
	struct pollfd out = { .fd = p->process->pipes.out };

	return process_has_exited(p->process) && (p->process->pipes.out < 0 || (poll(&out, 1, 0) > 0 && out.revents & POLLHUP));
}

/* Reaps the processes that have exited.  Returns how many still run. */
static size_t reap_exited(struct parties *all)
{
	size_t left = 0;

	for (struct party *p = all->party; p < all->party + all->count; p++) {
		int status;

		if (!p->process->pid)
			continue;
		pipe_read_stderr(&p->process->pipes);
		pipe_drain(&p->process->pipes);
		p->process->pipes.output.len = 0;      /* the run is over */
		if (!has_wholly_exited(p))
			left++;
		else if (!exit_is_expected(status = party_reap(p)))
			exit_report(p->process->member, status, !all->run->options->cluster.workload, false);
	}
	return left;
}

/* A process may only be slow to exit, for example while it closes its files on a busy disk.  SIGKILL then changes nothing. */
static void kill_overdue(struct party *p)
{
	bool left_children = process_has_exited(p->process) && !has_wholly_exited(p);
	int status = party_reap(p);

	if (left_children || (WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL))
		run_warn(p->all->run, "%s did not end within %d ms of SIGTERM: sending SIGKILL", p->end.label,
			 GRACE_MS);
}

void shutdown_stop_all(struct parties *all)
{
	unsigned ticks = signals_ticks();

	shutdown_check_last_lines(all);
	for (struct party *p = all->party; p < all->party + all->count; p++) {
		if (!p->process->pid)
			continue;
		kill(-p->process->pid, SIGTERM);
		kill(-p->process->pid, SIGCONT);
	}
	while (reap_exited(all) && !signals_again() && (signals_ticks() - ticks) * SIGNALS_TICK_MS < GRACE_MS)
		usleep(1000);
	for (struct party *p = all->party; p < all->party + all->count && !signals_again(); p++)
		if (p->process->pid)
			kill_overdue(p);
	shutdown_kill_all(all);
}

void shutdown_kill_all(struct parties *all)
{
	for (size_t i = 0; i < all->count; i++)
		if (all->party[i].process->pid)
			party_reap(&all->party[i]);
}
