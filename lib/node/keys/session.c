/*
 * Invariants: the sessions from oldest to newest are in session_order; a session keeps the answers to its last
 * KV_ANSWERS_KEPT requests; kept_bytes is the sum of the texts' lengths.
 */
#include "lib/node/keys/session.h"
#include "lib/base/err.h"
#include "lib/base/json/answer.h"
#include "lib/node/keys/records.h"
#include "lib/node/keys/session_inside.h"

#include <assert.h>
#include <stdlib.h>

static const struct wire_text none = { "null", 4 };

static const struct { enum wire_code code; const char *text; } session_refusal[] = {
	[SESSION_EXPIRED] = { WIRE_CRASH, "the session has expired, or never was" },
	[SESSION_FORGOTTEN] = { WIRE_CRASH, "a repeat of a request whose answer is not kept any more" },
	[SESSION_EARLY] = { WIRE_ABORT, "a request of the session before this one has not come yet" },
	[SESSION_STALE] = { WIRE_CRASH, "the session may have been forgotten: the outcome is unknown" },
};

void session_refuse(const struct sessions *sessions, enum session_verdict verdict, struct buf *answer)
{
	answer_error(answer, session_refusal[verdict].code, session_refusal[verdict].text);
	if (verdict == SESSION_STALE)
		buf_printf(answer, ",\"stamp\":%ju", (uintmax_t)sessions->stamp);
}

const char *session_of(const struct wire_value *session, const struct wire_value *request_seq, char *id, uint64_t *seq)
{
	*seq = 0;
	if (session->kind == WIRE_ABSENT && request_seq->kind == WIRE_ABSENT)
		return NULL;
	if (session->kind == WIRE_ABSENT)
		return "'seq' requires 'session'";
	if (request_seq->kind == WIRE_ABSENT)
		return "'session' requires 'seq'";
	if (!wire_string(session, id, KV_SESSION_ID_BYTES_MAX) || !*id)
		return "'session' must be a string of 1 to 64 bytes";
	if (!wire_u64(request_seq, seq) || !*seq)
		return "'seq' must be a positive integer of at most 2^53";
	return NULL;
}

uint64_t session_stamp(const struct wire_value *value)
{
	uint64_t stamp;

	return value->kind == WIRE_NUMBER && wire_u64(value, &stamp) ? stamp : 0;
}

/* --- Kept answers --- */

uint64_t session_first_kept(uint64_t seq)
{
	return seq < KV_ANSWERS_KEPT ? 1 : seq - KV_ANSWERS_KEPT + 1;
}

uint64_t session_first(const struct session *s)
{
	return session_first_kept(s->seq);
}

struct wire_text session_text(const struct sessions *sessions, const struct session *s, uint64_t seq)
{
	size_t place = seq % KV_ANSWERS_KEPT;

	if (s->word[place] == SESSION_NONE)
		return none;
	if (s->word[place] != WORD_TEXT)
		return sessions->words[s->word[place]].said;
	return (struct wire_text){ .p = s->kept[place]->text, .len = s->kept[place]->len };
}

void session_answer(const struct sessions *sessions, const struct session *s, uint64_t seq, struct buf *answer)
{
	struct wire_text text = session_text(sessions, s, seq);

	if (s->word[seq % KV_ANSWERS_KEPT] == WORD_TEXT)
		buf_add(answer, sessions->words[WORD_TEXT].said.p, sessions->words[WORD_TEXT].said.len);
	buf_add(answer, text.p, text.len);
}

bool session_is_dropped(const struct session *s, size_t place)
{
	const struct kept *kept = s->kept ? s->kept[place] : NULL;

	if (kept)
		return wire_text_is((struct wire_text){ kept->text, kept->len }, SESSION_DONE);
	return s->word[place] == WORD_TOO_LONG;
}

size_t session_reply_bytes(const struct sessions *sessions, const struct session *s, size_t place)
{
	const size_t punctuation = strlen("{},");
	uint8_t word = s->word[place];

	if (word == SESSION_NONE || session_is_dropped(s, place))
		return 0;
	if (word != WORD_TEXT)
		return sessions->words[word].stored.len + punctuation;
	return s->kept && s->kept[place] ? s->kept[place]->len + punctuation : 0;
}

