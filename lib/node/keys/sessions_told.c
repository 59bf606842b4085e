/*
 * What this group knows of sessions, for another one that gets some of its keys: `sessions` has operations for a txn there, in the order of
 * the sessions' names.
 *
 * Why a change happens once, though its key moves between two attempts of a request:
 *
 * - The request needs a key, say S, that one group at most has, and the log decides it.  Before S is written in the new group, it is
 *   deleted in the old one, and then what that one knows of sessions is copied.  So when the new group may do the request, either the old
 *   one did it before and the copy says so, or it never will: a group that has no S does it no more.
 * - Of the last KV_ANSWERS_KEPT numbers of a session a group knows which came here.  The merge of two such windows ends with the later of
 *   them and begins no earlier than either: each number in it was done in one of the two groups and has its answer, or in neither.
 *   What is older is refused as forgotten, which leaves open whether it was done, and it is not done again.
 * - The copy may be as new as it likes, and be taken twice or half and then again: answers that are here stay.
 * - Where S comes back, so does what was done meanwhile.
 *
 * - Each page starts with the greatest stamp of the sessions that are forgotten or left out.  The new group refuses
 *   requests up to that stamp unless it has their answers.
 *
 * A forgotten request without a stamp can be done again: a session begins with any number here, as another group may
 * have those before.  A client may send a request again that was done not long ago, so the sessions that were used last
 * are told, and no others: where the other group has no room for more, it forgets those for them that have been unused
 * for longer.
 */
#include "lib/base/err.h"
#include "lib/node/keys/session_inside.h"
#include "lib/node/keys/state.h"

#include <stdlib.h>

static int name_order(const void *va, const void *vb)
{
	const struct session *const *a = va, *const *b = vb;

	return strcmp((*a)->id, (*b)->id);
}

/* Those used last whose names come after this one, by name; returns how many.  *forgotten covers the older ones. */
static size_t choose(const struct sessions *sessions, const char *after, const struct session **chosen,
		     uint64_t *forgotten)
{
	const struct session *s = sessions->newest;
	size_t seen = 0, bytes = 0, count = 0;

	for (; s && seen < KV_SESSIONS_TOLD_MAX && bytes < KV_SESSIONS_TOLD_BYTES_MAX; s = s->older) {
		seen++;
		for (uint64_t seq = session_first(s); seq <= s->seq; seq++) {
			size_t len = session_text(sessions, s, seq).len;

			bytes += sessions->strict && len > KV_SESSION_ANSWER_TOLD_MAX ? sizeof(SESSION_TOO_LONG) : len;
		}
		if (strcmp(s->id, after) > 0)
			chosen[count++] = s;
	}
	for (*forgotten = sessions->forgotten; s; s = s->older)
		session_raise(forgotten, s->stamp);
	qsort(chosen, count, sizeof(*chosen), name_order);
	return count;
}

void sessions_answer(const struct kv *kv, const struct request *q, struct buf *answer)
{
	const struct session **chosen = must_malloc(KV_SESSIONS_TOLD_MAX * sizeof(*chosen));
	uint64_t forgotten;
	size_t count = choose(&kv->sessions, q->session, chosen, &forgotten);
	size_t start = answer->len, told = 0;
	/* The stamps count as an item, so that a page of the default length fits into one txn. */
	uint64_t limit = q->limit - (kv->sessions.stamp && q->limit > 1);

	answer_constant(answer, "\"type\":\"sessions_ok\",\"items\":[");
	if (kv->sessions.stamp)
		buf_printf(answer, "[\"session\",\"%s\",1,[{\"type\":\"stamps\",\"forgotten\":%ju,\"stamp\":%ju}]]",
			   SESSION_STAMPS, (uintmax_t)forgotten, (uintmax_t)kv->sessions.stamp);
	for (; told < count && told < limit && (!told || answer->len - start < KV_LIST_BYTES_MAX); told++) {
		if (told || kv->sessions.stamp)
			buf_putc(answer, ',');
		answer_constant(answer, "[\"session\",");
		wire_put_string(answer, chosen[told]->id, chosen[told]->id_len);
		buf_putc(answer, ',');
		buf_u64(answer, chosen[told]->seq);
		buf_putc(answer, ',');
		session_put_answers(&kv->sessions, chosen[told], KV_SESSION_ANSWER_TOLD_MAX, answer);
		buf_putc(answer, ']');
	}
	buf_puts(answer, told < count ? "],\"more\":true" : "],\"more\":false");
	free(chosen);
}
