/* lockstep: see lockstep.h */
#include "cmd/netfault/lockstep/lockstep.h"
#include "lib/base/cli/duration.h"
#include "cmd/netfault/evidence/blame.h"
#include "cmd/netfault/kit/failure.h"
#include "cmd/netfault/lockstep/freeze.h"
#include "cmd/netfault/lockstep/party_faults.h"
#include "cmd/netfault/lockstep/process/disk_damage.h"
#include "cmd/netfault/lockstep/readiness.h"
#include "cmd/netfault/lockstep/replay.h"
#include "cmd/netfault/lockstep/shutdown.h"
#include "cmd/netfault/sandbox/signals.h"

enum { STILL_MAX = 1 << 22 };   /* events in a row at one time */

struct lockstep {
	struct run run;
	struct processes processes;
	struct observers observers;
	struct agenda agenda;
	struct console console;
	struct turns turns;
	struct parties parties;
	struct readiness readiness;
	struct replay replay;
	uint64_t still;                 /* events at the current time */
	uint64_t drain_ns;              /* the end of the wait for replies; FAULT_NEVER until it starts */
	struct cluster cluster;
};

static struct parties *running;

/* --- Draining --- */

/* Once stdin is sent and all clients have exited, the run only waits for replies. */
static void check_drained(struct lockstep *l)
{
	const struct net_options *o = l->run.options;
	const bool has_clients = o->topology.clients > (o->virtual_time.ready ? 1 : 0);

	if (l->agenda.arrived.len || o->cluster.workload || l->parties.clients_left || agenda_next_input(&l->agenda) != FAULT_NEVER)
		return;
	if ((o->until_ns != FAULT_NEVER || o->virtual_time.hosts) && !has_clients)
		return;
	/* The time counts only once the nodes have received the held requests. */
	if (l->cluster.handshake.held.len)
		return;
	if (l->drain_ns == FAULT_NEVER)
		l->drain_ns = l->run.now_ns + o->drain_ms * 1000000;
	if (l->console.end.replies >= l->console.end.requests && !traffic_clients_under_way(l->cluster.network.traffic))
		run_end(&l->run);
}

static void end_of_drain(struct lockstep *l)
{
	const struct router_end *own = &l->console.end;

	if (own->requests > own->replies)
		run_warn(&l->run, "stdin: %ju of %ju requests have no answer after %ju ms",
			 (uintmax_t)(own->requests - own->replies), (uintmax_t)own->requests,
			 (uintmax_t)l->run.options->drain_ms);
	shutdown_check_last_lines(&l->parties);
	if (own->requests > own->replies)
		advice_on_silence(&l->cluster.advice);
	run_end(&l->run);
}

static void end_without_events(struct lockstep *l)
{
	for (size_t i = l->processes.nodes; i < l->processes.count; i++) {
		if (!l->processes.process[i].pid)
			continue;
		run_warn(&l->run, "%s is blocked, and no message or timer is pending", l->processes.process[i].end->label);
		run_fail(&l->run, EXIT_NO);
	}
	if (!l->parties.clients_left)
		end_of_drain(l);
	run_end(&l->run);
}

/* --- The loop --- */

static void send_input(struct lockstep *l)
{
	const struct input_line *line = &l->agenda.input->line[l->agenda.input_next++];

	l->console.end.lines = line->number - 1;
	router_line(&l->cluster.router, &l->console.end, l->agenda.input->text.at + line->start, line->len);
}

/* Advances the clock to an event.  Returns false, and ends the run, if time has stood still for too many events. */
static bool advance(struct lockstep *l, uint64_t next)
{
	const struct timetable_entry *first = timetable_first(&l->agenda.timetable);

	if (next > l->run.now_ns) {
		l->run.now_ns = next;
		l->still = 0;
	}
	if (++l->still < STILL_MAX)
		return true;
	if (!l->agenda.arrived.len && first->due_ns == next && l->observers.spins.spin[first->index].busy) {
		spin_fail(&l->observers.spins, &l->processes.process[first->index]);
		return false;
	}
	if (l->parties.loops.has_warned) {
		loops_fail(&l->parties.loops, l->processes.process);
		return false;
	}
	run_warn(&l->run, "virtual time stands still at %ju ns, because messages have no delay: "
		 "give --delay, and --client-links for clients", (uintmax_t)l->run.now_ns);
	run_stop(&l->run, EXIT_SYSTEM);
	return false;
}

/* Handles one event. */
static void step(struct lockstep *l)
{
	const struct timetable_entry *first = timetable_first(&l->agenda.timetable);
	uint64_t arrival = traffic_next(l->cluster.network.traffic), fault = faults_deadline(&l->cluster.faults), due = first->due_ns;
	uint64_t builtin = cluster_deadline(&l->cluster), input = agenda_next_input(&l->agenda), next;

	if (l->agenda.arrived.len) {
		if (advance(l, l->run.now_ns))
			parties_deliver(&l->parties);
		return;
	}
	next = earlier(earlier(arrival, fault), earlier(builtin, earlier(due, input)));
	if (next == FAULT_NEVER && l->agenda.until_ns == FAULT_NEVER) {
		end_without_events(l);
		return;
	}
	if (next >= l->agenda.until_ns && l->readiness.waiting) {
		l->run.now_ns = l->agenda.until_ns;
		readiness_expire(&l->readiness);
		return;
	}
	if (next >= l->agenda.until_ns || next > l->drain_ns) {
		l->run.now_ns = earlier(l->agenda.until_ns, l->drain_ns);
		if (l->run.now_ns == l->drain_ns)
			end_of_drain(l);
		run_end(&l->run);
		return;
	}
	if (!advance(l, next))
		return;
	if (fault == next && !(earlier(arrival, earlier(due, input)) == next && replay_waits(&l->replay, next)))
		faults_apply_due(&l->cluster.faults);
	else if (builtin == next)
		cluster_turn(&l->cluster);
	else if (input == next)
		send_input(l);
	else if (arrival == next)
		router_arrival(&l->cluster.router);
	else
		party_due(&l->parties.party[first->index]);
}

