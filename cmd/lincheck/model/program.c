/*
 * program: a model that a user's program implements (faultline-models(7)).
 *
 *     {"state":"xy","f":"append","value":"z","answer":"z","process":3}         to its stdin
 *     ["xyz"]                                                                  the possible next states
 *
 * For an f that never changes the state, the program replies true or false.  A first question about each f finds out
 * which kind of reply it gets.
 *
 * Replies are cached, and questions that the search will need soon are sent ahead.  An old question is repeated
 * periodically, to detect a program whose replies depend on earlier questions.
 */
#include "lib/base/clock.h"
#include "cmd/lincheck/history/texts.h"
#include "lib/base/json/canon.h"
#include "cmd/lincheck/model/model.h"
#include "cmd/lincheck/model/coprocess.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NO_QUESTION UINT32_MAX

enum {
	AGAIN_EACH = 16,                /* questions, between two that are asked again */
	COMMAND_SHOWN_MAX = 40,
};

/* The kind of reply that an f gets. */
enum reply_kind { REPLY_UNKNOWN, REPLY_STATES, REPLY_BOOLEAN };

struct question {
	uint32_t state, what;
	uint32_t before;                /* the one asked about this state before it, + 1 */
	bool wanted;                    /* the search needed the reply; otherwise it was sent ahead */
	size_t answer;                  /* in p->answer: how many states, and these; 0: it is not there yet */
};

struct program {
	struct model_case *c;
	struct coprocess *coprocess;
	struct texts states;
	struct texts whats;             /* the second half of a question, from `"f":` on */
	uint8_t *f_of;                  /* by what: its place in `f` */
	struct { uint32_t f; enum reply_kind reply; } f[UINT8_MAX + 1];
	uint32_t fs;
	struct buf line, canon;         /* scratch */
	struct question *question;
	uint32_t questions;
	struct index index;             /* of the questions */
	uint32_t *last;                 /* by state: the last question about it, + 1 */
	uint32_t *sent;                 /* questions as they were sent */
	uint32_t *answer;
	size_t f_room, last_room, question_room, sent_count, received, sent_room, answer_count, answer_room;
};

/* --- Errors --- */

[[gnu::format(printf, 2, 3)]]
static int refuse(struct model_case *c, const char *fmt, ...)
{
	size_t len = strlen(c->name);
	va_list args;
	int n;

	n = snprintf(c->problem, sizeof(c->problem), "--model '%.*s%s': ", len < COMMAND_SHOWN_MAX ? (int)len : COMMAND_SHOWN_MAX,
		     c->name, len < COMMAND_SHOWN_MAX ? "" : "...");
	va_start(args, fmt);
	vsnprintf(c->problem + n, sizeof(c->problem) - (size_t)n, fmt, args);
	va_end(args);
	c->problem_line = UINT64_MAX;
	return -1;
}

/* --- Questions --- */

static void send(struct program *p, uint32_t i)
{
	struct buf *out = coprocess_out(p->coprocess);

	p->sent[p->sent_count++] = i;
	buf_puts(out, "{\"state\":");
	buf_puts(out, texts_text(&p->states, p->question[i].state));
	buf_putc(out, ',');
	buf_puts(out, texts_text(&p->whats, p->question[i].what));
	buf_putc(out, '\n');
	coprocess_asked(p->coprocess);
}

/* The question's number, which is sent if it is new; NO_QUESTION: no memory. */
static uint32_t ask(struct program *p, uint64_t state, uint32_t what)
{
	uint64_t hash = splitmix_mix(state << 32 | what);
	uint32_t i;

	for (struct index_probe probe = index_probe(&p->index, hash); index_next(&probe, &i); )
		if (p->question[i].state == state && p->question[i].what == what)
			return i;
	i = p->questions;
	/* The index comes last: `step` waits for the reply to any question that it finds there. */
	if (!MEMORY_RESERVE(&p->c->memory, p->question, p->question_room, i + 1) ||
	    !MEMORY_RESERVE(&p->c->memory, p->sent, p->sent_room, p->sent_count + 2) ||
	    !index_add(&p->index, &p->c->memory, hash, i))
		return NO_QUESTION;
	p->question[i] = (struct question){ .state = (uint32_t)state, .what = what, .before = p->last[state] };
	p->last[state] = ++p->questions;
	send(p, i);
	if (p->questions % AGAIN_EACH == 0)
		send(p, p->questions / 2);
	return i;
}

/* --- Answers --- */

static bool note(struct program *p, uint32_t number)
{
	if (!MEMORY_RESERVE(&p->c->memory, p->answer, p->answer_room, p->answer_count + 1))
		return false;
	p->answer[p->answer_count++] = number;
	return true;
}

/* 0: no memory. */
static uint32_t number_state(struct program *p, struct wire_text json)
{
	uint32_t number, before = p->states.count;

	if (!MEMORY_RESERVE(&p->c->memory, p->last, p->last_room, before + 2))
		return 0;
	buf_clear(&p->canon, SIZE_MAX);
	number = texts_number(&p->states, canon(json, &p->canon));
	if (number > before)
		p->last[number] = 0;
	return number;
}

