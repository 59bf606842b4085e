/*
 * drop_replies: the entry of version 5 that frees the state which deleted keys leave behind.  It has three forms:
 *
 *     {"type":"drop_replies","keep":BYTES}         drops stored replies until they take at most that much
 *     {"type":"drop_replies","sessions":COUNT}     forgets guarded sessions until that many remain
 *     {"type":"drop_replies","deletions":true}     forgets when keys were deleted
 *
 * After the first two, a retry gets error 13 and does not run again: either its session still shows that it has run, or its
 * stamp is refused (session.h).  The third can only make an `absent` condition fail (deletions.h).
 *
 * From version 6 on, the first two forms may have "largest":true, which takes from the clients with the largest shares first.
 *
 * Only a leader proposes the entry, when the disks are full (requests/reply_drop.c).
 */
#include "lib/node/keys/session_inside.h"
#include "lib/node/keys/state.h"

/* An entry spares this fraction of the replies or sessions.  They are the newest, which clients may be about to retry. */
enum { SPARED_FRACTION = 4 };

uint64_t kv_droppable_bytes(const struct kv *kv)
{
	const struct sessions *sessions = &kv->sessions;

	return sessions->reply_bytes + deletions_bytes(&kv->deletions, kv->applied) + growth_session_bytes(kv, sessions->guarded);
}

/* Chooses the form for the largest of the three parts. */
void kv_drop_replies_prepare(const struct kv *kv, struct buf *command)
{
	uint64_t replies = kv->sessions.reply_bytes, sessions = growth_session_bytes(kv, kv->sessions.guarded);
	uint64_t deletions = deletions_bytes(&kv->deletions, kv->applied);

	buf_puts(command, "{\"type\":\"drop_replies\",");
	if (kv->rules.has_shares)
		buf_puts(command, "\"largest\":true,");
	if (replies >= sessions && replies >= deletions)
		buf_printf(command, "\"keep\":%ju}", (uintmax_t)(replies / SPARED_FRACTION));
	else if (sessions >= deletions)
		buf_printf(command, "\"sessions\":%ju}", (uintmax_t)(kv->sessions.guarded / SPARED_FRACTION));
	else
		buf_puts(command, "\"deletions\":true}");
}

/*
 * sessions_drop_replies works through three classes of size, in each from the least recently used session on.  So it reaches
 * the idle replies of a class only if no other session has a reply in an earlier class.
 */
uint64_t kv_idle_reply_bytes(const struct kv *kv, uint64_t idle_index)
{
	enum { LARGE, MEDIUM, SMALL, CLASSES };
	uint64_t idle[CLASSES] = {}, live[CLASSES] = {}, total = 0;

	for (const struct session *s = kv->sessions.oldest; s; s = s->newer) {
		for (uint64_t seq = session_first(s); seq <= s->seq; seq++) {
			size_t bytes = session_reply_bytes(&kv->sessions, s, seq % KV_ANSWERS_KEPT);
			int size = bytes > KV_ANSWER_SMALL_BYTES ? LARGE : bytes > sizeof(SESSION_DONE) ? MEDIUM : SMALL;

			(s->last <= idle_index ? idle : live)[size] += bytes;
		}
	}
	for (int size = LARGE; size < CLASSES; size++) {
		total += idle[size];
		if (live[size])
			break;
	}
	return total;
}

void kv_drop_idle_replies_prepare(const struct kv *kv, uint64_t idle_index, struct buf *command)
{
	uint64_t keep = kv->sessions.reply_bytes - kv_idle_reply_bytes(kv, idle_index);

	buf_printf(command, "{\"type\":\"drop_replies\",\"keep\":%ju}", (uintmax_t)keep);
}

static void drop_replies_apply(struct kv *kv, uint64_t index, const struct request *q, struct buf *answer)
{
	enum { KEEP, SESSIONS, DELETIONS, LARGEST, FIELDS };
	struct wire_value field[FIELDS];
	uint64_t keep;
	bool starts_with_largest;

	if (!kv->rules.drops_replies) {
		answer_error(answer, WIRE_NOT_SUPPORTED, wire_code_text(WIRE_NOT_SUPPORTED));
		return;
	}
	wire_body(WIRE_NAMES("keep", "sessions", "deletions", "largest"), q->body, field);
	starts_with_largest = kv->rules.has_shares && wire_true(&field[LARGEST]);
	if (wire_u64(&field[KEEP], &keep)) {
		if (starts_with_largest)
			sessions_drop_largest_replies(&kv->sessions, keep);
		else
			sessions_drop_replies(&kv->sessions, keep);
	}
	if (wire_u64(&field[SESSIONS], &keep)) {
		if (starts_with_largest)
			sessions_evict_largest_guarded(&kv->sessions, keep);
		else
			sessions_evict_guarded(&kv->sessions, keep);
	}
	if (wire_true(&field[DELETIONS]))
		deletions_reset(&kv->deletions, index);
	answer_constant(answer, "\"type\":\"drop_replies_ok\"");
}

const struct request_handler drop_replies_handler = { .apply = drop_replies_apply };
