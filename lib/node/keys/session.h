/*
 * session: the clients that want a request to happen once (Ongaro's dissertation, 6.3), for keys and for --machine.
 *
 * A request enters its session when it is applied, and its answer is kept when it comes.  Others may enter meanwhile: see
 * sessions_have_room.
 *
 * A client of several groups uses one session for all of them, and each group gets some of its requests.  Then numbers are left out here,
 * and a request may still come that has one of them.
 *
 * All sessions are in the order of their last use (session_order).  The oldest go, by rules that depend on nothing but the commands: see
 * KV_SESSIONS_MAX, KV_SESSION_ENTRIES, KV_ANSWERS_BYTES_MAX.  From version 6 on, the client that holds the most loses
 * first: see session_shares.c.
 *
 * A request can have a stamp, a number that is the same in all its copies.  Invariant: if a stamped request was
 * applied, either its session shows that, or its stamp is at most `forgotten`.  So a request with a greater stamp runs
 * once, whatever numbers clients choose.  Stamps that follow the clock keep new requests above `forgotten`.
 */
#ifndef KEYS_SESSION_H
#define KEYS_SESSION_H

#include "lib/base/json/wire.h"
#include "lib/node/keys/kv.h"
#include "lib/node/keys/shares.h"

/* An answer, or how it begins: as the client hears it, and as a snapshot has it. */
struct session_words { struct wire_text said, stored; };

#define SESSION_WORDS(said, stored) { { (said), sizeof(said) - 1 }, { (stored), sizeof(stored) - 1 } }
#define SESSION_TOO_LONG \
	"\"type\":\"error\",\"code\":13,\"text\":\"it was answered, too long for the answer to be kept\""

/* An answer that is none of the few most are, without how it begins. */
struct kept {
	uint32_t len;
	char text[];
};

enum { SESSION_NONE = UINT8_MAX };              /* no request with this number has come */

struct session {
	struct session *older, *newer;
	uint64_t last;                          /* index of the command that last used it */
	uint64_t seq;                           /* of the last request that entered */
	uint64_t stamp;                         /* no request that entered had a greater one */
	uint64_t written;                       /* the number of the last snapshot that took it out of turn */
	uint8_t word[KV_ANSWERS_KEPT];          /* of the answer to seq, at seq % KV_ANSWERS_KEPT: its number in `words`, or SESSION_NONE */
	bool guarded;                           /* it has started in version 5, and each of its requests had a stamp */
	struct kept **kept;                     /* texts, by the same places; NULL while there are none */
	struct share *share;                    /* NULL before version 6 */
	struct linked_node of_share;
	uint32_t id_len;
	char id[];                              /* with a NUL behind it */
};

struct sessions {
	struct table table;
	struct session *oldest, *newest;
	uint64_t count;
	uint64_t kept_bytes;                    /* of all texts */
	uint64_t reply_bytes;                   /* that the replies take in a snapshot, apart from the dropped ones */
	uint64_t dropped;                       /* the number of replies that error 13 has replaced */
	uint64_t id_bytes;                      /* of all sessions */
	uint64_t guarded;                       /* the number of such sessions */
	bool guards;                            /* version 5: new sessions can be guarded, and short forms load */
	bool abbreviates;                       /* session_write uses version 5's short form for dropped replies */
	bool strict;                            /* version 3: stamps count; long answers evict no session */
	bool is_divided;                        /* version 6: each session has a share */
	struct shares shares;
	uint64_t stamp, forgotten;              /* the greatest stamp of all sessions, and of those that are gone */
	const struct session *busy;             /* its request is being applied, so it stays; or NULL */
	bool unsorted;                          /* loaded, and not yet put in order */
	uint8_t seed[16];                       /* of the table's hash */
	/*
	 * words[0]: how an answer begins whose text is kept; words[1]: what takes the place of one that is too long; then answers of
	 * which the number does, up to one that is empty.
	 */
	const struct session_words *words;
	/* Hears of each session before it changes or goes; or NULL. */
	void (*before_change)(void *ctx, struct session *);
	void *ctx;
};

void sessions_init(struct sessions *, const struct session_words *, const uint8_t seed[16]);
void sessions_release(struct sessions *);

/* NULL, or why the two members of a request are malformed.  id has KV_SESSION_ID_BYTES_MAX + 1 bytes; *seq 0: no session. */
const char *session_of(const struct wire_value *session, const struct wire_value *request_seq, char *id, uint64_t *seq);

