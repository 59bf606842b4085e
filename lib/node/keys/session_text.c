/*
 * Sessions as JSON: the lines of a snapshot, and the operations that carry sessions to another group.
 */
#include "lib/node/keys/request.h"
#include "lib/node/keys/session_inside.h"

#include <assert.h>

/* An answer travels inside the line, the body, the txn, the operation and the array of answers. */
enum { TOLD_DEPTH_MAX = WIRE_DEPTH_MAX - 5 };

static void put_answer(const struct sessions *sessions, const struct session *s, uint64_t seq, size_t most, struct buf *b)
{
	uint8_t word = s->word[seq % KV_ANSWERS_KEPT];
	struct wire_text text = session_text(sessions, s, seq);
	size_t start = b->len;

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
	if (most != SIZE_MAX && wire_depth((struct wire_text){ b->at + start, b->len - start }) > TOLD_DEPTH_MAX) {
		b->len = start;
		buf_puts(b, "{" SESSION_TOO_LONG "}");
	}
}

/* From version 5 on, a snapshot has 0 for a dropped reply, or 1 if its error has `done`. */
static void put_dropped(const struct session *s, size_t place, struct buf *b)
{
	buf_putc(b, s->word[place] == WORD_TOO_LONG ? '0' : '1');
}

/* Returns the fields of a stored reply, or a null pointer if the value is not one. */
static struct wire_text reply_fields(const struct sessions *sessions, const struct wire_value *answer)
{
	if (sessions->guards && wire_text_is(answer->json, "0"))
		return wire_text_of(SESSION_TOO_LONG);
	if (sessions->guards && wire_text_is(answer->json, "1"))
		return wire_text_of(SESSION_DONE);
	if (*answer->json.p != '{')
		return (struct wire_text){};
	return (struct wire_text){ .p = answer->json.p + 1, .len = answer->json.len - 2 };
}

void session_put_answers(const struct sessions *sessions, const struct session *s, size_t most, struct buf *b)
{
	buf_putc(b, '[');
	for (uint64_t seq = session_first(s); seq <= s->seq; seq++) {
		if (seq > session_first(s))
			buf_putc(b, ',');
		if (most == SIZE_MAX && sessions->abbreviates && session_is_dropped(s, seq % KV_ANSWERS_KEPT))
			put_dropped(s, seq % KV_ANSWERS_KEPT, b);
		else
			put_answer(sessions, s, seq, most, b);
	}
	buf_putc(b, ']');
}

void session_write(const struct sessions *sessions, const struct session *s, struct buf *lines)
{
	buf_puts(lines, "{\"session\":");
	wire_put_string(lines, s->id, s->id_len);
	buf_printf(lines, ",\"last\":%ju,\"seq\":%ju", (uintmax_t)s->last, (uintmax_t)s->seq);
	wire_put_unless_zero(lines, "stamp", s->stamp);
	if (s->guarded)
		buf_puts(lines, ",\"guarded\":true");
	buf_puts(lines, ",\"answers\":");
	session_put_answers(sessions, s, SIZE_MAX, lines);
	buf_puts(lines, "}\n");
}

/* Merges an array with an answer or null for each kept number up to `seq`.  Existing answers are not replaced. */
static bool take_answers(struct sessions *sessions, struct session *s, uint64_t seq, struct wire_text answers)
{
	uint64_t number = session_first_kept(seq);
	struct wire_value answer;
	struct wire_walk walk;

	if (!wire_walk_init(&walk, answers))
		return false;
	for (; wire_walk_next(&walk, &answer); number++) {
		struct wire_text inside = reply_fields(sessions, &answer);

		if (number > seq)
			return false;
		if (wire_null(&answer) || number < session_first(s) || s->word[number % KV_ANSWERS_KEPT] != SESSION_NONE)
			continue;
		if (!inside.p || inside.len > KV_ANSWER_BYTES_MAX + sessions->words->stored.len ||
		    !session_keep_answer(sessions, s, number, inside, true))
			return false;
	}
	return number == seq + 1;
}

/* True if the value can be the body of a reply, to which `in_reply_to` will be added. */
static bool is_answer(const struct wire_value *answer)
{
	struct wire_value field[2];

	if (*answer->json.p != '{' || answer->json.len - 2 > KV_ANSWER_BYTES_MAX)
		return false;
	wire_body(WIRE_NAMES("type", "in_reply_to"), answer->json, field);
	return field[0].kind == WIRE_STRING && field[1].kind == WIRE_ABSENT;
}

