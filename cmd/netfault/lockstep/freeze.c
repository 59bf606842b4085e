/* freeze: see freeze.h */
#include "cmd/netfault/lockstep/freeze.h"
#include "lib/base/cli/duration.h"
#include "lib/format/virtual.h"
#include "cmd/netfault/evidence/words.h"
#include "cmd/netfault/lockstep/shutdown.h"
#include "cmd/netfault/sandbox/signals.h"

#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

static void stop(struct party *p)
{
	const struct virtual_go go = { .at_ns = clock_shows(&p->process->time.clock, p->all->run->now_ns), .bytes = VIRTUAL_STAND };

	if (p->process->pid && p->process->killed)
		party_reap(p);
	if (!p->process->pid)
		return;
	/* If the send fails, the process has exited. That is reported when it is reaped. */
	if (p->process->pipes.talk >= 0) {
		(void)!send(p->process->pipes.talk, &go, sizeof(go), MSG_NOSIGNAL);
		return;
	}
	kill(-p->process->pid, SIGSTOP);
	run_warn(p->all->run, "%s stands, to be looked into: gdb -p %d", p->end.label, p->process->pid);
}

static bool frozen;

bool freeze_has_happened(void)
{
	return frozen;
}

void freeze_all(struct parties *all, struct console *console)
{
	char at[DURATION_BYTES];
	size_t left;

	frozen = all->run->now_ns == all->agenda->until_ns;
	duration_write(at, all->run->now_ns / 1000000 * 1000000);
	if (!frozen && !signals_came())
		warn("--stop has had no effect, because the run ended at %s: give an earlier --until", at);
	if (!frozen)
		return;
	/* Only root can open a file through another process's mounts. */
	if (all->run->options->virtual_time.hosts && geteuid())
		warn("to get symbols without root, add to the debugger's command: -iex 'set sysroot /' PROGRAM");
	/* A workload sends the nodes' stderr to a file, but simtime prints the debugger's command there. */
	words_into(STDERR_FILENO);
	for (size_t i = 0; i < all->count; i++)
		stop(&all->party[i]);
	console_flush(console);
	do {
		usleep(20000);
		left = 0;
		for (struct party *p = all->party; p < all->party + all->count; p++) {
			pipe_read_stderr(&p->process->pipes);
			left += p->process->pid && !process_has_exited(p->process);
		}
	} while (left && !signals_came());
	shutdown_kill_all(all);
}
