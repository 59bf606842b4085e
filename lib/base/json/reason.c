/* reason: see reason.h */
#include "lib/base/json/reason.h"
#include "lib/base/json/wire.h"

static const char *const names[REASONS] = {
	[REASON_UNKNOWN_TYPE] = "unknown_type", [REASON_UNROUTABLE] = "unroutable",
	[REASON_NO_LEADER] = "no_leader", [REASON_NO_QUORUM] = "no_quorum", [REASON_BUSY] = "busy",
	[REASON_DISK_FULL] = "disk_full", [REASON_MEMORY_FULL] = "memory_full", [REASON_MISSING_NEEDS] = "missing_needs",
	[REASON_STARTING] = "starting", [REASON_DATA_ELSEWHERE] = "data_elsewhere", [REASON_NOT_MEMBER] = "not_member",
	[REASON_LOADING] = "loading", [REASON_DAMAGED] = "damaged", [REASON_OUTVOTED] = "outvoted",
	[REASON_NODE_OUTDATED] = "node_outdated", [REASON_VERSION_UNKNOWN] = "version_unknown",
	[REASON_SEVERAL_OWNERS] = "several_owners", [REASON_KEY_IS_LOCK] = "key_is_lock",
	[REASON_COMPACTED] = "compacted", [REASON_FUTURE_INDEX] = "future_index",
};

const char *wire_reason_name(enum wire_reason reason)
{
	return names[reason];
}

static enum wire_reason reason_named(const struct wire_value *name)
{
	for (enum wire_reason reason = 0; reason != REASONS; reason++)
		if (names[reason] && wire_is(name, names[reason]))
			return reason;
	return REASON_NONE;
}

enum wire_reason wire_reason_of(const struct wire_line *line)
{
	struct wire_value name;

	if (!wire_text_is(line->type, "error"))
		return REASON_NONE;
	wire_fields((const char *const[]){ "reason", nullptr }, line->body, &name);
	return reason_named(&name);
}
