/*
 * Invariants: the sessions from oldest to newest are in session_order; a session keeps the answers to its last
 * KV_ANSWERS_KEPT requests; kept_bytes is the sum of the texts' lengths.
 */
#include "lib/kv/session.h"
#include "lib/base/err.h"
#include "lib/kv/records.h"

#include <assert.h>
#include <stdlib.h>

enum { WORD_TEXT, WORD_TOO_LONG };
static const struct wire_text none = { "null", 4 };

const struct session_refusal session_refusal[] = {
	[SESSION_EXPIRED] = { WIRE_CRASH, "the session has expired, or never was" },
	[SESSION_FORGOTTEN] = { WIRE_CRASH, "a repeat of a request whose answer is not kept any more" },
	[SESSION_EARLY] = { WIRE_ABORT, "a request of the session before this one has not come yet" },
};

const char *session_of(const struct wire_value *session, const struct wire_value *request_seq, char *id, uint64_t *seq)
{
	*seq = 0;
	if (session->kind == WIRE_ABSENT && request_seq->kind == WIRE_ABSENT)
		return NULL;
	if (session->kind == WIRE_ABSENT)
		return "a 'seq' without a 'session'";
	if (request_seq->kind == WIRE_ABSENT)
		return "a 'session' without a 'seq'";
	if (!wire_string(session, id, KV_SESSION_ID_BYTES_MAX) || !*id)
		return "'session' is no string of 1 to 64 bytes";
	if (!wire_u64(request_seq, seq) || !*seq)
		return "'seq' is no whole number from 1 on";
	return NULL;
}

/* --- Kept answers --- */

static uint64_t first_kept(uint64_t seq)
{
	return seq < KV_ANSWERS_KEPT ? 1 : seq - KV_ANSWERS_KEPT + 1;
}

