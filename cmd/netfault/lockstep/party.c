/* party: see party.h */
#include "cmd/netfault/lockstep/party.h"
#include "lib/format/unsynced/unsynced.h"
#include "cmd/netfault/cluster/exits.h"
#include "cmd/netfault/kit/failure.h"
#include "cmd/netfault/lockstep/bad_input.h"
#include "cmd/netfault/lockstep/process/disk_damage.h"
#include "cmd/netfault/sandbox/signals.h"

#include <assert.h>

struct held_line {
	uint32_t len, hops;
};

struct party *party_of(struct router_end *end)
{
	assert(end->ops->put == party_put);
	return (struct party *)end;
}

void parties_open(struct parties *all, struct processes *processes, struct turns *turns, const struct end_ops *ops)
{
	const struct net_options *o = all->run->options;
	const bool needs_journal = disk_needs_journal(o);

	loops_init(&all->loops, processes, all->agenda);
	all->nodes = o->topology.nodes;
	all->clients_left = o->topology.clients;
	all->count = all->nodes + all->clients_left;
	all->party = must_calloc(all->count, sizeof(*all->party));
	for (struct party *p = all->party; p < all->party + all->count; p++) {
		*p = (struct party){ .end.ops = ops, .all = all, .restart_ns = FAULT_NEVER };
		p->process = processes_register(processes, &p->end, needs_journal);
		p->turn = (struct turn){ .turns = turns, .process = p->process };
	}
}

void parties_close(struct parties *all)
{
	buf_release(&all->line);
	free(all->party);
}

/* --- Scheduling --- */

/* True if the party gets no turn.  A paused host's kernel keeps running. */
static bool is_frozen(const struct party *p)
{
	return p->process->paused && !p->all->run->options->virtual_time.hosts;
}

static bool is_at_crash_point(const struct party *p)
{
	return p->all->observers->points.is_stopped[p->process->index];
}

static uint64_t next_action_ns(const struct party *p)
{
	const struct process_time *time = &p->process->time;
	const uint64_t idle_ns = later(time->busy_ns, p->all->run->now_ns);

	if (!p->process->pid)
		return p->restart_ns;
	if (p->has_output)
		return time->busy_ns;
	if (is_frozen(p))
		return FAULT_NEVER;
	if (p->held.len || !time->wake_shown_ns)        /* a skew can hold the clock at 0 */
		return idle_ns;
	return later(clock_when(&time->clock, time->wake_shown_ns), idle_ns);
}

void party_schedule(struct party *p)
{
	timetable_set(&p->all->agenda->timetable, p->process->index, next_action_ns(p), p->all->run->now_ns);
}

/* --- Starts and exits --- */

/*
 * Many servers seed their timeouts from the clock.  A script may rely on the order of the hosts, and on each of them
 * listening before the first packet of another arrives.
 */
static uint64_t start_delay_ns(const struct party *p)
{
	const uint64_t slot_ns = net_has_short_delay(p->all->run->options) ? 1 : NET_START_SPREAD_NS / p->all->count;
	const struct fault_stream s = fault_stream(p->all->cluster->network.seed, "start", p->end.name, strlen(p->end.name), "", 0);

	if (!p->all->run->options->virtual_time.hosts)
		return 0;
	return p->process->index * slot_ns + fault_below(s, p->process->starts, slot_ns);
}

bool party_start(struct party *p)
{
	struct parties *all = p->all;
	int why = process_launch(p->process);

	p->restart_ns = FAULT_NEVER;
	if (why) {
		run_stop(all->run, exit_report_start_error(p->process->member, why));
		return false;
	}
	p->process->time.busy_ns = all->run->now_ns + start_delay_ns(p);
	/* Clients and hosts get no init, so they start with a wake-up. */
	p->process->time.wake_shown_ns = p->end.role == ROUTER_CLIENT || all->run->options->virtual_time.hosts ? 0 : FAULT_NEVER;
	p->process->killed = false;
	turn_reset(&p->turn);
	observers_started(all->observers, p->process);
	if (p->end.role == ROUTER_NODE)
		cluster_node_started(p->all->cluster, p->process->member);
	if (p->supervisor.started)
		p->supervisor.started(p->supervisor.owner);
	party_schedule(p);
	return true;
}

