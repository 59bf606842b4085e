/*
 * party: nodes and clients in virtual time: what each does when, and how it fares under faults.
 *
 * Invariant: a line for a party is in l->ready, or in its `held` while it cannot take it; what it printed is routed at
 * the time that its own clock had reached.
 */
#include "lib/netfault/lockstep/inside.h"
#include "lib/base/os/shell.h"
#include "lib/base/pattern.h"
#include "lib/format/unsynced/unsynced.h"
#include "lib/format/virtual.h"
#include "lib/netfault/cluster/script.h"
#include "lib/netfault/kit/failure.h"

#include <signal.h>
#include <string.h>
#include <sys/wait.h>

/* True if the party gets no turn.  A paused host's kernel keeps running. */
static bool is_frozen(const struct party *p)
{
	return p->paused && !p->l->options->virtual_time.hosts;
}

/* Puts the party into the heap, at the time of its next action. */
static void party_schedule(struct party *p)
{
	struct lockstep *l = p->l;
	uint64_t due = FAULT_NEVER;

	if (!p->pid)
		due = p->restart_ns;
	else if (p->speaks)
		due = p->busy_ns;
	else if (is_frozen(p))
		due = FAULT_NEVER;
	else if (p->held.len || !p->wake_shown_ns)      /* a skew can hold the clock at 0 */
		due = later(p->busy_ns, l->run.now_ns);
	else if (p->wake_shown_ns != FAULT_NEVER)
		due = later(clock_when(&p->clock, p->wake_shown_ns), later(p->busy_ns, l->run.now_ns));
	heap_set(l, p, due);
}

/* --- Start and end --- */

bool party_start(struct party *p)
{
	struct lockstep *l = p->l;
	int why = process_start(p);

	p->restart_ns = FAULT_NEVER;
	if (why) {
		run_stop(&l->run, exit_report_start_error(p->member, why));
		return false;
	}
	p->busy_ns = l->run.now_ns;
	/* Clients and hosts get no init, so they start with a wake-up. */
	p->wake_shown_ns = p->end.role == ROUTER_CLIENT || l->options->virtual_time.hosts ? 0 : FAULT_NEVER;
	p->killed = p->has_postponed = false;
	if (p->end.role == ROUTER_NODE)
		cluster_node_started(&p->l->cluster, p->member);
	readiness_party_started(p);
	party_schedule(p);
	return true;
}

/* Returns the last line of an ended process's stderr that matches the pattern, or NULL. */
static const char *last_match(const struct party *p, const char *pattern)
{
	const char *found = NULL;

	for (char *rest = scratch_text("%s", p->words.last), *line; (line = strsep(&rest, "\n"));)
		if (pattern_matches(pattern, line))
			found = line;
	return found;
}

/* Returns the line that names the problem if a host has ended because of bad input, and otherwise NULL. */
static const char *bad_input(const struct party *p, int status)
{
	/* The words of dash, bash and Python. */
	const char *missing = last_match(p, ": [0-9]+: .*: not found$|: command not found$|^ModuleNotFoundError: ");
	const char *error = failure_error(p->end.name), *kvload = last_match(p, "^kvload: ");
	const char *fault = script_fault_of_member(p->member, status);
	int code = WIFEXITED(status) ? WEXITSTATUS(status) : 0;

	if (fault && (code == SHELL_CANNOT_RUN || code == SHELL_NOT_FOUND))
		return fault;
	if (code == SHELL_CANNOT_RUN || code == SHELL_NOT_FOUND)
		return missing ? missing : *error ? error : "a command is missing or not executable";
	/* A server with a damaged file can return garbage, which is not the fault of its adapter. */
	if (kvload && (code == EXIT_USAGE || (code == EXIT_DATA && !p->l->damaged)))
		return missing && strstr(kvload, "is missing") ? missing : kvload;
	/* A script can hide the status of a missing command. */
	if (!missing || (p->end.role == ROUTER_CLIENT && !status))
		return NULL;
	return !strcmp(missing, error) || (kvload && strstr(kvload, "no write succeeded")) ? missing : NULL;
}

