/* observers: see observers.h */
#include "cmd/netfault/lockstep/observers/observers.h"
#include "cmd/netfault/lockstep/observers/notices.h"

#include <assert.h>

void observers_open(struct observers *o, const struct processes *all)
{
	disks_open(&o->disks, all);
	spins_init(&o->spins, all);
	census_open(&o->census, all);
	crash_points_open(&o->points, &o->disks, &o->census);
	stalls_open(&o->stalls, &o->disks);
}

void observers_close(struct observers *o)
{
	census_close(&o->census, &o->disks, &o->points.kinds, o->stalls.count);
	stalls_close(&o->stalls);
	crash_points_close(&o->points);
	spins_release(&o->spins);
	disks_close(&o->disks);
}

void observers_started(struct observers *o, const struct process *p)
{
	assert(!o->points.is_stopped[p->index]);
	o->spins.spin[p->index] = (struct spin){};
	observers_disk(o, p)->excused_until_ns = 0;
	observers_disk(o, p)->refuses = false;
}

void observers_before_turn(struct observers *o, const struct process *p)
{
	o->spins.spin[p->index].busy = true;
}

void observers_after_turn(struct observers *o, const struct process *p, const struct spin_turn *turn)
{
	struct disk *disk = observers_disk(o, p);

	if (disk->had_fault)
		notices_read(&o->disks);
	if (disk->had_flush_fault)
		disk_trace_losses(disk);
	if (turn)
		spin_idle(&o->spins, p, turn);
}

struct call_verdict observers_judge_call(struct observers *o, const struct process *p, const struct call_report *report)
{
	return report->is_stall ? stalls_judge(&o->stalls, p, report) : crash_points_judge(&o->points, p, report);
}

void observers_warn(struct observers *o)
{
	crash_points_warn(&o->points, &o->points.triggers);
	crash_points_warn(&o->points, stalls_left(&o->stalls));
}

void observers_reaped(struct observers *o, struct process *p, int status)
{
	notices_collect(&o->disks, p, status);
	crash_points_exited(&o->points, p);
	stalls_exited(&o->stalls, p);
}
