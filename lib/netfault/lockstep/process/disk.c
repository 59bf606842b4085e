/* disk: the faults of a node's disk, and the trace's record of the data that it has lost. */
#include "lib/netfault/lockstep/inside.h"
#include "lib/base/path.h"
#include "lib/format/notice.h"
#include "lib/format/unsynced/unsynced.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

enum { BACKOFF_MS_MAX = 800 };

static const uint64_t SHUTDOWN_NS = 10000000000 + NOTICE_DISK_ERROR_NS;

/* --- Faults --- */

bool disk_needs_journal(const struct net_options *o)
{
	size_t count = o->faults.model.order_count;
	const struct fault_order *orders = o->faults.replayed ? trace_replay_orders(o->faults.replayed, &count) : o->faults.model.orders;

	for (size_t i = 0; i < count; i++)
		if (orders[i].kind == FAULT_ORDER_DISK)
			return true;
	return o->virtual_time.lose_unsynced || o->faults.model.nemesis & FAULT_NEMESIS_DISK;
}

/* The choice depends on no other fault, so that shrinking can remove the others. */
static bool choose_eviction(const struct party *p, uint64_t at_ns)
{
	const char *name = p->end.name;

	return fault_below(fault_stream(p->l->cluster.network.seed, "disk", name, strlen(name), "", 0), at_ns, 2);
}

/* Shrinking moves the time of a call, so all single errors of a node make the same choice. */
bool disk_expect_error(struct party *p, bool of_flush)
{
	p->had_disk_fault = true;
	p->member->restart_ms = 0;          /* the disk still works, so a restart needs no backoff */
	p->had_flush_fault |= of_flush;
	return choose_eviction(p, 0);
}

void disk_apply_fault(struct party *p, const struct fault_order *o)
{
	const struct fault_disk *fault = &o->disk;

	/* The node needs a turn to complete the flushes that the old delay holds. */
	if (fault->delay_ns < p->disk.delay_ns && p->pid && !p->killed)
		p->wake_shown_ns = 0;
	p->had_disk_fault = true;
	p->disk = (struct virtual_disk){ .delay_ns = fault->delay_ns };
	if (fault->error == FAULT_DISK_ENOSPC)
		p->disk.write_error = ENOSPC;
	if (fault->error != FAULT_DISK_EIO)
		return;
	p->disk.write_error = fault->only_flush ? 0 : EIO;
	p->disk.flush_error = EIO;
	p->disk.evicts = choose_eviction(p, o->at_ns);
	p->had_flush_fault = true;
}

/* A slow disk or a pause can prolong a shutdown, so its time counts from their end. */
static bool is_hindered(const struct party *p)
{
	return p->disk.delay_ns || p->paused;
}

void disk_note_error(struct party *p, uint64_t shown_ns)
{
	p->saw_flush_error |= p->had_flush_fault;
	p->excused_until_ns = is_hindered(p) ? FAULT_NEVER : clock_when(&p->clock, shown_ns) + SHUTDOWN_NS;
}

void disk_update_excuse(struct party *p)
{
	const uint64_t now_ns = p->l->run.now_ns;

	if (now_ns >= p->excused_until_ns)
		return;
	if (is_hindered(p))
		p->excused_until_ns = FAULT_NEVER;
	else if (p->excused_until_ns == FAULT_NEVER)
		p->excused_until_ns = now_ns + SHUTDOWN_NS;
}

/* A program stops on purpose by exit, abort or a signal to itself.  An invalid access is a bug in its error handling. */
bool disk_excuse_exit(struct party *p, int status)
{
	const int sig = WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status) - 128;      /* as from a shell */

	if (p->l->run.now_ns >= p->excused_until_ns || sig == SIGSEGV || sig == SIGBUS || sig == SIGFPE)
		return false;
	p->l->census.disk_exits++;
	p->member->restart_ms = least(p->member->restart_ms, BACKOFF_MS_MAX / 2);       /* each exit doubles it */
	return true;
}

/* --- Losses --- */

const char *disk_relative_path(struct lockstep *l, const char *path)
{
	const char *inside = path_below(path, ISOLATION_RUN);
	char real[PATH_MAX];

	if (!l->real_directory)
		l->real_directory = scratch_text("%s", realpath(l->directory ? l->directory : ".", real) ? real : ISOLATION_RUN);
	if (!inside)
		inside = path_below(path, l->real_directory);
	/* Without namespaces, the home of a host is the scratch directory itself. */
	if (!inside && l->options->virtual_time.hosts)
		inside = path_below(path, scratch_root());
	return inside ? inside : path;
}

/* A power failure empties these directories of a host, so nobody expects their files to survive. */
static bool is_in_memory(const struct lockstep *l, const char *path)
{
	return l->options->virtual_time.hosts && (path_below(path, "/run") || path_below(path, "/dev/shm"));
}

static void trace_one(void *with, const struct unsynced_lost *lost)
{
	static const char *const changes[] = {
		[UNSYNCED_WRITE] = "write", [UNSYNCED_TRUNCATE] = "truncate", [UNSYNCED_CREATE] = "create",
		[UNSYNCED_RENAME] = "rename", [UNSYNCED_REMOVE] = "remove", [UNSYNCED_MODE] = "mode",
	};
	struct party *p = with;
	const struct trace_loss loss = {
		.node = p->end.name, .file = disk_relative_path(p->l, lost->path), .change = changes[lost->change],
		.from = lost->range.from, .to = lost->range.to, .written = clock_past_time(p, lost->range.written_ns),
		.why = lost->failed ? "flush" : "crash",
	};

	p->l->damaged |= lost->failed;
	if (p->l->cluster.network.trace && !is_in_memory(p->l, loss.file))
		trace_lost(network_trace(&p->l->cluster.network), p->l->run.now_ns, &loss);
}

void disk_warn_of_gaps(struct party *p)
{
	const unsigned gaps = p->l->options->virtual_time.lose_unsynced ? unsynced_gaps(p->journal) & UNSYNCED_DATA_GAPS & ~p->l->reported_gaps : 0;

	p->l->reported_gaps |= gaps;
	for (enum unsynced_gap gap = 0; gap < UNSYNCED_GAPS; gap++)
		if (gaps >> gap & 1)
			warn("warning: a power failure of '%s' keeps what it could lose: %s are not modelled", p->end.name, unsynced_gap_text(gap));
}

void disk_trace_losses(struct party *p)
{
	if (p->journal)
		unsynced_read_losses(p->journal, trace_one, p);
}
