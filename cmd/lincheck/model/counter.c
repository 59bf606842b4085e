/* counter: add N, read -> N; it begins with 0.  A state is the sum. */
#include "cmd/lincheck/model/inside.h"

enum { ADD = 1, READ };

static const struct named_word words[] = { { "add", ADD }, { "read", READ }, {} };

static int begin(struct named *n, struct wire_text initial)
{
	return initial.len && !named_amount(initial, &n->amount) ?
	       named_refuse(n, nullptr, "the initial value of a counter must be an integer") : 0;
}

static int read_call(struct named *n, const struct history_call *call, int kind)
{
	struct action t = { .kind = kind };
	uint32_t what;

	if (kind == READ && call->outcome != HISTORY_OK)
		return 0;
	if (!named_amount(history_text(n->c->history, kind == ADD ? call->argument : call->answer), &t.amount))
		return named_refuse(n, call, "the value of the %s is not an integer", kind == ADD ? "add" : "read");
	what = named_action(n, &t);
	if (what == OBJECT_IDLE)
		return -2;
	model_add(n->c, call, what, kind == READ ? OBJECT_IDLE : what)->sees = kind == READ;
	return 0;
}

static uint32_t step(void *self, uint64_t state, uint32_t what, uint64_t next[OBJECT_NEXT_MAX])
{
	const struct action *t = &((const struct named *)self)->action[what];

	next[0] = t->kind == ADD ? state + (uint64_t)t->amount : state;
	return t->kind == ADD || state == (uint64_t)t->amount;
}

const struct named_model model_counter = {
	.model = NAMED("counter"), .words = words, .begin = begin, .read = read_call, .step = step,
};
