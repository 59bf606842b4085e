/*
 * string: put S, append S, get -> the whole string.  It starts empty.
 *
 * A string matters only if some get returned it or an extension of it.  So a state is a prefix of a result: the upper
 * half is the first such result in sorted order, and the lower half is the length.  All other strings are UNSEEN.
 */
#include "cmd/lincheck/model/inside.h"
#include "lib/base/json/canon.h"

#include <stdlib.h>
#include <string.h>

enum { PUT = 1, APPEND, GET };
#define UNSEEN ((uint64_t)UINT32_MAX << 32)

static const struct named_word words[] = { { "put", PUT }, { "append", APPEND }, { "get", GET }, {} };

/* Returns the text between the quotes.  Null is the empty string. */
static struct wire_text contents(const struct named *n, uint32_t value)
{
	const struct wire_text json = history_text(n->c->history, value);

	return *json.p == '"' ? (struct wire_text){ json.p + 1, json.len - 2 } : wire_text_of("");
}

/* Compares a result, from byte `from` on, with `part`.  Returns 0 if the result continues with `part`. */
static int compare_part(struct wire_text result, size_t from, struct wire_text part)
{
	const size_t rest = result.len - from;
	const int order = memcmp(result.p + from, part.p, rest < part.len ? rest : part.len);

	return order ? order : -(rest < part.len);
}

static int compare_results(const void *left, const void *right, void *n)
{
	const struct wire_text a = contents(n, *(const uint32_t *)left), b = contents(n, *(const uint32_t *)right);
	const int order = compare_part(a, 0, b);

	return order ? order : a.len > b.len;
}

/* n->list has the results of the gets, sorted. */
static uint64_t extend(const struct named *n, uint64_t state, struct wire_text part)
{
	const uint32_t len = (uint32_t)state;
	uint32_t low = (uint32_t)(state >> 32), high = n->listed;
	struct wire_text prefix;
	bool found = false;

	if (low >= high)
		return UNSEEN;
	prefix = (struct wire_text){ contents(n, n->list[low]).p, len };
	while (low < high) {
		const uint32_t middle = low + (high - low) / 2;
		const struct wire_text result = contents(n, n->list[middle]);
		int order = compare_part(result, 0, prefix);

		order = order ? order : compare_part(result, len, part);
		if (order < 0) {
			low = middle + 1;
		} else {
			high = middle;
			found = !order;
		}
	}
	return found ? (uint64_t)low << 32 | (len + part.len) : UNSEEN;
}

static int begin(struct named *n, struct wire_text initial)
{
	return initial.len && *initial.p != '"' ? named_refuse(n, nullptr, "the initial value of a string must be a string") : 0;
}

static int read_call(struct named *n, const struct history_call *call, int kind)
{
	const struct action t = { .kind = kind, .value = kind == GET ? call->answer : call->argument };
	uint32_t what;

	if (kind == GET && call->outcome != HISTORY_OK)
		return 0;
	if (*history_text(n->c->history, t.value).p != '"' && !(kind == GET && t.value == LIN_MISSING))
		return named_refuse(n, call, "the value of the %s is not a string", words[kind - PUT].f);
	what = named_action(n, &t);
	if (what == OBJECT_IDLE || (kind == GET && !named_note(n, t.value)))
		return -2;
	model_add(n->c, call, what, kind == GET ? OBJECT_IDLE : what)->sees = kind == GET;
	return 0;
}

static int end(struct named *n)
{
	struct buf scratch = {};
	/* The results are in canonical form, and states compare their bytes. */
	const struct wire_text initial = canon(wire_text_of(n->c->initial ? n->c->initial : "\"\""), &scratch);

	if (n->listed)
		qsort_r(n->list, n->listed, sizeof(*n->list), compare_results, n);
	n->amount = (int64_t)extend(n, 0, (struct wire_text){ initial.p + 1, initial.len - 2 });
	buf_release(&scratch);
	return 0;
}

static uint32_t step(void *self, uint64_t state, uint32_t what, uint64_t next[OBJECT_NEXT_MAX])
{
	const struct named *n = self;
	const struct action *t = &n->action[what];

	next[0] = extend(n, t->kind == APPEND ? state : 0, contents(n, t->value));
	return t->kind != GET || next[0] == state;
}

const struct named_model model_string = {
	.model = NAMED("string"), .words = words, .begin = begin, .read = read_call, .end = end, .step = step,
};