/* The field `stamp` of a request; 0 if it is absent or invalid. */
uint64_t session_stamp(const struct wire_value *);

/* In order after a load. */
void sessions_sort(struct sessions *);

/* The order of their last use: one command may bring several from elsewhere, and these are in the order of their names. */
int session_order(const struct session *, const struct session *);

/* Those unused for too long before this index go. */
void sessions_expire(struct sessions *, uint64_t index);

/*
 * Replaces replies with error 13 until `reply_bytes` is at most `keep`.  Replies longer than KV_ANSWER_SMALL_BYTES are
 * dropped first, then those longer than the error, and within each size the oldest.  No session is forgotten.
 */
void sessions_drop_replies(struct sessions *, uint64_t keep);
/* Forgets the oldest guarded sessions until `keep` of them remain.  Their stamps keep every retry from running again. */
void sessions_evict_guarded(struct sessions *, uint64_t keep);

/* Starts version 6. */
void sessions_divide(struct sessions *);
/* These work toward the same goals as the two above, at the expense of the largest shares. */
void sessions_drop_largest_replies(struct sessions *, uint64_t keep);
void sessions_evict_largest_guarded(struct sessions *, uint64_t keep);

/* The index jumps.  Each session keeps its age. */
void sessions_jump(struct sessions *, uint64_t from, uint64_t to);

enum session_verdict {
	SESSION_APPLY,                          /* session_keep has to follow */
	SESSION_REPEAT,                         /* session_answer has the answer, once all that entered before is answered */
	SESSION_EXPIRED, SESSION_FORGOTTEN, SESSION_EARLY, SESSION_STALE,       /* refused: see session_refuse */
};
/* Appends the error for a verdict that refuses. */
void session_refuse(const struct sessions *, enum session_verdict, struct buf *answer);

/* May the request have been applied in a session that is forgotten? */
bool session_is_stale(const struct sessions *, const char *id, uint64_t seq, uint64_t stamp);

/* Has no request with this number come, as far as is known? */
bool session_lacks(const struct sessions *, const char *id, uint64_t seq);
/* Skips the numbers before a request that is new and not stale.  It has to be applied next; then clear `busy`. */
void session_leave_out(struct sessions *, uint64_t index, const char *id, uint64_t seq);

/* A request of the session comes at this index.  stamp 0: it has none. */
enum session_verdict session_enter_stamped(struct sessions *, uint64_t index, const char *id, uint64_t seq,
					   uint64_t stamp, struct session **);
void session_keep(struct sessions *, struct session *, uint64_t seq, struct wire_text answer);
void session_answer(const struct sessions *, const struct session *, uint64_t seq, struct buf *answer);

/*
 * May one more request enter, while so many have no answer yet?  What is forgotten depends on the commands alone, as on every
 * other node: an answer must not push out a session that a later command has entered already.
 */
bool sessions_have_room(const struct sessions *, size_t under_way);

/* The oldest request whose answer is kept; what is kept of an answer. */
uint64_t session_first(const struct session *);
struct wire_text session_text(const struct sessions *, const struct session *, uint64_t seq);

/*
 * What another group knows of a session, as session_put_answers gives it, is known here from then on; answers that are here stay.
 * *_fault: NULL, or why the answers cannot be those up to `seq`, a clause for error 12.
 */
const char *session_answers_fault(uint64_t seq, struct wire_text answers);
void session_merge(struct sessions *, uint64_t index, const char *id, uint64_t seq, struct wire_text answers);

/* `[{...},null,...]`: the last answers.  Unless `most` is SIZE_MAX, one that is longer, or too deep for a txn,
 * is replaced as if it was too long to be kept. */
void session_put_answers(const struct sessions *, const struct session *, size_t most, struct buf *);

/* A line of a snapshot: `{"session":"c1","last":17,"seq":3,"answers":[{...},...]}`; none of its requests is under way. */
void session_write(const struct sessions *, const struct session *, struct buf *lines);
/* The lines before those of the sessions: `{"forgotten":0,"stamp":0}` and the shares; nothing before version 3. */
void sessions_write_head(const struct sessions *, struct buf *lines);
/* Loads any such kind of line.  False: it is invalid, and nothing has changed. */
__attribute__((warn_unused_result))
bool session_load_line(struct sessions *, struct wire_text line, uint64_t *last);

#endif