/* Appends to p->answer the number of distinct states in the list, and then those states; 0, -1 or -2. */
static int read_states(struct program *p, struct wire_text list)
{
	size_t begin = p->answer_count;
	struct wire_value state;
	struct wire_walk walk;

	if (!note(p, 0))
		return -2;
	for (bool more = wire_walk_init(&walk, list); more && wire_walk_next(&walk, &state);) {
		uint32_t number, i = 1;

		number = number_state(p, state.json);
		if (!number)
			return -2;
		while (i <= p->answer[begin] && p->answer[begin + i] != number)
			i++;
		if (i > OBJECT_NEXT_MAX)
			return refuse(p->c, "a reply has more than %d states", OBJECT_NEXT_MAX);
		if (i > p->answer[begin] && !note(p, number))
			return -2;
		p->answer[begin] += i > p->answer[begin];
	}
	return 0;
}

static struct wire_text trimmed(const char *line, size_t len)
{
	while (len && strchr(" \t\r", line[len - 1]))
		len--;
	while (len && strchr(" \t", *line)) {
		line++;
		len--;
	}
	return (struct wire_text){ line, len };
}

/* The same states, in any order. */
static bool is_same(const uint32_t *a, const uint32_t *b)
{
	for (uint32_t i = 1; i <= *a; i++) {
		uint32_t at = 1;

		while (at <= *b && b[at] != a[i])
			at++;
		if (at > *b)
			return false;
	}
	return *a == *b;
}

/* All replies for one f must be of one kind. */
static int take_reply_kind(struct program *p, uint32_t what, enum reply_kind reply)
{
	uint8_t f = p->f_of[what];

	if (p->f[f].reply && p->f[f].reply != reply)
		return refuse(p->c, "the replies for %s mix booleans and lists",
			      history_value(p->c->history, p->f[f].f));
	p->f[f].reply = reply;
	return 0;
}

static int read_boolean(struct program *p, const struct question *q, bool can_be)
{
	int rc = take_reply_kind(p, q->what, REPLY_BOOLEAN);

	return rc ? rc : note(p, can_be) && (!can_be || note(p, q->state)) ? 0 : -2;
}

static int read_list(struct program *p, const struct question *q, struct wire_text text)
{
	struct json_scan why;
	int rc;

	if (!text.len || *text.p != '[' || !wire_alone(text.p, text.len, &why).kind)
		return refuse(p->c, "a reply is not a JSON list or a boolean: %s", json_excerpt(text.p, text.len, 60).s);
	rc = take_reply_kind(p, q->what, REPLY_STATES);
	return rc ? rc : read_states(p, text);
}

static int take_answer(struct program *p, const char *line, size_t len)
{
	struct question *q = &p->question[p->sent[p->received++]];
	struct wire_text text = trimmed(line, len);
	size_t begin = p->answer_count;
	bool can_be = wire_text_is(text, "true");
	int rc = can_be || wire_text_is(text, "false") ? read_boolean(p, q, can_be) : read_list(p, q, text);

	if (rc || !q->answer) {
		q->answer = begin;
		return rc;
	}
	p->answer_count = begin;
	if (!is_same(&p->answer[q->answer], &p->answer[begin]))
		return refuse(p->c, "one query got two different replies: a reply must depend only on its query");
	return 0;
}

/* Receives the next reply; 0, -1 (also if time is up) or -2. */
static int receive(struct program *p)
{
	char problem[COPROCESS_PROBLEM_BYTES], *line;
	size_t len;

	switch (coprocess_answer(p->coprocess, p->c->deadline_ns, &line, &len, problem)) {
	case COPROCESS_ANSWER:
		return take_answer(p, line, len);
	case COPROCESS_WRONG:
		return refuse(p->c, "%s", problem);
	default:
		return -1;
	}
}

/* The read-only operations that were tried on a state will be tried on its successors: sends those questions ahead. */
static bool look_ahead(struct program *p, const struct question *q)
{
	size_t at = q->answer;

	for (uint32_t i = p->last[q->state]; i; i = p->question[i - 1].before) {
		uint32_t what = p->question[i - 1].what;

		if (!p->question[i - 1].wanted || p->f[p->f_of[what]].reply != REPLY_BOOLEAN)
			continue;
		for (uint32_t next = 1; next <= p->answer[at]; next++)
			if (ask(p, p->answer[at + next], what) == NO_QUESTION)
				return false;
	}
	return true;
}

static uint32_t step(void *self, uint64_t state, uint32_t what, uint64_t next[OBJECT_NEXT_MAX])
{
	struct program *p = self;
	uint32_t at = ask(p, state, what);
	const uint32_t *answer;
	bool wanted;

	if (at == NO_QUESTION)
		return OBJECT_STUCK;
	while (!p->question[at].answer)
		if (receive(p))
			return OBJECT_STUCK;
	wanted = p->question[at].wanted;
	p->question[at].wanted = true;
	if (!wanted && !look_ahead(p, &p->question[at]))
		return OBJECT_STUCK;
	answer = &p->answer[p->question[at].answer];
	for (uint32_t i = 0; i < *answer; i++)
		next[i] = answer[i + 1];
	return *answer;
}

