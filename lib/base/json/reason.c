/* reason: see reason.h */
#include "lib/base/json/reason.h"
#include "lib/base/json/wire.h"

static const char *const names[REASONS] = {
	[REASON_UNKNOWN_TYPE] = "unknown_type", [REASON_UNROUTABLE] = "unroutable",
	[REASON_NO_LEADER] = "no_leader", [REASON_NO_QUORUM] = "no_quorum", [REASON_BUSY] = "busy",
	[REASON_DISK_FULL] = "disk_full", [REASON_MEMORY_FULL] = "memory_full", [REASON_MISSING_NEEDS] = "missing_needs",
	[REASON_STARTING] = "starting", [REASON_DATA_ELSEWHERE] = "data_elsewhere", [REASON_NOT_MEMBER] = "not_member",
	[REASON_LOADING] = "loading", [REASON_DAMAGED] = "damaged",
	[REASON_NODE_OUTDATED] = "node_outdated", [REASON_VERSION_UNKNOWN] = "version_unknown",
	[REASON_SEVERAL_OWNERS] = "several_owners", [REASON_KEY_IS_LOCK] = "key_is_lock",
	[REASON_COMPACTED] = "compacted", [REASON_FUTURE_INDEX] = "future_index",
};

const char *wire_reason_name(enum wire_reason reason)
{
	return names[reason];
}

/* --- The texts of older releases --- */

/* A part with the opening quote must start the text. */
#define AT_START "\""

/* The first row that matches decides. */
static const struct old_text {
	uint64_t code;
	const char *part;
	enum wire_reason reason;
	uint64_t lacking_version;
} old_texts[] = {
	{ WIRE_TIMEOUT, AT_START WIRE_STARTING, REASON_STARTING, 0 },
	{ WIRE_TIMEOUT, WIRE_NO_FOUNDING, REASON_DATA_ELSEWHERE, 0 },
	{ WIRE_NOT_SUPPORTED, AT_START WIRE_UNKNOWN_TYPE, REASON_UNKNOWN_TYPE, 0 },
	{ WIRE_NOT_SUPPORTED, WIRE_UNROUTABLE, REASON_UNROUTABLE, 0 },
	{ WIRE_ABORT, AT_START "only keys that are strings or whole numbers", REASON_UNROUTABLE, 0 },
	{ WIRE_UNAVAILABLE, AT_START WIRE_DISK_FULL, REASON_DISK_FULL, 0 },
	{ WIRE_UNAVAILABLE, AT_START WIRE_MEMORY_FULL, REASON_MEMORY_FULL, 0 },
	{ WIRE_UNAVAILABLE, AT_START WIRE_MISSING_NEEDS, REASON_MISSING_NEEDS, 0 },
	{ WIRE_UNAVAILABLE, AT_START WIRE_LOADING, REASON_LOADING, 0 },
	{ WIRE_UNAVAILABLE, AT_START WIRE_STARTING, REASON_STARTING, 0 },
	{ WIRE_UNAVAILABLE, WIRE_NO_FOUNDING, REASON_DATA_ELSEWHERE, 0 },
	{ WIRE_UNAVAILABLE, WIRE_BUSY, REASON_BUSY, 0 },
	{ WIRE_UNAVAILABLE, WIRE_LONG_TTL WIRE_OUTDATED, REASON_NODE_OUTDATED, 5 },
	{ WIRE_UNAVAILABLE, WIRE_LONG_TTL WIRE_MAYBE_OUTDATED, REASON_VERSION_UNKNOWN, 5 },
	{ WIRE_UNAVAILABLE, WIRE_OUTDATED, REASON_NODE_OUTDATED, 4 },           /* at most */
	{ WIRE_UNAVAILABLE, WIRE_MAYBE_OUTDATED, REASON_VERSION_UNKNOWN, 4 },
	{ WIRE_MALFORMED, AT_START "an operation of 'txn' is no", REASON_NODE_OUTDATED, 2 },
	{ WIRE_MALFORMED, AT_START "'txn' has an operation that is none of", REASON_NODE_OUTDATED, 4 },
	{ WIRE_MALFORMED, AT_START "'txn' has an operation with too few", REASON_NODE_OUTDATED, 4 },
	{ WIRE_MALFORMED, AT_START "'txn' has too many operations", REASON_NODE_OUTDATED, 4 },
	{ WIRE_ABORT, AT_START WIRE_SEVERAL_OWNERS, REASON_SEVERAL_OWNERS, 0 },
	{ WIRE_ABORT, WIRE_KEY_IS_LOCK, REASON_KEY_IS_LOCK, 0 },
};

static bool has_part(struct wire_text json, const char *part)
{
	return *part == *AT_START ? wire_text_starts(json, wire_text_of(part)) : memmem(json.p, json.len, part, strlen(part)) != nullptr;
}

/* --- Replies --- */

struct cause { enum wire_reason reason; uint64_t lacking_version; };

static struct cause cause_of_text(uint64_t code, struct wire_text json)
{
	for (size_t i = 0; i < sizeof(old_texts) / sizeof(*old_texts); i++) {
		const struct old_text *old = &old_texts[i];

		if (old->code == code && has_part(json, old->part))
			return (struct cause){ old->reason, old->lacking_version };
	}
	return (struct cause){ REASON_NONE, 0 };
}

static enum wire_reason reason_named(const struct wire_value *name)
{
	for (enum wire_reason reason = 0; reason != REASONS; reason++)
		if (names[reason] && wire_is(name, names[reason]))
			return reason;
	return REASON_NONE;
}

static struct cause cause_of(const struct wire_line *line)
{
	enum { CODE, TEXT, REASON, NEEDS_VERSION, FIELDS };
	struct wire_value field[FIELDS];
	uint64_t code, version;

	if (!wire_text_is(line->type, "error"))
		return (struct cause){ REASON_NONE, 0 };
	wire_fields((const char *const[]){ "code", "text", "reason", "needs_version", nullptr }, line->body, field);
	if (field[REASON].kind == WIRE_ABSENT && field[TEXT].kind == WIRE_STRING && wire_u64(&field[CODE], &code))
		return cause_of_text(code, field[TEXT].json);
	return (struct cause){ reason_named(&field[REASON]), wire_u64(&field[NEEDS_VERSION], &version) ? version : 0 };
}

enum wire_reason wire_reason_of(const struct wire_line *line)
{
	return cause_of(line).reason;
}

uint64_t wire_lacking_version(const struct wire_line *line)
{
	return cause_of(line).lacking_version;
}
