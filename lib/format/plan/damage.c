/* The fields of a plan's line that damages a file. */
#include "lib/format/plan/inside.h"

static const char *const how_name[] = {
	[FAULT_DAMAGE_FLIP] = "flip", [FAULT_DAMAGE_ZERO] = "zero", [FAULT_DAMAGE_TRUNCATE] = "truncate", [FAULT_DAMAGE_REMOVE] = "remove",
};

int plan_damage_field(struct fault_file_damage *damage, const char *name, struct wire_text value, struct plan_error *e)
{
	if (!strcmp(name, "file"))
		return plan_copy_text(damage->file, FAULT_FILE_BYTES_MAX, name, value, e);
	for (damage->how = FAULT_DAMAGE_FLIP; damage->how <= FAULT_DAMAGE_REMOVE; damage->how++)
		if (wire_text_is(value, how_name[damage->how]))
			return 0;
	return plan_wrong(e, "how '%.*s': must be flip, zero, truncate or remove", SHOWN(value));
}

int plan_damage_check(const struct fault_file_damage *damage, struct plan_error *e)
{
	if (!strncmp(damage->file, "../", strlen("../")) || strstr(damage->file, "/../"))
		return plan_wrong(e, "file must not contain '..': only files that the node has created in this run can be damaged");
	return 0;
}

void plan_damage_print(struct buf *b, const struct fault_file_damage *damage)
{
	plan_print_text(b, "file", damage->file);
	if (damage->has_offset)
		buf_printf(b, ",\"offset\":%ju", (uintmax_t)damage->offset);
	if (damage->how)
		plan_print_text(b, "how", how_name[damage->how]);
}