static void expect(void *self, uint64_t state, uint32_t what)
{
	ask(self, state, what);         /* step reports a lack of memory later */
}

static size_t bytes(const void *self)
{
	return ((const struct program *)self)->c->memory.used;
}

/* --- Operations --- */

/* Numbers the text of a call, with its result if `outcome` has one.  Returns 0 if memory runs out. */
static uint32_t number_what(struct program *p, const struct history_call *call, enum history_outcome outcome)
{
	const struct history *h = p->c->history;
	struct buf *b = &p->line;
	uint32_t number, f = 0;

	buf_clear(b, SIZE_MAX);
	buf_printf(b, "\"f\":%s,\"value\":", history_value(h, call->f));
	buf_puts(b, history_value(h, call->argument));
	if (outcome == HISTORY_OK) {
		buf_puts(b, ",\"answer\":");
		buf_puts(b, history_value(h, call->answer));
	} else if (outcome == HISTORY_FAIL) {
		buf_printf(b, ",\"error\":%ju", (uintmax_t)call->code);
	}
	buf_printf(b, ",\"process\":%s}", history_call_process(h, call));
	number = texts_number(&p->whats, (struct wire_text){ b->at, b->len });
	if (!number || !MEMORY_RESERVE(&p->c->memory, p->f_of, p->f_room, number + 1))
		return 0;
	while (f < p->fs && p->f[f].f != call->f)
		f++;
	p->f[f].f = call->f;
	p->fs += f == p->fs;
	p->f_of[number] = (uint8_t)f;
	return number;
}

static int take_calls(struct program *p)
{
	struct model_case *c = p->c;

	for (uint32_t i = 0; i < c->calls_count; i++) {
		const struct history_call *call = &c->calls[i];
		uint32_t what = number_what(p, call, call->outcome), lost = number_what(p, call, HISTORY_UNKNOWN);

		if (!what || !lost)
			return -2;
		model_add(c, call, what, lost);
	}
	return 0;
}

/* Asks one question about each f, with `known` only about calls of known outcome.  The search reports a timeout. */
static int find_reply_kinds(struct program *p, bool known)
{
	struct model_case *c = p->c;
	uint64_t next[OBJECT_NEXT_MAX];

	for (uint32_t i = 0; i < c->ops; i++)
		if (!(known && c->op[i].maybe) && !p->f[p->f_of[c->op[i].what]].reply &&
		    step(p, c->object.initial, c->op[i].what, next) == OBJECT_STUCK)
			return c->problem[0] ? -1 : c->deadline_ns && monotonic_ns() >= c->deadline_ns ? 0 : -2;
	return 0;
}

/* Marks the read-only operations, and drops those of unknown outcome. */
static int find_readers(struct program *p)
{
	struct model_case *c = p->c;
	int rc = find_reply_kinds(p, true);
	uint32_t kept = 0;

	rc = rc ? rc : find_reply_kinds(p, false);
	if (rc)
		return rc;
	for (uint32_t i = 0; i < c->ops; i++) {
		struct object_op *op = &c->op[i];

		op->sees = p->f[p->f_of[op->what]].reply == REPLY_BOOLEAN;
		if (op->sees && op->maybe)
			continue;
		op->lost = op->sees ? OBJECT_IDLE : op->lost;
		c->call[kept] = c->call[i];
		c->op[kept++] = *op;
	}
	c->ops = kept;
	return 0;
}

static int take_initial(struct program *p)
{
	struct model_case *c = p->c;
	const char *json = c->initial ? c->initial : "null";
	struct json_scan why;

	if (!wire_alone(json, strlen(json), &why).kind) {
		snprintf(c->problem, sizeof(c->problem), "%s", why.error);
		c->problem_line = 0;
		return -1;
	}
	c->object.initial = number_state(p, (struct wire_text){ json, strlen(json) });
	return c->object.initial ? 0 : -2;
}

static int take(struct model_case *c)
{
	char problem[COPROCESS_PROBLEM_BYTES];
	struct program *p = memory_array(&c->memory, 1, sizeof(*p));
	int rc;

	if (!p)
		return -2;
	*p = (struct program){ .c = c };
	texts_init(&p->states, &c->memory);
	texts_init(&p->whats, &c->memory);
	c->object = (struct object_model){ .self = p, .step = step, .expect = expect, .bytes = bytes };
	if (!note(p, 0))                /* place 0 is that of no answer */
		return -2;
	rc = take_initial(p);
	rc = rc ? rc : take_calls(p);
	if (rc)
		return rc;
	p->coprocess = coprocess_begin(c->name, problem);
	return p->coprocess ? find_readers(p) : refuse(c, "%s", problem);
}

static void release(struct model_case *c)
{
	struct program *p = c->object.self;

	if (!p)
		return;
	if (p->coprocess)
		coprocess_end(p->coprocess);
	buf_release(&p->line);
	buf_release(&p->canon);
}

const struct model model_program = { .name = "program", .take = take, .release = release };
