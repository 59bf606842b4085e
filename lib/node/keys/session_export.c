/*
 * Exports this group's sessions to a group that takes over some of its keys.  The reply to `sessions` lists operations
 * for a txn in that group, ordered by session name.
 *
 * A write takes effect once, even if its key moves between two attempts of the request:
 * - The request needs a key S that at most one group has, as decided by its log.  S is deleted in the old group, then
 *   the sessions are copied, and then S is written in the new group.  So when the new group may execute the request,
 *   either the copy shows that the old group executed it, or the old group never will, because it lacks S.
 * - A group knows which of a session's last KV_ANSWERS_KEPT numbers it received.  The merge of two such windows ends
 *   with the later one and starts no earlier than either.  So each number in it has its answer, or was executed in
 *   neither group.  An older number is refused as forgotten: its outcome is indeterminate, and it is not executed
 *   again.
 * - The copy may be arbitrarily recent, and may be repeated in whole or in part: existing answers are never replaced.
 * - If S moves back, the sessions come back with the requests executed in the meantime.
 * - Each page starts with the greatest stamp of the sessions that are forgotten or left out.  The new group refuses
 *   requests up to that stamp unless it has their answers.
 *
 * A forgotten request without a stamp can be executed again: a session may start at any number here, because another
 * group may have the earlier numbers.  Clients retry recent requests, so only the most recently used sessions are
 * exported.  If the other group is full, it evicts its least recently used sessions for them.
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

/* Picks the recently used sessions named after `after`, sorted; returns how many. *forgotten covers older ones. */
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
	for (*forgotten = sessions_greatest_forgotten(sessions); s; s = s->older)
		session_raise(forgotten, s->stamp);
	qsort(chosen, count, sizeof(*chosen), name_order);
	return count;
}

/* No request of a session: nobody can need its first answer again, and it would be told in the next one. */
static const char *parse_sessions(struct request *q, const struct request_source *source)
{
	const char *fault = list_parse(q, source);
	struct wire_value after;

	if (q->seq)
		return "a 'sessions' request cannot be sent in a session";
	*q->session = '\0';
	request_find_fields(source, WIRE_NAMES("after"), &after);
	if (!fault && after.kind != WIRE_ABSENT && !wire_string(&after, q->session, KV_SESSION_ID_BYTES_MAX))
		return "'after' must be a session name of at most 64 bytes";
	return fault;
}

static void sessions_answer(const struct kv *kv, const struct request *q, struct buf *answer)
{
	const struct session **chosen = must_malloc(KV_SESSIONS_TOLD_MAX * sizeof(*chosen));
	uint64_t forgotten;
	size_t count = choose(&kv->sessions, q->session, chosen, &forgotten);
	size_t start = answer->len, listed = 0;
	/* The stamps count as an item, so that a page of the default length fits into one txn. */
	uint64_t limit = q->limit - (kv->sessions.stamp && q->limit > 1);

	answer_constant(answer, "\"type\":\"sessions_ok\",\"items\":[");
	if (kv->sessions.stamp)
		buf_printf(answer, "[\"session\",\"%s\",1,[{\"type\":\"stamps\",\"forgotten\":%ju,\"stamp\":%ju}]]",
			   SESSION_STAMPS, (uintmax_t)forgotten, (uintmax_t)kv->sessions.stamp);
	for (; listed < count && listed < limit && (!listed || answer->len - start < KV_LIST_BYTES_MAX); listed++) {
		if (listed || kv->sessions.stamp)
			buf_putc(answer, ',');
		answer_constant(answer, "[\"session\",");
		wire_put_string(answer, chosen[listed]->id, chosen[listed]->id_len);
		buf_putc(answer, ',');
		buf_u64(answer, chosen[listed]->seq);
		buf_putc(answer, ',');
		session_put_answers(&kv->sessions, chosen[listed], KV_SESSION_ANSWER_TOLD_MAX, answer);
		buf_putc(answer, ']');
	}
	buf_puts(answer, listed < count ? "],\"more\":true" : "],\"more\":false");
	free(chosen);
}

const struct request_handler sessions_handler = { .parse = parse_sessions, .read = sessions_answer };