static void add_reply_bytes(struct sessions *sessions, const struct session *s, int64_t bytes)
{
	sessions->reply_bytes += (uint64_t)bytes;
	if (s->share)
		shares_add(&sessions->shares, s->share, SHARE_STORED_BYTES, bytes);
}

static void count_answer(struct sessions *sessions, const struct session *s, size_t place)
{
	add_reply_bytes(sessions, s, (int64_t)session_reply_bytes(sessions, s, place));
	sessions->dropped += session_is_dropped(s, place);
}

/* Leaves the place as in a new session: WORD_TEXT without a text. */
static void forget_answer(struct sessions *sessions, struct session *s, size_t place)
{
	add_reply_bytes(sessions, s, -(int64_t)session_reply_bytes(sessions, s, place));
	sessions->dropped -= session_is_dropped(s, place);
	s->word[place] = WORD_TEXT;
	if (!s->kept || !s->kept[place])
		return;
	sessions->kept_bytes -= s->kept[place]->len;
	if (s->share)
		shares_add(&sessions->shares, s->share, SHARE_BYTES, -(int64_t)s->kept[place]->len);
	free(s->kept[place]);
	s->kept[place] = NULL;
}

static void set_word(struct sessions *sessions, struct session *s, size_t place, uint8_t word)
{
	forget_answer(sessions, s, place);
	s->word[place] = word;
	count_answer(sessions, s, place);
}

/* Of a long answer to a txn, a session with stamps keeps at least that it was a success. */
static struct wire_text shortened(const struct session *s, struct wire_text text)
{
	static const char ok[] = "\"type\":\"txn_ok\"", done[] = SESSION_DONE;

	if (s->stamp && text.len > sizeof(done) && !memcmp(text.p, ok, sizeof(ok) - 1))
		return (struct wire_text){ done, sizeof(done) - 1 };
	return (struct wire_text){ .len = SIZE_MAX };
}

static void keep_text(struct sessions *sessions, struct session *s, size_t place, struct wire_text text)
{
	struct kept *kept;

	if (text.len > KV_ANSWER_BYTES_MAX)
		text = shortened(s, text);
	if (text.len > KV_ANSWER_BYTES_MAX) {
		set_word(sessions, s, place, WORD_TOO_LONG);
		return;
	}
	if (!s->kept)
		s->kept = must_calloc(KV_ANSWERS_KEPT, sizeof(*s->kept));
	kept = must_malloc(sizeof(*kept) + text.len);
	kept->len = (uint32_t)text.len;
	memcpy(kept->text, text.p, text.len);
	s->kept[place] = kept;
	sessions->kept_bytes += text.len;
	if (s->share)
		shares_add(&sessions->shares, s->share, SHARE_BYTES, kept->len);
	count_answer(sessions, s, place);
}

/* An answer as it is said or stored; false: it does not begin as they do. */
bool session_keep_answer(struct sessions *sessions, struct session *s, uint64_t seq, struct wire_text answer,
			 bool stored)
{
	const struct session_words *words = sessions->words;
	struct wire_text begin = stored ? words->stored : words->said;
	size_t place = seq % KV_ANSWERS_KEPT;

	forget_answer(sessions, s, place);
	for (uint8_t i = WORD_TOO_LONG; words[i].said.p; i++)
		if (wire_text_equal(answer, stored ? words[i].stored : words[i].said)) {
			set_word(sessions, s, place, i);
			return true;
		}
	if (answer.len < begin.len || memcmp(answer.p, begin.p, begin.len))
		return false;
	keep_text(sessions, s, place, (struct wire_text){ answer.p + begin.len, answer.len - begin.len });
	return true;
}

/* --- The order of last use --- */

int session_order(const struct session *a, const struct session *b)
{
	int c = (a->last > b->last) - (a->last < b->last);

	return c ? c : strcmp(a->id, b->id);
}

/* It was used last; behind others of the same command perhaps. */
static void link_newest(struct sessions *sessions, struct session *s)
{
	s->older = sessions->newest;
	while (s->older && s->older->last == s->last && session_order(s->older, s) > 0)
		s->older = s->older->older;
	s->newer = s->older ? s->older->newer : sessions->oldest;
	*(s->older ? &s->older->newer : &sessions->oldest) = s;
	*(s->newer ? &s->newer->older : &sessions->newest) = s;
	if (s->share)
		session_share_reorder(s);
}

