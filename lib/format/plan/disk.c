/* The fields of a disk fault, in a plan and in the words of a command line. */
#include "lib/format/plan/inside.h"

static const char *const error_name[] = { [FAULT_DISK_EIO] = "EIO", [FAULT_DISK_ENOSPC] = "ENOSPC" };

static int parse_error(struct fault_disk *disk, struct wire_text value, struct plan_error *e)
{
	for (disk->error = FAULT_DISK_EIO; disk->error <= FAULT_DISK_ENOSPC; disk->error++)
		if (wire_text_is(value, error_name[disk->error]))
			return 0;
	return plan_wrong(e, "error '%.*s': must be EIO or ENOSPC", SHOWN(value));
}

int plan_disk_field(struct fault_disk *disk, struct wire_text name, struct wire_text value, struct plan_error *e)
{
	if (wire_text_is(name, "error"))
		return parse_error(disk, value, e);
	if (wire_text_is(name, "only")) {
		disk->only_flush = wire_text_is(value, "flush");
		return disk->only_flush ? 0 : plan_wrong(e, "only '%.*s': must be flush", SHOWN(value));
	}
	if (!wire_text_is(name, "delay"))
		return plan_wrong(e, "'%.*s': must be error, only or delay", SHOWN(name));
	if (plan_duration(value.p, value.len, &disk->delay_ns))
		return plan_wrong(e, "delay '%.*s': %s", SHOWN(value), plan_duration_rule(value));
	return 0;
}

int plan_disk_check(const struct fault_disk *disk, struct plan_error *e)
{
	if (disk->only_flush && disk->error != FAULT_DISK_EIO)
		return plan_wrong(e, "only needs the error EIO");
	return 0;
}

void plan_disk_print(struct buf *b, const struct fault_disk *disk)
{
	if (disk->error)
		buf_printf(b, ",\"error\":\"%s\"", error_name[disk->error]);
	if (disk->only_flush)
		buf_puts(b, ",\"only\":\"flush\"");
	if (disk->delay_ns || !disk->error)
		buf_printf(b, ",\"delay\":\"%s\"", plan_time_text(disk->delay_ns).s);
}
