/* party_faults: see party_faults.h */
#include "cmd/netfault/lockstep/party_faults.h"
#include "cmd/netfault/lockstep/process/disk_damage.h"

#include <signal.h>

/* Ends the node's process, or what a kill has left of its host. */
static void stop_process(struct party *p)
{
	int status;

	p->restart_ns = FAULT_NEVER;
	if (p->process->pid) {
		status = party_reap(p);
		if (!p->process->killed) {
			cluster_node_exited(p->all->cluster, p->process->member, status, true);
			cluster_announce_down(p->all->cluster, &p->end);
		}
	}
	party_schedule(p);
}

/* Also loses the unflushed changes of a process that was killed before. */
static void cut_power(struct party *p, const struct fault_order *o)
{
	struct observers *observers = p->all->observers;
	const bool has_power = p->process->pid || p->process->killed;

	stop_process(p);
	if (!has_power)
		return;
	p->process->killed = false;
	crash_points_power_cut(&observers->points, p->process);
	disk_cut_power(observers_disk(observers, p->process), o->trigger.call);
}

/* The disk keeps all writes. A host's simtime closes the connections, and stays to refuse new ones. */
static void kill_processes(struct party *p)
{
	bool runs = p->process->pid && !p->process->killed;

	if (!p->all->run->options->virtual_time.hosts || !p->process->pid) {
		stop_process(p);
	} else if (runs) {
		crash_points_exited(&p->all->observers->points, p->process);
		cluster_node_exited(p->all->cluster, p->process->member, SIGKILL, true);
		p->process->paused = false;
		p->turn.kills = true;
		party_act(p, nullptr, 0);
		p->turn.kills = false;
	}
	p->process->killed |= runs;
}

/* Routes the last packets of a killed host, and collects the lines that describe its unfinished connections. */
static void collect_orphans(struct party *p, struct buf *orphans)
{
	if (!turn_execute(&p->turn, VIRTUAL_HAND_OVER "\n", strlen(VIRTUAL_HAND_OVER)))
		return;
	for (size_t at = 0, len; at < p->turn.end; at += len) {
		const char *line = p->process->pipes.output.at + at;

		len = (size_t)((const char *)memchr(line, '\n', p->turn.end - at) + 1 - line);
		if (*line == *VIRTUAL_ORPHAN)
			buf_add(orphans, line, len);
		else
			party_route(p, line, len);
	}
}

/* The power has stayed on, so the host still finishes the connections that the kill has closed. */
static void restart_killed(struct party *p)
{
	struct buf orphans = {};

	if (p->process->pid)
		collect_orphans(p, &orphans);
	stop_process(p);
	if (!p->all->run->over && party_start(p) && orphans.len)
		turn_queue(&p->turn, orphans.at, orphans.len - 1);
	buf_release(&orphans);
}

/* The end of a timed crash does not affect a node that was restarted meanwhile. */
static void restart(struct party *p, const struct fault_order *o)
{
	const struct process *process = p->process;

	if (!o->ends && process->pid && !process->killed)
		census_restart(&p->all->observers->census, o);
	if (process->killed)
		restart_killed(p);
	else if (!o->ends || !process->pid)
		cut_power(p, o);
	if (!process->pid && !p->all->run->over)
		party_start(p);
}

/* A running node is killed for the damage, and restarts immediately.  A paused one stays paused. */
static void damage(struct party *p, struct disk *disk, const struct fault_order *o)
{
	const bool runs = p->process->pid && !p->process->killed, is_paused = p->process->paused;
	struct host_files files = disk_list_files(disk, o);

	if (files.count) {
		if (runs)
			kill_processes(p);
		disk_damage(disk, o, &files);
		if (runs && !p->all->run->over)
			restart_killed(p);
		p->process->paused = is_paused;
	}
	host_files_release(&files);
}

/* A step can make a timer due.  It can also stop the clock for seconds, and postponed output must not wait for that. */
static void skew(struct party *p, const struct fault_order *o)
{
	if (clock_skew(&p->process->time, p->all->run, o->offset_ns, o->drift) || p->turn.has_postponed)
		p->process->time.wake_shown_ns = 0;
	party_schedule(p);
}

static void set_paused(struct party *p, bool is_paused)
{
	struct process *process = p->process;

	if (!process->pid || process->killed)
		return;
	/* In the pause, a host has reported only the timers of its network. */
	if (process->paused && p->all->run->options->virtual_time.hosts)
		process->time.wake_shown_ns = 0;
	process->paused = is_paused;
	party_schedule(p);
}

void party_apply_fault(struct router_end *e, const struct fault_order *o)
{
	struct party *p = party_of(e);
	struct disk *disk = observers_disk(p->all->observers, p->process);

	if (p->all->run->over)
		return;
	if (o->kind == FAULT_ORDER_CRASH && o->kills) {
		kill_processes(p);
	} else if (o->kind == FAULT_ORDER_CRASH) {
		cut_power(p, o);
	} else if (o->kind == FAULT_ORDER_RESTART) {
		restart(p, o);
	} else if (o->kind == FAULT_ORDER_SKEW) {
		skew(p, o);
	} else if (o->kind == FAULT_ORDER_PAUSE || o->kind == FAULT_ORDER_RESUME) {
		set_paused(p, o->kind == FAULT_ORDER_PAUSE);
	} else if (o->kind == FAULT_ORDER_DISK) {
		disk_apply_fault(disk, o);
		party_schedule(p);
	} else if (o->kind == FAULT_ORDER_DAMAGE) {
		damage(p, disk, o);
	}
	disk_update_excuse(disk);
}

const char *party_refuse(struct router_end *e, enum fault_kind kind)
{
	const struct party *p = party_of(e);

	return kind == FAULT_ORDER_CRASH && !p->process->pid && p->restart_ns == FAULT_NEVER ? "the node is down" : nullptr;
}
