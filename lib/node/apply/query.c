/* query: the calls to the state machine that do not change its state. */
#include "lib/base/clock.h"
#include "lib/node/apply/state.h"
#include "lib/node/keys/expiry.h"

struct kv_class apply_classify(const struct apply *a, struct wire_text type, struct wire_text body,
				  const struct wire_line *line, struct kv_places *places, const char **error)
{
	if (line && a->machine->classify_line)
		return a->machine->classify_line(a->machine_state, line, places, error);
	return a->machine->classify(a->machine_state, type, body, error);
}

void apply_read(const struct apply *a, struct wire_text body, struct buf *fields)
{
	struct kv *keys = apply_keys(a);

	if (keys)
		kv_set_time(keys, a->env->now_ns);
	a->machine->read(a->machine_state, body, fields);
}

struct kv *apply_keys(const struct apply *a)
{
	return a->machine->store ? a->machine->store(a->machine_state) : nullptr;
}

bool cluster_has_version(const struct apply *a, uint32_t version)
{
	return !a->machine->version || a->machine->version(a->machine_state) >= version;
}

void apply_put_status(const struct apply *a, json_t *status)
{
	a->machine->status(a->machine_state, status);
	if (a->mismatch_file.answers_differed)
		json_object_set_new(status, "answers_differed", json_true());
}

uint64_t apply_visible_index(const struct apply *a, uint64_t index)
{
	const struct kv *keys = apply_keys(a);
	uint64_t applied;

	if (!index || !keys)
		return index;
	applied = a->applied + later(kv_offset(keys), consensus_pending_index_offset(a->consensus, a->applied));
	if (index >= a->applied)
		return applied + storage_commands_between(a->storage, a->applied, index);
	return applied - earlier(storage_commands_between(a->storage, index, a->applied), applied - index);
}

/* The state of a program is unknown, and is assumed to grow as its log does. */
uint64_t apply_state_bytes(const struct apply *a)
{
	struct kv *keys = apply_keys(a);

	if (keys)
		return kv_snapshot_bytes(keys);
	return a->snapshots.bytes + (storage_total_bytes(a->storage) - a->snapshots.log_bytes);
}