const char *session_answers_fault(uint64_t seq, struct wire_text answers)
{
	uint64_t number = session_first_kept(seq);
	struct wire_value answer;
	struct wire_walk walk;

	if (!wire_walk_init(&walk, answers))
		return "'session' in 'txn' needs an array of replies";
	for (; wire_walk_next(&walk, &answer); number++)
		if (!wire_null(&answer) && !is_answer(&answer))
			return "'session' in 'txn' has an element that is neither a reply nor null";
	return number == seq + 1 ? nullptr :
	       "'session' in 'txn' must list the last 16 replies, or all replies if there are fewer";
}

enum { ID, LAST, SEQ, ANSWERS, STAMP, FORGOTTEN, GUARDED, CLIENT, FIELDS };

static const struct wire_names *line_names(void)
{
	return WIRE_NAMES("session", "last", "seq", "answers", "stamp", "forgotten", "guarded", "client");
}

static void take_stamps(struct sessions *sessions, const struct wire_value field[FIELDS])
{
	session_raise(&sessions->forgotten, session_stamp(&field[FORGOTTEN]));
	session_raise(&sessions->stamp, session_stamp(&field[STAMP]));
	session_raise(&sessions->stamp, sessions->forgotten);
}

void session_merge(struct sessions *sessions, uint64_t index, const char *id, uint64_t seq, struct wire_text answers)
{
	struct wire_value field[FIELDS];
	struct wire_walk walk;
	struct session *s;
	bool good;

	if (sessions->strict && !strcmp(id, SESSION_STAMPS)) {
		if (wire_walk_init(&walk, answers) && wire_walk_body(&walk, line_names(), field))
			take_stamps(sessions, field);
		return;
	}
	s = session_use(sessions, index, id, session_find(sessions, id));
	s->stamp = sessions->stamp;     /* includes the other group's stamp, which was merged first */
	session_set_guarded(sessions, s, false);        /* the other group may have run requests without a stamp */
	if (seq > s->seq)
		session_go_on_to(sessions, s, seq);
	good = take_answers(sessions, s, seq, answers);
	assert(good);
	sessions_keep_limits(sessions);
}

static bool load_session(struct sessions *sessions, const struct wire_value field[FIELDS], uint64_t *last)
{
	char id[KV_SESSION_ID_BYTES_MAX + 1];
	struct session *s;
	uint64_t seq;

	if (!wire_string(&field[ID], id, KV_SESSION_ID_BYTES_MAX) || !*id || !wire_u64(&field[LAST], last) || !*last ||
	    !wire_u64(&field[SEQ], &seq) || !seq || field[ANSWERS].kind == WIRE_ABSENT ||
	    sessions->count == KV_SESSIONS_MAX || session_find(sessions, id) ||
	    session_stamp(&field[STAMP]) > sessions->stamp)
		return false;
	sessions->unsorted |= sessions->newest && sessions->newest->last > *last;
	s = session_new(sessions, id, *last);
	session_go_on_to(sessions, s, seq);
	if (take_answers(sessions, s, seq, field[ANSWERS].json) && sessions->kept_bytes <= KV_ANSWERS_BYTES_MAX) {
		s->stamp = session_stamp(&field[STAMP]);
		session_set_guarded(sessions, s, wire_true(&field[GUARDED]));
		if (sessions->is_divided)
			session_share_join(sessions, s);
		return true;
	}
	session_remove(sessions, s);
	return false;
}

void sessions_write_head(const struct sessions *sessions, struct buf *lines)
{
	if (sessions->strict)
		buf_printf(lines, "{\"forgotten\":%ju,\"stamp\":%ju}\n", (uintmax_t)sessions->forgotten,
			   (uintmax_t)sessions->stamp);
	sessions_write_shares(sessions, lines);
}

bool session_load_line(struct sessions *sessions, struct wire_text line, uint64_t *last)
{
	struct wire_value field[FIELDS];

	wire_body(line_names(), line, field);
	if (field[ID].kind != WIRE_ABSENT)
		return load_session(sessions, field, last);
	*last = 0;
	if (field[CLIENT].kind != WIRE_ABSENT)
		return sessions_load_share(sessions, &field[CLIENT], session_stamp(&field[FORGOTTEN]));
	if (sessions->strict || field[FORGOTTEN].kind != WIRE_NUMBER || field[STAMP].kind != WIRE_NUMBER)
		return false;
	sessions->strict = true;
	take_stamps(sessions, field);
	return true;
}
