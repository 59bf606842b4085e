/* disk_damage: see disk_damage.h */
#include "cmd/netfault/lockstep/process/disk_damage.h"
#include "lib/core/fault/aimed.h"
#include "lib/format/unsynced/unsynced.h"
#include "cmd/netfault/damage/damage.h"
#include "cmd/netfault/kit/failure.h"
#include "cmd/netfault/sandbox/scratch.h"

#include <assert.h>

/* The nemesis may have removed the node's last file itself, which needs no warning. */
static void warn_of_no_file(const struct disk *d, const struct fault_order *o)
{
	const struct fault_file_damage *wanted = &o->damage;
	const char *matching = *wanted->file ? scratch_text(" that matches '%s'", wanted->file) : "";
	const char *size = damage_size_min(wanted) ? scratch_text(" with more than %ju bytes", (uintmax_t)wanted->offset) : "";

	if (o->line || !d->is_damaged)
		run_warn_untested(d->process->run, scratch_text("damage had no effect: node '%s' has created no file%s%s in the run's "
								"directories", d->process->end->name, size, matching));
}

struct host_files disk_list_files(const struct disk *d, const struct fault_order *o)
{
	const struct process *p = d->process;
	const struct isolation_host host = process_host(p);
	struct host_files files = {
		.inodes = p->all->inodes, .host = (uint32_t)p->index + 1, .pattern = o->damage.file, .size_min = damage_size_min(&o->damage),
	};
	const char *directory, *seen;

	host_files_add(&files, p->all->directory ? p->all->directory : ".", "");
	for (size_t i = 0; (directory = isolation_private_directory(&host, i, &seen)); i++)
		host_files_add(&files, directory, seen);
	if (!files.count)
		warn_of_no_file(d, o);
	return files;
}

void disk_damage(struct disk *d, const struct fault_order *given, const struct host_files *files)
{
	const struct process *p = d->process;
	struct network *network = &p->all->cluster->network;
	struct fault_order o = { .kind = FAULT_ORDER_DAMAGE, .nodes = scratch_text("%s", p->end->name), .damage = given->damage };
	const struct host_file *file = damage_choose(&o.damage, files, network->seed, given->at_ns);
	int why;

	assert(!p->pid || p->killed);
	/* The damage is on the disk, so a later power failure must not undo it. */
	if (p->journal)
		unsynced_forget(p->journal);
	why = damage_apply(&o.damage, file, p->all->inodes);
	if (why) {
		run_warn(p->run, "cannot damage '%s' of node '%s': %s", file->name, p->end->name, strerror(why));
		run_stop(p->run, EXIT_SYSTEM);
		return;
	}
	d->is_damaged = d->disks->has_lost_data = true;
	if (network->trace)
		trace_damage(network_trace(network), p->run->now_ns, &o);
}

static bool is_minority_refusing(const struct disks *disks)
{
	size_t refusing = 0;

	for (size_t i = 0; i < disks->all->nodes; i++)
		refusing += disks->disk[i].refuses;
	return refusing <= fault_minority_of(disks->all->nodes);
}

bool disk_excuse_refusal(struct disk *d, int status)
{
	d->refuses = d->is_damaged && virtual_is_deliberate_exit(status);
	return d->refuses && is_minority_refusing(d->disks);
}

void disks_check_refusals(const struct disks *disks)
{
	if (!is_minority_refusing(disks)) {
		if (!disks->all->run->quiet)
			failure_warn(FAILURE_NODE, "", "no majority remains, because the damaged nodes exit at each restart");
		run_fail(disks->all->run, EXIT_NO);
		return;
	}
	for (size_t i = 0; i < disks->all->nodes; i++) {
		const char *name = disks->all->process[i].end->name, *error = failure_error(name);

		if (disks->disk[i].refuses)
			run_warn_untested(disks->all->run, scratch_text("node '%s' has stayed down after its damage%s%s", name,
									*error ? ": " : "", error));
	}
}