/* It ended by itself, or closed its stdout. */
static void died(struct party *p)
{
	struct lockstep *l = p->l;
	bool closed = !process_gone(p, true), first_of_hosts = l->options->virtual_time.hosts && l->run.status == EXIT_DONE;
	const char *problem;
	bool restarts;
	int status;

	if (closed)
		run_warn(&l->run, "%s closed its output: sending SIGKILL", p->end.label);
	status = process_bury(p);
	if (first_of_hosts && (problem = bad_input(p, status))) {
		failure_warn(FAILURE_INPUT, "", "cannot run %s: %s", p->end.label, problem);
		run_stop(&l->run, EXIT_USAGE);
		return;
	}
	if (p == l->readiness.probe) {
		readiness_probe_exited(l, status);
		return;
	}
	/* A host keeps its power, so a later crash can still lose what the process left unflushed. */
	p->killed = l->options->virtual_time.hosts;
	if (p->journal && !p->killed)
		unsynced_forget(p->journal);
	if (p->end.role == ROUTER_CLIENT) {
		l->clients_left--;
		/* A client whose input was cut off may exit with an error. */
		if (!p->cut_short && status)
			exit_report(p->member, status, true, false);
		if (first_of_hosts && status)
			failure_narrow(failure_error(p->end.name));
		return;
	}
	cluster_node_exited(&p->l->cluster, p->member, status, false);
	words_last(&p->words);
	restarts = disk_excuse_exit(p, status) || l->options->cluster.restart;
	exit_report(p->member, status, !restarts, restarts);
	if (restarts)
		p->restart_ns = l->run.now_ns + p->member->restart_ms * 1000000;
	else if (l->readiness.waiting)
		l->run.over = true;
	cluster_announce_down(&p->l->cluster, &p->end);
}

/* Ends the node's process, or what a kill has left of its host. */
static void bury(struct party *p)
{
	int status;

	p->restart_ns = FAULT_NEVER;
	if (p->pid) {
		status = process_bury(p);
		if (!p->killed) {
			cluster_node_exited(&p->l->cluster, p->member, status, true);
			cluster_announce_down(&p->l->cluster, &p->end);
		}
	}
	party_schedule(p);
}

int party_lose_unsynced(struct party *p)
{
	const char *name = p->end.name;
	struct fault_stream draws = fault_stream(p->l->cluster.network.seed, "unsynced", name, strlen(name), "", 0);
	struct inodes *inodes = p->l->inodes;
	/* A crash that undoes the last rename or unlink does not test the point after it. */
	const bool keeps_names = p->crashed_at_call && fault_below(draws, ~p->crashes, 2);
	const struct unsynced_loss loss = {
		.extreme = keeps_names ? UNSYNCED_DATA : UNSYNCED_RANDOM,
		.seed = fault_bits(draws, p->crashes), .ext4 = p->l->options->virtual_time.ext4,
		.only_failed = !p->l->options->virtual_time.lose_unsynced,
		.lists = p->l->options->virtual_time.simtime,   /* the names and times of other programs vary from run to run */
		.now_ns = later(p->shown_ns, clock_shows(&p->clock, p->l->run.now_ns)),
		.restored = inodes ? inodes_restored : NULL, .with = inodes,
	};
	uint64_t undone;
	int why;

	disk_warn_of_gaps(p);
	why = unsynced_crash(p->journal, &loss, &undone);
	if (inodes)
		inodes_note_all(inodes);
	return why;
}

/* A power cut. It also loses what a killed process had not flushed. */
static void crash(struct party *p, const struct fault_order *o)
{
	struct lockstep *l = p->l;
	bool powered = p->pid || p->killed;
	int why;

	bury(p);
	if (!powered)
		return;
	p->killed = false;
	p->crashes++;
	p->crashed_at_call = o->trigger.call;
	crash_points_power_cut(p);
	l->census.crash_after_flush_error |= p->saw_flush_error;
	why = isolation_power_cut(p);
	disk_trace_losses(p);
	if (why) {
		run_warn(&l->run, "cannot undo what node '%s' did not flush: %s", p->end.name, strerror(why));
		run_stop(&l->run, EXIT_SYSTEM);
	}
}

/* --- Turns --- */

static void speak(struct party *p)
{
	p->speaks = false;
	post_lines(p, p->output.at, p->turn_end);
	turn_done(p);
}

static void act(struct party *p, const char *line, size_t len)
{
	struct lockstep *l = p->l;
	bool lives = turn(p, line, len);

	if (l->run.over || signals_came())
		return;
	if (lives && (p->at_point || (p->busy_ns > l->run.now_ns && p->turn_end)))
		p->speaks = true;
	else
		speak(p);
	if (!lives)
		died(p);
	party_schedule(p);
}

/* Records of a length and a line with its newline. */
static void hold(struct party *p, const char *line, size_t len)
{
	buf_add(&p->held, &len, sizeof(len));
	buf_add(&p->held, line, len + 1);
	party_schedule(p);
}

void party_take(struct party *p, const char *line, size_t len)
{
	if (!p->pid)
		return;         /* it died before it could read that */
	if (is_frozen(p) || p->speaks || p->held.len || p->busy_ns > p->l->run.now_ns)
		hold(p, line, len);
	else if (turn_later(p, line, len))
		party_schedule(p);
	else
		act(p, line, len);
}

