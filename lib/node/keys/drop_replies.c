/*
 * drop_replies: the entry of version 5 that frees the state which deleted keys leave behind.
 *
 *     {"type":"drop_replies","keep":BYTES,"deletions":false}
 *
 * It drops stored replies until they take at most `keep` bytes, or only short ones remain.  The session still shows that
 * each request has run, so a retry gets error 13 and does not run again (session.h).  With `deletions`, it also forgets
 * when keys were deleted, which can only make an `absent` condition fail (deletions.h).
 *
 * Only a leader proposes the entry, when the disks are full (requests/reply_drop.c).
 */
#include "lib/node/keys/state.h"

/* An entry spares this fraction of the droppable replies.  They are the newest, which clients may be about to retry. */
enum { SPARED_FRACTION = 4 };

uint64_t kv_droppable_bytes(const struct kv *kv)
{
	return kv->sessions.droppable_bytes + deletions_bytes(&kv->deletions, kv->applied);
}

/* The entry drops either replies or deletions, whichever are larger. */
void kv_drop_replies_prepare(const struct kv *kv, struct buf *command)
{
	uint64_t droppable = kv->sessions.droppable_bytes, keep = kv->sessions.kept_bytes;
	bool drops_deletions = deletions_bytes(&kv->deletions, kv->applied) > droppable;

	if (drops_deletions)
		keep = KV_ANSWERS_BYTES_MAX;
	else
		keep -= droppable - droppable / SPARED_FRACTION;
	buf_printf(command, "{\"type\":\"drop_replies\",\"keep\":%ju,\"deletions\":%s}", (uintmax_t)keep,
		   drops_deletions ? "true" : "false");
}

void drop_replies_apply(struct kv *kv, uint64_t index, struct wire_text command, struct buf *answer)
{
	struct wire_value field[2];
	uint64_t keep;

	wire_body(WIRE_NAMES("keep", "deletions"), command, field);
	if (kv->version < 5 || !wire_u64(&field[0], &keep)) {
		answer_error(answer, WIRE_NOT_SUPPORTED, wire_code_text(WIRE_NOT_SUPPORTED));
		return;
	}
	sessions_drop_replies(&kv->sessions, keep);
	if (wire_true(&field[1]))
		deletions_reset(&kv->deletions, index);
	answer_constant(answer, "\"type\":\"drop_replies_ok\"");
}
