/* session_limits: chooses the sessions and the replies that are dropped when the table is full, or the disk is. */
#include "lib/node/keys/session_inside.h"

/* Removes the least recently used session: in version 6, that of the largest share.  False: none may be removed. */
static bool evict(struct sessions *sessions, const char *new_id)
{
	struct session *s = sessions->shares.count ? sessions_oldest_of_largest(sessions, new_id) : nullptr;

	if (!s)
		s = sessions->oldest;
	if (s && s == sessions->busy)
		s = s->newer;
	if (s)
		session_remove(sessions, s);
	return s;
}

void sessions_make_room(struct sessions *sessions, const char *id)
{
	while (sessions->count >= KV_SESSIONS_MAX && evict(sessions, id))
		;
}

void session_drop_texts(struct sessions *sessions, struct session *s, size_t bytes, const uint64_t *total, uint64_t goal)
{
	for (uint64_t seq = session_first(s); s->kept && seq <= s->seq && *total > goal; seq++) {
		const struct kept *kept = s->kept[seq % KV_ANSWERS_KEPT];

		if (kept && kept->len > bytes)
			session_drop_answer(sessions, s, seq, bytes);
	}
}

/* Drops texts longer than `bytes`, the oldest first, until all texts take at most `goal` bytes. */
static void drop_answers(struct sessions *sessions, size_t bytes, uint64_t goal)
{
	for (struct session *s = sessions->oldest; s && sessions->kept_bytes > goal; s = s->newer)
		session_drop_texts(sessions, s, bytes, &sessions->kept_bytes, goal);
}

void sessions_keep_limits(struct sessions *sessions)
{
	/* A quarter of the room is freed, so this walk is rare. */
	uint64_t goal = KV_ANSWERS_BYTES_MAX - KV_ANSWERS_BYTES_MAX / 4;

	while (sessions->kept_bytes > KV_ANSWERS_BYTES_MAX && sessions->is_divided)
		sessions_shrink_largest(sessions);
	if (sessions->strict && sessions->kept_bytes > KV_ANSWERS_BYTES_MAX) {
		drop_answers(sessions, KV_ANSWER_SMALL_BYTES, goal);
		drop_answers(sessions, 0, goal);
	}
	while ((sessions->kept_bytes > KV_ANSWERS_BYTES_MAX || sessions->count > KV_SESSIONS_MAX) && evict(sessions, nullptr))
		;
}

/* --- For drop_replies.c --- */

void session_drop_replies(struct sessions *sessions, struct session *s, size_t bytes, const uint64_t *total, uint64_t goal)
{
	for (uint64_t seq = session_first(s); seq <= s->seq && *total > goal; seq++)
		if (session_reply_bytes(sessions, s, seq % KV_ANSWERS_KEPT) > bytes)
			session_drop_answer(sessions, s, seq, sizeof(SESSION_DONE));
}

static void drop_replies_above(struct sessions *sessions, size_t bytes, uint64_t keep)
{
	for (struct session *s = sessions->oldest; s && sessions->reply_bytes > keep; s = s->newer)
		session_drop_replies(sessions, s, bytes, &sessions->reply_bytes, keep);
}

void sessions_drop_replies(struct sessions *sessions, uint64_t keep)
{
	drop_replies_above(sessions, KV_ANSWER_SMALL_BYTES, keep);
	drop_replies_above(sessions, sizeof(SESSION_DONE), keep);
	drop_replies_above(sessions, 0, keep);
}

void sessions_evict_guarded(struct sessions *sessions, uint64_t keep)
{
	struct session *newer;

	for (struct session *s = sessions->oldest; s && sessions->guarded > keep; s = newer) {
		newer = s->newer;
		if (s->guarded)
			session_remove(sessions, s);
	}
}