/* A host gets all its packets in one turn, or a busy one would fall ever further behind. */
static void act_on_held(struct party *p)
{
	struct buf *b = &p->l->taken;
	size_t len;

	buf_clear(b, p->held.len);
	do {
		memcpy(&len, p->held.at, sizeof(len));
		buf_add(b, p->held.at + sizeof(len), len + 1);
		buf_drop(&p->held, sizeof(len) + len + 1);
	} while (p->held.len && p->l->options->virtual_time.hosts);
	act(p, b->at, b->len - 1);
}

void party_due(struct party *p)
{
	if (!p->pid) {
		party_start(p);
	} else if (p->speaks) {
		speak(p);
		if (p->at_point)
			crash_points_fire(p);
		party_schedule(p);
	} else if (p->held.len) {
		act_on_held(p);
	} else {
		act(p, NULL, 0);
	}
}

/* --- Faults --- */

/* The disk keeps all writes. A host's simtime closes the connections, and stays to refuse new ones. */
static void kill_processes(struct party *p)
{
	bool runs = p->pid && !p->killed;

	if (!p->l->options->virtual_time.hosts || !p->pid) {
		bury(p);
	} else if (runs) {
		crash_points_exited(p);
		cluster_node_exited(&p->l->cluster, p->member, SIGKILL, true);
		p->paused = false;
		p->kill_due = true;
		act(p, NULL, 0);
		p->kill_due = false;
	}
	p->killed |= runs;
}

/* Routes the last packets of a killed host, and collects the lines that describe its unfinished connections. */
static void take_orphans(struct party *p, struct buf *orphans)
{
	if (!turn(p, VIRTUAL_HAND_OVER "\n", strlen(VIRTUAL_HAND_OVER)))
		return;
	for (size_t at = 0, len; at < p->turn_end; at += len) {
		const char *line = p->output.at + at;

		len = (size_t)((const char *)memchr(line, '\n', p->turn_end - at) + 1 - line);
		if (*line == *VIRTUAL_ORPHAN)
			buf_add(orphans, line, len);
		else
			post_lines(p, line, len);
	}
}

/* The power has stayed on, so the host still finishes the connections that the kill has closed. */
static void restart_killed(struct party *p)
{
	struct buf orphans = { 0 };

	if (p->pid)
		take_orphans(p, &orphans);
	bury(p);
	if (!p->l->run.over && party_start(p) && orphans.len) {
		pipe_put(p, "", 0, orphans.at, orphans.len - 1);
		p->unannounced = orphans.len;
	}
	buf_release(&orphans);
}

void party_apply_fault(struct router_end *e, const struct fault_order *o)
{
	struct party *p = (struct party *)e;

	if (p->l->run.over)
		return;
	if (o->kind == FAULT_ORDER_RESTART && !o->ends && p->pid && !p->killed)
		census_restart(&p->l->census, o);
	if (o->kind == FAULT_ORDER_CRASH && o->kills)
		kill_processes(p);
	else if (o->kind == FAULT_ORDER_RESTART && p->killed)
		restart_killed(p);
	/* At the end of a crash: what has been started again in the meantime goes on. */
	else if (o->kind == FAULT_ORDER_CRASH || (o->kind == FAULT_ORDER_RESTART && !(o->ends && p->pid)))
		crash(p, o);
	if (o->kind == FAULT_ORDER_RESTART && !p->pid && !p->l->run.over)
		party_start(p);
	if (o->kind == FAULT_ORDER_DISK) {
		disk_apply_fault(p, o);
		party_schedule(p);
	}
	if (o->kind == FAULT_ORDER_SKEW) {
		/* A step can make a timer due.  It can also stop the clock for seconds, and postponed output must not wait for that. */
		if (clock_skew(p, o->offset_ns, o->drift) || p->has_postponed)
			p->wake_shown_ns = 0;
		party_schedule(p);
	}
	if ((o->kind == FAULT_ORDER_PAUSE || o->kind == FAULT_ORDER_RESUME) && p->pid && !p->killed) {
		/* In the pause, a host has reported only the timers of its network. */
		if (p->paused && p->l->options->virtual_time.hosts)
			p->wake_shown_ns = 0;
		p->paused = o->kind == FAULT_ORDER_PAUSE;
		party_schedule(p);
	}
	disk_update_excuse(p);
}

const char *party_refuse(struct router_end *e, enum fault_kind kind)
{
	const struct party *p = (const struct party *)e;

	return kind == FAULT_ORDER_CRASH && !p->pid && p->restart_ns == FAULT_NEVER ? "the node is down" : NULL;
}