static void unlink_session(struct sessions *sessions, struct session *s)
{
	*(s->older ? &s->older->newer : &sessions->oldest) = s->newer;
	*(s->newer ? &s->newer->older : &sessions->newest) = s->older;
}

static int last_order(const void *va, const void *vb)
{
	const struct session *const *a = va, *const *b = vb;

	return session_order(*a, *b);
}

void sessions_sort(struct sessions *sessions)
{
	struct session **all, *s = sessions->oldest;
	uint64_t count = sessions->count;

	if (!sessions->unsorted)
		return;
	all = must_malloc(count * sizeof(*all));
	for (uint64_t i = 0; i < count; i++, s = s->newer)
		all[i] = s;
	assert(!s);
	qsort(all, count, sizeof(*all), last_order);
	sessions->oldest = sessions->newest = NULL;
	for (uint64_t i = 0; i < count; i++)
		link_newest(sessions, all[i]);
	free(all);
	sessions->unsorted = false;
}

/* --- Coming and going --- */

void sessions_init(struct sessions *sessions, const struct session_words *words, const uint8_t seed[16])
{
	*sessions = (struct sessions){ .words = words };
	memcpy(sessions->seed, seed, sizeof(sessions->seed));
	table_init(&sessions->table);
	shares_init(&sessions->shares, seed);
}

static void session_free(struct sessions *sessions, struct session *s)
{
	for (size_t i = 0; i < KV_ANSWERS_KEPT; i++)
		if (s->word[i] != WORD_TEXT || s->kept)
			forget_answer(sessions, s, i);
	if (s->share)
		session_share_leave(sessions, s);
	else
		session_raise(&sessions->forgotten, s->stamp);
	free(s->kept);
	free(s);
}

void sessions_release(struct sessions *sessions)
{
	struct session *s = sessions->oldest, *newer;

	for (; s; s = newer) {
		newer = s->newer;
		session_free(sessions, s);
	}
	assert(!sessions->kept_bytes);
	table_release(&sessions->table);
	shares_release(&sessions->shares);
}

static bool same_id(const void *session, const void *key)
{
	const struct session *s = session;

	return wire_text_equal((struct wire_text){ .p = s->id, .len = s->id_len }, *(const struct wire_text *)key);
}

struct session *session_find(const struct sessions *sessions, const char *name)
{
	struct wire_text id = { .p = name, .len = strlen(name) };

	return table_find(&sessions->table, records_hash(sessions->seed, id.p, id.len), same_id, &id);
}

struct session *session_new(struct sessions *sessions, const char *name, uint64_t last)
{
	size_t len = strlen(name);
	struct session *s = must_calloc(1, sizeof(*s) + len + 1);

	s->last = last;
	s->id_len = (uint32_t)len;
	memcpy(s->id, name, len);
	table_add(&sessions->table, records_hash(sessions->seed, name, len), s);
	link_newest(sessions, s);
	sessions->count++;
	sessions->id_bytes += len;
	return s;
}

void session_set_guarded(struct sessions *sessions, struct session *s, bool guarded)
{
	if (s->share)
		shares_add(&sessions->shares, s->share, SHARE_GUARDED, guarded - s->guarded);
	sessions->guarded -= s->guarded;
	s->guarded = guarded;
	sessions->guarded += s->guarded;
}

static void before_change(struct sessions *sessions, struct session *s)
{
	if (sessions->before_change)
		sessions->before_change(sessions->ctx, s);
}

void session_remove(struct sessions *sessions, struct session *s)
{
	before_change(sessions, s);
	table_remove(&sessions->table, records_hash(sessions->seed, s->id, s->id_len), s);
	unlink_session(sessions, s);
	sessions->count--;
	sessions->id_bytes -= s->id_len;
	sessions->guarded -= s->guarded;
	session_free(sessions, s);
}

void sessions_expire(struct sessions *sessions, uint64_t index)
{
	sessions_sort(sessions);
	while (sessions->oldest && index - sessions->oldest->last > KV_SESSION_ENTRIES &&
	       (!sessions->is_divided || index - sessions->oldest->last > KV_SESSION_ENTRIES_6))
		session_remove(sessions, sessions->oldest);
}

void sessions_jump(struct sessions *sessions, uint64_t from, uint64_t to)
{
	for (struct session *s = sessions->oldest; s; s = s->newer)
		before_change(sessions, s);
	for (struct session *s = sessions->oldest; s; s = s->newer)
		s->last += to - from;
}