int party_reap(struct party *p)
{
	const int status = process_reap(p->process);

	observers_reaped(p->all->observers, p->process, status);
	process_close(p->process);
	p->all->loops.held_bytes -= p->held.len;
	p->hops = 0;
	buf_release(&p->held);
	p->has_output = false;
	return status;
}

static void handle_node_exit(struct party *p, int status)
{
	struct parties *all = p->all;
	struct member *member = p->process->member;
	struct disk *disk = observers_disk(all->observers, p->process);
	const bool may_refuse = disk_excuse_refusal(disk, status);
	bool restarts;

	cluster_node_exited(all->cluster, member, status, false);
	words_last(&p->process->pipes.words);
	restarts = disk_excuse_exit(disk, status) || all->run->options->cluster.restart;
	exit_report(member, status, !restarts && !may_refuse, restarts);
	if (restarts)
		p->restart_ns = all->run->now_ns + member->restart_ms * 1000000;
	else if (faults_are_held(&all->cluster->faults))
		run_end(all->run);      /* the cluster cannot get ready */
	cluster_announce_down(all->cluster, &p->end);
}

/* The process has exited by itself, or has closed its stdout. */
static void handle_exit(struct party *p)
{
	struct parties *all = p->all;
	bool closed = !process_await_exit(p->process);
	bool first_of_hosts = all->run->options->virtual_time.hosts && all->run->status == EXIT_DONE;
	const char *problem;
	int status;

	if (closed)
		run_warn(all->run, "%s closed its output: sending SIGKILL", p->end.label);
	status = party_reap(p);
	if (first_of_hosts && (problem = bad_input_find(&all->observers->disks, p->process, status))) {
		failure_warn(FAILURE_INPUT, "", "cannot run %s: %s", p->end.label, problem);
		run_stop(all->run, EXIT_USAGE);
		return;
	}
	if (p->supervisor.exited) {
		p->supervisor.exited(p->supervisor.owner, status);
		return;
	}
	/* A host keeps its power, so a later crash can still lose what the process left unflushed. */
	p->process->killed = all->run->options->virtual_time.hosts;
	if (p->process->journal && !p->process->killed)
		unsynced_forget(p->process->journal);
	if (p->end.role == ROUTER_CLIENT) {
		all->clients_left--;
		/* A client whose input was cut off may exit with an error. */
		if (!p->cut_short && status)
			exit_report(p->process->member, status, true, false);
	} else {
		handle_node_exit(p, status);
	}
}

/* --- Output --- */

/* Applies --requests.  At the limit, the client is woken to see the end of its input. */
static bool may_send(struct party *p, const char *line, size_t len)
{
	uint64_t most = p->all->run->options->virtual_time.requests;

	if (!most || p->end.role != ROUTER_CLIENT || !memmem(line, len, "\"msg_id\"", 8))
		return true;
	if (p->requests < most) {
		p->requests++;
		return true;
	}
	pipe_close(&p->process->pipes.in);
	p->cut_short = true;
	p->process->time.wake_shown_ns = 0;
	return false;
}

void party_route(struct party *p, const char *lines, size_t len)
{
	const char *end = lines + len;

	while (lines < end) {
		const char *newline = memchr(lines, '\n', (size_t)(end - lines));

		if (!newline) {
			losses_incomplete(&p->all->cluster->router.losses, &p->end);
			return;
		}
		p->all->cluster->network.traffic->hops = p->hops + 1;
		if (p->end.role == ROUTER_NODE)
			loops_sent(&p->all->loops, p->process, (struct wire_text){ lines, (size_t)(newline - lines) }, p->hops + 1);
		if (may_send(p, lines, (size_t)(newline - lines)))
			router_line(&p->all->cluster->router, &p->end, lines, (size_t)(newline - lines));
		lines = newline + 1;
	}
}

