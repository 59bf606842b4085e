/* Describes an operation of an object, in words and as JSON. */
#include "cmd/lincheck/report/objects.h"
#include "lib/base/json/wire.h"
#include "cmd/lincheck/report/kind.h"

#include <string.h>

/* The phrase for each f, and whether the argument or the result follows it. */
static const struct phrase {
	const char *f, *did;
	enum { ASKED, ANSWERED, NEITHER } what;
	const char *nothing;            /* for a null result, or a failure with code 20 */
} phrases[] = {
	{ "add", "added ", ASKED, nullptr },
	{ "remove", "removed ", ASKED, "tried to remove the absent element " },
	{ "read", "read ", ANSWERED, "read null" },
	{ "enqueue", "enqueued ", ASKED, nullptr },
	{ "dequeue", "dequeued ", ANSWERED, "found the queue empty" },
	{ "drain", "drained ", ANSWERED, "found the queue empty" },
	{ "push", "pushed ", ASKED, nullptr },
	{ "pop", "popped ", ANSWERED, "found the stack empty" },
	{ "acquire", "acquired the lock", NEITHER, nullptr },
	{ "release", "released the lock", NEITHER, "found the lock free" },
	{ "expire", "saw the lease expire for token ", ASKED, nullptr },
	{ "append", "appended ", ASKED, nullptr },
	{ "put", "put ", ASKED, nullptr },
	{ "get", "got ", ANSWERED, "got null" },
};

/* Returns nullptr if only a model program knows the f. */
static const struct phrase *phrase_of(const struct history *h, const struct history_call *c)
{
	for (size_t i = 0; i < sizeof(phrases) / sizeof(*phrases) && !history_is_nameless(h); i++)
		if (history_call_is(h, c, phrases[i].f))
			return &phrases[i];
	return nullptr;
}

static const struct history_call *call_of(const struct history *h, uint32_t key, uint32_t call)
{
	uint32_t count;

	return &history_calls(h, key, &count)[call];
}

/* {"from":A,"to":B,"amount":N} */
static bool put_transfer(struct buf *b, struct wire_text argument)
{
	static const char *const names[] = { "amount", "from", "to", nullptr };
	struct wire_value part[3];

	wire_fields(names, argument, part);
	if (!part[0].kind || !part[1].kind || !part[2].kind)
		return false;
	buf_printf(b, "moved %.*s from %.*s to %.*s", (int)part[0].json.len, part[0].json.p, (int)part[1].json.len,
		   part[1].json.p, (int)part[2].json.len, part[2].json.p);
	return true;
}

/* Describes an operation without a phrase as f(argument) = result. */
static void put_plain(struct buf *b, const char *f, const char *argument, const char *answer)
{
	buf_add(b, f + 1, strlen(f) - 2);
	buf_putc(b, '(');
	if (strcmp(argument, "null") != 0)
		operation_put_value(b, argument);
	buf_putc(b, ')');
	if (answer) {
		buf_puts(b, " = ");
		operation_put_value(b, answer);
	}
}

static void put_words(struct buf *b, const struct history *h, const struct history_call *c)
{
	const char *f = history_value(h, c->f), *argument = history_value(h, c->argument), *answer = history_value(h, c->answer);
	const struct phrase *t = phrase_of(h, c);
	bool nothing = c->outcome == HISTORY_FAIL || (t && t->what == ANSWERED && c->answer == LIN_MISSING);

	if (c->outcome == HISTORY_UNKNOWN)
		buf_puts(b, "possibly ");
	if (history_call_is(h, c, "transfer") && !history_is_nameless(h) &&
	    put_transfer(b, history_text(h, c->argument)))
		return;
	if (!t || (nothing && !t->nothing)) {
		put_plain(b, f, argument, c->outcome == HISTORY_OK ? answer : nullptr);
		return;
	}
	if (c->outcome == HISTORY_UNKNOWN && t->what == ANSWERED) {
		buf_puts(b, t->did);
		buf_puts(b, "something");
		return;
	}
	buf_puts(b, nothing ? t->nothing : t->did);
	if (t->what == ASKED || (t->what == ANSWERED && !nothing))
		operation_put_value(b, t->what == ASKED ? argument : answer);
	if (t->what != ANSWERED && c->outcome == HISTORY_OK && c->answer != LIN_MISSING && c->answer != c->argument) {
		buf_puts(b, t->what == NEITHER ? " with token " : " and got ");
		operation_put_value(b, answer);
	}
}

void objects_operation(struct operation *d, const struct history *h, uint32_t key, uint32_t call)
{
	const struct history_call *c = call_of(h, key, call);

	*d = (struct operation){ .process = operation_client(history_call_process(h, c)), .called = c->called,
				 .returned = c->returned, .certain = c->outcome != HISTORY_UNKNOWN };
	put_words(&d->words, h, c);
	buf_putc(&d->words, '\0');
}

void objects_put_json(FILE *out, const struct history *h, uint32_t key, uint32_t call)
{
	static const char *const outcome[] = { [HISTORY_OK] = "ok", [HISTORY_FAIL] = "fail", [HISTORY_UNKNOWN] = "unknown" };
	const struct history_call *c = call_of(h, key, call);

	judge_put_begin(out, c->called, c->returned, history_call_process(h, c));
	fprintf(out, ",\"f\":%s,\"key\":%s,\"value\":%s", history_value(h, c->f), history_key(h, key),
		history_value(h, c->argument));
	if (c->outcome == HISTORY_OK)
		fprintf(out, ",\"answer\":%s", history_value(h, c->answer));
	if (c->code)
		fprintf(out, ",\"code\":%ju", (uintmax_t)c->code);
	fprintf(out, ",\"outcome\":\"%s\"}", outcome[c->outcome]);
}

uint32_t objects_colour(const struct history *h, uint32_t key, uint32_t call)
{
	const struct history_call *c = call_of(h, key, call);
	const struct phrase *t = phrase_of(h, c);

	return !t || t->what == NEITHER ? c->process : t->what == ASKED ? c->argument : c->answer;
}