/* --- Requests --- */

/* The session, or a new one in place of NULL, is used at this index. */
struct session *session_use(struct sessions *sessions, uint64_t index, const char *id, struct session *s)
{
	if (!s) {
		sessions_make_room(sessions, id);
		s = session_new(sessions, id, index);
		if (sessions->is_divided)
			session_share_join(sessions, s);
		session_set_guarded(sessions, s, sessions->guards);
		return s;
	}
	before_change(sessions, s);
	unlink_session(sessions, s);
	s->last = index;
	link_newest(sessions, s);
	return s;
}

void session_drop_answer(struct sessions *sessions, struct session *s, uint64_t seq, size_t bytes)
{
	size_t place = seq % KV_ANSWERS_KEPT;
	struct wire_text rest = shortened(s, session_text(sessions, s, seq));

	before_change(sessions, s);
	forget_answer(sessions, s, place);
	if (rest.len <= bytes)
		keep_text(sessions, s, place, rest);
	else
		set_word(sessions, s, place, WORD_TOO_LONG);
}

/* From then on its last request is this one, and what it had of those in between is none. */
void session_go_on_to(struct sessions *sessions, struct session *s, uint64_t seq)
{
	uint64_t left_out = s->seq + 1;

	s->seq = seq;
	if (left_out < session_first(s))
		left_out = session_first(s);
	for (; left_out <= seq; left_out++)
		set_word(sessions, s, left_out % KV_ANSWERS_KEPT, SESSION_NONE);
}

bool session_lacks(const struct sessions *sessions, const char *id, uint64_t seq)
{
	const struct session *s = session_find(sessions, id);

	return !s || seq > s->seq || (seq >= session_first(s) && s->word[seq % KV_ANSWERS_KEPT] == SESSION_NONE);
}

void session_leave_out(struct sessions *sessions, uint64_t index, const char *id, uint64_t seq)
{
	struct session *s = session_find(sessions, id);

	if (seq <= (s ? s->seq : 0) + 1)
		return;
	sessions->busy = s = session_use(sessions, index, id, s);
	session_go_on_to(sessions, s, seq - 1);
}

bool session_is_stale(const struct sessions *sessions, const char *id, uint64_t seq, uint64_t stamp)
{
	if (sessions->is_divided)
		return session_is_stale_in_share(sessions, id, seq, stamp);
	return stamp && stamp <= sessions->forgotten && session_lacks(sessions, id, seq);
}

enum session_verdict session_enter_stamped(struct sessions *sessions, uint64_t index, const char *id, uint64_t seq,
					   uint64_t stamp, struct session **entered)
{
	struct session *s = session_find(sessions, id);
	const uint8_t *word;

	/* session_leave_out has accepted the request already, and may have evicted a greater stamp for it. */
	if (!sessions->busy && session_is_stale(sessions, id, seq, stamp))
		return SESSION_STALE;
	if (!s && seq != 1)
		return SESSION_EXPIRED;
	s = session_use(sessions, index, id, s);
	*entered = s;
	if (seq > s->seq + 1)
		return SESSION_EARLY;
	if (seq < session_first(s))
		return SESSION_FORGOTTEN;
	word = &s->word[seq % KV_ANSWERS_KEPT];
	if (seq <= s->seq && *word != SESSION_NONE)
		return SESSION_REPEAT;
	if (seq > s->seq)
		s->seq = seq;
	/* It has come, though its answer has not. */
	if (*word == SESSION_NONE)
		set_word(sessions, s, seq % KV_ANSWERS_KEPT, WORD_TOO_LONG);
	if (!stamp)
		session_set_guarded(sessions, s, false);
	if (sessions->strict) {
		session_raise(&s->stamp, stamp);
		session_raise(&sessions->stamp, stamp);
	}
	return SESSION_APPLY;
}

void session_keep(struct sessions *sessions, struct session *s, uint64_t seq, struct wire_text answer)
{
	bool begins = session_keep_answer(sessions, s, seq, answer, false);

	assert(begins);
	sessions_keep_limits(sessions);
}

bool sessions_have_room(const struct sessions *sessions, size_t under_way)
{
	return !under_way || sessions->kept_bytes + (under_way + 1) * KV_ANSWER_BYTES_MAX <= KV_ANSWERS_BYTES_MAX;
}