static void loop(struct lockstep *l)
{
	while (!l->run.over && !signals_came()) {
		check_drained(l);
		if (l->run.over)
			break;
		step(l);
		turns_tick(&l->turns);
		spins_probe(&l->observers.spins, l->agenda.timetable.changes);
	}
}

/* --- The end --- */

/* A client that is cut off has not made its last checks, such as a final read, so the run must not pass. */
static void cut_off_clients(struct lockstep *l)
{
	char at[DURATION_BYTES];

	duration_write(at, l->run.options->until_ns);
	for (size_t i = l->processes.nodes; i < l->processes.count && l->run.status == EXIT_DONE; i++) {
		const struct process *p = &l->processes.process[i];

		if (!p->pid)
			continue;
		if (!l->run.quiet)
			failure_warn(FAILURE_CUT_OFF, "", "%s has not finished at --until %s", p->end->label, at);
		l->run.status = EXIT_NO;
	}
}

static bool has_unanswered_client(const struct lockstep *l)
{
	for (size_t i = l->processes.nodes; i < l->processes.count; i++)
		if (l->processes.process[i].end->requests > l->processes.process[i].end->replies)
			return true;
	return l->console.end.requests > l->console.end.replies;
}

/* Ends a run whose clients and faults have started. */
static void end_test(struct lockstep *l)
{
	const struct net_options *o = l->run.options;

	if (has_unanswered_client(l)) {
		shutdown_check_last_lines(&l->parties);
		advice_on_end(&l->cluster.advice);
	}
	if (o->virtual_time.stop)
		freeze_all(&l->parties, &l->console);
	if (o->virtual_time.hosts && l->run.now_ns == l->agenda.until_ns)
		cut_off_clients(l);
	if (o->virtual_time.hosts && o->faults.model.nemesis & ~(unsigned)FAULT_NEMESIS_STALL && !l->cluster.faults.has_started_any &&
	    l->run.status == EXIT_DONE && !freeze_has_happened())
		run_warn_untested(&l->run, GAP_IDLE_NEMESIS);
	if (l->run.status <= EXIT_NO && !signals_came() && !freeze_has_happened())
		observers_warn(&l->observers);
	if (l->run.status == EXIT_DONE)
		disks_check_refusals(&l->observers.disks);
}

/* --- The run --- */

static void on_faults_applied(void *lockstep, const struct fault_out *applied)
{
	struct lockstep *l = lockstep;

	census_faults(&l->observers.census, applied);
}

static bool find_replayed(void *lockstep, enum fault_kind kind, uint64_t *id)
{
	struct lockstep *l = lockstep;

	return replay_find(&l->replay, kind, id);
}

static void open_modules(struct lockstep *l, const struct input *input)
{
	static const struct end_ops party_ops = { .put = party_put, .apply_fault = party_apply_fault, .refuse = party_refuse };
	const struct engine engine = { .faults_applied = on_faults_applied, .find_replayed = find_replayed, .owner = l };

	l->turns = (struct turns){ .cluster = &l->cluster, .observers = &l->observers, .agenda = &l->agenda, .console = &l->console };
	l->parties = (struct parties){ .run = &l->run, .cluster = &l->cluster, .observers = &l->observers, .agenda = &l->agenda };
	processes_open(&l->processes, &l->run, &l->cluster);
	cluster_open(&l->cluster, &l->run, engine);
	parties_open(&l->parties, &l->processes, &l->turns, &party_ops);
	console_open(&l->console, &l->run);
	agenda_open(&l->agenda, &l->processes, input);
	replay_open(&l->replay, &l->cluster);
	observers_open(&l->observers, &l->processes);
}

static void close_modules(struct lockstep *l)
{
	observers_close(&l->observers);
	replay_close(&l->replay);
	agenda_close(&l->agenda);
	console_close(&l->console);
	cluster_close(&l->cluster);
	turns_release(&l->turns);
	parties_close(&l->parties);
	processes_close(&l->processes);
}

enum exit_status lockstep_run(const struct net_options *options, const struct input *input, bool quiet)
{
	struct lockstep l = { .run = { .options = options, .quiet = quiet }, .drain_ns = FAULT_NEVER };

	open_modules(&l, input);
	running = &l.parties;
	readiness_start(&l.readiness, &l.parties);
	loop(&l);
	if (!l.readiness.waiting)
		end_test(&l);
	/* A server cannot shut down cleanly once its network and its clock have stopped. */
	if (options->virtual_time.hosts)
		shutdown_kill_all(&l.parties);
	shutdown_stop_all(&l.parties);
	readiness_finish(&l.readiness);
	running = nullptr;
	close_modules(&l);
	if (options->trial.account && l.run.status == EXIT_DONE)
		census_read_history(&l.run);
	return blame_settle(l.run.status);
}

void lockstep_abort(void)
{
	if (running)
		shutdown_kill_all(running);
}
