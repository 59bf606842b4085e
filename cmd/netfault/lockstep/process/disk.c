/* disk: see disk.h */
#include "cmd/netfault/lockstep/process/disk.h"
#include "lib/base/path.h"
#include "lib/format/notice.h"
#include "lib/format/unsynced/unsynced.h"
#include "cmd/netfault/sandbox/scratch.h"

#include <assert.h>
#include <errno.h>

enum { BACKOFF_MS_MAX = 800 };

static const uint64_t SHUTDOWN_NS = 10000000000 + NOTICE_DISK_ERROR_NS;

void disks_open(struct disks *disks, const struct processes *all)
{
	*disks = (struct disks){ .all = all, .disk = must_calloc(all->count, sizeof(*disks->disk)) };
	for (size_t i = 0; i < all->count; i++)
		disks->disk[i] = (struct disk){ .disks = disks, .process = &all->process[i] };
}

void disks_close(struct disks *disks)
{
	free(disks->disk);
}

/* --- Faults --- */

bool disk_needs_journal(const struct net_options *o)
{
	size_t count;
	const struct fault_order *orders = net_orders(o, &count);

	for (size_t i = 0; i < count; i++)
		if (orders[i].kind == FAULT_ORDER_DISK)
			return true;
	return o->virtual_time.lose_unsynced || o->faults.model.nemesis & FAULT_NEMESIS_DISK;
}

/* The choice depends on no other fault, so that shrinking can remove the others. */
static bool choose_eviction(const struct process *p, uint64_t at_ns)
{
	const char *name = p->end->name;

	return fault_below(fault_stream(p->all->cluster->network.seed, "disk", name, strlen(name), "", 0), at_ns, 2);
}

/* Shrinking moves the time of a call, so all single errors of a node make the same choice. */
bool disk_expect_error(struct disk *d, bool of_flush)
{
	const struct process *p = d->process;

	d->had_fault = true;
	p->member->restart_ms = 0;          /* the disk still works, so a restart needs no backoff */
	d->had_flush_fault |= of_flush;
	return choose_eviction(p, 0);
}

void disk_apply_fault(struct disk *d, const struct fault_order *o)
{
	struct process *p = d->process;
	const struct fault_disk *fault = &o->disk;

	/* The node needs a turn to complete the flushes that the old delay holds. */
	if (fault->delay_ns < d->fault.delay_ns && p->pid && !p->killed)
		p->time.wake_shown_ns = 0;
	d->had_fault = true;
	d->fault = (struct virtual_disk){ .delay_ns = fault->delay_ns };
	if (fault->error == FAULT_DISK_ENOSPC)
		d->fault.write_error = ENOSPC;
	if (fault->error != FAULT_DISK_EIO)
		return;
	d->fault.write_error = fault->only_flush ? 0 : EIO;
	d->fault.flush_error = EIO;
	d->fault.evicts = choose_eviction(p, o->at_ns);
	d->had_flush_fault = true;
}

/* A slow disk or a pause can prolong a shutdown, so its time counts from their end. */
static bool is_hindered(const struct disk *d)
{
	const struct process *p = d->process;

	return d->fault.delay_ns || p->paused;
}

void disk_note_error(struct disk *d, uint64_t shown_ns)
{
	const struct process *p = d->process;

	d->saw_flush_error |= d->had_flush_fault;
	d->excused_until_ns = is_hindered(d) ? FAULT_NEVER : clock_when(&p->time.clock, shown_ns) + SHUTDOWN_NS;
}

void disk_update_excuse(struct disk *d)
{
	struct process *p = d->process;
	const uint64_t now_ns = p->run->now_ns;

	if (now_ns >= d->excused_until_ns)
		return;
	if (is_hindered(d))
		d->excused_until_ns = FAULT_NEVER;
	else if (d->excused_until_ns == FAULT_NEVER)
		d->excused_until_ns = now_ns + SHUTDOWN_NS;
}

bool disk_excuse_exit(struct disk *d, int status)
{
	struct process *p = d->process;

	if (p->run->now_ns >= d->excused_until_ns || !virtual_is_deliberate_exit(status))
		return false;
	d->disks->excused_exits++;
	p->member->restart_ms = least(p->member->restart_ms, BACKOFF_MS_MAX / 2);       /* each exit doubles it */
	return true;
}

/* --- Losses --- */

