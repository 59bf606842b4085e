/* control: see control.h. */
#include "cmd/simtime/control.h"
#include "cmd/simtime/inet/inet.h"
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/kit/rng.h"
#include "cmd/simtime/process/process.h"
#include "cmd/simtime/time/time.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/format/virtual.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* Packets often arrive at the same time.  Without this, each would stop a host at its next clock read. */
enum { HOST_BUSY_NS = 50000 };

static int channel;                     /* the socket to netfault */

static void open_call_reports(void)
{
	const char *given = getenv(CALL_REPORT_ENV);

	if (!given)
		return;
	channel = (int)strtol(given, nullptr, 10);
	fcntl(channel, F_SETFD, FD_CLOEXEC);
	unsetenv(CALL_REPORT_ENV);
	sim.disk = true;
	points_watch(UINT32_MAX);
}

void control_open(void)
{
	const char *from = getenv(VIRTUAL_ENV);
	unsigned long long seed, poll_ns, start_ns;
	int stalls = 0;

	open_call_reports();
	if (!from)
		return;
	if (sscanf(from, "%d:%llu:%llu:%llu:%d", &channel, &seed, &poll_ns, &start_ns, &stalls) < 4)
		die(EXIT_USAGE, "%s '%s' is not netfault's", VIRTUAL_ENV, from);
	fcntl(channel, F_SETFD, FD_CLOEXEC);
	sim.netfault = channel >= 0;
	sim.stalls = stalls;
	rng_set_seed(seed);
	sim.poll_ns = poll_ns;
	sim.stretch_max_ns = poll_ns == VIRTUAL_LOOK_NS ? VIRTUAL_POLL_NS_MAX : poll_ns;
	sim.start_unix_ns = start_ns;
	unsetenv(VIRTUAL_ENV);
}

static void kill_all(void)
{
	for (const struct process *p = tasks.processes; p; p = p->next)
		if (!p->exited && !kill(p->pid, SIGKILL))
			tracee_await_exit(p);
}

/* Runs only the network, for a host without processes. */
static void run_network(uint64_t end_ns)
{
	while (sim.netfault && sched.now_ns < end_ns && (end_ns == NEVER || inet_is_sending())) {
		control_end_turn(tcp_next_deadline(end_ns));
		tcp_run_timers();
	}
}

static bool is_exit_fatal(void)
{
	if (turn.fatal == VIRTUAL_FATAL_UNINTENDED)
		return !virtual_is_deliberate_exit(tasks.root_status);
	return turn.fatal == VIRTUAL_FATAL_ALL;
}

void control_linger(void)
{
	enum { LINGER_S = 2 };

	if (!sim.host)
		return;
	kill_all();
	inet_pump();
	/* A fault, or the end of the run, would hide an exit that is reported late. */
	if (!is_exit_fatal())
		run_network(deadline_after(LINGER_S * SECOND_NS));
	inet_flush();
}

/* Returns true if the host's processes are paused. */
static bool receive(void)
{
	struct virtual_go go;
	size_t have = 0;

	while (have < sizeof(go)) {
		ssize_t got = read(channel, (char *)&go + have, sizeof(go) - have);

		if (got < 0 && errno == EINTR && signals_poll_outside())
			return false;
		if (got < 0 && errno == EINTR)
			continue;
		if (got <= 0)
			_exit(EXIT_SYSTEM);     /* netfault has exited */
		have += (size_t)got;
	}
	if (go.at_ns > sched.now_ns)
		sched.now_ns = go.at_ns;
	if (go.bytes == VIRTUAL_STAND)
		freeze_now();
	if (go.bytes == VIRTUAL_KILL) {
		inet_close_all();
		kill_all();
		run_network(NEVER);
		_exit(EXIT_SYSTEM);
	}
	clocks_step(go.step_ns);
	disk_fault_set(&go.disk);
	points_watch((uint32_t)go.watched);
	if (go.bytes || turn.wrote_stdout)
		stretch_undo();
	turn.wrote_stdout = false;
	turn.may_stall = go.may_stall;
	turn.hold = go.hold;
	turn.fatal = go.fatal;
	turn.until_ns = go.until_ns;
	turn.busy_until_ns = go.until_ns;
	if (sim.host && go.until_ns < NEVER - HOST_BUSY_NS)
		turn.busy_until_ns += HOST_BUSY_NS;
	turn.stdin_bytes_pending += go.bytes;
	if (sim.host)
		inet_receive();
	else
		sched.fds_changed = true;
	return go.paused;
}

static void report_idle(uint64_t wake_ns)
{
	const struct virtual_idle idle = { sched.now_ns, wake_ns, .polls = stretch_is_active() };

	inet_flush();
	closes_check();
	if (write(channel, &idle, sizeof(idle)) != sizeof(idle))
		_exit(EXIT_SYSTEM);
}

/* Waits until the processes may run.  During a pause, the network accepts, acknowledges and retransmits. */
static void await_turn(void)
{
	const uint64_t ran_ns = clock_cpu();

	while (receive()) {
		tcp_run_timers();
		report_idle(tcp_next_deadline(NEVER));
	}
	sched.idle_ns = sched.now_ns - ran_ns;
}

void control_await_first_turn(void)
{
	if (sim.netfault)
		await_turn();
}

void control_end_turn(uint64_t wake_ns)
{
	report_idle(wake_ns);
	await_turn();
}

struct call_verdict control_report_call(const struct call_report *report, size_t bytes)
{
	struct call_verdict verdict = {};

	if (sim.host && !sim.netfault)
		return verdict;
	if (write(channel, report, bytes) != (ssize_t)bytes || TEMP_FAILURE_RETRY(read(channel, &verdict, sizeof(verdict))) != sizeof(verdict))
		_exit(EXIT_SYSTEM);     /* netfault has exited */
	return verdict;
}
