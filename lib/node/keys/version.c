/*
 * Version 3 of the state, and the jump of the index after a restore.
 *
 * Every index in the state and in replies is a log index plus kv->offset.  The entry ["version",3,ID,JUMP] raises the
 * offset so that its own index is JUMP, which is greater than any index of the former cluster.  Every key then counts
 * as written by this entry, so no earlier index passes `unchanged`, and the holder of a lock has a new token.
 *
 * A snapshot of version 3 starts with this line and that of sessions_write_head, which older releases refuse:
 *
 *     {"version":3,"offset":1798231132000000,"jumped":1798231132000057}
 */
#include "lib/node/keys/state.h"

/* A greater JUMP is ignored: it would leave too few indexes below 2^53. */
#define JUMP_MAX (WIRE_NUMBER_MAX - (UINT64_C(1) << 48))

uint64_t kv_offset(const struct kv *kv)
{
	return kv->offset;
}

uint64_t kv_jumped(const struct kv *kv)
{
	return kv->jumped;
}

static void jump(struct kv *kv, uint64_t index)
{
	struct tree_walk walk;
	struct record *r;

	tree_seek(&walk, &kv->records.tree, (struct wire_text){ 0 }, false);
	while ((r = tree_next(&walk))) {
		if (kv->snapshot.on)
			snapshot_before_record(kv, r);
		r->index = index;
	}
	sessions_jump(&kv->sessions, kv->applied, index);
	kv->offset += index - kv->applied;
	kv->jumped = kv->applied = index;
}

bool version_apply(struct kv *kv, struct wire_text command)
{
	struct wire_walk walk = { command.p, command.p + command.len };
	struct wire_value id;
	uint64_t index;

	if (!WIRE_TAKE(&walk, "[\"version\",3,") || !wire_walk_next(&walk, &id))
		return false;
	kv->version = 3;
	kv->sessions.strict = true;
	if (wire_take_u64(&walk, &index) && index > kv->applied && index <= JUMP_MAX)
		jump(kv, index);
	return true;
}

/* --- Snapshots --- */

void version_write(const struct kv *kv, struct buf *lines)
{
	if (kv->version >= 3)
		buf_printf(lines, "{\"version\":3,\"offset\":%ju,\"jumped\":%ju}\n", (uintmax_t)kv->offset,
			   (uintmax_t)kv->jumped);
	sessions_write_head(&kv->sessions, lines);
}

bool version_load(struct kv *kv, struct wire_text line, uint64_t *newest)
{
	enum { VERSION, LAST, OFFSET, JUMPED, FIELDS };
	struct wire_value field[FIELDS];
	uint64_t version, offset, jumped;

	wire_body(WIRE_NAMES("version", "last", "offset", "jumped"), line, field);
	if (!wire_u64(&field[VERSION], &version))
		return false;
	if (version == 2 && kv->version != 2 && wire_u64(&field[LAST], newest)) {
		kv->version = kv->version == 1 ? 2 : kv->version;
		kv->leases.since = *newest;
		return true;
	}
	if (version != 3 || kv->version != 1 || !wire_u64(&field[OFFSET], &offset) ||
	    !wire_u64(&field[JUMPED], &jumped) || offset > jumped || jumped > JUMP_MAX)
		return false;
	kv->version = 3;
	kv->offset = offset;
	kv->jumped = jumped;
	*newest = jumped;
	return true;
}