static void route_output(struct party *p)
{
	p->has_output = false;
	if (p->end.role == ROUTER_NODE && !p->end.lines)
		advice_on_first_output(&p->all->cluster->advice, members_get(&p->all->cluster->members, &p->end), p->turn.end);
	party_route(p, p->process->pipes.output.at, p->turn.end);
	turn_finish(&p->turn);
	/* Under simtime, a process that is still busy may reply in a later turn. */
	if (p->process->time.wake_shown_ns > p->process->time.shown_ns)
		p->hops = 0;
}

/* --- Turns --- */

void party_act(struct party *p, const char *line, size_t len)
{
	struct parties *all = p->all;
	bool is_idle = turn_execute(&p->turn, line, len);

	if (all->run->over || signals_came())
		return;
	if (is_idle && (is_at_crash_point(p) || (p->process->time.busy_ns > all->run->now_ns && p->turn.end)))
		p->has_output = true;
	else
		route_output(p);
	if (!is_idle)
		handle_exit(p);
	party_schedule(p);
}

enum router_loss party_put(struct router_end *to, struct router_end *from, const char *line, size_t len)
{
	const struct party *p = party_of(to);
	const struct net_options *o = p->all->run->options;

	if (p->held.len + p->process->pipes.input.len > o->queue_bytes_max || p->all->agenda->arrived.len > 2 * o->queue_bytes_max)
		return LOSS_QUEUE;
	if (o->virtual_time.hosts)
		census_packet(&p->all->observers->census, from, to, line, len);
	agenda_push_line(p->all->agenda, p->process, line, len,
			 loops_received(&p->all->loops, from, to, (struct wire_text){ line, len }));
	return ROUTER_DELIVERED;
}

static void hold(struct party *p, const char *line, size_t len, uint32_t hops)
{
	const struct held_line head = { (uint32_t)len, hops };

	buf_add(&p->held, &head, sizeof(head));
	buf_add(&p->held, line, len + 1);
	p->all->loops.held_bytes += sizeof(head) + len + 1;
	party_schedule(p);
}

static void receive(struct party *p, const char *line, size_t len, uint32_t hops)
{
	if (is_frozen(p) || p->has_output || p->held.len || p->process->time.busy_ns > p->all->run->now_ns) {
		hold(p, line, len, hops);
		return;
	}
	p->hops = (uint32_t)later(p->hops, hops);
	if (turn_defer(&p->turn, line, len))
		party_schedule(p);
	else
		party_act(p, line, len);
}

void parties_deliver(struct parties *all)
{
	uint32_t hops;
	const struct process *to = agenda_pop_line(all->agenda, &all->line, &hops);

	if (to && to->pid)
		receive(&all->party[to->index], all->line.at, all->line.len - 1, hops);
}

/* A host gets all its packets in one turn, or a busy one would fall ever further behind. */
static void act_on_held(struct party *p)
{
	struct buf *b = &p->all->line;
	struct held_line head;

	buf_clear(b, p->held.len);
	do {
		memcpy(&head, p->held.at, sizeof(head));
		buf_add(b, p->held.at + sizeof(head), head.len + 1);
		buf_drop(&p->held, sizeof(head) + head.len + 1);
		p->all->loops.held_bytes -= sizeof(head) + head.len + 1;
		p->hops = (uint32_t)later(p->hops, head.hops);
	} while (p->held.len && p->all->run->options->virtual_time.hosts);
	party_act(p, b->at, b->len - 1);
}

void party_due(struct party *p)
{
	if (!p->process->pid) {
		party_start(p);
	} else if (p->has_output) {
		route_output(p);
		if (is_at_crash_point(p))
			crash_points_fire(&p->all->observers->points, p->process);
		party_schedule(p);
	} else if (p->held.len) {
		act_on_held(p);
	} else {
		party_act(p, NULL, 0);
	}
}