uint64_t session_first(const struct session *s)
{
	return first_kept(s->seq);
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

static void forget_answer(struct sessions *sessions, struct session *s, size_t place)
{
	if (!s->kept || !s->kept[place])
		return;
	sessions->kept_bytes -= s->kept[place]->len;
	free(s->kept[place]);
	s->kept[place] = NULL;
}

static bool equal(struct wire_text a, struct wire_text b)
{
	return a.len == b.len && !memcmp(a.p, b.p, a.len);
}

static void keep_text(struct sessions *sessions, struct session *s, size_t place, struct wire_text text)
{
	struct kept *kept;

	if (text.len > KV_ANSWER_BYTES_MAX) {
		s->word[place] = WORD_TOO_LONG;
		return;
	}
	if (!s->kept)
		s->kept = must_calloc(KV_ANSWERS_KEPT, sizeof(*s->kept));
	kept = must_malloc(sizeof(*kept) + text.len);
	kept->len = (uint32_t)text.len;
	memcpy(kept->text, text.p, text.len);
	s->kept[place] = kept;
	sessions->kept_bytes += text.len;
}

/* An answer as it is said or stored; false: it does not begin as they do. */
static bool keep(struct sessions *sessions, struct session *s, uint64_t seq, struct wire_text answer, bool stored)
{
	const struct session_words *words = sessions->words;
	struct wire_text begin = stored ? words->stored : words->said;
	size_t place = seq % KV_ANSWERS_KEPT;

	forget_answer(sessions, s, place);
	for (uint8_t i = WORD_TOO_LONG; words[i].said.p; i++)
		if (equal(answer, stored ? words[i].stored : words[i].said)) {
			s->word[place] = i;
			return true;
		}
	s->word[place] = WORD_TEXT;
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
}

static void session_free(struct sessions *sessions, struct session *s)
{
	for (size_t i = 0; i < KV_ANSWERS_KEPT; i++)
		forget_answer(sessions, s, i);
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
}

static bool same_id(const void *session, const void *key)
{
	const struct session *s = session;

	return equal((struct wire_text){ .p = s->id, .len = s->id_len }, *(const struct wire_text *)key);
}

static struct session *session_find(const struct sessions *sessions, const char *name)
{
	struct wire_text id = { .p = name, .len = strlen(name) };

	return table_find(&sessions->table, records_hash(sessions->seed, id.p, id.len), same_id, &id);
}

static struct session *session_new(struct sessions *sessions, const char *name, uint64_t last)
{
	size_t len = strlen(name);
	struct session *s = must_calloc(1, sizeof(*s) + len + 1);

	s->last = last;
	s->id_len = (uint32_t)len;
	memcpy(s->id, name, len);
	table_add(&sessions->table, records_hash(sessions->seed, name, len), s);
	link_newest(sessions, s);
	sessions->count++;
	return s;
}

static void before_change(struct sessions *sessions, const struct session *s)
{
	if (sessions->before_change)
		sessions->before_change(sessions->ctx, s);
}

static void session_remove(struct sessions *sessions, struct session *s)
{
	before_change(sessions, s);
	table_remove(&sessions->table, records_hash(sessions->seed, s->id, s->id_len), s);
	unlink_session(sessions, s);
	sessions->count--;
	session_free(sessions, s);
}

void sessions_expire(struct sessions *sessions, uint64_t index)
{
	sessions_sort(sessions);
	while (sessions->oldest && index - sessions->oldest->last > KV_SESSION_ENTRIES)
		session_remove(sessions, sessions->oldest);
}

void sessions_jump(struct sessions *sessions, uint64_t from, uint64_t to)
{
	for (const struct session *s = sessions->oldest; s; s = s->newer)
		before_change(sessions, s);
	for (struct session *s = sessions->oldest; s; s = s->newer)
		s->last += to - from;
	sessions->forgotten = to;
}

/* --- Requests --- */

/* The session, or a new one in place of NULL, is used at this index. */
static struct session *use(struct sessions *sessions, uint64_t index, const char *id, struct session *s)
{
	if (!s) {
		while (sessions->count >= KV_SESSIONS_MAX)
			session_remove(sessions, sessions->oldest);
		return session_new(sessions, id, index);
	}
	before_change(sessions, s);
	unlink_session(sessions, s);
	s->last = index;
	link_newest(sessions, s);
	return s;
}

/* What one command keeps is less than that, so no session goes that it has used. */
static void drop_oldest(struct sessions *sessions)
{
	while (sessions->kept_bytes > KV_ANSWERS_BYTES_MAX)
		session_remove(sessions, sessions->oldest);
}

/* From then on its last request is this one, and what it had of those in between is none. */
static void go_on_to(struct sessions *sessions, struct session *s, uint64_t seq)
{
	uint64_t left_out = s->seq + 1;

	s->seq = seq;
	if (left_out < session_first(s))
		left_out = session_first(s);
	for (; left_out <= seq; left_out++) {
		forget_answer(sessions, s, left_out % KV_ANSWERS_KEPT);
		s->word[left_out % KV_ANSWERS_KEPT] = SESSION_NONE;
	}
}

bool session_lacks(const struct sessions *sessions, const char *id, uint64_t seq)
{
	const struct session *s = session_find(sessions, id);

	return !s || seq > s->seq || (seq >= session_first(s) && s->word[seq % KV_ANSWERS_KEPT] == SESSION_NONE);
}

void session_leave_out(struct sessions *sessions, uint64_t index, const char *id, uint64_t seq)
{
	struct session *s = session_find(sessions, id);

	if (seq > (s ? s->seq : 0) + 1)
		go_on_to(sessions, use(sessions, index, id, s), seq - 1);
}

enum session_verdict session_enter(struct sessions *sessions, uint64_t index, const char *id, uint64_t seq,
				   struct session **entered)
{
	struct session *s = session_find(sessions, id);
	uint8_t *word;

	if (!s && seq != 1)
		return SESSION_EXPIRED;
	s = use(sessions, index, id, s);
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
		*word = WORD_TOO_LONG;
	return SESSION_APPLY;
}

void session_keep(struct sessions *sessions, struct session *s, uint64_t seq, struct wire_text answer)
{
	bool begins = keep(sessions, s, seq, answer, false);

	assert(begins);
	drop_oldest(sessions);
}

bool sessions_have_room(const struct sessions *sessions, size_t under_way)
{
	return !under_way || sessions->kept_bytes + (under_way + 1) * KV_ANSWER_BYTES_MAX <= KV_ANSWERS_BYTES_MAX;
}

/* --- Snapshots, and sessions of other groups --- */

static void put_answer(const struct sessions *sessions, const struct session *s, uint64_t seq, size_t most, struct buf *b)
{
	uint8_t word = s->word[seq % KV_ANSWERS_KEPT];
	struct wire_text text = session_text(sessions, s, seq);

	if (word == SESSION_NONE) {
		buf_add(b, text.p, text.len);
		return;
	}
	if (text.len > most)
		word = WORD_TOO_LONG;
	buf_putc(b, '{');
	buf_add(b, sessions->words[word].stored.p, sessions->words[word].stored.len);
	if (word == WORD_TEXT)
		buf_add(b, text.p, text.len);
	buf_putc(b, '}');
}

void session_put_answers(const struct sessions *sessions, const struct session *s, size_t most, struct buf *b)
{
	buf_putc(b, '[');
	for (uint64_t seq = session_first(s); seq <= s->seq; seq++) {
		if (seq > session_first(s))
			buf_putc(b, ',');
		put_answer(sessions, s, seq, most, b);
	}
	buf_putc(b, ']');
}

void session_write(const struct sessions *sessions, const struct session *s, struct buf *lines)
{
	buf_puts(lines, "{\"session\":");
	wire_put_string(lines, s->id, s->id_len);
	buf_puts(lines, ",\"last\":");
	buf_u64(lines, s->last);
	buf_puts(lines, ",\"seq\":");
	buf_u64(lines, s->seq);
	buf_puts(lines, ",\"answers\":");
	session_put_answers(sessions, s, SIZE_MAX, lines);
	buf_puts(lines, "}\n");
}

/* Those up to seq, one for each that is kept, or null; what the session has stays. */
static bool take_answers(struct sessions *sessions, struct session *s, uint64_t seq, struct wire_text answers)
{
	uint64_t number = first_kept(seq);
	struct wire_value answer;
	struct wire_walk walk;

	if (!wire_walk_init(&walk, answers))
		return false;
	for (; wire_walk_next(&walk, &answer); number++) {
		struct wire_text inside = { .p = answer.json.p + 1, .len = answer.json.len - 2 };

		if (number > seq)
			return false;
		if (wire_null(&answer) || number < session_first(s) || s->word[number % KV_ANSWERS_KEPT] != SESSION_NONE)
			continue;
		if (*answer.json.p != '{' || inside.len > KV_ANSWER_BYTES_MAX + sessions->words->stored.len ||
		    !keep(sessions, s, number, inside, true))
			return false;
	}
	return number == seq + 1;
}

/* It will be the body of an answer, in which `in_reply_to` is added. */
static bool is_answer(const struct wire_value *answer)
{
	static const char *const all[] = { "type", "in_reply_to", NULL };
	static struct wire_names *names;        /* made once, by the one thread that has state machines */
	struct wire_value field[2];

	if (*answer->json.p != '{' || answer->json.len - 2 > KV_ANSWER_BYTES_MAX)
		return false;
	if (!names)
		names = wire_names_new(all);
	wire_body(names, answer->json, field);
	return field[0].kind == WIRE_STRING && field[1].kind == WIRE_ABSENT;
}

const char *session_answers_fault(uint64_t seq, struct wire_text answers)
{
	uint64_t number = first_kept(seq);
	struct wire_value answer;
	struct wire_walk walk;

	if (!wire_walk_init(&walk, answers))
		return "'session' in 'txn' has no array of answers";
	for (; wire_walk_next(&walk, &answer); number++)
		if (!wire_null(&answer) && !is_answer(&answer))
			return "'session' in 'txn' has something that is neither an answer nor null";
	return number == seq + 1 ? NULL : "'session' in 'txn' does not have the last 16 answers, or all if there are fewer";
}

void session_merge(struct sessions *sessions, uint64_t index, const char *id, uint64_t seq, struct wire_text answers)
{
	struct session *s = use(sessions, index, id, session_find(sessions, id));
	bool good;

	if (seq > s->seq)
		go_on_to(sessions, s, seq);
	good = take_answers(sessions, s, seq, answers);
	assert(good);
	drop_oldest(sessions);
}

bool session_load(struct sessions *sessions, const struct wire_value field[4], uint64_t *last)
{
	enum { ID, LAST, SEQ, ANSWERS };
	char id[KV_SESSION_ID_BYTES_MAX + 1];
	struct session *s;
	uint64_t seq;

	if (!wire_string(&field[ID], id, KV_SESSION_ID_BYTES_MAX) || !*id || !wire_u64(&field[LAST], last) || !*last ||
	    !wire_u64(&field[SEQ], &seq) || !seq || field[ANSWERS].kind == WIRE_ABSENT ||
	    sessions->count == KV_SESSIONS_MAX || session_find(sessions, id))
		return false;
	sessions->unsorted |= sessions->newest && sessions->newest->last > *last;
	s = session_new(sessions, id, *last);
	go_on_to(sessions, s, seq);
	if (take_answers(sessions, s, seq, field[ANSWERS].json) && sessions->kept_bytes <= KV_ANSWERS_BYTES_MAX)
		return true;
	session_remove(sessions, s);
	return false;
}
