/* session_inside: what session.c (the session table) shares with session_text.c (its JSON form) and drop_replies.c. */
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

#endif
