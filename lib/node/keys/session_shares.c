/*
 * session_shares: from version 6 on, each session belongs to the share of a client (shares.h).
 *
 * The limits are those of version 5, but the client with the most sessions loses its oldest one, and the client with the
 * most bytes of replies loses a quarter of them.  So of N clients, one that holds at most 1/N of a limit loses nothing.
 *
 * An eviction raises only the `forgotten` of its own share, so it makes no other client's request stale.  A share passes
 * that stamp on to the whole table when its last session is removed.  A snapshot has the stamps that exceed the table's:
 *
 *     {"client":544293353000483,"forgotten":1798231132000000}
 */
#include "lib/base/clock.h"
#include "lib/node/keys/session_inside.h"

/* --- Membership --- */

static void move_to_end(struct session *s)
{
	linked_queue_remove(&s->share->sessions, &s->of_share);
	linked_queue_append(&s->share->sessions, &s->of_share);
}

/* Only the sessions of the same command can be newer. */
void session_share_reorder(struct session *s)
{
	for (struct session *next = s; next; next = next->newer)
		if (next->share == s->share)
			move_to_end(next);
}

static void join(struct sessions *sessions, struct session *s)
{
	s->share = shares_open(&sessions->shares, client_id_of(session_id(s)));
	linked_queue_append(&s->share->sessions, &s->of_share);
	shares_add(&sessions->shares, s->share, SHARE_COUNT, 1);
	shares_add(&sessions->shares, s->share, SHARE_GUARDED, s->guarded);
	for (size_t place = 0; place < KV_ANSWERS_KEPT; place++)
		shares_add(&sessions->shares, s->share, SHARE_STORED_BYTES, (int64_t)session_reply_bytes(sessions, s, place));
	for (size_t place = 0; s->kept && place < KV_ANSWERS_KEPT; place++)
		if (s->kept[place])
			shares_add(&sessions->shares, s->share, SHARE_BYTES, s->kept[place]->len);
}

void session_share_join(struct sessions *sessions, struct session *s)
{
	join(sessions, s);
	session_share_reorder(s);
}

void session_share_leave(struct sessions *sessions, struct session *s)
{
	struct share *share = s->share;

	s->share = nullptr;
	linked_queue_remove(&share->sessions, &s->of_share);
	shares_add(&sessions->shares, share, SHARE_COUNT, -1);
	shares_add(&sessions->shares, share, SHARE_GUARDED, -s->guarded);
	session_raise(&share->forgotten, s->stamp);
	if (share->amount[SHARE_COUNT])
		return;
	session_raise(&sessions->forgotten, share->forgotten);
	shares_close(&sessions->shares, share);
}

void sessions_divide(struct sessions *sessions)
{
	sessions_sort(sessions);
	sessions->is_divided = true;
	for (struct session *s = sessions->oldest; s; s = s->newer)
		join(sessions, s);
}

/* --- Limits --- */

struct session *sessions_oldest_of_largest(const struct sessions *sessions, const char *new_id)
{
	const struct share *share = shares_largest(&sessions->shares, SHARE_COUNT);
	const struct share *own = new_id ? shares_find(&sessions->shares, client_id_of(wire_text_of(new_id))) : nullptr;
	struct session *s;

	if (own && own->amount[SHARE_COUNT] == share->amount[SHARE_COUNT])
		share = own;
	s = LINKED_FIRST(&share->sessions, struct session, of_share);
	return s && s == sessions->busy ? LINKED_NEXT(s, of_share) : s;
}

static void drop_texts_above(struct sessions *sessions, struct share *share, size_t bytes, uint64_t goal)
{
	struct session *s = LINKED_FIRST(&share->sessions, struct session, of_share);

	for (; s && share->amount[SHARE_BYTES] > goal; s = LINKED_NEXT(s, of_share))
		session_drop_texts(sessions, s, bytes, &share->amount[SHARE_BYTES], goal);
}

void sessions_shrink_largest(struct sessions *sessions)
{
	struct share *share = shares_largest(&sessions->shares, SHARE_BYTES);
	uint64_t bytes = earlier(share->amount[SHARE_BYTES], KV_ANSWERS_BYTES_MAX), goal = bytes - (bytes + 3) / 4;

	drop_texts_above(sessions, share, KV_ANSWER_SMALL_BYTES, goal);
	drop_texts_above(sessions, share, 0, goal);
}

void sessions_drop_largest_replies(struct sessions *sessions, uint64_t keep)
{
	const size_t sizes[] = { KV_ANSWER_SMALL_BYTES, sizeof(SESSION_DONE), 0 };

	while (sessions->reply_bytes > keep) {
		struct share *share = shares_largest(&sessions->shares, SHARE_STORED_BYTES);
		const uint64_t *bytes = &share->amount[SHARE_STORED_BYTES];
		uint64_t goal = *bytes - earlier((*bytes + 3) / 4, sessions->reply_bytes - keep);

		for (size_t i = 0; i < sizeof(sizes) / sizeof(*sizes); i++)
			for (struct session *s = LINKED_FIRST(&share->sessions, struct session, of_share); s && *bytes > goal;
			     s = LINKED_NEXT(s, of_share))
				session_drop_replies(sessions, s, sizes[i], bytes, goal);
	}
}

void sessions_evict_largest_guarded(struct sessions *sessions, uint64_t keep)
{
	for (size_t i = 0; i < sessions->shares.count; i++) {
		struct share *share = shares_at(&sessions->shares, i);

		share->next_candidate = LINKED_FIRST(&share->sessions, struct session, of_share);
	}
	while (sessions->guarded > keep) {
		struct share *share = shares_largest(&sessions->shares, SHARE_GUARDED);
		struct session *s = share->next_candidate;

		share->next_candidate = LINKED_NEXT(s, of_share);
		if (s->guarded)
			session_remove(sessions, s);
	}
}

/* --- Stamps --- */

bool session_is_stale_in_share(const struct sessions *sessions, const char *id, uint64_t seq, uint64_t stamp)
{
	const struct share *share = shares_find(&sessions->shares, client_id_of(wire_text_of(id)));

	return stamp && stamp <= later(sessions->forgotten, share ? share->forgotten : 0) && session_lacks(sessions, id, seq);
}

uint64_t sessions_greatest_forgotten(const struct sessions *sessions)
{
	uint64_t forgotten = sessions->forgotten;

	for (size_t i = 0; i < sessions->shares.count; i++)
		session_raise(&forgotten, shares_at(&sessions->shares, i)->forgotten);
	return forgotten;
}

void sessions_write_shares(const struct sessions *sessions, struct buf *lines)
{
	for (size_t i = 0; i < sessions->shares.count; i++) {
		const struct share *share = shares_at(&sessions->shares, i);

		if (share->forgotten <= sessions->forgotten)
			continue;
		buf_printf(lines, "{\"client\":%ju,\"forgotten\":%ju}\n", (uintmax_t)share->client, (uintmax_t)share->forgotten);
	}
}

bool sessions_load_share(struct sessions *sessions, const struct wire_value *client, uint64_t forgotten)
{
	uint64_t id;

	if (!sessions->is_divided || !wire_u64(client, &id) || !client_id_is_valid(id) || forgotten <= sessions->forgotten ||
	    forgotten > sessions->stamp || sessions->shares.count >= KV_SESSIONS_MAX || shares_find(&sessions->shares, id))
		return false;
	shares_open(&sessions->shares, id)->forgotten = forgotten;
	return true;
}
