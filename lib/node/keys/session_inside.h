/* session_inside: what session.c (the session table) shares with the other session_*.c and with drop_replies.c. */
#ifndef KEYS_SESSION_INSIDE_H
#define KEYS_SESSION_INSIDE_H

#include "lib/node/keys/session.h"

enum { WORD_TEXT, WORD_TOO_LONG };      /* indexes into `words` */

/* The longest text that replaces a dropped reply. */
#define SESSION_DONE SESSION_TOO_LONG ",\"done\":true"

/* The operation of this name carries stamps.  It has the form of a session, so older clients and nodes pass it on. */
#define SESSION_STAMPS "faultline:stamps"

static inline void session_raise(uint64_t *greatest, uint64_t stamp)
{
	if (stamp > *greatest)
		*greatest = stamp;
}

static inline struct wire_text session_id(const struct session *s)
{
	return (struct wire_text){ s->id, s->id_len };
}

uint64_t session_first_kept(uint64_t seq);
/* True if error 13 has replaced the reply at this place of `word`. */
bool session_is_dropped(const struct session *, size_t place);
/* The bytes that the reply at this place takes in a snapshot, or 0 if it is absent or dropped. */
size_t session_reply_bytes(const struct sessions *, const struct session *, size_t place);
void session_set_guarded(struct sessions *, struct session *, bool guarded);
bool session_keep_answer(struct sessions *, struct session *, uint64_t seq, struct wire_text answer, bool stored);
struct session *session_use(struct sessions *sessions, uint64_t index, const char *id, struct session *s);
void session_go_on_to(struct sessions *sessions, struct session *s, uint64_t seq);
void sessions_keep_limits(struct sessions *sessions);
struct session *session_find(const struct sessions *sessions, const char *name);
struct session *session_new(struct sessions *sessions, const char *name, uint64_t last);
void session_remove(struct sessions *sessions, struct session *s);
/* Replaces the reply by a text of at most `bytes`. */
void session_drop_answer(struct sessions *, struct session *, uint64_t seq, size_t bytes);

/* --- session_limits.c --- */

/* Evicts sessions until there is room for a new one of this name. */
void sessions_make_room(struct sessions *, const char *id);
/* Drops the session's texts of more than `bytes`, the oldest first, until *total, which counts them, is at most `goal`. */
void session_drop_texts(struct sessions *, struct session *, size_t bytes, const uint64_t *total, uint64_t goal);
/* The same for all replies, by their bytes in a snapshot. */
void session_drop_replies(struct sessions *, struct session *, size_t bytes, const uint64_t *total, uint64_t goal);

/* --- session_shares.c --- */

void session_share_join(struct sessions *, struct session *);
/* The session must have no texts left. */
void session_share_leave(struct sessions *, struct session *);
/* Call after the session has moved in the list of all sessions. */
void session_share_reorder(struct session *);
/*
 * The oldest session that is not busy of the client with the most sessions, or nullptr.  The client of `new_id`, which may be nullptr,
 * wins a tie.  The table must have a share.
 */
struct session *sessions_oldest_of_largest(const struct sessions *, const char *new_id);
/* Drops a quarter of the texts of the client that has the most bytes of them. */
void sessions_shrink_largest(struct sessions *);
bool session_is_stale_in_share(const struct sessions *, const char *id, uint64_t seq, uint64_t stamp);
/* The stamp up to which a request of any client may have been forgotten. */
uint64_t sessions_greatest_forgotten(const struct sessions *);
void sessions_write_shares(const struct sessions *, struct buf *lines);
[[nodiscard]]
bool sessions_load_share(struct sessions *, const struct wire_value *client, uint64_t forgotten);

#endif