const char *disk_relative_path(struct disks *disks, const char *path)
{
	const struct processes *all = disks->all;
	const char *inside = path_below(path, ISOLATION_RUN);
	char real[PATH_MAX];

	if (!disks->real_directory)
		disks->real_directory = scratch_text("%s", realpath(all->directory ? all->directory : ".", real) ? real : ISOLATION_RUN);
	if (!inside)
		inside = path_below(path, disks->real_directory);
	/* Without namespaces, the home of a host is the scratch directory itself. */
	if (!inside && (all->run->options->virtual_time.hosts || all->directory))
		inside = path_below(path, scratch_root());
	return inside ? inside : path;
}

/* A power failure empties these directories of a host, so nobody expects their files to survive. */
static bool is_in_memory(const struct processes *all, const char *path)
{
	return all->run->options->virtual_time.hosts && (path_below(path, "/run") || path_below(path, "/dev/shm"));
}

static void trace_one(void *with, const struct unsynced_lost *lost)
{
	static const char *const changes[] = {
		[UNSYNCED_WRITE] = "write", [UNSYNCED_TRUNCATE] = "truncate", [UNSYNCED_CREATE] = "create",
		[UNSYNCED_RENAME] = "rename", [UNSYNCED_REMOVE] = "remove", [UNSYNCED_MODE] = "mode",
	};
	struct disk *d = with;
	const struct process *p = d->process;
	const struct trace_loss loss = {
		.node = p->end->name, .file = disk_relative_path(d->disks, lost->path), .change = changes[lost->change],
		.from = lost->range.from, .to = lost->range.to, .written = clock_past_time(&p->time, p->run, lost->range.written_ns),
		.why = lost->failed ? "flush" : "crash",
	};

	d->disks->has_lost_data |= lost->failed;
	if (p->all->cluster->network.trace && !is_in_memory(p->all, loss.file))
		trace_lost(network_trace(&p->all->cluster->network), p->run->now_ns, &loss);
}

void disk_trace_losses(struct disk *d)
{
	const struct process *p = d->process;

	if (p->journal)
		unsynced_read_losses(p->journal, trace_one, d);
}

static void warn_of_gaps(struct disk *d)
{
	const struct process *p = d->process;
	const unsigned gaps = unsynced_gaps(p->journal) & UNSYNCED_DATA_GAPS & ~d->disks->reported_gaps;

	d->disks->reported_gaps |= gaps;
	for (enum unsynced_gap gap = 0; gap < UNSYNCED_GAPS; gap++)
		if (gaps >> gap & 1)
			warn("warning: a power failure of '%s' keeps what it could lose: %s are not modelled", p->end->name,
			     unsynced_gap_text(gap));
}

/* With namespaces, this runs in a child process, so it cannot change the state of the run. */
static int lose_unsynced(void *with, const char *journal)
{
	const struct disk *d = with;
	const struct process *p = d->process;
	const char *name = p->end->name;
	struct fault_stream draws = fault_stream(p->all->cluster->network.seed, "unsynced", name, strlen(name), "", 0);
	struct inodes *inodes = p->all->inodes;
	/* A crash that undoes the last rename or unlink does not test the point after it. */
	const bool keeps_names = d->crashed_at_call && fault_below(draws, ~d->crashes, 2);
	const struct unsynced_loss loss = {
		.extreme = keeps_names ? UNSYNCED_DATA : UNSYNCED_RANDOM,
		.seed = fault_bits(draws, d->crashes), .ext4 = p->run->options->virtual_time.ext4,
		.only_failed = !p->run->options->virtual_time.lose_unsynced,
		.lists = p->run->options->virtual_time.simtime,   /* the names and times of other programs vary from run to run */
		.now_ns = later(p->time.shown_ns, clock_shows(&p->time.clock, p->run->now_ns)),
		.restored = inodes ? inodes_restored : nullptr, .with = inodes,
	};
	uint64_t undone;
	int why;

	why = unsynced_crash(journal, &loss, &undone);
	if (inodes)
		inodes_note_all(inodes);
	return why;
}

void disk_cut_power(struct disk *d, bool at_call)
{
	const struct process *p = d->process;
	const struct isolation_host host = process_host(p);
	int why;

	assert(!p->pid);
	d->crashes++;
	d->crashed_at_call = at_call;
	d->disks->crash_after_flush_error |= d->saw_flush_error;
	if (p->run->options->virtual_time.lose_unsynced && !p->run->quiet)
		warn_of_gaps(d);
	why = isolation_power_cut(&host, p->journal, lose_unsynced, d);
	disk_trace_losses(d);
	if (why) {
		run_warn(p->run, "cannot undo what node '%s' did not flush: %s", p->end->name, strerror(why));
		run_stop(p->run, EXIT_SYSTEM);
	}
}
